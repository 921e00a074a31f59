#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <memory>

#include <partita/campaign/campaign.hpp>
#include <partita/campaign/campaign_report.hpp>
#include <partita/campaign/engines.hpp>
#include <partita/campaign/processes.hpp>
#include <partita/campaign/shard.hpp>
#include <partita/options/files.hpp>
#include <partita/options/trial_options.hpp>
#include <partita/report/failure.hpp>
#include <partita/report/terminal.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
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
    std::vector<std::string> baselines;
    worker_options workers;
    bool partial = false;
    bool json = false;
};

// ---- one shard ---------------------------------------------------------------------------------

/// `nightly-3-of-8.db`; a whole campaign is `nightly.db`.
std::string usual_name(const fs::path& campaign, const campaign_shard& shard) {
    const std::string which = shard.count == 1 ? ""
                                               : "-" + std::to_string(shard.number) + "-of-" +
                                                     std::to_string(shard.count);
    return campaign.stem().string() + which + ".db";
}

/// Where the results go: `out`, or a file of the usual name in it when it is a directory.
fs::path place_of(const campaign_arguments& given, const campaign_shard& shard) {
    const fs::path name = usual_name(given.file, shard);
    if (!given.out) return name;
    return fs::is_directory(*given.out) ? *given.out / name : fs::path(*given.out);
}

/// Whether that file has these results already. What is no result of a campaign, or that of
/// another shard, is left alone, with a failure.
bool is_done(const fs::path& file, const campaign& campaign, const campaign_shard& shard) {
    if (!fs::exists(file)) return false;
    const campaign_results there = need(read_campaign_results(file));
    const bool same_shard =
        there.shards == (shard.count == 1 ? std::vector<campaign_shard>{} : std::vector{shard});
    if (!same_shard) {
        std::vector<std::string> kept;
        for (const campaign_shard& each : there.shards) kept.push_back("shard " + to_text(each));
        throw failure(file.string() + ": has " + (kept.empty() ? "a whole run" : joined(kept)) +
                      "; expected a file for shard " + to_text(shard));
    }
    return there.campaign == campaign.digest && there.program == program_identity();
}

/// Replaces results, and nothing else that has the name.
void write_results(const fs::path& file, const campaign_results& results) {
    if (fs::exists(file)) (void)need(read_campaign_results(file));
    // A log that a crashed reader of the file before left would be taken for one of the new file.
    for (const char* const log : {"-wal", "-shm"}) fs::remove(fs::path(file) += log);
    write_file(file, need(to_corpus_bytes(results)));
}

engine_shard shard_asked_for(const campaign_arguments& given) {
    if (given.shard) return {parse_shard("--shard", *given.shard), ""};
    const auto found = shard_of_engine([](const char* name) {
        const char* const value = std::getenv(name);
        return value == nullptr ? std::nullopt : std::optional<std::string>(value);
    });
    // Bazel fails a sharded test that does not create this file.
    const char* const status_file = std::getenv("TEST_SHARD_STATUS_FILE");
    if (found && found->engine == "Bazel" && status_file != nullptr) write_file(status_file, "");
    if (found) return *found;
    throw failure("expected --shard 3/8, or the environment of one of " + joined(known_engines()));
}

int run_one_shard(const session& in, const campaign_arguments& given) {
    const campaign what = read_campaign(in, given.file);
    const auto [shard, engine] = shard_asked_for(given);
    const fs::path file = place_of(given, shard);
    const std::string name =
        file.string() + ": shard " + to_text(shard) + (engine.empty() ? "" : " (" + engine + ")");
    if (is_done(file, what, shard)) {
        print(name + " was there already\n");
        return exit_code::holds;
    }
    const interruptions taken_down;
    const campaign_results done = run_shard(in, what, shard, isolation_of(given.workers));
    write_results(file, done);
    print(name + ", " + counted(done.units.size(), "unit") + " of work, " +
          counted(done.found.size(), "counterexample") + "\n");
    return exit_code::holds;  // a finding is no reason to run it again
}

// ---- all on this machine -----------------------------------------------------------------------

/// The files of all shards, made by processes that run at the same time. Those that are there from
/// a run that was interrupted are not made again.
std::vector<std::string> run_all_shards(const session& in, const campaign& what,
                                        const campaign_arguments& given, std::uint64_t count,
                                        const fs::path& directory) {
    std::vector<std::string> files;
    for (std::uint64_t number = 1; number <= count; ++number)
        files.push_back((directory / usual_name(given.file, {number, count})).string());
    worker_options one = given.workers;
    one.jobs = 1;
    const interruptions taken_down;
    const std::uint64_t failed =
        run_in_processes(count, given.workers.jobs, [&](std::uint64_t index) {
            const campaign_shard shard{index + 1, count};
            if (is_done(files[index], what, shard)) return;
            write_results(files[index], run_shard(in, what, shard, isolation_of(one)));
            if (errors_on_terminal()) complain("shard " + to_text(shard) + " is done");
        });
    if (failed != 0) {
        throw failure(counted(failed, "shard") +
                      " did not end well; the same command goes on with " + "what is in " +
                      directory.string());
    }
    return files;
}

/// A directory that nobody else works in while this lives, and who ends by force lets it go.
class workshop {
   public:
    explicit workshop(const fs::path& directory) {
        fs::create_directories(directory);
        opened_ = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (opened_ >= 0 && ::flock(opened_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
            ::close(opened_);
            throw failure(directory.string() + ": another run of this campaign is at work there");
        }
    }
    ~workshop() {
        if (opened_ >= 0) ::close(opened_);
    }
    workshop(const workshop&) = delete;
    workshop& operator=(const workshop&) = delete;

   private:
    int opened_ = -1;
};

int tell_results(const session& in, const campaign_report& of, bool json) {
    print(json ? json_of(of) : progress_in_words(of.all) + news_in_words(in, of));
    return exit_code_of(of);
}

int run_campaign(const session& in, const campaign_arguments& given) {
    const campaign what = read_campaign(in, given.file);
    const fs::path file = place_of(given, {1, 1});
    if (!is_done(file, what, {1, 1})) {
        const std::uint64_t count = std::clamp<std::uint64_t>(
            given.shards.value_or(given.workers.jobs), 1, std::max<std::uint64_t>(1, what.units));
        const fs::path directory = file.string() + ".shards";
        const workshop alone(directory);
        const auto shards = run_all_shards(in, what, given, count, directory);
        write_results(file, read_report(shards).all);
        fs::remove_all(directory);
    } else if (!given.json) {
        print(file.string() + " was there already\n");
    }
    return tell_results(in, read_report({file.string()}), given.json);
}

// ---- what shards made --------------------------------------------------------------------------

int merge_shards(const session& in, const campaign_arguments& given) {
    const campaign_report read = read_report(given.results);
    const auto missing = missing_shards(read.all);
    if (!missing.empty() && !given.partial) {
        throw failure("missing: shard " +
                      joined_names(missing, [](const auto& each) { return to_text(each); }) +
                      " (--partial merges without)");
    }
    write_results(*given.out, read.all);
    (void)tell_results(in, read_report({*given.out}), given.json);
    return exit_code::holds;
}

int show_campaign(const session& in, const campaign_arguments& given) {
    (void)tell_results(in, read_report(given.results), given.json);
    return exit_code::holds;
}

int gate(const session& in, const campaign_arguments& given) {
    campaign_report read = read_report(given.results);
    for (const std::string& each : given.baselines) read.known.merge(known_signatures(each));
    return tell_results(in, read, given.json);
}

// ---- command line ------------------------------------------------------------------------------

declaration action_of_campaign(declaration& to, session& in,
                               const std::shared_ptr<campaign_arguments>& given,
                               const std::string& name, const std::string& about,
                               const std::string& example,
                               int (*does)(const session&, const campaign_arguments&)) {
    declaration made = to.sub(name, about, in.program + " campaign " + example);
    made.chosen(
        [&in, given, does] { in.chosen = [&in, given, does] { return does(in, *given); }; });
    return made;
}

void add_campaign_runners(declaration& to, session& in) {
    auto given = std::make_shared<campaign_arguments>();
    declaration made =
        action_of_campaign(to, in, given, "run", "All of a campaign, on this machine",
                           "run nightly.campaign", run_campaign);
    made.word({"FILE", "", "The campaign", true}, given->file);
    made.number({"--shards", "N", "Cut it into so many processes (as many as run at once)"},
                {1, 100'000}, given->shards);
    made.word({"--out", "FILE", "Where to; the name of the campaign, and .db"}, given->out);
    declare(made, given->workers, true);
    made.toggle("--json", "Print JSON", given->json);

    given = std::make_shared<campaign_arguments>();
    made = action_of_campaign(to, in, given, "shard",
                              "One share of a campaign, for engines that start many",
                              "shard nightly.campaign --shard 3/8", run_one_shard);
    made.word({"FILE", "", "The campaign", true}, given->file);
    made.word({"--shard", "I/N", "Which; else the environment of the engine says so"},
              given->shard);
    made.word({"--out", "FILE|DIR", "Where to; nightly-3-of-8.db and the like"}, given->out);
    declare(made, given->workers, true);
}

void add_campaign_readers(declaration& to, session& in) {
    const auto reader = [&](const std::string& name, const std::string& about,
                            const std::string& example, auto does) {
        const auto given = std::make_shared<campaign_arguments>();
        declaration made = action_of_campaign(to, in, given, name, about, example, does);
        made.words({"FILE", "", "What shard, merge or run wrote", true}, given->results);
        made.toggle("--json", "Print JSON", given->json);
        return std::pair(made, given);
    };
    auto [merging, merged] = reader("merge", "Put shards together: as one run would have made it",
                                    "merge nightly-*.db --out nightly.db", merge_shards);
    merging.word({"--out", "FILE", "Where to", true}, merged->out);
    merging.toggle("--partial", "Although shards are missing", merged->partial);

    reader("status", "What is done, what is missing and what was found", "status nightly-*.db",
           show_campaign);

    auto [gating, gated] = reader("gate", "Fail when something new was found",
                                  "gate nightly.db --baseline known.db", gate);
    gating.words({"--baseline", "FILE|DIR", "A corpus, or exported files: what is known to fail"},
                 gated->baselines);
}

}  // namespace

void add_campaign(declaration& to, session& in) {
    declaration command = to.sub(
        "campaign", "Searches that outgrow one process: shards, and what they found together",
        in.program + " campaign run nightly.campaign");
    command.needs_sub();
    add_campaign_runners(command, in);
    add_campaign_readers(command, in);
}

}  // namespace partita::cli
