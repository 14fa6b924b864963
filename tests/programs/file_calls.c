/* Makes the calls that a file lists, and logs one line for each: its result, and then the size and a hash of its file.
 * A line of the list is "CALL NAME OTHER OFFSET SIZE"; a call ignores the words that it does not need. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

static char call[16], name[16], other[16], data[1 << 16];
static long offset, size;
static sigjmp_buf on_bus_error;

static int is(const char *word) {
    return !strcmp(call, word);
}

static void jump(int number) {
    siglongjmp(on_bus_error, number);
}

/* Stores one byte through a mapping. SIGBUS becomes EFAULT. */
static long store(int fd) {
    long length = lseek(fd, 0, SEEK_END);
    char *map = mmap(NULL, length, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (map == MAP_FAILED) return -1;
    if (sigsetjmp(on_bus_error, 1)) {
        munmap(map, length);
        errno = EFAULT;
        return -1;
    }
    map[offset % length] = *data;
    if (is("msync") && msync(map, length, MS_SYNC)) return -1;
    return munmap(map, length);
}

static long write_parts(int fd) {
    struct iovec parts[] = {{data, size / 3}, {data, 0}, {data + 7, size / 2}, {data + 9, 1}}, before[4];
    memcpy(before, parts, sizeof parts);
    long result = is("writev") ? writev(fd, parts, 4) : pwritev(fd, parts, 4, offset);
    return memcmp(before, parts, sizeof parts) ? 0 : result;
}

static long send_data(int fd) {
    int source = memfd_create("source", 0);
    long result = pwrite(source, data, size, 0) < 0 ? -1 : sendfile(fd, source, NULL, size);
    close(source);
    return result;
}

static long on_file(int fd) {
    lseek(fd, offset, SEEK_SET);
    if (is("write") || is("append")) return write(fd, data, size);
    if (is("pwrite") || is("dsync")) return pwrite(fd, data, size, offset);
    if (is("writev") || is("pwritev")) return write_parts(fd);
    if (is("sendfile")) return send_data(fd);
    if (is("store") || is("msync")) return store(fd);
    if (is("truncate")) return ftruncate(fd, offset);
    if (is("trim")) return ftruncate(fd, lseek(fd, 0, SEEK_END));
    if (is("allocate")) return fallocate(fd, 0, offset, size);
    if (is("reserve")) return fallocate(fd, FALLOC_FL_KEEP_SIZE, offset, size);
    if (is("punch") && offset + size == lseek(fd, 0, SEEK_END)) size++; /* else kernels differ in the last block */
    if (is("punch")) return fallocate(fd, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, offset, size);
    if (is("zero")) return fallocate(fd, FALLOC_FL_ZERO_RANGE, offset, size);
    return is("fsync") ? fsync(fd) : 0;
}

static long make_call(void) {
    if (is("sleep")) return sleep(1);
    if (is("rename")) return rename(other, name);
    if (is("link")) return link(other, name);
    if (is("unlink")) return unlink(name);
    if (is("mkdir")) return mkdir("new", 0777) ? -1 : rmdir("new");
    if (is("symlink")) return symlink(data + sizeof data - 59 - size % 4, "new") ? -1 : unlink("new");
    int flags = is("append") ? O_APPEND : is("empty") ? O_TRUNC : is("dsync") ? O_DSYNC : 0;
    int fd = open(name, O_RDWR | O_CREAT | flags, 0666);
    if (fd < 0) return -1;
    long result = on_file(fd);
    close(fd);
    return result;
}

static void report(long result) {
    const char *error = result < 0 ? strerror(errno) : "ok";
    unsigned long length = 0, hash = 0;
    FILE *file = fopen(name, "r");
    for (int byte; file && (byte = getc_unlocked(file)) != EOF; length++) hash = hash * 31 + byte;
    fprintf(stderr, "%ld %s, %ld bytes, %lx\n", result, error, file ? (long)length : -1, hash);
    if (file) fclose(file);
}

int main(int count, char **words) {
    FILE *list = count > 1 ? fopen(words[1], "r") : stdin;
    signal(SIGBUS, jump);
    memset(data, 'x', sizeof data - 1);
    while (fscanf(list, "%15s %15s %15s %ld %ld", call, name, other, &offset, &size) == 5) {
        for (long i = 0; i <= size + 9; i++) data[i] = (char)(1 + (offset + size + i) % 251);
        report(make_call());
    }
    while (getchar() != EOF) continue;
}
