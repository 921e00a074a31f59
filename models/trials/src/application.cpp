#include <partita/faults/kind.hpp>
#include <partita/trials/deployment.hpp>

#include <algorithm>
#include <set>
#include <sstream>
#include <stdexcept>

#include <partita/faults/fault_row.hpp>
#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/names.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/node_names.hpp>
#include <partita/sim/latency.hpp>
#include <partita/sim/link_model.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/drawn_arguments.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/sampling.hpp>
#include <partita/trials/worklist_notes.hpp>

namespace partita {
namespace {

constexpr std::string_view expected_nodes = "a number, or distinct names separated by commas";

bool are_distinct_names(const std::vector<std::string>& names) {
    return std::ranges::all_of(names, is_valid_node_name) &&
           std::set(names.begin(), names.end()).size() == names.size();
}

result<void> check_parameter(const application& application, const parameter& definition,
                             const std::string& value) {
    if (definition.name == no_excuse_parameter)
        return refused_excuses::parse(value).map([](refused_excuses) {});
    const auto invalid = [&](const std::string& expected) {
        return fail(error_code::bad_input, "application " + application.name + ": " +
                                               definition.name + "=" + value + ": expected " +
                                               expected);
    };
    if (definition.name == "nodes") {
        // The nodes of programs have their names from elsewhere.
        const auto names =
            application.outside_nodes ? std::vector<std::string>{} : node_names_in(value);
        if (!are_distinct_names(names)) return invalid(std::string(expected_nodes));
        const std::string count = names.empty() ? value : std::to_string(names.size());
        if (!parse_number(count, application.nodes_least, application.nodes_most)) {
            return invalid("a number from " + std::to_string(application.nodes_least) + " to " +
                           std::to_string(application.nodes_most));
        }
        if (const auto word = std::ranges::find_if_not(names, is_node_word); word != names.end())
            return invalid("names that are no number, duration or keyword, found '" + *word + "'");
        for (const std::string& each : names) remember_name(each);
    } else if (definition.name == "seed") {
        if (!parse_number(value)) return invalid("a number from 0 to 18446744073709551615");
    } else if (definition.name == "latency") {
        if (const auto model = parse_latency(value); !model) return tl::unexpected(model.error());
    } else if (definition.name == "bandwidth") {
        if (const auto rate = parse_bandwidth(value); !rate) return tl::unexpected(rate.error());
    } else if (definition.name == "window" || definition.name == "queue") {
        const auto count = parse_byte_count(definition.name, value);
        if (!count) return tl::unexpected(count.error());
    } else if (definition.name == "queue-limits") {
        if (const auto limits = parse_limits(value); !limits) return tl::unexpected(limits.error());
    } else if (!definition.choices.empty() && std::ranges::count(definition.choices, value) == 0) {
        const bool has_settings = definition.name == "overlay" && value.find(':') != value.npos;
        if (!has_settings) return invalid("one of " + joined(definition.choices));
        if (const auto choice = parse_overlay(value, application.overlays); !choice)
            return fail(error_code::bad_input, choice.error());
        else if (row_of(*choice).has_roles)
            return invalid(std::string(row_of(*choice).name) + ", where n1 serves");
    }
    return {};
}

struct parsed_usage {
    std::string name;
    std::string first_argument;
    std::size_t arguments_min = 0;
    std::size_t arguments_max = 0;
};

/// Parses a usage: a name, arguments, `[optional arguments]`, and `...` for any number of them.
parsed_usage parse_usage(const std::string& noun, const std::string& text) {
    std::istringstream words(text);
    parsed_usage usage;
    if (!(words >> usage.name)) throw std::invalid_argument(noun + " without a usage");
    std::ptrdiff_t open = 0;
    bool any_number = false;
    for (std::string word; words >> word;) {
        if (usage.first_argument.empty()) usage.first_argument = word;
        open += std::ranges::count(word, '[');
        const bool repeats = word.starts_with("...");
        any_number = any_number || repeats;
        usage.arguments_max += repeats ? 0 : 1;
        usage.arguments_min += repeats || open > 0 ? 0 : 1;
        open -= std::ranges::count(word, ']');
    }
    if (any_number) usage.arguments_max = SIZE_MAX;
    return usage;
}

/// Renames n1 to nN in a workload to the nodes at these positions, unless they are such nodes.
void rename_by_position(schedule& base, const std::vector<std::string>& names) {
    name_map renaming;
    for (std::size_t index = 0; index < names.size(); ++index) {
        const std::string usual = "n" + std::to_string(index + 1);
        if (std::ranges::count(names, usual) == 0) renaming[usual] = names[index];
    }
    const auto rename = [&](std::string& word) {
        if (const auto entry = renaming.find(word); entry != renaming.end()) word = entry->second;
    };
    base = with_renamed_nodes(renaming, std::move(base));
    for (step& each : base.steps) {
        auto* const request = std::get_if<command>(&each);
        if (request == nullptr) continue;
        rename(request->node);
        for (std::string& word : request->arguments) rename(word);
    }
}

bool may_follow_overlay(const application& application) {
    return std::ranges::any_of(application.parameters, [](const parameter& each) {
        return each.name == "members" && std::ranges::count(each.choices, "overlay") != 0;
    });
}

}  // namespace

const std::string& settings::value(std::string_view name) const {
    const auto match = values_.find(name);
    if (match == values_.end())
        throw std::out_of_range("parameter " + std::string(name) + " is not declared");
    return match->second;
}

std::uint64_t settings::number(std::string_view name) const {
    if (name == "nodes") {
        if (const auto names = node_names_in(value(name)); !names.empty()) return names.size();
    }
    const auto integer = parse_number(value(name));
    if (!integer)
        throw std::invalid_argument("parameter " + std::string(name) + " is not a number");
    return *integer;
}

application::application() = default;
application::application(const application&) = default;
application::application(application&&) noexcept = default;
application& application::operator=(const application&) = default;
application& application::operator=(application&&) noexcept = default;
application::~application() = default;

const command_definition* application::find_command(std::string_view key) const {
    const auto match = std::ranges::find(commands, key, &command_definition::name);
    return match == commands.end() ? nullptr : &*match;
}

const custom_fault* application::find_custom_fault(std::string_view key) const {
    const auto match = std::ranges::find(custom_faults, key, &custom_fault::name);
    return match == custom_faults.end() ? nullptr : &*match;
}

result<read_fault> parse_fault(const application& application, const fault_step& line) {
    std::vector<std::string> names;
    for (const custom_fault& each : application.custom_faults) names.push_back(each.name);
    auto fault = parse_fault(line, names);
    if (!fault) return fault;
    if (const auto status = check_fault_kind(application, fault->kind); !status)
        return tl::unexpected(status.error());
    if (fault->kind != fault_kind::custom) return fault;
    const custom_fault& definition = *application.find_custom_fault(fault->name);
    std::vector<std::string>& words = fault->arguments.words;
    const bool arity_fits =
        words.size() >= definition.words_least && words.size() <= definition.words_most;
    if (!arity_fits || (definition.on_node && !is_node_word(words.front()))) {
        return fail(error_code::bad_input,
                    "'" + to_text(step{line}) + "': expected " + definition.usage);
    }
    if (definition.on_node) {
        remember_name(words.front());
        fault->arguments.node = node_id(words.front());
        words.erase(words.begin());
    }
    return fault;
}

// ---- the builder -------------------------------------------------------------------------------

application_builder define_application(std::string_view name) { return application_builder(name); }

application_builder::application_builder(std::string_view name) { application_.name = name; }

application_builder& application_builder::about(std::string_view text) {
    application_.about = text;
    return *this;
}

application_builder& application_builder::nodes(const node_range& range) {
    application_.nodes_least = range.least;
    application_.nodes_most = range.most;
    application_.nodes_usual = range.usual;
    return *this;
}

application_builder& application_builder::option(const parameter& definition) {
    application_.parameters.push_back(definition);
    return *this;
}

application_builder& application_builder::options(const std::vector<parameter>& list) {
    for (const parameter& each : list) option(each);
    return *this;
}

application_builder& application_builder::on_start(
    std::function<void(node&, const settings&)> start) {
    application_.start = std::move(start);
    return *this;
}

application_builder& application_builder::channel(const channel_options& definition) {
    const auto invalid = [&](const std::string& expected) {
        return std::invalid_argument("channel '" + definition.name + "' of " + application_.name +
                                     ": expected " + expected);
    };
    if (definition.parallelism < 1 || definition.parallelism > 64) {
        throw invalid("parallelism from 1 to 64");
    }
    if (definition.compression < 0 || definition.compression > 19) {
        throw invalid("compression from 0 to 19");
    }
    if (definition.send_window < duration{0}) throw invalid("a send window of 0 or more");
    application_.channels.push_back(definition);
    return *this;
}

application_builder& application_builder::model(std::any initial) {
    application_.initial_state = std::move(initial);
    return *this;
}

application_builder& application_builder::command(const command_definition& definition) {
    const parsed_usage usage = parse_usage("a command", definition.usage);
    command_definition& entry = application_.commands.emplace_back(definition);
    entry.name = usage.name;
    entry.arguments_least = usage.arguments_min;
    entry.arguments_most = usage.arguments_max;
    return *this;
}

application_builder& application_builder::commands(const std::vector<command_definition>& list) {
    for (const command_definition& each : list) command(each);
    return *this;
}

application_builder& application_builder::workload(const std::vector<std::string>& lines) {
    std::string text = "app " + application_.name + "\n";
    for (const std::string& line : lines) text += line + "\n";
    const auto base = parse_schedule(text, "workload of " + application_.name);
    if (!base) throw std::invalid_argument(base.error().message);
    application_.workload = base->steps;
    return *this;
}

application_builder& application_builder::script(std::function<void(live_trial&)> body) {
    application_.script = std::move(body);
    return *this;
}

application_builder& application_builder::commands_most(std::size_t count) {
    application_.commands_most = count;
    return *this;
}

application_builder& application_builder::clients_most(std::size_t count) {
    application_.clients_most = count;
    return *this;
}

application_builder& application_builder::always(
    std::string_view name, std::string_view description,
    std::function<std::optional<finding>(const evidence&)> check) {
    application_.properties.push_back(
        {std::string(name), std::string(description), std::move(check)});
    return *this;
}

application_builder& application_builder::always(const std::vector<property>& list) {
    application_.properties.insert(application_.properties.end(), list.begin(), list.end());
    return *this;
}

application_builder& application_builder::sometimes(std::string_view name,
                                                    std::string_view description,
                                                    std::function<bool(const evidence&)> check) {
    if (application_.occurrences.size() == 64) {
        throw std::invalid_argument("sometimes '" + std::string(name) + "' of " +
                                    application_.name + ": expected at most 64 of them");
    }
    application_.occurrences.push_back(
        {std::string(name), std::string(description), std::move(check)});
    return *this;
}

application_builder& application_builder::tells(told_note format) {
    application_.told.push_back(std::move(format));
    return *this;
}

application_builder& application_builder::reachable(std::string_view name,
                                                    std::string_view description) {
    return sometimes(name, description, nullptr);
}

application_builder& application_builder::rewrite(
    std::string_view name, std::uint64_t type_hash,
    std::function<payload(std::span<const std::byte>)> apply) {
    application_.rewrites.push_back({std::string(name), type_hash, std::move(apply)});
    return *this;
}

application_builder& application_builder::custom_fault(const partita::custom_fault& definition) {
    partita::custom_fault fault = definition;
    const parsed_usage usage = parse_usage("a fault", fault.usage);
    fault.name = usage.name;
    const auto refuse = [&](const std::string& reason) {
        throw std::invalid_argument("fault '" + fault.usage + "' of " + application_.name + ": " +
                                    reason);
    };
    if (detail::uses_model(fault.words)) refuse("expected words that do not depend on the model");
    if (!fault.strike) refuse("expected a function 'strike'");
    const auto parsed = parse_fault(fault_step{fault.name, {}}, {fault.name});
    const bool is_builtin = !parsed || parsed->kind != fault_kind::custom;
    if (is_builtin || application_.find_custom_fault(fault.name) != nullptr)
        refuse("a fault with this name already exists");
    fault.words_least = usage.arguments_min;
    fault.words_most = usage.arguments_max;
    fault.on_node = usage.first_argument == "NODE";
    application_.custom_faults.push_back(std::move(fault));
    return *this;
}

application_builder& application_builder::eventually(
    std::string_view name, std::string_view description,
    std::function<std::optional<finding>(const evidence&)> check) {
    always(name, description, std::move(check));
    application_.properties.back().kind = property::sort::eventual;
    return *this;
}

application_builder& application_builder::commands_respond() {
    always("responds", "each command responds once the faults have ended",
           [](const evidence&) { return std::nullopt; });
    application_.properties.back().kind = property::sort::responses;
    return *this;
}

application_builder& application_builder::overlay(const overlay_row& definition) {
    application_.overlays.push_back(definition);
    return *this;
}

application_builder& application_builder::overlay_usual(std::string_view name) {
    application_.overlay_usual = name;
    return *this;
}

application_builder& application_builder::bounds(const trial_bounds& bounds) {
    application_.bounds = bounds;
    return *this;
}

application_builder& application_builder::annotate(const worklist_notes& notes) {
    application_.annotations = std::make_shared<const worklist_notes>(notes);
    return *this;
}

// ---- parameters --------------------------------------------------------------------------------

std::vector<parameter> common_parameters(const application& application) {
    std::vector<std::string> overlays = overlay_names();
    if (application.overlay_usual == "none") overlays.insert(overlays.begin(), "none");
    for (const overlay_row& each : application.overlays) overlays.emplace_back(each.name);
    std::vector<parameter> all{
        {"nodes",
         std::to_string(application.nodes_usual),
         "how many nodes, n1 to nN, or their names",
         {}},
        {"seed", "0", "seed for all simulated randomness", {}},
        {"latency",
         "1ms",
         "per link: 1ms, uniform:1ms..5ms, exponential:1ms+4ms, pareto:1ms*1.5..10s",
         {}},
        {"bandwidth", "unlimited", "per connection, such as 100MB/s", {}},
        {"window", "unlimited", "unacknowledged bytes per connection, such as 64KB", {}},
        {"queue", "unlimited", "queued bytes per connection, such as 256MB", {}},
        {"queue-limits",
         "usual",
         "of each node's queues: drawn, or such as mailbox=4KB,window=1KB",
         {}},
        {"overlay", application.overlay_usual,
         "none (all nodes start connected), or an overlay that the nodes join, optionally "
         "with options: hyparview:active=4",
         std::move(overlays)},
        {std::string(no_excuse_parameter), "none", "the excuses that must not apply", {}}};
    if (detail::has_preconditions(application))
        all.push_back({std::string(detail::preconditions_parameter),
                       "off",
                       "skip each command whose precondition fails",
                       {"off", "on"}});
    return all;
}

schedule undisturbed(const application& application,
                     std::map<std::string, std::string> parameters) {
    schedule base{{application.name, std::move(parameters)}, application.workload, {}};
    const auto config = settings_of(application, base.application);
    if (!config) return base;
    rename_by_position(base, node_names_in(base));
    const std::vector<node_id> nodes = nodes_of(*config);
    for (step& each : base.steps) {
        auto* const request = std::get_if<command>(&each);
        if (request != nullptr && !request->node.empty() &&
            std::ranges::count(nodes, node_id(request->node)) == 0)
            request->node = nodes.back().name();
    }
    return base;
}

result<settings> settings_of(const application& application,
                             const application_reference& reference) {
    std::vector<parameter> definitions = common_parameters(application);
    definitions.insert(definitions.end(), application.parameters.begin(),
                       application.parameters.end());
    std::map<std::string, std::string, std::less<>> values;
    std::vector<std::string> names;
    for (const parameter& each : definitions) {
        values[each.name] = each.usual;
        names.push_back(each.name);
    }
    for (const auto& [name, value] : reference.parameters) {
        const auto match = std::ranges::find(definitions, name, &parameter::name);
        const result<void> status = match != definitions.end()
                                        ? check_parameter(application, *match, value)
                                        : fail_unknown("application " + application.name +
                                                           " has no parameter '" + name + "'",
                                                       names);
        if (!status) return fail(status.error().code, status.error().message, name + "=");
        values[name] = value;
    }
    settings config(std::move(values));
    if (application.check_settings) {
        if (auto status = application.check_settings(config); !status)
            return tl::unexpected(status.error());
    }
    return config;
}

queue_limits limits_in(const settings& config) {
    return *parse_limits(config.value("queue-limits"), config.number("seed"));
}

result<settings> deployed_settings_of(const application& application,
                                      const std::map<std::string, std::string>& parameters) {
    if (application.outside_nodes)
        return fail(error_code::bad_input, application.name + " runs only in simulation");
    const std::vector<parameter> common = common_parameters(application);
    for (const parameter& each : common) {
        if (each.name == "nodes" || each.name == "queue-limits" || !parameters.contains(each.name))
            continue;
        return fail(error_code::bad_input,
                    each.name + (each.name == "overlay"
                                     ? ": on real nodes, use --overlay " + parameters.at(each.name)
                                     : ": this parameter applies only to simulations"));
    }
    application_reference reference{application.name, parameters};
    for (const parameter& each : application.parameters) {
        if (!each.deployed.empty()) reference.parameters.emplace(each.name, each.deployed);
    }
    const auto nodes_entry = parameters.find("nodes");
    const bool is_unnamed = nodes_entry == parameters.end() && !parameters.contains("members");
    if (is_unnamed && may_follow_overlay(application)) reference.parameters["members"] = "overlay";
    const auto names = nodes_entry == parameters.end() ? std::vector<std::string>{}
                                                       : node_names_in(nodes_entry->second);
    if (names.empty()) return settings_of(application, reference);
    if (!are_distinct_names(names))
        return fail(error_code::bad_input,
                    "nodes=" + nodes_entry->second + ": expected " + std::string(expected_nodes));
    reference.parameters["nodes"] = std::to_string(names.size());
    const auto config = settings_of(application, reference);
    if (!config) return config;
    std::map<std::string, std::string, std::less<>> values;
    for (const auto* list : {&application.parameters, &common})
        for (const parameter& each : *list) values[each.name] = config->value(each.name);
    values["nodes"] = nodes_entry->second;
    for (const std::string& each : names) remember_name(each);
    return settings(std::move(values));
}

std::vector<node_id> nodes_of(const settings& settings) {
    std::vector<node_id> nodes;
    for (const std::string& each : node_names_in(settings.value("nodes"))) nodes.emplace_back(each);
    if (!nodes.empty()) return nodes;
    for (std::uint64_t number = 1; number <= settings.number("nodes"); ++number) {
        nodes.emplace_back("n" + std::to_string(number));
    }
    return nodes;
}

}  // namespace partita
