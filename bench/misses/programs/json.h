// Reads members of a line of JSON in which keys are unique and texts have no escapes.
#pragma once

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { word_size = 32 };

struct word {
    char text[word_size];
};

// Returns the rest of the line from the member's value on, or "" if there is no such member.
static inline const char* json_member(const char* line, const char* key) {
    char label[word_size];
    snprintf(label, sizeof label, "\"%s\":", key);
    const char* const start = strstr(line, label);
    return start == NULL ? "" : start + strlen(label);
}

static inline int json_number(const char* line, const char* key) {
    return atoi(json_member(line, key));
}

static inline struct word json_word(const char* line, const char* key) {
    struct word result = {""};
    sscanf(json_member(line, key), " \"%31[^\"]", result.text);
    return result;
}
