#include <memory>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct list_arguments {
    std::optional<std::string> application;
    bool json = false;
};

std::string line(const std::string& name, const std::string& help) {
    constexpr std::size_t width = 20;
    const std::string gap(name.size() < width ? width - name.size() : 1, ' ');
    return "    " + name + gap + help + "\n";
}

std::string about_parameter(const parameter& declared) {
    std::string text = declared.about + " (" + declared.usual;
    if (!declared.choices.empty()) text += "; one of " + joined(declared.choices);
    return text + ")";
}

std::string declared_in_words(const application& application) {
    std::string text = application.name + ": " + application.about + "\n  nodes " +
                       std::to_string(application.nodes_least) + " to " +
                       std::to_string(application.nodes_most) + ", usually " +
                       std::to_string(application.nodes_usual) + "\n  commands\n";
    for (const auto& each : application.commands) text += line(each.usage, each.about);
    text += "  properties\n";
    for (const auto& each : application.properties) text += line(each.name, each.about);
    if (!application.occurrences.empty()) text += "  sometimes\n";
    for (const auto& each : application.occurrences) text += line(each.name, each.about);
    text += "  parameters of every application\n";
    for (const auto& each : common_parameters(application))
        text += line(each.name, about_parameter(each));
    if (!application.parameters.empty()) text += "  parameters (--set NAME=VALUE)\n";
    for (const auto& each : application.parameters) text += line(each.name, about_parameter(each));
    if (!application.custom_faults.empty()) text += "  faults of its own\n";
    for (const auto& each : application.custom_faults)
        text += line("fault " + each.usage, each.about);
    if (!application.rewrites.empty()) text += "  rewrites\n";
    for (const auto& each : application.rewrites) text += "    " + each.name + "\n";
    return text;
}

std::string declared_json(const parameter& declared) {
    return json_object{}
        .text("name", declared.name)
        .text("usual", declared.usual)
        .text("about", declared.about)
        .raw("choices", json_texts(declared.choices))
        .done();
}

std::string declared_json(const command_definition& declared) {
    return json_object{}
        .text("name", declared.name)
        .text("usage", declared.usage)
        .text("about", declared.about)
        .flag("on_node", declared.on_node)
        .flag("random", static_cast<bool>(declared.arguments))
        .done();
}

std::string declared_json(const custom_fault& declared) {
    return json_object{}
        .text("name", declared.name)
        .text("usage", declared.usage)
        .text("about", declared.about)
        .flag("random", static_cast<bool>(declared.words))
        .done();
}

template <typename List, typename Print>
std::string json_each(const List& list, const Print& print_one) {
    std::vector<std::string> values;
    for (const auto& each : list) values.push_back(print_one(each));
    return json_array(values);
}

std::string declared_json(const application& application) {
    const auto nodes = json_object{}
                           .number("least", application.nodes_least)
                           .number("most", application.nodes_most)
                           .number("usual", application.nodes_usual)
                           .done();
    const auto named = [](const auto& each) {
        return json_object{}.text("name", each.name).text("about", each.about).done();
    };
    const auto name_of = [](const message_rewrite& each) { return json_quoted(each.name); };
    return json_object{}
        .text("name", application.name)
        .text("about", application.about)
        .raw("nodes", nodes)
        .raw("parameters", json_each(application.parameters,
                                     [](const auto& each) { return declared_json(each); }))
        .raw("commands",
             json_each(application.commands, [](const auto& each) { return declared_json(each); }))
        .raw("properties", json_each(application.properties, named))
        .raw("sometimes", json_each(application.occurrences, named))
        .raw("custom_faults", json_each(application.custom_faults,
                                        [](const auto& each) { return declared_json(each); }))
        .raw("rewrites", json_each(application.rewrites, name_of))
        .flag("worklist", application.annotations != nullptr)
        .done();
}

int list(const session& invocation, const list_arguments& args) {
    std::vector<const application*> chosen;
    if (args.application) {
        chosen.push_back(value_or_throw(find_application(invocation, *args.application)));
    } else {
        for (const application& each : invocation.applications) chosen.push_back(&each);
    }
    if (args.json) {
        print(json_each(chosen, [](const application* each) { return declared_json(*each); }) +
              "\n");
        return exit_code::holds;
    }
    if (chosen.size() == 1) {
        print(declared_in_words(*chosen.front()));
        return exit_code::holds;
    }
    for (const application* each : chosen) print(line(each->name, each->about).substr(4));
    print("\n" + invocation.program + " list NAME: its commands, properties and parameters\n");
    return exit_code::holds;
}

}  // namespace

void add_list(declaration& parser, session& invocation) {
    const auto args = std::make_shared<list_arguments>();
    declaration command = parser.sub("list", "List the applications, their commands and parameters",
                                     invocation.program + " list skeen-3pc");
    command.word({"APP", "", "Only this application"}, args->application);
    command.toggle("--json", "Print JSON", args->json);
    command.chosen([&invocation, args] {
        invocation.chosen = [&invocation, args] { return list(invocation, *args); };
    });
}

}  // namespace partita::cli
