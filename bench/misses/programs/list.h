// Lists of numbers with commas between them, as the store writes them.
#pragma once

#include <stdlib.h>
#include <string.h>

// Returns the rest of the list after its first number.
static inline const char* list_rest(const char* list) {
    const char* const comma = strchr(list, ',');
    return comma == NULL ? "" : comma + 1;
}

static inline int list_count(const char* list, int value) {
    int count = 0;
    for (; *list != '\0'; list = list_rest(list)) count += atoi(list) == value;
    return count;
}
