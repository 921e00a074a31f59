// Two servers that send each other heartbeats, with a race that only a silent peer reveals.
//
//     takeover PEER_ADDRESS racy|fixed
//
// Two threads of each watch the heartbeats. When these return after a silence, one thread must
// begin a new session with the peer. In the racy variant, both may do so. A peer that has started
// again or has stood still needs no new session, so only a fault of the network reaches that code.

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>

namespace {

using namespace std::chrono_literals;

constexpr std::uint16_t port = 7000;
constexpr std::uint32_t lost_heartbeats_max = 3;

std::atomic<std::uint32_t> outages{0};
std::atomic<std::uint32_t> handled_outages{0};
std::atomic<std::uint32_t> sessions{0};

void watch(bool is_fixed) {
    for (auto next = std::chrono::steady_clock::now();; next += 100ms) {
        std::this_thread::sleep_until(next);
        const std::uint32_t outage = outages.load();
        std::uint32_t handled = handled_outages.load();
        if (handled >= outage) continue;
        if (is_fixed && !handled_outages.compare_exchange_strong(handled, outage)) continue;
        std::fputs("beginning a new session\n", stderr);
        if (!is_fixed) handled_outages.store(outage);
        if (++sessions <= outages.load()) continue;
        std::fputs("two sessions for one outage\n", stderr);
        std::abort();
    }
}

void send_heartbeats(int link, const sockaddr_in& peer) {
    for (std::uint32_t number = 1;; ++number) {
        sendto(link, &number, sizeof number, 0, reinterpret_cast<const sockaddr*>(&peer),
               sizeof peer);
        std::this_thread::sleep_for(100ms);
    }
}

}  // namespace

int main(int count, char** words) {
    if (count != 3) return 2;
    const int link = socket(AF_INET, SOCK_DGRAM, 0);
    const sockaddr_in own{AF_INET, htons(port), {}, {}};
    const sockaddr_in peer{AF_INET, htons(port), {inet_addr(words[1])}, {}};
    if (bind(link, reinterpret_cast<const sockaddr*>(&own), sizeof own) != 0) return 1;
    const bool is_fixed = std::string(words[2]) == "fixed";
    std::thread(watch, is_fixed).detach();
    std::thread(watch, is_fixed).detach();
    std::thread(send_heartbeats, link, peer).detach();
    for (std::uint32_t last = 0, number = 0;; last = number) {
        if (recv(link, &number, sizeof number, 0) < 0) continue;
        if (last != 0 && number > last + lost_heartbeats_max) ++outages;
    }
}
