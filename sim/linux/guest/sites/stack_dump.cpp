#include "stack_dump.hpp"

#include <protocol/thread_records.hpp>

#include "../base/heap.hpp"
#include "../base/user_memory.hpp"
#include "../host/link.hpp"
#include "../tasks/scheduler.hpp"
#include "../tasks/signals.hpp"
#include "visits.hpp"

namespace partita::guest {
namespace {

struct dump_state {
    unsigned stalls_left = 0;
    const thread* printer = nullptr;
    long entry = 0;  ///< the reply to protocol::choose_dump, until the thread has been diverted
};
constinit shared_state<dump_state> dump;

/// The stack below the red zone gets the text. The function returns to the address 0.
void call_with_empty_text(thread& self, long function) {
    constexpr long alignment = 16;
    register_word& top = self.registers[processor::stack_register];
    const long text = top = (top - processor::red_zone_bytes - alignment) & -alignment;
    (void)user<long>{text}.write(0);
    if (processor::link_register) {
        self.registers[*processor::link_register] = 0;
    } else {
        top -= long{sizeof(long)};
        (void)user<long>{top}.write(0);
    }
    self.registers[processor::argument_registers.front()] = text;
    self.registers[processor::instruction_register] = function;
}

[[noreturn]] void end_dump(const thread& self) {
    std::vector<protocol::dumped_thread> threads;
    for (const thread* const each : self.owner->threads)
        threads.push_back({as<std::uint64_t>(each->thread_pointer), each->number});
    send(protocol::dump_ended{self.number},
         {as<const char*>(threads.data()), threads.size() * sizeof threads.front()});
    halt();
}

}  // namespace

void await_dump(unsigned stall) { dump->stalls_left = stall; }

bool takes_dump(thread& self) {
    constexpr long frozen_time = 3'600 * second;
    if (dump->stalls_left == 0 || --dump->stalls_left != 0) return false;
    send(protocol::choose_dump{});
    dump->entry = exchange_records_unnoticed();
    // A worker cannot run the code that prints.
    if (dump->entry == 0 || self.work != nullptr) end_dump(self);
    dump->printer = &self;
    watching().is_active = false;
    for (const auto& [id, owner] : all_processes()) {
        for (thread* const each : owner.threads) {
            if (each != &self) hold(*each, frozen_time);
        }
    }
    return true;
}

bool begin_dump(thread& self) {
    if (dump->printer != &self || dump->entry == 0) return false;
    self.call = {};
    self.stop = {};
    if (const long entry = std::exchange(dump->entry, 0); entry != protocol::dump_by_signal) {
        call_with_empty_text(self, entry);
    } else {
        self.mask &= ~signal_bit(SIGABRT);
        deliver_signal(self, signal_from_kernel(SIGABRT));
    }
    return true;
}

void end_dump_at_fault(const thread& self) {
    if (dump->printer == &self) end_dump(self);
}

void follow_dump(const thread& self) {
    constexpr long standard_error = 2;
    constexpr std::size_t piece_bytes_max = 64 << 10;
    if (dump->printer != &self) return;
    const long number = self.call.number;
    if (number == SYS_exit_group || number == SYS_tgkill) end_dump(self);
    if (number != SYS_write || self.call.arguments[0] != standard_error) return;
    const auto count = as<std::size_t>(self.call.arguments[2]);
    auto bytes = read_bytes({self.call.arguments[1]}, std::min(count, piece_bytes_max));
    if (bytes.ok()) send(protocol::dump_text{}, *bytes);
}

}  // namespace partita::guest
