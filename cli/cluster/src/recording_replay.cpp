#include <partita/cluster/recording_replay.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <partita/faults/fault_row.hpp>
#include <partita/runtime/membership.hpp>
#include <partita/runtime/overlay_change.hpp>
#include <partita/schedules/codec.hpp>

#include <partita/options/site_check.hpp>
#include <partita/report/failure.hpp>
#include <partita/report/outcome_text.hpp>
#include <partita/report/terminal.hpp>
#include <partita/text/json.hpp>
#include <partita/text/number.hpp>
#include <partita/workers/worker.hpp>

namespace partita::cli {
namespace {

constexpr const char* what_may_differ =
    "what may differ: what the application has of threads, clocks and randomness of its own\n";

// ---- what the network did ----------------------------------------------------------------------

using identity = std::tuple<node_id, node_id, std::uint64_t /*channel*/, std::uint64_t /*type*/,
                            std::uint64_t /*ordinal*/>;

std::optional<identity> identity_of(const recorded_event& event) {
    if (event.ordinal == 0 || event.source == event.destination) return std::nullopt;
    return identity{node_id(event.source), node_id(event.destination), channel(event.channel).hash,
                    name_hash(event.type), event.ordinal};
}

struct known_fate {
    std::vector<time_point> arrivals;
    std::size_t next = 0;  // of them
};

/// A message that others relay goes over several links, and arrives at the end of each.
using passage = std::pair<identity, node_id>;

/// What became of each message, as world_options::fate asks for it.
class recorded_fates {
   public:
    explicit recorded_fates(const recording& from) {
        for (const deviation& each : from.schedule.deviations) {
            copies_are_made_ = copies_are_made_ || each.action == "duplicate";
        }
        for (const recorded_node& each : from.nodes) take_down(each);
    }

    [[nodiscard]] message_fate of(const envelope& message) {
        const identity which{message.source.node, message.destination.node, message.channel.hash,
                             message.type->hash, message.ordinal};
        known_fate& known = fates_[{which, message.link_to}];
        const auto reason = reasons_.find(which);
        message_fate fate{
            {}, reason == reasons_.end() ? "lost" : std::string_view(reason->second), {}};
        if (const auto content = contents_.find(which); content != contents_.end())
            fate.content = content->second;
        // Where the schedule itself makes copies, each asks for its own arrival.
        const std::size_t most = copies_are_made_ ? known.next + 1 : known.arrivals.size();
        while (known.next < std::min(most, known.arrivals.size())) {
            fate.arrivals.push_back(known.arrivals[known.next++]);
        }
        return fate;
    }

   private:
    /// Messages arrive as they did. What faults that last made of them is not done again, and so
    /// has to be in their fate.
    void take_down(const recorded_node& node) {
        std::set<identity> late;
        for (const recorded_event& each : node.events) {
            const auto which = identity_of(each);
            if (!which) continue;
            known_fate& known = fates_[{*which, node_id(node.name)}];
            const bool reached = each.kind == event_kind::deliver || each.kind == event_kind::drop;
            if (each.kind == event_kind::rewrite) {
                contents_[*which].assign(each.payload);
            } else if (each.kind == event_kind::arrive || (reached && late.erase(*which) != 0)) {
                known.arrivals.push_back(each.at);
            } else if (each.kind == event_kind::drop &&
                       (each.source == node.name || known.arrivals.empty())) {
                reasons_[*which] = each.text;
            } else if (each.text == "receive omission" || each.text == "ingress delay") {
                reasons_[*which] = each.text;
                if (!known.arrivals.empty()) known.arrivals.pop_back();
                if (each.kind == event_kind::delay) late.insert(*which);
            }
        }
    }

    std::map<passage, known_fate> fates_;
    std::map<identity, std::string> reasons_;
    std::map<identity, payload> contents_;
    bool copies_are_made_ = false;
};

std::vector<recorded_change> changes_in(const recording& from) {
    constexpr std::array whole{event_kind::crash, event_kind::restart, event_kind::pause,
                               event_kind::resume};
    std::vector<recorded_change> all;
    for (const recorded_node& node : from.nodes) {
        for (const recorded_event& each : node.events) {
            recorded_change made{each.at, node_id(node.name), each.kind, {}};
            // See socket_node_options::clock.
            const bool is_due =
                from.version >= 3 && each.kind == event_kind::arrive && each.type.empty();
            if (is_due) made.kind = each.text.empty() ? event_kind::fire : event_kind::delay;
            if (is_due && each.text == "released") made.kind = event_kind::fault;
            const bool is_news = each.kind == event_kind::arrive &&
                                 each.type == message_type_of<peer_change>.name &&
                                 decode(each.payload, made.news);
            // Whom its overlay joined when the others could be reached, and to which it moved.
            membership_join join;
            overlay_wish wish;
            const bool own = each.kind == event_kind::deliver && each.source == each.destination;
            const bool is_join = own && each.type == message_type_of<membership_join>.name &&
                                 decode(each.payload, join);
            const bool is_wish = own && each.type == message_type_of<overlay_wish>.name &&
                                 decode(each.payload, wish);
            // What it was told is delivered at once: not by the event that precedes this one.
            if (from.version >= 3 && (is_join || is_wish) && !all.empty()) all.pop_back();
            if (is_join) made.news.peer = join.contact;
            if (is_wish) made.news.reason = wish.overlay;
            if (is_due || is_news || is_join || is_wish ||
                std::find(whole.begin(), whole.end(), each.kind) != whole.end()) {
                all.push_back(std::move(made));
            }
        }
    }
    return all;
}

// ---- comparing ---------------------------------------------------------------------------------

bool is_compared(const recorded_event& event) {
    return event.kind == event_kind::send || event.kind == event_kind::deliver ||
           event.kind == event_kind::fire || event.kind == event_kind::note;
}

std::vector<const recorded_event*> compared_events(const recorded_node& node) {
    std::vector<const recorded_event*> all;
    for (const recorded_event& each : node.events) {
        if (is_compared(each)) all.push_back(&each);
    }
    return all;
}

bool equal(const recorded_event& one, const recorded_event& other) {
    return one.kind == other.kind && one.type == other.type && one.source == other.source &&
           one.destination == other.destination && one.channel == other.channel &&
           one.ordinal == other.ordinal && digest_of(one.payload) == digest_of(other.payload);
}

std::string content_text(const recorded_event& event) {
    if (event.type.empty()) return "wake";
    const message_type* const type = find_message_type(name_hash(event.type));
    return type != nullptr ? type->print(event.payload) : event.type;
}

std::string event_text(const recorded_event& event) {
    std::string text(to_text(event.kind));
    if (!event.source.empty() && event.source != event.destination) {
        text += " " + event.source + " -> " + event.destination;
    }
    if (!event.channel.empty()) text += " on " + event.channel;
    text += " " + content_text(event);
    if (event.ordinal != 0) text += " #" + std::to_string(event.ordinal);
    const auto micros = event.at.time_since_epoch().count() / 1'000;
    std::string digits = std::to_string(micros % 1'000);
    digits.insert(0, 3 - digits.size(), '0');
    return text + " at " + std::to_string(micros / 1'000) + "." + digits + " ms";
}

constexpr const char* nothing = "(nothing)";

std::optional<recording_difference> first_difference(const recorded_node& one,
                                                     const recorded_node& other) {
    const auto left = compared_events(one);
    const auto right = compared_events(other);
    for (std::size_t at = 0; at < std::max(left.size(), right.size()); ++at) {
        const bool both = at < left.size() && at < right.size();
        if (both && equal(*left[at], *right[at])) continue;
        return recording_difference{one.name + ", event " + std::to_string(at + 1),
                                    at < left.size() ? event_text(*left[at]) : nothing,
                                    at < right.size() ? event_text(*right[at]) : nothing};
    }
    return std::nullopt;
}

std::string verdict_text(const recording& recording) {
    std::string text(to_text(recording.verdict));
    if (recording.violation)
        text += ": " + recording.violation->property + " (" + recording.violation->kind + ")";
    return text;
}

void compare_responses(const recording& one, const recording& other,
                       std::vector<recording_difference>& into) {
    const auto text_at = [](const recording& of, std::size_t at) -> std::string {
        if (at >= of.responses.size()) return nothing;
        return of.responses[at].command + " : " + of.responses[at].response;
    };
    for (std::size_t at = 0; at < std::max(one.responses.size(), other.responses.size()); ++at) {
        if (text_at(one, at) == text_at(other, at)) continue;
        into.push_back(
            {"response " + std::to_string(at + 1), text_at(one, at), text_at(other, at)});
        return;
    }
}

// ---- telling -----------------------------------------------------------------------------------

std::string text_of(const compared_recordings& compared, const recording& from) {
    if (compared.differences.empty()) {
        return "equal: " + std::to_string(compared.events) + " events on " +
               std::to_string(from.nodes.size()) + " nodes\n";
    }
    std::string text = "diverged from the recording\n";
    for (const recording_difference& each : compared.differences) {
        text += each.where + ":\n    recorded: " + each.recorded +
                "\n    replayed: " + each.replayed + "\n";
    }
    return text + what_may_differ;
}

std::string json_text(const compared_recordings& compared, const outcome& done,
                      const recording& from, bool with_trace) {
    std::vector<std::string> differences;
    for (const recording_difference& each : compared.differences) {
        differences.push_back(json_object{}
                                  .text("where", each.where)
                                  .text("recorded", each.recorded)
                                  .text("replayed", each.replayed)
                                  .done());
    }
    json_object made;
    made.text("application", from.schedule.application.name);
    made.flag("equal", compared.differences.empty()).number("events", compared.events);
    made.number("nodes", from.nodes.size()).raw("differences", json_array(differences));
    made.text("verdict", to_text(done.verdict)).raw("violation", json_of(done.violation));
    made.text("trace_hash", to_hex(done.trace_hash)).raw("history", json_of(done.history));
    made.raw("schedule", to_json(from.schedule));
    if (with_trace) made.raw("trace", json_of(done.trace));
    return made.done() + "\n";
}

struct told_replay {
    std::string text;
    int code = 0;
};
PARTITA_MESSAGE(told_replay, text, code)

told_replay replay_here(const application& application, const recording& from,
                        const recording_replay_options& options, const table_options& table) {
    outcome done = run_again(application, from);
    for (std::size_t at = 0; at < done.met.size(); ++at) {
        // Between two events of a node: what happened there is recorded.
        const std::string& label = from.schedule.deviations.at(at).site.text();
        const bool between = is_site_of(site_place::node_end, label);
        if (between && !is_site_of(site_place::node, label)) done.met[at] = true;
    }
    const settings with = need(settings_of(application, from.schedule.application));
    const compared_recordings found =
        compare(from, recording_of(from.schedule, done, nodes_of(with), {}, {}));
    told_replay told;
    told.code = found.differences.empty() ? exit_code_of(done.verdict)
                                          : static_cast<int>(exit_code::nondeterministic);
    if (options.json) {
        told.text = json_text(found, done, from, options.trace);
        return told;
    }
    told.text = indented(from.schedule);
    if (options.trace) {
        told.text += table_of(application, from.schedule, done, table);
    }
    told.text += in_words(application, done, from.schedule) + text_of(found, from);
    return told;
}

void check(const application& application, const recording& from, const std::string& source) {
    auto checked = check_schedule(application, from.schedule);
    if (checked) checked = check_nodes(application, from.schedule);
    if (!checked) throw failure(source + ": $.schedule: " + checked.error().message);
    const auto nodes = nodes_of(need(settings_of(application, from.schedule.application)));
    for (std::size_t at = 0; at < std::max(nodes.size(), from.nodes.size()); ++at) {
        const std::string wanted = at < nodes.size() ? nodes[at].name() : "no more nodes";
        if (at >= from.nodes.size() || wanted != from.nodes[at].name) {
            throw failure(source + ": $.nodes[" + std::to_string(at) + "]: expected " + wanted);
        }
    }
}

}  // namespace

compared_recordings compare(const recording& recorded, const recording& replayed) {
    compared_recordings made;
    for (std::size_t at = 0; at < recorded.nodes.size() && at < replayed.nodes.size(); ++at) {
        made.events += compared_events(recorded.nodes[at]).size();
        auto found = first_difference(recorded.nodes[at], replayed.nodes[at]);
        if (found) made.differences.push_back(std::move(*found));
    }
    compare_responses(recorded, replayed, made.differences);
    if (verdict_text(recorded) != verdict_text(replayed)) {
        made.differences.push_back({"verdict", verdict_text(recorded), verdict_text(replayed)});
    }
    return made;
}

outcome run_again(const application& application, const recording& from) {
    recorded_fates fates(from);
    recorded_network network;
    network.fate = [&fates](const envelope& message) { return fates.of(message); };
    network.changes = changes_in(from);
    network.has_timers = from.version >= 3;
    network.step_times = from.step_times;
    network.end = from.end;
    run_options options;
    options.recorded = &network;
    return run(application, from.schedule, options);
}

int replay_recording(const session& in, const std::string& text, const std::string& source,
                     const recording_replay_options& options) {
    const recording from = parse_recording(text, source);
    const auto found = find_application(in, from.schedule.application.name);
    if (!found) throw failure(source + ": " + found.error().message);
    const application& of = **found;
    check(of, from, source);
    const table_options table = table_for_output(options.no_color);  // its output is a pipe
    const auto told = call_in_worker<told_replay>(
        [&] { return replay_here(of, from, options, table); }, options.watchdog);
    if (told) {
        print(told->text);
        return told->code;
    }
    const violation wrong = violation_of(told.error(), options.watchdog);
    const bool as_recorded = from.violation && from.violation->kind == wrong.kind;
    if (options.json) {
        print(json_object{}.flag("equal", as_recorded).raw("violation", json_of(wrong)).done() +
              "\n");
    } else {
        print(in_words(verdict::violated, wrong));
        if (!as_recorded) print("diverged from the recording: " + verdict_text(from) + "\n");
    }
    return as_recorded ? exit_code::violated : exit_code::nondeterministic;
}

}  // namespace partita::cli
