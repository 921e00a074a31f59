#pragma once

#include <cstddef>
#include <exception>
#include <functional>
#include <memory>
#include <span>
#include <stdexcept>
#include <utility>
#include <vector>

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

/// In which order idle workers take the trials that are expected.
enum class urgency : std::uint8_t {
    candidate,  ///< of a shrink or a replay: needed next, unless an earlier one succeeds
    in_turn,    ///< of a search, in the order of the calls
    spare       ///< only for workers that would otherwise be idle
};

/// A trial may run ahead for as long as a copy of this exists.
using expected_trial = std::shared_ptr<void>;

/// Starts trials before they are asked for. A caller still asks for one trial after the other, and
/// decides by each report, so its result depends neither on this nor on the number of workers.
class trial_lookahead {
   public:
    /// runner::run() will probably be asked for this trial alone, without decisions.
    [[nodiscard]] virtual expected_trial expect(const schedule&, wanted, urgency) = 0;
    /// The same for a candidate that will be asked for with its full trace.
    [[nodiscard]] virtual expected_trial expect_traced(const schedule&) = 0;
    [[nodiscard]] virtual std::size_t workers() const = 0;
    /// How many candidates can run without slowing the first down.
    [[nodiscard]] virtual std::size_t candidates_max() const = 0;

   protected:
    ~trial_lookahead() = default;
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

    /// Null if it has no workers.
    [[nodiscard]] virtual trial_lookahead* ahead() { return nullptr; }

    /// Expects as many of the first candidates as can run at once. Assign the result to that of the
    /// last call, so that the candidates of both keep running.
    [[nodiscard]] std::vector<expected_trial> expect_first(std::span<const schedule>, wanted);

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
