#include "trial_run.hpp"

#include <algorithm>
#include <memory>
#include <optional>

#include <partita/faults/cluster_boundary.hpp>
#include <partita/faults/kind.hpp>
#include <partita/runtime/space_probe.hpp>
#include <partita/sim/progress.hpp>
#include <partita/text/masks.hpp>
#include <partita/trials/gap_rule.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "behaviour.hpp"
#include "command_bound.hpp"
#include "driver.hpp"
#include "fault_tracker.hpp"
#include "gated_chooser.hpp"
#include "joining.hpp"
#include "recording_player.hpp"
#include "repetition.hpp"
#include "settle_phase.hpp"
#include "shared_beginning.hpp"
#include "trial_attachment.hpp"
#include "trial_judge.hpp"
#include "trial_needs.hpp"

namespace partita::detail {
namespace {

/// One trial: a world, its nemesis, and a driver that takes the steps one after the other.
class trial_run final : private venue, private trial_control {
   public:
    trial_run(const prepared_schedule& schedule, std::span<const decision> decisions,
              const trial_query& query, const run_options& config, workspace& space)
        : schedule_(schedule),
          resources_{{query.uses_cache ? space.cache() : nullptr}},
          driver_(schedule, *this, !schedule.decisions.empty() || !decisions.empty()),
          attachment_(schedule.system.attach({.schedule = schedule,
                                              .decisions = decisions,
                                              .query = query,
                                              .options = config,
                                              .resources = resources_,
                                              .driver = driver_,
                                              .world = world_,
                                              .chooser = chooser_,
                                              .gate = gate_,
                                              .nemesis = nemesis_})),
          listener_(attachment_ ? attachment_->listener : config.listener),
          meter_(query.contents >= wanted::tally ? std::make_unique<behaviour_meter>(listener_)
                                                 : nullptr),
          races_(races_for(query)),
          repetition_(meter_   ? static_cast<observer*>(meter_.get())
                      : races_ ? races_
                               : listener_),
          player_(config.recorded == nullptr
                      ? nullptr
                      : std::make_unique<recording_player>(*config.recorded, world_, nemesis_)),
          boundary_(schedule.application->outside_nodes
                        ? schedule.application->outside_nodes(schedule.settings)
                        : std::vector<node_id>{}),
          world_(world_configuration(query, config.detail), space),
          chooser_(concatenated(schedule.decisions, decisions), schedule.decisions.size()),
          gate_(chooser_, !schedule.application->prologue, resources_.starting),
          nemesis_(environment(query), schedule.application->rewrites, schedule.actions),
          outwaits_deviations_(query.outwaits_deviations) {
        resources_.excuses = excuse_log(schedule.refused);
        resources_.parameters = &schedule.settings;
        if (query.pause != nullptr) resources_.pause_setup = [&] { pause_setup(*query.pause); };
        resources_.attach_failure = [this](auto it) { world_.attach_failure(std::move(it)); };
        resources_.is_up = [this](node_id id) { return world_.find(id) != nullptr; };
        resources_.has_disk_fault = [this](node_id id) {
            disk_operation probe = space_probe();
            nemesis_.at_disk(id, probe);
            return probe.error.has_value();
        };
        resources_.faults = [this] {
            return fault_tracker_.read(world_, nemesis_, schedule_.nodes, resources_);
        };
        resources_.is_held_by_fault = [this](node_id id) {
            return nemesis_.programs().is_ended_or_frozen(id);
        };
        // An epilogue has a recovery of its own.
        if (!player_ && !schedule.application->epilogue)
            driver_.await_late_messages = [this] { return await_late_messages(); };
        driver_.marks_steps = config.detail == trace_detail::full;
        asked_sites sites = asked_sites::of(decisions, schedule.actions);
        if (query.contents == wanted::offers) sites.locals = false;  // its plan knows better
        sites.add(asked_sites::of(schedule.decisions, schedule.actions));
        if (races_ != nullptr) {
            races_->reset({.world = &world_,
                           .faults = &nemesis_,
                           .plan = query.plan,
                           .nodes = schedule.nodes,
                           .next = listener_,
                           .copies = query.copies,
                           .is_opaque = schedule.overlay || !schedule.decisions.empty()});
        }
        if (query.contents == wanted::offers) {
            chooser_.take_offers(*query.words);
            nemesis_.offer(*query.plan, query.alternatives, *query.words);
            for (const node_id id : schedule.faulty) nemesis_.expect_faulty(id);
        } else if (query.contents >= wanted::sites) {
            // A search that mutates whole schedules has no decisions to name, so it needs no
            // vocabulary.
            const bool varies = query.contents >= wanted::tally;
            chooser_.take_labels(varies ? nullptr : query.words);
            if (varies) chooser_.thin_out(salt_of(schedule));
            chooser_.take_times([this] { return world_.now().time_since_epoch(); });
            driver_.times_steps = true;
            sites.add({.messages = true, .nodes = true, .disks = true, .unsynced = true});
        }
        use_windows();
        if (attachment_) attachment_->connect();
        if (attachment_ && attachment_->has_machines && query.uses_cache)
            beginning_.begin(resources_.cache, first_sharing_phase(schedule, decisions, query));
        // A trial that never closes the gate saves a call per site.
        const bool has_phases = driver_.has_phases() || gate_.inner != &chooser_;
        nemesis_.ask(has_phases ? static_cast<chooser&>(gate_) : chooser_, sites);
    }

    /// Call once.
    [[nodiscard]] outcome run() {
        driver_.guard([this] {
            const application& application = *schedule_.application;
            std::vector<node_id> all = boundary_.outside();
            if (!all.empty())
                all.insert(all.begin(), schedule_.nodes.begin(), schedule_.nodes.end());
            world_.start(all.empty() ? schedule_.nodes : all, [&](node& host) {
                count_progress();
                host.set_resources(&resources_);
                if (!boundary_.is_outside(host.id())) nemesis_.attach(host);
                if (attachment_) attachment_->attach(host);
                if (!application.overlays.empty()) know_overlays(host, application.overlays);
                if (application.start) application.start(host, schedule_.settings);
                nemesis_.attach_machine(host);
            });
            if (player_) {
                player_->start();  // also determines when the first step begins
            } else if (schedule_.overlay) {
                wait_for_members(world_, schedule_.nodes);
            } else if (!world_.is_connected()) {
                constexpr duration bound = std::chrono::seconds(1);
                (void)world_.run_until([this] { return world_.is_connected(); },
                                       later(world_.now(), bound));
            }
            if (has_begun_steps_) steps_start_ = world_.now();
            driver_.run();
        });
        outcome report = std::move(driver_.output);
        chooser_.report(report);
        if (races_ != nullptr) races_->report(report);
        report.unobservable = nemesis_.unobservable();
        report.has_drawn = resources_.has_drawn && !attachment_;
        report.named_holds = nemesis_.waits().named();
        if (meter_) fill_tally(report);
        if (meter_) report.tally.unshared = beginning_.unshared();
        if (attachment_) attachment_->report(report, steps_start_);
        if (driver_.times_steps) {
            chooser_.report_times(report.tally.timeline);
            report.tally.timeline.step_times = std::move(driver_.step_times);
            count_from(steps_start_.time_since_epoch(), schedule_.application->prologue != nullptr,
                       report.tally.timeline);
        }
        report.counters = {world_.trace().size(), world_.now().time_since_epoch()};
        report.virtual_time = report.counters.virtual_time;
        report.overlapping = overlapping_in(report.history);
        report.trace_hash = world_.trace().hash();
        // It quotes programs, and is only for people to read.
        if (report.violation)
            report.violation->explanation = masked_prose(report.violation->explanation);
        report.work = report.counters.events + resources_.work;
        report.tally.setup_work =
            std::min(std::max(setup_work_, report.tally.setup_work), report.work);
        if (continued_pause_ != nullptr && !report.violation && !has_cache_failed()) {
            beginning_.end_machines();
            continued_pause_->on_end(report);
        }
        return report;
    }

    [[nodiscard]] bool has_cache_failed() const {
        return resources_.cache != nullptr && resources_.cache->has_failed;
    }
    void drop_cache() const { resources_.cache->content.reset(); }
    [[nodiscard]] const partita::trace& events() const { return world_.trace(); }
    [[nodiscard]] partita::trace take_trace() { return world_.take_trace(); }
    [[nodiscard]] trial_doubts doubts_about(const violation& problem) const {
        trial_doubts doubts{.is_hurried = is_hurried_};
        if (kind_of(problem) == violation_kind::gap) doubts.behind_gap = driver_.excused;
        for (const auto& source : resources_.warnings) {
            for (std::string& each : source()) doubts.warnings.insert(std::move(each));
        }
        return doubts;
    }
    [[nodiscard]] std::set<std::string> refusals() const {
        std::set<std::string> all;
        for (const auto& source : resources_.refusals) {
            for (std::string& each : source()) all.insert(std::move(each));
        }
        return all;
    }

   private:
    /// A command that has begun.
    struct client {
        explicit client(node_id id) : host_id(id) {}
        node_id host_id;
        node* host = nullptr;  // null if the node was down or paused
        std::uint64_t incarnation = 0;
        std::optional<response> answer{};  // may not be recorded yet
        operation record{};

        [[nodiscard]] bool responded() const { return record.responded_position != 0; }
    };

    [[nodiscard]] world_options world_configuration(const trial_query& query, trace_detail detail) {
        const trial_bounds& bounds = schedule_.application->bounds;
        world_options options;
        options.seed = schedule_.seed;
        options.latency = schedule_.latency;
        options.link = schedule_.link;
        // A side trial may begin its leaps near the bound.
        options.events_max = events_max_of(schedule_) * (query.task != nullptr ? 2 : 1);
        options.pending_max = bounds.pending_max * bound_factor_of(schedule_);
        options.node.limits = schedule_.limits;
        options.node.mailbox_max = bounds.mailbox_max;
        options.node.channels = schedule_.channels;
        options.overlay = schedule_.overlay;
        options.detail = detail;
        options.listener = needs_repetition(schedule_, query) ? &repetition_ : repetition_.next();
        if (player_) player_->configure(options);
        if (!options.fate) {  // a replay has only the sites of real nodes
            options.timer_due = [this](node_id id, const envelope& timer) {
                if (!boundary_.is_outside(id)) nemesis_.at_timer(id, timer);
            };
            options.peer_changed = [this](node_id id, node_id peer) {
                if (!boundary_.is_outside(id)) nemesis_.at_peer(id, peer);
            };
            options.admits_local = [this](envelope_ptr& message) {
                return boundary_.is_outside(message->destination.node) ||
                       nemesis_.admits_local(message);
            };
            options.timer_cancelled = [this](timer_id timer) { nemesis_.waits().cancel(timer); };
            if (schedule_.system.faults->check_kind(*schedule_.application, fault_kind::backlog))
                options.keeps_backlog = [this](auto... it) {
                    return nemesis_.keeps_backlog(it...);
                };
            options.event_done = [this] { nemesis_.after_event(); };
            options.take_released = [this](node_id id) { return nemesis_.waits().take_next(id); };
        }
        // In a replay, the recording supplies the events that happened at quiescence.
        if (!options.replace_ports) options.when_idle = [this] { return nemesis_.when_quiet(); };
        options.passes = [this](node_id from, node_id to) { return !nemesis_.is_cut(from, to); };
        options.disk = [this](node_id id, disk_operation& request) {
            if (!boundary_.is_outside(id)) nemesis_.at_disk(id, request);
            if (request.unsynced && attachment_) attachment_->on_unsynced(id, request);
            if (request.error && resources_.on_disk_error.contains(id) && resources_.is_up(id))
                resources_.on_disk_error.at(id)();
        };
        return options;
    }

    [[nodiscard]] nemesis_environment environment(const trial_query& query) {
        nemesis_environment hooks;
        hooks.recorded = player_ != nullptr;
        hooks.settles_by_quiet = !player_ || player_->has_timers();
        if (!player_) hooks.wake = [this](node_id id) { world_.wake(id); };
        if (skips_unobservable(query)) hooks.observable = &repetition_.observable();
        // A random search skips these numerous sites and restarts nodes between steps instead.
        // Their number is that of events times nodes, so large clusters do not list them either.
        constexpr std::size_t listed_nodes_max = 16;
        const bool needs_others = query.contents == wanted::sites
                                      ? schedule_.nodes.size() <= listed_nodes_max
                                      : query.contents < wanted::sites;
        hooks.after_others = !player_ && (needs_others || schedule_.after_others);
        hooks.arrivals = races_;
        hooks.has_programs = attachment_ && attachment_->has_machines;
        hooks.control = &boundary_.around(world_.control());
        hooks.events = &world_.events();
        hooks.now = [this] { return world_.now(); };
        hooks.after = [this](duration delay, std::function<void()> action) {
            world_.after(delay, std::move(action));
        };
        hooks.seed = world_.seed_of("nemesis");
        hooks.find = [this](node_id id) -> node* { return world_.find(id); };
        hooks.links_changed = [this] { world_.links_changed(); };
        hooks.check_choice = [this](auto... it) { schedule_.application->check_choice(it...); };
        hooks.custom = [this](const read_fault& fault) {
            return apply_custom(schedule_, world_, fault);
        };
        return hooks;
    }

    /// Requires: the report says which deviations have met their sites.
    [[nodiscard]] std::uint64_t acting_kinds(const trial_report& report) const {
        std::uint64_t kinds = step_kinds_ | nemesis_.acting_kinds();
        for (std::size_t index = 0; index < schedule_.decisions.size(); ++index) {
            if (report.met[index]) kinds |= kind_bit(schedule_.deviation_kinds[index]);
        }
        return kinds;
    }

    void fill_tally(outcome& report) {
        report.tally = meter_->take_tally(nemesis_.programs());
        report.tally.time = world_.now().time_since_epoch();
        report.tally.acting_kinds = acting_kinds(report);
        // The workload of actors is their commands and all that follows from them.
        report.tally.has_met_workload = report.tally.acting_kinds != 0;
        count_commands(*schedule_.application, report);
    }

    void pause_setup(setup_pause& pause) {
        if (!beginning_.can_be_forked() || !pause.on_pause(resources_.has_used_late_seed)) return;
        continued_pause_ = &pause;
        chooser_.start_again(schedule_.decisions, salt_of(schedule_));
        use_windows();
        driver_.read_schedule_again();
        if (attachment_) attachment_->read_schedule_again();
    }

    /// With heartbeats, a trial can end before a delayed message has done its damage.
    bool await_late_messages() {
        const time_point arrival = nemesis_.end_of_added_time();
        if (arrival <= world_.now() || world_.is_idle()) return false;
        nemesis_.stop_offers();
        // A part of the time suffices, because a failure is then tried again with all of it.
        constexpr int parts = 8;
        is_hurried_ = true;
        world_.run_until([] { return false; },
                         later(arrival, schedule_.application->bounds.settle_max / parts));
        return true;
    }

    void use_windows() {
        chooser_.use_windows(schedule_.windows, [this] { return driver_.schedule_time(); });
    }

    void begin_step() {
        only_repeats_ = false;
        if (player_) player_->begin_step();
    }

    /// Whether the client's node has crashed, which makes the outcome of the command unknown.
    [[nodiscard]] bool host_crashed(const client& caller) {
        const node* const host = world_.find(caller.host_id);
        return host != caller.host || host->incarnation() != caller.incarnation;
    }

    void respond(client& caller, response answer) {
        caller.record.responded = world_.now();
        caller.record.responded_position = ++position_;
        world_.events().record(
            {event_kind::respond, world_.now(), caller.host_id, {}, nullptr, {}, to_text(answer)});
        caller.record.response = answer;
        caller.answer = std::move(answer);
    }

    // ---- trial_control ----

    bool run_until(const std::function<bool()>& condition, duration bound) override {
        const auto is_over = [&] {
            if (resources_.between_events) resources_.between_events();
            return condition();
        };
        return condition() || world_.run_until(is_over, later(world_.now(), bound));
    }

    node* find(node_id id) override { return world_.find(id); }

    std::size_t deviations_met() const override { return chooser_.met_count(); }

    time_point last_fault() const override { return nemesis_.last_fault(); }

    time_point now() const override { return world_.now(); }

    bool has_property(std::string_view name) const override {
        return std::ranges::count(schedule_.application->properties, name, &property::name) != 0;
    }

    void allow_deviations(bool allowed) override {
        if (allowed && !std::exchange(has_begun_steps_, true)) {
            steps_start_ = world_.now();
            setup_work_ = world_.trace().size() + resources_.work;
            resources_.work_by_machine.clear();
            if (resources_.lab != nullptr) resources_.lab->end_setup(steps_start_);
        }
        if (allowed) beginning_.end_setup();
        gate_.is_open = allowed && !resources_.work_before_examination;
        if (!allowed) nemesis_.waits().end_all();
        if (!allowed && attachment_) attachment_->end_deviations();
    }

    // ---- venue ----

    trial_control* simulation() override { return this; }

    const partita::trace& trace() override { return world_.trace(); }

    std::optional<trial_end> end() override {
        if (bad_argument_)
            return trial_end{verdict::inconclusive, {"schedule", "bad argument", *bad_argument_}};
        if (!world_.end()) return std::nullopt;
        const auto& [kind, text, id] = *world_.end();
        trial_end ending = end_by(kind, id, text);
        ending.violation.explanation =
            host_name(schedule_.application->host_names, id) + ": " + text;
        return ending;
    }

    bool quiescent() override {
        world_.deliver_released();
        if (only_repeats_) return true;
        return !(player_ && player_->has_pending_timers()) && world_.quiescent();
    }

    void wait(duration time) override {
        begin_step();
        if (player_) return;
        nemesis_.waits().expect_steps(true);
        const time_point limit = later(world_.now(), time);
        if (meter_ && time >= long_wait) {
            // A long wait is usually cheap. If faults cause retries throughout, the random search
            // abandons the trial.
            const std::uint64_t events_max = world_.events_handled() + long_wait_events_max;
            if (world_.run_until([&] { return world_.events_handled() > events_max; }, limit))
                throw bound_reached{"step bound"};
        }
        if (resources_.between_events) (void)run_until([] { return false; }, limit - world_.now());
        world_.run_for(limit - world_.now());
        if (meter_) meter_->end_wait();
        nemesis_.waits().expect_steps(false);
    }

    result<void> inject(const read_fault& fault) override {
        begin_step();
        world_.deliver_released();
        if (attachment_ && !attachment_->admits(fault)) return {};
        beginning_.disturb();
        last_fault_step_ = world_.now();
        if (acts_at_once(fault)) step_kinds_ |= kind_bit(fault.kind);
        return nemesis_.inject(fault);
    }

    std::size_t begin(const command_definition& definition, const command& command,
                      node_id id) override {
        begin_step();
        const std::size_t number = clients_.size();
        if (!player_) {
            world_.deliver_released(id);
            const duration pause = nemesis_.before_command(number + 1);
            // Complete the restarts that are due before anything else happens.
            world_.run_until([] { return true; }, world_.now());
            if (pause > duration{0}) world_.run_for(pause);
        }
        client& caller = *clients_.emplace_back(std::make_unique<client>(id));
        caller.record.invoked = world_.now();
        caller.record.invoked_position = ++position_;
        world_.events().record(
            {event_kind::invoke, caller.record.invoked, id, {}, nullptr, {}, driver_.command_text});
        node* const host = world_.find(id);
        if (host == nullptr || world_.is_paused(id)) {
            respond(caller, response::unknown(host == nullptr ? "node down" : "node paused"));
            return number;
        }
        caller.host = host;
        caller.incarnation = host->incarnation();
        // A unique name displaces no actor and gives each command its own random numbers.
        host->spawn_fiber("command " + std::to_string(number + 1), [&](fiber_context& self) {
            response answer;
            try {
                answer = definition.run(self, command, schedule_.settings);
            } catch (const bad_argument& error) {
                if (!bad_argument_) bad_argument_ = error.what();
                answer = response::fail("bad argument");
            }
            if (caller.responded()) return;  // the client has stopped waiting
            if (command.background) {
                respond(caller, std::move(answer));
            } else {
                caller.answer = std::move(answer);  // recorded after the fiber ends
            }
        });
        nemesis_.after_command(id, number + 1);
        return number;
    }

    bool is_finished(std::size_t handle) override {
        const client& caller = *clients_[handle];
        if (player_) world_.run_until([] { return false; }, player_->step_end());
        return caller.responded() || host_crashed(caller);
    }

    std::optional<operation> finish(std::size_t handle) override {
        client& caller = *clients_[handle];
        if (caller.responded()) return caller.record;
        const auto is_over = [&] { return caller.answer || host_crashed(caller); };
        if (player_) {
            world_.run_until(is_over, player_->step_end());
        } else {
            const duration length = schedule_.application->bounds.command_max;
            run_within({caller.record.invoked, length, last_fault_step_}, is_over, world_,
                       nemesis_);
        }
        if (caller.responded()) return caller.record;
        if (host_crashed(caller)) caller.answer = response::unknown("node down");
        if (!caller.answer && world_.is_paused(caller.host_id)) {
            caller.answer = response::unknown("node paused");
        }
        if (world_.end() || !caller.answer) return std::nullopt;
        respond(caller, *caller.answer);
        return caller.record;
    }

    void settle() override {
        begin_step();
        settle_phase phase{.schedule = schedule_,
                           .world = world_,
                           .nemesis = nemesis_,
                           .repeats = repetition_,
                           .chooser = chooser_,
                           .gate = gate_,
                           .outwaits_deviations = outwaits_deviations_};
        if (player_) phase.recorded_end = player_->step_end();
        phase.run();
        only_repeats_ = phase.only_repeats;
        is_hurried_ = is_hurried_ || phase.is_hurried();
    }

    const prepared_schedule& schedule_;
    supervised_resources resources_;
    driver driver_;                                 // fibers of world_ refer to its steps
    std::vector<std::unique_ptr<client>> clients_;  // fibers of world_ refer to these
    std::unique_ptr<trial_attachment> attachment_;  // may be null; nodes of world_ refer to it
    observer* listener_;                            // may be null
    std::unique_ptr<behaviour_meter> meter_;        // null: no tally was requested
    race_log* races_;                               // null: no orders are searched
    repetition repetition_;
    std::unique_ptr<recording_player> player_;  // null: no recording; nodes refer to its timers
    cluster_boundary boundary_;
    partita::world world_;
    scripted_chooser chooser_;
    gated_chooser gate_;
    partita::nemesis nemesis_;
    bool outwaits_deviations_;
    bool is_hurried_ = false;
    time_point steps_start_{};
    time_point last_fault_step_{};
    fault_tracker fault_tracker_;
    bool has_begun_steps_ = !schedule_.application->prologue;
    shared_beginning beginning_;
    setup_pause* continued_pause_ = nullptr;  // null unless it has replaced the schedule
    std::uint64_t setup_work_ = 0;
    std::optional<std::string> bad_argument_;
    bool only_repeats_ = false;     // quiescent except for periodic timers
    std::uint64_t step_kinds_ = 0;  // the kind_bit() of each fault step that has acted at once
    std::uint64_t position_ = 0;    // of the last invocation or response
};

}  // namespace

trial_attempt attempt_trial(const prepared_schedule& schedule, std::span<const decision> decisions,
                            const trial_query& query, const run_options& config, workspace& space) {
    trial_run trial(schedule, decisions, query, config, space);
    trial_attempt result{.report = trial.run(), .has_cache_failed = trial.has_cache_failed()};
    outcome& report = result.report;
    if (result.has_cache_failed) trial.drop_cache();
    if (report.verdict == verdict::inconclusive)
        result.amendment =
            schedule.system.judge->amend(*schedule.application, trial.events(), schedule.settings);
    if (report.violation) result.doubts = trial.doubts_about(*report.violation);
    result.doubts.refusals = trial.refusals();
    if (query.with_trace || result.doubts.behind_gap) report.trace = trial.take_trace();
    return result;
}

}  // namespace partita::detail
