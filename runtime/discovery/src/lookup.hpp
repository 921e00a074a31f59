#pragma once

#include <netinet/in.h>

#include <algorithm>
#include <chrono>
#include <optional>

#include <partita/discovery/discovery.hpp>
#include <partita/text/result.hpp>

namespace partita::detail {

/// A time on the steady clock, `delay` from now. Saturates on overflow.
class deadline {
   public:
    explicit deadline(duration delay) {
        const auto now = clock::now();
        end_ = delay > clock::time_point::max() - now ? clock::time_point::max() : now + delay;
    }
    [[nodiscard]] bool passed() const { return clock::now() >= end_; }
    /// For poll(): rounded up and capped at one hour, so the caller must loop.
    [[nodiscard]] int milliseconds_left() const {
        using std::chrono::milliseconds;
        const auto left = std::chrono::ceil<milliseconds>(end_ - clock::now());
        return static_cast<int>(
            std::clamp(left, milliseconds(0), milliseconds(std::chrono::hours(1))).count());
    }

   private:
    using clock = std::chrono::steady_clock;
    clock::time_point end_;
};

/// Set once, from any thread. Wakes threads that poll() its descriptor.
class stop_signal {
   public:
    stop_signal();  ///< Throws std::system_error.
    ~stop_signal();
    stop_signal(const stop_signal&) = delete;
    stop_signal& operator=(const stop_signal&) = delete;

    void set() const;
    /// Returns true once set, or false on timeout.
    [[nodiscard]] bool wait_for(duration) const;
    [[nodiscard]] int descriptor() const { return descriptor_; }

   private:
    int descriptor_;
};

/// An address and port of a name server.
struct server_address {
    std::variant<in_addr, in6_addr> address;
    std::uint16_t port = 53;
};

/// Parses a numeric address with an optional port; nullopt if invalid.
[[nodiscard]] std::optional<server_address> parse_server_address(std::string_view);
/// Returns bad_input if the source is invalid.
[[nodiscard]] result<void> check_source(const discovery_source&);

/// Addresses as `host:port`, in any order and possibly repeated.
using lookup_result = result<std::vector<std::string>>;

/// One look-up of each kind of source. Fails early if the signal, which may be null, is set.
/// Requires: a valid source and a timeout of at least 1 ms.
[[nodiscard]] lookup_result look_up(const dns_discovery&, duration timeout, const stop_signal*);
[[nodiscard]] lookup_result look_up(const kubernetes_discovery&, duration timeout,
                                    const stop_signal*);
[[nodiscard]] lookup_result look_up(const marathon_discovery&, duration timeout,
                                    const stop_signal*);
[[nodiscard]] inline lookup_result look_up(const static_discovery& list, duration,
                                           const stop_signal*) {
    return list.addresses;
}

}  // namespace partita::detail
