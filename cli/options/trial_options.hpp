#pragma once

#include <optional>
#include <string>
#include <vector>

#include <partita/schedules/schedule.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/scenario.hpp>

#include <cli/options/declaration.hpp>
#include <cli/report/progress_bar.hpp>
#include <cli/report/session.hpp>
#include <engine/replaying/subject.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// APP and the flags that change its schedule.
struct trial_options {
    std::string target;  ///< an application or, if `files` is set, a schedule file
    std::optional<std::string> nodes;
    std::vector<std::string> set;
    std::optional<std::string> variant;
    std::optional<std::string> latency;
    std::optional<std::string> world_seed;
    std::optional<std::string> delay_max;
    std::optional<std::string> file;
    std::vector<std::string> lines;
    std::optional<std::string> property;
    bool files = false;
};
void declare(declaration&, trial_options&);
/// `--delay-max`, for the commands that search at random.
void declare_delay_max(declaration&, std::optional<std::string>& target);

/// The further parameters that `--set NAME=VALUE` sets. Only `no-excuse=all` has any.
[[nodiscard]] std::map<std::string, std::string> implied_by(const application&,
                                                            std::string_view name,
                                                            std::string_view value);

/// Whether no option overrides the schedule file.
[[nodiscard]] bool is_unaltered(const trial_options&);

[[nodiscard]] int exit_code_of_run(const subject&, const outcome&);

/// Validates the schedule. Throws failure for unknown names and invalid values.
[[nodiscard]] subject subject_of(const session&, const trial_options&);

inline constexpr std::uint64_t jobs_limit = 256;

/// How trials are run. Does not affect results.
struct worker_options {
    std::uint64_t jobs = 1;
    std::optional<std::chrono::nanoseconds> watchdog;
};
/// `with_jobs`: the sub-command runs several trials at once.
void declare(declaration&, worker_options&, bool with_jobs);
[[nodiscard]] isolation_options isolation_of(const worker_options&);

/// `--all`, for trace tables.
void declare_all_events(declaration&, bool& target);

/// `--progress line|json`.
void declare_progress(declaration&, std::string& target);

/// `--corpus FILE`.
inline constexpr const char* corpus_usual = "partita.db";
void declare_corpus(declaration&, std::string& target);

}  // namespace partita::cli
