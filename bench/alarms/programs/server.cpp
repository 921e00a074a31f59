// See server.cluster.
#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdio>
#include <mutex>
#include <string>
#include <thread>

namespace {

std::mutex total_mutex;
long total = 0;

long add(long amount) {
    const std::scoped_lock guard(total_mutex);
    return total += amount;
}

void serve(int peer) {
    std::FILE* const requests = fdopen(peer, "r");
    for (long amount = 0; std::fscanf(requests, "%ld", &amount) == 1;) {
        const std::string reply = std::to_string(add(amount)) + "\n";
        if (send(peer, reply.data(), reply.size(), MSG_NOSIGNAL) < 0) break;
    }
    std::fclose(requests);
}

}  // namespace

int main() {
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    const int enabled = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled);
    const sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(7000)};
    if (bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return 1;
    if (listen(listener, SOMAXCONN) != 0) return 1;
    for (;;) {
        const int peer = accept(listener, nullptr, nullptr);
        if (peer >= 0) std::thread(serve, peer).detach();
    }
}
