#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "batch.h"
#include "bug.h"

static const char input_path[] = "helper-input";

static void write_input(void) {
    FILE* const file = fopen(input_path, "w");
    fputs("input\n", file);
    fclose(file);
}

// The parent guarantees that the file exists.
static void read_input(void) {
    if (has_bug("helper-not-awaited")) sleep(1);
    if (fopen(input_path, "r") == NULL) follow_null_pointer();
}

const char* run_helper(void) {
    if (!has_bug("helper-starts-early")) write_input();
    const pid_t helper = fork();
    if (helper < 0) return "cannot start the helper";
    if (helper == 0) {
        read_input();
        _exit(0);
    }
    if (has_bug("helper-starts-early")) write_input();
    if (!has_bug("helper-not-awaited")) waitpid(helper, NULL, 0);
    unlink(input_path);
    return "";
}
