#include "cluster_actor.hpp"

#include <algorithm>
#include <deque>
#include <utility>

#include <partita/runtime/node.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "cluster_timers.hpp"
#include "command_group.hpp"
#include "containers/restart_timing.hpp"
#include "disk_errors.hpp"
#include "job_reports.hpp"
#include "machine_view.hpp"
#include "operations/operated_actor.hpp"
#include "request_watch.hpp"
#include "tests/call_crash.hpp"
#include "workload/adapter_server.hpp"
#include "workload/workload_clients.hpp"

namespace partita::detail {
namespace {

/// Runs the set-up commands, then the program, then the probes. At most one job runs at a time.
class cluster_actor final : public operated_actor {
   public:
    cluster_actor(cluster_actor_options options, supervised_resources& resources)
        : operated_actor(*options.cluster, options.host.program, options.host.address.node,
                         resources),
          options_(std::move(options)),
          resources_(resources) {
        const auto next = [this] { return next_job(); };
        const auto start = [this](context& self, const word_list& command, const job_options& job) {
            boot_once(self);
            start_job(self, command, clients_ ? job : view().with_usual_input(job));
        };
        const auto kill = [this](context& self, job_id job) { kill_job(self, job); };
        const auto write = [this](context& self, job_id job, std::string_view bytes) {
            write_job_input(self, job, bytes);
        };
        const auto inspect = [this](context& self, job_id job) { return inspect_job(self, job); };
        const auto send = [this](node_id other, const machine_errand& errand) {
            return send_errand(resources_, other, errand);
        };
        const cluster_workload* const workload = options_.workload.get();
        if (options_.template_node)
            runner_.emplace(command_group::machine{next, start, kill, send});
        if (host().has_final_jobs()) {
            group_.emplace(host(), command_group::machine{next, start, kill, send});
        } else if (workload != nullptr && host().serves_operations) {
            server_.emplace(*workload, host().address.name, resources_.excuses, server_machine());
        } else if (workload != nullptr && workload->host.node == host().address.node) {
            clients_.emplace(*workload, resources_,
                             workload_clients::machine{.next_job = next,
                                                       .start = start,
                                                       .write = write,
                                                       .kill = kill,
                                                       .inspect = inspect,
                                                       .print = print_line});
        }
    }

    void on_start(context& self) override {
        resources_.on_disk_error[self.node()] = [this, self]() mutable { on_disk_error(self); };
        resources_.impaired.erase(self.node());
        for (auto& [port, is_open] : resources_.ports[self.node()]) is_open = false;
        accept_orders(self);
        if (options_.check) self.note(*options_.check);
        if (options_.template_node) accept_errands(self);
        if (is_helper(host().role)) return;
        if (host().is_faulty && !options_.is_first_start) {
            // A second run would repeat its operations and values, which no history allows.
            boot_once(self);
            return self.note(program_exit{false, host().address.name + " ended in a power loss"});
        }
        if (resources_.finished.contains(self.node())) return boot_once(self);
        // A machine that joins later does not exist yet.
        if (resources_.absent.contains(self.node())) return;
        if (state().is_held) return boot_once(self);
        if (start_delay() > duration{0}) {
            boot_once(self);
            self.send_after(start_delay(), policy_timeout{});
        } else if (!options_.is_first_start || host().after.empty()) {
            begin(self);
        }
    }

    handling on_envelope(context& self, const envelope& message) override {
        if (request_watch* const watch = requests())
            watch->on_message(self.node(), message, self.now());
        if ((clients_ && clients_->receive(self, message)) ||
            (server_ && server_->receive(self, message)) || receive_order(self, message))
            return handling::handled;
        const message_type& type = *message.type;
        if (type == message_type_of<start_client>) {
            if (std::exchange(is_requested_, true)) return handling::handled;
            if (host().role == host_role::setup) {
                begin_setup(self);
            } else {
                start(self);
            }
        } else if (type == message_type_of<start_server>) {
            begin(self);
        } else if (type == message_type_of<machine_errand>) {
            on_errand(self, content_of<machine_errand>(message));
        } else if (type == message_type_of<policy_timeout>) {
            start(self);
        } else if (type == message_type_of<start_probes>) {
            begin_probes(self, content_of<start_probes>(message).time_max);
        } else if (type == message_type_of<repeat_client>) {
            if (const std::uint64_t line = content_of<repeat_client>(message).withdrawn_line)
                self.note(history_withdrawal{line});
            start_finals(self);
        } else if (type == message_type_of<start_final_clients>) {
            if (!std::exchange(has_run_finals_, true)) start_finals(self);
        } else if (type == message_type_of<start_command>) {
            group_->start(self, content_of<start_command>(message));
        } else if (type == message_type_of<finish_commands>) {
            group_->finish(self);
        } else if (type == message_type_of<run_checker>) {
            begin_checker(self, content_of<run_checker>(message));
        } else if (type == message_type_of<inspect_waits>) {
            if (group_ && group_->inspect_other_machine(self)) return handling::handled;
            const job_id job = group_ ? group_->oldest() : 0;
            note_waits(self, job != 0 ? inspect_job(self, job) : inspect_program(self));
        } else if (type == message_type_of<sync_files>) {
            if (view().syncs_setup() && sync_disk(self)) grant(excuse::setup_sync);
            apply_late_seed();
            resources_.has_ended_setup = true;
        } else if (type == message_type_of<probe_timeout>) {
            run_probe(self);
        } else if (type == message_type_of<job_timeout>) {
            has_timed_out_ = true;
            kill_job(self, job_);
        } else if (type == message_type_of<restart_timeout>) {
            restart_if_disk_works(self);
        } else {
            if (carries_data(type)) view().record_data(self, message.source.node);
            return process_actor::on_envelope(self, message);
        }
        return handling::handled;
    }

   private:
    [[nodiscard]] const cluster_host& host() const { return options_.host; }

    [[nodiscard]] const settings& parameters() const { return *resources_.parameters; }

    [[nodiscard]] machine_view view() const { return {options_, resources_, clients_.has_value()}; }

    bool grant(excuse id) { return resources_.excuses.grant(id, host().address.name); }

    [[nodiscard]] request_watch* requests() { return requests_of(resources_, *options_.cluster); }

    void on_disk_error(context& self) override {
        if (requests() == nullptr || !state().has_processes) return;
        resources_.impaired.insert(self.node());
        if (impairment_.on_error(self.now())) self.note(disk_error_met{});
        requests()->on_disk_error(self.node(), self.now(),
                                  [this, self, actor = std::weak_ptr(lifetime_)]() mutable {
                                      if (!actor.expired() && impairment_.on_recovery())
                                          self.note(disk_error_survived{impairment_.end()});
                                  });
    }

    [[nodiscard]] const std::vector<word_list>& commands() const {
        return is_probing_ ? host().probes : host().setup;
    }

    [[nodiscard]] adapter_server::machine server_machine() {
        const auto start_copy = [this](context& self) {
            return start_job(self, current_command(), {.is_workload = true, .is_companion = true});
        };
        const auto write = [this](context& self, job_id job, std::string_view bytes) {
            if (job == adapter_server::program) return write_input(self, bytes);
            write_job_input(self, job, bytes);
        };
        return {[this] { return is_program_running(); }, start_copy, write,
                [this](context& self, const auto& requests) { run_together(self, requests); }};
    }

    void on_new_machine(context& self) override {
        is_booted_ = true;
        apply_late_seed();
        resources_.ports.erase(self.node());
    }

    void on_new_container(context& self) override {
        was_ended_by_fault_ = false;  // a deployment needs no restart policy
        start(self);
        hook_ = 0;
        if (!host().hooks.empty()) run_hook(self);
        if (!is_probing_ || !std::exchange(has_open_job_, false)) return;
        self.cancel(job_timer_);
        self.send_after(probe_pause_min, probe_timeout{});
    }

    void begin(context& self) {
        if (options_.is_first_start && !host().setup.empty()) return begin_setup(self);
        after_setup(self);
    }

    void boot_once(context& self) override {
        if (std::exchange(is_booted_, true)) return;
        boot(self);
        const bool is_in_setup =
            options_.is_first_start && (host().role == host_role::server || !host().setup.empty());
        if (!is_in_setup) apply_late_seed();
    }

    void apply_late_seed() {
        if (!options_.has_late_seed) return;
        resources_.has_used_late_seed = true;
        if (const std::uint64_t seed = parameters().number(late_seed_parameter); seed != 0)
            reseed(seed);
    }

    void start_finals(context& self) {
        if (view().leaves_out(self)) return;
        return group_ ? group_->start_final_clients(self) : start(self);
    }

    void start(context& self) override {
        if (state().is_held || view().leaves_out(self)) return;
        if (host().is_group) return group_->start_clients(self);
        if (clients_) return clients_->start(self);
        if (host().role == host_role::server) on_restart(self);
        boot_once(self);
        state().has_processes = true;
        start_program(self);
    }

    void after_setup(context& self) {
        const bool is_server = host().role == host_role::server;
        if (is_server && options_.is_first_start && options_.has_start_sites)
            resources_.starting.insert(self.node());
        if (is_server || (host().role == host_role::client && !options_.waits_for_setup))
            start(self);
        if (!host().hooks.empty() && !resources_.has_ended_setup) run_hook(self);
        // A power loss in the first start has also ended the probes.
        const bool is_awaited =
            options_.is_first_start || resources_.starting.contains(self.node());
        if (is_awaited && !host().probes.empty()) begin_probes(self, setup_time_max);
    }

    // ---- the commands of templates ----

    void accept_errands(context& self) {
        resources_.errands[self.node()] =
            [self, actor = std::weak_ptr(lifetime_)](const machine_errand& errand) mutable {
                if (!actor.expired()) self.send_after(duration{0}, errand);
            };
        if (!options_.is_first_start)
            send_errand(resources_, *options_.template_node,
                        {machine_errand::lost, 0, self.node()});
    }

    void on_errand(context& self, const machine_errand& errand) {
        if (errand.action == machine_errand::inspect)
            return note_waits(self, inspect_job(self, runner_->oldest()));
        if (errand.action < machine_errand::inspect) return runner_->on_errand(self, errand);
        group_->on_errand(self, errand);
    }

    // ---- jobs ----

    /// Runs the next one, next to the program and its probes.
    void run_hook(context& self) {
        if (hook_ == host().hooks.size()) return self.note(hooks_done{});
        const start_hook& hook = host().hooks[hook_++];
        self.note(setup_start{shell_line(hook.command)});
        hook_job_ = next_job();
        start_job(self, hook.command, view().with_usual_input({.user = hook.user}));
    }

    void on_hook_exit(context& self, const program_end& end) {
        if (end.status == 0) return run_hook(self);
        const std::string subject =
            "`" + shell_line(host().hooks[hook_ - 1].command) + "` on " + host().address.name;
        self.note(job_failure{subject + " " + end.description});
        attach_failure(self, end, host().address.name, subject);
    }

    void begin_setup(context& self) {
        boot_once(self);
        run_job(self, setup_time_max);
    }

    void begin_probes(context& self, duration time_max) {
        const bool is_under_way =
            is_probing_ && command_ < commands().size() && self.now() < probes_end_;
        probes_end_ = later(self.now(), time_max);
        probes_time_max_ = time_max;
        if (is_under_way) return;
        is_probing_ = true;
        command_ = 0;
        pause_ = probe_pause_min;
        if (!host().health) return run_probe(self);
        self.send_after(timing_.time_to_check(self.now(), true), probe_timeout{});
    }

    [[nodiscard]] duration probe_bound() const {
        return host().health ? host().health->timeout : duration(probe_time_max);
    }

    void run_probe(context& self) {
        // Docker checks only a container that runs, and begins again with each start.
        const duration delay =
            host().health ? timing_.time_to_check(self.now(), true) : duration{0};
        if (host().health && self.now() < probes_end_ &&
            (delay > duration{0} || !state().has_processes)) {
            self.send_after(state().has_processes ? delay : probe_pause_max, probe_timeout{});
            return;
        }
        run_job(self, probe_bound());
    }

    void run_job(context& self, duration time_max) {
        const word_list& command = commands().at(command_);
        if (!is_probing_) self.note(setup_start{shell_line(command)});
        last_output_.clear();
        has_timed_out_ = false;
        has_open_job_ = true;
        job_timer_ = self.send_after(time_max, job_timeout{});
        // The job may end, and the next one begin, before start_job() returns.
        const std::uint64_t number = ++jobs_started_;
        const job_id job = start_job(self, command, view().with_usual_input({}));
        if (number == jobs_started_) job_ = job;
    }

    void begin_checker(context& self, const run_checker& request) {
        boot_once(self);
        last_output_.clear();
        checker_ = checker_verdict{.check = request.check,
                                   .description = "`" + shell_line(request.command) + "`"};
        start_job(self, request.command, {.input = request.history});
    }

    void on_job_exit(context& self, job_id job, const program_end& end) override {
        if (group_ && group_->owns(job)) return group_->on_exit(self, job, end);
        if (clients_ && clients_->owns(job)) return clients_->on_exit(self, job, end);
        if (runner_ && runner_->owns(job)) return runner_->on_exit(self, job, end);
        if (server_ && server_->owns(job)) return on_copy_end(self, job, end);
        if (is_ordered(job)) return on_ordered_exit(job, end);
        if (job == hook_job_) return on_hook_exit(self, end);
        if (checker_) {
            const program_end whole = with_last_output(end, last_output_);
            const std::string command = checker_->description;
            checker_->status = end.status;
            checker_->description += " " + whole.description;
            self.note(*checker_);
            return attach_failure(self, whole, command, command);
        }
        has_open_job_ = false;
        if (!has_timed_out_) self.cancel(job_timer_);
        if (end.status != 0 || has_timed_out_) return handle_failure(self, end);
        if (++command_ < commands().size())
            return run_job(self, is_probing_ ? probe_bound() : setup_time_max);
        if (is_probing_) {
            // A handler runs on after a power loss, but the next incarnation must probe again.
            if (resources_.starting.contains(self.node()) && !resources_.is_up(self.node())) return;
            resources_.starting.erase(self.node());
            return self.note(server_ready{});
        }
        sync_disk(self);
        self.note(setup_done{});
        after_setup(self);
    }

    void handle_failure(context& self, const program_end& end) {
        // Compose gives up when a server that another one waits for becomes unhealthy.
        const bool is_unhealthy = is_probing_ && host().health &&
                                  timing_.on_failed_check(self.now()) && host().must_be_healthy &&
                                  !resources_.has_ended_setup && !options_.has_start_sites;
        if (is_probing_ && self.now() < probes_end_ && !is_unhealthy) {
            self.send_after(host().health ? timing_.time_to_check(self.now(), false) : pause_,
                            probe_timeout{});
            pause_ = std::min<duration>(2 * pause_, probe_pause_max);
            return;
        }
        if (is_probing_ && has_timed_out_ && requests() != nullptr)
            requests()->on_stuck_probe(self.node(), self.now() - probe_bound());
        const std::string text = failed_job_text(
            host(), commands().at(command_),
            {.is_probe = is_probing_,
             .is_unhealthy = is_unhealthy,
             .time_max = is_probing_ ? probes_time_max_ : setup_time_max,
             .exceeded_time = has_timed_out_ ? std::optional(probe_bound()) : std::nullopt});
        const program_end whole = with_last_output(end, last_output_);
        self.note(job_failure{text + " " + whole.description});
        attach_failure(self, whole, host().address.name, text);
    }

    void on_job_line(context& self, job_id job, output_stream stream,
                     std::string_view line) override {
        if (group_ && group_->owns(job)) return on_line(self, stream, line);
        if (server_ && server_->owns(job)) return on_process_line(self, job, stream, line);
        check_line(self, line);
        if (runner_ && runner_->owns(job) && options_.has_checks &&
            stream == output_stream::standard_output)
            return self.note(history_line{std::string(line)});
        if (options_.logs) self.note(program_output{std::string(line)});
        if (clients_ && clients_->owns(job)) {
            if (stream == output_stream::standard_output) clients_->on_output(self, job, line);
            return;
        }
        if (is_ordered(job)) return on_ordered_line(job, stream, line);
        keep_last_output(last_output_, stream, line);
    }

    void check_line(context& self, std::string_view line) {
        constexpr std::size_t quoted_bytes_max = 400;
        const auto matches = [&](const line_pattern& it) { return it.matches(line); };
        if (!has_forbidden_line_ && std::ranges::any_of(host().forbidden_lines, matches) &&
            !(impairment_.excuses_at(self.now()) && grant(excuse::disk_log))) {
            has_forbidden_line_ = true;
            self.note(forbidden_line{without_controls(line, quoted_bytes_max)});
            attach_failure(self, failure_of_line());
        }
    }

    // ---- the program ----

    void on_line(context& self, output_stream stream, std::string_view line) override {
        on_process_line(self, adapter_server::program, stream, line);
    }

    void on_process_line(context& self, job_id job, output_stream stream, std::string_view line) {
        check_line(self, line);
        if (host().role == host_role::server) routine_.keep(line, timing_.is_first(), self.now());
        if (host().role != host_role::server && options_.prints_history &&
            stream == output_stream::standard_output &&
            (!host().may_print_logs || is_history_event(line))) {
            self.note(history_line{std::string(line)});
            if (!resources_.impaired.empty() && acknowledges_update(*options_.cluster, line))
                requests()->on_acknowledgement(self.node());
        } else if (options_.logs) {
            self.note(program_output{std::string(line)});
        }
        if (server_) server_->on_line(self, job, stream, line);
    }

    /// A copy ends with the program. It may exit after a disk error, until its next request.
    void on_copy_end(context& self, job_id job, const program_end& end) {
        const bool is_excused = impairment_.excuses_at(self.now()) &&
                                is_deliberate_end(end.failure.signal, &end.failure);
        const bool is_killed = !is_program_running() || end.follows_program ||
                               (has_lost_child_ && end.failure.signal == "SIGKILL");
        if ((has_crashed(end) || !is_killed) && !(is_excused && grant(excuse::disk_exit)))
            note_exit(self, routine_.removed_from(end, timing_.is_first()), true);
        server_->on_end(self, job, end);
    }

    void on_end(context& self, const program_end& whole) override {
        const program_end end = routine_.removed_from(whole, timing_.is_first());
        const bool is_server = host().role == host_role::server;
        const bool has_lost_child = has_lost_child_;
        const bool is_excused =
            end_run(self, end) && ((end.status == 0 && !is_server) || grant(excuse::disk_exit));
        const bool may_be_job = end.status == 0 && host().may_finish() && !is_listening_;
        const bool has_finished = host().is_task && end.status == 0;
        const std::optional<duration> pause = has_finished || has_crashed(end)
                                                  ? std::nullopt
                                                  : timing_.on_exit(self.now(), end.status);
        // As after a kill of all its processes, such a server must start again and recover.
        const bool follows_child = has_lost_child && !has_finished && !pause && !has_crashed(end);
        if (state().is_leaving && !has_crashed(end) && grant(excuse::leaving_exit)) {
            state().is_held = true;
            self.note(program_killed{end.description});
        } else if (is_server && (is_excused || (follows_child && grant(excuse::child_loss)))) {
            self.note(program_killed{end.description});
            self.send_after(restart_pause, restart_timeout{});
        } else if (const auto crash = crash_at_call(*options_.cluster, resources_, self,
                                                    timing_.last_start(), end)) {
            if (crash->is_allowed) self.note(program_killed{end.description});
            if (!crash->is_allowed) note_exit(self, crash->end, true);
            self.send_after(pause.value_or(restart_pause), policy_timeout{});
        } else if (has_finished) {
            resources_.finished.insert(self.node());
            self.note(task_done{});
        } else if (may_be_job && view().is_in_plain_setup()) {
            self.note(undeclared_task{host().address.name});
        } else if (pause && (end.status == 0 || grant(excuse::policy_exit))) {
            if (end.status != 0 && !resources_.late_exit && view().has_ended_start(self))
                resources_.late_exit.emplace(self.node(), self.now());
            note_policy_exit(self, host(), end);
            self.send_after(*pause, policy_timeout{});
        } else if (may_be_job) {
            program_end hinted = end;
            add_to_description(hinted, "; if it is meant to run once, make it a `task`");
            note_exit(self, hinted, true);
        } else {
            note_exit(self, end, !is_excused && (end.status != 0 || is_server));
        }
        if (server_) server_->on_end(self, adapter_server::program, end);
    }

    void on_killed(context& self, const program_end& end) override {
        const bool follows_disk_error = end_run(self, end);
        const bool is_failure =
            has_crashed(end) && !(follows_disk_error && grant(excuse::disk_exit));
        self.note(program_killed{end.description});
        was_ended_by_fault_ = !state().is_held;
        if (is_failure || host().is_faulty)
            note_exit(self, routine_.removed_from(end, timing_.is_first()), is_failure);
        if (server_) server_->on_end(self, adapter_server::program, end);
    }

    void on_child_killed(context&) override { has_lost_child_ = true; }

    /// Returns whether this end is deliberate, and follows a disk error.
    bool end_run(const context& self, const program_end& end) {
        state().has_processes = has_lost_child_ = false;
        resources_.impaired.erase(host().address.node);
        return std::exchange(impairment_, {}).excuses_at(self.now()) &&
               is_deliberate_end(end.failure.signal, &end.failure);
    }

    void restart_if_disk_works(context& self) {
        if (!resources_.has_disk_fault(self.node())) return start(self);
        self.send_after(restart_pause, restart_timeout{});
    }

    void note_exit(context& self, const program_end& end, bool is_failure) {
        note_program_exit(self, host(), resources_, end, is_failure);
    }

    /// Also precedes the first start of a server.
    void on_restart(context& self) override {
        // Docker leaves such a container stopped, until an operator starts it.
        if (std::exchange(was_ended_by_fault_, false) && host().lacks_restart_policy() &&
            !grant(excuse::operator_restart))
            self.note(program_exit{true, host().address.name + " has no restart policy"});
        select_command();
        if (requests() != nullptr) requests()->on_start(self.node());
        self.note(program_start{host().address.name});
        if (host().is_task) self.note(setup_start{shell_line(host().program.command)});
        timing_.on_start(self.now());
        is_listening_ = false;
        state().has_processes = true;
        if (server_) server_->on_start();
    }

    void on_listen(context& self) override {
        state().is_listening = state().has_listened = true;
        if ((host().awaits_connections || host().syncs_late) && !std::exchange(is_listening_, true))
            self.note(server_listens{});
    }

    void on_port(context& self, std::uint16_t port, bool is_open) override {
        view().record_port(self.node(), port, is_open);
    }

    cluster_actor_options options_;
    supervised_resources& resources_;
    std::optional<command_group> group_;
    std::optional<command_runner> runner_;
    std::optional<workload_clients> clients_;
    std::optional<adapter_server> server_;
    std::optional<checker_verdict> checker_;  // of the last one that has started
    restart_timing timing_{options_.host};
    routine_output routine_{resources_, options_.waits_for_setup && !options_.has_start_sites};
    std::shared_ptr<void> lifetime_ = std::make_shared<bool>();  // for those that call from outside
    std::size_t hook_ = 0;                                       // how many have started
    job_id hook_job_ = 0;
    bool has_run_finals_ = false;
    bool has_forbidden_line_ = false;
    impairment impairment_;
    bool has_lost_child_ = false;                         // by a fault, in this run
    bool was_ended_by_fault_ = !options_.is_first_start;  // a kill or a power loss
    bool is_booted_ = false;
    bool is_listening_ = false;
    bool is_requested_ = false;  // start_client has arrived
    bool is_probing_ = false;
    std::size_t command_ = 0;  // the index in commands() of the current job
    std::uint64_t jobs_started_ = 0;
    job_id job_ = 0;
    timer_id job_timer_;
    bool has_open_job_ = false;
    bool has_timed_out_ = false;
    std::deque<std::string> last_output_;  // of the job
    duration pause_{0};                    // before the next probe
    time_point probes_end_;
    duration probes_time_max_{0};
};

}  // namespace

std::unique_ptr<behaviour> make_cluster_actor(const node& host, cluster_actor_options options) {
    return std::make_unique<cluster_actor>(std::move(options), resources_of(host));
}

}  // namespace partita::detail
