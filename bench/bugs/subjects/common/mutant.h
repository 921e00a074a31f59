/* For subjects in C and C++. */
#pragma once

#include <stdlib.h>
#include <string.h>

/* Whether the variable MUTANTS, a list with commas, has this name. */
static inline int mutant(const char* name) {
    const char* list = getenv("MUTANTS");
    while (list && *list) {
        const size_t size = strcspn(list, ",");
        if (size == strlen(name) && strncmp(list, name, size) == 0) return 1;
        list += size + (list[size] == ',');
    }
    return 0;
}
