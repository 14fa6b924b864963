/* Prints the files of its folder in one line. Then it replaces them with the durable files `a` and `log` and the folder
 * `d`, and carries out its arguments, such as "rename a b". It ends with its input, and closes no file that it writes. */
#define _GNU_SOURCE
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NEW_TIME_US 12000 /* the kernel's clock for files may tick only 100 times a second */

/* A zero is "_", and many zeros are "(4093)". A "!" follows the name after the step "chmod". */
static void print_file(const char *path) {
    static char bytes[1 << 16];
    int fd = open(path, O_RDONLY);
    ssize_t size = read(fd, bytes, sizeof bytes);
    struct stat s;
    fstat(fd, &s);
    fprintf(stderr, " %s%s=", path + 2, s.st_mode & S_IXUSR ? "!" : "");
    for (int at = 0, run; at < size; at += run) {
        for (run = 1; !bytes[at] && at + run < size && !bytes[at + run];) run++;
        if (run > 4)
            fprintf(stderr, "(%d)", run);
        else
            fprintf(stderr, "%.*s", run, bytes[at] ? bytes + at : "____");
    }
    close(fd);
}

static void print_and_empty(const char *folder) {
    struct dirent **names;
    char path[512];
    for (int i = 2, count = scandir(folder, &names, NULL, alphasort); i < count; i++) {
        snprintf(path, sizeof path, "%s/%s", folder, names[i]->d_name);
        (names[i]->d_type == DT_DIR ? print_and_empty : print_file)(path);
        remove(path);
    }
}

static int writable(const char *path, int flags) {
    return open(path, O_WRONLY | O_CREAT | flags, 0644);
}

static long carry_out(const char *verb, const char *path, const char *word, long offset) {
    if (!strcmp(verb, "append")) return write(writable(path, O_APPEND), word, strlen(word));
    if (!strcmp(verb, "rewrite")) return write(writable(path, O_TRUNC), word, strlen(word));
    if (!strcmp(verb, "write")) return pwrite(writable(path, 0), word, strlen(word), offset);
    if (!strcmp(verb, "O_SYNC")) return pwrite(writable(path, O_SYNC), word, strlen(word), offset);
    if (!strcmp(verb, "O_DSYNC")) return pwrite(writable(path, O_DSYNC), word, strlen(word), offset);
    if (!strcmp(verb, "create")) return writable(path, 0);
    if (!strcmp(verb, "truncate")) return truncate(path, atol(word));
    if (!strcmp(verb, "fallocate")) return fallocate(writable(path, 0), 0, 0, atol(word));
    if (!strcmp(verb, "rename")) return rename(path, word);
    if (!strcmp(verb, "link")) return link(path, word);
    if (!strcmp(verb, "remove")) return remove(path);
    if (!strcmp(verb, "mkdir")) return mkdir(path, 0755);
    if (!strcmp(verb, "chmod")) return chmod(path, 0700);
    if (!strcmp(verb, "fsync")) return fsync(open(path, O_RDONLY));
    if (!strcmp(verb, "fdatasync")) return fdatasync(open(path, O_RDONLY));
    return strcmp(verb, "syncfs") ? -1 : syncfs(open(".", O_RDONLY));
}

static void take_steps(char **steps) {
    for (; *steps; steps++) {
        char verb[16], path[16] = "", word[16] = "";
        long offset = 0;
        sscanf(*steps, "%15s %15s %15s at %ld", verb, path, word, &offset);
        if (carry_out(verb, path, word, offset) < 0) {
            perror(*steps);
            exit(1);
        }
        if (strcasestr(verb, "sync")) usleep(NEW_TIME_US);
    }
}

int main(int count, char **arguments) {
    setvbuf(stderr, NULL, _IOLBF, BUFSIZ);
    print_and_empty(".");
    fputs("\n", stderr);
    if (count == 1) return 0;
    take_steps((char *[]){"append a old", "append log 1", "mkdir d", "syncfs", NULL});
    take_steps(arguments + 1);
    fputs("done\n", stderr);
    while (getchar() != EOF) continue;
}
