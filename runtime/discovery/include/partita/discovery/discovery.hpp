#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <tl/expected.hpp>

#include <partita/runtime/ids.hpp>

/// Discovery finds the addresses of other nodes. Only real sockets need it, not simulation.
///
///     auto options = partita::parse_discovery("dns:a:kv:9000");
///     partita::discovery_agent agent(*options, {.found = [&](const auto& addresses) { ... }});
namespace partita {

/// A fixed list of `name:port`, `1.2.3.4:port` or `[::1]:port`. Names are returned unresolved.
struct static_discovery {
    std::vector<std::string> addresses = {};
    bool operator==(const static_discovery&) const = default;
};

/// The DNS record type to query: addresses (a Docker Compose service, a headless Kubernetes
/// service), or targets with ports (RFC 2782), which are then resolved too.
enum class dns_record : std::uint8_t { a, aaaa, srv };

/// All addresses of a name. A relative name (no trailing dot) uses the search list of resolv.conf,
/// unless `server` is set.
struct dns_discovery {
    std::string name = {};              ///< for srv, includes the service: `_partita._tcp.kv`
    dns_record record = dns_record::a;  ///< record type
    std::uint16_t port = 0;             ///< of every node; 0 with srv, which supplies the ports
    std::string server =
        {};  ///< `1.2.3.4:53`, `[::1]:53`; 53 if no port; empty: the system's servers
    bool operator==(const dns_discovery&) const = default;
};

/// The running Kubernetes pods with these labels, ready or not. Uses the API, which lists a pod
/// earlier than DNS does. The service account must be allowed to list pods.
struct kubernetes_discovery {
    std::string selector = {};    ///< `app=kv,tier=store`
    std::uint16_t port = 0;       ///< of every node
    std::string name_space = {};  ///< empty: the account's, or else `default`
    std::string api = {};         ///< `http://127.0.0.1:8001`; empty: the in-cluster API
    /// The folder with `token`, `ca.crt` and `namespace`. Used with https only.
    std::string account = "/var/run/secrets/kubernetes.io/serviceaccount";
    bool operator==(const kubernetes_discovery&) const = default;
};

/// The running tasks of a Marathon (Mesos) app, from its API.
struct marathon_discovery {
    std::string app = {};          ///< `/shop/kv`
    std::string api = {};          ///< `http://marathon.mesos:8080`
    std::uint16_t port_index = 0;  ///< which of a task's ports
    bool operator==(const marathon_discovery&) const = default;
};

using discovery_source =
    std::variant<static_discovery, dns_discovery, kubernetes_discovery, marathon_discovery>;

/// Where to look and how often. The defaults are Partisan's, without its 10 s initial delay: a new
/// node should join at once. The interval and timeout are raised to at least 1 ms.
struct discovery_options {
    discovery_source source = {};
    duration initial_delay{0};                            ///< before the first look-up
    duration polling_interval = std::chrono::minutes(1);  ///< pause between look-ups
    duration lookup_timeout = std::chrono::seconds(5);    ///< for all queries of a look-up
    bool operator==(const discovery_options&) const = default;
};

/// Parses the command-line syntax:
///
///     list:HOST:PORT,HOST:PORT     dns:a:NAME:PORT     dns:aaaa:NAME:PORT     dns:srv:NAME
///     kubernetes:LABELS:PORT       marathon:/APP@http://HOST:PORT
///
/// Optional suffixes: `@SERVER:PORT` for dns; `@http://HOST:PORT` and `/namespace=NAME` for
/// kubernetes; `:1` after a marathon app for its second port. Any source accepts `/delay=2s`,
/// `/interval=500ms` and `/timeout=1s` (units ns, us, ms, s, m, h).
/// The error is one line that states what was expected and what was found.
[[nodiscard]] tl::expected<discovery_options, std::string> parse_discovery(std::string_view);
/// The inverse of parse_discovery() for valid options.
[[nodiscard]] std::string to_text(const discovery_options&);

/// Performs one look-up. Returns `host:port` of each node: sorted as text, unique, at least one,
/// possibly including the caller. Blocks for at most lookup_timeout.
/// The error is one line with the name, record, server and cause (no such name, no answer, refused,
/// malformed, ...), or the invalid option.
[[nodiscard]] tl::expected<std::vector<std::string>, std::string> discover(
    const discovery_options&);

/// Called on the agent's thread, one at a time. Either may be empty. They must not throw or destroy
/// the agent.
struct discovery_callbacks {
    /// Receives all addresses, initially and after each change.
    std::function<void(const std::vector<std::string>&)> found = {};
    /// Receives the reason for each failed look-up. Earlier addresses remain valid.
    std::function<void(const std::string&)> failed = {};
};

/// Polls on its own thread until destroyed. A static list is looked up once. The destructor cancels
/// a look-up in progress and waits only for a running callback.
class discovery_agent {
   public:
    /// Throws std::system_error if it cannot create a thread or file descriptor.
    discovery_agent(discovery_options, discovery_callbacks);
    ~discovery_agent();
    discovery_agent(const discovery_agent&) = delete;
    discovery_agent& operator=(const discovery_agent&) = delete;

   private:
    class poller;
    std::unique_ptr<poller> poller_;
};

}  // namespace partita
