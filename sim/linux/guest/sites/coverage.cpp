#include "coverage.hpp"

#include <algorithm>
#include <map>

#include <processor/guest.hpp>
#include <protocol/thread_records.hpp>

#include "../base/heap.hpp"
#include "../base/user_memory.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../memory/address_space.hpp"
#include "../memory/code_changes.hpp"
#include "../tasks/scheduler.hpp"
#include "loops.hpp"

namespace partita::guest {

struct covered_file {
    [[nodiscard]] std::size_t first_from(long offset) const {
        return as<std::size_t>(std::ranges::lower_bound(offsets, offset) - offsets.begin());
    }

    std::uint32_t number = 0;
    std::vector<std::uint32_t> offsets;
    std::vector<std::uint8_t> is_entered;  ///< by any process of the machine
};

namespace {

struct coverage_state {
    bool is_active = false;
    std::map<std::pair<std::string, long>, covered_file> files;  ///< by path and size
    std::vector<long> entries;  ///< the address of each first entry
};
constinit shared_state<coverage_state> coverage;

covered_file& file_of(const mapping_source& source) {
    const long bytes = source.content->is_in_memory() ? 0 : source.file_bytes;
    covered_file& file = coverage->files[{source.name, bytes}];
    if (file.number != 0) return file;
    std::string question;
    protocol::append_record(question, protocol::describe_coverage{bytes}, real_path(source.name));
    file.number = as<std::uint32_t>(ask_for_offsets(question, file.offsets));
    file.is_entered.resize(file.offsets.size());
    return file;
}

covered_mapping* mapping_of(const mapping& range) {
    if (!range.source || !has(range.protection, PROT_EXEC)) return nullptr;
    for (covered_mapping& each : this_process().memory->covered.mappings) {
        if (each.source.lock() == range.source) return &each;
    }
    return nullptr;
}

void cover_range(long start, const mapping& range) {
    covered_file& file = file_of(*range.source);
    if (file.offsets.empty()) return;
    covered_mapping* target = mapping_of(range);
    if (target == nullptr) {
        target = &this_process().memory->covered.mappings.emplace_back(covered_mapping{
            range.source, &file, std::vector(file.offsets.size(), covered_mapping::unplanted)});
    }
    const std::size_t end = file.first_from(range.offset + range.end - start);
    for (std::size_t index = file.first_from(range.offset); index < end; ++index) {
        if (target->hidden[index] != covered_mapping::unplanted || file.is_entered[index] != 0)
            continue;
        const long address =
            start + file.offsets[index] - range.offset + processor::breakpoint_offset;
        std::uint8_t byte = 0;
        if (copy_from_user(&byte, address, 1) != 0) return;
        target->hidden[index] = byte;
        write_changing_code(address, breakpoint_byte);
    }
}

struct planted_point {
    std::int16_t* hidden = nullptr;  ///< null: the address has no such breakpoint
    covered_file* file = nullptr;
    std::size_t index = 0;
};

planted_point planted_at(long address) {
    const address_space& memory = *this_process().memory;
    if (memory.covered.mappings.empty()) return {};
    const auto it = memory.find(address);
    covered_mapping* const owner = it == memory.ranges().end() ? nullptr : mapping_of(it->second);
    if (owner == nullptr) return {};
    const long offset = address - it->first + it->second.offset;
    const std::size_t index = owner->file->first_from(offset);
    if (index == owner->hidden.size() || owner->file->offsets[index] != offset ||
        owner->hidden[index] < 0)
        return {};
    return {&owner->hidden[index], owner->file, index};
}

void lift(long address, const planted_point& point) {
    write_changing_code(address + processor::breakpoint_offset,
                        as<std::uint8_t>(std::exchange(*point.hidden, covered_mapping::lifted)));
}

/// Otherwise each child of a forking server would trap at all that earlier children have entered.
void lift_entries_of_others(covered_memory& memory) {
    const std::vector<long>& entries = coverage->entries;
    if (memory.mappings.empty()) memory.known_entries = entries.size();
    for (; memory.known_entries < entries.size(); ++memory.known_entries) {
        const long address = entries[memory.known_entries];
        const planted_point point = planted_at(address);
        if (point.hidden != nullptr && point.file->is_entered[point.index] != 0)
            lift(address, point);
    }
}

}  // namespace

void start_coverage() { coverage->is_active = true; }

void plant_coverage() {
    if (!coverage->is_active) return;
    address_space& memory = *this_process().memory;
    lift_entries_of_others(memory.covered);
    if (!std::exchange(memory.covered.has_new_code, false)) return;
    std::erase_if(memory.covered.mappings, [](const auto& it) { return it.source.expired(); });
    for (const auto& [start, range] : memory.ranges()) {
        if (has(range.protection, PROT_EXEC) && range.source && range.source->content &&
            !range.is_shared())
            cover_range(start, range);
    }
}

bool handle_coverage(const siginfo_t& details, ucontext_t& context) {
    const long address = breakpoint_address(details, context);
    const planted_point point = address == 0 ? planted_point{} : planted_at(address);
    if (point.hidden == nullptr) return false;
    lift(address, point);
    registers_in(context)[processor::instruction_register] = address;
    end_probe();  // the real time of these traps must not look like a loop
    if (std::exchange(point.file->is_entered[point.index], 1) != 0) return true;
    coverage->entries.push_back(address);
    send(protocol::point_entered{point.file->number, point.file->offsets[point.index]});
    return true;
}

int byte_at(long address) {
    std::uint8_t byte = 0;
    if (copy_from_user(&byte, address, 1) != 0) return -1;
    const std::int16_t* const hidden =
        byte == breakpoint_byte ? planted_at(address).hidden : nullptr;
    return hidden != nullptr ? *hidden : byte;
}

void write_code(long address, std::uint8_t byte) {
    std::int16_t* const hidden = planted_at(address).hidden;
    if (hidden == nullptr) return write_changing_code(address, byte);
    *hidden = byte;
}

}  // namespace partita::guest
