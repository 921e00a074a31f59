#include "position.hpp"

#include <algorithm>

#include <protocol/thread_records.hpp>

#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../memory/address_space.hpp"
#include "../tasks/scheduler.hpp"

namespace partita::guest {

// Reads whole pages until one is not mapped.
std::string top_of_stack(const thread& target) {
    const long pointer = target.registers[processor::stack_register];
    constexpr long bytes_max = 16 << 10;
    std::string bytes;
    while (std::ssize(bytes) < bytes_max) {
        const long address = pointer + std::ssize(bytes);
        auto page =
            read_bytes({address}, as<std::size_t>(page_bytes - (address & (page_bytes - 1))));
        if (!page.ok()) break;
        bytes += *page;
    }
    return bytes;
}

void send_position(const thread& target) {
    if (!is_carried_here(*target.owner) || target.next_image) return;
    for (const auto& [start, range] : target.owner->memory->ranges()) {
        if (!has(range.protection, PROT_EXEC)) continue;
        send(protocol::code_range{as<std::uint64_t>(start), as<std::uint64_t>(range.end),
                                  as<std::uint64_t>(range.offset),
                                  range.source ? range.source->file_bytes : 0},
             range.source ? real_path(range.source->name) : "");
    }
    protocol::thread_position position;
    std::copy_n(target.registers.begin(), protocol::position_registers, position.registers);
    send(position, target.work != nullptr ? target.work->stack : top_of_stack(target));
}

}  // namespace partita::guest
