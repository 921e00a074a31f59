#include <optional>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/wording/json_report.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/programs.hpp>

#include "commands.hpp"

namespace partita::cli {
namespace {

struct faults_arguments {
    std::optional<std::string> application;
    bool json = false;
};

struct fault_report : fault_line {};
PARTITA_PARTIAL_MESSAGE(fault_report, usage, kind, about)

/// The built-in faults, then the application's.
std::vector<fault_line> lines_for(const application* application) {
    std::vector<fault_line> all = fault_lines();
    if (application == nullptr) return all;
    std::erase_if(all, [&](const fault_line& each) {
        const auto kind = parse_fault_kind(each.kind);
        return kind && (*kind == fault_kind::custom || !check_fault_kind(*application, *kind));
    });
    for (const custom_fault& each : application->custom_faults)
        all.push_back({"fault [end] " + each.usage, "custom", each.about});
    for (const message_rewrite& each : application->rewrites)
        all.push_back(
            {"rewrite MESSAGE as " + each.name, "corruption", "one of " + application->name});
    return all;
}

int print_faults(const session& invocation, const faults_arguments& args) {
    const application* const chosen =
        args.application ? value_or_throw(find_application(invocation, *args.application))
                         : nullptr;
    const std::vector<fault_line> all = lines_for(chosen);
    if (args.json) {
        print_json(reports_on<fault_report>(all));
        return exit_code::holds;
    }
    for (const fault_line& each : all) {
        const std::string kind = each.kind.empty() ? "" : "(--kinds " + each.kind + ")";
        print((kind.empty() ? each.usage : padded(each.usage, 50) + kind) + "\n" +
              hanging("", each.about, 4));
    }
    print(
        "\nMESSAGE  n1 -> n2 commit #1\n"
        "EVENT    with 'at': send|receive MESSAGE, VERB FILE or timer TYPE #1;\n"
        "             for crash, restart, kill and stop also command #1 and end #1\n"
        "         with 'after' or 'until': MESSAGE, NODE at timer TYPE #1,\n"
        "             NODE at command #1, and others in docs/common/schedules.md\n"
        "VERB     " +
        joined(disk_verbs, "|") +
        "; for writeback, no sync,\n             but also attributes and clear\nFILE     db #1\n");
    return exit_code::holds;
}

}  // namespace

void add_faults(declaration& parser, session& invocation) {
    declaration command = parser.sub("faults", "List the faults and their schedule syntax", "kv");
    auto& args = command.runs<faults_arguments>(invocation, print_faults);
    command.word({"APP", "", "Include this application's custom faults"}, args.application);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
