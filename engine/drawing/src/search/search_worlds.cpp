#include "search_worlds.hpp"

#include <algorithm>

#include <engine/editing/schedule_parts.hpp>

namespace partita::detail {

namespace {

/// The first ageing has only these, to show what a minute costs.
constexpr std::uint64_t gauged_minutes = 2;

}  // namespace

search_worlds::search_worlds(const search_space& space)
    : space_(space), usual_(space.undisturbed.application) {
    // A given schedule may name the packets of the adapters.
    if (space.offer.has_adapters && space.times_work() && space.undisturbed.deviations.empty())
        usual_.parameters.emplace(adapter_start_parameter, "early");
    booted_.push_back(usual_);
}

void search_worlds::learn(const trial_report& report) {
    const std::uint64_t work = 1 + report.work - report.tally.setup_work;
    if (!setup_work_) setup_work_ = report.tally.setup_work;
    work_ += work;
    if (report.verdict != verdict::holds || report.tally.setup_work > 2 * *setup_work_) return;
    std::uint64_t calls = 1;
    for (const function_outcomes& each : report.tally.operations) calls += each.ok;
    work_per_call_ = std::min(work_per_call_, 1 + work / calls);
}

void search_worlds::note(application_reference world) {
    constexpr std::size_t worlds_max = 32;
    for (const std::string_view each : {late_seed_parameter, setup_sync_parameter}) {
        if (space_.is_free(each)) world.parameters.erase(std::string(each));
    }
    if (setup_work_ == 0 || std::ranges::count(booted_, world) != 0) return;
    ++boots_;
    if (booted_.size() == worlds_max) booted_.erase(booted_.begin());
    booted_.push_back(std::move(world));
}

std::uint64_t search_worlds::weight_of(const application_reference& world) const {
    return 1 + std::ranges::count_if(space_.app.varied_values, [&](const auto& it) {
               return world.parameters.contains(it.first);
           });
}

rc::Gen<application_reference> search_worlds::any(bool is_aged) const {
    return rc::gen::exec([this, is_aged] {
        constexpr std::int64_t seeds = 1'000'000;
        const bool has_late_seed = space_.app.prologue && space_.is_free(late_seed_parameter);
        application_reference world =
            is_aged ? aged_.value()
                    : gen::pick(booted_, [this](const auto& it) { return weight_of(it); });
        const std::string seed = std::to_string(*gen::between(1, seeds));
        if (!is_aged && (boots_ <= space_.app.varied_values.size() ||
                         boots_ * setup_work_.value_or(0) * odds::work_per_boot_work <= work_)) {
            world = usual_;
            // The other values are declared because they reach more code.
            for (const auto& [name, values] : space_.app.varied_values) {
                if ((boots_ == 0 && setup_work_ != 0) || !*gen::one_in(2 * std::ssize(values) + 1))
                    world.parameters.emplace(name, gen::pick(values));
            }
            if (!has_late_seed) world.parameters.emplace("seed", seed);
            if (*gen::coin()) world.parameters.emplace("latency", jittering_latency);
        }
        if (has_late_seed) world.parameters.emplace(late_seed_parameter, seed);
        return world;
    });
}

rc::Gen<application_reference> search_worlds::most_varied() const {
    return rc::gen::exec([this] {
        application_reference world =
            std::ranges::max(booted_, {}, [this](const auto& it) { return weight_of(it); });
        for (const auto& [name, values] : space_.app.varied_values)
            world.parameters.emplace(name, gen::pick(values));
        return world;
    });
}

bool search_worlds::can_age() const {
    return space_.app.prologue && space_.is_free(aged_updates_parameter) &&
           space_.is_free(aged_minutes_parameter);
}

std::optional<application_reference> search_worlds::take_ageing() {
    if (work_ < next_ageing_ || !can_age() || space_.is_off("aged") ||
        !space_.undisturbed.deviations.empty())
        return std::nullopt;
    const auto aged_by = [](application_reference world, std::uint64_t updates,
                            std::uint64_t minutes) {
        world.parameters.emplace(aged_updates_parameter, std::to_string(updates));
        world.parameters.emplace(aged_minutes_parameter, std::to_string(minutes));
        return world;
    };
    if (work_per_minute_ == 0) {
        next_ageing_ = UINT64_MAX;
        return aged_by(space_.undisturbed.application, 0, gauged_minutes);
    }
    const std::uint64_t budget = work_ / odds::work_per_ageing_work;
    const std::uint64_t updates_max = space_.offer.draw_calls ? odds::aged_updates_max : 0;
    // Most timers that matter need all the minutes, so those may take the updates' half too.
    const std::uint64_t minutes = odds::aged_minutes_max * work_per_minute_ <= budget
                                      ? odds::aged_minutes_max
                                      : budget / 2 / work_per_minute_;
    const std::uint64_t updates =
        std::min(updates_max, (budget - minutes * work_per_minute_) / work_per_call_);
    const bool is_last = updates == updates_max && std::cmp_equal(minutes, odds::aged_minutes_max);
    next_ageing_ = is_last ? UINT64_MAX : work_ * odds::work_per_ageing_work;
    return aged_by(usual_, updates, minutes);
}

void search_worlds::learn_ageing(const application_reference& world, const trial_report& report) {
    if (report.verdict == verdict::holds && work_per_minute_ == 0) {
        const std::uint64_t work = report.tally.setup_work;
        work_per_minute_ = 1 + (work - std::min(work, setup_work_.value())) / gauged_minutes;
        // Sooner if the search can then pay for all minutes.
        next_ageing_ = odds::work_per_ageing_work *
                       std::clamp<std::uint64_t>(odds::aged_minutes_max * work_per_minute_,
                                                 odds::early_work / 2, odds::early_work);
        return;
    }
    if (report.verdict == verdict::holds) {
        aged_ = world;
        return;
    }
    next_ageing_ = UINT64_MAX;
    ageing_failure_ = report.violation.value().explanation;
}

void search_worlds::report(explore_outcome& outcome) const {
    if (usual_ != space_.undisturbed.application)
        outcome.left_out.emplace_back(
            "the first start of an adapter during a fault (--set adapter-start=late)");
    if (!ageing_failure_.empty()) {
        outcome.add_shortfall("faults in an aged system, which does not hold without them: " +
                              ageing_failure_);
    } else if (aged_) {
        outcome.left_out.push_back(
            "a system older than " + aged_->parameters.at(std::string(aged_updates_parameter)) +
            " updates and " + aged_->parameters.at(std::string(aged_minutes_parameter)) +
            " minutes");
    } else if (can_age()) {
        outcome.left_out.emplace_back("an aged system");
    }
}

}  // namespace partita::detail
