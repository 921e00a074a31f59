#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <optional>
#include <utility>
#include <vector>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/program_faults.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/sim/event_groups.hpp>
#include <partita/text/digest_table.hpp>
#include <partita/text/hash.hpp>

namespace partita::detail {

/// Events at the destination that can overtake a message in flight.
inline constexpr std::array overtaking_kinds{event_kind::deliver, event_kind::fire,
                                             event_kind::restart};

/// The most recent events of one node.
struct node_events {
    std::uint64_t label = 0;              ///< of the last event that reached the node
    event_kind last = event_kind::spawn;  ///< last event that separates crash points
    event_kind before_last = event_kind::spawn;
    std::array<std::uint64_t, overtaking_kinds.size()> latest{};  ///< the event_id of each
};

/// Records coverage for the guided search. For each delivered message or timer, it counts a
/// *shape*: the combination with the node's previous event and the event that the sender was
/// handling. Trials thus differ by the relative order of events, not by their times. Also counts
/// the effects of faults.
class behaviour_meter final : public observer {
   public:
    /// Forwards every event to `next`, which may be null.
    explicit behaviour_meter(observer* next) : next_(next) {}

    event_id record(const trace_event& event) override {
        using enum event_kind;
        const std::uint64_t cause = event.cause.value;
        causes_.push_back(cause < causes_.size() ? causes_[cause] : 0);
        note_initiative(event);
        node_events& state = nodes_.insert(event.node.bits()).value;
        count(event, state);
        if (const auto effect = effect_of(event.kind)) {
            if (!is_interrupted_disk_operation(event)) ++tally_.effects[*effect];
            record_shape(event, state);
        } else if (is_one_of(event.kind, deliver, fire, invoke, respond)) {
            record_shape(event, state);
            causes_.back() = state.label;
        }
        if (next_ != nullptr) next_->record(event);
        return {};
    }

    void end_wait() {
        if (initiator_ != node_id{}) tally_.initiator = initiator_.name();
    }

    /// Buckets counts by powers of two, as fuzzers do for edges (Zalewski, AFL). Call once.
    [[nodiscard]] trial_tally take_tally(const program_faults& programs) {
        constexpr std::uint64_t bucket_max = 7;
        // The machine keeps running, so these have no events of their own kind.
        for (const fault_kind kind : all_fault_kinds()) {
            if (const std::uint32_t total = programs.count_of(kind); total != 0)
                effect_in(tally_, effect_index_of(kind)) = total;
        }
        tally_.effects[trial_tally::restarted] += programs.starts();
        tally_.events = static_cast<std::uint32_t>(causes_.size());
        for (const std::uint64_t each : shapes_) {
            const auto width = static_cast<std::uint64_t>(std::bit_width(*counts_.find(each)));
            const std::uint64_t hash = mix_bits(each + std::min(width, bucket_max));
            tally_.behaviours.push_back(static_cast<std::uint32_t>(hash >> 32));
        }
        return std::move(tally_);
    }

   private:
    static std::optional<trial_tally::effect> effect_of(event_kind kind) {
        // clang-format off
        switch (kind) {
            case event_kind::drop: return trial_tally::lost;
            case event_kind::delay: return trial_tally::late;
            case event_kind::duplicate: return trial_tally::doubled;
            case event_kind::rewrite: return trial_tally::altered;
            case event_kind::crash: return trial_tally::crashed;
            case event_kind::restart: return trial_tally::restarted;
            case event_kind::pause: return trial_tally::paused;
            case event_kind::disk_fault: return trial_tally::at_disks;
            default: return std::nullopt;
        }
        // clang-format on
    }
    static std::uint32_t bit_of(event_kind kind) { return 1U << static_cast<unsigned>(kind); }
    /// Whether a crash prevented the operation (see world::at_disk). That is not a disk fault.
    static bool is_interrupted_disk_operation(const trace_event& event) {
        return event.kind == event_kind::disk_fault && event.text == "not done";
    }

    void note_initiative(const trace_event& event) {
        const std::uint64_t cause = event.cause.value;
        const bool is_unasked = cause < unasked_.size() && unasked_[cause] != 0;
        const bool is_remote =
            event.kind == event_kind::deliver && event.message->source.node != event.node;
        if (is_remote && is_unasked) initiator_ = event.message->source.node;
        unasked_.push_back(event.kind == event_kind::fire || (is_unasked && !is_remote) ? 1 : 0);
    }

    void count(const trace_event& event, node_events& state) {
        using enum event_kind;
        tally_.kinds |= bit_of(event.kind);
        if (event.kind == invoke) tally_.clients = std::max(tally_.clients, ++clients_);
        if (event.kind == respond) --clients_;
        if (event.kind == crash) tally_.crashed_after |= bit_of(state.last);
        // A message or a disk operation is in the trace before the crash that prevents it.
        if (is_interrupted_disk_operation(event) ||
            (event.kind == drop && event.text == "node crashed" &&
             event.message->source.node == event.node))
            tally_.crashed_after |= bit_of(state.before_last);
        // A crash just after one of these can differ from a crash just before it.
        if (is_one_of(event.kind, send, deliver, fire, restart, invoke, respond, disk))
            state.before_last = std::exchange(state.last, event.kind);
        for (std::size_t index = 0; index < overtaking_kinds.size(); ++index) {
            if (event.kind == deliver && state.latest[index] > event.cause.value)
                tally_.waited_for |= bit_of(overtaking_kinds[index]);
            if (event.kind == overtaking_kinds[index]) state.latest[index] = causes_.size() - 1;
        }
    }

    void record_shape(const trace_event& event, node_events& state) {
        const bool has_type = event.message != nullptr && event.message->type != nullptr;
        const std::uint64_t type = has_type ? event.message->type->hash : 0;
        const std::uint64_t label = mix_bits(type + static_cast<std::uint64_t>(event.kind));
        const std::uint64_t shape =
            mix_bits(label ^ mix_bits(state.label ^ mix_bits(causes_.back() ^ event.node.bits())));
        if (counts_.insert(shape).value++ == 0) {
            shapes_.push_back(shape);
            const std::uint64_t order =
                mix_bits(label ^ mix_bits(state.label ^ mix_bits(causes_.back())));
            if (event.kind == event_kind::deliver && counts_.insert(order).fresh)
                tally_.timeline.lines.push_back({event.node.name(),
                                                 static_cast<std::uint32_t>(order),
                                                 event.at.time_since_epoch()});
        }
        state.label = label;
    }

    observer* next_;
    trial_tally tally_;
    std::uint32_t clients_ = 0;             // commands in progress
    digest_table<std::uint32_t> counts_;    // of shapes
    std::vector<std::uint64_t> shapes_;     // each once
    digest_table<node_events> nodes_;       // by the bits of the node
    std::vector<std::uint64_t> causes_{0};  // by event_id, from 1: what its node was handling
    std::vector<std::uint8_t> unasked_{0};  // the same: whether a timer of its node has led to it
    node_id initiator_;
};

}  // namespace partita::detail
