#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <partita/faults/kind.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

/// Which faults are allowed, where, and how many. The same plan bounds random and exhaustive
/// search.
struct fault_plan {
    static constexpr std::uint32_t unbounded = UINT32_MAX;

    /// The most faults of each kind in one schedule; 0 = the kind is not allowed.
    std::array<std::uint32_t, fault_kinds> most{};
    /// How long a fault of each kind lasts, or how late it makes a message: an exhaustive search
    /// tries each, a random one draws the first between steps. None: as usual.
    std::array<std::vector<duration>, fault_kinds> sizes{};
    /// f: the most distinct nodes that crash, pause or are cut off in one schedule of an exhaustive
    /// search; a random one counts those that are so at once.
    std::uint32_t tolerance = 1;
    /// The nodes that may be faulty, and whose messages may suffer; empty = all.
    std::vector<node_id> nodes;
    /// Whether the messages by which an overlay keeps its members may suffer, too. What is sent
    /// for the application's sake (monitors, acknowledgements) always may.
    bool membership = false;
    /// Whether a search leaves out orders of messages that make no difference to the actor that
    /// receives them; see behaviour::copy().
    bool skips_commuting = false;
    /// Whether a dynamic search leaves out faults without an observable effect: those of a message
    /// for a node that is down, a crash equal to the previous one, a wait where one node sends.
    bool skips_unobservable = false;

    [[nodiscard]] std::uint32_t most_of(fault_kind kind) const {
        return most[static_cast<std::size_t>(kind)];
    }
    [[nodiscard]] std::span<const duration> sizes_of(fault_kind) const;
    /// The first of them; 0: there is none.
    [[nodiscard]] duration size_of(fault_kind) const;
    [[nodiscard]] bool allows(fault_kind kind) const { return most_of(kind) != 0; }
    /// Whether a search makes messages late by events of their node, not by a time: the kinds of
    /// fault that make them so, unless they are given sizes.
    [[nodiscard]] bool reverses(fault_kind) const;
    /// Whether that node may be faulty, or its messages suffer.
    [[nodiscard]] bool covers(node_id) const;
    fault_plan& allow(fault_kind kind, std::uint32_t count = unbounded) {
        most[static_cast<std::size_t>(kind)] = count;
        return *this;
    }
    /// A crash of size 0 is permanent; of another, the node comes back after that time, `at_once`,
    /// or `until_quiet`.
    fault_plan& sized(fault_kind kind, std::vector<duration> times) {
        sizes[static_cast<std::size_t>(kind)] = std::move(times);
        return *this;
    }
    fault_plan& sized(fault_kind kind, duration time) { return sized(kind, std::vector{time}); }
    [[nodiscard]] static fault_plan of(fault_kind kind, std::uint32_t count = unbounded) {
        return fault_plan().allow(kind, count);
    }
    /// All usual kinds, as many as there may be.
    [[nodiscard]] static fault_plan usual();
};

/// The size of a fault that ends when nothing else is left to happen.
inline constexpr duration until_quiet = duration::max();
/// The size of a crash whose node runs again before anything else happens.
inline constexpr duration at_once{-1};

/// What a schedule has used of its plan.
class fault_budget {
   public:
    /// The plan must outlive this.
    explicit fault_budget(const fault_plan& plan) : plan_(&plan) {}
    /// Whether one more fault of that kind, which makes these nodes faulty, is within the plan.
    [[nodiscard]] bool permits(fault_kind, std::span<const node_id> struck) const;
    void take(fault_kind, std::span<const node_id> struck);
    /// That node is faulty, whatever the plan says.
    void strike(node_id);
    /// In the order in which they became so.
    [[nodiscard]] const std::vector<node_id>& faulty() const { return faulty_; }

   private:
    const fault_plan* plan_;
    std::array<std::uint32_t, fault_kinds> used_{};
    std::vector<node_id> faulty_;
};

/// Whether `tolerance` keeps some schedules out that the bounds of the kinds would let in.
[[nodiscard]] bool limits_nodes(const fault_plan&);

/// `3s`, `permanent`, `until quiet`.
[[nodiscard]] std::string in_words(duration size);

/// `pauses <= 2 (3s)`: one kind, with all that bounds it.
[[nodiscard]] std::string in_words(const fault_plan&, fault_kind);

/// `omissions <= 12, crashes 0`: the kinds that a plan allows, with their sizes and all else that
/// bounds them, and, always, omissions and crashes.
[[nodiscard]] std::string in_words(const fault_plan&);

}  // namespace partita
