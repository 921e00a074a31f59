
#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <memory>

#include <cli/campaign/campaign.hpp>
#include <cli/campaign/campaign_report.hpp>
#include <cli/campaign/engines.hpp>
#include <cli/campaign/local_run.hpp>
#include <cli/campaign/shard.hpp>
#include <cli/campaign/working_directory.hpp>
#include <cli/commands/base_failures.hpp>
#include <cli/commands/interruptible.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/why/page.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/input_files.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/interruptions.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

namespace fs = std::filesystem;

struct campaign_arguments {
    std::string file;
    std::vector<std::string> results;
    std::optional<std::string> shard;
    std::optional<std::uint64_t> shards;
    std::optional<std::string> out;
    std::optional<std::string> continued_file;
    std::optional<std::string> base;
    std::vector<std::string> baselines;
    std::optional<std::chrono::nanoseconds> budget;
    std::optional<std::string> junit;
    std::optional<std::string> html;
    worker_options workers;
    bool partial = false;
    bool json = false;
};

// ---- one shard ---------------------------------------------------------------------------------

/// `nightly-3-of-8.db`; a whole campaign is `nightly.db`.
std::string default_name(const fs::path& campaign, const campaign_shard& shard) {
    const std::string suffix = shard.count == 1 ? ""
                                                : "-" + std::to_string(shard.number) + "-of-" +
                                                      std::to_string(shard.count);
    return campaign.stem().string() + suffix + ".db";
}

/// Returns the result file: `out`, or the default name in it if it is a directory.
fs::path result_path(const campaign_arguments& args, const campaign_shard& shard) {
    const fs::path name = default_name(args.file, shard);
    if (!args.out) return name;
    return fs::is_directory(*args.out) ? *args.out / name : fs::path(*args.out);
}

/// Whether the file already has these results. Throws failure if it is not a result file or belongs
/// to another shard.
bool is_done(const fs::path& file, const campaign& campaign, const campaign_shard& shard) {
    if (!fs::exists(file)) return false;
    const campaign_results results = value_or_throw(read_campaign_results(file));
    const bool same_shard =
        results.shards == (shard.count == 1 ? std::vector<campaign_shard>{} : std::vector{shard});
    if (!same_shard) {
        std::vector<std::string> names;
        for (const campaign_shard& each : results.shards) names.push_back("shard " + to_text(each));
        throw failure(file.string() + ": has " + (names.empty() ? "a whole run" : joined(names)) +
                      "; expected a file for shard " + to_text(shard));
    }
    if (campaign.base) return false;  // the results do not record its files
    return std::ranges::count(results.units, unit_end::not_run, &campaign_unit::end) == 0 &&
           results.campaign == campaign.digest && results.program == program_identity() &&
           !changed_input(results.inputs, campaign.directory);
}

/// Overwrites only a result file.
void write_results(const fs::path& file, const campaign_results& results) {
    if (fs::exists(file)) (void)value_or_throw(read_campaign_results(file));
    // A log left by a crashed reader of the old file would be applied to the new one.
    for (const char* const log : {"-wal", "-shm"}) fs::remove(fs::path(file) += log);
    write_file(file, value_or_throw(to_corpus_bytes(results)));
}

fs::path progress_path(const fs::path& results) { return results.string() + ".progress"; }

std::unique_ptr<resume_file> open_progress(const campaign& work, const fs::path& results) {
    const fs::path path = progress_path(results);
    auto file = resume_file::open(path, work.digest + program_identity() + work.base_stamp,
                                  resume_file::foreign::replace);
    if (!file) throw failure(path.string() + ": " + file.error().message);
    return std::move(*file);
}

/// Applies `--base`, which adds a line for the committed counterexamples unless there is one.
campaign campaign_of(const session& invocation, const campaign_arguments& args) {
    if (args.base && args.continued_file)
        throw failure("--base, --continue: expected one of the two");
    if (args.base) check_base(*args.base);
    campaign work =
        interruptible([&] { return read_campaign(invocation, args.file, args.workers.jobs); });
    if (!args.base) return work;
    const fs::path directory = fs::relative(work.directory);
    if (*directory.begin() == "..")
        throw failure("--base: expected the campaign file below the working directory");
    if (!fs::is_directory(*args.base / directory))
        throw failure("--base " + *args.base + ": has no directory " + directory.string());

    base_options base = base_options_for(*args.base, args.workers);
    base.isolation.jobs = 1;
    const std::vector<std::string> replay_words{"regress", committed_usual};
    bool has_replays = false;
    for (const campaign_line& each : work.lines) {
        has_replays = has_replays || each.words == replay_words;
        if (const auto* const suite = std::get_if<suite_search>(&each.search))
            base.tests.merge(build_tests_in(invocation, *args.base / directory, suite->options));
    }
    work.base = open_base(invocation, std::move(base));
    work.digest = content_digest(work.digest + "base");
    work.base_stamp = stamp_of(*args.base);
    if (directory != "." && has_committed_counterexamples())
        complain(
            "warning: ./regressions is not replayed, because it is not next to the campaign file");

    const working_directory within(work.directory);
    if (has_replays || !has_committed_counterexamples()) return work;
    const campaign replays = parse_campaign(invocation, shell_line(replay_words), "--base", ".");
    work.lines.push_back(replays.lines.front());
    work.units += replays.units;
    work.digest = content_digest(work.digest + replays.digest);
    return work;
}

/// Applies `--continue`. The campaign writes `results`.
void start_from_earlier(campaign& work, const campaign_arguments& args, const fs::path& results) {
    if (!args.continued_file) return;
    // Otherwise the same command could not tell a new night from one that it must finish.
    if (fs::weakly_canonical(*args.continued_file) == fs::weakly_canonical(results))
        throw failure("--continue " + escaped(*args.continued_file) +
                      ": expected another file than the results; use --out");
    check_distinct(results, *args.continued_file);
    if (!continue_from(work, *args.continued_file))
        complain(escaped(*args.continued_file) +
                 " does not exist: the campaign starts from nothing");
}

engine_shard select_shard(const campaign_arguments& args) {
    if (args.shard) return {parse_shard("--shard", *args.shard), ""};
    const auto found = shard_of_engine([](const char* name) {
        const char* const value = std::getenv(name);
        return value == nullptr ? std::nullopt : std::optional<std::string>(value);
    });
    // Bazel fails a sharded test that does not create this file.
    const char* const status_file = std::getenv("TEST_SHARD_STATUS_FILE");
    if (found && found->engine == "Bazel" && status_file != nullptr) write_file(status_file, "");
    if (found) return *found;
    throw failure("expected --shard 3/8, or the environment of one of " + joined(engine_names()));
}

struct shard_work {
    std::size_t units = 0;
    std::size_t counterexamples = 0;
};
PARTITA_PARTIAL_MESSAGE(shard_work, units, counterexamples)

struct shard_report {
    std::string file;
    std::string shard;
    flattened<shard_work> work;  ///< absent if the shard had run before
    std::optional<std::map<std::string, std::string>> images;  ///< see campaign::images
    bool up_to_date = !work.group;
};
PARTITA_PARTIAL_MESSAGE(shard_report, file, shard, up_to_date, work, images)

void print_shard(const shard_report& report, std::string_view engine, bool json) {
    if (json) return print_json(report);
    for (const auto& [machine, digests] :
         report.images.value_or(std::map<std::string, std::string>{}))
        print(std::string("image of ").append(machine).append(": ").append(digests).append("\n"));
    std::string line = report.file + ": shard " + report.shard;
    if (!engine.empty()) line += " (" + std::string(engine) + ")";
    if (report.up_to_date) return print(line + " is up to date\n");
    print(line + ", " + counted(report.work.group->units, "unit") + " of work, " +
          counted(report.work.group->counterexamples, "counterexample") + "\n");
}

int run_one_shard(const session& invocation, const campaign_arguments& args) {
    campaign work = campaign_of(invocation, args);
    const auto [shard, engine] = select_shard(args);
    const fs::path file = result_path(args, shard);
    start_from_earlier(work, args, file);
    const auto images = only_if(!work.images.empty(), work.images);
    if (is_done(file, work, shard)) {
        print_shard({file.string(), to_text(shard), {}, images}, engine, args.json);
        return exit_code::holds;
    }
    check_writable(file);
    const interruptions signal_guard;
    const std::unique_ptr<resume_file> units = open_progress(work, file);
    unit_progress progress(*units, work.directory);
    try {
        run_units(invocation, work, shard, progress, isolation_of(args.workers),
                  [&](unit_outcome it) { progress.add(std::move(it)); });
    } catch (const interrupted&) {
        const campaign_results part = results_of(work, shard, progress);
        const auto left = static_cast<std::size_t>(
            std::ranges::count(part.units, unit_end::not_run, &campaign_unit::end));
        complain("interrupted: " + std::to_string(part.units.size() - left) + " of " +
                 counted(part.units.size(), "unit") + " done, " +
                 counted(part.found.size(), "counterexample") + "; the same command continues");
        return exit_code::inconclusive;
    }
    const campaign_results result = results_of(work, shard, progress);
    write_results(file, result);
    units->remove();
    const shard_work done{result.units.size(), result.found.size()};
    print_shard({file.string(), to_text(shard), {done}, images}, engine, args.json);
    return exit_code::holds;  // a finding is no reason to run it again
}

// ---- all on this machine -----------------------------------------------------------------------

void write_first_page(const session& invocation, const campaign_report& report,
                      const campaign_arguments& args) {
    const auto found = report.news();
    if (found.empty()) return complain(*args.html + ": not written: no failure is new");
    const std::string file = fs::absolute(*args.html);
    const working_directory within(report.directory.empty() ? "." : report.directory);
    const stored_schedule input = as_stored(*found.front(), "-", "");
    const isolation_options isolation = isolation_of(args.workers);
    const replayed replay = replay_stored(invocation, input, isolation);
    write_page(file,
               diagnose(replayed_subject(invocation, input, replay, corpus_usual, isolation)));
}

/// Throws failure if a report would replace one of the files.
void check_reports(const campaign_arguments& args, std::vector<std::string> files) {
    for (const auto& report : {args.junit, args.html}) {
        if (!report) continue;
        for (const std::string& each : files) check_distinct(*report, each);
        files.push_back(*report);
    }
}

int print_results(const session& invocation, const campaign_report& report,
                  const campaign_arguments& args) {
    print(args.json ? json_of(invocation, report)
                    : progress_in_words(report.all) + news_in_words(invocation, report));
    if (args.junit)
        write_file(*args.junit,
                   junit_report(test_cases_of(invocation, report), "partita campaign"));
    if (args.html) write_first_page(invocation, report, args);
    return exit_code_of(report);
}

/// Writes the results to `file`. Its file of progress remains unless they are complete.
void run_all_units(const session& invocation, const campaign& work, const campaign_arguments& args,
                   const fs::path& file) {
    std::error_code ignored;
    fs::create_directories(file.parent_path(), ignored);
    check_writable(file);
    const std::unique_ptr<resume_file> units = open_progress(work, file);
    unit_progress progress(*units, work.directory);
    const std::uint64_t shards = std::clamp<std::uint64_t>(
        args.shards.value_or(args.workers.jobs), 1, std::max<std::uint64_t>(1, work.units));
    const interruptions signal_guard;
    run_locally(invocation, work,
                {.shards = shards, .isolation = isolation_of(args.workers), .budget = args.budget},
                progress);
    const campaign_results all = results_of(work, {}, progress);
    write_results(file, all);
    if (std::ranges::count(all.units, unit_end::not_run, &campaign_unit::end) == 0) units->remove();
}

int run_campaign(const session& invocation, const campaign_arguments& args) {
    campaign work = campaign_of(invocation, args);
    const fs::path file = result_path(args, {1, 1});
    check_reports(args, {args.file, file, progress_path(file)});
    if (args.continued_file) check_reports(args, {*args.continued_file});
    start_from_earlier(work, args, file);
    if (!is_done(file, work, {1, 1})) {
        run_all_units(invocation, work, args, file);
    } else if (!args.json) {
        print(file.string() + " is up to date\n");
    }
    campaign_report report = read_report({file.string()});
    report.directory = fs::path(args.file).parent_path();
    return print_results(invocation, report, args);
}

// ---- shard results -----------------------------------------------------------------------------

int merge_shards(const session& invocation, const campaign_arguments& args) {
    const campaign_report read = read_report(args.results);
    const auto missing = missing_shards(read.all);
    if (!missing.empty() && !args.partial) {
        throw failure("missing: shard " +
                      joined_names(missing, [](const auto& each) { return to_text(each); }) +
                      " (use --partial to merge anyway)");
    }
    write_results(*args.out, read.all);
    (void)print_results(invocation, read_report({*args.out}), args);
    return exit_code::holds;
}

int show_campaign(const session& invocation, const campaign_arguments& args) {
    (void)print_results(invocation, read_report(args.results), args);
    return exit_code::holds;
}

int gate(const session& invocation, const campaign_arguments& args) {
    check_reports(args, args.results);
    check_reports(args, args.baselines);
    campaign_report read = read_report(args.results);
    for (const std::string& each : args.baselines)
        read.baseline.merge(failures_in(invocation, each, args.results));
    return print_results(invocation, read, args);
}

}  // namespace

void add_campaign(declaration& parser, session& invocation) {
    declaration group =
        parser.sub("campaign", "Split large searches into shards and merge their results",
                   "run nightly.campaign");
    group.needs_sub();
    const auto args = std::make_shared<campaign_arguments>();

    const auto declare_files = [&](declaration& parent) {
        parent.output({"--junit", "FILE", "Also write a JUnit report"}, args->junit, "<");
        parent.output({"--html", "FILE", "Also write a page that explains the first new failure"},
                      args->html, "<");
    };
    const auto declare_start = [&](declaration& parent) {
        parent.word({"--continue", "FILE",
                     "Start from what an earlier campaign has learned, and go on past its bugs"},
                    args->continued_file);
        parent.path({"--base", "DIR",
                     "A built checkout of the base commit: report only what the change has caused"},
                    args->base);
    };
    declaration command =
        group.sub("run", "Run a whole campaign on this machine", "nightly.campaign");
    command.runs(invocation, run_campaign, args);
    command.word({"FILE", "", "A campaign file: one search per line", true}, args->file);
    command.number(
        {"--shards", "N", "Number of shards, one process each (default: same as --jobs)"},
        {1, 100'000}, args->shards);
    command.word(
        {"--out", "FILE|DIR", "Output file or directory (default: the campaign's name with .db)"},
        args->out);
    declare_start(command);
    command.duration(
        {"--budget", "DURATION", "Stop after this real time; the same command continues"},
        {1ms, 24h * 365}, args->budget);
    declare_files(command);
    declare(command, args->workers, true);
    command.toggle("--json", "Print JSON", args->json);

    command = group.sub("shard", "Run one shard of a campaign, for use with a job launcher",
                        "nightly.campaign --shard 3/8");
    command.runs(invocation, run_one_shard, args);
    command.word({"FILE", "", "A campaign file: one search per line", true}, args->file);
    command.word({"--shard", "I/N", "Shard to run (default: from the job launcher's environment)"},
                 args->shard);
    command.word(
        {"--out", "FILE|DIR", "Output file or directory (default: a name like nightly-3-of-8.db)"},
        args->out);
    declare_start(command);
    declare(command, args->workers, true);
    command.toggle("--json", "Print JSON", args->json);

    const auto reads_results = [&](auto action) {
        command.runs(invocation, action, args);
        command.words({"FILE", "", "Result files of shard, merge or run", true}, args->results);
        command.toggle("--json", "Print JSON", args->json);
    };
    command = group.sub("merge", "Merge shards into the result that a single run would produce",
                        "nightly-*.db --out nightly.db");
    reads_results(merge_shards);
    command.word({"--out", "FILE", "Write the merged results to this file", true}, args->out);
    command.toggle("--partial", "Merge even if shards are missing", args->partial);

    command = group.sub("status", "Show progress, missing shards and findings", "nightly-*.db");
    reads_results(show_campaign);

    command = group.sub("gate", "Fail if there is a new finding", "nightly.db --baseline known.db");
    reads_results(gate);
    declare_files(command);
    command.words({"--baseline", "FILE|DIR", "Known failures: a corpus or exported files"},
                  args->baselines);
}

}  // namespace partita::cli
