#include "prepared_schedule.hpp"

#include <partita/runtime/overlay_change.hpp>
#include <partita/trials/chosen_overlay.hpp>

#include <algorithm>
#include <set>

#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>

namespace partita {
namespace detail {
namespace {

/// Resolves the names in one schedule.
class preparer {
   public:
    preparer(const application& app, const settings& config)
        : application_(app),
          nodes_(nodes_of(config)),
          has_overlay_(!config.is("overlay", "none")) {}

    result<prepared_step> prepare_step(const step& each) const {
        if (const auto* wait = std::get_if<wait_step>(&each)) return prepared_step{*wait};
        if (const auto* line = std::get_if<fault_step>(&each)) {
            auto fault = parse_fault(application_, *line);
            if (!fault) return tl::unexpected(fault.error());
            for (const node_id id : fault->nodes()) {
                if (!knows(id)) return unknown_node(id.name(), to_text(each));
            }
            if (fault->kind == fault_kind::overlay_change) {
                if (auto status = check_change(*fault, to_text(each)); !status)
                    return tl::unexpected(status.error());
            }
            return prepared_step{std::move(*fault)};
        }
        if (std::holds_alternative<await_step>(each)) return prepared_step{await_step{}};
        if (const auto* check = std::get_if<check_step>(&each)) {
            return prepare_check(*check, to_text(each));
        }
        return prepare_command(std::get<command>(each), to_text(each));
    }

    result<site_action> prepare_deviation(const deviation& each) const {
        auto action = parse_action(each);
        if (!action) return tl::unexpected(action.error());
        if (action->form->verb == "rewrite") {
            const std::string& name = action->arguments.text;
            const auto same = [&](const message_rewrite& rewrite) { return rewrite.name == name; };
            if (std::none_of(application_.rewrites.begin(), application_.rewrites.end(), same)) {
                return fail(error_code::unknown_name,
                            "deviation '" + to_text(each) + "': application " + application_.name +
                                " has no rewrite '" + name + "'",
                            name);
            }
        }
        if (action->form->argument == fault_word::rest) {
            const auto fault = parse_fault(application_, affected_nodes(*action, each.site));
            if (!fault) {
                return fail(fault.error().code,
                            "deviation '" + to_text(each) + "': " + fault.error().message,
                            fault.error().word);
            }
            if (application_.find_custom_fault(fault->name)->on_node)
                action->arguments.text = "NODE";
        }
        return action;
    }

   private:
    /// Returns the equivalent fault step on the node of the site.
    [[nodiscard]] fault_step affected_nodes(const site_action& action,
                                            const site_label& site) const {
        std::vector<std::string> words = action.arguments.words;
        const std::string name = words.front();
        words.erase(words.begin());
        const custom_fault* const definition = application_.find_custom_fault(name);
        const std::string& label = site.text();
        if (definition != nullptr && definition->on_node)
            words.insert(words.begin(), label.substr(0, label.find(' ')));
        return {name, words};
    }
    [[nodiscard]] bool knows(node_id id) const {
        return std::find(nodes_.begin(), nodes_.end(), id) != nodes_.end();
    }
    [[nodiscard]] result<void> check_change(const read_fault& fault,
                                            const std::string& line) const {
        if (!has_overlay_) {
            return fail(error_code::bad_input,
                        "'" + line +
                            "': the nodes have no overlay to change: expected a parameter "
                            "such as overlay=full-mesh");
        }
        const auto choice = overlay_for_all(fault.arguments.text, application_.overlays);
        if (!choice) return fail(error_code::bad_input, "'" + line + "': " + choice.error());
        return {};
    }
    [[nodiscard]] tl::unexpected<error> unknown_node(const std::string& name,
                                                     const std::string& line) const {
        return fail(error_code::unknown_name,
                    "'" + line + "': unknown node '" + name + "': expected n1 to n" +
                        std::to_string(nodes_.size()),
                    name);
    }
    [[nodiscard]] result<prepared_step> prepare_check(const check_step& check,
                                                      const std::string& line) const {
        for (const property& each : application_.properties) {
            if (each.name == check.property) return prepared_step{prepared_check{&each}};
        }
        const std::string names = joined_names(application_.properties, &property::name);
        return fail(error_code::unknown_name,
                    "'" + line + "': application " + application_.name + " has no property '" +
                        check.property + "': expected " +
                        (names.empty() ? "none, since it declares none" : "one of " + names),
                    check.property);
    }
    /// How to write the fault that an unknown command resembles; empty if there is none.
    [[nodiscard]] std::string fault_hint(const command& unknown) const {
        fault_step fault{unknown.name, unknown.arguments};
        if (!unknown.node.empty()) fault.arguments.insert(fault.arguments.begin(), unknown.node);
        const auto parsed = parse_fault(application_, fault);
        if (!parsed && fault.arguments.size() > 2 &&
            (fault.arguments[1] == "->" || fault.arguments[1] == "at" ||
             fault.arguments[1] == "after"))
            return "a deviation, whose site ends in an ordinal such as #1";
        return parsed || parsed.error().code != error_code::unknown_name
                   ? "'" + to_text(step{fault}) + "'"
                   : "";
    }
    [[nodiscard]] result<prepared_step> prepare_command(const command& command,
                                                        const std::string& line) const {
        const command_definition* const definition = application_.find_command(command.name);
        if (definition == nullptr) {
            if (const std::string hint = fault_hint(command); !hint.empty())
                return fail(error_code::unknown_name,
                            "'" + line + "': '" + command.name +
                                "' is not a command: did you mean " + hint + "?",
                            command.name);
            return fail(error_code::unknown_name,
                        "'" + line + "': application " + application_.name + " has no command '" +
                            command.name + "': expected one of " +
                            joined_names(application_.commands, &command_definition::name),
                        command.name);
        }
        if (definition->on_node == command.node.empty()) {
            return fail(error_code::bad_input,
                        "'" + line + "': expected " +
                            (definition->on_node ? "a node first: n1 " : "no node: ") +
                            definition->usage);
        }
        if (command.arguments.size() < definition->arguments_least ||
            command.arguments.size() > definition->arguments_most) {
            return fail(error_code::bad_input, "'" + line + "': expected " + definition->usage);
        }
        const std::string& name = definition->node_argument
                                      ? command.arguments.at(*definition->node_argument)
                                      : command.node;
        const node_id target = name.empty() ? nodes_.front() : node_id(name);
        if (!knows(target)) return unknown_node(name, line);
        return prepared_step{prepared_command{definition, command, target, to_text(command)}};
    }

    const application& application_;
    std::vector<node_id> nodes_;
    bool has_overlay_;
};

/// Requires: settings_of has checked them.
link_model link_of(const settings& config) {
    return {*parse_bandwidth(config.value("bandwidth")),
            *parse_byte_count("window", config.value("window")),
            *parse_byte_count("queue", config.value("queue"))};
}

}  // namespace
}  // namespace detail

overlay_factory overlay_of(const application& application, const settings& settings) {
    constexpr std::size_t contacts_max = 10;
    const std::string& text = settings.value("overlay");
    if (text == "none") return {};
    const auto& kinds = all_overlays();
    const auto kind = std::find_if(kinds.begin(), kinds.end(),
                                   [&](overlay_kind each) { return row_of(each).name == text; });
    overlay_options options = kind == kinds.end()
                                  ? parse_overlay(text, application.overlays).value()
                                  : overlay_options{.kind = *kind};
    const overlay_row& row = row_of(options);
    for (const node_id each : nodes_of(settings)) {
        const std::size_t limit = row.has_roles             ? 1
                                  : row.settings != nullptr ? contacts_max
                                                            : SIZE_MAX;
        if (options.contacts.size() < limit) options.contacts.push_back(contact_named(each.name()));
    }
    if (!row.has_roles) {
        return [options](const peer_spec& self, std::uint64_t incarnation) {
            return make_overlay(options, self, incarnation);
        };
    }
    const overlay_role client = client_among(nodes_of(settings).size());
    return [options, client](const peer_spec& self, std::uint64_t incarnation) {
        overlay_options node_options = options;
        node_options.role = self.id == node_id("n1") ? overlay_role::server : client;
        return make_overlay(node_options, self, incarnation);
    };
}

namespace detail {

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
    output.settings = std::move(*config);
    output.nodes = nodes_of(output.settings);
    output.latency = *parse_latency(output.settings.value("latency"));
    output.link = link_of(output.settings);
    output.seed = output.settings.number("seed");
    output.overlay = overlay_of(application, output.settings);
    if (!application.channels.empty())
        output.channels = std::make_shared<const channel_table>(application.channels);
    const preparer resolver(application, output.settings);
    for (const step& each : input.steps) {
        auto entry = resolver.prepare_step(each);
        if (!entry) return fail_in(schedule_part::steps, output.steps.size(), entry.error());
        if (const auto* fault = std::get_if<read_fault>(&*entry);
            fault != nullptr && !fault->ends && row_of(fault->kind).makes_faulty) {
            for (const node_id id : fault->faulty()) output.faulty.push_back(id);
        }
        output.steps.push_back(std::move(*entry));
    }
    std::set<std::string> crash_sites;
    for (const deviation& each : input.deviations) {
        auto entry = resolver.prepare_deviation(each);
        if (!entry)
            return fail_in(schedule_part::deviations, output.decisions.size(), entry.error());
        if (entry->kind == fault_kind::crash && !crash_sites.insert(each.site.text()).second) {
            return fail(error_code::bad_input, "deviation '" + to_text(each) +
                                                   "': another one crashes the node there already");
        }
        if (entry->form->at_node() && row_of(entry->kind).makes_faulty) {
            const std::string& label = each.site.text();
            output.faulty.emplace_back(label.substr(0, label.find(' ')));
        }
        output.after_others = output.after_others || depends_on_other_node(each);
        output.decisions.push_back(output.actions.add(*entry, each.site));
    }
    return output;
}

result<prepared_step> prepare(const prepared_schedule& base, const step& each) {
    return preparer(*base.application, base.settings).prepare_step(each);
}

}  // namespace detail

result<void> check_schedule(const application& application, const schedule& input) {
    const auto prepared = detail::prepare(application, input);
    if (!prepared) return tl::unexpected(prepared.error());
    return {};
}

}  // namespace partita
