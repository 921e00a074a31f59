#include <cli/searches/search_report.hpp>

#include <algorithm>
#include <filesystem>

#include <cli/options/reproduction.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/why/page.hpp>
#include <engine/replaying/application_files.hpp>
#include <engine/replaying/files.hpp>
#include <partita/schedules/excuse_rules.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/legible.hpp>
#include <partita/trials/host_names.hpp>

namespace partita::cli {
namespace {

namespace fs = std::filesystem;

/// Programs under test see no file whose name begins like that of the usual corpus. The name of the
/// file depends on the target but not on the seed, so repeated searches leave few.
std::optional<std::string> saved_replay(const session& invocation, const excused_trials& entry,
                                        const std::string& corpus_file, const subject* target) try {
    constexpr std::size_t digits = 4;
    const fs::path directory =
        fs::path(corpus_file).parent_path() / (std::string(corpus_usual) + ".excused");
    schedule example = entry.example;
    const schedule system{(target != nullptr ? target->base : example).application, {}, {}};
    const std::string name = to_hex(mix_bits(name_hash(to_text(system)))).substr(0, digits);
    const fs::path file = directory / (std::string(to_text(entry.id)) + "-" + name + ".schedule");
    std::error_code ignored;  // write_file() reports it
    if (fs::create_directory(directory, ignored)) write_file(directory / ".gitignore", "*\n");
    if (const auto app = find_application(invocation, example.application.name);
        app && example.application.parameters.contains((*app)->file_parameter)) {
        std::string& path = example.application.parameters[(*app)->file_parameter];
        path = path_from(directory, path);
    }
    write_result(file, to_text(target != nullptr ? with_host_names(target->app.host_names, example)
                                                 : example));

    std::vector<std::string> words{invocation.program, "run", as_operand(file)};
    if (target != nullptr && target->property)
        words.insert(words.end(), {"--property", *target->property});
    return legible_command(words) + "\n";
} catch (const failure&) {
    return std::nullopt;
}

/// The file, the command or the application.
std::string label_of(const subject& target) {
    const auto& parameters = target.base.application.parameters;
    for (const std::string& each :
         {target.app.file_parameter, std::string("command"), std::string("bin")}) {
        if (parameters.contains(each)) return parameters.at(each);
    }
    return target.app.name;
}

std::string message_of(const violation& problem) { return problem.property + ": " + problem.kind; }

void write_first_page(const search_report& report) {
    const search_options& options = report.options;
    const std::vector<counterexample>& all = report.store.all();
    if (report.end.verdict != verdict::violated || all.empty() || interruptions::came() != 0)
        return complain(options.html.value() +
                        ": not written: no counterexample was found and shrunk");
    const counterexample& first = all.front();
    const stored_schedule input = as_stored(first, report.store.name_of(first.id).value_or("-"),
                                            options.no_save ? "" : options.corpus);
    const isolation_options isolation = isolation_of(options.workers);
    const replayed replay = replay_stored(report.invocation, input, isolation);
    write_page(options.html.value(), diagnose(replayed_subject(report.invocation, input, replay,
                                                               options.corpus, isolation)));
}

const excused_trials& entry_of(const excuse_report& report, const excuse_counts& counts) {
    return *std::ranges::find(counts.entries, parse_excuse(report.name).value(),
                              &excused_trials::id);
}

}  // namespace

std::vector<excuse_report> with_documents(const session& invocation, const excuse_counts& counts,
                                          const name_map& hosts,
                                          const std::optional<std::string>& property) {
    std::vector<excuse_report> reports = excuse_reports(counts);
    for (excuse_report& each : reports) {
        each.replay = run_document(
            invocation, with_host_names(hosts, entry_of(each, counts).example), property);
    }
    return reports;
}

std::string excuses_text(const session& invocation, const excuse_counts& counts, verdict result,
                         const search_options& options, const subject* target) {
    if (options.is_verbose && (options.no_save || result == verdict::violated)) {
        return format_excuses(
            target != nullptr
                ? with_documents(invocation, counts, target->app.host_names, target->property)
                : with_documents(invocation, counts));
    }
    std::vector<excuse_report> reports = excuse_reports(counts);
    for (excuse_report& each : reports) {
        if (options.no_save || result == verdict::violated) break;
        const excused_trials& entry = entry_of(each, counts);
        if (!is_routine_help(entry.id))
            each.replay = saved_replay(invocation, entry, options.corpus, target);
    }
    return format_excuses(reports);
}

std::optional<std::string> search_report::name_of(const bug_group& bug) const {
    return store.name_of(bug.id);
}

std::string search_report::replay_of(const bug_group& bug) const {
    if (const auto name = name_of(bug)) return replay_line(invocation, *name, options.corpus);
    return "replay: " +
           run_document(invocation,
                        with_host_names(target.app.host_names, canonical(bug.shrunk.smallest)),
                        target.property);
}

std::string search_report::next_commands(const bug_group& bug) const {
    const auto name = name_of(bug);
    return (name ? explain_line(invocation, *name, options.corpus) : "") + replay_of(bug);
}

std::string search_report::base_line() const {
    return result.holds_on_base ? "because: a trial is " + std::string(holds_on_base_text) + "\n"
                                : "";
}

std::vector<excuse_report> search_report::excuses() const {
    return with_documents(invocation, result.excuses, target.app.host_names, target.property);
}

std::string search_report::excuses_text() const {
    return cli::excuses_text(invocation, result.excuses, end.verdict, options, &target);
}

std::vector<junit_case> search_report::test_cases() const {
    const junit_case whole{
        .name = label_of(target), .application = target.app.name, .message = "", .details = ""};
    std::vector<junit_case> cases;
    for (const bug_group& each : result.bugs) {
        if (end.verdict != verdict::violated || each.shrunk.report.verdict != verdict::violated)
            continue;
        const violation& problem = each.shrunk.report.violation.value();
        junit_case& entry = cases.emplace_back(whole);
        if (cases.size() > 1) entry.name += " (failure " + std::to_string(cases.size()) + ")";
        entry.outcome = junit_case::result::failed;
        entry.message = message_of(problem);
        entry.details = problem.explanation + "\n" + indented(target.app, each.shrunk.smallest) +
                        replay_of(each);
    }
    if (cases.empty()) {
        junit_case& entry = cases.emplace_back(whole);
        std::optional<violation> reason = end.reason;
        if (!reason && result.first_inconclusive)
            reason = result.first_inconclusive->second.violation;
        if (end.is_nondeterministic) {
            entry.outcome = junit_case::result::failed;
            entry.message = "nondeterministic";
            entry.details = format_nondeterminism(invocation, result.leak.value(), target.property);
        } else if (end.verdict != verdict::holds) {
            entry.outcome = end.verdict == verdict::violated ? junit_case::result::failed
                                                             : junit_case::result::skipped;
            entry.message =
                std::string(to_text(end.verdict)) + (reason ? ": " + message_of(*reason) : "");
            entry.details = reason ? reason->explanation + "\n" : "";
        }
    }
    cases.front().seconds = result.seconds;
    cases.front().output = format_excuses(excuses());
    return cases;
}

int search_report::finish(const std::string& command) const {
    store.warn_if_unsaved();
    if (options.junit) write_file(*options.junit, junit_report(test_cases(), "partita " + command));
    if (options.html) write_first_page(*this);
    return exit_code_of(end);
}

}  // namespace partita::cli
