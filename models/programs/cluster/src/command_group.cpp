#include "command_group.hpp"

#include <algorithm>
#include <utility>

#include <partita/processes/assertions.hpp>
#include <partita/text/quote.hpp>

namespace partita::detail {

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
    for (const auto& [job, each] : std::map(running_)) jobs_.kill(self, job);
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
        running_.emplace(jobs_.next_job(), job);
        self.note(command_start{job.name});
        job_options options{.is_workload = true};
        if (job.seed != 0) options.seed = job.seed;
        jobs_.start(self, job.command, options);
    }
    is_advancing_ = false;
    if (waiting_.empty() && running_.empty() && std::exchange(notes_exit_, false))
        self.note(program_exit{false, host_.address.name + " has ended all its commands"});
}

void command_group::on_exit(context& self, job_id job, const program_end& end) {
    const launch ended = std::move(running_.extract(job).mapped());
    self.note(command_end{ended.name, end.description});
    if (ended.rules == nullptr && end.status != 0) {
        const std::string subject = "`" + ended.name + "` on " + host_.address.name;
        self.note(program_exit{true, subject + " " + end.description});
        attach_failure(self, end, ended.name, subject);
    } else if (ended.rules != nullptr && !ended.is_killed) {
        // Each command is a property of its own.
        self.note(program_assertion{.name = without_controls(ended.name, ended.name.size() * 4),
                                    .condition = end.status == 0,
                                    .details = end.status == 0 ? "" : "it " + end.description});
        if (end.status != 0) attach_failure(self, end, ended.name, "it");
    }
    advance(self);
}

}  // namespace partita::detail
