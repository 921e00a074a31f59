// Each program is correct, unless the variable BUG names one of its bugs.
#pragma once

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

// One copy, so that its calls add few places for stalls.
__attribute__((noinline, unused)) static bool has_bug(const char* name) {
    const char* const selected = getenv("BUG");
    return selected != NULL && strcmp(selected, name) == 0;
}

// The next two hide a mistake from the compiler, which could otherwise remove it.

static inline void follow_null_pointer(void) {
    volatile int* volatile pointer = NULL;
    *pointer = 1;
}

static inline void free_twice(void* block) {
    void* volatile pointer = block;
    free(pointer);
    free(pointer);
}
