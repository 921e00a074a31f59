// The store as a server with a thread for each connection.
//     server            a primary
//     server PRIMARY    a replica, which copies the values of that host once a second
#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bug.h"
#include "list.h"
#include "protocol.h"

static void answer(const char* request, char* reply) {
    int value;
    if (sscanf(request, "ADD %d", &value) == 1) {
        strcpy(reply, store_add(value) ? "OK\n" : "ERROR\n");
    } else if (strcmp(request, "READ") == 0) {
        store_list(stpcpy(reply, "VALUES "));
        strcat(reply, "\n");
    } else {
        strcpy(reply, "UNKNOWN\n");
    }
}

static void* serve(void* argument) {
    const int client = (intptr_t)argument;
    char request[line_size];
    char reply[line_size];
    while (receive_line(client, request)) {
        answer(request, reply);
        send(client, reply, strlen(reply), MSG_NOSIGNAL);
    }
    if (errno == ECONNRESET && has_bug("broken-pipe")) send(client, "ERROR\n", 6, 0);
    close(client);
    return NULL;
}

static void* accept_clients(void* unused) {
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    const int is_on = 1;
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(server_port)};
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &is_on, sizeof is_on);
    if (bind(listener, (const struct sockaddr*)&address, sizeof address) != 0 ||
        listen(listener, SOMAXCONN) != 0) {
        perror("cannot listen");
        exit(1);
    }
    for (;;) {
        const intptr_t client = accept(listener, NULL, NULL);
        pthread_t thread;
        if (client >= 0 && pthread_create(&thread, NULL, serve, (void*)client) == 0)
            pthread_detach(thread);
    }
    return unused;
}

static void copy_values(const char* values) {
    char own_values[list_size];
    store_list(own_values);
    for (; *values != '\0'; values = list_rest(values)) {
        if (list_count(own_values, atoi(values)) == 0) store_add(atoi(values));
    }
}

static void follow(const char* host) {
    struct connection primary = {.host = host, .has_no_timeout = has_bug("replica-waits")};
    char values[list_size];
    for (bool has_connected = false;; sleep(1)) {
        if (remote_list(&primary, values)) {
            has_connected = true;
            if (!has_bug("replica-stays-empty")) copy_values(values);
        } else if (has_connected && has_bug("replica-gives-up")) {
            return;
        } else if (!has_connected && has_bug("replica-needs-primary")) {
            pause();
        }
    }
}

int main(int count, char** arguments) {
    const bool listens_early = has_bug("listens-before-recovery");
    pthread_t acceptor;
    if (listens_early) pthread_create(&acceptor, NULL, accept_clients, NULL);
    store_open();
    if (!listens_early) pthread_create(&acceptor, NULL, accept_clients, NULL);
    if (count > 1) follow(arguments[1]);
    pthread_join(acceptor, NULL);
}
