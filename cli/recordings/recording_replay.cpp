#include <cli/recordings/recording_replay.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <engine/replaying/schedule_source.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/runtime/membership.hpp>
#include <partita/runtime/overlay_change.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/sim/event_groups.hpp>
#include <partita/workers/messages.hpp>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/site_check.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/worker.hpp>

namespace partita::cli {
namespace {

// ---- recorded network --------------------------------------------------------------------------

using identity = std::tuple<node_id, node_id, std::uint64_t /*channel*/, std::uint64_t /*type*/,
                            std::uint64_t /*ordinal*/>;

std::optional<identity> identity_of(const recorded_event& event) {
    if (event.ordinal == 0 || event.source == event.destination) return std::nullopt;
    return identity{node_id(event.source), node_id(event.destination), channel(event.channel).hash,
                    name_hash(event.type), event.ordinal};
}

/// The fate of each message, for world_options::fate.
class recorded_fates {
   public:
    explicit recorded_fates(const recording& input)
        : has_duplicates_(
              std::ranges::count(input.schedule.deviations, "duplicate", &deviation::action) != 0) {
        for (const recorded_node& each : input.nodes) add_node(each);
    }

    [[nodiscard]] message_fate fate_of(const envelope& message) {
        const identity key{message.source.node, message.destination.node, message.channel.hash,
                           message.type->hash, message.ordinal};
        message_fate fate{{}, "lost", {}};
        if (reasons_.contains(key)) fate.reason = reasons_.at(key);
        if (contents_.contains(key)) fate.content = contents_.at(key);
        // If the schedule duplicates messages, each copy takes one arrival.
        std::vector<time_point>& times = arrivals_[{key, message.link_to}];
        const auto last = has_duplicates_ && !times.empty() ? times.begin() + 1 : times.end();
        fate.arrivals.assign(times.begin(), last);
        times.erase(times.begin(), last);
        return fate;
    }

   private:
    /// Messages arrive as recorded. Lasting faults are not applied again, so the fate must include
    /// their effects.
    void add_node(const recorded_node& node) {
        std::set<identity> late;
        for (const recorded_event& each : node.events) {
            const auto key = identity_of(each);
            if (!key) continue;
            std::vector<time_point>& times = arrivals_[{*key, node_id(node.name)}];
            const bool reached = each.kind == event_kind::deliver || each.kind == event_kind::drop;
            if (each.kind == event_kind::rewrite) {
                contents_[*key].assign(each.payload);
            } else if (each.kind == event_kind::arrive || (reached && late.erase(*key) != 0)) {
                times.push_back(each.time);
            } else if (each.kind == event_kind::drop &&
                       (each.source == node.name || times.empty())) {
                reasons_[*key] = each.text;
            } else if (each.text == "receive omission" || each.text == "ingress delay") {
                reasons_[*key] = each.text;
                if (!times.empty()) times.pop_back();
                if (each.kind == event_kind::delay) late.insert(*key);
            }
        }
    }

    /// By message and receiver, because a relayed message arrives at several nodes.
    std::map<std::pair<identity, node_id>, std::vector<time_point>> arrivals_;
    std::map<identity, std::string> reasons_;
    std::map<identity, payload> contents_;
    bool has_duplicates_;
};

template <described Message>
bool decode_as(const recorded_event& event, Message& message) {
    return event.type == message_type_of<Message>.name && decode(event.payload, message);
}

/// Whether the event asks its node to join a contact or to switch overlays. Sets `request` if so.
bool is_overlay_request(const recorded_event& event, peer_change& request) {
    if (event.kind != event_kind::deliver || event.source != event.destination) return false;
    if (membership_join join; decode_as(event, join)) {
        request.peer = join.contact;
        return true;
    }
    overlay_wish wish;
    if (!decode_as(event, wish)) return false;
    request.reason = wish.overlay;
    return true;
}

std::vector<recorded_change> changes_in(const recording& input, bool has_timers) {
    using enum event_kind;
    std::vector<recorded_change> changes;
    for (const recorded_node& node : input.nodes) {
        for (const recorded_event& each : node.events) {
            recorded_change change{each.time, node_id(node.name), each.kind, {}};
            if (has_timers && each.kind == arrive && each.type.empty()) {
                // A timer or a held message was due; see socket_node_options::clock.
                change.kind = each.text.empty() ? fire : each.text == "released" ? fault : delay;
            } else if (each.kind == arrive && each.text == "offloaded") {
                change.work = {each.ordinal, find_message_type(name_hash(each.type)), {}};
                change.work->content.assign(each.payload);
            } else if (is_overlay_request(each, change.news)) {
                // The replay delivers the request directly, so its timer must not fire.
                if (has_timers && !changes.empty()) changes.pop_back();
            } else if (!is_node_fault(each.kind) &&
                       !(each.kind == arrive && decode_as(each, change.news))) {
                continue;
            }
            changes.push_back(std::move(change));
        }
    }
    return changes;
}

/// Simulates a recorded trial in this process. Arrivals, losses, commands and faults happen as
/// recorded. Requires: check_schedule passed.
outcome run_again(const application& application, const recording& input) {
    recorded_fates fates(input);
    const bool has_timers = input.version >= 3;
    const recorded_network network{
        .fate = [&fates](const envelope& message) { return fates.fate_of(message); },
        .changes = changes_in(input, has_timers),
        .has_timers = has_timers,
        .has_tree_each_root = input.version >= 4,
        .step_times = input.step_times,
        .end = input.end};
    return run(application, input.schedule, {.recorded = &network});
}

// ---- comparing ---------------------------------------------------------------------------------

struct compared_recordings {
    std::uint64_t events = 0;  ///< number of recorded events compared
    std::vector<recording_difference> differences;
};

std::vector<const recorded_event*> compared_events(const recorded_node& node) {
    using enum event_kind;
    std::vector<const recorded_event*> all;
    for (const recorded_event& each : node.events) {
        if (is_one_of(each.kind, send, deliver, fire, note)) all.push_back(&each);
    }
    return all;
}

bool has_comparable_payload(const recorded_event& event, int version) {
    return version >= 4 || (event.type != "i_have" && event.type != "graft" &&
                            event.type != "prune" && event.type != "summary");
}

bool equal(const recorded_event& one, const recorded_event& other, int version) {
    return one.kind == other.kind && one.type == other.type && one.source == other.source &&
           one.destination == other.destination && one.channel == other.channel &&
           one.ordinal == other.ordinal &&
           (one.payload == other.payload || !has_comparable_payload(one, version));
}

std::string content_text(const recorded_event& event) {
    if (event.type.empty()) return "wake";
    const message_type* const type = find_message_type(name_hash(event.type));
    return type != nullptr ? print_payload(*type, event.payload) : event.type;
}

std::string event_text(const recorded_event& event) {
    std::string text(to_text(event.kind));
    if (!event.source.empty() && event.source != event.destination) {
        text += " " + event.source + " -> " + event.destination;
    }
    if (!event.channel.empty()) text += " on " + event.channel;
    text += " " + content_text(event);
    if (event.ordinal != 0) text += " #" + std::to_string(event.ordinal);
    return text + " at " + format_ms(event.time.time_since_epoch());
}

constexpr const char* nothing = "(nothing)";

std::optional<recording_difference> first_difference(const recorded_node& one,
                                                     const recorded_node& other, int version) {
    const auto left = compared_events(one);
    const auto right = compared_events(other);
    for (std::size_t index = 0; index < std::max(left.size(), right.size()); ++index) {
        const bool both = index < left.size() && index < right.size();
        if (both && equal(*left[index], *right[index], version)) continue;
        return recording_difference{one.name + ", event " + std::to_string(index + 1),
                                    index < left.size() ? event_text(*left[index]) : nothing,
                                    index < right.size() ? event_text(*right[index]) : nothing};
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
                       std::vector<recording_difference>& differences) {
    const auto text_at = [](const recording& source, std::size_t index) -> std::string {
        if (index >= source.responses.size()) return nothing;
        return source.responses[index].command + " : " + source.responses[index].response;
    };
    for (std::size_t index = 0; index < std::max(one.responses.size(), other.responses.size());
         ++index) {
        if (text_at(one, index) == text_at(other, index)) continue;
        differences.push_back(
            {"response " + std::to_string(index + 1), text_at(one, index), text_at(other, index)});
        return;
    }
}

/// Reports the first difference in each node's events, in the responses and in the verdict.
compared_recordings compare(const recording& recorded, const recording& replayed) {
    compared_recordings result;
    for (std::size_t index = 0; index < recorded.nodes.size() && index < replayed.nodes.size();
         ++index) {
        result.events += compared_events(recorded.nodes[index]).size();
        auto found =
            first_difference(recorded.nodes[index], replayed.nodes[index], recorded.version);
        if (found) result.differences.push_back(std::move(*found));
    }
    compare_responses(recorded, replayed, result.differences);
    if (verdict_text(recorded) != verdict_text(replayed)) {
        result.differences.push_back({"verdict", verdict_text(recorded), verdict_text(replayed)});
    }
    return result;
}

// ---- output ------------------------------------------------------------------------------------

struct comparison_report : outcome_fields, compared_recordings {
    std::size_t nodes = 0;
    bool equal = differences.empty();
};
PARTITA_PARTIAL_MESSAGE(comparison_report, application, equal, events, nodes, differences, verdict,
                        violation, trace_hash, history, schedule, trace)

/// Replaces the comparison if the replay's worker died.
struct failed_replay_report {
    bool equal = false;
    partita::violation violation;
};
PARTITA_MESSAGE(failed_replay_report, equal, violation)

struct replay_output {
    std::string text;
    int code = 0;
};
PARTITA_MESSAGE(replay_output, text, code)

replay_output replay_here(const application& application, const recording& input,
                          const recording_replay_options& options, const table_options& table) {
    outcome result = run_again(application, input);
    for (std::size_t index = 0; index < result.met.size(); ++index) {
        // The recording contains the effects of deviations between two events of a node.
        const std::string& label = input.schedule.deviations.at(index).site.text();
        const bool between = is_site_of(site_place::node_end, label);
        if (between && !is_site_of(site_place::node, label)) result.met[index] = true;
        if (is_site_of(site_place::backlog, label)) result.met[index] = true;
    }
    const settings config = value_or_throw(settings_of(application, input.schedule.application));
    const compared_recordings found =
        compare(input, recording_of(input.schedule, result, nodes_of(config), {}, {}));
    replay_output reply;
    reply.code = found.differences.empty() ? exit_code_of(result.verdict)
                                           : static_cast<int>(exit_code::nondeterministic);
    if (options.json) {
        const outcome_fields trial{input.schedule, result, options.trace};
        reply.text = as_json(comparison_report{trial, found, input.nodes.size()}) + "\n";
        return reply;
    }
    std::string details = indented(input.schedule);
    if (options.trace) details += table_of(application, input.schedule, result, table);
    reply.text = format_trial(application, result, input.schedule, details) +
                 comparison_text(found.differences, found.events, input.nodes.size());
    return reply;
}

const application& checked_application(const session& invocation, const recording& input,
                                       const std::string& source) {
    const auto found = find_application(invocation, input.schedule.application.name);
    if (!found) throw failure(source + ": " + found.error().message);
    const application& application = **found;
    auto checked = check_schedule(application, input.schedule);
    if (checked) checked = check_nodes(application, input.schedule);
    if (!checked) throw failure(source + ": $.schedule: " + checked.error().message);
    const auto nodes =
        nodes_of(value_or_throw(settings_of(application, input.schedule.application)));
    for (std::size_t index = 0; index < std::max(nodes.size(), input.nodes.size()); ++index) {
        const std::string wanted = index < nodes.size() ? nodes[index].name() : "no more nodes";
        if (index >= input.nodes.size() || wanted != input.nodes[index].name) {
            const std::string prefix =
                source + ": $.nodes[" + std::to_string(index) + "]: expected ";
            throw failure(prefix + wanted);
        }
    }
    return application;
}

}  // namespace

std::string comparison_text(const std::vector<recording_difference>& differences,
                            std::uint64_t events, std::size_t nodes) {
    if (differences.empty()) {
        return "equal: " + std::to_string(events) + " events on " + counted(nodes, "node") + "\n";
    }
    std::string text = "diverged from the recording\n";
    for (const recording_difference& each : differences) {
        text += each.where + ":\n    recorded: " + each.recorded +
                "\n    replayed: " + each.replayed + "\n";
    }
    return text + "possible cause: the application uses its own threads, clocks or randomness\n";
}

int replay_recording(const session& invocation, const std::string& text, const std::string& source,
                     const recording_replay_options& options) {
    const recording input = parse_recording(text, source);
    const application& app = checked_application(invocation, input, source);
    const table_options table = table_for_output(options.no_color);  // the worker has no terminal
    const auto reply = call_in_worker<replay_output>(
        [&] { return replay_here(app, input, options, table); }, options.watchdog);
    if (reply) {
        print_with_table(reply->text);
        return reply->code;
    }
    const violation problem = violation_of(reply.error(), options.watchdog);
    const bool as_recorded = input.violation && input.violation->kind == problem.kind;
    if (options.json) {
        print_json(failed_replay_report{as_recorded, problem});
    } else {
        print(format_verdict(verdict::violated, problem));
        if (!as_recorded) print("diverged from the recording: " + verdict_text(input) + "\n");
    }
    return as_recorded ? exit_code::violated : exit_code::nondeterministic;
}

std::optional<std::string> recording_in(const std::string& target) {
    std::error_code ignored;
    if (!std::filesystem::is_regular_file(target, ignored)) return std::nullopt;
    std::string text = read_text_file(target).text;
    return is_recording(text) ? std::optional(std::move(text)) : std::nullopt;
}

std::pair<why_subject, int> recorded_subject(const session& invocation, const std::string& text,
                                             const std::string& source,
                                             const isolation_options& isolation) {
    const recording input = parse_recording(text, source);
    why_subject subject{checked_application(invocation, input, source), input.schedule, isolation};
    subject.replay = legible_command({invocation.program, "replay", source, "--trace"});
    // If the replay does not crash a worker, it is safe to run in this process.
    const auto code = call_in_worker<int>(
        [&] { return replay_here(subject.app, input, {}, {}).code; }, isolation.watchdog);
    if (!code) {
        const std::string kind = violation_of(code.error(), isolation.watchdog).kind;
        subject.notices = {"The replay of the recording ends with " + kind +
                           ". This is its schedule with simulated timing."};
        const bool as_recorded = input.violation && input.violation->kind == kind;
        return {subject, as_recorded ? exit_code::violated : exit_code::nondeterministic};
    }
    if (*code == exit_code::nondeterministic)
        subject.notices = {"This replay diverged from the recording."};
    subject.recorded = [input](const application& app) { return run_again(app, input); };
    return {subject, *code};
}

}  // namespace partita::cli
