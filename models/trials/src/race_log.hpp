#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include <partita/faults/nemesis.hpp>
#include <partita/runtime/rehearsal.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/sim/world.hpp>

namespace partita::detail {

/// Finds the messages of a trial that race with another event.
///
/// The *future* of a message consists of the later events of its node, and of every node that
/// receives a message from that future. If no other message reaches one of these nodes, the rest of
/// the trial is the same while the message waits, and no event can overtake it. A later deviation
/// can change that, so these waits are reported too; see trial_report::waits. In case of doubt a
/// message counts as racing: that costs a trial but misses no execution.
class race_log final : public observer, public arrival_listener {
   public:
    /// The objects must outlive the trial.
    struct options {
        partita::world* world = nullptr;
        nemesis* faults = nullptr;
        const fault_plan* plan = nullptr;
        std::span<const node_id> nodes;
        observer* next = nullptr;     ///< also receives each event; may be null
        rehearsal* copies = nullptr;  ///< null: no receives commute
        bool is_opaque = false;       ///< nodes affect each other in other ways than by messages
    };
    /// Begins a trial. Reuses the memory of the previous one.
    void reset(const options&);

    event_id record(const trace_event&) override;
    void ready(const ready_message&) override;
    void queued(const envelope&) override;
    void happened(const event_label&, event_id cause) override;
    void deviated(node_id node) override { add(entry_kind::deviation, node); }
    void waited_in_vain(node_id cause) override;

    /// Moves the waits without a race out of the report's offers.
    void report(trial_report&);

   private:
    enum class entry_kind : std::uint8_t {
        message,  ///< was received
        wait,     ///< a message could have been received
        queued,
        timer,
        command,
        response,
        deviation,
        vain,   ///< see waited_in_vain()
        global  ///< may depend on, or affect, any node
    };
    static constexpr std::uint32_t none = UINT32_MAX;
    struct entry {
        entry_kind kind = entry_kind::message;
        std::uint32_t node = 0;
        std::uint64_t trace_size = 0;  ///< when the entry was added
        time_point time{};
        // Only for messages.
        std::uint32_t source = 0;
        std::uint32_t enabler = none;  ///< the entry of its node that must precede it
        std::uint64_t send_event = 0;  ///< an event_id
        std::uint64_t lane = 0;
        site_id id{};
        site_id question{};
        std::array<action_id, 2> alternatives{};
        bool has_waited = false;
        bool is_opaque = false;
        pending_timers timers{};
        rehearsal::state state = 0;         ///< of its actor before the receipt; 0: unknown
        const envelope* content = nullptr;  ///< null: unknown
    };
    enum class finding : std::uint8_t {
        no_race,
        commutes,
        races,
        closed  ///< the decisions of this trial rule out that it waits
    };
    entry& add(entry_kind, node_id);
    [[nodiscard]] std::uint32_t index_of(node_id) const;
    [[nodiscard]] std::uint32_t enabler_of(const entry&) const;
    void add_source(node_id, std::uint64_t source);
    [[nodiscard]] bool follows_release(std::uint32_t arrival) const;
    [[nodiscard]] finding examine(std::uint32_t message);
    [[nodiscard]] bool interferes(const entry& message, std::uint32_t later);
    [[nodiscard]] bool may_add_rival(const entry& later) const;

    options options_;
    bool may_overtake_ = false;
    bool is_vain_ = false;
    std::vector<entry> entries_;
    std::uint32_t first_undecided_ = 0;   // the entry after the last decision
    std::vector<std::uint64_t> sources_;  // by node: the lane of its first input
    std::uint64_t contested_ = 0;         // see trial_report

    // The state of examine().
    std::vector<std::uint32_t> future_;       // by node: its first entry in the future
    std::vector<const envelope*> rivals_;     // could arrive first, some only after another rival
    std::vector<std::uint64_t> rival_lanes_;  // empty if messages may overtake in a lane
    std::uint32_t first_rival_ = none;        // the first entry that can itself overtake
    time_point deadline_;
    bool has_responded_ = false;
    bool has_followers_ = false;  // in the lane of the message
};

}  // namespace partita::detail
