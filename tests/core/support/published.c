/* Finds and reads the published cases, and keeps count. See published.h. */
#include "support/published.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

static bool is_line(const char *line, const char *text) {
    return !strncmp(line, text, strlen(text)) && line[strlen(text)] == '\n';
}

/* An expected output that contains empty lines is enclosed by two pairs of dashes. */
static void read_wanted(FILE *f, struct buffer *wanted) {
    char line[1024];
    bool framed = false, first = true;
    while (fgets(line, sizeof line, f)) {
        if (first && is_line(line, "----")) framed = true;
        if (framed && !first && is_line(line, "----")) {
            if (fgets(line, sizeof line, f) && is_line(line, "----")) return;
            buffer_append(wanted, "----\n", 5);
        }
        if (!framed && *line == '\n') return;
        if (!(first && framed)) buffer_append(wanted, line, strlen(line));
        first = false;
    }
}

bool block_read(FILE *f, struct block *b) {
    char line[1024];
    buffer_free(&b->input);
    buffer_free(&b->wanted);
    do {
        if (!fgets(line, sizeof line, f)) return false;
    } while (*line == '#' || *line == '\n');
    snprintf(b->command, sizeof b->command, "%.*s", (int)strcspn(line, "\n"), line);
    while (fgets(line, sizeof line, f) && !is_line(line, "----")) buffer_append(&b->input, line, strlen(line));
    read_wanted(f, &b->wanted);
    b->number++;
    return true;
}

void published_judge(struct published *p, unsigned *agree, const char *file, const struct block *b, const char *wanted,
                     const char *got) {
    bool same = !strcmp(wanted, got);
    *agree += same;
    if (same || p->first_difference) return;
    p->first_difference = json_pack("{s:s, s:i, s:s, s:s, s:s}", "file", file, "block", (int)b->number, "command",
                                    b->command, "wanted", wanted, "got", got);
}

static bool is_change(const char *command) {
    return !strncmp(command, "simple", 6) || !strncmp(command, "enter-joint", 11) ||
           !strncmp(command, "leave-joint", 11);
}

static void run_file(struct published *p, const char *path) {
    const char *name = strrchr(path, '/') + 1;
    size_t length = strlen(path);
    struct block first = {0};
    char beside[4096];
    if (length < 4 || strcmp(path + length - 4, ".txt")) return;
    snprintf(beside, sizeof beside, "%.*s.state", (int)length - 4, path);
    FILE *f = fopen(path, "r"), *states = fopen(beside, "r");
    if (f && block_read(f, &first)) {
        rewind(f);
        if (states)
            published_script(p, name, f, states);
        else if (is_change(first.command))
            published_changes(p, name, f);
        else
            published_quorums(p, name, f);
    }
    buffer_free(&first.input);
    buffer_free(&first.wanted);
    if (f) fclose(f);
    if (states) fclose(states);
}

bool published_run(struct published *p, const char *folder) {
    struct dirent **entries;
    int count = scandir(folder, &entries, NULL, alphasort);
    for (int i = 0; i < count; i++) {
        char path[4096];
        snprintf(path, sizeof path, "%s/%s", folder, entries[i]->d_name);
        if (*entries[i]->d_name != '.' && !published_run(p, path)) run_file(p, path);
        free(entries[i]);
    }
    if (count >= 0) free(entries);
    return count >= 0;
}
