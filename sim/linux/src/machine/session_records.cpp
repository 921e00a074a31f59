// What a machine does with each record of its guest kernel.

#include "machine_session.hpp"

#include <partita/runtime/inputs.hpp>

namespace partita {

void process_actor::session::apply(context& self, const protocol::record& next) {
    switch (next.kind.subject) {
        case protocol::subject::network:
            return apply_to_network(self, next);
        case protocol::subject::disk:
            return apply_to_disk(self, next);
        case protocol::subject::threads:
            if (next.is<protocol::body_begun>()) return begin_body();
            return threads_->apply(self, next, clock_->read(), [this](std::string_view records) {
                process_->send_encoded(records);
            });
        case protocol::subject::machine:
            return apply_to_machine(self, next);
        case protocol::subject::debugger:
            is_stopped_ = true;
            inspector_->on_stop(detail::stop_in(next));
            is_stopped_ = false;
            return process_->send(protocol::reply{});
    }
}

void process_actor::session::apply_to_network(context& self, const protocol::record& next) {
    network_->apply(self, next);
    if (!next.is<protocol::tcp_listen>()) return;
    const auto state = next.as<protocol::tcp_listen>();
    if (state.is_ipv6 == 0) owner_.on_port(self, state.port, state.queue_max != 0);
    if (state.queue_max != 0 && is_running()) owner_.on_listen(self);
}

void process_actor::session::apply_to_disk(context& self, const protocol::record& request) {
    // This is no request, so it must not release the packets that one would.
    if (request.is<protocol::file_use>()) return log_->add_use(request, threads_->take_stack());
    if (detail::volume_member::accepts(request)) return volumes_->apply(request);
    network_->send_held(self);
    if (volumes_ && request.is<protocol::sync_disk>()) volumes_->note_sync_of_all();
    if (program_.logs_calls) log_change(request);
    // The guest kernel waits whenever there is an answer, so a fault's signal can precede it.
    const auto cut = disk_->apply(request, program_job_, *process_, [this] { send_requests(); });
    if (log_) log_->end_request();
    if (cut) self.note(*cut);
    if (disk_->take_error()) owner_.on_disk_error(self);
}

void process_actor::session::log_change(const protocol::record& request) {
    logged_change change{.node = node_->id(), .time = node_->real_clock().now()};
    if (request.is<protocol::write_file>()) {
        const auto body = request.as<protocol::write_file>();
        change.file = disk_->name_of(body.inode);
        change.content = mix_bits(body.offset + 1) ^ name_hash(request.data);
    } else if (request.is<protocol::create_entry>() || request.is<protocol::rename_entry>()) {
        change.file = request.data.substr(0, request.data.find('\0'));
        // A new directory for each order has files of the same name.
        change.content =
            name_hash(request.data) ^
            (request.is<protocol::create_entry>() ? request.as<protocol::create_entry>().directory
                                                  : 0);
    } else if (request.is<protocol::sync_inode>()) {
        change.is_sync = true;
        change.file = disk_->name_of(request.as<protocol::sync_inode>().inode);
    } else if (request.is<protocol::sync_disk>()) {
        change.is_sync = true;
    } else {
        return;
    }
    call_log& log = *node_->resources()->calls;
    change.position = ++log.last_position;
    log.changes.push_back(std::move(change));
}

void process_actor::session::apply_to_machine(context& self, const protocol::record& next) {
    if (next.is<protocol::job_output>()) {
        const auto [job, stream] = next.as<protocol::job_output>();
        if (is_killed(job)) return;
        if (log_) log_->add_job_output(job, detail::stream_numbered(stream), next.data);
        if (job == program_job_) owner_.on_output(self, detail::stream_numbered(stream), next.data);
        printing_ = &jobs_.at(job);
        printing_->add(detail::stream_numbered(stream), next.data, node_->real_clock().now(),
                       line_sink_of(self, job));
    } else if (next.is<protocol::selection_wanted>()) {
        std::string records;
        protocol::append_record(records, protocol::selection{}, program_.selection);
        protocol::append_record(records, protocol::reply{});
        process_->send_encoded(records);
    } else if (next.is<protocol::job_ended>()) {
        finish_job(self, next.as<protocol::job_ended>());
    } else if (next.is<protocol::job_emptied>()) {
        finish_children(self, next.as<protocol::job_emptied>().job);
    } else if (detail::kernel_timers::accepts(next)) {
        if (const auto change = timers_.apply(self, next)) owner_.on_siteless_change(*change);
    } else if (next.is<protocol::program_message>()) {
        if (!is_killed(next.as<protocol::program_message>().job))
            reports_.add(self, next, node_->resources());
    } else if (next.is<protocol::input_used>()) {
        if (next.as<protocol::input_used>().is_of_names != 0) {
            if (names_listener) names_listener(next.data);
            return;
        }
        if (log_) log_->add_input(next.data);
        detail::report_real_file(std::string(next.data));
        if (next.as<protocol::input_used>().is_read != 0)
            warnings_->add_read_file(next.data,
                                     std::chrono::floor<std::chrono::seconds>(date(self)));
    } else if (next.is<protocol::process_crashed>()) {
        if (is_kill_pending_) return;
        detail::note_child_crash(self, next, printing_, threads_->last_crash(),
                                 node_->real_clock().now(), files_);
    } else if (next.is<protocol::child_signalled>()) {
        const auto [id, signal] = next.as<protocol::child_signalled>();
        self.note(child_fault{std::string(next.data), id, signal == SIGKILL});
        if (signal == SIGKILL) owner_.on_child_killed(self);
    } else if (next.is<protocol::sanitizer_output>()) {
        if (!is_killed(next.as<protocol::sanitizer_output>().job))
            findings_.add(self, next, files_);
    } else {
        detail::note_machine_record(self, next, program_, *warnings_);
    }
}

detail::job_output::line_sink process_actor::session::line_sink_of(context& self, job_id job) {
    return [this, &self, job](output_stream stream, std::string_view line) {
        if (job == inspecting_job) return command_.on_line(stream, line);
        if (trial_resources* const resources = node_->resources())
            detail::record_line(*resources, self.node(), line, workload_jobs_.contains(job));
        const bool is_program =
            job == program_job_ || (left_jobs_.contains(job) && left_jobs_.at(job));
        if (!is_program) return owner_.on_job_line(self, job, stream, line);
        owner_.on_line(self, stream, line);
    };
}

void process_actor::session::finish_job(context& self, const protocol::job_ended& record) {
    detail::job_output& output = jobs_.at(record.job);
    // Half a line of a client's history would be bad input.
    if (record.job == program_job_ && ending_ != ending::none && !program_.restarts)
        output.drop_incomplete_output();
    printing_ = &output;
    program_end end = printing_->finish(record, threads_->last_crash(), node_->real_clock().now(),
                                        line_sink_of(self, record.job));
    printing_ = nullptr;
    end.follows_program = record.follows_job != 0;
    end.children_run_on = record.children_run_on != 0;
    detail::add_statements(end.failure, files_);
    if (end.children_run_on) {
        left_jobs_.emplace(record.job, record.job == program_job_);
        self.note(jobs_with_children{static_cast<std::uint32_t>(left_jobs_.size())});
    } else {
        forget_job(self, record.job);
    }
    if (log_)
        log_->end_job(record.job, end.status,
                      record.job == program_job_ && ending_ != ending::none);
    if (record.job == inspecting_job) return command_.on_end(end);
    if (record.job != program_job_) return owner_.on_job_exit(self, record.job, end);
    // A crash test kills the children too.
    if (!end.children_run_on || !program_.has_crash_points) program_job_ = 0;
    if (ending_ != ending::none && program_job_ == 0) return owner_.on_killed(self, end);
    if (end.status == 0 && record.left_children != 0)
        self.note(program_orphans{record.left_children});
    owner_.on_end(self, end);
}

void process_actor::session::finish_children(context& self, job_id job) {
    forget_job(self, job);
    left_jobs_.erase(job);
    self.note(jobs_with_children{static_cast<std::uint32_t>(left_jobs_.size())});
    if (job != program_job_) return;
    program_job_ = 0;
    if (ending_ == ending::none) return owner_.on_children_end(self);
    owner_.on_killed(self, {.description = "has its remaining processes killed"});
}

void process_actor::session::forget_job(context& self, job_id job) {
    findings_.end_job(self, job, files_);
    if (printing_ == &jobs_.at(job)) printing_ = nullptr;
    jobs_.erase(job);
    workload_jobs_.erase(job);
    companions_.erase(job);
}

}  // namespace partita
