#include <partita/schedules/runner.hpp>

#include <algorithm>
#include <array>
#include <optional>

namespace partita {

schedule with_named_events(schedule input, const trial_report& report) {
    for (const deviation& hold : report.named_holds) {
        const auto match = std::ranges::find_if(input.deviations, [&](const deviation& each) {
            return each.action == hold.action && each.site == hold.site &&
                   !each.arguments.empty() && each.arguments.front() == "past";
        });
        if (match != input.deviations.end()) *match = hold;
    }
    for (const auto& [index, words] : report.drawn_arguments) {
        auto* const request =
            index < input.steps.size() ? std::get_if<command>(&input.steps[index]) : nullptr;
        if (request != nullptr) request->arguments = words;
    }
    for (const auto& [name, value] : report.amendments) input.application.parameters[name] = value;
    if (input.application.parameters.erase(std::string(drawn_stalls_parameter)) != 0)
        input.deviations.insert(input.deviations.end(), report.drawn_stalls.begin(),
                                report.drawn_stalls.end());
    return input;
}

std::string_view to_text(verdict value) {
    constexpr std::array names{"holds", "violated", "inconclusive"};
    return names.at(static_cast<std::size_t>(value));
}

bool same_failure(const violation& left, const violation& right) {
    return left.property == right.property && left.kind == right.kind &&
           (!left.identity || !right.identity || same_identity(*left.identity, *right.identity));
}

void runner::run_ahead(std::span<const trial_request> requests, std::size_t /*window*/,
                       const sink& callback) {
    for (std::size_t index = 0; index < requests.size(); ++index) {
        run(requests.subspan(index, 1),
            [&](std::size_t, const trial_report& report) { callback(index, report); });
    }
}

std::vector<expected_trial> runner::expect_first(std::span<const schedule> candidates,
                                                 wanted contents) {
    trial_lookahead* const workers = ahead();
    std::vector<expected_trial> all;
    if (workers == nullptr) return all;
    for (const schedule& each :
         candidates.first(std::min(candidates.size(), workers->candidates_max())))
        all.push_back(workers->expect(each, contents, urgency::candidate));
    return all;
}

trial_report runner::run_one(const trial_request& request) {
    std::optional<trial_report> report;
    run({&request, 1}, [&](std::size_t, const trial_report& outcome) { report = outcome; });
    if (!report) throw trial_diverged("this runner has stopped");
    return std::move(*report);
}

void function_runner::run(std::span<const trial_request> requests, const sink& callback) {
    for (std::size_t index = 0; index < requests.size(); ++index) {
        callback(index, trial_(requests[index]));
    }
}

}  // namespace partita
