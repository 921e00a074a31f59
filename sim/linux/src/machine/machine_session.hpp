#pragma once

#include <algorithm>
#include <chrono>
#include <csignal>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include <partita/processes/dates.hpp>
#include <partita/processes/process_actor.hpp>
#include <partita/runtime/container_port.hpp>
#include <partita/runtime/context_access.hpp>
#include <partita/runtime/machine_port.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/runtime/reset_port.hpp>
#include <partita/text/assert.hpp>

#include "../../protocol/crash_point_records.hpp"
#include "../../protocol/file_use_records.hpp"
#include "../../protocol/watch_records.hpp"
#include "boot_seeds.hpp"
#include "code/program_threads.hpp"
#include "disk/machine_log.hpp"
#include "disk/program_disk.hpp"
#include "disk/shared_volumes.hpp"
#include "inspection.hpp"
#include "kernel_timers.hpp"
#include "launch.hpp"
#include "machine_children.hpp"
#include "machine_notes.hpp"
#include "machine_timers.hpp"
#include "machine_warnings.hpp"
#include "machine_work.hpp"
#include "network/program_network.hpp"
#include "output/child_notes.hpp"
#include "output/job_output.hpp"
#include "output/program_reports.hpp"
#include "output/source_lines.hpp"
#include "sharing/conversation.hpp"
#include "uptime_clock.hpp"
#include "watched_machine.hpp"

namespace partita {

/// One incarnation of a machine. It passes records between the guest kernel and the node's ports.
class process_actor::session final : public machine_port,
                                     public reset_port,
                                     public call_port,
                                     public container_port,
                                     public detail::machine_children,
                                     public inspected_machine {
   public:
    session(process_actor& owner, program target, job_id last_job = 0)
        : machine_children(target.faulty_children),
          owner_(owner),
          program_(std::move(target)),
          last_job_(last_job) {}
    session(const session&) = delete;
    session& operator=(const session&) = delete;
    ~session() {
        if (inspector_ != nullptr) inspector_->on_shutdown(*this);
        if (node_ != nullptr && node_->machine() == this) node_->set_machine(nullptr);
    }

    void boot(context& self) {
        context_.emplace(self);
        node_ = &detail::context_access::node_of(self);
        node_->set_machine(this);
        files_ = detail::files_of(program_, self.node());
        warnings_ = std::make_shared<detail::machine_warnings>(files_);
        volume_port* const volume = self.storage().volume();
        if (volume == nullptr)
            detail::cannot_simulate("no disk: programs run only in the simulator");
        const auto host = std::ranges::find(program_.hosts, self.node(), &network_host::node);
        seeds_ = detail::draw_boot_seeds(self, node_->incarnation(), host - program_.hosts.begin(),
                                         program_.has_fresh_start);
        const auto* const recorded = dynamic_cast<const recorded_volume*>(volume);
        file_recording* const recording = recorded != nullptr ? recorded->recording() : nullptr;
        if (recording != nullptr) seeds_.uptime += recording->added_uptime;
        clock_.emplace(node_->real_clock(), seeds_.uptime);
        const auto is_killed = [this] { return is_kill_pending_; };
        network_.emplace(program_.hosts, mix_bits(seeds_.later.random), is_killed);
        disk_.emplace(*volume, node_->real_clock(), program_,
                      std::string(protocol::working_directory), is_killed);
        if (recording != nullptr) log_.emplace(*recording, self.node(), *volume, files_.project());
        threads_.emplace(program_, self.node(), node_->thread_sites(), node_->resources());
        if (!program_.search_path && !program_.container)
            program_.search_path = detail::directories_for({program_.command}, files_);
        trial_resources* const resources = node_->resources();
        if (resources != nullptr) {
            resources->warnings.emplace_back([it = warnings_] { return it->sentences(); });
            resources->refusals.emplace_back([it = warnings_] { return it->refusals(); });
            join_volumes(self, *resources, host - program_.hosts.begin());
            if (program_.logs_calls && !resources->calls)
                resources->calls = std::make_shared<call_log>();
            network_->log_calls(resources->calls);
        }
        if (program_watcher != nullptr && (resources == nullptr || resources->cache == nullptr))
            watched_.emplace(detail::watched_parts{self, *node_, program_, *volume, *threads_,
                                                   *clock_, process_});
        if (resources == nullptr || resources->inspector == nullptr ||
            resources->inspector->inspected_node() != self.node())
            return;
        inspector_ = resources->inspector;
        inspector_->on_boot(*this);
    }

    /// Call before another session takes the place of this one.
    void shut_down(context& self) {
        PARTITA_ASSERT(!is_in_run_);
        (void)sync_disk();
        timers_.cancel_deadline(self);
        if (network_) network_->cancel_timer(self);
    }

    void set_command(std::vector<std::string> command) { program_.command = std::move(command); }

    void update_hosts(const std::vector<network_host>& hosts) {
        if (process_) requests_ += detail::host_records(hosts, node_->id(), program_.hosts.size());
        if (network_) network_->set_hosts(hosts);
        program_.hosts = hosts;
    }

    void run_together(context& self, const std::function<void()>& requests) {
        const bool was_in_run = std::exchange(is_in_run_, true);
        requests();
        is_in_run_ = was_in_run;
        run(self);
    }

    void start_program(context& self) {
        start_program(self, program_.command,
                      {.input = program_.has_input ? std::nullopt : std::optional<std::string>(""),
                       .keeps_children = program_.keeps_children && !program_.container});
    }

    void start_program(context& self, const std::vector<std::string>& command,
                       const job_options& options) {
        if (program_job_ != 0) return;
        ending_ = ending::none;
        program_job_ = last_job_ + 1;
        start_job(self, command,
                  {.is_workload = true,
                   .input = options.input,
                   .keeps_children = options.keeps_children});
    }

    job_id start_job(context& self, const std::vector<std::string>& command,
                     const job_options& options) {
        const job_id job = ++last_job_;
        request_job(job, command, options);
        run(self);
        return job;
    }

    [[nodiscard]] job_id next_job() const { return last_job_ + 1; }
    [[nodiscard]] job_id program_job() const { return program_job_; }
    [[nodiscard]] bool is_at_crash_point() const { return timers_.is_at_crash_point(); }

    void kill_job(context& self, job_id job) {
        request_signal(job, SIGKILL);
        run(self);
    }

    void kill_children(context& self) {
        for (const auto& [job, is_program] : left_jobs_) request_signal(job, SIGKILL);
        run(self);
    }

    void reseed(std::uint64_t seed) {
        seeds_.later.random = mix_bits(seeds_.later.random + seed);
        if (process_) protocol::append_record(requests_, seeds_.later);
    }

    bool sync_disk() {
        const bool had_changes = disk_ && disk_->sync_all();
        if (volumes_) volumes_->mark_durable();
        return had_changes;
    }

    void write_input(context& self, job_id job, std::string_view bytes) {
        if (!jobs_.contains(job)) return;
        request_input(job, bytes);
        run(self);
    }

    program_status inspect_job(context& self, job_id job) {
        if (!jobs_.contains(job)) return {};
        protocol::append_record(requests_, protocol::list_waits{job});
        std::string last_errors = jobs_.at(job).last_errors();
        run(self);
        return {threads_->take_waits(), std::move(last_errors), threads_->take_goroutines()};
    }

    std::shared_ptr<const program_failure> failure_of_line() {
        PARTITA_ASSERT(printing_ != nullptr);
        return printing_->watch_last_line();
    }

    handling receive(context& self, const envelope& message) {
        if (!network_) return message.is_timer ? handling::not_accepted : handling::handled;
        const auto is_timer = [&](const message_type& type) {
            return message.is_timer && *message.type == type;
        };
        if (timers_.expire(message)) {
            must_run_ = true;
        } else if (is_timer(message_type_of<detail::grace_timeout>)) {
            detail::grace_timeout timeout;
            if (decode(message.payload, timeout)) request_signal(timeout.job, SIGKILL);
        } else if (!is_timer(message_type_of<detail::machine_request>)) {
            if (const handling status = network_->receive(self, message);
                status != handling::handled)
                return status;
        }
        run(self);
        return handling::handled;
    }

   private:
    /// Which fault is ending the program, or has ended it.
    enum class ending : std::uint8_t { none, stopped, killed };
    /// The job of run_command(), which the actor does not know.
    static constexpr job_id inspecting_job = UINT32_MAX;

    // ---- machine_port ----

    void control(program_action action, duration grace) override {
        switch (action) {
            case program_action::kill:
                if (program_job_ == 0) return;
                ending_ = ending::killed;
                is_kill_pending_ = true;
                restarts_ = false;
                request_signal(program_job_, SIGKILL);
                break;
            case program_action::stop:
                if (!is_running()) return;
                ending_ = ending::stopped;
                request_stop(grace);
                break;
            case program_action::start:
                if (ending_ == ending::none || !program_.restarts) return;
                restarts_ = true;
                break;
            case program_action::freeze:
            case program_action::thaw:
                request_signal(program_job_, action == program_action::freeze ? SIGSTOP : SIGCONT);
                break;
        }
        wake();
    }
    [[nodiscard]] bool is_running() const override {
        return program_job_ != 0 && ending_ == ending::none;
    }
    [[nodiscard]] bool fits(stream_action action, const envelope& packet) const override {
        return network_->fits(action, packet);
    }
    void alter_stream(stream_action action, const envelope& packet, std::uint64_t bytes) override {
        network_->alter_stream(action, packet, bytes);
        if (action == stream_action::reset) wake();
    }
    void reset_connection(node_id peer) override { reset_connections(peer, 1); }
    void reset_connections(node_id peer, std::optional<std::uint64_t> rank) override {
        network_->reset_connections(peer, rank);
        wake();
    }
    void clock_changed(std::int64_t rate) override {
        clock_->set_rate(rate);
        timers_.cancel_deadline(*context_);  // it has the old rate
        must_run_ = true;
        wake();
    }

    // ---- call_port and container_port ----

    [[nodiscard]] bool can_fail(proxy_fault fault, const envelope& packet) const override {
        return network_->can_fail(fault, packet);
    }
    void fail_call(call_failure failure, const envelope& packet) override {
        network_->fail_call(failure, packet);
    }
    void fail_calls(call_failure failure, node_id peer, bool enabled) override {
        network_->fail_calls(failure, peer, enabled);
    }
    void end_hangs() override {
        if (network_->end_hangs()) wake();
    }

    [[nodiscard]] bool is_on_host() const override { return program_.is_on_host; }
    void announce(host_event event) override { owner_.on_host_event(event); }

    // ---- inspected_machine ----

    [[nodiscard]] bool is_halted() const override { return !is_in_run_ || is_stopped_; }

    [[nodiscard]] std::vector<inspected_process> processes() override {
        return process_ ? detail::list_processes(*process_, files_)
                        : std::vector<inspected_process>{};
    }

    // Not a request, because that would let the guest kernel run at another time than usual.
    void set_stops(const stop_conditions& stops) override {
        first_stops_ = detail::stop_record(stops);
        if (process_) process_->send_encoded(first_stops_);
    }

    [[nodiscard]] const volume_port& disk() const override { return disk_->volume(); }

    void run_command(inspecting_command command) override {
        request_job(inspecting_job, command.words, {.input = ""});
        command_ = std::move(command);
        wake();
    }

    // ---- requests ----

    void request_job(job_id job, const std::vector<std::string>& command,
                     const job_options& options) {
        jobs_[job];
        const bool is_program = job == program_job_;
        if (log_) log_->start_job(job, program_, command, is_program);
        if (options.is_workload) workload_jobs_.insert(job);
        if (options.is_companion) companions_.insert(job);
        if (options.seed)
            protocol::append_record(
                requests_, protocol::set_seed{mix_bits(seeds_.later.random + *options.seed),
                                              seeds_.later.listing});
        if (program_.has_crash_points)
            protocol::append_record(requests_, protocol::watch_changes{is_program ? job : 0});
        requests_ += detail::job_record(program_, files_, command,
                                        {.node = context_->node(),
                                         .job = job,
                                         .is_program = is_program || options.has_loop_sites,
                                         .user = options.user,
                                         .joined_job = options.is_companion ? program_job_ : 0,
                                         .keeps_children = options.keeps_children});
        if (!options.input) return;
        request_input(job, *options.input);
        protocol::append_record(requests_, protocol::job_input{job});
    }

    void request_input(job_id job, std::string_view bytes) {
        if (log_) log_->add_job_input(job, bytes);
        detail::append_job_input(requests_, job, bytes);
    }

    void request_signal(job_id job, std::uint16_t signal) {
        if (jobs_.contains(job))
            protocol::append_record(requests_, protocol::signal_job{job, signal, 1});
    }

    void request_child_signal(protocol::signal_child request, const std::string& name) override {
        if (program_job_ == 0) return;
        request.job = program_job_;
        protocol::append_record(requests_, request, name);
        wake();
    }

    void request_stop(duration grace) {
        const std::optional<container>& settings = program_.container;
        const auto signal = static_cast<std::uint16_t>(settings ? settings->stop_signal : SIGTERM);
        protocol::append_record(requests_, protocol::signal_job{program_job_, signal, 0});
        context_->send_after(settings ? settings->stop_grace.value_or(grace) : grace,
                             detail::grace_timeout{program_job_});
    }

    /// Whether a fault has killed the job, although it still runs until it gets the signal.
    [[nodiscard]] bool is_killed(job_id job) const {
        return is_kill_pending_ && (job == program_job_ || companions_.contains(job));
    }

    void wake() {
        if (!is_in_run_) context_->send_after(duration{0}, detail::machine_request{});
    }

    void join_volumes(context& self, trial_resources& resources, std::ptrdiff_t host_index) {
        const auto is_shared = [](const container_mount& it) { return it.volume != 0; };
        if (std::ranges::none_of(files_.mounts(), is_shared)) return;
        volumes_.emplace(resources, detail::volume_member::machine{
                                        .node = self.node(),
                                        .host = static_cast<std::uint64_t>(host_index) + 1,
                                        .mounts = files_.mounts(),
                                        .wake =
                                            [this] {
                                                must_run_ = true;
                                                wake();
                                            },
                                        .clock = &node_->real_clock()});
        if (const auto& path = volumes_->doubtful_volume()) {
            self.note(program_gap{"another machine", "a shared volume",
                                  "the power loss may have undone its synced changes to " + *path});
        }
    }

    // ---- running the guest kernel ----

    [[nodiscard]] std::chrono::sys_time<duration> date(context& self) const {
        return usual_start_date + program_.clock_offset + self.now().time_since_epoch();
    }

    [[nodiscard]] protocol::run run_record(context& self) const {
        return {clock_->read(), date(self).time_since_epoch().count()};
    }

    void start_kernel(context& self) {
        // A later start differs from trial to trial, in its time and its files.
        const bool is_new = node_->incarnation() == 1 && disk_->is_blank();
        const bool is_first = is_new && node_->real_clock().now() == time_point{};
        process_.emplace(node_->resources() != nullptr ? node_->resources()->cache : nullptr,
                         detail::name_of_host(program_, self.node()),
                         is_new && inspector_ == nullptr);
        std::string setup = detail::configuration_records(
                                program_, files_, self.node(),
                                {.is_first = is_first, .is_debugged = inspector_ != nullptr}) +
                            first_stops_;
        if (watched_) protocol::append_record(setup, protocol::start_watching{});
        if (log_) log_->add_request(setup);
        if (is_first) {
            threads_->take_records(setup);  // this trial's sites may lie inside the start
            protocol::append_record(setup, seeds_.start);
            protocol::append_record(setup += std::exchange(requests_, {}), run_record(self));
            process_->send_encoded(setup);
            for (auto next = receive_record(); !next.is<protocol::start_ended>();
                 next = receive_record())
                apply(self, next);
        } else {
            process_->send_encoded(setup);
            disk_->restore(*process_);
        }
        process_->send(seeds_.later);
    }

    [[nodiscard]] protocol::record receive_record() {
        const protocol::record next = watched_ ? watched_->receive() : process_->receive();
        trial_resources* const resources = node_->resources();
        if (protocol::is_bookkeeping(next) || next.is<protocol::describe_go>() ||
            resources == nullptr)
            return next;
        detail::count_work(next, node_->id(), *resources);
        if (!next.is<protocol::idle>()) return next;
        const auto state = next.as<protocol::idle>();
        resources->system_calls[node_->id()] += state.calls;
        count_children(state, *node_);
        if (is_running())
            resources->longest_timer =
                std::max(resources->longest_timer, duration(state.longest_timer));
        return next;
    }

    void begin_body() {
        if (trial_resources* const resources = node_->resources())
            detail::discount_start(*resources);
        std::string records;
        threads_->begin_body();
        threads_->take_records(records);
        if (program_.body_seed != 0) {
            seeds_.later.random = mix_bits(seeds_.later.random + program_.body_seed);
            protocol::append_record(records, seeds_.later);
        }
        protocol::append_record(records, protocol::reply{});
        process_->send_encoded(records);
    }

    void send_requests() {
        process_->send_encoded(requests_);
        requests_.clear();
        is_kill_pending_ = false;
    }

    [[nodiscard]] bool has_work() const {
        if (is_at_crash_point()) return false;
        return !requests_.empty() || (process_ && (must_run_ || network_->needs_guest()));
    }

    /// Runs the guest kernel until it has nothing to do at this time. During a run, this only
    /// returns, because the outer call sees the new work.
    void run(context& self) {
        if (std::exchange(is_in_run_, true)) return;
        const std::unique_ptr<bool, void (*)(bool*)> reset(&is_in_run_,
                                                           [](bool* it) { *it = false; });
        do {
            restart_if_due(self);
            while (has_work()) {
                run_once(self);
                restart_if_due(self);
            }
            network_->flush(self);
        } while (has_work());
        if (inspector_ == nullptr) return;
        is_in_run_ = false;
        inspector_->on_idle();
    }

    void restart_if_due(context& self) {
        if (program_job_ != 0 || !std::exchange(restarts_, false) || !owner_.may_restart()) return;
        if (owner_.defers_restart(self)) return;
        owner_.on_restart(self);
        start_program(self);
    }

    void run_once(context& self) {
        if (volumes_) volumes_->take_records(requests_);
        if (!process_) start_kernel(self);
        must_run_ = false;
        threads_->take_records(requests_);
        network_->take_records(requests_);
        send_requests();
        process_->send(run_record(self));
        for (;;) {
            const protocol::record next = receive_record();
            if (next.is<protocol::idle>()) {
                return timers_.set_deadline(self, next.as<protocol::idle>().deadline,
                                            clock_->read());
            }
            apply(self, next);
        }
    }

    // ---- the records of the guest kernel; in session_records.cpp ----

    void apply(context&, const protocol::record&);
    void apply_to_network(context&, const protocol::record&);
    void apply_to_disk(context&, const protocol::record&);
    void log_change(const protocol::record&);
    void apply_to_machine(context&, const protocol::record&);
    detail::job_output::line_sink line_sink_of(context&, job_id);
    void finish_job(context&, const protocol::job_ended&);
    void finish_children(context&, job_id);
    void forget_job(context&, job_id);

    process_actor& owner_;
    program program_;
    // These are set by boot().
    detail::machine_files files_{""};
    // Shared with the trial, which may fail after this machine has crashed.
    std::shared_ptr<detail::machine_warnings> warnings_;
    node* node_ = nullptr;
    std::optional<context> context_;  // for faults, which call from outside the actor's events
    std::optional<detail::uptime_clock> clock_;
    std::optional<detail::program_network> network_;
    std::optional<detail::program_disk> disk_;
    std::optional<detail::volume_member> volumes_;
    std::optional<detail::program_threads> threads_;
    std::optional<detail::machine_log> log_;  // only in a trial that is being explained
    detail::boot_seeds seeds_;

    std::optional<detail::conversation> process_;  // from the first job on
    std::string requests_;                         // records that the guest kernel has not got
    bool must_run_ = false;                        // even without a record
    bool is_in_run_ = false;
    detail::kernel_timers timers_;

    std::map<job_id, detail::job_output> jobs_;  // that have processes
    detail::job_output* printing_ = nullptr;     // the last one that has printed; may be null
    std::set<job_id> workload_jobs_;
    std::set<job_id> companions_;  // see job_options
    /// Those that have only children, and whether each was the program.
    std::map<job_id, bool> left_jobs_;
    detail::finding_reader findings_;
    detail::program_reports reports_;
    job_id last_job_ = 0;
    job_id program_job_ = 0;  // 0 unless the program has processes
    ending ending_ = ending::none;
    bool is_kill_pending_ = false;  // `requests_` has the signal
    bool restarts_ = false;         // as soon as the program has ended

    std::optional<detail::watched_machine> watched_;
    machine_inspector* inspector_ = nullptr;
    std::string first_stops_;  // a record for a guest kernel that has yet to start
    bool is_stopped_ = false;  // within machine_inspector::on_stop()
    inspecting_command command_;
};

}  // namespace partita
