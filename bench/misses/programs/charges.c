#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "batch.h"
#include "bug.h"

enum { message_size = 32, attempts_max = 1000 };

static const struct timeval timeout = {.tv_usec = 50000};
static const char charge_request[] = "CHARGE order 1234\n";
static const char charge_reply[] = "CHARGED order 1234\n";

static pthread_mutex_t client_lock = PTHREAD_MUTEX_INITIALIZER;
static struct sockaddr_in address = {.sin_family = AF_INET};
static int listener;
static int charges;

// Returns false after a timeout, or at the end of the stream.
static bool receive_message(int connection, char* message, bool reads_once) {
    size_t length = 0;
    do {
        const ssize_t size = recv(connection, message + length, message_size - 1 - length, 0);
        if (size <= 0) return false;
        length += size;
        message[length] = '\0';
    } while (!reads_once && message[length - 1] != '\n');
    return true;
}

// Ends at a connection without a request.
static void* serve(void* unused) {
    if (has_bug("listens-late")) listen(listener, SOMAXCONN);
    for (bool has_request = true; has_request;) {
        const int connection = accept(listener, NULL, NULL);
        char request[message_size];
        has_request = receive_message(connection, request, false);
        if (has_request) {
            if (charges == 0 || has_bug("retry-charges-twice")) ++charges;
            send(connection, charge_reply, strlen(charge_reply), MSG_NOSIGNAL);
        }
        close(connection);
    }
    return unused;
}

static int connect_to_server(void) {
    const int connection = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(connection, (struct sockaddr*)&address, sizeof address) != 0) {
        perror("cannot connect");
        exit(1);
    }
    setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    return connection;
}

static bool attempt_charge(char* reply) {
    pthread_mutex_lock(&client_lock);
    char* const request = strdup(charge_request);
    const int connection = connect_to_server();
    send(connection, request, strlen(request), MSG_NOSIGNAL);
    const bool has_reply = receive_message(connection, reply, has_bug("partial-reply"));
    close(connection);
    if (!has_reply && has_bug("timeout-frees-twice")) free_twice(request);
    if (!has_reply && has_bug("timeout-null-pointer")) follow_null_pointer();
    free(request);
    if (has_reply || !has_bug("timeout-keeps-lock")) pthread_mutex_unlock(&client_lock);
    return has_reply;
}

const char* charge_order(void) {
    socklen_t address_size = sizeof address;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (struct sockaddr*)&address, address_size) != 0) return "cannot bind";
    getsockname(listener, (struct sockaddr*)&address, &address_size);
    if (!has_bug("listens-late")) listen(listener, SOMAXCONN);
    pthread_t server;
    pthread_create(&server, NULL, serve, NULL);
    if (has_bug("listens-late")) usleep(1000);

    char reply[message_size] = "";
    for (int attempt = 0; attempt < attempts_max && !attempt_charge(reply); ++attempt) continue;
    close(connect_to_server());
    pthread_join(server, NULL);
    close(listener);
    if (strcmp(reply, charge_reply) != 0) return "the reply is incomplete";
    return charges == 1 ? "" : "the order was charged twice";
}
