#include <cli/debug/moment_finder.hpp>

#include <utility>

#include <partita/sim/event_groups.hpp>
#include <partita/trials/account.hpp>

namespace partita::cli {

trial_moment moment_in(const trace& log, node_id id, std::uint64_t event) {
    using enum event_kind;
    const std::span<const traced_event> events = log.events();
    const auto is_call = [&](std::uint64_t number) {
        return number != 0 && events[number - 1].node == id &&
               is_one_of(events[number - 1].kind, send, disk);
    };
    const auto ends_program = [&](std::uint64_t number) {
        if (number > events.size()) return false;
        const traced_event& it = events[number - 1];
        return (it.kind == crash && it.node == id) ||
               (it.kind == fault && it.subject == id && log.reason(it) == "kill");
    };
    if (ends_program(event) && is_call(event - 1)) --event;
    const traced_event& target = events[event - 1];
    trial_moment moment{id, event, event};
    if (target.node != id || !is_one_of(target.kind, note, send, disk)) return moment;
    // A program that ends in a call never stops after it.
    moment.is_last_call = is_call(event) && ends_program(event + 1);
    const auto begins_work = [&](const traced_event& it) {
        return it.node == id && is_one_of(it.kind, deliver, fire, spawn, restart);
    };
    while (moment.beginning > 1 && !begins_work(events[moment.beginning - 1])) --moment.beginning;
    // The last is a note of clusters, which only the program of the command links.
    moment.is_death = target.kind == note &&
                      (note_in<crash_backtrace>(log, target) || note_in<child_crash>(log, target) ||
                       target.type->name == "program_exit");
    return moment;
}

event_id moment_finder::record(const trace_event& event) {
    ++events_;
    // A crash is recorded when it is too late to look at the machine.
    if (event.kind != event_kind::crash || event.node != moment_.node) advance(nullptr);
    return event_id{events_};
}

void moment_finder::on_boot(inspected_machine& machine) {
    if (machine_ != nullptr) on_shutdown(*machine_);
    machine_ = &machine;
    is_armed_ = false;
    advance(nullptr);
}

void moment_finder::on_stop(const thread_stop& stop) {
    if (!has_halted_) return advance(&stop);
    if (afterwards) afterwards(&stop);
}

void moment_finder::on_idle() {
    if (!has_halted_) return advance(nullptr);
    if (afterwards) afterwards(nullptr);
}

void moment_finder::on_shutdown(inspected_machine& machine) {
    if (&machine != machine_) return;
    machine_ = nullptr;
    if (has_halted_ && at_shutdown) std::exchange(at_shutdown, nullptr)();
}

void moment_finder::advance(const thread_stop* stop) {
    if (machine_ == nullptr || events_ < moment_.beginning) return;
    if (events_ >= moment_.event && at_event) std::exchange(at_event, nullptr)(*machine_);
    if (!at_halt) return;
    // The end of a process is noted after it, so only its last moment shows it.
    const bool is_dying = moment_.is_death && stop != nullptr &&
                          stop->reason == thread_stop::cause::dying && stop->status != 0;
    const bool is_last_stop =
        moment_.is_last_call && stop != nullptr && events_ + 1 >= moment_.event;
    if ((is_dying || is_last_stop || events_ >= moment_.event) && machine_->is_halted() &&
        !machine_->processes().empty()) {
        has_halted_ = true;
        machine_->set_stops({});
        return std::exchange(at_halt, nullptr)(*machine_, stop);
    }
    if (!std::exchange(is_armed_, true))
        machine_->set_stops({.is_attached = moment_.is_death, .at_calls = true});
}

}  // namespace partita::cli
