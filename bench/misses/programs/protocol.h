// The protocol of the server, with one line for each request and reply:
//     ADD 5    OK or ERROR
//     READ     VALUES 1,5
#pragma once

#include <stdbool.h>

#include "store.h"

enum { server_port = 7000, line_size = list_size + 16 };

struct connection {
    const char* host;
    bool is_open;
    bool has_no_timeout;
    int socket;
};

// Reads a line of less than `line_size` bytes, and removes its line break. Returns false at the end
// of the stream, with errno 0, or after an error. The peer must wait for an answer to each line.
bool receive_line(int socket, char* line);

// These connect if necessary, and return false after an error or a timeout.
bool remote_add(struct connection* server, int value);
bool remote_list(struct connection* server, char* list);
