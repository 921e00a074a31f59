// The clients of the hosts `primary` and `replica`.
//     client ping       exits with 0 if the server of this machine answers
//     client write N    adds values that begin at 100 * N, reads them back, and prints a history
//     client audit      reads the set, and requires that both servers still work
//     client adapter    carries out the operations of a generated workload
#include <stdio.h>
#include <unistd.h>

#include "bug.h"
#include "json.h"
#include "list.h"
#include "protocol.h"

enum { rounds = 12, values_per_writer = 100, attempts_max = 30, probe_value = 999 };

static struct connection primary = {.host = "primary"};
static struct connection replica = {.host = "replica"};
static char list[list_size];

static int fail(const char* reason) {
    fprintf(stderr, "%s\n", reason);
    return 1;
}

static void print_event(int process, const char* type, const char* function, const char* value) {
    printf("{\"process\": %d, \"type\": \"%s\", \"f\": \"%s\", \"value\": %s}\n", process, type,
           function, value);
    fflush(stdout);
}

// Each addition is a process of its own, because its outcome may be unknown.
static bool add_and_record(int value) {
    char text[word_size];
    snprintf(text, sizeof text, "%d", value);
    print_event(value, "invoke", "add", text);
    const bool is_stored = remote_add(&primary, value);
    print_event(value, is_stored ? "ok" : "info", "add", text);
    return is_stored;
}

static bool read_and_record(void) {
    char text[line_size];
    print_event(0, "invoke", "read", "null");
    const bool is_read = remote_list(&primary, list);
    snprintf(text, sizeof text, "[%s]", list);
    print_event(0, is_read ? "ok" : "fail", "read", is_read ? text : "null");
    return is_read;
}

static int write_values(int writer) {
    int acknowledged = 0;
    for (int round = 0; round < rounds; ++round, sleep(1)) {
        const int value = writer * values_per_writer + round;
        if (add_and_record(value)) acknowledged = value;
        if (acknowledged != 0 && remote_list(&primary, list) && list_count(list, acknowledged) == 0)
            return fail("a read lacks the acknowledged value");
    }
    return 0;
}

static bool add_probe(void) { return remote_add(&primary, probe_value); }

static bool replica_has_probe(void) {
    return remote_list(&replica, list) && list_count(list, probe_value) > 0;
}

static bool eventually(bool (*attempt)(void)) {
    for (int count = 0; count < attempts_max; ++count, sleep(1)) {
        if (attempt()) return true;
    }
    return false;
}

static int audit(void) {
    if (!eventually(read_and_record)) return fail("the primary does not answer");
    if (!eventually(add_probe)) return fail("the primary accepts no value");
    if (!eventually(replica_has_probe)) return fail("the replica does not catch up");
    return 0;
}

static int answer_requests(void) {
    for (char request[line_size]; fgets(request, sizeof request, stdin) != NULL; fflush(stdout)) {
        const bool is_for_replica = strcmp(json_word(request, "server").text, replica.host) == 0;
        if (strcmp(json_word(request, "f").text, "add") == 0) {
            const bool is_stored = remote_add(&primary, json_number(request, "value"));
            if (!is_stored && has_bug("driver-crashes")) follow_null_pointer();
            if (!is_stored && has_bug("driver-exits")) exit(1);
            puts(is_stored ? "{}" : "{\"error\": \"not stored\"}");
        } else if (remote_list(is_for_replica ? &replica : &primary, list)) {
            printf("{\"value\": [%s]}\n", list);
        } else {
            puts("{\"error\": \"no answer\"}");
        }
    }
    return 0;
}

int main(int count, char** arguments) {
    struct connection local = {.host = "127.0.0.1"};
    const char* const command = count > 1 ? arguments[1] : "";
    if (strcmp(command, "ping") == 0) return !remote_list(&local, list);
    if (strcmp(command, "write") == 0 && count > 2) return write_values(atoi(arguments[2]));
    if (strcmp(command, "audit") == 0) return audit();
    if (strcmp(command, "adapter") == 0) return answer_requests();
    return fail("expected ping, write N, audit or adapter");
}
