#include <engine/searching/comparing_runner.hpp>

#include <algorithm>

#include <partita/schedules/shrink.hpp>

namespace partita::engine {

void symptom_set::add(const violation& problem) {
    if (!contains(problem)) all_.push_back(problem);
}

bool symptom_set::contains(const violation& problem) const {
    return std::ranges::any_of(all_,
                               [&](const violation& it) { return same_failure(it, problem); });
}

bool comparing_runner::has_symptom(const trial_report& report) const {
    return report.verdict == verdict::violated && same_failure(report.violation.value(), symptom_);
}

runner::sink comparing_runner::filtered(std::span<const trial_request> requests,
                                        const sink& callback) {
    if (has_failed_there_) throw interrupted{};
    return [this, requests, &callback](std::size_t index, const trial_report& report) {
        constexpr std::size_t faults_max = 8;  // more may set off any bug
        constexpr std::uint64_t steps_per_question = 4;
        const schedule& candidate = *requests[index].base;
        if (report.verdict == verdict::holds && controls_ < controls_max && !has_shifted_) {
            ++controls_;
            has_shifted_ = base_.likeness_of(candidate, report) != likeness::trace;
        }
        if (!has_symptom(report)) return callback(index, report);
        // A step that keeps all faults less often leads to another bug.
        const std::size_t faults = fault_count(candidate);
        steps_ += faults >= faults_ ? 1 : 0;
        if (is_long_ && faults >= faults_ && steps_ % steps_per_question != 0)
            return callback(index, report);
        const likeness match = base_.likeness_of(candidate, report);
        if (match != likeness::none) in_base_.add(symptom_);
        if (match == likeness::trace) return callback(index, without_failure(report));
        faults_ = std::min(faults_, faults);
        const likeness enough = has_shifted_ ? likeness::symptom : likeness::words;
        if (is_long_ && match >= enough && faults <= faults_max) has_failed_there_ = true;
        callback(index, report);
    };
}

/// Whether it holds with most other seeds. A seed with which it misses a fault shows nothing.
bool comparing_runner::needs_luck(schedule input) {
    constexpr int first_seed = 100;
    constexpr int seeds = 6;
    int passes = 0;
    for (int seed = first_seed; seed < first_seed + seeds; ++seed) {
        input.application.parameters["seed"] = std::to_string(seed);
        const trial_report report = trials_.run_one({&input, {}, wanted::verdict});
        const bool has_all_faults = std::count(report.met.begin(), report.met.end(), false) == 0;
        passes += has_all_faults && !has_symptom(report) ? 1 : 0;
    }
    return passes > seeds / 2;
}

// A change that shifts even the trial without faults acts like another seed. So a failure that
// needs luck would hold on the base whether or not the change has caused it.
bool comparing_runner::is_old(const schedule& shrunk) {
    if (has_failed_there_) return true;
    if (!has_shifted_ || !in_base_.contains(symptom_)) return false;
    const schedule calm{shrunk.application, {}, {}};
    const trial_report report = trials_.run_one({&calm, {}, wanted::verdict});
    return base_.likeness_of(calm, report) != likeness::trace && needs_luck(shrunk);
}

}  // namespace partita::engine
