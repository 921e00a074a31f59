// node BUG: a node of Maelstrom's broadcast workload. It keeps its values in the store, and sends
// each value of a client to the other nodes until they acknowledge it.
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "bug.h"
#include "json.h"
#include "list.h"
#include "store.h"

enum { peers_max = 8, retry_interval_ms = 500, few_attempts = 4, small_outbox = 2 };

struct entry {
    int value;
    int attempts;
};

struct peer {
    struct word name;
    struct entry outbox[values_max];
    int outbox_size;
    bool has_answered;
    bool is_abandoned;
};

static struct word own_name;
static struct peer peers[peers_max];
static int peer_count;
static char list[list_size];

static void send_body(const char* destination, const char* format, ...) {
    va_list arguments;
    va_start(arguments, format);
    printf("{\"src\": \"%s\", \"dest\": \"%s\", \"body\": {", own_name.text, destination);
    vprintf(format, arguments);
    puts("}}");
    fflush(stdout);
    va_end(arguments);
}

// The outboxes

static void transmit(struct peer* peer, struct entry* entry) {
    ++entry->attempts;
    if (!peer->is_abandoned)
        send_body(peer->name.text, "\"type\": \"gossip\", \"message\": %d", entry->value);
}

static void spread(int value) {
    for (struct peer* peer = peers; peer < peers + peer_count; ++peer) {
        if (has_bug("outbox-overflow") && peer->outbox_size == small_outbox) continue;
        struct entry* const entry = &peer->outbox[peer->outbox_size++];
        *entry = (struct entry){.value = value};
        transmit(peer, entry);
    }
}

static void remove_entry(struct peer* peer, int value) {
    int size = 0;
    for (int index = 0; index < peer->outbox_size; ++index) {
        if (peer->outbox[index].value != value) peer->outbox[size++] = peer->outbox[index];
    }
    if (size == peer->outbox_size && has_bug("second-answer-frees-again")) free_twice(malloc(1));
    peer->outbox_size = size;
}

static void acknowledge(const char* sender, int value) {
    for (struct peer* peer = peers; peer < peers + peer_count; ++peer) {
        const bool is_sender = strcmp(peer->name.text, sender) == 0;
        if (is_sender || has_bug("answer-covers-all-peers")) remove_entry(peer, value);
        if (is_sender && has_bug("answer-covers-all-values")) peer->outbox_size = 0;
        peer->has_answered |= is_sender;
    }
}

static void retry_entry(struct peer* peer, struct entry* entry) {
    if (entry->attempts >= few_attempts) {
        if (has_bug("few-retries")) return;
        if (has_bug("warning-crashes")) follow_null_pointer();
        if (has_bug("warning-on-standard-output")) printf("%s is slow\n", peer->name.text);
        if (has_bug("peer-never-readmitted")) peer->is_abandoned = true;
    }
    if (entry->attempts > 1 && !peer->has_answered && has_bug("peer-absent-at-start"))
        peer->is_abandoned = true;
    transmit(peer, entry);
}

static void retry(void) {
    if (has_bug("no-retry")) return;
    for (struct peer* peer = peers; peer < peers + peer_count; ++peer) {
        for (int index = 0; index < peer->outbox_size; ++index)
            retry_entry(peer, &peer->outbox[index]);
    }
}

// Messages

static void initialise(const char* line) {
    own_name = json_word(line, "node_id");
    const char* names = json_member(line, "node_ids");
    struct word name;
    for (int length; sscanf(names, " %*[[,] \"%31[^\"]\"%n", name.text, &length) == 1;
         names += length) {
        if (strcmp(name.text, own_name.text) != 0) peers[peer_count++].name = name;
    }
    // The outboxes are not durable, so after a restart any value may be missing at a peer.
    if (has_bug("outbox-forgotten")) return;
    store_list(list);
    for (const char* rest = list; *rest != '\0'; rest = list_rest(rest)) spread(atoi(rest));
}

static void handle(const char* line) {
    const struct word type = json_word(line, "type");
    const struct word sender = json_word(line, "src");
    const int id = json_number(line, "msg_id");
    const int value = json_number(line, "message");
    if (strcmp(type.text, "gossip") == 0) {
        if (store_add(value))
            send_body(sender.text, "\"type\": \"stored\", \"message\": %d", value);
    } else if (strcmp(type.text, "stored") == 0) {
        acknowledge(sender.text, value);
    } else if (strcmp(type.text, "read") == 0) {
        store_list(list);
        send_body(sender.text, "\"type\": \"read_ok\", \"in_reply_to\": %d, \"messages\": [%s]", id,
                  list);
    } else {
        if (strcmp(type.text, "init") == 0) initialise(line);
        if (strcmp(type.text, "broadcast") == 0) {
            if (!store_add(value)) return;
            spread(value);
        }
        send_body(sender.text, "\"type\": \"%s_ok\", \"in_reply_to\": %d", type.text, id);
    }
}

// Handles the complete lines that have arrived. Returns false at the end of the input.
static bool receive(void) {
    static char input[list_size];
    static size_t length;
    const ssize_t size = read(STDIN_FILENO, input + length, sizeof input - 1 - length);
    if (size <= 0) return false;
    input[length + size] = '\0';
    char* line = input;
    for (char* end = strchr(line, '\n'); end != NULL; line = end + 1, end = strchr(line, '\n')) {
        *end = '\0';
        handle(line);
    }
    length = strlen(line);
    memmove(input, line, length);
    return true;
}

static long now_ms(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

int main(int count, char** arguments) {
    if (count > 1) setenv("BUG", arguments[1], true);
    store_open();
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    for (long retry_time_ms = now_ms() + retry_interval_ms;;) {
        const long wait_ms = retry_time_ms - now_ms();
        if (wait_ms <= 0) {
            retry();
            retry_time_ms = now_ms() + retry_interval_ms;
        } else if (poll(&input, 1, wait_ms) > 0 && !receive()) {
            return 0;
        }
    }
}
