#include "given_lines.hpp"

#include <algorithm>

#include <partita/trials/programs.hpp>

namespace partita::detail {

bool needs_commands(const application& app) { return !has_own_clients(app); }

given_lines::given_lines(const application& app, const schedule& base, bool has_usual_workload)
    : application_(app), background_{base.application, {}, {}}, deviations_(base.deviations) {
    std::vector<step> steps = base.steps;
    const std::vector<step> usual = undisturbed(app, base.application.parameters).steps;
    if (has_usual_workload && steps.size() >= usual.size() &&
        std::equal(usual.rbegin(), usual.rend(), steps.rbegin())) {
        const std::vector<step> before(steps.begin(), steps.end() - std::ssize(usual));
        // Clients that the workload starts would otherwise start before the given waits are over.
        has_workload_ = !timed_steps(app, usual).steps.empty() &&
                        timed_steps(app, before).length != duration{0};
        if (!has_workload_) {
            steps = before;
            background_.steps = usual;
        }
    }
    fixed_steps_ = timed_steps(app, steps);
}

bool given_lines::has_given_site(const deviation& line) const {
    return std::ranges::count(deviations_, line.site, &deviation::site) != 0;
}

void given_lines::add_to(timed_steps& steps, std::vector<deviation>& deviations,
                         duration pace) const {
    std::multimap<duration, step> all;
    duration delay{0};
    for (const auto& [time, each] : fixed_steps_.steps) {
        if (has_effect(application_, each, command_effect::operation) &&
            !std::get<command>(each).background)
            delay += pace;
        all.emplace(time + delay, each);
    }
    all.merge(steps.steps);
    steps.steps = std::move(all);
    steps.length = std::max(steps.length, fixed_steps_.length + delay);
    if (!fixed_steps_.tail.empty()) steps.tail = fixed_steps_.tail;
    std::erase_if(deviations, [this](const deviation& it) { return has_given_site(it); });
    deviations.insert(deviations.end(), deviations_.begin(), deviations_.end());
}

}  // namespace partita::detail
