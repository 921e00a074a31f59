#pragma once

#include <functional>
#include <string>
#include <vector>

#include <engine/explaining/causes.hpp>
#include <engine/explaining/disks/disk_story.hpp>
#include <engine/explaining/program_story.hpp>
#include <engine/explaining/storage_log.hpp>
#include <engine/explaining/thread_lanes.hpp>
#include <engine/explaining/timeline.hpp>
#include <engine/replaying/replaying.hpp>
#include <partita/workers/isolation.hpp>

/// Explains a trial by experiment: runs it again without each line of its schedule.
namespace partita::engine {

/// A trial to explain.
struct why_subject {
    application app;
    partita::schedule schedule;
    isolation_options isolation{};
    std::string program = "partita";
    /// Arguments that run exactly this trial, such as `replay 3f9c`; empty if it is not saved.
    std::vector<std::string> words{};
    /// The replay command of a trial that `--until` cannot stop: a test body or a recording.
    std::string replay{};
    /// For a recording: replays it in this process.
    std::function<outcome(const application&)> recorded{};
    std::vector<std::string> notices{};
    std::optional<std::string> property{};  ///< the only one that `app` checks, if any
    std::uint32_t connection = 0;           ///< the one to follow; 0: none
    /// False: only `recorded` can run the trial, and `schedule` just names the application.
    bool has_schedule = true;
};

/// The trial without one line of its schedule.
struct neighbour_run {
    std::string line;
    bool fault = false;            ///< the line is a deviation or a fault step
    partita::schedule schedule{};  ///< also without the deviations that it no longer reaches
    partita::verdict verdict = partita::verdict::holds;
    std::string text{};  ///< `Without ..., the property holds. The runs first differ ...`
    run_difference difference{};
    std::size_t step = 0;  ///< the number of the line among the steps, from 1; 0: a deviation
    timeline run{};
};

struct diagnosis {
    why_subject subject;
    outcome result = outcome();
    timeline run{};
    std::string headline{};
    std::string because{};                    ///< the checker's explanation
    std::vector<neighbour_run> neighbours{};  ///< faults first
    std::vector<std::size_t> chain{};         ///< see chain_of()
    std::string replay{};                     ///< a shell command
    std::optional<storage_log> storage{};     ///< nullopt: unknown
    bool is_deterministic = true;             ///< if not, there are no neighbours
    std::vector<thread_lanes> threads{};
    std::optional<program_story> story{};       ///< for programs; its events are the chain
    std::vector<std::string> changed_orders{};  ///< see changed_order_paragraphs()
    disk_story disks{};
    std::vector<std::string> runtime_views{};  ///< see runtime_paragraphs()
};

/// Runs the trial and at most 32 neighbours in workers, fewer for a large trial. Adds a notice to
/// the subject if it leaves any out.
[[nodiscard]] diagnosis diagnose(why_subject);
/// Runs only the trial itself: the result has no neighbours, chain or storage.
[[nodiscard]] diagnosis describe_trial(why_subject);

/// The neighbour's line in backticks, as the paragraphs quote it.
[[nodiscard]] std::string quoted_line(const neighbour_run&);

/// The findings on the neighbours, crashes and traffic, and the notices.
[[nodiscard]] std::vector<std::string> paragraphs_of(const diagnosis&);

}  // namespace partita::engine
