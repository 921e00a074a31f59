#include "program_worlds.hpp"

#include <algorithm>

#include <partita/trials/cluster_offer.hpp>
#include <partita/trials/supervision.hpp>

#include "actors/generate.hpp"
#include "search_odds.hpp"

namespace partita::detail {

program_worlds::program_worlds(const application& app, const given_lines& lines,
                               random_source& random)
    : application_(app),
      base_(lines.background()),
      random_(random),
      draws_workloads_(app.draw_workload && !lines.has_workload()),
      needs_first_start_(app.prologue && is_free(first_start_parameter)),
      latest_(base_.application),
      next_value_(program_odds.other_values_after),
      next_seed_(base_.application.parameters.contains("seed") ? UINT64_MAX
                                                               : program_odds.other_seed_after),
      next_setup_(program_odds.trials_per_setup) {
    for (const auto& [name, values] : app.varied_values) {
        if (!is_free(name)) continue;
        for (const std::string& each : values) values_.emplace_back(name, each);
    }
}

/// Whether the application has the parameter, and the user has not set it.
bool program_worlds::is_free(std::string_view parameter) const {
    return std::ranges::count(application_.parameters, parameter, &partita::parameter::name) != 0 &&
           !base_.application.parameters.contains(std::string(parameter));
}

/// Whether a seed can apply only after the set-up, which is then shared.
bool program_worlds::has_late_seed() const {
    return application_.prologue && is_free(late_seed_parameter);
}

void program_worlds::count_work(const trial_report& report) {
    if (reports_++ == 0) setup_work_ = report.tally.setup_work;
    own_work_ += report.work - report.tally.setup_work;
}

bool program_worlds::can_afford_setup() const {
    return setup_work_ < program_odds.expensive_setup_work ||
           (repeated_setups_ + 1) * setup_work_ * program_odds.work_per_setup_work <= own_work_;
}

std::uint64_t program_worlds::charge_setup() {
    ++repeated_setups_;
    return 1 + setup_work_ * reports_ / (own_work_ + 1);
}

std::optional<world_purpose> program_worlds::next_purpose(std::uint64_t trials) {
    trials_ = trials;
    if (++turns_ >= next_value_ && !values_.empty()) {
        next_value_ = turns_ + program_odds.other_values_after;
        return world_purpose::other_value;
    }
    if (trials >= next_seed_ && (has_late_seed() || can_afford_setup())) {
        next_seed_ = trials + program_odds.trials_per_seed;
        return world_purpose::other_seed;
    }
    if (trials >= program_odds.idle_time_after && std::exchange(needs_idle_time_, false))
        return world_purpose::idle_time;
    if (trials >= program_odds.first_start_after && (judges_first_start || can_afford_setup()) &&
        std::exchange(needs_first_start_, false))
        return world_purpose::first_start;
    const cluster_offer* const offer = application_.cluster_offer.get();
    const bool is_concurrent = draws_workloads_ && offer != nullptr &&
                               (offer->is_replicated() || offer->has_several_processes);
    if (is_concurrent && turns_ <= cluster_odds.first_dense_worlds)
        return world_purpose::dense_workload;
    if (offer != nullptr && (offer->draw_admin || offer->draw_changes) &&
        turns_ % cluster_odds.turns_per_operated_world == cluster_odds.first_operated_world)
        return world_purpose::operations;
    if (!draws_workloads_ || turns_ % program_odds.turns_per_workload != 0) return std::nullopt;
    return is_concurrent && cluster_odds.dense_world(random_) ? world_purpose::dense_workload
                                                              : world_purpose::other_workload;
}

void program_worlds::vary_seed(schedule& draft) {
    constexpr std::uint64_t seeds = 1'000'000;
    auto& parameters = draft.application.parameters;
    for (const auto& [name, values] : application_.varied_values) {
        // One more choice stands for the default.
        const std::size_t choice = random_.below(values.size() + 1);
        if (choice < values.size()) parameters.try_emplace(name, values[choice]);
    }
    const std::string seed = std::to_string(1 + random_.below(seeds));
    if (has_late_seed() && (trials_ < next_setup_ || !can_afford_setup())) {
        parameters.emplace(late_seed_parameter, seed);
        return;
    }
    next_setup_ = trials_ + program_odds.trials_per_setup;
    last_cost_ = charge_setup();
    parameters.try_emplace("seed", seed);
    if (program_odds.jitter_with_seed(random_))
        parameters.try_emplace("latency", jittering_latency);
}

schedule program_worlds::draw(world_purpose purpose, duration work_end) {
    schedule draft = base_;
    last_cost_ = 1;
    switch (purpose) {
        case world_purpose::other_workload:
            if (program_odds.latest_world(random_)) draft.application = latest_;
            application_.draw_workload(draft, random_);
            break;
        case world_purpose::dense_workload:
        case world_purpose::operations:
            if (program_odds.latest_world(random_)) draft.application = latest_;
            break;
        case world_purpose::other_value:
            draft.application.parameters.insert(values_.front());
            values_.pop_front();
            last_cost_ = charge_setup();
            latest_ = draft.application;
            break;
        case world_purpose::other_seed:
            vary_seed(draft);
            latest_ = draft.application;
            if (draws_workloads_) application_.draw_workload(draft, random_);
            break;
        case world_purpose::idle_time: {
            timed_steps steps(application_, draft.steps);
            steps.length =
                std::chrono::ceil<std::chrono::seconds>(work_end) + program_odds.idle_time;
            draft.steps = steps.in_order();
            break;
        }
        case world_purpose::first_start:
            draft.application.parameters.emplace(first_start_parameter, "on");
            break;
    }
    return draft;
}

}  // namespace partita::detail
