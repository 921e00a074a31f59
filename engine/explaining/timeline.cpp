#include <engine/explaining/timeline.hpp>

#include <algorithm>
#include <map>
#include <set>

#include <engine/explaining/request_events.hpp>
#include <engine/wording/failure.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/sim/event_groups.hpp>
#include <partita/sim/masked_events.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/clients.hpp>
#include <partita/trials/printed_history.hpp>
#include <partita/trials/system_kind.hpp>

namespace partita::engine {
namespace {

/// Whether the event concerns a message of the runtime, or one that the application calls minor.
bool is_for_runtime(const application& app, const traced_event& event) {
    return event.type != nullptr && event.kind != event_kind::note &&
           (is_runtime_message(event) ||
            std::ranges::count(app.minor_messages, event.type->name) != 0);
}

/// Describes a fault of a program, which has no other event that shows its effect.
void describe_program_fault(const timeline& run, timeline_event& event) {
    if (event.reason == "resolve_all") event.clause = "all faults end";
    if (event.reason == "restart" && event.subject)
        event.clause = "Partita starts " + run.columns[*event.subject].name + " again";
    const fault_sentence* const sentence = find_fault_sentence(event.reason);
    if (sentence == nullptr || !event.subject) return;
    event.text = std::string(sentence->before_node) + run.columns[*event.subject].name +
                 std::string(sentence->after_node);
    event.affects_program = true;
}

/// Only machines have names, and of a program `crashes` would mean something else.
std::string text_of_crash(const application& app, const std::string& node) {
    return node + (app.host_names.empty() ? " crashes" : " loses power");
}

std::string text_of(const application& app, const traced_event& event, const std::string& words) {
    using enum event_kind;
    const std::string node = host_name(app.host_names, event.node);
    const std::string source = host_name(app.host_names, event.source.node);
    const std::string destination = host_name(app.host_names, event.destination.node);
    const auto effect = [&](const std::string& name) {
        return source + " -> " + destination + " " + name +
               (words.empty() || words == name ? ":" : " (" + words + "):");
    };
    // clang-format off
    switch (event.kind) {
        case send: return node + " sends " + destination;
        case local: return node + " schedules";
        case deliver: return node + (source == node ? " handles" : " receives from " + source);
        case fire: return node + " timer fires:";
        case drop: return effect("lost");
        case delay: return effect("delayed");
        case duplicate: return effect("duplicated");
        case rewrite: return effect("altered");
        case spawn: return node + " starts actor " + words;
        case exit: return node + " ends an actor: " + words;
        case crash: return text_of_crash(app, node);
        case restart: return node + " restarts";
        case pause: return node + " pauses";
        case resume: return node + " resumes";
        case note: return node + " notes";
        case invoke: return "client calls " + words;
        case respond: return "client gets " + words;
        case fault: return fault_text(app, words);
        case failure: return node + " fails: " + words;
        case bound: return "reached: " + words;
        case arrive: return node + " has input " + words;
        case disk: return node + " disk: " + words;
        case disk_fault: return node + (words == "not done" ? " does not finish that disk operation"
                                                            : " disk fault: " + words);
    }
    // clang-format on
    return {};
}

/// See timeline_event::clause.
std::string clause_of(const application& app, const traced_event& event, const std::string& words,
                      const std::string& content) {
    using enum event_kind;
    constexpr std::size_t content_bytes_max = 60;
    const std::string node = host_name(app.host_names, event.node);
    const auto effect = [&](const std::string& name) {
        return "the message " + clipped(content, content_bytes_max) + " from " +
               host_name(app.host_names, event.source.node) + " to " +
               host_name(app.host_names, event.destination.node) + " is " + name +
               (words.empty() || words == name || words == "omitted" ? "" : " (" + words + ")");
    };
    // clang-format off
    switch (event.kind) {
        case drop: return effect("lost");
        case delay: return effect("delayed");
        case duplicate: return effect("duplicated");
        case rewrite: return effect("altered");
        case fire: return "a timer of " + node + " fires" + (content.empty() ? "" : ": " + content);
        case disk: return node + " uses its disk (" + words + ")";
        case disk_fault: return words == "not done"
                                    ? text_of_crash(app, node) +
                                          " before that operation reaches its disk"
                                    : "the disk of " + node + " has a fault (" + words + ")";
        case bound: return "the trial reaches a bound (" + words + ")";
        default: return {};
    }
    // clang-format on
}

/// Returns the column of each node.
std::map<node_id, std::size_t> add_columns(timeline& run, const application& app,
                                           const schedule& input, const outcome& result) {
    const trace& log = result.trace;
    const settings config = value_or_throw(settings_of(app, input.application));
    std::vector<node_id> nodes =
        result.deployed_nodes.empty() ? nodes_of(config) : result.deployed_nodes;
    std::set<node_id> active(nodes.begin(), nodes.end());
    std::set<node_id> called;
    for (const traced_event& each : log.events()) {
        if (each.kind == event_kind::invoke) called.insert(each.node);
        if (each.kind != event_kind::spawn) active.insert({each.node, each.destination.node});
    }
    run.first_client = nodes.size();
    run.hides_details = detail::system_of(app).wording.hides_details;
    if (app.outside_nodes) std::ranges::copy(app.outside_nodes(config), std::back_inserter(nodes));
    std::stable_partition(nodes.begin(), nodes.end(),
                          [&](node_id it) { return active.contains(it); });
    std::map<node_id, std::size_t> columns;
    for (const node_id node : nodes) {
        const std::string name = host_name(app.host_names, node);
        if (called.contains(node)) run.columns.push_back({"client of " + name, true});
        columns[node] = run.columns.size();
        run.columns.push_back({name, false});
        if (active.contains(node)) run.active_columns = run.columns.size();
    }
    return columns;
}

/// Hides bookkeeping, and local messages and repeated timers that have no visible effect. The
/// runtime's messages are hidden unless the application sends none of its own.
void mark_minor(timeline& run, const application& app, const trace& log) {
    using enum event_kind;
    const bool has_messages = std::ranges::any_of(
        log.events(), [&](const auto& it) { return it.kind == send && !is_for_runtime(app, it); });
    std::set<std::string> timers;
    for (const traced_event& each : log.events()) {
        timeline_event& event = run[each.id.value];
        const bool is_local = each.source.valid() && each.source.node == each.destination.node;
        event.minor = is_one_of(each.kind, local, spawn, exit, arrive) ||
                      (has_messages && is_for_runtime(app, each)) ||
                      (is_local && is_one_of(each.kind, deliver, drop)) ||
                      (each.kind == fire &&
                       (each.type == nullptr || !timers.insert(event.sentence()).second));
        if (!event.minor && event.cause != 0 && is_one_of(run[event.cause].kind, deliver, fire))
            run[event.cause].minor = false;
        if (event.number == 1 || run[event.number - 1].kind != fault) continue;
        timeline_event& announcement = run[event.number - 1];
        const auto announces = [&](event_kind kind) {
            return announcement.reason == to_text(kind) && announcement.subject == event.column;
        };
        // A restart of a running node begins with a crash.
        if (announces(each.kind) || (each.kind == crash && announces(restart)))
            announcement.minor = true;
    }
}

/// Finds the restarts that follow their crash without delay.
void join_restarts(timeline& run) {
    std::map<std::size_t, std::size_t> last_crash;  // by column
    for (timeline_event& event : run.events) {
        if (event.kind == event_kind::crash) last_crash[event.column] = event.number;
        if (event.kind != event_kind::restart || !last_crash.contains(event.column)) continue;
        timeline_event& crash = run[last_crash.extract(event.column).mapped()];
        if (crash.at != event.at) continue;
        crash.restarts_at_once = true;
        event.clause = crash.text + " and restarts";
    }
}

void add_arrows(timeline& run) {
    using enum event_kind;
    std::map<std::size_t, std::string_view> next_arrow;  // by send event
    for (timeline_event& event : run.events) {
        if (event.kind == invoke || event.kind == respond) {
            event.arrow = "call";
            event.origin = event.number;
            event.from = event.column - (event.kind == invoke ? 1 : 0);
            event.to = event.column - (event.kind == invoke ? 0 : 1);
        }
        if (event.kind == delay) next_arrow[event.cause] = "late";
        if (event.kind == rewrite) next_arrow[event.cause] = "altered";
        if (!is_one_of(event.kind, deliver, drop) || event.cause == 0 ||
            run[event.cause].column == event.column)
            continue;
        std::string_view& arrow = next_arrow.try_emplace(event.cause, "message").first->second;
        event.arrow = event.kind == drop ? "lost" : arrow;
        event.origin = event.cause;
        if (event.kind == deliver && arrow != "message")
            event.text += " (" + std::string(arrow) + ")";
        event.from = run[event.cause].column;
        event.to = event.column;
        if (event.kind == deliver && run[event.cause].kind == send) arrow = "copy";
    }
}

/// Returns the last event before the settle phase, which lifts partitions without an event.
std::size_t end_of_steps(const timeline& run, const application& app, const schedule& input,
                         const outcome& result) {
    if (result.step_starts.empty() && result.history.empty()) return run.events.size();
    std::size_t last = 1;
    duration waits{0};
    for (std::size_t index = 0; index < std::min(result.step_starts.size(), input.steps.size());
         ++index) {
        const auto* const wait = std::get_if<wait_step>(&input.steps[index]);
        waits = wait != nullptr ? waits + wait->duration : duration{0};
        if (wait == nullptr || waits == wait->duration)
            last = result.step_starts[index] + (wait == nullptr ? 1 : 0);
    }
    last = std::clamp<std::size_t>(last, 1, run.events.size());
    const time_point start = run[last].at;
    while (last < run.events.size() && run[last + 1].at - start < waits) ++last;
    for (const operation& each : result.history) {
        if (!app.epilogue || each.step < input.steps.size())
            last = std::max(last, run.positions.at(each.responded_position));
    }
    return last;
}

/// Returns the columns after which `{ n1 } { n2 n3 }` has a border.
std::vector<std::size_t> borders_of(const timeline& run, const std::string& groups) {
    const std::vector<std::string> words = words_in(groups);
    std::vector<std::size_t> borders;
    std::ptrdiff_t previous_group = 0;
    std::size_t previous = 0;
    for (std::size_t column = 0; column < run.columns.size(); ++column) {
        const auto word = std::ranges::find(words, run.columns[column].name);
        if (word == words.end()) continue;
        const auto group = std::count(words.begin(), word, "{");
        if (previous_group != 0 && group != previous_group) borders.push_back(previous);
        previous_group = group;
        previous = column;
    }
    return borders;
}

void add_spans(timeline& run, std::size_t steps_end) {
    using enum event_kind;
    std::multimap<std::string, std::size_t>
        open;  // span indexes, by the node or step that ends them
    for (const timeline_event& event : run.events) {
        const auto begin = [&](const std::string& key, std::string_view kind, std::size_t column) {
            const bool settles = event.kind == fault && event.number <= steps_end;
            open.emplace(key, run.spans.size());
            run.spans.push_back({.kind = kind,
                                 .column = column,
                                 .first = event.number,
                                 .last = settles ? steps_end : run.events.size() + 1});
        };
        if (event.kind != fault && !is_node_fault(event.kind)) continue;
        const std::string& key = event.kind == fault ? event.text : run.columns[event.column].name;
        const bool heals = event.reason == "heal" || event.reason.starts_with("resolve_all");
        // Of several equal partitions, only the latest ends.
        const auto latest = open.upper_bound(key);
        const std::size_t first =
            open.contains(key) ? run.spans[std::prev(latest)->second].first : 0;
        std::erase_if(open, [&](const auto& entry) {
            timeline_span& span = run.spans[entry.second];
            const bool ends =
                (entry.first == key && (event.kind != fault || span.first == first)) ||
                (heals && span.kind == "partition");
            if (ends) span.last = std::min(span.last, event.number);
            return ends;
        });
        if (event.kind == crash) begin(key, "down", event.column);
        if (event.kind == pause) begin(key, "paused", event.column);
        if (event.reason != "partition" && event.reason != "one_way") continue;
        for (const std::size_t column : borders_of(run, key))
            begin("fault end" + key.substr(key.find(' ')), "partition", column);
    }
}

/// Turns the notes of a printed history into calls and responses. Returns false if there is none.
bool add_printed_operations(timeline& run, const trace& log) {
    std::vector<std::size_t> lines{0};  // the event of each line
    for (const traced_event& each : log.events()) {
        if (each.kind != event_kind::note) continue;
        if (each.type->hash == message_type_of<history_line>.hash) lines.push_back(each.id.value);
        if (each.type->hash == message_type_of<history_check>.hash) run[each.id.value].minor = true;
    }
    if (lines.size() > 1) run.operations = printed_history(log).value_or(client_history{});
    // The records of an array on one line have consecutive line numbers; use the last event.
    const auto event_of = [&](std::size_t line) { return lines[std::min(line, lines.size() - 1)]; };
    for (const client_operation& each : run.operations) {
        run.operation_ends.push_back({event_of(each.line), event_of(each.response_line)});
        const auto label = [&](std::size_t line, const char* verb, const std::string& text) {
            timeline_event& event = run[event_of(line)];
            event.text =
                run.columns[event.column].name + verb + " (line " + std::to_string(line) + "):";
            event.content = legible(masked_output(text));
            event.clause.clear();
        };
        label(each.line, " calls", request_text(each));
        if (each.response_line != 0) label(each.response_line, " returns", to_text(each));
    }
    return !run.operations.empty();
}

void add_operations(timeline& run, const outcome& result) {
    const bool is_printed = add_printed_operations(run, result.trace);
    if (!is_printed) run.operations = clients_of(result.history);
    for (const operation& each : result.history) {
        const std::size_t response = run.positions.at(each.responded_position);
        if (response != 0) run[response].content = "for " + legible(to_text(each.command));
        if (!is_printed)
            run.operation_ends.push_back({run.positions.at(each.invoked_position), response});
    }
}

void add_lines(timeline& run, const outcome& result, std::map<node_id, std::size_t>& columns) {
    const std::span<const traced_event> events = result.trace.events();
    const bool has_history = printed_history(result.trace).has_value();
    for (const printed_line& each : result.printed) {
        const auto note = each.events_before < events.size()
                              ? note_in<history_line>(result.trace, events[each.events_before])
                              : std::nullopt;
        if (!has_history || !note || note->line != each.text)
            run.lines.push_back({each.events_before, each.at, columns[each.node],
                                 legible(masked_output(each.text))});
    }
}

/// Removes `name: ` inside at least `depth_min` braces. Keeps strings, and keys such as `n1`.
std::string without_field_names(std::string_view message, int depth_min) {
    std::string text;
    int depth = 0;
    bool in_string = false;
    for (std::size_t index = 0; index < message.size(); ++index) {
        const char byte = message[index];
        if (byte == '"') in_string = !in_string;
        if (!in_string) depth += (byte == '{' ? 1 : 0) - (byte == '}' ? 1 : 0);
        if (!in_string && depth >= depth_min && message.substr(index, 2) == ": " &&
            text.back() >= 'a' && text.back() <= 'z') {
            text.resize(text.find_last_of("{ ") + 1);
            ++index;
            continue;
        }
        text += byte;
        if (byte == '\\') text += message.substr(++index, 1);
    }
    return text;
}

}  // namespace

timeline timeline_of(const application& app, const schedule& input, const outcome& result) {
    using enum event_kind;
    const trace& log = result.trace;
    timeline run;
    std::map<node_id, std::size_t> columns = add_columns(run, app, input, result);
    run.events.reserve(log.events().size());
    for (const traced_event& each : log.events()) {
        const bool is_lost = each.kind == drop && columns.contains(each.destination.node);
        run.events.push_back({.number = each.id.value,
                              .kind = each.kind,
                              .at = each.at,
                              .cause = each.cause.value < each.id.value ? each.cause.value : 0,
                              .column = columns[is_lost ? each.destination.node : each.node],
                              .text = legible(text_of(app, each, masked_words(log, each))),
                              .content = legible(masked_message(log, each)),
                              .fault = is_disturbance(each.kind)});
        timeline_event& event = run.events.back();
        if (each.kind == fault) event.reason = log.reason(each);
        // The text of a disk event is its label, which begins with the verb.
        if (each.kind == disk) event.reason = log.text(each).substr(0, log.text(each).find(' '));
        if (columns.contains(each.subject)) event.subject = columns[each.subject];
        event.clause = legible(each.kind == note
                                   ? note_text(app.told, log, each, app.host_names)
                                   : clause_of(app, each, masked_words(log, each), event.content));
        if (each.kind == note && !event.clause.empty()) event.text = event.clause + ":";
        if (each.kind == fault && detail::system_of(app).wording.describes_processes)
            describe_program_fault(run, event);
        if (each.kind == invoke || each.kind == respond) run.positions.push_back(each.id.value);
    }
    mark_minor(run, app, log);
    add_operations(run, result);
    join_restarts(run);
    add_arrows(run);
    if (app.read_requests) describe_requests(run, app, result);
    add_lines(run, result, columns);
    if (!run.events.empty()) add_spans(run, end_of_steps(run, app, input, result));
    return run;
}

citation cited_operations(const timeline& run, const outcome& result) {
    const citation& original = result.citation;
    std::map<std::uint64_t, std::uint64_t> indices;
    for (std::size_t index = 0; index < run.operations.size(); ++index)
        indices.emplace(original.by_line ? run.operations[index].line : index, index);
    citation cited;
    for (const std::uint64_t each : original.operations) {
        if (indices.contains(each)) cited.operations.push_back(indices[each]);
    }
    for (const auto& [first, second] : original.edges) {
        if (indices.contains(first) && indices.contains(second))
            cited.edges.emplace_back(indices[first], indices[second]);
    }
    return cited;
}

std::string request_text(client_operation request) {
    request.outcome = response_kind::fail;
    const std::string text = to_text(request);
    return text.substr(0, text.rfind(" : "));
}

std::string clipped(std::string text, std::size_t bytes_max) {
    if (text.size() <= bytes_max) return text;
    std::size_t end = bytes_max - 3;
    while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
    return text.substr(0, end) + "...";
}

std::string in_prose(const timeline_event& event, std::size_t bytes_max) {
    return event.clause.empty() ? abridged(event, bytes_max) : clipped(event.clause, bytes_max);
}

std::string abridged(const timeline_event& event, std::size_t bytes_max) {
    std::string text = event.sentence();
    for (int depth = 3; depth > 0 && text.size() > bytes_max; --depth)
        text = event.text + " " + without_field_names(event.content, depth);
    return clipped(text, bytes_max);
}

}  // namespace partita::engine
