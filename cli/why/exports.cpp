#include <cli/why/exports.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <sstream>

#include <cli/why/pictures.hpp>
#include <engine/explaining/disks/call_text.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/checkers/history_codec.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/utf8.hpp>

namespace partita::cli {
namespace {

/// Wraps prose, and clips words that are longer than a line.
std::string paragraph(const std::string& text) {
    std::string fitted;
    std::istringstream words(text);
    for (std::string word; std::getline(words, word, ' ');) fitted += clipped(word, 80) + " ";
    return wrapped(fitted.substr(0, fitted.size() - 1), 0);
}

std::string why_text(const diagnosis& why) {
    std::string text = paragraph(why.headline);
    if (!why.because.empty()) text += paragraph("Because: " + why.because);
    for (const std::string& each : paragraphs_of(why)) text += "\n" + paragraph(each);
    for (const thread_lanes& each : why.threads)
        text += "\nThreads of " + each.node + " and their system calls (! stall):\n" +
                format_lanes(each, 80);
    if (why.story) {
        return text + "\n" + why.story->heading + ":\n" + format_story(why.run, *why.story, 80) +
               "\nreplay: " + why.replay;
    }
    if (!why.chain.empty())
        text += "\nEvents that lead to it (! fault, > matches the violation):\n";
    for (const std::size_t number : why.chain) {
        const timeline_event& event = why.run[number];
        std::string line = event.named ? "> " : event.fault ? "! " : "  ";
        line += padded(std::to_string(number), std::to_string(why.chain.back()).size() + 1);
        // The other clauses are longer than the sentences.
        const bool has_words = event.kind == event_kind::note || event.kind == event_kind::restart;
        text += line + (has_words ? in_prose : abridged)(event, 80 - line.size()) + "\n";
    }
    return text + "\nreplay: " + why.replay;
}

struct neighbour_report {
    const neighbour_run& neighbour;
    std::string without = neighbour.line;
    partita::verdict verdict = neighbour.verdict;
    std::string text = neighbour.text;
    const partita::schedule& schedule = neighbour.schedule;
};
PARTITA_PARTIAL_MESSAGE(neighbour_report, without, verdict, text, schedule)

struct chain_report {
    std::size_t event;
    const diagnosis& why;
    const disk_events& disks;
    std::string text = why.run[event].sentence();
    std::optional<std::uint32_t> connection =
        only_if(why.run[event].connection != 0, why.run[event].connection);
    flattened<disk_call_report> call = disks.report_of(why.result.trace.events()[event - 1]);
};
PARTITA_PARTIAL_MESSAGE(chain_report, event, text, connection, call)

struct disk_report {
    const diagnosis& why;
};
std::string to_json(const disk_report& report) {
    return disk_story_json(report.why.disks, report.why.subject.app.host_names);
}

struct line_report {
    std::size_t index;
    const timeline& run;
    std::size_t after_event = run.lines[index].events_before;
    std::string node = run.columns[run.lines[index].column].name;
    std::string text = run.lines[index].text;
};
PARTITA_PARTIAL_MESSAGE(line_report, after_event, node, text)

struct why_report : outcome_fields {
    const diagnosis& why;
    std::vector<neighbour_report> neighbours = reports_on<neighbour_report>(why.neighbours);
    disk_events events{why.result.trace, why.disks.log};
    std::vector<chain_report> chain = reports_on<chain_report>(why.chain, why, events);
    std::vector<std::string> notices = why.subject.notices;
    std::optional<std::vector<thread_lanes>> threads = only_if(!why.threads.empty(), why.threads);
    std::optional<std::vector<line_report>> printed =
        why.story ? std::optional(reports_on<line_report>(why.story->lines, why.run))
                  : std::nullopt;
    std::optional<std::vector<story_clue>> clues =
        why.story ? std::optional(why.story->clues) : std::nullopt;
    std::vector<std::string> findings = paragraphs_of(why);
    std::optional<disk_report> disk = only_if(why.disks.log.has_value(), disk_report{why});
    power_loss_role role = why.disks.power_loss.role;
    std::optional<bool> needs_power_loss =
        only_if(role == power_loss_role::needed || role == power_loss_role::kill_suffices,
                role == power_loss_role::needed);
};
PARTITA_PARTIAL_MESSAGE(why_report, application, verdict, violation, schedule, neighbours, chain,
                        notices, threads, printed, clues, findings, disk, needs_power_loss)

std::string why_json(const diagnosis& why) {
    return as_json(why_report{{why.subject.schedule, why.result}, why}) + "\n";
}

std::string sequence_diagram(const timeline& run, const std::vector<std::size_t>& numbers) {
    std::ostringstream out;
    out << "sequenceDiagram\n";
    for (std::size_t column = 0; column < run.active_columns; ++column)
        out << "  participant p" << column << " as " << with_entities(run.columns[column].name, "#")
            << "\n";
    for (const std::size_t number : numbers) {
        const timeline_event& event = run[number];
        timeline_event label = event;
        if (event.kind == event_kind::fault) {
            out << "  Note over p0,p" << run.active_columns - 1;
        } else if (event.arrow.empty()) {
            out << "  Note over p" << event.column;
        } else {
            const bool usual = event.arrow == "message" || event.arrow == "call";
            out << "  p" << event.from
                << (event.arrow == "lost" ? "-x"
                    : usual               ? "->>"
                                          : "-->>")
                << "p" << event.to;
            if (event.arrow != "call") label.text = usual ? "" : event.arrow;
        }
        label.text = std::to_string(number) + (label.text.empty() ? "" : " ") + label.text;
        out << ": " << with_entities(abridged(label, 60), "#") << "\n";
    }
    return out.str();
}

std::string why_mermaid(const diagnosis& why) {
    std::vector<std::size_t> numbers;
    for (const timeline_event& each : why.run.events) {
        if (is_drawn(why, each) && each.kind != event_kind::send) numbers.push_back(each.number);
    }
    return sequence_diagram(why.run, numbers);
}

/// Faults have a track of their own, after those of the columns.
std::size_t track_of(const timeline& run, const timeline_event& event) {
    return event.kind == event_kind::fault ? run.columns.size() : event.column;
}

std::string track_name(const timeline& run, std::size_t track) {
    return track < run.columns.size() ? run.columns[track].name : "faults";
}

/// Handlers take no virtual time, so each event gets a microsecond of its own.
std::string why_perfetto(const diagnosis& why) {
    const timeline& run = why.run;
    std::vector<std::string> records;
    std::vector<std::int64_t> starts_us{-1};
    const auto record = [&](std::string_view phase, const timeline_event& event,
                            const std::string& name) {
        json_object object;
        object.text("ph", phase).text("name", name).text("cat", "partita").number("pid", 1);
        object.number("tid", track_of(run, event) + 2).signed_number("ts", starts_us[event.number]);
        return object;
    };
    std::vector<bool> has_name(run.columns.size() + 1);
    for (const timeline_event& each : run.events) {
        const std::int64_t time_us = each.at.time_since_epoch().count() / 1'000;
        starts_us.push_back(std::max(starts_us.back() + 1, time_us));
        if (const std::size_t track = track_of(run, each); !has_name[track]) {
            const std::string name = json_object().text("name", track_name(run, track)).done();
            records.push_back(record("M", each, "thread_name").raw("args", name).done());
            has_name[track] = true;
        }
        const std::string details =
            json_object().number("event", each.number).text("text", each.sentence()).done();
        records.push_back(
            record("X", each, abridged(each, 60)).number("dur", 1).raw("args", details).done());
        if (each.kind != event_kind::deliver || each.origin == 0) continue;
        records.push_back(
            record("s", run[each.origin], "message").number("id", each.number).done());
        records.push_back(
            record("f", each, "message").number("id", each.number).text("bp", "e").done());
    }
    return "{\"traceEvents\":[\n" + joined(records, ",\n") + "\n]}\n";
}

std::string why_shiviz(const diagnosis& why) {
    using vector_clock = std::map<std::string, std::size_t>;
    std::map<std::string, vector_clock> clocks;
    std::map<std::size_t, vector_clock> origins;
    for (const timeline_event& each : why.run.events) origins.try_emplace(each.origin);
    std::ostringstream out;
    out << "(?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)\n\n";
    for (const timeline_event& each : why.run.events) {
        const std::string host = track_name(why.run, track_of(why.run, each));
        vector_clock& clock = clocks[host];
        for (const auto& [other, count] : origins[each.kind == event_kind::drop ? 0 : each.origin])
            clock[other] = std::max(clock[other], count);
        ++clock[host];
        if (origins.contains(each.number)) origins[each.number] = clock;
        out << host << " " << as_json(clock) << "\n" << each.sentence() << "\n";
    }
    return out.str();
}

std::string edn_of(const history_value& value) {
    if (value.list() != nullptr) return "[" + joined_names(*value.list(), edn_of, " ") + "]";
    if (value.nothing()) return "nil";
    const std::string words = value.text() != nullptr ? *value.text() : to_text(value);
    const std::string safe = masked_output(words);
    if (value.text() == nullptr && safe == words) return words;
    // EDN is UTF-8. Replacing other bytes would make different values equal.
    return json_quoted(is_utf8(safe) ? safe : legible(safe));
}

/// Converts a command such as `txn r 0 append 1 2`, and its JSON result, to Jepsen's lists.
void group_micro_operations(client_operation& call) {
    if (call.function != "txn" || call.command.empty()) return;
    history_values words =
        call.argument.list() ? *call.argument.list() : history_values{call.argument};
    words.insert(words.begin(), std::exchange(call.key, {}));
    history_values steps;
    for (std::size_t index = 0; index + 1 < words.size(); index += 2) {
        history_values step{words[index], words[index + 1], {}};
        if (words[index] != history_value{"r"} && index + 2 < words.size())
            step[2] = words[++index + 1];
        steps.push_back({step});
    }
    call.argument = {steps};
    if (call.result.text() == nullptr) return;
    const auto parsed = parse_history(
        R"({"process":0,"type":"invoke","f":"any","value":)" + *call.result.text() + "}", "");
    if (parsed && parsed->size() == 1) call.result = parsed->front().argument;
}

/// The export of an application that has no conversion of its own.
jepsen_operation plain_operation(const client_operation& client) {
    return {.process = client.process,
            .function = as_identifier(client.function, '-'),
            .argument = edn_of(client.argument),
            .result = edn_of(client.result.nothing() ? client.argument : client.result)};
}

std::string why_edn(const diagnosis& why) {
    const auto& convert = why.subject.app.for_jepsen;
    const auto converted = convert ? convert(why.result.history) : std::vector<jepsen_operation>{};
    std::multimap<std::uint64_t, std::string> lines;  // by position
    for (std::size_t index = 0; index < why.run.operations.size(); ++index) {
        client_operation client = why.run.operations[index];
        group_micro_operations(client);
        const jepsen_operation entry = convert ? converted.at(index) : plain_operation(client);
        const bool is_printed = client.command.empty();  // its events may share a line
        const auto add = [&](std::size_t event, std::uint64_t position, std::string_view type,
                             const std::string& value) {
            if (event == 0) return;
            std::ostringstream out;
            if (!is_printed) out << ":time " << as_json(why.run[event].at) << ", ";
            out << ":process " << entry.process << ", :type :" << type
                << ", :f :" << entry.function;
            if (!convert && !client.key.nothing()) out << ", :key " << edn_of(client.key);
            out << ", :value " << value << (entry.is_final ? ", :final? true" : "")
                << (entry.is_keyed ? ", :keyed? true" : "");
            lines.emplace(is_printed ? position : event, out.str());
        };
        const auto [invocation, response] = why.run.operation_ends[index];
        add(invocation, client.invoked, "invoke", entry.argument);
        if (client.outcome == response_kind::unknown) {
            add(response, client.invoked, "info", entry.argument);
        } else if (client.outcome == response_kind::fail) {
            add(response, client.responded, "fail", entry.argument);
        } else {
            add(response != 0 ? response : invocation, client.responded, "ok", entry.result);
        }
    }
    std::string text;
    std::size_t index = 0;
    for (const auto& [position, line] : lines)
        text += "{:index " + std::to_string(index++) + ", " + line + "}\n";
    return text;
}

}  // namespace

std::span<const why_format> why_formats() {
    static constexpr std::array formats{
        why_format{"text", "", why_text},
        why_format{"json", "", why_json},
        why_format{"markdown", "", why_markdown},
        why_format{"svg", "why.svg", diagram_svg},
        why_format{"history-svg", "history.svg", history_svg, false},
        why_format{"mermaid", "why.mmd", why_mermaid},
        why_format{"perfetto", "perfetto.json", why_perfetto, false},
        why_format{"shiviz", "shiviz.log", why_shiviz, false},
        why_format{"edn", "history.edn", why_edn, false}};
    return formats;
}

std::string finished_export(const why_format& format, const diagnosis& why) {
    // with_entities() has masked each text of a picture.
    return format.file.ends_with(".svg") ? format.write(why) : masked(format.write(why));
}

std::string why_markdown(const diagnosis& why) {
    std::string text = "### " + with_entities(why.headline) + "\n\n";
    // In an indented block, nothing is markup.
    std::string block = why_text(why).substr(paragraph(why.headline).size());
    std::istringstream lines(block);
    for (std::string line; std::getline(lines, line);) text += "    " + legible(line) + "\n";
    if (why.chain.empty()) return text + "\n";
    return text + "\n```mermaid\n" + sequence_diagram(why.run, why.chain) + "```\n\n";
}

}  // namespace partita::cli
