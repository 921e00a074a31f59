#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/wording/json_report.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/text/list.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct list_arguments {
    std::optional<std::string> application;
    bool json = false;
};

std::string line(const std::string& name, const std::string& help) {
    return hanging("    " + name, help, 25);
}

std::string about_parameter(const parameter& declared) {
    std::string text = declared.about + " (" + declared.usual;
    if (!declared.deployed.empty()) text += ", on real nodes " + declared.deployed;
    if (!declared.choices.empty()) text += "; one of " + joined(declared.choices);
    return text + ")";
}

std::string format_application(const application& application) {
    std::string text = wrapped(application.name + ": " + application.about) + "  nodes " +
                       std::to_string(application.nodes_least) + " to " +
                       std::to_string(application.nodes_most) + ", default " +
                       std::to_string(application.nodes_usual) + "\n  commands\n";
    for (const auto& each : application.commands)
        text += line(each.usage, each.about + (each.postcondition ? " (has a postcondition)" : ""));
    text += "  properties\n";
    for (const auto& each : application.properties) text += line(each.name, each.about);
    if (!application.occurrences.empty()) text += "  sometimes\n";
    for (const auto& each : application.occurrences) text += line(each.name, each.about);
    text += "  parameters of every application\n";
    for (const auto& each : common_parameters(application))
        text += line(each.name, about_parameter(each));
    if (!application.parameters.empty()) text += "  parameters (--set NAME=VALUE)\n";
    for (const auto& each : application.parameters) text += line(each.name, about_parameter(each));
    if (!application.custom_faults.empty()) text += "  custom faults\n";
    for (const auto& each : application.custom_faults)
        text += line("fault " + each.usage, each.about);
    if (!application.rewrites.empty()) text += "  rewrites\n";
    for (const auto& each : application.rewrites) text += "    " + each.name + "\n";
    return text;
}

struct parameter_report : parameter {};
PARTITA_PARTIAL_MESSAGE(parameter_report, name, usual, about, choices)

struct command_report : command_definition {
    bool random = static_cast<bool>(arguments);
    bool has_postcondition = static_cast<bool>(postcondition);
};
PARTITA_PARTIAL_MESSAGE(command_report, name, usage, about, on_node, random, has_postcondition)

struct custom_fault_report : custom_fault {
    bool random = static_cast<bool>(words);
};
PARTITA_PARTIAL_MESSAGE(custom_fault_report, name, usage, about, random)

struct property_report : property {};
PARTITA_PARTIAL_MESSAGE(property_report, name, about)

struct condition_report : occurrence {};
PARTITA_PARTIAL_MESSAGE(condition_report, name, about)

struct node_counts {
    std::uint64_t least = 0;
    std::uint64_t most = 0;
    std::uint64_t usual = 0;
};
PARTITA_MESSAGE(node_counts, least, most, usual)

std::vector<std::string> rewrite_names(const application& app) {
    std::vector<std::string> names;
    for (const message_rewrite& each : app.rewrites) names.push_back(each.name);
    return names;
}

struct application_report {
    const application* app = nullptr;
    std::string name = app->name;
    std::string about = app->about;
    node_counts nodes{app->nodes_least, app->nodes_most, app->nodes_usual};
    std::vector<parameter_report> parameters = reports_on<parameter_report>(app->parameters);
    std::vector<command_report> commands = reports_on<command_report>(app->commands);
    std::vector<property_report> properties = reports_on<property_report>(app->properties);
    std::vector<condition_report> sometimes = reports_on<condition_report>(app->occurrences);
    std::vector<custom_fault_report> custom_faults =
        reports_on<custom_fault_report>(app->custom_faults);
    std::vector<std::string> rewrites = rewrite_names(*app);
    bool worklist = app->annotations != nullptr;
};
PARTITA_PARTIAL_MESSAGE(application_report, name, about, nodes, parameters, commands, properties,
                        sometimes, custom_faults, rewrites, worklist)

int list(const session& invocation, const list_arguments& args) {
    std::vector<const application*> chosen;
    if (args.application) {
        chosen.push_back(value_or_throw(find_application(invocation, *args.application)));
    } else {
        for (const application& each : invocation.applications) chosen.push_back(&each);
    }
    if (args.json) {
        print_json(reports_on<application_report>(chosen));
        return exit_code::holds;
    }
    if (chosen.size() == 1) {
        print(format_application(*chosen.front()));
        return exit_code::holds;
    }
    for (const application* each : chosen) print(hanging(each->name, each->about, 27));
    print("\n" + invocation.program + " list NAME shows commands, properties and parameters\n");
    return exit_code::holds;
}

}  // namespace

void add_list(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("list", "List the applications, their commands and parameters", "skeen-3pc");
    auto& args = command.runs<list_arguments>(invocation, list);
    command.word({"APP", "", "Only this application"}, args.application);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
