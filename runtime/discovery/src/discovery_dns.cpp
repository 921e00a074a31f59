#include "discovery_dns.hpp"

#include <map>
#include <set>
#include <string_view>
#include <utility>

#include <partita/text/duration.hpp>

#include "discovery_message.hpp"
#include "discovery_resolver.hpp"
#include "discovery_text.hpp"

namespace partita::detail {
namespace {

// Limits per answer on the targets to resolve and on the resulting endpoints. A hostile server
// could otherwise produce the product of all its addresses and ports.
constexpr std::size_t targets_max = 1'024;
constexpr std::size_t addresses_max = 65'536;

/// One look-up: the query and, for SRV, the queries for its targets.
class lookup {
   public:
    using addresses = result<std::vector<std::string>>;

    lookup(const dns_discovery& source, duration timeout, const stop_signal* stop)
        : source_(source), timeout_(timeout), resolver_(source, timeout, stop) {}

    [[nodiscard]] addresses run();

   private:
    using hosts_by_name = std::map<std::string, std::vector<std::string>, std::less<>>;

    [[nodiscard]] addresses run_services(const dns_message&);
    [[nodiscard]] result<void> resolve_targets(hosts_by_name&);
    [[nodiscard]] std::string status_text(int status) const;
    [[nodiscard]] tl::unexpected<error> failure(const std::string& reason) const;

    const dns_discovery& source_;
    duration timeout_;
    resolver resolver_;
};

record_type type_of(dns_record record) {
    switch (record) {
        case dns_record::a:
            return record_type::a;
        case dns_record::aaaa:
            return record_type::aaaa;
        default:
            return record_type::srv;
    }
}

std::string upper(std::string_view text) {
    std::string output(text);
    for (char& c : output) c = static_cast<char>(c - 'a' + 'A');
    return output;
}

std::string endpoint(const std::string& host, std::uint16_t port) {
    return host + ":" + std::to_string(port);
}

std::string lookup::status_text(int status) const {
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
            return resolver_.has_one_server()
                       ? "no connection to the server"
                       : "every server is unreachable, failed or refused the query";
        case ARES_ETIMEOUT:
        case ARES_ECANCELLED:
            return "no answer within " + partita::to_text(timeout_);
        default:
            return ares_strerror(status);
    }
}

tl::unexpected<error> lookup::failure(const std::string& reason) const {
    const std::string server = source_.server.empty() ? "the system's server" : source_.server;
    return fail(error_code::unavailable, "no " + upper(name_of(source_.record)) + " records of " +
                                             source_.name + " from " + server + ": " + reason);
}

lookup::addresses lookup::run() {
    if (resolver_.status() != ARES_SUCCESS) return failure(status_text(resolver_.status()));
    std::vector<question> questions;
    questions.push_back(
        {.name = source_.name, .type = type_of(source_.record), .uses_search_list = true});
    resolver_.ask(questions);
    const question& query = questions.front();
    if (query.status != ARES_SUCCESS) return failure(status_text(query.status));
    if (source_.record == dns_record::srv) return run_services(query.answer);

    std::set<std::string> endpoints;
    for (const std::string& host : query.hosts()) endpoints.insert(endpoint(host, source_.port));
    if (endpoints.empty()) return failure(status_text(ARES_ENODATA));
    return std::vector<std::string>(endpoints.begin(), endpoints.end());
}

lookup::addresses lookup::run_services(const dns_message& answer) {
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
    if (services.empty()) return failure(status_text(ARES_ENODATA));
    for (const auto& extra : answer.additional) {
        if (const auto target = hosts.find(extra.owner); target != hosts.end()) {
            target->second.push_back(extra.host);
        }
    }
    if (const auto status = resolve_targets(hosts); !status) return tl::unexpected(status.error());

    std::set<std::string> endpoints;
    for (const auto& service : services) {
        for (const auto& host : hosts[service.target]) {
            endpoints.insert(endpoint(host, service.port));
            if (endpoints.size() > addresses_max) return failure("more than 65,536 addresses");
        }
    }
    if (endpoints.empty()) return failure("none of their targets has an address");
    return std::vector<std::string>(endpoints.begin(), endpoints.end());
}

/// Resolves targets that came without an address. A target with no records is skipped: its node has
/// just left. An unanswered query fails the look-up, because the node may exist.
result<void> lookup::resolve_targets(hosts_by_name& hosts) {
    std::vector<question> questions;
    for (const auto& [target, target_hosts] : hosts) {
        if (!target_hosts.empty()) continue;
        for (const auto type : {record_type::a, record_type::aaaa}) {
            questions.push_back({.name = target, .type = type});
        }
    }
    if (questions.size() > 2 * targets_max) {
        return failure("more than " + std::to_string(targets_max) + " targets without addresses");
    }
    resolver_.ask(questions);
    for (const question& query : questions) {
        for (std::string& host : query.hosts()) hosts[query.name].push_back(std::move(host));
    }
    for (const question& query : questions) {
        if (hosts[query.name].empty() && !query.is_definite()) {
            return failure("address of " + query.name + ": " + status_text(query.status));
        }
    }
    return {};
}

}  // namespace

result<std::vector<std::string>> discover_by_dns(const dns_discovery& source, duration timeout,
                                                 const stop_signal* stop) {
    return lookup(source, timeout, stop).run();
}

}  // namespace partita::detail
