#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <partita/processes/call_log.hpp>

/// Finds the mistakes in the way that services call each other; see docs/programs/calls.md. A
/// *request* is a call in HTTP or gRPC, as its callee sees it. Nothing on the wire says which
/// request has caused a call, so a call belongs to the newest request that its caller has not
/// answered yet.
namespace partita::detail {

/// Libraries commonly make up to four attempts at once, for a stale connection or another server.
inline constexpr std::size_t tight_attempts_min = 5;
/// Programs choose lower bounds, and each further attempt costs real time.
inline constexpr std::size_t endless_attempts_min = 120;

/// Whether the previous call has failed, and this one follows that without a pause.
[[nodiscard]] bool follows_at_once(const logged_call&, const logged_call& previous);

enum class call_mistake : std::uint8_t {
    no_timeout,       ///< the request waits for a call that hangs
    client_timeout,   ///< after a fault, the request has ended only when its client left
    never_answered,   ///< it has no answer, although its call has failed long ago
    tight_loop,       ///< many attempts without a pause
    quick_retry,      ///< a few
    endless_retries,  ///< the attempts have no end
    synced_twice,     ///< two attempts were accepted, and each has synced a change
    written_twice,    ///< the same, but not both have synced, or their contents differ
};

struct call_finding {
    call_mistake mistake = call_mistake::no_timeout;
    std::size_t call = 0;     ///< an index of call_log::calls
    std::size_t request = 0;  ///< the same
    std::size_t attempts = 1;
    std::optional<node_id> changed_node{};
    std::string changed_file{};
    bool operator==(const call_finding&) const = default;
};

struct call_review {
    std::vector<call_finding> findings{};  ///< each mistake once for a request and a call's name
    /// Whether a request has met a fault and is still open, so that time will tell more.
    bool is_waiting = false;
    bool is_hung = false;  ///< such a request waits for a call that hangs
    /// The first call within a request that has met a fault, but was taken for a poller's.
    std::optional<std::size_t> polled_call{};
};

struct review_times {
    std::uint64_t first_position = 0;  ///< earlier requests are those of the set-up
    time_point now{};
    duration bound{0};  ///< a request that is open for this long never ends
    /// Whether another review will follow the run without faults. What that may clear is only
    /// listed.
    bool is_preliminary = false;
    std::optional<std::uint64_t> calm_position{};  ///< where that run has begun, if it has passed
};

enum class poller_rule : std::uint8_t { exempt, judged };

[[nodiscard]] call_review review_calls(const call_log&, const review_times&,
                                       poller_rule = poller_rule::exempt);

}  // namespace partita::detail
