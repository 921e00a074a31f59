// The store as a command, and as the adapter of an embedded store.
//     tool add VALUE...    prints each value when it is durable
//     tool read            prints the set as JSON
//     tool check           requires each value on standard input once, and that the store works
//     tool adapter
#include <stdio.h>

#include "bug.h"
#include "json.h"
#include "list.h"
#include "store.h"

enum { probe_value = 999, request_size = 256 };

static char list[list_size];

static int add_values(char** values) {
    int failures = 0;
    for (; *values != NULL; ++values) {
        if (store_add(atoi(*values))) {
            puts(*values);
            fflush(stdout);
        } else {
            ++failures;
        }
    }
    return failures > 0;
}

static int check_values(void) {
    store_list(list);
    for (int value; scanf("%d", &value) == 1;) {
        const int count = list_count(list, value);
        if (count == 1) continue;
        fprintf(stderr, "the store %s the acknowledged value %d\n",
                count == 0 ? "lacks" : "repeats", value);
        return 1;
    }
    if (store_add(probe_value)) return 0;
    fputs("the store accepts no value\n", stderr);
    return 1;
}

static int answer_requests(bool has_recovered_values) {
    for (char request[request_size]; fgets(request, sizeof request, stdin) != NULL;) {
        if (strcmp(json_word(request, "f").text, "add") == 0) {
            puts(store_add(json_number(request, "value")) ? "{}" : "{\"error\": \"not stored\"}");
        } else {
            store_list(list);
            const bool is_damaged = has_recovered_values && has_bug("damaged-answer");
            printf("{\"value\": [%s%s]}\n", list, is_damaged ? "," : "");
        }
        fflush(stdout);
    }
    return 0;
}

int main(int count, char** arguments) {
    if (count < 2) return 2;
    const int recovered_values = store_open();
    int status = 0;
    if (strcmp(arguments[1], "add") == 0) {
        status = add_values(arguments + 2);
    } else if (strcmp(arguments[1], "check") == 0) {
        status = check_values();
    } else if (strcmp(arguments[1], "adapter") == 0) {
        status = answer_requests(recovered_values > 0);
    } else {
        store_list(list);
        printf("[%s]\n", list);
        fflush(stdout);
    }
    store_close();
    return status;
}
