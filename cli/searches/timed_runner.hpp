#pragma once

#include <algorithm>
#include <chrono>

#include <partita/schedules/runner.hpp>

namespace partita::cli {

/// Runs slow trials in small slices, so that a search can end in the middle of a batch. Reports no
/// more trials once the budget of real time is used up, or after stop().
class timed_runner final : public runner {
   public:
    timed_runner(runner& trials, std::size_t jobs, std::chrono::nanoseconds budget)
        : trials_(trials), slice_(4 * jobs - 3), budget_(budget) {}

    void stop() { budget_ = {}; }

    void run(std::span<const trial_request> requests, const sink& on_report) override {
        constexpr std::chrono::milliseconds slow_trial(5);
        for (std::size_t first = 0; first < requests.size();) {
            const auto elapsed = std::chrono::steady_clock::now() - start_;
            if (count_ > 0 && elapsed >= budget_) return;
            const std::size_t size = std::min(requests.size() - first,
                                              elapsed > count_ * slow_trial ? slice_ : SIZE_MAX);
            trials_.run(requests.subspan(first, size),
                        [&](std::size_t index, const trial_report& report) {
                            ++count_;
                            on_report(first + index, report);
                        });
            first += size;
        }
    }
    [[nodiscard]] schedule describe(const trial_request& request) const override {
        return trials_.describe(request);
    }
    [[nodiscard]] std::size_t batch_size() const override { return trials_.batch_size(); }

   private:
    runner& trials_;
    std::size_t slice_;
    std::chrono::nanoseconds budget_;
    std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
    std::int64_t count_ = 0;
};

}  // namespace partita::cli
