#include "protocol.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bug.h"

static const struct timeval timeout = {.tv_sec = 1};

bool receive_line(int socket, char* line) {
    for (size_t length = 0; length < line_size - 1;) {
        errno = 0;
        const ssize_t size = recv(socket, line + length, line_size - 1 - length, 0);
        if (size <= 0) return false;
        length += size;
        line[length] = '\0';
        if (line[length - 1] == '\n' || has_bug("partial-line")) {
            line[strcspn(line, "\n")] = '\0';
            return true;
        }
    }
    return false;
}

static bool open_connection(struct connection* server) {
    const struct hostent* const host = gethostbyname(server->host);
    if (host == NULL) return false;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(server_port)};
    memcpy(&address.sin_addr, host->h_addr_list[0], sizeof address.sin_addr);
    server->socket = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(server->socket, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    if (!server->has_no_timeout)
        setsockopt(server->socket, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    server->is_open = connect(server->socket, (struct sockaddr*)&address, sizeof address) == 0;
    if (!server->is_open) close(server->socket);
    return server->is_open;
}

static bool call(struct connection* server, const char* request, char* reply) {
    if (!server->is_open && !open_connection(server)) return false;
    if (send(server->socket, request, strlen(request), MSG_NOSIGNAL) > 0 &&
        receive_line(server->socket, reply))
        return true;
    if (errno == EAGAIN && has_bug("late-reply")) return false;
    close(server->socket);
    server->is_open = false;
    return false;
}

static void reject_reply(const char* reply) {
    fprintf(stderr, "the reply '%s' does not fit the request\n", reply);
    exit(1);
}

bool remote_add(struct connection* server, int value) {
    char request[32];
    char reply[line_size];
    snprintf(request, sizeof request, "ADD %d\n", value);
    if (!call(server, request, reply)) return false;
    if (strcmp(reply, "OK") != 0 && strcmp(reply, "ERROR") != 0) reject_reply(reply);
    return strcmp(reply, "OK") == 0;
}

bool remote_list(struct connection* server, char* list) {
    static const char prefix[] = "VALUES ";
    char reply[line_size];
    if (!call(server, "READ\n", reply)) return false;
    if (strncmp(reply, prefix, strlen(prefix)) != 0) reject_reply(reply);
    strcpy(list, reply + strlen(prefix));
    return true;
}
