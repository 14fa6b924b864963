/* Reports in words. */
#include "report/text/report.h"
#include "abi/last_error.h"

static const char *written(const char *kind, const char *json, struct sheet sheet) {
    static _Thread_local struct buffer text;
    struct error e = {0};
    if (!kind || !json) return last_error_null(kind ? "report_json" : "kind"), NULL;
    buffer_clear(&text);
    sheet.out = &text;
    if (report_write(kind, json, &sheet, &e)) return last_error_set(&e), NULL;
    return buffer_text(&text);
}

QRT_API const char *qrt_report_text(const char *kind, const char *report_json) {
    return written(kind, report_json, (struct sheet){0});
}

QRT_API const char *qrt_report_details(const char *kind, const char *report_json) {
    return written(kind, report_json, (struct sheet){.whole = true});
}

QRT_API const char *qrt_report_html(const char *kind, const char *report_json) {
    return written(kind, report_json, (struct sheet){.html = true});
}
