#include "command_group.hpp"

#include <algorithm>
#include <utility>

#include <partita/processes/assertions.hpp>
#include <partita/text/quote.hpp>

namespace partita::detail {
namespace {

void start_test_job(context& self, const command_group::machine& jobs, const std::string& name,
                    const word_list& command, std::uint64_t seed) {
    self.note(command_start{name});
    job_options options{.is_workload = true, .keeps_children = true};
    if (seed != 0) options.seed = seed;
    jobs.start(self, command, options);
}

/// Each command of a template is a property of its own.
void judge_test_command(context& self, const std::string& name, const program_end& end) {
    self.note(program_assertion{.name = without_controls(name, name.size() * 4),
                                .condition = end.status == 0,
                                .details = end.status == 0 ? "" : "it " + end.description});
    if (end.status != 0) attach_failure(self, end, name, "it");
}

}  // namespace

void command_group::start_all(context& self, const std::vector<word_list>& commands) {
    for (const word_list& each : commands) waiting_.push_back({each, shell_line(each)});
    finish(self);
}

void command_group::start_clients(context& self) {
    if (host_.tests.commands.empty()) start_all(self, host_.clients);
}

void command_group::start_final_clients(context& self) {
    if (const template_command* const usual = host_.tests.usual_last()) {
        if (!last_) last_ = launch{{usual->path}, usual->name, usual};
        waiting_.push_back(*last_);
    }
    start_all(self, host_.final_clients);
}

/// A start that the rules forbid has no effect, so that every list of steps is a valid test.
void command_group::start(context& self, const start_command& request) {
    if (host_.tests.find(request.name) == nullptr) return;  // of another template
    const template_command& rules = *host_.tests.find(request.name);
    launch next{{rules.path}, rules.name, &rules, request.seed};
    const bool is_singleton = rules.role == command_role::singleton;
    if (last_ || (rules.is_driver() && (has_had_singleton_ || (is_singleton && has_had_driver_))))
        return;
    has_had_driver_ = has_had_driver_ || rules.is_driver();
    has_had_singleton_ = has_had_singleton_ || is_singleton;
    if (!rules.is_last()) {
        waiting_.push_back(std::move(next));
        return advance(self);
    }
    last_ = std::move(next);
    if (rules.role != command_role::eventually) return;
    waiting_.clear();
    for (auto& [job, each] : running_) each.is_killed = true;
    for (const auto& [job, each] : std::map(running_)) {
        if (job < first_remote_number) {
            jobs_.kill(self, job);
        } else {
            jobs_.send(each.rules->node, {machine_errand::kill, job, self.node()});
        }
    }
}

void command_group::finish(context& self) {
    notes_exit_ = true;
    advance(self);
}

bool command_group::may_start(const launch& next) const {
    if (next.rules == nullptr || !next.rules->is_driver()) return true;
    return std::ranges::none_of(running_, [&](const auto& it) {
        const template_command& other = *it.second.rules;
        return other.is_driver() &&
               (other.role != command_role::parallel || next.rules->role != command_role::parallel);
    });
}

/// A command whose machine is down does not run.
void command_group::launch_command(context& self, const launch& job) {
    if (job.rules == nullptr || job.rules->node == self.node()) {
        running_.emplace(jobs_.next_job(), job);
        return start_test_job(self, jobs_, job.name, job.command, job.seed);
    }
    const job_id number = next_remote_number_++;
    if (jobs_.send(job.rules->node, {.action = machine_errand::run,
                                     .number = number,
                                     .node = self.node(),
                                     .name = job.name,
                                     .path = job.rules->path,
                                     .seed = job.seed}))
        running_.emplace(number, job);
}

job_id command_group::oldest() const {
    const bool has_own = !running_.empty() && running_.begin()->first < first_remote_number;
    return has_own ? running_.begin()->first : 0;
}

bool command_group::inspect_other_machine(context& self) {
    return oldest() == 0 && !running_.empty() &&
           jobs_.send(running_.begin()->second.rules->node,
                      {machine_errand::inspect, 0, self.node()});
}

void command_group::on_errand(context& self, const machine_errand& answer) {
    std::erase_if(running_, [&](const auto& it) {
        return answer.action == machine_errand::lost
                   ? it.first >= first_remote_number && it.second.rules->node == answer.node
                   : it.first == answer.number;
    });
    advance(self);
}

void command_group::advance(context& self) {
    // A job may end before its start returns.
    if (std::exchange(is_advancing_, true)) return;
    // Drivers start in the order of their steps, and `anytime_` commands pass them.
    const auto can_start = [&](const launch& it) {
        return may_start(it) && (&it == &waiting_.front() || !it.rules->is_driver());
    };
    for (auto next = std::ranges::find_if(waiting_, can_start); next != waiting_.end();
         next = std::ranges::find_if(waiting_, can_start)) {
        const launch job = std::move(*next);
        waiting_.erase(next);
        launch_command(self, job);
    }
    is_advancing_ = false;
    if (waiting_.empty() && running_.empty() && std::exchange(notes_exit_, false))
        self.note(program_exit{false, host_.address.name + " has ended all its commands"});
}

void command_group::on_exit(context& self, job_id job, const program_end& end) {
    const launch ended = std::move(running_.extract(job).mapped());
    if (end.children_run_on) left_.insert(job);
    self.note(command_end{ended.name, end.description});
    if (ended.rules == nullptr && end.status != 0) {
        const std::string subject = "`" + ended.name + "` on " + host_.address.name;
        self.note(program_exit{true, subject + " " + end.description});
        attach_failure(self, end, ended.name, subject);
    } else if (ended.rules != nullptr && !ended.is_killed) {
        judge_test_command(self, ended.name, end);
    }
    advance(self);
}

void command_runner::on_errand(context& self, const machine_errand& request) {
    if (request.action == machine_errand::run) {
        running_.emplace(jobs_.next_job(), request);
        return start_test_job(self, jobs_, request.name, {request.path}, request.seed);
    }
    const auto job = std::ranges::find_if(
        running_, [&](const auto& it) { return it.second.number == request.number; });
    if (job == running_.end()) return;
    job->second.action = machine_errand::kill;
    jobs_.kill(self, job->first);
}

void command_runner::on_exit(context& self, job_id job, const program_end& end) {
    const machine_errand request = std::move(running_.extract(job).mapped());
    if (end.children_run_on) left_.insert(job);
    self.note(command_end{request.name, end.description});
    if (request.action != machine_errand::kill) judge_test_command(self, request.name, end);
    jobs_.send(request.node, {machine_errand::ended, request.number, self.node()});
}

}  // namespace partita::detail
