/* Shared mappings of a file. */
#define PAGE 4096
/* Three pages of a new file, whose descriptor is in `other`. */
static char *mapped_pages(void) {
    char path[64];
    sprintf(path, "/tmp/probe-XXXXXX"), other = mkstemp(path), unlink(path);
    return ftruncate(other, 3 * PAGE) ? NULL : mmap(NULL, 3 * PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, other, 0);
}
static bool file_has(int at, char byte) {
    return pread(other, got, 1, at) == 1 && *got == byte;
}
PROBE(mapping_and_file_agree_without_a_sync) {
    char *at = mapped_pages();
    return *at = 1, file_has(0, 1) && pwrite(other, "x", 1, PAGE) == 1 && at[PAGE] == 'x';
}
PROBE(store_fills_a_hole_at_once) {
    return mapped_pages()[PAGE] = 1, lseek(other, PAGE, SEEK_DATA) == PAGE;
}
PROBE(store_survives_a_kill) {
    char *at = mapped_pages();
    if (!fork()) *at = 1, kill(getpid(), SIGKILL);
    return !child_succeeds() && !munmap(at, 3 * PAGE) && file_has(0, 1);
}
PROBE(truncation_drops_stores) {
    char *at = mapped_pages();
    return at[0] = at[1] = at[PAGE] = 1,
           !ftruncate(other, 1) && !ftruncate(other, 2 * PAGE) && at[0] && !at[1] && !at[PAGE];
}
PROBE(msync_checks_its_arguments) {
    char *at = mapped_pages();
    return fails(msync(at + 1, 1, MS_SYNC), EINVAL) && fails(msync(at, 1, MS_SYNC | MS_ASYNC), EINVAL) &&
           !msync(at, 0, MS_SYNC) && !msync(at, 1, MS_SYNC) && !msync(at, 1, MS_ASYNC);
}
PROBE(msync_reports_a_gap) {
    char *at = mapped_pages();
    return *at = 1, !munmap(at + PAGE, PAGE) && fails(msync(at, 3 * PAGE, MS_SYNC), ENOMEM);
}
