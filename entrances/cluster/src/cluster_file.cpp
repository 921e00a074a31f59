#include "cluster_file.hpp"

#include <algorithm>
#include <utility>

#include <partita/applications/program_nodes.hpp>
#include <partita/compose/compose.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

#include "cluster_keywords.hpp"
#include "cluster_mistakes.hpp"
#include "layout_builder.hpp"
#include "operations/operation_steps.hpp"
#include "workload/cluster_workload.hpp"
#include "workload/workload_phases.hpp"

namespace partita::detail {
namespace {

/// `command` is quoted as in a shell.
result<std::vector<cluster_line>> lines_of_one_program(const std::string& command) {
    const auto lines = shell_words(command, "command");
    if (!lines && command.find('\n') != std::string::npos)
        return fail(error_code::bad_input,
                    "command: expected arguments without line breaks; put a script into a file");
    if (!lines) return tl::unexpected(lines.error());
    if (lines->size() != 1)
        return fail(error_code::bad_input, "command: expected a program and its arguments");
    secret_values secrets;
    if (const std::optional<std::string> missing = add_marked_variables(command, secrets))
        return fail(error_code::bad_input, "command: " + unset_secret_text(*missing));
    std::vector<cluster_line> all{{1, find_keyword("client"), "program", lines->front().words},
                                  {2, find_keyword("faulty"), "", {"program"}},
                                  {3, find_keyword("faults"), "", {"stall"}}};
    unmask_words(all, secrets);
    return all;
}

/// Applies `change` to each copy that a layout has of the host's address.
void change_address(cluster_layout& cluster, cluster_host& host, const auto& change) {
    change(host.address);
    for (cluster_host& each : cluster.hosts) {
        for (network_host& copy : each.program.hosts) {
            if (copy.node == host.address.node) change(copy);
        }
    }
}

void keep_addresses(cluster_layout& cluster) {
    for (cluster_host& each : cluster.hosts) {
        if (std::exchange(each.gets_new_addresses, false) && !each.plan.may_be_replaced)
            change_address(cluster, each, [](network_host& it) { it.may_move = false; });
    }
}

void add_docker_facts(cluster_layout& cluster, const std::string& path) {
    if (path.empty() || !compose::is_compose_file(path)) return;
    const result<compose::translation>& project = compose::translate_file(path);
    if (!project) return;
    for (cluster_host& each : cluster.hosts) {
        each.program.is_unconfined = project->unconfined.contains(each.address.name);
        const auto names = project->docker_names.find(each.address.name);
        if (names == project->docker_names.end()) continue;
        change_address(cluster, each, [&](network_host& it) { it.docker_names = names->second; });
    }
}

/// A parameter has its value in the lines after its declaration.
std::vector<cluster_line> with_parameter_values(std::vector<cluster_line> lines,
                                                const cluster_defaults& defaults,
                                                const word_list& values) {
    std::map<std::string, std::string> declared;
    for (cluster_line& line : lines) {
        for (std::size_t index = declared.size();
             index < values.size() && defaults.parameter_lines[index] < line.number; ++index)
            declared[defaults.parameters[index].name] = values[index];
        for (std::string& word : line.words) word = substituted(word, declared);
    }
    return lines;
}

}  // namespace

result<std::shared_ptr<const cluster_file>> cluster_file::parse(
    const application_file& source, const std::vector<parameter>& reserved) {
    auto lines = read_cluster_lines(source.text, source.path);
    if (!lines) return tl::unexpected(lines.error());
    unmask_words(*lines, source.secrets);
    auto defaults = build_defaults(*lines, source.path);
    if (!defaults) return tl::unexpected(defaults.error());
    if (!source.tolerates_mistakes) {
        if (const auto status = refuse_mistakes(*lines, *defaults, source.path); !status)
            return tl::unexpected(status.error());
    }
    word_list values;
    for (const parameter& each : defaults->parameters) {
        if (std::ranges::count(reserved, each.name, &parameter::name) != 0) {
            return fail_at_line(
                source.path, defaults->parameter_lines[values.size()],
                "every cluster has a parameter " + each.name + ": expected another name");
        }
        values.push_back(each.usual);
    }
    auto file = std::make_shared<cluster_file>();
    file->path_ = source.path;
    file->lines_ = std::move(*lines);
    file->defaults_ = std::move(*defaults);
    auto layout = file->build(values);
    if (!layout) return tl::unexpected(layout.error());
    file->usual_ = std::move(*layout);
    return file;
}

std::shared_ptr<const cluster_file> cluster_file::of_one_program() {
    auto file = std::make_shared<cluster_file>();
    file->is_one_program_ = true;
    file->defaults_.delay_max = "auto";
    file->defaults_.parameters = {
        {"command", "none", "the program and its arguments, quoted as in a shell"}};
    file->usual_ = file->build({"none"}).value();
    return file;
}

result<cluster_layout> cluster_file::build(const word_list& values) const {
    PARTITA_ASSERT(values.size() == parameters().size());
    if (is_one_program_) {
        return lines_of_one_program(values.front())
            .and_then(
                [this](const std::vector<cluster_line>& it) { return build_layout(it, path_); })
            .map([](cluster_layout it) {
                // Nothing writes to it, so a program that reads it would wait indefinitely.
                for (cluster_host& each : it.hosts) each.program.has_input = false;
                it.is_one_program = true;
                return it;
            });
    }
    return build_layout(with_parameter_values(lines_, defaults_, values), path_);
}

const result<cluster_layout>& cluster_file::layout(const settings& parameters) const {
    word_list values;
    for (const parameter& each : defaults_.parameters)
        values.push_back(parameters.value(each.name));
    word_list key = values;
    const bool keeps_addresses = !is_one_program_ && parameters.is(new_addresses_parameter, "off");
    if (keeps_addresses) key.emplace_back(new_addresses_parameter);
    const std::string& search_path = key.emplace_back(parameters.value(search_path_parameter));
    const std::scoped_lock lock(mutex_);
    if (const auto entry = layouts_.find(key); entry != layouts_.end()) return entry->second;
    auto layout = build(values).and_then([&](cluster_layout it) -> result<cluster_layout> {
        const cluster_host* const host = it.template_host();
        if (host != nullptr && host->tests.commands != usual_.template_host()->tests.commands)
            return fail(error_code::bad_input,
                        path_ + ": the commands of a template cannot depend on a parameter");
        if (it.workload && !has_same_steps(*it.workload, *usual_.workload)) {
            return fail(error_code::bad_input,
                        path_ +
                            ": the name, clients, processes, servers and functions of a workload "
                            "cannot depend on a parameter");
        }
        if (allowed_operations(it) != allowed_operations(usual_)) {
            return fail(error_code::bad_input,
                        path_ + ": which operations are allowed cannot depend on a parameter");
        }
        // The properties are those of the usual layout.
        if (it.workload && it.workload->outage_max && !usual_.workload->outage_max) {
            return fail(error_code::bad_input,
                        path_ + ": a parameter cannot switch `available` on: make a duration its " +
                            "default, which `off` can replace");
        }
        it.search_path = search_path_in(search_path).value_or(it.search_path);
        for (cluster_host& each : it.hosts) each.program.search_path = it.search_path;
        for (auto& [line, target] : it.requirements) target.search_path = it.search_path;
        if (keeps_addresses) keep_addresses(it);
        add_docker_facts(it, path_);
        return with_checked_programs(std::move(it));
    });
    return layouts_.emplace(std::move(key), std::move(layout)).first->second;
}

result<void> cluster_file::check_varied_values(const settings& parameters) const {
    const auto is_same_machine = [](const cluster_host& one, const cluster_host& other) {
        return one.address.name == other.address.name && one.address.node == other.address.node &&
               one.role == other.role;
    };
    for (const auto& [name, values] : varied_values()) {
        for (const std::string& value : values) {
            settings variant = parameters;
            variant.set(name, value);
            const result<cluster_layout>& other = layout(variant);
            if (other && std::ranges::equal(other->hosts, usual_.hosts, is_same_machine)) continue;
            const std::string problem =
                other ? path_ + ": the machines cannot depend on a varied parameter"
                      : other.error().message;
            return fail(error_code::bad_input,
                        problem + " (with the value " + shown(value) + " of " + name + ")");
        }
    }
    return {};
}

result<cluster_layout> cluster_file::with_checked_programs(cluster_layout layout) const {
    for (const auto& [line, target] : layout.requirements) {
        std::vector<word_list> key{
            target.command, target.environment, {target.user, layout.search_path}};
        // The files of a container depend on all its mounts.
        if (!target.container && checked_programs_.contains(key)) continue;
        if (const auto status = check_program(target); !status)
            return fail_at_line(path_, line, status.error().message);
        if (!target.container) checked_programs_.insert(std::move(key));
    }
    return layout;
}

}  // namespace partita::detail
