#include "uncontrolled.hpp"

#include <map>

#include <processor/guest.hpp>
#include <protocol/thread_records.hpp>

#include "../base/heap.hpp"
#include "../base/real_file.hpp"
#include "../base/user_memory.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../memory/code_changes.hpp"

namespace partita::guest {
namespace {

struct uncontrolled_state {
    std::map<std::pair<std::string, long>, std::vector<std::uint32_t>> files;  ///< by path and size
    bool has_replaced = false;
};
constinit shared_state<uncontrolled_state> uncontrolled;

const std::vector<std::uint32_t>& uncontrolled_in(const mapping_source& source) {
    const auto [entry, is_new] = uncontrolled->files.try_emplace({source.name, source.file_bytes});
    if (!is_new) return entry->second;
    std::string question;
    protocol::append_record(question, protocol::describe_uncontrolled{source.file_bytes},
                            real_path(source.name));
    ask_for_offsets(question, entry->second);
    return entry->second;
}

/// The simulator reads only the real file. The trial has a copy after any change, even by chmod.
bool is_as_in_real_file(const mapping_source& source, long offset) {
    constexpr long compared_bytes = 64;
    if (!source.content->is_in_memory()) return true;
    const long descriptor =
        check_real_descriptor(real(SYS_openat, AT_FDCWD, real_path(source.name).c_str(), O_RDONLY));
    if (descriptor < 0) return false;
    const long start = std::max(offset - compared_bytes / 2, 0L);
    std::array<char, compared_bytes> original{};
    std::array<char, compared_bytes> copy{};
    real(SYS_pread64, descriptor, original.data(), compared_bytes, start);
    real(SYS_close, descriptor);
    return source.content->read(copy.data(), compared_bytes, start) > 0 && copy == original;
}

void control_range(long start, const mapping& range) {
    // Each write costs a fault and two real calls, so a page gets only one.
    long first = 0;
    std::string changed;
    const auto write = [&] {
        if (!changed.empty()) write_code_bytes(first, std::exchange(changed, {}), range.protection);
    };
    for (const std::uint32_t offset : uncontrolled_in(*range.source)) {
        const long address = start + offset - range.offset;
        if (address < start || address >= range.end) continue;
        auto byte = user<std::uint8_t>{address}.read();
        if (!byte.ok() || *byte != processor::uncontrolled_byte ||
            !is_as_in_real_file(*range.source, offset))
            continue;
        if (address / page_bytes != first / page_bytes) {
            write();
            first = address;
        }
        changed.append(as<const char*>(first + std::ssize(changed)), as<const char*>(address));
        changed += as<char>(processor::controlled_byte);
        uncontrolled->has_replaced = true;
    }
    write();
}

}  // namespace

void control_new_code() {
    address_space& memory = *this_process().memory;
    if (!std::exchange(memory.has_uncontrolled_code, false) || !machine().controls_instructions)
        return;
    for (const auto& [start, range] : memory.ranges()) {
        if (has(range.protection, PROT_EXEC) && range.source && range.source->content &&
            !range.is_shared())
            control_range(start, range);
    }
}

bool handle_uncontrolled(const siginfo_t& details, ucontext_t& context) {
    return uncontrolled->has_replaced && emulate_uncontrolled(details, context);
}

}  // namespace partita::guest
