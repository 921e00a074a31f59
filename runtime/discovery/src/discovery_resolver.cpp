#include "discovery_resolver.hpp"

#include <arpa/nameser.h>
#include <poll.h>
#include <sys/time.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <utility>

#include "discovery_text.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

void on_answer(void* argument, int status, int /*timeouts*/, unsigned char* bytes,
               int length) noexcept {
    auto& query = *static_cast<question*>(argument);
    --*query.open;
    query.status = status;
    if (status != ARES_SUCCESS) return;
    auto message = read_dns_message({bytes, static_cast<std::size_t>(length)});
    if (message) {
        query.answer = std::move(*message);
    } else {
        query.status = ARES_EBADRESP;
    }
}

}  // namespace

std::vector<std::string> question::hosts() const {
    std::vector<std::string> addresses;
    if (status != ARES_SUCCESS) return addresses;
    const std::string_view owner = answer.canonical_name();
    for (const auto& record : answer.addresses) {
        if (record.type == type && record.owner == owner) addresses.push_back(record.host);
    }
    return addresses;
}

resolver::resolver(const dns_discovery& source, duration timeout, const stop_signal* stop)
    : end_(timeout), stop_(stop) {
    static const int library = ares_library_init(ARES_LIB_INIT_ALL);
    status_ = library;
    if (status_ == ARES_SUCCESS) open(source, timeout, 0);
    // c-ares tries the next server after a refusal or failure and discards the reason. With a
    // single server, disable that to report the reason.
    if (status_ == ARES_SUCCESS && has_one_server()) {
        ares_destroy(channel_);
        channel_ = nullptr;
        open(source, timeout, ARES_FLAG_NOCHECKRESP);
    }
}

void resolver::open(const dns_discovery& source, duration timeout, int flags) {
    constexpr int tries = 3;
    constexpr int shares = 7;  // c-ares doubles the time from try to try: 1 + 2 + 4
    const auto share = std::chrono::duration_cast<std::chrono::milliseconds>(timeout) / shares;
    std::array<char, 10> no_file{"/dev/null"};
    ares_options options{};
    options.flags = flags | ARES_FLAG_NOALIASES;  // ignore HOSTALIASES
    options.timeout = static_cast<int>(
        std::clamp<std::int64_t>(share.count(), 1, std::chrono::milliseconds(24h).count()));
    options.tries = tries;
    int mask = ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES;
    if (!source.server.empty()) {
        options.flags |= ARES_FLAG_NOSEARCH;
        options.ndomains = 0;
        options.resolvconf_path = no_file.data();
        mask |= ARES_OPT_DOMAINS | ARES_OPT_RESOLVCONF;
    }
    status_ = ares_init_options(&channel_, &options, mask);
    if (status_ == ARES_SUCCESS && !source.server.empty()) use_server(source);
}

void resolver::use_server(const dns_discovery& source) {
    const auto server = parse_server_address(source.server);
    ares_addr_port_node node{};
    node.udp_port = node.tcp_port = server->port;
    if (const auto* const ipv4 = std::get_if<in_addr>(&server->address)) {
        node.family = AF_INET;
        node.addr.addr4 = *ipv4;
    } else {
        node.family = AF_INET6;
        static_assert(sizeof(node.addr.addr6) == sizeof(in6_addr));
        std::memcpy(&node.addr.addr6, &std::get<in6_addr>(server->address), sizeof(in6_addr));
    }
    status_ = ares_set_servers_ports(channel_, &node);
}

bool resolver::has_one_server() const {
    ares_addr_port_node* first = nullptr;
    if (ares_get_servers_ports(channel_, &first) != ARES_SUCCESS) return false;
    const bool is_single = first != nullptr && first->next == nullptr;
    ares_free_data(first);
    return is_single;
}

bool resolver::interrupted() const {
    return end_.passed() || (stop_ != nullptr && stop_->wait_for(duration::zero()));
}

void resolver::ask(std::vector<question>& questions) {
    std::size_t open = questions.size();
    for (question& query : questions) {
        query.open = &open;
        const auto ask_one = query.uses_search_list ? ares_search : ares_query;
        ask_one(channel_, query.name.c_str(), ns_c_in, static_cast<int>(query.type), on_answer,
                &query);
    }
    while (open > 0) {
        if (interrupted()) {
            ares_cancel(channel_);  // calls on_answer for each pending query
            return;
        }
        wait_and_process();
    }
}

void resolver::wait_and_process() {
    std::array<ares_socket_t, ARES_GETSOCK_MAXNUM> sockets{};
    const auto mask = static_cast<unsigned>(
        ares_getsock(channel_, sockets.data(), static_cast<int>(sockets.size())));
    std::vector<pollfd> entries;
    for (unsigned index = 0; index < sockets.size(); ++index) {
        short events = 0;
        if (ARES_GETSOCK_READABLE(mask, index)) events |= POLLIN;
        if (ARES_GETSOCK_WRITABLE(mask, index)) events |= POLLOUT;
        if (events != 0) entries.push_back({sockets[index], events, 0});
    }
    const std::size_t sockets_polled = entries.size();
    if (stop_ != nullptr) entries.push_back({stop_->descriptor(), POLLIN, 0});

    timeval buffer{};
    int milliseconds = end_.milliseconds_left();
    if (const timeval* const next = ares_timeout(channel_, nullptr, &buffer)) {
        milliseconds = std::min(milliseconds,
                                static_cast<int>(next->tv_sec * 1'000 + next->tv_usec / 1'000 + 1));
    }
    poll(entries.data(), entries.size(), milliseconds);
    for (std::size_t index = 0; index < sockets_polled; ++index) {
        const pollfd& entry = entries[index];
        ares_process_fd(channel_, (entry.revents & ~POLLOUT) != 0 ? entry.fd : ARES_SOCKET_BAD,
                        (entry.revents & POLLOUT) != 0 ? entry.fd : ARES_SOCKET_BAD);
    }
    // Process timeouts.
    ares_process_fd(channel_, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
}

}  // namespace partita::detail
