#include "descriptor_ledger.hpp"

#include <sys/mman.h>

#include <array>
#include <atomic>

#include "heap.hpp"

namespace partita::guest {
namespace {

constexpr long ledger_address = kernel_address + (4L << 30);  // above the heap and its spare
constexpr std::size_t members_max = 1024;
/// The default of fs.nr_open. A descriptor with a higher number is never closed for others.
constexpr long ledger_descriptors_max = 1 << 20;

// Values of member_entry::group that are no process group.
constexpr int unused_member = 0;
constexpr int starting_member = -1;

/// Members run on several processors, and may be killed at any instruction.
struct descriptor_ledger {
    struct member_entry {
        std::atomic<int> group;
        std::atomic<ledger_member> parent;
    };
    std::atomic<int> closing_process;  ///< which is in close_unused_descriptors(); 0 for none
    std::atomic<long> descriptors_end;
    std::array<member_entry, members_max> members;
    std::array<std::atomic<ledger_member>, ledger_descriptors_max> owners;
};

descriptor_ledger& ledger() { return *as<descriptor_ledger*>(ledger_address); }

/// A negative number is a process group, as in kill(2).
bool has_real_process(long process) { return real(SYS_kill, process, 0) != -ESRCH; }

bool begin_closing() {
    int holder = ledger().closing_process;
    return (holder == 0 || !has_real_process(holder)) &&
           ledger().closing_process.compare_exchange_strong(holder, as<int>(real(SYS_getpid)));
}

/// The second pass sees every member that an ended one has added, because that was before its end.
std::array<bool, members_max> find_unneeded_members() {
    std::array<bool, members_max> has_ended{};
    for (std::size_t index = 1; index < members_max; ++index) {
        const int group = ledger().members[index].group;
        has_ended[index] = group > 0 && !has_real_process(-group);
    }
    std::array<bool, members_max> is_unneeded = has_ended;
    for (std::size_t index = 1; index < members_max; ++index) {
        if (has_ended[index] || ledger().members[index].group == unused_member) continue;
        for (ledger_member each = ledger().members[index].parent; is_unneeded[each];
             each = ledger().members[each].parent)
            is_unneeded[each] = false;
    }
    return is_unneeded;
}

}  // namespace

void begin_ledger() {
    if (real(SYS_mmap, ledger_address, sizeof(descriptor_ledger), PROT_READ | PROT_WRITE,
             MAP_SHARED | MAP_ANONYMOUS | MAP_FIXED | MAP_NORESERVE, -1) < 0)
        end_with(shortage::memory);
}

void enter_descriptor(long descriptor, ledger_member owner) {
    if (owner == first_member || descriptor < 0 || descriptor >= ledger_descriptors_max) return;
    long end = ledger().descriptors_end;
    while (end <= descriptor &&
           !ledger().descriptors_end.compare_exchange_weak(end, descriptor + 1))
        continue;
    ledger().owners[as<std::size_t>(descriptor)] = owner;
}

void remove_descriptor(long descriptor) {
    if (descriptor >= 0 && descriptor < ledger().descriptors_end)
        ledger().owners[as<std::size_t>(descriptor)] = first_member;
}

ledger_member add_member(ledger_member parent) {
    for (ledger_member index = 1; index < members_max; ++index) {
        int group = unused_member;
        if (!ledger().members[index].group.compare_exchange_strong(group, starting_member))
            continue;
        ledger().members[index].parent = parent;
        return index;
    }
    return first_member;
}

void set_group_of_member(ledger_member member, long group) {
    ledger().members[member].group = as<int>(group);
}

void close_unused_descriptors() {
    if (!begin_closing()) return;
    const std::array<bool, members_max> is_unneeded = find_unneeded_members();
    for (long descriptor = 0; descriptor < ledger().descriptors_end; ++descriptor) {
        if (!is_unneeded[ledger().owners[as<std::size_t>(descriptor)]]) continue;
        remove_descriptor(descriptor);
        real(SYS_close, descriptor);
    }
    for (std::size_t index = 1; index < members_max; ++index) {
        if (!is_unneeded[index]) continue;
        ledger().members[index].parent = first_member;
        ledger().members[index].group = unused_member;
    }
    ledger().closing_process = 0;
}

}  // namespace partita::guest
