#include "given_lines.hpp"

#include <algorithm>
#include <chrono>

#include <partita/text/assert.hpp>
#include <partita/text/number.hpp>

#include "timed_faults.hpp"

namespace partita::detail {
namespace {

bool has_effect(const application& app, const step& line, command_effect effect) {
    const auto* const request = std::get_if<command>(&line);
    if (request == nullptr) return false;
    const command_definition* const definition = app.find_command(request->name);
    return definition != nullptr && definition->effect == effect;
}

/// How long the next step waits for this one, if that is all that it does. A command with a bad
/// argument stays a command, so that its trial reports it.
std::optional<duration> time_passed_by(const application& app, const step& line) {
    if (const auto* const wait = std::get_if<wait_step>(&line)) return wait->duration;
    if (!has_effect(app, line, command_effect::time)) return std::nullopt;
    const auto& request = std::get<command>(line);
    const auto seconds = parse_number<std::uint32_t>(request.word(0));
    if (!seconds || request.background) return std::nullopt;
    return std::chrono::seconds(*seconds);
}

}  // namespace

given_lines::given_lines(const application& app, const schedule& base, bool has_usual_workload)
    : application_(app), background_{base.application, {}, {}}, deviations_(base.deviations) {
    std::vector<step> steps = base.steps;
    const std::vector<step> usual = undisturbed(app, base.application.parameters).steps;
    if (has_usual_workload && steps.size() >= usual.size() &&
        std::equal(usual.rbegin(), usual.rend(), steps.rbegin())) {
        const std::vector<step> before(steps.begin(), steps.end() - std::ssize(usual));
        // Clients that the workload starts would otherwise start before the given waits are over.
        has_workload_ = !timed(usual).steps.empty() && timed(before).length != duration{0};
        if (!has_workload_) {
            steps = before;
            background_.steps = usual;
        }
    }
    has_steps_ = !steps.empty();
    fixed_steps_ = timed(steps);
}

given_lines::timed_steps given_lines::timed(const std::vector<step>& steps) const {
    timed_steps result;
    for (const step& each : steps) {
        if (!result.tail.empty() || has_effect(application_, each, command_effect::epilogue)) {
            result.tail.push_back(each);
        } else if (const std::optional<duration> time = time_passed_by(application_, each)) {
            result.length += std::min(*time, duration::max() - result.length);
        } else {
            result.steps.emplace(result.length, each);
        }
    }
    return result;
}

std::vector<step> given_lines::in_order(const timed_steps& input) {
    std::vector<step> steps = with_waits(input.steps, input.length);
    steps.insert(steps.end(), input.tail.begin(), input.tail.end());
    return steps;
}

bool given_lines::has_given_site(const deviation& line) const {
    return std::ranges::count(deviations_, line.site, &deviation::site) != 0;
}

schedule given_lines::added_to(schedule drawn) const {
    if (has_steps_) {
        const timed_steps additions = timed(drawn.steps);
        PARTITA_ASSERT(additions.tail.empty());
        timed_steps all = fixed_steps_;
        all.steps.insert(additions.steps.begin(), additions.steps.end());
        all.length = std::max(all.length, additions.length);
        drawn.steps = in_order(all);
    }
    if (deviations_.empty()) return drawn;
    std::erase_if(drawn.deviations, [this](const deviation& it) { return has_given_site(it); });
    drawn.deviations.insert(drawn.deviations.end(), deviations_.begin(), deviations_.end());
    return canonical(std::move(drawn));
}

schedule given_lines::removed_from(schedule trial) const {
    std::erase_if(trial.deviations, [this](const deviation& it) { return has_given_site(it); });
    if (!has_steps_) return trial;
    timed_steps rest = timed(trial.steps);
    rest.tail.clear();
    for (const auto& entry : fixed_steps_.steps) {
        const auto [first, last] = rest.steps.equal_range(entry.first);
        const auto match = std::find(first, last, entry);
        PARTITA_ASSERT(match != last);
        rest.steps.erase(match);
    }
    trial.steps = in_order(rest);
    return trial;
}

}  // namespace partita::detail
