#include "behaviour.hpp"

#include <algorithm>
#include <bit>

#include <partita/runtime/envelope.hpp>
#include <partita/text/hash.hpp>

namespace partita::detail {
namespace {

std::optional<trial_tally::effect> effect_of(event_kind kind) {
    switch (kind) {
        case event_kind::drop:
            return trial_tally::lost;
        case event_kind::delay:
            return trial_tally::late;
        case event_kind::duplicate:
            return trial_tally::doubled;
        case event_kind::rewrite:
            return trial_tally::altered;
        case event_kind::crash:
            return trial_tally::crashed;
        case event_kind::restart:
            return trial_tally::restarted;
        case event_kind::pause:
            return trial_tally::paused;
        case event_kind::disk_fault:
            return trial_tally::at_disks;
        default:
            return std::nullopt;
    }
}

/// Events at the destination that can overtake a message in flight.
constexpr std::array waited_for{event_kind::deliver, event_kind::fire, event_kind::restart};

constexpr std::uint32_t bit_of(event_kind kind) { return 1U << static_cast<unsigned>(kind); }

/// Whether a crash just after it can differ from one just before.
bool is_step(event_kind kind) {
    constexpr std::uint32_t steps = bit_of(event_kind::send) | bit_of(event_kind::deliver) |
                                    bit_of(event_kind::fire) | bit_of(event_kind::restart) |
                                    bit_of(event_kind::invoke) | bit_of(event_kind::respond) |
                                    bit_of(event_kind::disk);
    return (steps & bit_of(kind)) != 0;
}

}  // namespace

void behaviour_meter::count(const trace_event& event, node_events& state) {
    tally_.kinds |= bit_of(event.kind);
    if (event.kind == event_kind::invoke) tally_.clients = std::max(tally_.clients, ++clients_);
    if (event.kind == event_kind::respond) --clients_;
    if (event.kind == event_kind::crash) tally_.crashed_after |= bit_of(state.last);
    // A message or a disk operation is in the trace before the crash that prevents it.
    if ((event.kind == event_kind::disk_fault && event.text == "not done") ||
        (event.kind == event_kind::drop && event.text == "node crashed" &&
         event.message->source.node == event.node))
        tally_.crashed_after |= bit_of(state.before_last);
    if (is_step(event.kind)) state.before_last = std::exchange(state.last, event.kind);
    for (std::size_t index = 0; index < waited_for.size(); ++index) {
        if (event.kind == event_kind::deliver && state.latest[index] > event.cause.value)
            tally_.waited_for |= bit_of(waited_for[index]);
        if (event.kind == waited_for[index]) state.latest[index] = causes_.size() - 1;
    }
}

event_id behaviour_meter::record(const trace_event& event) {
    const std::uint64_t type =
        event.message != nullptr && event.message->type != nullptr ? event.message->type->hash : 0;
    const std::uint64_t label = mix_bits(type + static_cast<std::uint64_t>(event.kind));
    const std::uint64_t cause = event.cause.value;
    causes_.push_back(cause < causes_.size() ? causes_[cause] : 0);
    node_events& state = nodes_.insert(event.node.bits()).value;
    count(event, state);
    if (const auto effect = effect_of(event.kind)) {
        // An operation lost in a crash does not count as a disk fault (world_disk.cpp).
        const bool is_of_crash = event.kind == event_kind::disk_fault && event.text == "not done";
        if (!is_of_crash) ++tally_.effects[*effect];
        record_shape(event, label, state);
    } else if (event.kind == event_kind::deliver || event.kind == event_kind::fire ||
               event.kind == event_kind::invoke || event.kind == event_kind::respond) {
        record_shape(event, label, state);
        causes_.back() = label;
    }
    if (next_ != nullptr) next_->record(event);
    return {};
}

/// Buckets counts by powers of two, as fuzzers do for edges (Zalewski, AFL).
void behaviour_meter::report(trial_tally& tally) {
    constexpr int bucket_max = 7;
    tally = std::move(tally_);
    tally.events = static_cast<std::uint32_t>(causes_.size());
    for (const std::uint64_t each : shapes_) {
        const int bucket =
            std::min(static_cast<int>(std::bit_width(*counts_.find(each))), bucket_max);
        tally.behaviours.push_back(
            static_cast<std::uint32_t>(mix_bits(each + static_cast<std::uint64_t>(bucket)) >> 32));
    }
}

void behaviour_meter::record_shape(const trace_event& event, std::uint64_t label,
                                   node_events& state) {
    const std::uint64_t cause = causes_.back();
    const std::uint64_t shape =
        mix_bits(label ^ mix_bits(state.label ^ mix_bits(cause ^ event.node.bits())));
    if (counts_.insert(shape).value++ == 0) shapes_.push_back(shape);
    state.label = label;
}

}  // namespace partita::detail
