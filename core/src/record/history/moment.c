/* See moment.h. */
#include "record/history/moment.h"

#include "base/text.h"

struct clock_text {
    const uint8_t *at, *end;
};

/* Reads one of the characters in `marks` (nothing if that is ""), then a number with this many digits. */
static bool part_take(struct clock_text *t, const char *marks, int digits, int64_t *number) {
    if (*marks) {
        const char *mark = marks;
        while (*mark && (t->at == t->end || (char)*t->at != *mark)) mark++;
        if (!*mark) return false;
        t->at++;
    }
    *number = 0;
    for (int i = 0; i < digits; i++, t->at++) {
        if (t->at == t->end || !text_is_digit((char)*t->at)) return false;
        *number = *number * 10 + (*t->at - '0');
    }
    return true;
}

/* Days since 1970 in the Gregorian calendar; years begin with March, so that a leap day ends one. */
static int64_t days_of(int64_t year, int64_t month, int64_t day) {
    year -= month <= 2;
    int64_t of_year = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1;
    return year * 365 + year / 4 - year / 100 + year / 400 + of_year - 719468;
}

static int64_t fraction_take(struct clock_text *t) {
    int64_t ns = 0, unit = 1000000000;
    if (t->end - t->at < 2 || (*t->at != '.' && *t->at != ',') || !text_is_digit((char)t->at[1])) return 0;
    for (t->at++; t->at < t->end && text_is_digit((char)*t->at); t->at++) ns += (*t->at - '0') * (unit /= 10);
    return ns;
}

/* Z, +02:00, +0200, +02 or nothing, as seconds; false when something else follows. */
static bool zone_take(struct clock_text *t, int64_t *seconds) {
    int64_t hours = 0, minutes = 0;
    *seconds = 0;
    if (t->at < t->end && *t->at == ' ') t->at++;
    if (t->end - t->at == 3 && (t->at[0] == 'U' || t->at[0] == 'G')) t->at += 3; /* UTC, GMT */
    if (t->at < t->end && (*t->at | 0x20) == 'z') t->at++;
    if (t->at == t->end) return true;
    bool west = *t->at == '-';
    if (!part_take(t, "+-", 2, &hours)) return false;
    if (t->at < t->end && !part_take(t, *t->at == ':' ? ":" : "", 2, &minutes)) return false;
    *seconds = (hours * 60 + minutes) * (west ? -60 : 60);
    return t->at == t->end && hours < 24 && minutes < 60;
}

bool moment_read(struct bytes text, int64_t *ns) {
    struct clock_text t = {text.data, text.data + text.size};
    int64_t year, month, day, hour, minute, second = 0, zone;
    if (!part_take(&t, "", 4, &year) || !part_take(&t, "-/", 2, &month) || !part_take(&t, "-/", 2, &day)) return false;
    if (!part_take(&t, "Tt ", 2, &hour) || !part_take(&t, ":", 2, &minute)) return false;
    if (t.at < t.end && *t.at == ':' && !part_take(&t, ":", 2, &second)) return false;
    int64_t fraction = fraction_take(&t);
    if (!zone_take(&t, &zone) || month < 1 || month > 12 || day < 1 || day > 31 || hour > 24 || minute > 59 ||
        second > 60)
        return false;
    if (year < 1700 || year > 2200) return false; /* 64 bits of nanoseconds hold these years */
    *ns = (((days_of(year, month, day) * 24 + hour) * 60 + minute) * 60 + second - zone) * 1000000000 + fraction;
    return true;
}
