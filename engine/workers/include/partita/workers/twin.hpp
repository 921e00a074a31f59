#pragma once

#include <ctime>
#include <memory>
#include <optional>
#include <vector>

#include <partita/workers/isolation.hpp>

/// Repeats trials in a twin: the same program, executed with a different address space, process id,
/// environment, working directory and clock second. This exposes a trial's dependence on values
/// that forked workers share.
namespace partita::engine {

/// A trial of a search and its hashes.
struct sampled_trial {
    partita::schedule schedule;
    std::uint64_t trace_hash = 0;
    std::uint64_t output_hash = 0;
};

/// Compares a sample of trials with a twin, which is started when it is first needed. There is no
/// twin without /proc, at a limit on processes, or if main does not pass its arguments to
/// run_program.
class twin_check {
   public:
    struct finding {
        std::optional<nondeterminism> leak;  ///< the first trial whose trace or output differs
        bool is_complete = false;            ///< no trial was left out
    };

    /// The application must outlive this.
    twin_check(const application&, std::size_t trials_max);
    ~twin_check();

    /// Call when the trial has just run. In a full sample, it replaces the latest.
    void add(sampled_trial);
    /// Lets the twin begin with the sample so far, while the caller goes on. That only changes how
    /// long compare() waits.
    void begin(const isolation_options&);
    /// Waits however long the trials take. Throws interrupted after a signal.
    [[nodiscard]] finding compare(const isolation_options&, std::size_t trials_max,
                                  std::chrono::steady_clock::time_point deadline =
                                      std::chrono::steady_clock::time_point::max());

   private:
    class twin_process;
    struct entry {
        sampled_trial trial;
        std::optional<std::uint64_t> question{};  ///< its number, once the twin has it
    };

    [[nodiscard]] bool start_twin(const isolation_options&);
    void ask_about(entry&);
    [[nodiscard]] divergence divergence_of(sampled_trial, std::uint64_t twin_hash,
                                           const isolation_options&);

    const application& application_;
    std::size_t trials_max_;
    std::vector<entry> sample_;
    std::time_t first_time_ = 0;  // the twin runs in a later second than the first trial
    std::unique_ptr<twin_process> twin_;
};

/// run_program calls this first. Returns true if this process is a twin and has finished.
[[nodiscard]] bool serve_as_twin(int argc, char** argv, const std::vector<application>&);

}  // namespace partita::engine
