// The server and the client of the test of entrances: a counter that must survive any fault.
//     store serve    keeps the counter as the size of a file, which it syncs only with -DFIXED
//     store add      increments it, and records an acknowledgement on the client's machine
//     store check    waits for the counter, and fails if it is below the recorded number
// It uses only the C library, so that a trial takes milliseconds.

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <string_view>

namespace {

#ifdef FIXED
constexpr bool syncs = true;
#else
constexpr bool syncs = false;
#endif
constexpr unsigned short port = 7000;
constexpr off_t no_answer = -1;

off_t size_of(const char* path) {
    struct stat status {};
    return stat(path, &status) == 0 ? status.st_size : 0;
}

bool append_byte(const char* path, bool is_durable) {
    const int file = open(path, O_WRONLY | O_CREAT | O_APPEND, 0644);
    const bool is_written = write(file, "+", 1) == 1 && (!is_durable || fsync(file) == 0);
    close(file);
    return is_written;
}

/// Bounds each call on the socket, because a fault can silence its peer.
int with_timeouts(int socket) {
    const timeval timeout{1, 0};
    for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
        setsockopt(socket, SOL_SOCKET, option, &timeout, sizeof timeout);
    return socket;
}

int serve() {
    close(open("counter", O_WRONLY | O_CREAT, 0644));
    sync();
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    const int yes = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    const sockaddr_in address{AF_INET, htons(port), {INADDR_ANY}, {}};
    if (bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return 1;
    if (listen(listener, SOMAXCONN) != 0) return 1;
    for (;;) {
        const int client = with_timeouts(accept(listener, nullptr, nullptr));
        char request = 0;
        if (read(client, &request, 1) == 1 && (request != '+' || append_byte("counter", syncs))) {
            const off_t count = size_of("counter");
            send(client, &count, sizeof count, MSG_NOSIGNAL);
        }
        close(client);
    }
}

/// Returns the counter after the request, or no_answer.
off_t ask(char request) {
    const hostent* const host = gethostbyname("db");
    if (host == nullptr) return no_answer;
    const sockaddr_in address{AF_INET, htons(port), *reinterpret_cast<in_addr*>(host->h_addr), {}};
    const int server = with_timeouts(socket(AF_INET, SOCK_STREAM, 0));
    off_t count = 0;
    const bool is_answered =
        connect(server, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
        send(server, &request, 1, MSG_NOSIGNAL) == 1 &&
        recv(server, &count, sizeof count, MSG_WAITALL) == sizeof count;
    close(server);
    return is_answered ? count : no_answer;
}

int add() {
    if (ask('+') != no_answer && !append_byte("acknowledged", false)) return 1;
    sleep(1);
    return 0;
}

int check() {
    off_t count = ask('?');
    for (; count == no_answer; count = ask('?')) sleep(1);
    if (count >= size_of("acknowledged")) return 0;
    std::fputs("an acknowledged increment is lost\n", stderr);
    return 1;
}

}  // namespace

int main(int count, char** arguments) {
    const std::string_view role = count == 2 ? arguments[1] : "";
    return role == "serve" ? serve() : role == "add" ? add() : role == "check" ? check() : 2;
}
