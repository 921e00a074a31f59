#pragma once

#include <cstddef>
#include <exception>
#include <functional>
#include <span>
#include <stdexcept>
#include <utility>

#include <partita/schedules/trial.hpp>

namespace partita {

/// Thrown by a runner that must stop, or by a progress_function to end its search. Searches and
/// shrinks then return a partial result with the reason.
struct interrupted : std::exception {
    interrupted() = default;
    explicit interrupted(const char* cause) : reason(cause) {}
    [[nodiscard]] const char* what() const noexcept override { return reason; }
    const char* reason = "interrupted";  ///< a literal
};

/// Thrown when a search observes that a trial is not a function of its schedule.
struct trial_diverged : std::logic_error {
    using logic_error::logic_error;
};

/// Runs trials of one application for searches, shrinks and replays. Implementations run them in
/// this process or in worker processes.
class runner {
   public:
    using sink = std::function<void(std::size_t index, const trial_report&)>;

    virtual ~runner() = default;

    /// Runs each request as one trial and calls `callback` once for each, in index order, on this
    /// thread. The report is valid until `callback` returns.
    virtual void run(std::span<const trial_request>, const sink& callback) = 0;

    /// Like run(), but reads a request and its schedule only after `callback` has returned for the
    /// request `window` places before it. The callback can thus complete later requests.
    virtual void run_ahead(std::span<const trial_request>, std::size_t window,
                           const sink& callback);

    /// Returns the request's schedule with its decisions as deviations. Requires: each site was met
    /// by a trial of this runner that requested offers or sites.
    [[nodiscard]] virtual schedule describe(const trial_request&) const = 0;

    /// Returns the decision with nodes renamed. Same requirement as describe().
    [[nodiscard]] virtual decision renamed(const decision& choice, const name_map&) const {
        return choice;
    }

    /// How many requests keep this runner busy: searches hand over batches of this size.
    [[nodiscard]] virtual std::size_t batch_size() const = 0;

    /// Runs one trial. Throws trial_diverged if the runner has stopped because of nondeterminism.
    [[nodiscard]] trial_report run_one(const trial_request&);
};

/// A runner that calls a function: for tests and for trials that are not simulations.
class function_runner final : public runner {
   public:
    using request_function = std::function<trial_report(const trial_request&)>;
    explicit function_runner(request_function trial, std::size_t batch = 1)
        : trial_(std::move(trial)), batch_(batch) {}
    /// For requests without decisions.
    explicit function_runner(std::function<trial_report(const schedule&)> trial)
        : function_runner([trial = std::move(trial)](const trial_request& request) {
              return trial(*request.base);
          }) {}

    void run(std::span<const trial_request>, const sink& callback) override;
    /// Returns the base schedule and ignores the decisions.
    [[nodiscard]] schedule describe(const trial_request& request) const override {
        return *request.base;
    }
    [[nodiscard]] std::size_t batch_size() const override { return batch_; }

   private:
    request_function trial_;
    std::size_t batch_;
};

}  // namespace partita
