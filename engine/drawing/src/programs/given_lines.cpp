#include "given_lines.hpp"

#include <algorithm>

namespace partita::detail {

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
    has_steps_ = !steps.empty();
    fixed_steps_ = timed_steps(app, steps);
}

bool given_lines::is_undelayed_at(duration time) const {
    const std::vector<step>& tail = fixed_steps_.tail;
    return tail.size() < 2 || time <= fixed_steps_.length ||
           !has_effect(application_, tail.front(), command_effect::progress);
}

bool given_lines::has_given_site(const deviation& line) const {
    return std::ranges::count(deviations_, line.site, &deviation::site) != 0;
}

schedule given_lines::added_to(schedule drawn) const {
    if (has_steps_) {
        const timed_steps additions(application_, drawn.steps);
        timed_steps all = fixed_steps_;
        all.steps.insert(additions.steps.begin(), additions.steps.end());
        all.length = std::max(all.length, additions.length);
        if (all.tail.empty()) all.tail = additions.tail;
        drawn.steps = all.in_order();
    }
    if (deviations_.empty()) return drawn;
    std::erase_if(drawn.deviations, [this](const deviation& it) { return has_given_site(it); });
    drawn.deviations.insert(drawn.deviations.end(), deviations_.begin(), deviations_.end());
    return canonical(std::move(drawn));
}

}  // namespace partita::detail
