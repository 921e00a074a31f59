// What a search of programs learns from its trials, and what it reports of them.

#include "program_generator.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <engine/editing/timed_steps.hpp>
#include <partita/faults/active_faults.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/trials/test_parameters.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "search_odds.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// Faults just after the last reply find what only final clients notice.
constexpr duration time_after_work = 100ms;
/// Computing takes no time, so a start is over by then even if no client calls.
constexpr duration first_start_max = 1s;
/// A recovery ends with the node's first reply, or after this time.
constexpr duration recovery_time_max = 5s;

bool has_met(const deviation& line, const schedule& trial, const trial_report& report) {
    const auto index = static_cast<std::size_t>(std::ranges::find(trial.deviations, line) -
                                                trial.deviations.begin());
    return index < std::min(trial.deviations.size(), report.met.size()) && report.met[index];
}

}  // namespace

program_generator::program_generator(const application& app, const given_lines& lines,
                                     fault_plan plan, std::uint64_t seed)
    : application_(app),
      lines_(lines),
      plan_(std::move(plan)),
      nodes_(nodes_of(settings_of(app, lines.background().application).value())),
      random_(mix_bits(seed ^ name_hash("programs"))) {
    for (const fault_kind kind : all_fault_kinds()) {
        if (!check_fault_kind(app, kind)) (void)plan_.allow(kind, 0);
    }
    for (const placement_rule& rule : placement_rules()) {
        if (!plan_.allows(rule.kind) || nodes_.size() < rule.nodes_min ||
            (rule.is_in_plan != nullptr && !rule.is_in_plan(plan_)))
            continue;
        const program_role& role = row_of(rule.kind).in_programs;
        if (role.need == program_need::services || role.need == program_need::tests) {
            call_rules_.push_back(&rule);
        } else {
            (role.within_machine ? later_rules_ : rules_).push_back(&rule);
        }
    }
    if (app.has_tests) sweep_.emplace(plan_, random_);
}

void program_generator::configure(const explore_options& options) {
    worlds_.judges_first_start = options.judges_first_start;
    if (!options.memory) return;
    earlier_trials_ = options.memory->trials;
    points_.inventory().recall(*options.memory, options.part);
    signs_.digests.insert(options.memory->signs.begin(), options.memory->signs.end());
    recall_.emplace(application_, lines_.background(), *options.memory, options.part);
}

// ---- worlds ----

std::optional<program_draft> program_generator::next_world() {
    // Work after the last reply may be all that the plan's faults can affect.
    if (!can_place_any_ && !rules_.empty()) ++draws_;
    const std::optional<world_purpose> purpose = worlds_.next_purpose(draws_);
    begin_growth_if_due();
    if (!purpose) return std::nullopt;
    schedule world = worlds_.draw(*purpose, first_world_->work_end);
    return program_draft{.schedule = draw_cluster_world(*purpose, std::move(world)),
                         .purpose = purpose,
                         .cost = worlds_.last_cost()};
}

program_draft program_generator::draw_other_seed() {
    return {.schedule = worlds_.draw(world_purpose::other_seed, first_world_->work_end),
            .purpose = world_purpose::other_seed};
}

duration program_generator::last_moment_of(const measured_trial& trial) const {
    return std::max(trial.work_end + time_after_work,
                    lines_.has_workload() ? lines_.length() : duration{0});
}

site_phase program_generator::phase_in(const measured_trial& world, duration time) const {
    const duration start_end =
        application_.prologue ? duration{0} : std::min(world.work_begin, first_start_max);
    if (time < start_end) return site_phase::first_start;
    return time <= last_moment_of(world) ? site_phase::work : site_phase::late;
}

void program_generator::learn_calls(const measured_trial& world) {
    if (std::ranges::any_of(world.moments, suits_http_call))
        std::ranges::copy(std::exchange(call_rules_, {}), std::back_inserter(rules_));
    const auto encrypted = std::ranges::find_if(world.moments, [](const moment& it) {
        return it.protocol == request_protocol::encrypted && it.receives_call();
    });
    if (encrypted == world.moments.end() || !encrypted_call_.empty()) return;
    encrypted_call_ = "from " + host_name(application_.host_names, encrypted->peer) + " to " +
                      host_name(application_.host_names, encrypted->node);
}

bool program_generator::learn_world(const shared_trial& world,
                                    std::optional<world_purpose> purpose) {
    // These two repeat the first world, to show one more phase of it.
    std::optional<site_phase> only;
    if (purpose == world_purpose::idle_time) only = site_phase::late;
    if (purpose == world_purpose::first_start) only = site_phase::first_start;
    // A node that is being changed leaves less room for faults.
    if (!only && purpose != world_purpose::operations) latest_world_ = world;
    if (std::ranges::any_of(world->moments, &moment::has_children))
        std::ranges::copy(std::exchange(later_rules_, {}), std::back_inserter(rules_));
    learn_calls(*world);
    if (sweep_ && !only) sweep_->learn_world(world);
    if (world == first_world_ || only == site_phase::late) {
        measured_time_ = std::max({measured_time_, last_moment_of(*first_world_),
                                   timed_steps(application_, world->schedule.steps).length,
                                   world->moments.empty() ? 0s : world->moments.back().time});
    }
    const auto phase_of = [&](const moment& place) -> std::optional<site_phase> {
        const site_phase phase = phase_in(only ? *first_world_ : *world, place.time);
        if (phase != only.value_or(phase)) return std::nullopt;
        // A client that keeps its connection after the last reply is still at work.
        if (phase == site_phase::late && !only && place.connection_rank != 0)
            return site_phase::work;
        // Heartbeats are the same at all times.
        const bool is_routine =
            place.kind == moment_kind::time ||
            (place.kind == moment_kind::heartbeat && points_.is_usual(place.series));
        if (phase != site_phase::work && is_routine) return std::nullopt;
        return phase;
    };
    const bool is_fresh =
        points_.add(world, timed_faults(application_, *world), phase_of) != nullptr;
    can_place_any_ = points_.has({});
    return is_fresh;
}

void program_generator::learn_kinds(const measured_trial& world) {
    const bool has_better_kinds = points_.has({.has_rule = [](const placement_rule& it) {
        return !row_of(it.kind).in_programs.is_hidden_by_tcp;
    }});
    for (const fault_kind kind : all_fault_kinds()) {
        const program_role& role = row_of(kind).in_programs;
        if (!plan_.allows(kind) || !role.has_other_forms(plan_)) continue;
        const bool is_pointless =
            role.is_hidden_by_tcp &&
            (nodes_.size() == 1 || (!world.has_datagrams && has_better_kinds));
        (is_pointless ? packet_kinds_ : other_kinds_).push_back(kind);
    }
}

// ---- trials with faults ----

duration program_generator::last_placed_time(const measured_trial& trial) const {
    const timed_steps steps(application_, trial.schedule.steps);
    return steps.tail.empty() ? duration::max() : steps.length - 1ns;
}

const moment* program_generator::learn_recoveries(const shared_trial& trial,
                                                  const timed_faults& faults, bool is_divided) {
    // Each trial at such a point repeats all these faults.
    constexpr std::size_t earlier_faults_max = 8;
    const duration end = last_placed_time(*trial);
    const auto can_follow = [&](duration time) {
        const std::size_t count = faults.count_until(time - 1ns);
        return time <= end && count != 0 && count <= earlier_faults_max;
    };
    std::map<node_id, duration> last_replies;
    const auto phase_of = [&](const moment& place) -> std::optional<site_phase> {
        if (place.site.empty() || !can_follow(place.time)) return std::nullopt;
        const std::optional<duration> restart = faults.last_restart(place.node, place.time);
        duration& last_reply = last_replies[place.node];
        // The first request may come long after the start, and does what the start has put off.
        const bool is_recovering =
            restart && last_reply <= *restart &&
            (place.time - *restart <= recovery_time_max || place.kind != moment_kind::heartbeat);
        if (place.kind == moment_kind::reply) last_reply = place.time;
        if (is_recovering) return site_phase::after_restart;
        if (points_.is_usual(place.series)) return std::nullopt;
        return site_phase::after_fault;
    };
    return points_.add(trial, faults, phase_of, is_divided);
}

/// A point counts as tried only if the report shows that its fault has acted there.
void program_generator::credit(const program_draft& draft, const measured_trial& measured,
                               const schedule& trial, const trial_report& report) {
    const auto has_acted = [&](const program_draft::aim& aim) {
        const moment& wanted = *aim.point.place;
        if ((report.tally.acting_kinds & kind_bit(aim.point.rule->kind)) == 0) return false;
        const auto* const line = std::get_if<deviation>(&aim.line);
        if (line == nullptr)
            return aim.is_exact &&
                   std::ranges::count(trial.steps, step{std::get<fault_step>(aim.line)}) != 0;
        if (!has_met(*line, trial, report)) return false;
        if (aim.is_exact) return true;
        // After another fault, the site may carry another request, or its program may be down.
        const auto place = std::ranges::find(measured.moments, wanted.site, &moment::site);
        return place != measured.moments.end() && place->series == wanted.series &&
               !timed_faults(application_, measured)
                    .faulty_at(place->time - 1ns)
                    .contains(place->node);
    };
    for (const program_draft::aim& each : draft.aims) {
        // Another fault may have ended the trial before this one could show anything.
        const bool has_verdict = report.verdict == verdict::holds ||
                                 (report.verdict == verdict::violated && each.is_exact);
        if (has_verdict && has_acted(each)) {
            points_.note_tried(each.point.id);
            tried_values_.insert(trial.application.parameters.begin(),
                                 trial.application.parameters.end());
        } else {
            points_.note_missed(each.point.id, each.is_exact);
        }
    }
}

void program_generator::adopt(const program_draft& draft) {
    ++draws_;
    for (const program_draft::aim& each : draft.aims) points_.inventory().count_turn(each.point.id);
}

void program_generator::learn_work(const program_draft& draft, const trial_report& report) {
    // A fault can multiply the events of a trial, for example through retries.
    constexpr std::uint64_t events_margin = 2;
    worlds_.count_work(report);
    const std::uint64_t work =
        report.work -
        std::min(report.work, report.tally.setup_work + report.tally.examination_work);
    if (!first_world_) {
        usual_work_ = work;
        const std::uint64_t events = std::min<std::uint64_t>(report.tally.events, work);
        growth_bound_ = static_cast<std::uint32_t>(
            std::min<std::uint64_t>(application_.bounds.events_max / (events_margin * events + 1),
                                    program_odds.growth_max));
    }
    longest_timer_ = std::max(longest_timer_, report.tally.longest_timer);
    if (draft.has_long_fault) long_work_ += work;
    if (draft.growth == 1) {
        own_work_ += work;
        return;
    }
    growth_max_ = std::max(growth_max_, draft.growth);
    grown_work_ = grown_work_ + work - draft.growth * usual_work_;
    if (report.verdict == verdict::inconclusive && is_at_bound(report.violation.value()))
        growth_bound_ = std::min(growth_bound_, std::max(draft.growth * 3 / 4, 2U));
}

bool program_generator::learn(const program_draft& draft, const schedule& trial,
                              const trial_report& report) {
    learn_work(draft, report);
    if (const auto skips = report.amendments.find(std::string(skipped_tests_parameter));
        skips != report.amendments.end())
        skipped_tests_ = skips->second;
    if (draft.recalled) recall_.value().note_run(draft.recalled->first);
    sign_log::signs signs = signs_.read(report);
    const bool has_news = !signs.news.empty();
    // Stalls and surveys move the sites. A trial that has grown is too expensive to build on,
    // unless it has shown something that no other has.
    const bool is_origin = report.verdict == verdict::holds && !draft.disturbs_first_start &&
                           !draft.surveys_fault && !draft.stands_alone &&
                           (draft.growth == 1 || has_news) && stall_count(draft.schedule) == 0 &&
                           report.tally.places.empty();
    if (report.verdict == verdict::violated && !draft.disturbs_first_start) {
        has_failed_ = true;
        remember_failure(draft, report.violation.value());
    }
    const auto measure = [&] {
        return std::make_shared<const measured_trial>(
            draft.schedule, report, nodes_, application_.faulty_clients, application_.host_names);
    };
    if (draft.runs_single_test()) {
        sweep_.value().learn_single_test(draft.turn.value().single_test,
                                         report.verdict == verdict::holds ? measure() : nullptr);
        return true;
    }
    const bool has_met_call = draft.turn && has_met(draft.turn->line, trial, report);
    if (has_met_call && report.verdict != verdict::inconclusive)
        sweep_.value().note_tried(*draft.turn);
    // Only an error that outlasts all retries reveals the fallback behind them.
    const bool may_reveal = has_met_call && draft.stands_alone && report.verdict == verdict::holds;
    if (first_world_ && !is_origin && !may_reveal && draft.aims.empty()) return has_news;
    const shared_trial measured = measure();
    if (!first_world_) {
        first_world_ = measured;
        (void)signs_.claim(signs.all);
        (void)learn_world(measured, std::nullopt);
        learn_kinds(*measured);
        return true;
    }
    credit(draft, *measured, trial, report);
    if (may_reveal) sweep_.value().learn_turn(*draft.turn, measured);
    if (!is_origin) return has_news;
    if (draft.purpose) {
        // Another workload has come closer to an assertion.
        if (draft.purpose == world_purpose::other_workload && can_place_any_) {
            offer_to_keep(draft, measured, std::move(signs), nullptr);
        } else {
            (void)signs_.claim(signs.all);
        }
        return learn_world(measured, draft.purpose) || has_news;
    }
    // A report lists only a sample of very frequent sites, so a fault's time may be unknown.
    for (std::size_t index = 0; index < draft.schedule.deviations.size(); ++index) {
        if (measured->deviation_times[index] == duration::max() &&
            has_met(draft.schedule.deviations[index], trial, report))
            return has_news;
    }
    if (has_met_call) sweep_.value().learn_turn(*draft.turn, measured);
    if (!can_place_any_) return has_news;
    const moment* const new_point =
        draft.growth != 1
            ? nullptr
            : learn_recoveries(measured, timed_faults(application_, *measured), !draft.recalled);
    unsurveyed_trial offer{measured, report.tally.acting_kinds};
    if (new_point != nullptr) offer.news = sign_sort::fault_point;
    if (has_news) offer.news = std::ranges::max(signs.news, {}, &trial_sign::sort).sort;
    if (draft.growth == 1 && offer.kinds != 0) offer_for_survey(std::move(offer));
    offer_to_keep(draft, measured, std::move(signs), new_point);
    return new_point != nullptr || has_news;
}

// ---- the report ----

bool program_generator::is_usable(fault_kind kind) const {
    return points_.has({.has_rule = [kind](const placement_rule& it) { return it.kind == kind; }});
}

std::vector<std::string> program_generator::untried_values() const {
    std::vector<std::string> settings;
    for (const auto& [name, values] : application_.varied_values) {
        if (lines_.background().application.parameters.contains(name)) continue;
        for (const std::string& each : values) {
            if (!tried_values_.contains({name, each}))
                settings.emplace_back(name).append("=").append(each);
        }
    }
    return settings;
}

void program_generator::name_unused_kinds(explore_outcome& outcome) const {
    std::vector<std::string>& lines = outcome.left_out;
    for (const fault_kind kind : all_fault_kinds()) {
        const program_role& role = row_of(kind).in_programs;
        if (role.placement == nullptr || !plan_.allows(kind) || role.is_hidden_by_tcp ||
            is_usable(kind) || std::ranges::count(other_kinds_, kind) != 0)
            continue;
        outcome.left_out_kinds.push_back(kind);
        if (role.within_machine) continue;
        lines.push_back(std::string(row_of(kind).plural) +
                        (nodes_.size() < role.placement->nodes_min
                             ? ", which need a second server or a client in `faulty:`"
                             : ", which have no place here"));
    }
    if (!packet_kinds_.empty())
        lines.emplace_back(nodes_.size() == 1 ? "faults of single packets, which need two servers"
                                              : "faults of single packets, which TCP hides");
    std::ranges::copy(packet_kinds_, std::back_inserter(outcome.left_out_kinds));
}

void program_generator::name_times_without_faults(std::vector<std::string>& lines) const {
    const std::string setup_commands =
        application_.prologue ? "faults during `setup` commands; " : "";
    if (points_.has({.phases = {site_phase::first_start}})) {
        lines.push_back(setup_commands + "in the first start, all but kills and power losses");
    } else if (application_.prologue) {
        lines.emplace_back("faults during the set-up");
    } else if (first_world_->work_begin > duration{0}) {
        lines.emplace_back("faults before the first request");
    }
    lines.push_back("a first fault after " +
                    to_text(std::chrono::ceil<std::chrono::milliseconds>(measured_time_)) +
                    " of the undisturbed trial" +
                    (draws_workloads() ? "" : " (--with 'sleep N' extends this time)") +
                    " or in idle time after its last reply, and faults while final clients run");
    lines.push_back("faults at more than " +
                    std::to_string(1 + program_odds.filling_max * growth_max_) +
                    " times in a trial, apart from its examination");
}

void program_generator::report(explore_outcome& outcome) const {
    if (recall_) outcome.memory = memory_after(outcome.trials);
    if (!first_world_) return;
    name_unused_kinds(outcome);
    name_unused_operations(outcome);
    const std::vector<std::string> values = untried_values();
    if (!values.empty()) outcome.add_shortfall("faults with the values " + joined(values));
    const auto is_varied = [this](const auto& it) {
        return !lines_.background().application.parameters.contains(it.first);
    };
    if (std::ranges::count_if(application_.varied_values, is_varied) > 1)
        outcome.left_out.emplace_back("all combinations of the declared values; some are drawn");
    if (!encrypted_call_.empty() && plan_.allows(fault_kind::error_reply))
        outcome.add_shortfall("error replies on encrypted connections, such as that " +
                              encrypted_call_);
    if (!skipped_tests_.empty())
        outcome.add_shortfall("the tests that are skipped even without a fault: " + skipped_tests_);
    if (!can_place_any_) return;
    name_times_without_faults(outcome.left_out);
    outcome.inventory = points_.inventory().counts();
    outcome.earlier_points = points_.inventory().earlier_points();
    outcome.growth_max = growth_max_;
    outcome.behaviours = signs_.digests.size() + points_.inventory().size();
    // By then the search has seen other seeds, and all phases of the system.
    outcome.is_saturated = points_.inventory().is_complete() && values.empty() &&
                           measured_time_ >= program_odds.idle_time &&
                           draws_ > program_odds.trials_per_setup &&
                           outcome.last_fresh <= outcome.trials / 2;
    if (sweep_) sweep_->report(outcome);
}

}  // namespace partita::detail
