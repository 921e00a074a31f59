#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <partita/schedules/codec.hpp>
#include <partita/schedules/runner.hpp>

/// Reports as trials give them, for the rules that only read reports.
namespace partita::test {

inline schedule schedule_of(const std::string& text) { return parse_schedule(text).value(); }

/// Programs that print another `message` have another bug.
inline trial_report failure_of(const std::string& property, const std::string& message = "") {
    trial_report report;
    report.verdict = verdict::violated;
    report.violation = violation{property, "failed", message, failure_identity{message}};
    return report;
}

/// Answers each request with a function of its schedule. A site is met unless that says no.
class scripted_runner final : public runner {
   public:
    explicit scripted_runner(std::function<trial_report(const schedule&)> answer)
        : answer_(std::move(answer)) {}

    void run(std::span<const trial_request> requests, const sink& done) override {
        for (std::size_t index = 0; index < requests.size(); ++index) {
            trial_report report = answer_(*requests[index].base);
            report.met.resize(requests[index].base->deviations.size(), true);
            ++trials;
            done(index, report);
        }
    }
    [[nodiscard]] schedule describe(const trial_request& request) const override {
        return *request.base;
    }
    [[nodiscard]] std::size_t batch_size() const override { return 1; }

    std::size_t trials = 0;

   private:
    std::function<trial_report(const schedule&)> answer_;
};

}  // namespace partita::test
