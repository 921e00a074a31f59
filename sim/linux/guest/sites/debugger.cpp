#include "debugger.hpp"

#include <algorithm>

#include <processor/guest.hpp>
#include <protocol/debugger_records.hpp>
#include <protocol/thread_records.hpp>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../memory/address_space.hpp"
#include "../tasks/lifecycle.hpp"
#include "../tasks/scheduler.hpp"
#include "position.hpp"
#include "visits.hpp"

namespace partita::guest {
namespace {

using protocol::stop_reason;

struct debugger_state {
    protocol::set_stops stops;
    std::vector<std::int64_t> breakpoints;
    bool has_stepped = false;  ///< the stepped thread has executed an instruction
};
constinit shared_state<debugger_state> debugger;

/// The registers of the current thread during a stop. They are not saved in the thread.
struct live_registers {
    const register_word* general = nullptr;
    const char* vectors = nullptr;
};
constinit live_registers stopped_registers;
/// The single step of the running thread is the debugger's, and must not be saved.
constinit bool has_added_step = false;

void stop_thread(const thread& self, stop_reason reason, live_registers registers, int status = 0) {
    stopped_registers = registers;
    debugger->has_stepped = false;
    send(protocol::thread_stopped{.reason = reason,
                                  .process = self.owner->id,
                                  .real_process = as<std::int32_t>(real(SYS_getpid)),
                                  .thread = self.id,
                                  .instruction = registers.general[processor::instruction_register],
                                  .status = status});
    exchange_records_unnoticed();
    stopped_registers = {};
}

// ---- the state of the processes ----

void describe_thread(std::string& records, const thread& each) {
    const bool is_stopped = &each == current_thread() && stopped_registers.general != nullptr;
    const auto [general, vectors] =
        is_stopped ? stopped_registers
                   : live_registers{each.registers.data(), each.vector_registers.bytes().data()};
    protocol::thread_state state{each.id, awaits_child(each), each.thread_pointer};
    std::copy_n(general, protocol::inspected_registers, state.registers);
    std::string data(protocol::vector_register_bytes, '\0');
    if (vectors != nullptr) std::copy_n(vectors, data.size(), data.data());
    protocol::append_record(records, state, data + each.name);
}

void describe_processes() {
    std::string records;
    for (const auto& [id, each] : all_processes()) {
        // A process that has never run has no real one, and one in execve has no program.
        if (each.threads.empty() || each.carrier->real_id == 0 || each.threads.front()->next_image)
            continue;
        protocol::append_record(
            records, protocol::process_state{id, each.carrier->real_id, each.job},
            each.name + '\0' + real_path(each.executable) + '\0' + each.memory->auxiliary_vector);
        for (const auto& [start, range] : each.memory->ranges()) {
            // As on Linux, a core file has no shadow memory.
            if (each.memory->layout().is_shadow(start)) continue;
            protocol::append_record(
                records, protocol::memory_range{start, range.end, range.offset, range.protection},
                range.source && range.source->inode != 0 ? real_path(range.source->name) : "");
        }
        for (const thread* const member : each.threads) describe_thread(records, *member);
    }
    protocol::append_record(records, protocol::listing_ended{});
    write_at_once(records);
}

void receive_debugger_record(const protocol::record& next) {
    if (next.is<protocol::list_processes>()) return describe_processes();
    debugger->stops = next.as<protocol::set_stops>();
    debugger->breakpoints.resize(next.data.size() / sizeof(std::int64_t));
    next.data.copy(as<char*>(debugger->breakpoints.data()), next.data.size());
}

void report_death(int status) {
    const thread& self = this_thread();
    const int signal = WTERMSIG(status);
    if (is_crash(status)) {
        send_position(self);
        send(protocol::thread_crashed{signal}, self.owner->name);
    }
    if (!machine().is_debugged || debugger->stops.is_attached == 0) return;
    stop_thread(self, stop_reason::dying,
                {self.registers.data(), self.vector_registers.bytes().data()}, status);
}

}  // namespace

void start_debugger() {
    set_receiver(protocol::subject::debugger, receive_debugger_record);
    set_death_hook(report_death);
}

bool take_debugger_signal(thread& self, const siginfo_t& details, ucontext_t& context) {
    register_word* const registers = registers_in(context);
    const live_registers live{registers, vectors_in(context).data()};
    const bool is_step = details.si_signo == SIGTRAP && details.si_code == TRAP_TRACE;
    if (is_step && debugger->stops.stepped_thread == self.id) debugger->has_stepped = true;
    if (std::exchange(has_added_step, false)) {
        end_single_step(details, registers);
        if (is_step) return true;
    }
    if (debugger->stops.is_attached == 0) return false;
    // Steps take real time, which must not be taken for a loop.
    if (details.si_signo == SIGPROF) {
        stop_thread(self, stop_reason::tick, live);
        return true;
    }
    const long address = breakpoint_address(details, context);
    if (address == 0 || std::ranges::count(debugger->breakpoints, address) == 0) return false;
    registers[processor::instruction_register] = address;
    stop_thread(self, stop_reason::breakpoint, live);
    return true;
}

void leave_for_debugger(thread& self, register_word* registers, const char* vectors,
                        bool is_scheduled) {
    if (is_scheduled) self.owner->carrier->real_id = as<int>(real(SYS_getpid));
    // The vDSO is code of the guest kernel, so a step leads through it.
    const bool ends_step = debugger->stops.stepped_thread == self.id &&
                           (is_scheduled || debugger->has_stepped) &&
                           registers[processor::instruction_register] < kernel_address;
    if (ends_step || (is_scheduled && debugger->stops.at_calls != 0))
        stop_thread(self, ends_step ? stop_reason::step : stop_reason::call, {registers, vectors});
    if (debugger->stops.stepped_thread != self.id || has_single_step(registers)) return;
    begin_single_step(registers);
    has_added_step = true;
}

}  // namespace partita::guest
