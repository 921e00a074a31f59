#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <partita/faults/kind_type.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

/// Which faults are allowed, where, and how many. The same plan bounds random and exhaustive
/// search.
struct fault_plan {
    static constexpr std::uint32_t unbounded = UINT32_MAX;

    /// The maximum number of faults of each kind per schedule; 0 disables the kind.
    std::array<std::uint32_t, fault_kinds_max> most{};
    /// Fault durations or message delays, by kind. An exhaustive search tries each; a random search
    /// uses the first for fault steps. Empty selects the defaults.
    std::array<std::vector<duration>, fault_kinds_max> sizes{};
    /// f: the maximum number of nodes that crash, pause or are partitioned. An exhaustive search
    /// counts distinct nodes per schedule; a random search counts simultaneously faulty nodes.
    std::uint32_t tolerance = 1;
    /// The nodes that faults may affect, including their messages; empty = all.
    std::vector<node_id> nodes;
    /// Whether faults may affect the overlay's membership messages. Messages sent on behalf of the
    /// application (monitors, acknowledgements) are always eligible.
    bool membership = false;
    /// Whether a search leaves out orders of messages that make no difference to the actor that
    /// receives them; see behaviour::copy().
    bool skips_commuting = false;
    /// Whether a dynamic search leaves out faults without an observable effect: those of a message
    /// for a node that is down, a crash equal to the previous one, a wait where one node sends.
    bool skips_unobservable = false;
    /// Whether the kind `disk` only slows operations down. Few programs survive one that fails.
    bool has_only_slow_disks = false;
    /// Whether a random search of a replicated system may stop all nodes together, although that
    /// exceeds `tolerance`.
    bool allows_full_stop = false;

    [[nodiscard]] std::uint32_t most_of(fault_kind kind) const {
        return most[static_cast<std::size_t>(kind)];
    }
    [[nodiscard]] std::span<const duration> sizes_of(fault_kind) const;
    /// Returns the first size, or 0 if there is none.
    [[nodiscard]] duration size_of(fault_kind) const;
    [[nodiscard]] bool allows(fault_kind kind) const { return most_of(kind) != 0; }
    /// Whether a search holds messages until events of their node instead of for a duration. True
    /// for order, local_order, delay and reordering if the kind is allowed and has no explicit
    /// sizes.
    [[nodiscard]] bool reverses(fault_kind) const;
    /// Whether a search tries the kind: it is allowed, or it is an order that delays include.
    [[nodiscard]] bool includes(fault_kind) const;
    /// Whether faults may affect the node or its messages.
    [[nodiscard]] bool covers(node_id) const;
    fault_plan& allow(fault_kind kind, std::uint32_t count = unbounded) {
        most[static_cast<std::size_t>(kind)] = count;
        return *this;
    }
    /// A crash of size 0 is permanent. Otherwise the node restarts after that time, `at_once`, or
    /// `until_quiet`.
    fault_plan& sized(fault_kind kind, std::vector<duration> times) {
        sizes[static_cast<std::size_t>(kind)] = std::move(times);
        return *this;
    }
    fault_plan& sized(fault_kind kind, duration time) { return sized(kind, std::vector{time}); }
    [[nodiscard]] static fault_plan of(fault_kind kind, std::uint32_t count = unbounded) {
        return fault_plan().allow(kind, count);
    }
    /// Allows all usual kinds, with unbounded counts.
    [[nodiscard]] static fault_plan usual();
};

/// The size of a fault that ends when the world is quiescent.
inline constexpr duration until_quiet = duration::max();
/// The size of a crash whose node restarts before any other event.
inline constexpr duration at_once{-1};

/// Tracks how much of its plan a schedule has used.
class fault_budget {
   public:
    /// The plan must outlive this.
    explicit fault_budget(const fault_plan& plan) : plan_(&plan) {}
    /// Whether one more fault of that kind, which makes these nodes faulty, is within the plan.
    [[nodiscard]] bool permits(fault_kind, std::span<const node_id> targets) const;
    void take(fault_kind, std::span<const node_id> targets);
    /// Marks the node as faulty, regardless of the plan.
    void strike(node_id);
    /// In the order in which they became faulty.
    [[nodiscard]] const std::vector<node_id>& faulty() const { return faulty_; }

   private:
    const fault_plan* plan_;
    std::array<std::uint32_t, fault_kinds_max> used_{};
    std::vector<node_id> faulty_;
};

/// Whether `tolerance` excludes schedules that the per-kind bounds allow.
[[nodiscard]] bool limits_nodes(const fault_plan&);

/// `3s`, `permanent`, `until quiet`.
[[nodiscard]] std::string in_words(duration size);

/// Formats one kind with its bounds: `pauses <= 2 (3s)`. `qualifier` follows the bound.
[[nodiscard]] std::string in_words(const fault_plan&, fault_kind, std::string_view qualifier = {});

/// Formats the allowed kinds with their sizes and bounds: `omissions <= 12, crashes 0`. Omissions
/// and crashes are always included.
[[nodiscard]] std::string in_words(const fault_plan&);

}  // namespace partita
