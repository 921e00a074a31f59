#include <engine/replaying/site_check.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include <partita/faults/fault_row.hpp>
#include <partita/runtime/message.hpp>
#include <partita/schedules/codec.hpp>

#include <partita/schedules/node_names.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/drawn_arguments.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/run.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/trials/worklist_notes.hpp>
#include <partita/workers/worker.hpp>

namespace partita::engine {
namespace {

/// Adds the types of the messages that labels name.
void add_types(const label_list& labels, std::set<std::string>& types) {
    for (const std::string_view label : labels) {
        const site_parts site(label);
        if (site.names_message()) types.emplace(site.type());
    }
}

/// The words of `[NODE at send|receive] NODE -> NODE ...` that are nodes.
std::vector<std::string> nodes_in(const site_parts& site) {
    std::vector<std::string> nodes;
    if (!site.place().empty()) nodes.emplace_back(site.node());
    if (site.names_message()) {
        const site_parts message(site.message_label());
        nodes.emplace_back(message.node());
        nodes.emplace_back(message.event_node());
    }
    return nodes;
}

std::set<std::string> types_sent(const application& application, const schedule& input,
                                 runner& trials) {
    const detail::system_kind system = detail::system_of(application);
    std::set<std::string> types(system.wording.message_types.begin(),
                                system.wording.message_types.end());
    if (!types.empty()) return types;
    schedule probe = input;
    probe.deviations.clear();
    const auto sites_of = [&] { return trials.run_one({&probe, {}, wanted::sites}).sites; };
    const auto undisturbed = sites_of();
    add_types(undisturbed, types);
    std::size_t probes = 0;
    for (const std::string_view label : undisturbed) {
        const bool at_node = site_parts(label).relation() != site_relation::none;
        if (at_node || probes++ >= system.budgets.type_probes_max) continue;
        probe.deviations = {{"omit", site_label(label), {}}};
        add_types(sites_of(), types);
    }
    if (!application.annotations) return types;
    for (const auto& each : application.annotations->protocol.causality)
        types.insert(each.received);
    return types;
}

}  // namespace

result<void> check_nodes(const application& application, const schedule& input) {
    const auto config = settings_of(application, input.application);
    if (!config) return fail_in(schedule_part::app_line, 0, config.error());
    std::vector<std::string> names;
    if (application.outside_nodes) {  // `crash n1 after c1 -> n1 write #1`
        for (const node_id node : application.outside_nodes(*config)) names.push_back(node.name());
    }
    const auto client_count = static_cast<std::ptrdiff_t>(names.size());
    for (const node_id node : nodes_of(*config)) names.push_back(node.name());
    for (std::size_t index = 0; index < input.deviations.size(); ++index) {
        const deviation& each = input.deviations[index];
        const site_parts site = each.site.parts();
        for (const std::string& node : nodes_in(site)) {
            if (std::ranges::count(names, node) != 0) continue;
            const auto host_of = [&](const std::string& it) {
                return host_name(application.host_names, node_id(it));
            };
            const auto action = parse_action(each);
            const bool fits_clients = action && action->form->place >= site_place::received_packet;
            const bool needs_server =
                site.relation() == site_relation::at && site.node() == node && !fits_clients;
            if (needs_server) names.erase(names.begin(), names.begin() + client_count);
            const std::string line = to_text(with_host_names(application.host_names, each));
            const std::string expected =
                application.host_names.empty() && node_names_in(input).empty()
                    ? "n1 to " + names.back()
                    : "one of " + joined_names(names, host_of);
            return fail_in(
                schedule_part::deviations, index,
                {error_code::unknown_name,
                 "'" + line + "': unknown node '" + node + "': expected " + expected, node});
        }
    }
    return {};
}

result<void> check_message_types(const application& application, const schedule& input,
                                 const trial_report& report, runner& trials) {
    // A trial whose set-up has failed has no sites to compare with.
    if (has_kind(report, violation_kind::setup)) return {};
    std::optional<std::set<std::string>> types;
    for (std::size_t index = 0; index < input.deviations.size(); ++index) {
        if (index < report.met.size() && report.met[index]) continue;
        // File names cannot be validated, and a site at the end has no message.
        const site_parts site = input.deviations[index].site.parts();
        if (!site.names_message()) continue;
        if (!types) {
            types = types_sent(application, input, trials);
            add_types(report.sites, *types);
        }
        const std::string type(site.type());
        if (types->contains(type)) continue;
        const deviation line = with_host_names(application.host_names, input.deviations[index]);
        const detail::system_wording wording = detail::system_of(application).wording;
        std::string sent = joined({types->begin(), types->end()});
        if (sent.size() > wording.listed_bytes_max)
            sent = sent.substr(0, sent.rfind(", ", wording.listed_bytes_max)) + ", ...";
        const bool exists = wording.message_types.empty() && find_message_type(name_hash(type));
        // A schedule of a search has many such lines, and must still run after a fix.
        if (exists && std::ranges::count(report.met, true) != 0) continue;
        const std::string problem =
            exists ? "this workload sends no '" + type + "' between nodes" +
                         (sent.empty() ? "" : ", only " + sent)
                   : "unknown message type '" + type + "': expected one of " + sent +
                         (application.read_requests ? ", or a request in quotes" : "");
        return fail(error_code::unknown_name, "'" + to_text(line) + "': " + problem);
    }
    return {};
}

namespace {

struct argument_error {
    std::string message;
    std::string word;
    std::uint64_t index = 0;  ///< of the command
};
PARTITA_MESSAGE(argument_error, message, word, index)

/// Runs each command until it first waits. Call it in a worker: it discards all further output.
std::optional<argument_error> first_bad_argument(application probe, const schedule& commands) {
    ::dup2(::dup2(::open("/dev/null", O_WRONLY), STDOUT_FILENO), STDERR_FILENO);
    std::optional<argument_error> first;
    probe.start = nullptr;
    probe.script = nullptr;
    probe.prologue = nullptr;
    probe.epilogue = nullptr;
    probe.excuse = nullptr;
    probe.properties.clear();
    probe.occurrences.clear();
    probe.overlay_usual = "none";
    probe.bounds = {.command_max = duration{1}, .settle_max = duration{0}};
    for (command_definition& each : probe.commands) {
        each.run = [&, body = each.run](fiber_context& self, const command& request,
                                        const settings& parameters) {
            try {
                (void)body(self, request, parameters);
            } catch (const bad_argument& error) {
                const auto index =
                    std::ranges::find(commands.steps, step{request}) - commands.steps.begin();
                if (!first)
                    first =
                        argument_error{error.what(), error.word, static_cast<std::uint64_t>(index)};
            } catch (const std::exception&) {  // the trial reports it
            }
            return response::unknown("");
        };
    }
    (void)run(probe, commands, {.detail = trace_detail::notes, .record_sites = false});
    return first;
}

}  // namespace

result<void> check_input(const application& application, const schedule& input) {
    if (auto status = check_schedule(application, input); !status) return status;
    if (auto status = check_nodes(application, input); !status) return status;
    constexpr std::size_t commands_max = 1'000;  // each needs a stack; the trial checks the others
    schedule commands{input.application, {}, {}};
    commands.application.parameters.erase("overlay");
    std::vector<std::size_t> step_indices;
    for (std::size_t index = 0; index < input.steps.size(); ++index) {
        const step& each = input.steps[index];
        const auto* const request = std::get_if<command>(&each);
        if (request == nullptr || request->arguments.empty() ||
            detail::draw_in(application, each) || commands.steps.size() == commands_max)
            continue;
        std::get<command>(commands.steps.emplace_back(each)).background = true;
        step_indices.push_back(index);
    }
    if (commands.steps.empty()) return {};
    const auto reply = try_in_worker<std::optional<argument_error>>(
        [&] { return first_bad_argument(application, commands); }, std::chrono::seconds(2));
    if (!reply || !*reply) return {};
    const auto& [message, word, index] = **reply;
    return fail_in(schedule_part::steps, step_indices.at(index),
                   {error_code::bad_input, message, word});
}

}  // namespace partita::engine
