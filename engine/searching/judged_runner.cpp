#include <engine/searching/judged_runner.hpp>

#include <engine/replaying/counterexamples.hpp>

namespace partita::engine {

runner::sink judged_runner::filtered(std::span<const trial_request> requests,
                                     const sink& callback) {
    return [this, requests, &callback](std::size_t index, const trial_report& report) {
        if (!report.is_timed_out) {
            count(requests[index], report);
            return callback(index, report);
        }
        trial_report judged = report;
        excuse_real_time(app_, *requests[index].base, judged);
        count(requests[index], judged);
        callback(index, judged);
    };
}

void judged_runner::count(const trial_request& request, const trial_report& report) {
    // Starting a trial takes as long as this many events.
    constexpr std::uint64_t work_per_trial = 200;
    work_ += report.work + work_per_trial;
    count_assertions(assertions_, report);
    if (excuses_ != nullptr && !report.excuses.empty())
        excuses_->add_trial(report.excuses, with_named_events(describe(request), report));
}

}  // namespace partita::engine
