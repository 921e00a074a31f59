#include "program_attachment.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include <partita/faults/kind.hpp>
#include <partita/text/assert.hpp>
#include <partita/trials/place_listing.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "code_recorder.hpp"
#include "fault_suspension.hpp"
#include "fault_times.hpp"
#include "program_lab.hpp"
#include "program_records.hpp"
#include "request_sites.hpp"
#include "thread_visits.hpp"
#include "timeline_recorder.hpp"
#include "traffic_log.hpp"
#include "trial_needs.hpp"

namespace partita::detail {
namespace {

/// A decision of a search has no label, so a trial with such a stall must ask at every site.
survey_depth survey_for(const prepared_schedule& schedule, std::span<const decision> decisions,
                        const trial_query& query) {
    const auto is_stall = [&](const decision& it) {
        const site_action* const action = schedule.actions.find(it.action);
        return action != nullptr && action->kind == fault_kind::stall;
    };
    if (std::ranges::any_of(decisions, is_stall) ||
        (query.contents == wanted::offers && query.plan->allows(fault_kind::stall)))
        return survey_depth::offers;
    if (query.contents == wanted::survey) return survey_depth::all;
    if (query.contents == wanted::call_survey) return survey_depth::calls;
    return query.contents == wanted::sites ? survey_depth::neighbours : survey_depth::none;
}

/// For the same reason.
bool offers_loopback(const trial_parts& parts) {
    const auto is_at_loopback = [](const site_form& it) {
        return it.place == site_place::loopback;
    };
    const auto is_chosen = [&](const decision& it) {
        const site_action* const action =
            parts.schedule.actions.find(it.action, site_place::loopback);
        return action != nullptr && is_at_loopback(*action->form);
    };
    const auto is_offered = [&](fault_kind it) {
        return parts.query.plan->allows(it) &&
               std::ranges::any_of(row_of(it).sites, is_at_loopback);
    };
    return std::ranges::any_of(parts.decisions, is_chosen) ||
           (parts.query.contents == wanted::offers &&
            std::ranges::any_of(all_fault_kinds(), is_offered));
}

class program_attachment final : public trial_attachment {
   public:
    explicit program_attachment(const trial_parts& parts)
        : parts_(parts), app_(*parts.schedule.application), contents_(parts.query.contents) {
        if (parts.schedule.names_requests)
            requests_.emplace(app_, parts.schedule.file_patterns, parts.options.listener);
        listener = requests_ ? &*requests_ : parts.options.listener;
        has_machines = app_.runs_programs;
        if (recorded_coverage && contents_ >= wanted::tally) code_.emplace();
        if (has_machines && contents_ >= wanted::tally && app_.read_requests)
            listener = &traffic_.emplace(app_.read_requests(), listener);
    }

    void connect() override {
        if (has_machines) connect_machines();
        if (parts_.options.detail == trace_detail::full && app_.has_slow_trials) {
            records_.emplace(parts_.world).next = parts_.resources.output;
            parts_.resources.output = &*records_;
        }
    }

    void attach(node& host) override {
        if (threads_ && threads_->watches(host.id())) host.set_thread_sites(&*threads_);
    }

    bool admits(const read_fault& fault) override {
        if (has_machines && !suspension_.admits(fault, parts_.world.now())) return false;
        if (!fault.ends && !lifts_faults(fault)) parts_.resources.has_fault_step = true;
        if (faults_ &&
            (fault.ends || lifts_faults(fault) || !parts_.resources.work_before_examination))
            faults_->add(fault);
        return true;
    }

    void on_unsynced(node_id id, const disk_operation& operation) override {
        if (records_) records_->on_unsynced(id, operation);
    }

    void read_schedule_again() override {
        if (requests_) requests_->replace_patterns(parts_.schedule.file_patterns);
    }

    void end_deviations() override {
        if (requests_) requests_->end_omissions();
    }

    void report(outcome& result, time_point steps_start) override {
        if (records_) records_->move_into(result);
        if (app_.assertions_in) result.assertions = app_.assertions_in(parts_.world.trace());
        for (assertion_status& each : result.assertions)
            each.time = std::max(each.time - steps_start.time_since_epoch(), duration{0});
        result.tally.start_work = parts_.resources.start_work;
        result.tally.wakeups = parts_.resources.wakeups;
        result.tally.uses_chance = parts_.resources.uses_chance;
        result.tally.longest_outage = parts_.resources.longest_outage;
        result.tally.longest_timer = parts_.resources.longest_timer;
        for (const auto& [name, counts] : parts_.resources.operation_counts)
            result.tally.operated.push_back(counts);
        const bool is_early_failure = parts_.resources.has_failed_before_acknowledging &&
                                      has_kind(result, violation_kind::server_failed);
        result.tally.has_acknowledged = parts_.resources.has_acknowledged && !is_early_failure;
        std::ranges::move(parts_.resources.excuses.take(), std::back_inserter(result.excuses));
        result.output_hash = parts_.resources.output_hash;
        result.is_timed_out = parts_.resources.is_timed_out;
        if (threads_) result.drawn_stalls = threads_->drawn();
        if (contents_ >= wanted::tally) add_to_tally(result, steps_start);
    }

   private:
    void connect_machines() {
        // A program's start alone has many sites of each kind.
        constexpr std::uint64_t listed_sites = 512;
        parts_.resources.lab = &lab_;
        parts_.resources.forgive_events = [this] { parts_.world.restart_event_count(); };
        gated_chooser& gate = parts_.gate;
        threads_.emplace(parts_.schedule.stalls, parts_.schedule.stall_draw,
                         survey_for(parts_.schedule, parts_.decisions, parts_.query),
                         parts_.nemesis, gate.is_open);
        threads_->suspend_draw_by(gate.is_suspended);
        if (offers_loopback(parts_)) threads_->offer_loopback();
        const settings& parameters = parts_.schedule.settings;
        if (parameters.has(app_.detail_parameter) &&
            parameters.is(app_.detail_parameter, all_places_value))
            threads_->list_all();
        if (contents_ >= wanted::tally) {
            parts_.resources.output = &timeline_.emplace(
                parts_.chooser, parts_.world, parts_.resources, traffic_ ? &*traffic_ : nullptr);
            parts_.resources.on_children = [this](node_id id, bool has_children) {
                timeline_->on_children(id, has_children);
            };
            gate.inner = &faults_.emplace(*timeline_, parts_.world);
            parts_.chooser.thin_out(salt_of(parts_.schedule), listed_sites);
        }
        if (requests_) requests_->inner = std::exchange(gate.inner, &*requests_);
        parts_.resources.suspend_faults = [this](duration time) { suspend_faults(time); };
    }

    void suspend_faults(duration time) {
        PARTITA_ASSERT(time >= duration{0});
        world& simulation = parts_.world;
        suspension_.extend_to(later(simulation.now(), time));
        parts_.gate.is_suspended = true;
        end_deviations();
        // The program that has asked is still running.
        simulation.after(duration{0}, [this] {
            parts_.nemesis.waits().end_all();
            if (parts_.driver.is_disturbed())
                (void)parts_.nemesis.inject(fault_step{"resolve_all", {}});
        });
        simulation.after(
            time, [this] { parts_.gate.is_suspended = suspension_.covers(parts_.world.now()); });
    }

    void add_to_tally(outcome& result, time_point steps_start) {
        trial_tally& tally = result.tally;
        if (timeline_) tally.timeline = timeline_->take(steps_start);
        for (const auto& [name, time] : parts_.resources.test_starts)
            tally.timeline.tests.push_back({name, time - steps_start});
        // Without a set-up, the boot of the machines is what trials share.
        if (timeline_ && !app_.prologue) tally.setup_work = timeline_->work_before_requests();
        for (const output_mark& each : tally.timeline.lines)
            tally.behaviours.push_back(each.wording);
        for (const assertion_status& each : result.assertions) {
            if (each.is_evaluated)
                tally.behaviours.push_back(
                    static_cast<std::uint32_t>(name_hash(each.name) + (each.was_true ? 1 : 0)));
        }
        if (const auto before = parts_.resources.work_before_examination)
            tally.examination_work = parts_.world.trace().size() + parts_.resources.work - *before;
        for (const node_id each : parts_.resources.examined) tally.examined.push_back(each.name());
        for (const auto& [id, work] : parts_.resources.work_by_machine) {
            if (std::ranges::count(parts_.schedule.nodes, id) == 0) tally.client_work += work;
        }
        if (code_) tally.code = code_->take();
        if (threads_ && (is_survey(contents_) || parts_.schedule.stall_draw))
            tally.places = threads_->survey();
        if (!result.drawn_stalls.empty()) {
            tally.acting_kinds |= kind_bit(fault_kind::stall);
            tally.has_met_workload = true;
        }
        if (tally.has_met_workload && faults_ && app_.workload_time) {
            const auto workload = app_.workload_time(parts_.world.trace());
            tally.has_met_workload =
                workload && faults_->overlaps(workload->first, workload->second);
        }
        if (app_.operations_in) tally.operations = app_.operations_in(parts_.world.trace());
    }

    trial_parts parts_;
    const application& app_;
    wanted contents_;
    program_lab lab_{parts_};
    std::optional<request_sites> requests_;      // only if the schedule names requests
    std::optional<thread_visits> threads_;       // only with machines
    std::optional<traffic_log> traffic_;         // only for the timeline
    std::optional<timeline_recorder> timeline_;  // only for the tally of machines
    std::optional<fault_times> faults_;          // the same
    std::optional<program_records> records_;     // only for a full trace
    std::optional<code_recorder> code_;          // only for a tally with coverage
    suspension_of_faults suspension_;
};

}  // namespace

std::unique_ptr<trial_attachment> attach_programs(const trial_parts& parts) {
    return std::make_unique<program_attachment>(parts);
}

}  // namespace partita::detail
