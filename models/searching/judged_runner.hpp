#pragma once

#include <cstddef>
#include <span>

#include <partita/schedules/runner.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/assertion_counts.hpp>
#include <partita/workers/cli_names.hpp>

namespace partita::engine {

/// Applies excuse_real_time() to the trials of another runner, and counts their assertions.
class judged_runner final : public runner {
   public:
    /// All arguments must outlive this. Counts the excuses of the trials unless `excuses` is null.
    judged_runner(const application& app, runner& next, assertion_counts& assertions,
                  excuse_counts* excuses = nullptr)
        : app_(app), next_(next), assertions_(assertions), excuses_(excuses) {}

    void run(std::span<const trial_request> requests, const sink& callback) override {
        next_.run(requests, judging(requests, callback));
    }
    void run_ahead(std::span<const trial_request> requests, std::size_t window,
                   const sink& callback) override {
        next_.run_ahead(requests, window, judging(requests, callback));
    }
    [[nodiscard]] schedule describe(const trial_request& request) const override {
        return next_.describe(request);
    }
    [[nodiscard]] decision renamed(const decision& choice, const name_map& names) const override {
        return next_.renamed(choice, names);
    }
    [[nodiscard]] std::size_t batch_size() const override { return next_.batch_size(); }

   private:
    [[nodiscard]] sink judging(std::span<const trial_request>, const sink& callback);
    void count(const trial_request&, const trial_report&);

    const application& app_;
    runner& next_;
    assertion_counts& assertions_;
    excuse_counts* excuses_;
};

}  // namespace partita::engine
