#include <cli/recordings/incident_trace.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include <partita/trials/venue.hpp>

namespace partita::cli {
namespace {

/// Ordinals begin again in each incarnation, which the addresses of most actors contain.
using sent_message = std::tuple<actor_id, node_id, std::uint64_t /*channel*/,
                                std::uint64_t /*type*/, std::uint64_t /*ordinal*/>;

std::optional<sent_message> sent_message_of(const traced_event& event) {
    if (event.type == nullptr || event.ordinal == 0) return std::nullopt;
    return sent_message{event.source, event.destination.node, event.channel.hash, event.type->hash,
                        event.ordinal};
}

struct send_record {
    time_point time;  ///< on the sender's clock
    event_id id{};    ///< null until it is in the merged trace
};

/// A send that is this much later than a delivery belongs to another incarnation.
constexpr duration clock_skew_max = std::chrono::seconds(10);

class incident_merger {
   public:
    explicit incident_merger(const std::vector<played_node>& all) {
        std::map<node_id, std::size_t> latest;
        std::set<node_id> nodes;  // also the peers that have no recording
        for (const played_node& each : all) {
            start_ = std::min(start_, each.start);
            source& entry = sources_.emplace_back(source{&each});
            if (latest.contains(each.id)) entry.previous = latest[each.id];
            latest[each.id] = sources_.size() - 1;
            for (const traced_event& event : each.trace.events()) {
                nodes.insert({event.node, event.source.node, event.destination.node});
                const auto key = sent_message_of(event);
                if (key && event.kind == event_kind::send)
                    sends_.try_emplace(*key, send_record{event.at});
            }
        }
        nodes.erase(node_id{});
        result_.deployed_nodes.assign(nodes.begin(), nodes.end());
    }

    outcome run() {
        while (source* const next = choose()) advance(*next);
        for (source& each : sources_) add_history(each);
        std::ranges::sort(result_.history, {}, &operation::invoked_position);
        const auto is_cut = [](const source& it) { return it.node->end == tape_end::cut; };
        const auto cut = std::ranges::find_if(sources_, is_cut);
        if (!result_.violation && cut != sources_.end()) {
            result_.verdict = verdict::inconclusive;
            result_.violation = {"bounds", "recording bound",
                                 cut->node->id.name() + " continued after its recording ended"};
        }
        result_.trace_hash = result_.trace.hash();
        result_.counters = {result_.trace.size(), now_.time_since_epoch()};
        return std::move(result_);
    }

   private:
    struct source {
        const played_node* node = nullptr;
        std::optional<std::size_t> previous{};  ///< incarnation
        std::vector<event_id> ids{{}};          ///< in the merged trace, by its own id
        /// In the merged trace, by the own id of the invocation, if the command has no response.
        std::map<std::uint64_t, event_id> given_up{};
        bool has_begun = false;
        bool has_ended = false;

        /// Null after the last one.
        [[nodiscard]] const traced_event* next() const {
            const auto events = node->trace.events();
            return ids.size() <= events.size() ? &events[ids.size() - 1] : nullptr;
        }
        [[nodiscard]] time_point next_time() const {
            if (!has_begun) return node->start;
            const traced_event* const event = next();
            return event != nullptr ? event->at : node->last;
        }
    };

    /// Null unless the event receives a message whose send is recorded.
    [[nodiscard]] const event_id* send_before(const traced_event* event) const {
        if (event == nullptr || event->source.node == event->node) return nullptr;
        const auto key = sent_message_of(*event);
        const auto it = key ? sends_.find(*key) : sends_.end();
        const bool is_recorded = it != sends_.end() && it->second.time - event->at < clock_skew_max;
        return is_recorded ? &it->second.id : nullptr;
    }

    source* choose() {
        source* best = nullptr;
        std::pair<bool, time_point> best_rank;
        for (source& each : sources_) {
            if (each.has_ended || (each.previous && !sources_[*each.previous].has_ended)) continue;
            const event_id* const send = send_before(each.next());
            const std::pair rank(send != nullptr && *send == event_id{}, each.next_time());
            if (best != nullptr && best_rank <= rank) continue;
            best = &each;
            best_rank = rank;
        }
        return best;
    }

    event_id append(const trace_event& event) {
        const event_id id = result_.trace.append(event);
        if (event.kind == event_kind::invoke || event.kind == event_kind::respond)
            positions_.emplace(id, positions_.size() + 1);
        if (!result_.violation &&
            (event.kind == event_kind::failure || event.kind == event_kind::bound)) {
            set_verdict(event);
        }
        return id;
    }
    void set_verdict(const trace_event& event) {
        trial_end end = end_by(event.kind, event.node, event.text);
        result_.verdict = end.verdict;
        result_.violation = std::move(end.violation);
    }
    event_id append(event_kind kind, const source& origin, std::string_view text = {}) {
        return append({kind, now_, origin.node->id, {}, nullptr, {}, text});
    }

    void advance(source& origin) {
        now_ = std::max(now_, time_point(origin.next_time() - start_));
        if (!std::exchange(origin.has_begun, true)) {
            if (!origin.previous) return;
            append(event_kind::crash, origin);
            append(event_kind::restart, origin);
        } else if (const traced_event* const event = origin.next()) {
            copy(origin, *event);
        } else {
            origin.has_ended = true;
            for (const auto& each : origin.node->commands) {
                if (each->responded != event_id{}) continue;
                origin.given_up[each->invoked.value] =
                    append(event_kind::respond, origin, to_text(no_response()));
            }
        }
    }

    void copy(source& origin, const traced_event& event) {
        const trace& log = origin.node->trace;
        envelope message;
        message.source = event.source;
        message.destination = event.destination;
        message.type = event.type;
        message.channel = event.channel;
        message.ordinal = event.ordinal;
        message.payload.assign(log.payload(event));
        const bool has_message = event.type != nullptr || event.source.valid();
        const event_id* const send = send_before(&event);
        const event_id id =
            append({event.kind, now_, event.node, event.actor, has_message ? &message : nullptr,
                    send != nullptr ? *send : origin.ids.at(event.cause.value), log.text(event)});
        origin.ids.push_back(id);
        const auto key = sent_message_of(event);
        if (key && event.kind == event_kind::send) sends_.at(*key).id = id;
    }

    [[nodiscard]] static response no_response() {
        return response::unknown("no response in the recording");
    }

    void add_history(const source& origin) {
        const auto time_of = [this](event_id id) {
            return result_.trace.events()[id.value - 1].at;
        };
        for (const auto& each : origin.node->commands) {
            const bool has_response = each->responded != event_id{};
            const event_id invoked = origin.ids.at(each->invoked.value);
            const event_id responded = has_response ? origin.ids.at(each->responded.value)
                                                    : origin.given_up.at(each->invoked.value);
            const response answer = has_response ? each->response : no_response();
            result_.history.push_back({.command = each->command,
                                       .invoked = time_of(invoked),
                                       .responded = time_of(responded),
                                       .response = answer,
                                       .invoked_position = positions_.at(invoked),
                                       .responded_position = positions_.at(responded),
                                       .shown = shown(answer)});
        }
    }

    std::vector<source> sources_;
    std::map<sent_message, send_record> sends_;
    std::map<event_id, std::uint64_t> positions_;
    time_point start_ = time_point::max();
    time_point now_{};
    outcome result_ = outcome();
};

}  // namespace

outcome merged_outcome(const std::vector<played_node>& all) { return incident_merger(all).run(); }

}  // namespace partita::cli
