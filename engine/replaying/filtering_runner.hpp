#pragma once

#include <cstddef>
#include <span>

#include <partita/schedules/runner.hpp>
#include <partita/workers/cli_names.hpp>

namespace partita::engine {

/// A runner that passes its requests to another, and may change the reports.
class filtering_runner : public runner {
   public:
    /// `next` must outlive this.
    explicit filtering_runner(runner& next) : next_(next) {}

    void run(std::span<const trial_request> requests, const sink& callback) override {
        next_.run(requests, filtered(requests, callback));
    }
    void run_ahead(std::span<const trial_request> requests, std::size_t window,
                   const sink& callback) final {
        next_.run_ahead(requests, window, filtered(requests, callback));
    }
    [[nodiscard]] schedule describe(const trial_request& request) const final {
        return next_.describe(request);
    }
    [[nodiscard]] decision renamed(const decision& choice, const name_map& names) const final {
        return next_.renamed(choice, names);
    }
    [[nodiscard]] std::size_t batch_size() const final { return next_.batch_size(); }
    [[nodiscard]] trial_lookahead* ahead() final { return next_.ahead(); }

   protected:
    [[nodiscard]] static trial_report without_failure(trial_report report) {
        report.verdict = verdict::holds;
        report.violation.reset();
        return report;
    }

   private:
    /// Returns the sink for the other runner, which must call `callback` once for each report.
    [[nodiscard]] virtual sink filtered(std::span<const trial_request>, const sink& callback) = 0;

    runner& next_;
};

}  // namespace partita::engine
