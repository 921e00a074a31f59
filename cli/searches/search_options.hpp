#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <cli/options/plan_options.hpp>
#include <cli/options/trial_options.hpp>
#include <engine/searching/search.hpp>

/// The options that mean the same for every entrance.
namespace partita::cli {

struct search_options {
    std::optional<std::chrono::nanoseconds> budget;
    bool keeps_going = false;
    bool skips_known = false;
    bool no_save = false;
    bool no_shrink = false;
    bool prints = false;  ///< only the description
    worker_options workers;
    std::string corpus;
    std::string progress;
    std::optional<std::string> junit;
    std::optional<std::string> html;
    bool is_verbose = false;
    bool json = false;
    std::optional<std::string> base_directory;
    std::optional<std::string> committed_directory;

    // begin_with_base() sets these.
    std::shared_ptr<const base_build> base;
    search_facts committed;  ///< of the replays of the committed counterexamples

    [[nodiscard]] conclusion conclusion_of(search_facts facts) const {
        facts.add(committed);
        return conclude(facts);
    }
};

/// Declares `--no-save`, the workers, the corpus, the progress and the forms of the report.
void declare_results(declaration&, search_options&);

/// Declares `--keep-going` with this help, `--skip-known`, `--base`, `--from` and `--print`.
void declare_failures(declaration&, search_options&, const std::string& keep_going_help);

/// Throws failure if two of the files are one. Call it before the search.
void check_files(const search_options&);

/// With `--base`, opens the base, builds the suite there, and replays the committed
/// counterexamples. If the change has broken one, prints that result and returns the exit code.
/// Throws failure.
[[nodiscard]] std::optional<int> begin_with_base(const session&, search_options&,
                                                 const suite_source* = nullptr);

/// Nothing without `--skip-known`. Throws failure if the corpus is unusable.
[[nodiscard]] std::optional<known_bugs> skipped_bugs(const session&, const subject&,
                                                     const search_options&);

/// Declares `--first-start`; see explore_options::judges_first_start.
void declare_first_start(declaration&, bool& is_judged);

/// Throws failure if the option was given, but no fault can reach the first start of a server.
void check_first_start(const application&, const schedule& base, bool is_judged);

/// For `--print`: the subject as a cluster file or a schedule, with the settings whose defaults
/// depend on the entrance.
[[nodiscard]] std::string description_of(const subject&, const fault_plan&);

/// Comments on the settings that a random search adds to some of its trials.
[[nodiscard]] std::string drawn_settings(const subject&, const fault_plan&);

}  // namespace partita::cli
