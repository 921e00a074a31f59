#include <ares.h>
#include <arpa/nameser.h>
#include <poll.h>

#include <array>
#include <cstring>
#include <map>
#include <set>
#include <utility>

#include <partita/text/duration.hpp>

#include "discovery_message.hpp"
#include "lookup.hpp"

namespace partita::detail {
namespace {

// Limits per answer on the targets to resolve and on the resulting endpoints. A hostile server
// could otherwise produce the product of all its addresses and ports.
constexpr std::size_t targets_max = 1'024;
constexpr std::size_t addresses_max = 65'536;

/// One DNS query and its result.
struct question {
    std::string name;
    record_type type;
    bool uses_search_list = false;
    bool is_pending = true;
    int status = ARES_ETIMEOUT;
    dns_message answer{};

    /// The answer's addresses; none if there is no answer.
    [[nodiscard]] std::vector<std::string> hosts() const {
        std::vector<std::string> addresses;
        const std::string_view owner = answer.canonical_name();
        for (const auto& record : answer.addresses) {
            if (record.type == type && record.owner == owner) addresses.push_back(record.host);
        }
        return addresses;
    }
    /// Whether the answer is definite, so that an empty hosts() means no records.
    [[nodiscard]] bool is_definite() const {
        return status == ARES_ENOTFOUND || status == ARES_ENODATA || status == ARES_SUCCESS;
    }
};

void on_answer(void* argument, int status, int /*timeouts*/, unsigned char* bytes,
               int length) noexcept {
    auto& query = *static_cast<question*>(argument);
    query.is_pending = false;
    query.status = status;
    if (status != ARES_SUCCESS) return;
    if (auto message = read_dns_message({bytes, static_cast<std::size_t>(length)})) {
        query.answer = std::move(*message);
    } else {
        query.status = ARES_EBADRESP;
    }
}

/// A blocking c-ares channel that runs queries concurrently.
class resolver {
   public:
    resolver(duration timeout, const stop_signal* stop)
        : timeout_(timeout), end_(timeout), stop_(stop) {}

    /// Returns a status of c-ares. With an empty `server`, uses the system's servers.
    [[nodiscard]] int open(const std::string& server) {
        static const int library = ares_library_init(ARES_LIB_INIT_ALL);
        const int status = library == ARES_SUCCESS ? open_channel(server, 0) : library;
        if (status != ARES_SUCCESS || !has_one_server()) return status;
        // c-ares tries the next server after a refusal or failure and discards the reason. With a
        // single server, disable that to report the reason.
        return open_channel(server, ARES_FLAG_NOCHECKRESP);
    }

    /// Blocks until each query is answered, fails, or is cancelled by the deadline or signal.
    void ask(std::span<question> questions) {
        for (question& query : questions) {
            const auto ask_one = query.uses_search_list ? ares_search : ares_query;
            ask_one(channel_.get(), query.name.c_str(), ns_c_in, static_cast<int>(query.type),
                    on_answer, &query);
        }
        while (std::ranges::any_of(questions, &question::is_pending)) {
            if (end_.passed() || (stop_ != nullptr && stop_->wait_for(duration::zero())))
                return ares_cancel(channel_.get());  // calls on_answer for each pending query
            wait_and_process();
        }
    }

    [[nodiscard]] std::string status_text(int status) const {
        switch (status) {
            case ARES_SUCCESS:
            case ARES_ENODATA:
                return "the name has no such records";
            case ARES_ENOTFOUND:
                return "no such name (NXDOMAIN)";
            case ARES_EFORMERR:
                return "the server did not understand the query (FORMERR)";
            case ARES_ESERVFAIL:
                return "the server failed (SERVFAIL)";
            case ARES_ENOTIMP:
                return "the server does not support the query (NOTIMP)";
            case ARES_EREFUSED:
                return "the server refused the query (REFUSED)";
            case ARES_EBADRESP:
                return "malformed answer";
            case ARES_ECONNREFUSED:
                return has_one_server()
                           ? "no connection to the server"
                           : "every server is unreachable, failed or refused the query";
            case ARES_ETIMEOUT:
            case ARES_ECANCELLED:
                return "no answer within " + partita::to_text(timeout_);
            default:
                return ares_strerror(status);
        }
    }

   private:
    [[nodiscard]] int open_channel(const std::string& server, int flags) {
        using namespace std::chrono_literals;
        constexpr int tries = 3;
        constexpr int shares = 7;  // c-ares doubles the time from try to try: 1 + 2 + 4
        const auto share = std::chrono::duration_cast<std::chrono::milliseconds>(timeout_) / shares;
        std::array<char, 10> no_file{"/dev/null"};
        ares_options options{};
        options.flags = flags | ARES_FLAG_NOALIASES;  // ignore HOSTALIASES
        options.timeout = static_cast<int>(
            std::clamp<std::int64_t>(share.count(), 1, std::chrono::milliseconds(24h).count()));
        options.tries = tries;
        int mask = ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES;
        if (!server.empty()) {
            options.flags |= ARES_FLAG_NOSEARCH;
            options.ndomains = 0;
            options.resolvconf_path = no_file.data();
            mask |= ARES_OPT_DOMAINS | ARES_OPT_RESOLVCONF;
        }
        ares_channel channel = nullptr;
        const int status = ares_init_options(&channel, &options, mask);
        channel_.reset(channel);
        return status == ARES_SUCCESS && !server.empty() ? use_server(*parse_server_address(server))
                                                         : status;
    }

    [[nodiscard]] int use_server(const server_address& server) {
        ares_addr_port_node node{};
        node.udp_port = node.tcp_port = server.port;
        if (const auto* const ipv4 = std::get_if<in_addr>(&server.address)) {
            node.family = AF_INET;
            node.addr.addr4 = *ipv4;
        } else {
            node.family = AF_INET6;
            static_assert(sizeof(node.addr.addr6) == sizeof(in6_addr));
            std::memcpy(&node.addr.addr6, &std::get<in6_addr>(server.address), sizeof(in6_addr));
        }
        return ares_set_servers_ports(channel_.get(), &node);
    }

    [[nodiscard]] bool has_one_server() const {
        ares_addr_port_node* first = nullptr;
        if (ares_get_servers_ports(channel_.get(), &first) != ARES_SUCCESS) return false;
        const bool is_single = first != nullptr && first->next == nullptr;
        ares_free_data(first);
        return is_single;
    }

    void wait_and_process() {
        std::array<ares_socket_t, ARES_GETSOCK_MAXNUM> sockets{};
        const auto mask = static_cast<unsigned>(
            ares_getsock(channel_.get(), sockets.data(), static_cast<int>(sockets.size())));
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
        if (const timeval* const next = ares_timeout(channel_.get(), nullptr, &buffer)) {
            milliseconds = std::min(
                milliseconds, static_cast<int>(next->tv_sec * 1'000 + next->tv_usec / 1'000 + 1));
        }
        poll(entries.data(), entries.size(), milliseconds);
        for (std::size_t index = 0; index < sockets_polled; ++index) {
            const pollfd& entry = entries[index];
            ares_process_fd(channel_.get(),
                            (entry.revents & ~POLLOUT) != 0 ? entry.fd : ARES_SOCKET_BAD,
                            (entry.revents & POLLOUT) != 0 ? entry.fd : ARES_SOCKET_BAD);
        }
        // Process timeouts.
        ares_process_fd(channel_.get(), ARES_SOCKET_BAD, ARES_SOCKET_BAD);
    }

    std::unique_ptr<ares_channeldata, decltype(&ares_destroy)> channel_{nullptr, ares_destroy};
    duration timeout_;
    deadline end_;
    const stop_signal* stop_;
};

tl::unexpected<error> unavailable(std::string reason) {
    return fail(error_code::unavailable, std::move(reason));
}

using hosts_by_name = std::map<std::string, std::vector<std::string>>;

/// Resolves targets that came without an address. A target with no records is skipped: its node has
/// just left. An unanswered query fails the look-up, because the node may exist.
result<void> resolve_targets(resolver& client, hosts_by_name& hosts) {
    std::vector<question> questions;
    for (const auto& [target, target_hosts] : hosts) {
        if (!target_hosts.empty()) continue;
        for (const auto type : {record_type::a, record_type::aaaa})
            questions.push_back({target, type});
    }
    if (questions.size() > 2 * targets_max)
        return unavailable("more than " + std::to_string(targets_max) +
                           " targets without addresses");
    client.ask(questions);
    for (const question& query : questions) {
        for (std::string& host : query.hosts()) hosts[query.name].push_back(std::move(host));
    }
    for (const question& query : questions) {
        if (hosts[query.name].empty() && !query.is_definite())
            return unavailable("address of " + query.name + ": " +
                               client.status_text(query.status));
    }
    return {};
}

lookup_result addresses_of_services(resolver& client, const dns_message& answer) {
    std::vector<dns_message::service> services;
    hosts_by_name hosts;
    const std::string_view owner = answer.canonical_name();
    for (const auto& service : answer.services) {
        // A root target means that there is no such service. Port 0 is unusable.
        if (service.owner != owner) continue;
        if (service.target.empty() || service.port == 0) continue;
        services.push_back(service);
        hosts[service.target];
    }
    if (services.empty()) return unavailable(client.status_text(ARES_ENODATA));
    for (const auto& extra : answer.additional) {
        if (const auto target = hosts.find(extra.owner); target != hosts.end()) {
            target->second.push_back(extra.host);
        }
    }
    if (const auto status = resolve_targets(client, hosts); !status)
        return tl::unexpected(status.error());

    std::set<std::string> endpoints;
    for (const auto& service : services) {
        for (const auto& host : hosts[service.target]) {
            endpoints.insert(host + ":" + std::to_string(service.port));
            if (endpoints.size() > addresses_max) return unavailable("more than 65,536 addresses");
        }
    }
    if (endpoints.empty()) return unavailable("none of their targets has an address");
    return std::vector<std::string>(endpoints.begin(), endpoints.end());
}

/// The error is only the cause.
lookup_result addresses_of(resolver& client, const dns_discovery& source, record_type type) {
    if (const int status = client.open(source.server); status != ARES_SUCCESS)
        return unavailable(client.status_text(status));
    question query{.name = source.name, .type = type, .uses_search_list = true};
    client.ask({&query, 1});
    if (query.status != ARES_SUCCESS) return unavailable(client.status_text(query.status));
    if (type == record_type::srv) return addresses_of_services(client, query.answer);
    std::vector<std::string> addresses = query.hosts();
    if (addresses.empty()) return unavailable(client.status_text(ARES_ENODATA));
    for (std::string& each : addresses) each += ":" + std::to_string(source.port);
    return addresses;
}

}  // namespace

lookup_result look_up(const dns_discovery& source, duration timeout, const stop_signal* stop) {
    // In the order of dns_record.
    constexpr std::array<std::pair<record_type, const char*>, 3> types{
        {{record_type::a, "A"}, {record_type::aaaa, "AAAA"}, {record_type::srv, "SRV"}}};
    const auto [type, name] = types.at(static_cast<std::size_t>(source.record));
    resolver client(timeout, stop);
    lookup_result addresses = addresses_of(client, source, type);
    if (addresses) return addresses;
    const std::string server = source.server.empty() ? "the system's server" : source.server;
    return unavailable("no " + std::string(name) + " records of " + source.name + " from " +
                       server + ": " + addresses.error().message);
}

}  // namespace partita::detail
