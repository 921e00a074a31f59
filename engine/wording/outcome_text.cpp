#include <engine/wording/outcome_text.hpp>

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <numeric>
#include <utility>

#include <partita/runtime/node_events.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/printed_history.hpp>

#include <engine/wording/failure.hpp>
#include <partita/schedules/excuse_rules.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/requests.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::engine {
namespace {

constexpr std::string_view all_faults_end = "fault resolve_all";

/// The event that decided the verdict.
std::uint64_t decisive_event(const outcome& outcome) {
    std::uint64_t position = 0;
    for (const traced_event& each : outcome.trace.events()) {
        const bool counts = each.kind == event_kind::invoke || each.kind == event_kind::respond;
        if (counts && ++position == outcome.decided) return each.id.value;
    }
    return UINT64_MAX;
}

/// Lists the sites that differ from `label` only in the ordinal, or else in one word.
std::string near_sites(const std::string& label, const label_list& sites, const name_map& hosts) {
    constexpr std::size_t shown_max = 4;
    const std::vector<std::string> wanted = words_in(site_parts(label).stem());
    std::array<std::map<std::string, std::string>, 2> last;  // of each stem, by words that differ
    for (const std::string_view site : sites) {
        const std::string stem(site_parts(site).stem());
        const std::vector<std::string> words = words_in(stem);
        if (words.size() != wanted.size()) continue;
        const int same = std::inner_product(words.begin(), words.end(), wanted.begin(), 0,
                                            std::plus{}, std::equal_to{});
        const std::size_t others = words.size() - static_cast<std::size_t>(same);
        if (others < last.size()) last[others][stem] = site.substr(stem.size());
    }
    std::string text;
    std::size_t shown = 0;
    for (const auto& [stem, ordinal] : last[0].empty() ? last[1] : last[0]) {
        if (shown++ == shown_max) return text + ", ...";
        const deviation named = with_host_names(hosts, deviation{"", site_label(stem + " #1"), {}});
        text += (text.empty() ? "; similar sites: " : ", ") +
                std::string(named.site.parts().stem()) + (ordinal == " #1" ? "" : " #1 to") +
                ordinal;
    }
    return text;
}

std::string format_unmet(const outcome& outcome, const schedule& input, const name_map& hosts) {
    std::string lines;
    for (std::size_t index = 0; index < outcome.met.size() && index < input.deviations.size();
         ++index) {
        if (outcome.met[index]) continue;
        const deviation& unmet = input.deviations[index];
        // The site may exist but not admit the deviation, such as a write that was synced.
        const bool was_there = outcome.sites.contains(unmet.site.text());
        lines += wrapped("not met: " + to_text(with_host_names(hosts, unmet)) +
                         (was_there ? "" : near_sites(unmet.site.text(), outcome.sites, hosts)));
    }
    return lines;
}

/// An actor that monitors nodes receives all of these and may ignore some.
bool is_monitor_notification(const message_type& type) {
    return type == message_type_of<node_up> || type == message_type_of<node_down> ||
           type == message_type_of<member_joined> || type == message_type_of<member_left>;
}

bool is_not_accepted(const trace& trace, const traced_event& event) {
    return event.kind == event_kind::drop && event.type != nullptr &&
           is_refusal(*event.type, event.destination, trace.text(event));
}

std::string why_not_accepted(const trace& trace, const traced_event& lost) {
    if (trace.text(lost) != "no such actor") return "not in `accepts`";
    for (const traced_event& each : trace.events()) {
        const std::string_view name = trace.text(each);
        if (each.kind == event_kind::spawn &&
            actor_id::named(lost.destination.node, name) == lost.destination)
            return "no actor '" + std::string(name) + "'";
    }
    return "no actor of that name";
}

std::string format_refusals(const trace& trace) {
    const auto lost = [&](const traced_event& each) { return is_not_accepted(trace, each); };
    const auto count = std::ranges::count_if(trace.events(), lost);
    if (count == 0) return "";
    const traced_event& first = *std::ranges::find_if(trace.events(), lost);
    return counted(static_cast<std::uint64_t>(count), "message") + (count == 1 ? " was" : " were") +
           " not accepted: " + message_label(first) + " (" + why_not_accepted(trace, first) +
           (count == 1 ? ")\n" : "), ...\n");
}

std::string format_operation(const application& app, const operation& one) {
    // Its response means only that the client has it, and would be taken for the outcome.
    const command_definition* const definition = app.find_command(one.command.name);
    if (definition != nullptr && definition->effect == command_effect::launch &&
        one.response.kind == response_kind::ok)
        return to_text(one.command) + "  (" + format_ms(one.invoked.time_since_epoch()) + ")\n";
    return to_text(one.command) + " : " + masked_output(to_text(one.response)) + "  (" +
           format_ms(one.invoked.time_since_epoch()) + " to " +
           format_ms(one.responded.time_since_epoch()) + ")\n";
}

}  // namespace

std::string format_ms(duration time) {
    const std::string fraction = std::to_string(1'000 + time.count() / 1'000 % 1'000).substr(1);
    return std::to_string(time.count() / 1'000'000) + "." + fraction + " ms";
}

std::string format_history(const application& app, const outcome& result) {
    std::string text;
    bool has_open_fault = false;
    auto next = result.history.begin();
    for (const traced_event& each : result.trace.events()) {
        if (app.told.empty()) break;  // print only the commands
        if (each.kind == event_kind::invoke && next != result.history.end())
            text += format_operation(app, *next++);
        std::string line;
        if (each.kind == event_kind::fault) {
            const std::string_view words = result.trace.text(each);
            const bool is_end = words == all_faults_end;
            // The note of a stall says the same, with its line of the source.
            if (words.starts_with("stall ")) continue;
            // A trial of programs ends its faults before each of its last phases.
            if (std::exchange(has_open_fault, !is_end) || !is_end) line = fault_text(app, words);
        }
        if (each.kind == event_kind::note)
            line = note_text(app.told, result.trace, each, app.host_names);
        if (!line.empty())
            text += legible(line) + "  (" + format_ms(each.at.time_since_epoch()) + ")\n";
    }
    for (; next != result.history.end(); ++next) text += format_operation(app, *next);
    return text;
}

bool is_refusal(const message_type& type, const actor_id& destination, std::string_view reason) {
    if (is_monitor_notification(type)) return false;
    return reason == "not accepted by the actor" ||
           (reason == "no such actor" && destination.is_named());
}

std::string format_verdict(verdict value, const std::optional<violation>& problem) {
    std::string text = "verdict: " + std::string(to_text(value)) + "\n";
    if (!problem) return text;
    return text + "property: " + legible(problem->property) + "\nkind: " + legible(problem->kind) +
           "\n" + wrapped("because: " + problem->explanation);
}

void refuse_bad_input(const trial_report& report) {
    if (report.verdict == verdict::inconclusive &&
        has_kind(report, violation_kind::bad_argument, violation_kind::bad_output))
        throw failure(report.violation.value().explanation);
}

keyed<keyed<std::uint64_t>> keyed_operations(const std::vector<function_outcomes>& counts) {
    keyed<keyed<std::uint64_t>> functions;
    for (const auto& [function, ok, failed, unknown] : counts)
        functions.push_back({function, {{"ok", ok}, {"failed", failed}, {"unknown", unknown}}});
    return functions;
}

std::optional<keyed<keyed<std::uint64_t>>> operations_in(const trace& events) {
    const std::vector<function_outcomes> counts = printed_operations(events);
    return only_if(!counts.empty(), keyed_operations(counts));
}

std::vector<std::string> operation_lines(const keyed<keyed<std::uint64_t>>& functions) {
    std::vector<std::string> lines;
    for (const auto& [function, outcomes] : functions) {
        lines.push_back(function + " " + joined_names(outcomes, [](const auto& it) {
                            return grouped(it.second) + " " + it.first;
                        }));
    }
    return lines;
}

namespace {

constexpr std::string_view excuse_indent = "           ";  // that of fields()

/// The lines below the sentence.
std::string excuse_details(const excuse_report& report) {
    constexpr std::size_t shown_max = 20;
    std::string text;
    const auto add = [&](const std::string& line) { text.append(excuse_indent).append(line); };
    if (report.replay) add("replay: " + *report.replay);
    if (!report.messages) return text;
    const std::span<const std::string> messages = *report.messages;
    for (const std::string& each : messages.first(std::min(messages.size(), shown_max)))
        add("message: " + legible(each) + "\n");
    if (messages.size() > shown_max) add("and other messages, which --json has\n");
    return text;
}

/// Two commands grant the excuse `baseline`, each with its own option, which is the subject.
std::string option_of(const excused_trials& entry) {
    for (const std::string each : {"base", "baseline"}) {
        if (entry.id == excuse::baseline && entry.subjects == std::vector{each})
            return "leave out --" + each;
    }
    return option_against(entry.id);
}

}  // namespace

std::vector<excuse_report> excuse_reports(const excuse_counts& counts) {
    std::vector<excuse_report> reports;
    for (const excused_trials& each : counts.entries) {
        if (is_skipped_check(each.id)) continue;
        std::vector<std::string> messages = each.subjects;
        for (std::string& message : messages) message = masked_output(message);
        reports.push_back({.name = to_text(each.id),
                           .sentence = sentence_of(each),
                           .trials = each.trials,
                           .option = option_of(each),
                           .messages = only_if(each.id == excuse::test_failure, messages)});
    }
    return reports;
}

std::optional<std::vector<excuse_report>> excuses_in(const trial_report& report) {
    excuse_counts counts;
    counts.add_trial(report.excuses, {});
    std::vector<excuse_report> reports = excuse_reports(counts);
    return only_if(!reports.empty(), reports);
}

std::string format_excuses(const std::vector<excuse_report>& all, bool has_counts) {
    using rule_text = std::pair<std::string_view, std::string>;
    std::vector<rule_text> rules;
    std::vector<std::string> help;
    for (const excuse_report& each : all) {
        const excuse id = parse_excuse(each.name).value();
        const std::string count = has_counts ? " in " + counted(each.trials, "trial") : "";
        // The line is not wrapped, so that it can be searched for and its option copied.
        const std::string line = legible(each.sentence) + count + " (" + each.option + ")";
        if (is_routine_help(id)) {
            help.push_back(line);
            continue;
        }
        auto rule = std::ranges::find(rules, rule_name_of(id), &rule_text::first);
        if (rule == rules.end()) rule = rules.emplace(rule, rule_name_of(id), "");
        rule->second += padded(rule->second.empty() ? "excused" : "", excuse_indent.size()) + line +
                        "\n" + excuse_details(each);
    }
    return joined_names(rules, &rule_text::second, "") +
           (help.empty() ? "" : padded("helped", excuse_indent.size()) + joined(help, "; ") + "\n");
}

std::string format_trial(const application& app, const outcome& result, const schedule& input,
                         const std::string& details, std::size_t processes) {
    const std::string footer = processes == 0
                                   ? "virtual time, trace hash " + to_hex(result.trace_hash)
                                   : "real time, " + std::to_string(processes) +
                                         (processes == 1 ? " process" : " processes");
    std::string operations;
    for (const std::string& each :
         operation_lines(keyed_operations(printed_operations(result.trace))))
        operations += wrapped("operations: " + each);
    excuse_counts excuses;
    excuses.add_trial(result.excuses, {});
    return format_verdict(result.verdict, result.violation) + details +
           legible_lines(format_refusals(result.trace) + format_history(app, result)) + operations +
           format_unmet(result, input, app.host_names) +
           format_excuses(excuse_reports(excuses), false) +
           fields("not tried", skipped_checks_in(excuses)) +
           std::to_string(result.counters.events) + " events in " +
           format_ms(result.counters.virtual_time) + " of " + footer + "\n" +
           format_uncontrolled(app, input);
}

std::string indented(const schedule& input) {
    std::string text = "    ";
    for (const char character : to_text(with_host_names({}, input))) {
        text += character;
        if (character == '\n') text += "    ";
    }
    text.resize(text.find_last_not_of(' ') + 1);
    return text;
}

std::string document_for(const std::string& program, const schedule& whole,
                         const std::optional<std::string>& property, const std::string& flag) {
    std::vector<std::string> words{program, "run", "-", flag};
    if (property) words.insert(words.end(), {"--property", *property});
    return legible_command(words) + " <<'.'\n" + to_text(whole) + ".\n";
}

std::string format_first_inconclusive(const std::optional<violation>& reason) {
    const std::string label = "the first inconclusive trial: ";
    if (!reason) return label + "no reason given\n";
    // The explanation of a bound begins with its kind.
    if (reason->explanation.starts_with(reason->kind)) return wrapped(label + reason->explanation);
    return wrapped(label + reason->kind + ": " + reason->explanation);
}

std::string indented(const application& app, const schedule& input) {
    return indented(with_host_names(app.host_names, input));
}

std::string fault_text(const application& app, std::string_view text) {
    constexpr std::string_view power_cycle = "restart ";
    if (app.host_names.empty()) return std::string(text);
    if (text == all_faults_end) return "all faults end";
    // This word says little outside of a schedule.
    if (const std::vector<std::string> words = words_in(text);
        words.size() == 2 && words[0] == "override")
        return "an error replaces the reply of " + with_names(words[1], app.host_names);
    if (!text.starts_with(power_cycle)) return with_names(text, app.host_names);
    return "crash " + with_names(text.substr(power_cycle.size()), app.host_names) + " and restart";
}

std::vector<std::string> unmet_deviations(const outcome& result, const schedule& input) {
    std::vector<std::string> lines;
    for (std::size_t index = 0; index < result.met.size(); ++index) {
        if (!result.met[index])
            lines.push_back(to_text(with_host_names({}, input.deviations.at(index))));
    }
    return lines;
}

std::optional<std::string> uncontrolled_in(const application& app) {
    return only_if(!app.uncontrolled.empty(), app.uncontrolled);
}

std::optional<std::vector<std::string>> remarks_in(const application& app) {
    return only_if(!app.remarks.empty(), app.remarks);
}

bool shows_uncontrolled(const application& app, const schedule& input) {
    if (app.uncontrolled.empty()) return false;
    const auto config = settings_of(app, input.application);
    return app.limits_parameter.empty() || (config && config->is(app.limits_parameter, "on"));
}

std::string format_uncontrolled(const application& app, const schedule& input) {
    std::string text;
    for (const std::string& each : app.remarks) text += wrapped("note: " + each);
    return text +
           (shows_uncontrolled(app, input) ? wrapped("not controlled: " + app.uncontrolled) : "");
}

std::string format_mismatch(const scenario& story, const outcome& result) {
    const auto difference = mismatch(story, result);
    if (!difference) return "";
    return story.source + ":" + std::to_string(difference->line) + ": not as expected\n" +
           difference->message + "\n";
}

std::string format_scenario(const scenario& story, const outcome& result) {
    std::string text;
    for (const auto& block : shown(story, result)) {
        if (!text.empty() && !block.empty()) text += "\n";
        for (const std::string& line : block) text += line + "\n";
    }
    return legible_lines(text + format_mismatch(story, result));
}

std::string table_of(const application& application, const schedule& input, const outcome& result,
                     table_options options) {
    const auto config = settings_of(application, input.application);
    if (result.violation) options.explanation = result.violation->explanation;
    if (!options.all) options.last = std::min(options.last, decisive_event(result));
    std::vector<node_id> nodes = config ? nodes_of(*config) : std::vector<node_id>{};
    if (!result.deployed_nodes.empty()) nodes = result.deployed_nodes;
    if (config && application.outside_nodes) {
        for (const node_id id : application.outside_nodes(*config)) {
            const auto is_active = [&](const traced_event& it) {
                return it.node == id && (options.all || it.kind != event_kind::spawn);
            };
            if (std::ranges::any_of(result.trace.events(), is_active)) nodes.push_back(id);
        }
    }
    options.host_names = application.host_names;
    // With --all, the table has the packets as they are.
    const packet_requests requests =
        options.all ? packet_requests(application) : packet_requests(application, result.trace);
    if (application.read_requests && !options.all) {
        options.describe =
            [&, own = options.describe](const traced_event& event) -> std::optional<std::string> {
            if (event.kind == event_kind::disk && own) return own(event);
            if (event.kind == event_kind::fault)
                return legible(fault_text(application, result.trace.text(event)));
            const std::span<const request_part> parts = requests.in(event);
            if (!parts.empty()) return packet_text(event, parts);
            if (event.type == nullptr) return std::nullopt;
            if (event.kind == event_kind::note) {
                const auto format =
                    std::ranges::find(application.told, event.type->hash, &told_note::type);
                if (format == application.told.end()) return std::nullopt;
                return legible(masked_prose(format->in_words(result.trace.payload(event))));
            }
            return event.type->name == "tcp_reset" ? packet_text(event, {}) : "";
        };
    }
    return to_table(result.trace, nodes, options);
}

std::string packet_text(const traced_event& packet, std::span<const request_part> parts) {
    constexpr std::size_t parts_max = 4;
    const std::string_view type = packet.type->name;
    if (parts.empty()) {
        return std::string(type == "tcp_connect"  ? "a request for a connection"
                           : type == "tcp_accept" ? "the acceptance of a connection"
                           : type == "tcp_ack"    ? "an acknowledgement"
                           : type == "tcp_close"  ? "the end of a stream"
                           : type == "tcp_reset"  ? "a refusal or reset of a connection"
                                                  : type);
    }
    const auto text_of = [](const request_part& it) {
        const std::string name = masked_output(it.name);
        const std::string text =
            (it.begins || it.ends ? "" : "more of " + name + ": ") + masked_output(it.text);
        return text.empty() ? name : text;
    };
    return legible(
        joined_names(parts.first(std::min(parts.size(), parts_max)), text_of, " | ") +
        (parts.size() > parts_max ? " | and " + grouped(parts.size() - parts_max) + " more" : ""));
}

}  // namespace partita::engine
