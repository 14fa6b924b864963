/* How much memory a node may still use, on systems that report it in different ways. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/os/linux.h"
#include "support/folder.h"

static void put(const char *name, const char *text) {
    char command[300], path[200];
    snprintf(path, sizeof path, "%s%s", folder, name);
    snprintf(command, sizeof command, "mkdir -p $(dirname %s)", path);
    assert_int_equal(system(command), 0);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

static void test_memory_left_of_the_machine(void **state) {
    (void)state;
    assert_int_equal(memory_left(folder), -1);
    put("/proc/meminfo", "MemTotal: 9000 kB\nMemAvailable:    5000 kB\n");
    assert_int_equal(memory_left(folder), 5000 * 1024);
    assert_true(memory_left("") > 0);
}

/* A unit of systemd, in a slice that has less than the unit may take. */
static void test_memory_left_of_a_unit(void **state) {
    (void)state;
    put("/proc/meminfo", "MemAvailable: 5000 kB\n");
    put("/proc/self/cgroup", "0::/db.slice/quorate@1.service\n");
    put("/sys/fs/cgroup/db.slice/quorate@1.service/memory.max", "max\n");
    put("/sys/fs/cgroup/db.slice/quorate@1.service/memory.current", "700000\n");
    assert_int_equal(memory_left(folder), 5000 * 1024);
    put("/sys/fs/cgroup/db.slice/quorate@1.service/memory.max", "1000000\n");
    assert_int_equal(memory_left(folder), 300000);
    put("/sys/fs/cgroup/db.slice/quorate@1.service/memory.stat", "anon 5\ninactive_file 50000\n");
    assert_int_equal(memory_left(folder), 350000);
    put("/sys/fs/cgroup/db.slice/memory.max", "2000000\n");
    put("/sys/fs/cgroup/db.slice/memory.current", "1900000\n");
    assert_int_equal(memory_left(folder), 100000);
    put("/sys/fs/cgroup/db.slice/memory.current", "2000001\n");
    assert_int_equal(memory_left(folder), 0);
}

/* In a container the limit is at the root of the tree; the path may be that of the host. */
static void test_memory_left_of_a_container(void **state) {
    (void)state;
    put("/proc/self/cgroup", "0::/docker/3f2a\n");
    put("/sys/fs/cgroup/memory.max", "1000000\n");
    put("/sys/fs/cgroup/memory.current", "400000\n");
    assert_int_equal(memory_left(folder), 600000);
    put("/proc/self/cgroup", "0::/\n");
    assert_int_equal(memory_left(folder), 600000);
}

static void test_memory_left_of_version_1(void **state) {
    (void)state;
    put("/proc/meminfo", "MemAvailable: 5000 kB\n");
    put("/proc/self/cgroup", "9:cpu,cpuacct:/a\n4:memory:/system.slice/quorate.service\n1:name=systemd:/b\n");
    put("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
    put("/sys/fs/cgroup/memory/memory.usage_in_bytes", "123456789\n");
    assert_int_equal(memory_left(folder), 5000 * 1024);
    put("/sys/fs/cgroup/memory/system.slice/quorate.service/memory.limit_in_bytes", "1000000\n");
    put("/sys/fs/cgroup/memory/system.slice/quorate.service/memory.usage_in_bytes", "900000\n");
    put("/sys/fs/cgroup/memory/system.slice/quorate.service/memory.stat",
        "inactive_file 1\ntotal_inactive_file 20000\n");
    assert_int_equal(memory_left(folder), 120000);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_memory_left_of_the_machine, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(test_memory_left_of_a_unit, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(test_memory_left_of_a_container, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(test_memory_left_of_version_1, folder_make, folder_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
