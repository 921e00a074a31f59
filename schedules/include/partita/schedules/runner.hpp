#pragma once

#include <cstddef>
#include <exception>
#include <functional>
#include <span>
#include <utility>

#include <partita/schedules/trial.hpp>

namespace partita {

/// Thrown by a runner that may run no more trials, and by a progress_function that ends its search.
/// Searches and shrinks return what they have by then, with the reason.
struct interrupted : std::exception {
    interrupted() = default;
    explicit interrupted(const char* why) : reason(why) {}
    [[nodiscard]] const char* what() const noexcept override { return reason; }
    const char* reason = "interrupted";  ///< a literal
};

/// Runs trials of one application: all that searches, shrinks and replays know of what is below
/// them. Implementations: in this process, and spread over worker processes.
class runner {
   public:
    using sink = std::function<void(std::size_t index, const trial_report&)>;

    virtual ~runner() = default;

    /// Runs every request as one trial and calls `done` once for each, in index order, on this
    /// thread. The report is good until `done` returns.
    virtual void run(std::span<const trial_request>, const sink& done) = 0;

    /// The schedule that a request stands for, with its decisions spelled out. Requires: a trial of
    /// this runner that was asked for offers or sites met the site of each.
    [[nodiscard]] virtual schedule describe(const trial_request&) const = 0;

    /// The same decision where nodes have other names. Requires what describe() does.
    [[nodiscard]] virtual decision renamed(const decision& one, const name_map&) const {
        return one;
    }

    /// How many requests keep this runner busy: searches hand over batches of this size.
    [[nodiscard]] virtual std::size_t batch_size() const = 0;

    /// One trial. Throws std::logic_error when the runner runs no more trials.
    [[nodiscard]] trial_report run_one(const trial_request&);
};

/// A runner made of a function: for tests, and for trials that are no simulations.
class function_runner final : public runner {
   public:
    using request_function = std::function<trial_report(const trial_request&)>;
    explicit function_runner(request_function trial, std::size_t batch = 1)
        : trial_(std::move(trial)), batch_(batch) {}
    /// For requests without decisions.
    explicit function_runner(std::function<trial_report(const schedule&)> trial)
        : function_runner([trial = std::move(trial)](const trial_request& asked) {
              return trial(*asked.base);
          }) {}

    void run(std::span<const trial_request>, const sink& done) override;
    /// Knows no words for decisions, and leaves them out.
    [[nodiscard]] schedule describe(const trial_request& asked) const override {
        return *asked.base;
    }
    [[nodiscard]] std::size_t batch_size() const override { return batch_; }

   private:
    request_function trial_;
    std::size_t batch_;
};

}  // namespace partita
