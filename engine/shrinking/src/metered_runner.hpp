#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>

#include <partita/schedules/runner.hpp>
#include <partita/text/assert.hpp>

namespace partita::detail {

/// Counts the trials of another runner and their work, across the stages of a shrink or a replay.
/// Requires: no request has decisions.
class metered_runner final : public runner {
   public:
    /// `next` must outlive this. After `trials_max` trials, run() throws interrupted.
    explicit metered_runner(runner& next, std::size_t trials_max = SIZE_MAX)
        : next_(next), trials_max_(trials_max) {}

    /// Each stage begins with a trial of its input. That one need not run again. Requires: the
    /// report has its sites.
    void remember(schedule input, trial_report report) {
        remembered_.emplace(std::move(input), std::move(report));
    }

    void run(std::span<const trial_request> requests, const sink& callback) override {
        if (remembered_ && requests.size() == 1 && requests.front().what == wanted::sites &&
            *requests.front().base == remembered_->first)
            return callback(0, remembered_->second);
        if (trials_ >= trials_max_) throw interrupted("the trials are used up");
        next_.run(requests, [&](std::size_t index, const trial_report& report) {
            PARTITA_ASSERT(requests[index].decisions.empty());
            // A program may notice a survey, so the verdict of one is not that of its schedule.
            if (is_survey(requests[index].what)) {
                add_cost(report);
                if (on_survey) on_survey(requests[index], report);
            } else {
                count(*requests[index].base, report);
            }
            callback(index, report);
        });
    }
    [[nodiscard]] schedule describe(const trial_request& request) const override {
        return next_.describe(request);
    }
    [[nodiscard]] std::size_t batch_size() const override { return next_.batch_size(); }
    [[nodiscard]] trial_lookahead* ahead() override { return next_.ahead(); }

    /// Counts a trial, which may have run elsewhere.
    void count(const schedule& input, const trial_report& report) {
        add_cost(report);
        if (on_trial) on_trial(input, report);
    }
    [[nodiscard]] std::size_t trials() const { return trials_; }
    [[nodiscard]] std::uint64_t work() const { return work_; }

    std::function<void(const schedule&, const trial_report&)> on_trial;
    std::function<void(const trial_request&, const trial_report&)> on_survey;

   private:
    void add_cost(const trial_report& report) {
        ++trials_;
        work_ += report.work;
    }

    runner& next_;
    std::size_t trials_max_;
    std::optional<std::pair<schedule, trial_report>> remembered_;
    std::size_t trials_ = 0;
    std::uint64_t work_ = 0;
};

}  // namespace partita::detail
