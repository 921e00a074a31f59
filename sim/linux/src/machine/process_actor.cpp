#include <partita/processes/process_actor.hpp>

#include <memory>
#include <utility>

#include "machine_session.hpp"

namespace partita {

process_actor::process_actor(program target)
    : session_(std::make_unique<session>(*this, std::move(target))) {}
process_actor::~process_actor() = default;

void process_actor::on_start(context& self) {
    boot(self);
    start_program(self);
}

handling process_actor::on_envelope(context& self, const envelope& message) {
    return session_->receive(self, message);
}

void process_actor::boot(context& self) { session_->boot(self); }
void process_actor::start_program(context& self) { session_->start_program(self); }
void process_actor::start_program(context& self, const std::vector<std::string>& command,
                                  const job_options& options) {
    session_->start_program(self, command, options);
}

void process_actor::set_command(std::vector<std::string> command) {
    session_->set_command(std::move(command));
}

void process_actor::update_hosts(const std::vector<network_host>& hosts) {
    session_->update_hosts(hosts);
}

void process_actor::replace_machine(context& self, program target,
                                    const std::vector<std::string>& kept_paths) {
    session_->shut_down(self);
    // The numbers of jobs continue, because timers of the old ones may still arrive.
    const job_id last_job = session_->next_job() - 1;
    session_.reset();
    session_ = std::make_unique<session>(*this, std::move(target), last_job);
    session_->boot(self);
    self.storage().volume()->discard_files(kept_paths);
}

void process_actor::run_together(context& self, const std::function<void()>& requests) {
    session_->run_together(self, requests);
}

job_id process_actor::start_job(context& self, const std::vector<std::string>& command) {
    return session_->start_job(self, command, {});
}

job_id process_actor::start_job(context& self, const std::vector<std::string>& command,
                                const job_options& options) {
    return session_->start_job(self, command, options);
}

job_id process_actor::next_job() const { return session_->next_job(); }
void process_actor::kill_job(context& self, job_id job) { session_->kill_job(self, job); }
void process_actor::kill_children(context& self) { session_->kill_children(self); }
void process_actor::reseed(std::uint64_t seed) { session_->reseed(seed); }

bool process_actor::sync_disk(context&) { return session_->sync_disk(); }

bool process_actor::is_program_running() const {
    return static_cast<const machine_port&>(*session_).is_running();
}

bool process_actor::is_at_crash_point() const { return session_->is_at_crash_point(); }

program_status process_actor::inspect_program(context& self) {
    return session_->inspect_job(self, session_->program_job());
}

program_status process_actor::inspect_job(context& self, job_id job) {
    return session_->inspect_job(self, job);
}

std::shared_ptr<const program_failure> process_actor::failure_of_line() {
    return session_->failure_of_line();
}

void process_actor::write_input(context& self, std::string_view bytes) {
    session_->write_input(self, session_->program_job(), bytes);
}

void process_actor::write_job_input(context& self, job_id job, std::string_view bytes) {
    session_->write_input(self, job, bytes);
}

}  // namespace partita
