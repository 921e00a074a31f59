#include <cli/searches/search_options.hpp>

#include <algorithm>
#include <array>

#include <cli/report/failure.hpp>
#include <cli/why/page.hpp>
#include <engine/replaying/files.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/shell_words.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/trials/supervision.hpp>

namespace partita::cli {
namespace {

/// The parameters whose defaults differ between entrances, each with its line in a cluster file.
constexpr std::array<std::pair<std::string_view, std::string_view>, 4> entrance_settings{
    {{partita::detail::delay_max_parameter, "delay-max"},
     {"children", "children"},
     {"recovers", "recovers"},
     {processors_parameter, "processors"}}};

bool has_line(const std::string& cluster_text, std::string_view keyword) {
    const auto lines = shell_words(cluster_text, "");
    return lines && std::ranges::any_of(*lines, [&](const word_line& it) {
               const std::string& first = it.words.front();
               return first.substr(0, first.find(':')) == keyword;
           });
}

}  // namespace

void declare_results(declaration& command, search_options& options) {
    command.toggle("--no-save", "Do not save counterexamples to the corpus", options.no_save);
    declare(command, options.workers, true);
    declare_progress(command, options.progress);
    declare_corpus(command, options.corpus);
    command.output({"--junit", "FILE", "Also write a JUnit report"}, options.junit, "<");
    declare_html(command, options.html);
    command.toggle("--json", "Print JSON", options.json);
}

void declare_failures(declaration& command, search_options& options,
                      const std::string& keep_going_help) {
    command.toggle("--keep-going", keep_going_help, options.keeps_going);
    command.toggle(
        "--skip-known",
        "Ignore failures with the cause of a counterexample in the corpus that still fails",
        options.skips_known);
    command.path({"--base", "DIR",
                  "A built checkout of the base commit: fail only for what the change has caused"},
                 options.base_directory);
    command.path({"--from", "DIR",
                  "With --base: the counterexamples to replay first (default: regressions)"},
                 options.committed_directory);
    command.toggle("--print", "Only print the description of what is tested", options.prints);
}

void check_files(const search_options& options) {
    if (options.junit) check_distinct(*options.junit, options.corpus);
    if (options.html) check_distinct(*options.html, options.corpus);
    if (options.junit && options.junit == options.html)
        throw failure("--junit, --html: expected two files");
}

std::optional<int> begin_with_base(const session& invocation, search_options& options,
                                   const suite_source* suite) {
    if (!options.base_directory) {
        if (options.committed_directory) throw failure("--from: expected --base too");
        return std::nullopt;
    }
    if (options.skips_known) throw failure("--base, --skip-known: expected one of the two");
    if (invocation.check_change == nullptr) throw failure("--base: this program lacks `regress`");
    return invocation.check_change(invocation, options, suite);
}

std::optional<known_bugs> skipped_bugs(const session& invocation, const subject& target,
                                       const search_options& options) {
    if (!options.skips_known) return std::nullopt;
    return known_bugs(invocation,
                      entries_about(target.app, target.base, entries_in(options.corpus)),
                      isolation_of(options.workers));
}

void declare_first_start(declaration& command, bool& is_judged) {
    command.toggle(
        "--first-start",
        "Disturb the first start of every server, also of an image that the project does not "
        "build, and the `setup:` commands",
        is_judged);
}

void check_first_start(const application& app, const schedule& base, bool is_judged) {
    if (!is_judged) return;
    const std::string name(partita::detail::first_start_parameter);
    if (std::ranges::count(app.parameters, name, &parameter::name) == 0)
        throw failure("--first-start: applies only to the servers of a cluster file");
    const auto& settings = base.application.parameters;
    if (settings.contains(name) && settings.at(name) == "off")
        throw failure("--first-start: contradicts " + name + "=off");
}

std::string description_of(const subject& target, const fault_plan& plan) {
    const settings config = target.config();
    std::string kinds = "# the faults of this search: " + joined(names_of(kinds_of(plan)), ",");
    if (limits_nodes(plan)) kinds += "; tolerance " + std::to_string(plan.tolerance);
    kinds += "\n";
    if (!target.app.file) {
        schedule described = target.base;
        for (const auto& [name, keyword] : entrance_settings) {
            if (config.has(name))
                described.application.parameters[std::string(name)] = config.value(name);
        }
        return kinds + to_text(with_host_names(target.app.host_names, described));
    }
    std::string text = target.app.file->text;
    if (!text.ends_with('\n')) text += "\n";
    for (const auto& [name, keyword] : entrance_settings) {
        if (!has_line(target.app.file->text, keyword))
            text.append(keyword).append(": ").append(config.value(name)).append("\n");
    }
    text += kinds;
    for (const auto& [name, value] : target.base.application.parameters) {
        if (name != target.app.file_parameter && name != "nodes")
            text += "# --set " + legible(name) + "=" + legible(value) + "\n";
    }
    return text;
}

std::string drawn_settings(const subject& target, const fault_plan& plan) {
    const auto is_drawn = [&](std::string_view name, fault_kind kind) {
        return plan.allows(kind) && target.config().has(name) &&
               !target.base.application.parameters.contains(std::string(name));
    };
    std::string text;
    if (is_drawn(partita::detail::disk_exits_parameter, fault_kind::disk))
        text += "# in the trials with a disk error: --set disk-exits=restart\n";
    if (is_drawn(partita::detail::setup_sync_parameter, fault_kind::crash) && target.app.prologue)
        text += "# in half of the trials with a power loss: --set setup-sync=off\n";
    return text;
}

}  // namespace partita::cli
