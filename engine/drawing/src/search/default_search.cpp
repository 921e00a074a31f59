// Divides the work of a random search among its parts, and tells each what the trials have shown.

#include <algorithm>
#include <array>

#include <rapidcheck.h>

#include <partita/faults/active_faults.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "actors/actor_sites.hpp"
#include "command_overlap.hpp"
#include "dense_trial.hpp"
#include "odds.hpp"
#include "plain_trials.hpp"
#include "programs/call_sweep.hpp"
#include "programs/search_recall.hpp"
#include "programs/stalls/loopback_faults.hpp"
#include "programs/stalls/stall_generator.hpp"
#include "rounds.hpp"
#include "search_gaps.hpp"
#include "search_worlds.hpp"
#include "transition_sweep.hpp"
#include "trial_pool.hpp"

namespace partita::detail {

namespace {

using namespace std::chrono_literals;

enum class part : std::uint8_t {
    dense,
    sweep,
    pool,
    stalls,
    long_time,
    aged,
    first_start,
    calls,
    transitions,
    plain,
    recalled
};
constexpr std::array<std::string_view, 11> part_names{
    "dense",       "sweep", "pool",        "stalls", "long",    "aged",
    "first-start", "calls", "transitions", "plain",  "recalled"};

/// What the search needs to know when a trial has run.
struct trial_intent {
    trial_draft draft;
    bool surveys_fault = false;
    bool is_ageing = false;
    std::optional<sweep_turn> turn{};
    std::optional<std::uint64_t> recalled{};
    std::optional<staged_transition> staged{};
};
using shared_intent = std::shared_ptr<const trial_intent>;

/// A search that continues others must not repeat their trials.
std::uint64_t seed_of(const explore_options& options) {
    const std::uint64_t earlier = options.memory ? options.memory->trials : 0;
    return earlier == 0 ? options.seed : mix_bits(options.seed) ^ earlier;
}

/// The values of first_start_parameter that a search tries, the first one last.
std::vector<std::string_view> first_starts_in(const search_space& space) {
    if (!space.app.prologue || !space.is_free(first_start_parameter) ||
        space.spared_starts.size() == space.nodes.size())
        return {};
    if (space.options.judges_first_start) return {setup_commands_value, "on"};
    return {"on"};
}

bool has_met_site(const deviation& line, const schedule& trial, const trial_report& report) {
    const auto index =
        static_cast<std::size_t>(std::ranges::find(trial.deviations, line.site, &deviation::site) -
                                 trial.deviations.begin());
    return index < std::min(trial.deviations.size(), report.met.size()) && report.met[index];
}

class default_search final : public shape_table {
   public:
    explicit default_search(const search_setting& search)
        : space_(search), random_(seed_of(search.options)) {
        if (check_fault_kind(search.app, fault_kind::stall) &&
            stall_generator::applies_to(search.plan))
            stalls_.emplace(search.app, space_.user_lines.background(), search.plan);
        space_.noise = &points_.noise;
        if (search.app.has_tests) calls_.emplace(search.plan);
        if (const auto& memory = search.options.memory) {
            points_.inventory.recall(*memory, search.options.part);
            for (const std::uint64_t each : memory->signs) pool_.sightings[each] = 1;
            recall_.emplace(search.app, space_.user_lines.background(), *memory,
                            search.options.part);
        }
    }

    std::vector<std::string_view> names() const override {
        return {part_names.begin(), part_names.end()};
    }

    std::optional<drawn_trial> next_survey(const shape_counts& drawn,
                                           const shape_counts& surveys) override {
        if (!stalls_ || space_.is_off("stalls")) return std::nullopt;
        if (has_faults() && (std::cmp_less(drawn.trials, odds::first_trials) ||
                             drawn.work * aimed_share(1) <
                                 odds::work_per_survey_work * space_.victims.size() * surveys.work))
            return std::nullopt;
        if (has_faults() && surveys.trials != 0 && space_.plan.allows(fault_kind::stall)) {
            const auto draft = rc::gen::exec(
                [this] { return dense_trial({.count = odds::rounds_min}, part::stalls); });
            return completed({.draft = sample(draft), .surveys_fault = true});
        }
        const std::optional<schedule> survey =
            sample(rc::gen::exec([this] { return stalls_->next_survey(); }));
        return survey ? std::optional(completed({{space_, *survey}})) : std::nullopt;
    }

    drawn_trial draw() override {
        constexpr std::uint64_t whole = std::uint64_t{1} << 40;
        ++space_.draws;
        if (auto world = worlds_.take_ageing()) {
            trial_draft draft(space_, space_.user_lines.background());
            draft.world = std::move(*world);
            drawn_trial trial = completed({.draft = std::move(draft), .is_ageing = true});
            trial.shape = static_cast<std::size_t>(part::aged);
            trial.is_examinable = false;
            return trial;
        }
        std::vector<std::uint64_t> weights;
        for (std::size_t index = 0; index < part_names.size(); ++index) {
            const shape_counts& own = costs_.at(index);
            const std::uint64_t cost = 1 + (own.work + all_.work / all_.trials) / (own.trials + 1);
            weights.push_back(space_.is_off(part_names.at(index))
                                  ? 0
                                  : share_of(static_cast<part>(index)) * (whole / cost));
        }
        ++weights.front();
        const bool has_failed = recall_ && !recall_->empty() && recall_->is_next_failure();
        const std::size_t chosen =
            has_failed ? part_names.size() - 1 : sample(gen::weighted_index(weights));
        drawn_trial trial = completed(
            sample(rc::gen::exec([this, chosen] { return draw_part(static_cast<part>(chosen)); })));
        trial.shape = chosen;
        // A fault at a call has one turn, and a restart would end the wait that it has caused.
        // An earlier failure must run as it was.
        trial.is_examinable =
            trial.is_examinable && !has_failed &&
            (!is_of(part::calls, trial) || space_.options.examined_percent.has_value());
        return trial;
    }

    trial_worth learn(const drawn_trial& trial, const trial_report& report) override {
        const auto* const drawn = std::any_cast<shared_intent>(&trial.intent);
        shared_intent intent = drawn != nullptr ? *drawn
                                                : std::make_shared<trial_intent>(trial_intent{
                                                      {space_, space_.user_lines.background()}});
        std::optional<schedule> with_odds;
        if (trial.with_odds) {
            // What builds on this trial needs its stalls, and must not draw others.
            with_odds = intent->draft.to_schedule(false);
            trial_intent named = *intent;
            named.draft = {space_, with_named_events(*with_odds, report)};
            intent = std::make_shared<trial_intent>(std::move(named));
        }
        count_work(trial, report);
        if (is_of(part::dense, trial) && intent->draft.odds) {
            auto& costs = space_.costs_by_scale.at(intent->draft.odds->doublings);
            costs.work += report.work - std::min(report.work, report.tally.setup_work +
                                                                  report.tally.examination_work);
            dense_faults_ += std::ranges::count_if(intent->draft.faults(), [this](const auto& it) {
                return it.is_timed && (space_.times_work() || it.time <= space_.work_end);
            });
            costs.rounds +=
                std::ranges::count(intent->draft.faults(), true, &drafted_fault::is_timed) + 1;
        }
        gaps_.learn(intent->draft, report);
        has_surveyed_ = has_surveyed_ || is_survey(trial.contents);
        if (intent->recalled) recall_->note_run(*intent->recalled);
        if (intent->surveys_fault) {
            stalls_->learn_in_fault(intent->draft.to_schedule(false), report);
        } else if (stalls_) {
            stalls_->learn(trial.schedule, report, with_odds);
        }
        trial_worth worth;
        worth.disturbs_first_start = disturbs_first_start(trial, intent->draft);
        overlap_.learn(trial.schedule, report);
        if (drawn != nullptr && report.verdict == verdict::inconclusive &&
            (is_of(part::long_time, trial) ||
             (is_of(part::plain, trial) && !has_plain_noise(space_))) &&
            is_at_bound(report.violation.value()))
            worth.discarded_by = excuse::drawn_wait;
        if (report.verdict == verdict::inconclusive &&
            std::ranges::count(report.excuses, excuse::setup_fault, &granted_excuse::id) != 0)
            worth.discarded_by = excuse::setup_fault;
        if (intent->is_ageing) worlds_.learn_ageing(intent->draft.world, report);
        // The timeouts of the file need not suffice for all that data.
        if (intent->is_ageing &&
            (report.verdict == verdict::inconclusive ||
             has_kind(report, violation_kind::no_recovery, violation_kind::client_failed)))
            worth.discarded_by = excuse::drawn_wait;
        if (report.verdict != verdict::inconclusive) credit(intent->draft, trial.schedule, report);
        if (recall_ && report.verdict == verdict::violated)
            recall_->note_failure(trial.schedule, report.violation.value());
        if (intent->turn) learn_turn(*intent, trial, report, worth);
        if (drawn == nullptr) space_.measure(measured(trial.schedule, report));
        const bool is_origin = !is_survey(trial.contents) && !intent->turn &&
                               !worth.disturbs_first_start && !worth.discarded_by &&
                               (report.verdict == verdict::holds || drawn == nullptr) &&
                               !space_.forms.empty();
        if (is_origin) worth.is_fresh = learn_origin(*intent, trial, report);
        builds_on_trials = has_faults() || (stalls_ && stalls_->has_places());
        return worth;
    }

    void report(explore_outcome& outcome) const override {
        outcome.draws_commands = needs_commands(space_.app);
        outcome.starts_clients = space_.app.draw_workload != nullptr;
        outcome.draws_lengths = true;
        outcome.behaviours = pool_.sightings.size() + points_.inventory.size();
        outcome.inventory = points_.inventory.counts();
        outcome.earlier_points = points_.inventory.earlier_points();
        gaps_.report(outcome);
        worlds_.report(outcome);
        if (has_faults()) transitions_.report(outcome);
        outcome.growth_max = growth_max_;
        report_stalls(outcome);
        // A bug that needs several faults often shows nothing new until it fails.
        outcome.is_saturated = has_faults() && points_.inventory.is_complete() &&
                               !points_.has_overflowed() && gaps_.untried_values().empty() &&
                               (std::cmp_greater_equal(all_.work, odds::saturation_work) ||
                                system_of(space_.app).budgets.search_time) &&
                               outcome.last_fresh <= outcome.trials / 2;
        if (calls_) calls_->report(outcome);
        if (!recall_) return;
        search_memory& memory = outcome.memory.emplace(recall_->memory());
        memory.trials += outcome.trials;
        memory.signs.clear();
        for (const auto& [digest, count] : pool_.sightings) memory.signs.push_back(digest);
        points_.inventory.remember(memory);
        for (const trial_pool::entry& each : pool_.entries)
            recall_->add_origin(
                memory, {each.trial->draft.to_schedule(false), each.sign.digest, each.turns});
        recall_->add_failures(memory);
    }

   private:
    void report_stalls(explore_outcome& outcome) const {
        if (!stalls_) return;
        if (!stalls_->has_loopback())
            std::ranges::copy(loopback_kinds_of(space_.plan),
                              std::back_inserter(outcome.left_out_kinds));
        if (!space_.plan.allows(fault_kind::stall)) return;
        if (has_surveyed_) {
            outcome.stalls = stalls_->coverage();
        } else {
            outcome.left_out.emplace_back("stalls, which begin after the first trials");
            outcome.left_out_kinds.push_back(fault_kind::stall);
        }
    }

    template <typename Value>
    [[nodiscard]] Value sample(const rc::Gen<Value>& generator) {
        return generator(random_.split(), rc::kNominalSize).value();
    }

    [[nodiscard]] static bool is_of(part sort, const drawn_trial& trial) {
        return trial.shape == static_cast<std::size_t>(sort);
    }
    [[nodiscard]] bool disturbs_first_start(const drawn_trial& trial,
                                            const trial_draft& draft) const {
        const bool is_recalled =
            is_of(part::recalled, trial) && space_.is_free(first_start_parameter) &&
            draft.world.parameters.contains(std::string(first_start_parameter));
        return (is_of(part::first_start, trial) || is_recalled) && !draft.faults().empty();
    }
    /// A bug that needs one plain fault should show in a trial that is quick to shrink.
    [[nodiscard]] bool is_beginning() const { return space_.draws <= odds::rounds_min; }
    [[nodiscard]] bool has_faults() const { return points_.inventory.size() != 0; }

    /// Its usual share would leave even the few points of a small start untried.
    [[nodiscard]] bool is_first_start_overdue() const {
        const shape_counts& own = costs_.at(static_cast<std::size_t>(part::first_start));
        return space_.draws >= odds::rounds_max && std::cmp_less(own.trials, odds::first_trials);
    }

    /// Of a part whose trials aim at one place.
    [[nodiscard]] std::uint64_t aimed_share(std::uint64_t usual) const {
        const std::uint64_t trials = costs_.front().trials + 1;
        return std::max(usual, usual * odds::faults_per_dense_trial * trials /
                                   (dense_faults_ + trials + odds::rounds_min));
    }

    [[nodiscard]] std::uint64_t share_of(part sort) const {
        const bool has_stalls = stalls_ && stalls_->has_places();
        switch (sort) {
            case part::dense:
                return has_faults() || !has_stalls ? odds::dense_share : 0;
            case part::sweep:
                return points_.has_points(false) ? aimed_share(odds::sweep_share) : 0;
            case part::transitions:
                return has_faults() && transitions_.has_turn(all_.work) ? 2 * odds::dense_share : 0;
            case part::plain:
                if (!has_faults() || is_beginning()) return 0;
                return plain_share(space_, all_.work, costs_.at(static_cast<std::size_t>(sort)),
                                   costs_.front().work / (dense_faults_ + 1));
            case part::aged:
                return worlds_.has_aged() ? odds::aged_share : 0;
            case part::pool:
                if (!has_faults() || pool_.entries.empty() ||
                    std::cmp_less(all_.trials, odds::first_trials))
                    return 0;
                return aimed_share(odds::pool_share) *
                       (pool_.has_few_fresh_entries() ? aimed_share(1) : 1);
            case part::stalls:
                return has_stalls ? 1 + aimed_share(odds::stall_share) / space_.victims.size() : 0;
            case part::long_time:
                return has_faults() ? aimed_share(odds::long_share) : 0;
            case part::first_start:
                if (!has_faults() || !(points_.has_points(true) || !first_starts_.empty()))
                    return 0;
                return aimed_share(space_.options.judges_first_start || is_first_start_overdue()
                                       ? odds::sweep_share
                                       : odds::first_start_share);
            case part::calls:
                return calls_ && (calls_->has_single() || calls_->has_pair()) ? odds::call_share
                                                                              : 0;
            case part::recalled:
                return recall_ && !recall_->empty() ? aimed_share(odds::pool_share) * aimed_share(1)
                                                    : 0;
        }
        return 0;
    }

    /// Call within rc::gen::exec.
    [[nodiscard]] trial_draft dense_trial(round_options rounds, part sort) const {
        return draw_dense_trial(
            space_, worlds_, overlap_, rounds,
            {.is_aged = sort == part::aged,
             .is_for_races = sort == part::stalls,
             .is_early = is_beginning(),
             .has_noise = (sort == part::dense || sort == part::aged) && !is_beginning()});
    }

    [[nodiscard]] rc::Gen<trial_draft> dense_trials(part sort) const {
        return rc::gen::exec([this, sort] {
            if (sort == part::long_time) {
                const duration time =
                    *gen::between(space_.longest_timer, space_.longest_timer * 3 / 2);
                return dense_trial({.count = 2, .long_time = time}, sort);
            }
            const auto most = space_.commands.empty()
                                  ? odds::rounds_max
                                  : 2 * static_cast<std::int64_t>(space_.commands_max);
            return dense_trial(
                {.count = is_beginning() ? space_.draws : *gen::magnitude(odds::rounds_min, most)},
                sort);
        });
    }

    /// Call within rc::gen::exec.
    [[nodiscard]] schedule stalled_trial() {
        // A race needs certain calls at one time, and the few surveys may lack them.
        if (space_.times_work() && space_.plan.allows(fault_kind::stall) && *gen::coin()) {
            schedule lines = dense_trial({.count = 0, .calm_count = odds::rounds_min}, part::stalls)
                                 .to_schedule(false);
            stalls_->add_unaimed_stalls(lines);
            return lines;
        }
        if (const fault_places& places = stalls_->places_in_faults();
            !places.empty() && (places.has_new_code() || *gen::coin()))
            return stalls_->draw_in_fault();
        schedule lines = space_.user_lines.background();
        stalls_->add_stalls(lines, has_faults());
        return lines;
    }

    /// Call within rc::gen::exec.
    [[nodiscard]] trial_intent draw_part(part sort) {
        constexpr int attempts = 8;
        if (sort == part::first_start && !first_starts_.empty()) {
            trial_draft draft(space_, space_.user_lines.background());
            draft.world.parameters.emplace(first_start_parameter, first_starts_.back());
            first_starts_.pop_back();
            return {std::move(draft)};
        }
        for (int attempt = 0;
             (sort == part::sweep || sort == part::first_start) && attempt < attempts; ++attempt) {
            const std::size_t point = *points_.due_point(sort == part::first_start);
            points_.inventory.count_turn(point);
            if (auto draft = *points_.trial_at(point)) return {std::move(*draft)};
        }
        if (sort == part::first_start) return {{space_, space_.user_lines.background()}};
        if (sort == part::pool) {
            trial_pool::entry& origin = pool_.entries[*pool_.due_entry()];
            ++origin.turns;
            return {*mutation_of(space_, points_, origin)};
        }
        if (sort == part::transitions) {
            if (auto turn = transitions_.take_turn(all_.work, *worlds_.most_varied()))
                return {.draft = std::move(turn->draft), .staged = std::move(turn->staged)};
            return {{space_, space_.user_lines.background()}};
        }
        if (sort == part::stalls) return {{space_, stalled_trial()}};
        if (sort == part::calls) {
            auto [turn, lines] = calls_->has_single() ? calls_->take_single() : calls_->take_pair();
            return {.draft = {space_, lines}, .turn = std::move(turn)};
        }
        if (sort == part::recalled) {
            const auto [digest, origin] = recall_->take();
            return {.draft = {space_, origin.schedule}, .recalled = digest};
        }
        // Such a program has nothing to vary but its random numbers.
        if (!has_faults() && stalls_ &&
            (stalls_->is_of_test() || (stalls_->uses_chance() && !space_.app.file))) {
            schedule lines = space_.user_lines.background();
            stalls_->vary_world(lines, false);
            return {{space_, lines}};
        }
        trial_draft draft = sort == part::plain
                                ? plain_trial(space_, *worlds_.any(false), overlap_.safe_clients())
                                : *dense_trials(sort);
        if (sort != part::aged) worlds_.note(draft.world);
        return {std::move(draft)};
    }

    [[nodiscard]] static drawn_trial completed(trial_intent intent) {
        drawn_trial trial{.schedule = intent.draft.to_schedule(), .keeps_calls = true};
        trial.is_examinable = !intent.staged;
        trial.needs_restart = intent.draft.needs_restart;
        trial.intent = std::make_shared<const trial_intent>(std::move(intent));
        return trial;
    }

    void count_work(const drawn_trial& trial, const trial_report& report) {
        const std::uint64_t work = odds::work_per_trial + report.work -
                                   (is_of(part::first_start, trial) ? 0 : report.tally.setup_work);
        if (all_.trials++ == 0) first_work_ = work;
        if (all_.trials == 1) transitions_.begin_after(work_before_transitions(report.work));
        if (is_of(part::dense, trial))
            growth_max_ = std::max(growth_max_, static_cast<std::uint32_t>(work / first_work_));
        worlds_.learn(report);
        all_.work += work;
        space_.longest_timer = std::max(space_.longest_timer, report.tally.longest_timer);
        if (!trial.shape) return;
        ++costs_.at(*trial.shape).trials;
        costs_.at(*trial.shape).work += work;
    }

    void credit(const trial_draft& draft, const schedule& input, const trial_report& report) {
        for (const drafted_fault& each : draft.faults()) {
            const auto* const line = std::get_if<deviation>(&each.line);
            if (each.point && (report.tally.acting_kinds & kind_bit(each.kind)) != 0 &&
                (line == nullptr || has_met_site(*line, input, report)))
                points_.inventory.note_tried(*each.point);
        }
    }

    [[nodiscard]] measured_trial measured(const schedule& input, const trial_report& report) {
        return measure_trial(space_.app, input, report, space_.nodes, actor_sites_);
    }

    void learn_turn(const trial_intent& intent, const drawn_trial& trial,
                    const trial_report& report, trial_worth& worth) {
        const sweep_turn& turn = intent.turn.value();
        std::shared_ptr<measured_trial> calls;
        if (report.verdict == verdict::holds) {
            calls = std::make_shared<measured_trial>(measured(trial.schedule, report));
            calls->schedule = intent.draft.to_schedule(false);
        }
        if (!turn.single_test.empty()) {
            if (report.verdict == verdict::inconclusive) worth.discarded_by = excuse::test_alone;
            calls_->learn_single_test(turn.single_test, calls);
        } else if (report.verdict != verdict::inconclusive &&
                   has_met_site(turn.line, trial.schedule, report)) {
            calls_->note_tried(turn);
            if (calls) calls_->learn_turn(turn, calls);
        }
    }

    /// Such as a storm of messages, which each trial that built on this one would repeat.
    [[nodiscard]] bool is_costly(const trial_report& report) const {
        const std::uint64_t work = report.work - report.tally.setup_work;
        const shape_counts& dense = costs_.front();
        return std::cmp_greater(dense.trials, odds::rounds_min) &&
               work / (odds::rounds_max / odds::rounds_min) >
                   (dense.work - work) / (dense.trials - 1);
    }

    /// Returns whether the trial has shown something new.
    bool learn_origin(const trial_intent& intent, const drawn_trial& trial,
                      const trial_report& report) {
        const trial_draft& draft = intent.draft;
        if (overlap_.is_undeclared(report.tally.clients)) return false;
        const bool has_new_sign =
            pool_.count(report, is_of(part::pool, trial) || is_of(part::recalled, trial));
        if (is_of(part::dense, trial) && is_costly(report)) return has_new_sign;
        if (all_.work + (has_new_sign ? odds::reading_credit : 0) < next_measurement_ &&
            !intent.staged && !is_of(part::first_start, trial) && !is_of(part::recalled, trial))
            return has_new_sign;
        next_measurement_ =
            std::max(next_measurement_, all_.work - std::min(all_.work, report.work)) +
            odds::work_per_read_site * report.tally.timeline.site_times.size();
        const auto origin =
            std::make_shared<known_trial>(known_trial{draft, measured(trial.schedule, report)});
        // No trial that builds on it may overlap more commands than are known to be safe.
        origin->draft.clients = std::min(draft.clients, overlap_.safe_clients());
        origin->draft.learn_times(origin->measured);
        // The examination has prolonged the last fault.
        const duration end = trial.is_altered ? origin->draft.end_of_faults() : duration::max();
        std::erase_if(origin->measured.moments, [&](const moment& it) {
            return it.time >= (is_of(part::first_start, trial) ? 0s : end);
        });
        if (calls_ && all_.trials == 1) calls_->learn_world({origin, &origin->measured});
        gaps_.learn(origin->measured);
        transitions_.learn(origin, intent.staged);
        pool_.keep(origin);
        return points_.learn(origin) || has_new_sign;
    }

    search_space space_;
    rc::Random random_;
    actor_sites actor_sites_;
    fault_points points_{space_};
    trial_pool pool_;
    search_gaps gaps_{space_, points_};
    bool has_surveyed_ = false;
    std::optional<stall_generator> stalls_;
    std::optional<call_sweep> calls_;
    std::optional<search_recall> recall_;
    command_overlap overlap_{space_};
    transition_sweep transitions_{space_, overlap_.safe_clients()};
    search_worlds worlds_{space_};
    std::uint64_t first_work_ = 1;
    std::uint32_t growth_max_ = 1;
    std::uint64_t dense_faults_ = 0;
    std::vector<std::string_view> first_starts_ = first_starts_in(space_);  // not yet measured
    std::array<shape_counts, part_names.size()> costs_;
    shape_counts all_;
    std::uint64_t next_measurement_ = 0;
};

}  // namespace

std::unique_ptr<shape_table> shapes_of(const search_setting& search) {
    return std::make_unique<default_search>(search);
}

}  // namespace partita::detail

std::vector<std::string> partita::search_parts() {
    return {"pace", "verify", "ambushes", "majority", "noise",       "sweep",
            "pool", "stalls", "long",     "aged",     "transitions", "plain"};
}

bool partita::can_continue_searches(const application&) { return true; }
