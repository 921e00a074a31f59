#include "prepared_schedule.hpp"

#include <partita/faults/kind.hpp>
#include <partita/runtime/overlay_change.hpp>
#include <partita/trials/chosen_overlay.hpp>
#include <partita/trials/deployment.hpp>
#include <partita/trials/file_patterns.hpp>

#include <algorithm>
#include <functional>
#include <set>

#include <partita/schedules/codec.hpp>
#include <partita/schedules/node_names.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/requests.hpp>
#include <partita/trials/sampling.hpp>

namespace partita {
namespace detail {
namespace {

/// Adds the step or deviation to an error of the functions below.
error with_context(const std::string& context, error cause) {
    cause.message = context + ": " + cause.message;
    return cause;
}

bool has_node(const prepared_schedule& base, node_id id) {
    return std::ranges::find(base.nodes, id) != base.nodes.end();
}

tl::unexpected<error> unknown_node(const prepared_schedule& base, const std::string& name) {
    const std::vector<std::string> names = node_names_in(base.settings.value("nodes"));
    const std::string expected =
        names.empty() ? "n1 to n" + std::to_string(base.nodes.size()) : "one of " + joined(names);
    return fail(error_code::unknown_name, "unknown node '" + name + "': expected " + expected,
                name);
}

/// Whether the error says that its word is not a node.
bool is_about_node(const error& cause) {
    return !cause.word.empty() &&
           (cause.message.starts_with("unknown node") ||
            cause.message.find("expected a node such as") != std::string::npos);
}

/// Replaces the numbers of nodes by host names where the error quotes the deviation.
error quoting_hosts(const name_map& hosts, const deviation& line, error cause) {
    const std::string text = to_text(line);
    if (const std::size_t offset = cause.message.find(text); offset != std::string::npos)
        cause.message.replace(offset, text.size(), to_text(with_host_names(hosts, line)));
    return cause;
}

tl::unexpected<error> undeclared(const application& app, const std::string& noun,
                                 const std::string& name, const std::string& hint = {}) {
    return fail(error_code::unknown_name,
                "application " + app.name + " has no " + noun + " '" + name + "'" + hint, name);
}

result<prepared_step> prepare_fault(const prepared_schedule& base, read_fault fault) {
    for (const node_id id : fault.nodes()) {
        if (!has_node(base, id)) return unknown_node(base, id.name());
    }
    if (const auto peer = fault.arguments.peer; peer && !has_node(base, *peer)) {
        const auto& clients = base.application->outside_nodes;
        if (!clients || std::ranges::count(clients(base.settings), *peer) == 0)
            return fail(error_code::unknown_name, "unknown client '" + peer->name() + "'",
                        peer->name());
    }
    if (row_of(fault.kind).in_programs.need != program_need::nothing) {
        if (auto status = base.system.faults->check_kind(*base.application, fault.kind); !status)
            return tl::unexpected(status.error());
    }
    if (fault.kind == fault_kind::overlay_change) {
        if (!base.overlay)
            return fail(error_code::bad_input,
                        "the nodes have no overlay to change: expected a parameter "
                        "such as overlay=full-mesh");
        const auto choice = overlay_for_all(fault.arguments.text, base.application->overlays);
        if (!choice) return fail(error_code::bad_input, choice.error());
    }
    return prepared_step{std::move(fault)};
}

result<prepared_step> prepare_check(const application& app, const check_step& check) {
    for (const property& each : app.properties) {
        if (each.name == check.property) return prepared_step{prepared_check{&each}};
    }
    const std::string names = joined_names(app.properties, &property::name);
    return undeclared(app, "property", check.property,
                      names.empty() ? ": it declares no properties" : ": expected one of " + names);
}

/// Suggests the fault or deviation that the command resembles, if any.
tl::unexpected<error> unknown_command(const application& app, const command& request) {
    const auto suggest = [&](const std::string& hint) {
        return fail(error_code::unknown_name,
                    "'" + request.name + "' is not a command: did you mean " + hint + "?",
                    request.name);
    };
    std::vector<std::string> words = request.arguments;
    if (!request.node.empty()) words.insert(words.begin(), request.node);
    const fault_step fault{request.name, words};
    const auto parsed = parse_fault(app, fault);
    if (!parsed && words.size() > 2 &&
        (words[1] == "->" || words[1] == "at" || words[1] == "after"))
        return suggest("a deviation, whose site ends in an ordinal such as #1");
    if (parsed || parsed.error().code != error_code::unknown_name)
        return suggest("'" + to_text(step{fault}) + "'");
    return undeclared(app, "command", request.name,
                      ": expected one of " + joined_names(app.commands, &command_definition::name));
}

result<prepared_step> prepare_command(const prepared_schedule& base, const command& request) {
    const command_definition* const definition = base.application->find_command(request.name);
    if (definition == nullptr && request.node.empty() && has_node(base, node_id(request.name)))
        return fail(error_code::unknown_name,
                    "expected @" + request.name + " for a command of this node", request.name);
    if (definition == nullptr) return unknown_command(*base.application, request);
    if (!definition->on_node && !request.node.empty())
        return fail(error_code::bad_input, "expected no node: " + definition->usage);
    if (definition->on_node && request.node.empty()) {
        const bool is_named = !node_names_in(base.settings.value("nodes")).empty();
        const std::string first = is_named ? "@" + base.nodes.front().name() : "n1";
        return fail(error_code::bad_input,
                    "expected a node first: " + first + " " + definition->usage);
    }
    if (auto draw = draw_in(*definition, request)) {
        if (!request.node.empty() && !has_node(base, node_id(request.node)))
            return unknown_node(base, request.node);
        command plain = request;
        plain.arguments.pop_back();
        return prepared_step{prepared_command{.definition = definition,
                                              .command = std::move(plain),
                                              .node = {},
                                              .text = {},
                                              .draw = std::move(draw)}};
    }
    if (is_model_command(*definition))
        return fail(error_code::bad_input,
                    "expected a last word such as draw:7.50, as a search writes it");
    if (request.arguments.size() < definition->arguments_least ||
        request.arguments.size() > definition->arguments_most)
        return fail(error_code::bad_input, "expected " + definition->usage);
    const std::string& name =
        definition->node_argument ? request.arguments.at(*definition->node_argument) : request.node;
    node_id target = name.empty() ? base.nodes.front() : node_id(name);
    if (!has_node(base, target)) return unknown_node(base, name);
    if (name.empty() && base.application->outside_nodes) {
        // A command of the whole cluster runs on an outside node, where no fault interrupts it.
        const std::vector<node_id> outside = base.application->outside_nodes(base.settings);
        if (!outside.empty()) target = outside.front();
    }
    return prepared_step{prepared_command{definition, request, target, to_text(request)}};
}

std::string node_of_site(const site_label& site) { return std::string(site.parts().node()); }

/// Checks that a deviation applies to the application, and the rewrite or custom fault it names.
result<void> resolve_action(const prepared_schedule& base, const site_label& site,
                            site_action& action) {
    const application& app = *base.application;
    const fault_rules& rules = *base.system.faults;
    if (auto status = rules.check_kind(app, action.kind); !status) return status;
    if (auto status = rules.check_site(app, base.settings, action, site); !status) return status;
    if (action.form->verb == "rewrite" &&
        std::ranges::count(app.rewrites, action.arguments.text, &message_rewrite::name) == 0)
        return undeclared(app, "rewrite", action.arguments.text);
    if (action.kind == fault_kind::choice && !app.choices.contains(site.parts().object()))
        return undeclared(app, "choice", std::string(site.parts().object()));
    if (action.form->argument != fault_word::rest) return {};
    // Parse the equivalent fault step on the node of the site.
    const std::vector<std::string>& words = action.arguments.words;
    fault_step line{words.front(), {words.begin() + 1, words.end()}};
    const custom_fault* const definition = app.find_custom_fault(line.name);
    if (definition != nullptr && definition->on_node) {
        line.arguments.insert(line.arguments.begin(), node_of_site(site));
        action.arguments.text = "NODE";
    }
    const auto fault = parse_fault(app, line);
    if (!fault) return tl::unexpected(fault.error());
    if (definition == nullptr) return undeclared(app, "custom fault", line.name);
    return {};
}

/// Requires: settings_of has checked them.
link_model link_of(const settings& config) {
    return {*parse_bandwidth(config.value("bandwidth")),
            *parse_byte_count("window", config.value("window")),
            *parse_byte_count("queue", config.value("queue"))};
}

}  // namespace

result<prepared_schedule> prepare(const application& application, const schedule& input) {
    if (input.application.name != application.name) {
        return fail(error_code::unknown_name, "the schedule is for application '" +
                                                  input.application.name + "', not for '" +
                                                  application.name + "'");
    }
    auto config = settings_of(application, input.application);
    if (!config) return fail_in(schedule_part::app_line, 0, config.error());
    prepared_schedule output;
    output.application = &application;
    output.system = system_of(application);
    if (application.excuse) output.source = std::make_shared<const schedule>(input);
    output.settings = std::move(*config);
    output.nodes = nodes_of(output.settings);
    output.latency = *parse_latency(output.settings.value("latency"));
    output.link = link_of(output.settings);
    output.seed = output.settings.number("seed");
    output.limits = limits_in(output.settings);
    // As on real nodes, so that the queue of a relay holds several windows.
    output.limits.window = output.limits.within(output.link.queue_bytes_max).window;
    output.refused = refused_excuses::in(input.application);
    output.checks_preconditions =
        has_preconditions(application) && output.settings.is(preconditions_parameter, "on");
    if (output.settings.has(drawn_stalls_parameter)) {
        auto draw = parse_drawn_stalls(output.settings.value(drawn_stalls_parameter));
        if (!draw) return fail_in(schedule_part::app_line, 0, draw.error());
        output.stall_draw = std::move(*draw);
    }
    output.overlay = overlay_of(application, output.settings);
    if (!application.channels.empty())
        output.channels = std::make_shared<const channel_table>(application.channels);
    for (const step& each : input.steps) {
        auto entry = prepare(output, each);
        if (!entry) return fail_in(schedule_part::steps, output.steps.size(), entry.error());
        if (const auto* fault = std::get_if<read_fault>(&*entry);
            fault != nullptr && !fault->ends && row_of(fault->kind).makes_faulty) {
            for (const node_id id : fault->faulty()) output.faulty.push_back(id);
        }
        output.steps.push_back(std::move(*entry));
    }
    output.names_requests = names_request(application, input);
    std::set<std::string> crash_sites;
    for (const deviation& each : input.deviations) {
        auto entry = parse_action(each);
        const std::size_t index = output.decisions.size();
        const auto refuse = [&](const error& cause) {
            return fail_in(schedule_part::deviations, index,
                           quoting_hosts(application.host_names, each, cause));
        };
        if (!entry) return refuse(entry.error());
        if (const auto status = resolve_action(output, each.site, *entry); !status)
            return refuse(with_context("deviation '" + to_text(each) + "'", status.error()));
        if (entry->kind == fault_kind::crash && !has_window(each) &&
            !crash_sites.insert(each.site.text()).second) {
            return refuse({error_code::bad_input, "deviation '" + to_text(each) +
                                                      "': the node already crashes at this site"});
        }
        if (entry->form->at_node() && row_of(entry->kind).makes_faulty)
            output.faulty.emplace_back(node_of_site(each.site));
        if (entry->form->place >= site_place::thread)
            output.stalls.push_back(*thread_site_of(each.site.parts()));
        if (has_file_pattern(each.site)) output.file_patterns.push_back(each.site);
        output.after_others = output.after_others || depends_on_other_node(each);
        output.deviation_kinds.push_back(entry->kind);
        output.decisions.push_back(output.actions.add(*entry, each.site));
        if (has_window(each))
            output.windows.add(index, each, std::exchange(output.decisions.back().site, {}));
    }
    return output;
}

result<prepared_step> prepare(const prepared_schedule& base, const step& each) {
    const auto name_step = [&](const error& cause) {
        return with_context("'" + to_text(each) + "'", cause);
    };
    if (const auto* wait = std::get_if<wait_step>(&each)) return prepared_step{*wait};
    if (std::holds_alternative<await_step>(each)) return prepared_step{await_step{}};
    if (const auto* check = std::get_if<check_step>(&each))
        return prepare_check(*base.application, *check).map_error(name_step);
    if (const auto* request = std::get_if<command>(&each))
        return prepare_command(base, *request).map_error(name_step);
    auto fault = parse_fault(*base.application, std::get<fault_step>(each));
    const bool is_parsed = fault.has_value();
    auto prepared = std::move(fault).and_then(
        [&](read_fault it) { return prepare_fault(base, std::move(it)); });
    if (prepared) return prepared;
    const std::optional<error> wrong_target =
        is_about_node(prepared.error())
            ? base.system.faults->target_error(*base.application, base.settings,
                                               prepared.error().word)
            : std::nullopt;
    if (wrong_target) {
        const schedule named =
            with_host_names(base.application->host_names, schedule{{}, {each}, {}});
        return tl::unexpected(
            with_context("'" + to_text(named.steps.front()) + "'", *wrong_target));
    }
    return tl::unexpected(is_parsed ? name_step(prepared.error()) : prepared.error());
}

}  // namespace detail

overlay_factory overlay_of(const application& application, const settings& settings) {
    constexpr std::size_t contacts_max = 10;
    const std::string& text = settings.value("overlay");
    if (text == "none") return {};
    const auto& kinds = all_overlays();
    const auto kind =
        std::ranges::find_if(kinds, [&](overlay_kind each) { return row_of(each).name == text; });
    overlay_options options = kind == kinds.end()
                                  ? parse_overlay(text, application.overlays).value()
                                  : overlay_options{.kind = *kind};
    const overlay_row& row = row_of(options);
    const std::vector<node_id> nodes = nodes_of(settings);
    const std::size_t limit = row.has_roles ? 1 : row.settings != nullptr ? contacts_max : SIZE_MAX;
    for (const node_id each : nodes) {
        if (options.contacts.size() < limit) options.contacts.push_back(contact_named(each.name()));
    }
    if (!row.has_roles) return std::bind_front(make_overlay, options);
    const overlay_role client = client_among(nodes.size());
    return [options, client, server = nodes.front()](const peer_spec& self,
                                                     std::uint64_t incarnation) {
        overlay_options node_options = options;
        node_options.role = self.id == server ? overlay_role::server : client;
        return make_overlay(node_options, self, incarnation);
    };
}

result<void> check_schedule(const application& application, const schedule& input) {
    const auto prepared = detail::prepare(application, input);
    if (!prepared) return tl::unexpected(prepared.error());
    return {};
}

}  // namespace partita
