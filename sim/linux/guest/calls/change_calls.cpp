#include "change_calls.hpp"

#include <algorithm>
#include <array>

#include "../files/descriptor_table.hpp"
#include "../tasks/crash_points.hpp"

namespace partita::guest {
namespace {

constexpr std::array calls_of_attributes{
    SYS_chmod,       SYS_fchmod,       SYS_fchmodat,    SYS_chown,     SYS_fchown,
    SYS_lchown,      SYS_fchownat,     SYS_setxattr,    SYS_lsetxattr, SYS_fsetxattr,
    SYS_removexattr, SYS_lremovexattr, SYS_fremovexattr};
/// Their first argument is the descriptor to which they write.
constexpr std::array calls_of_output{SYS_write, SYS_writev, SYS_pwritev2, SYS_sendfile,
                                     SYS_vmsplice};

}  // namespace

bool changes_without_site(const thread& self) {
    const long number = self.call.number;
    if (std::ranges::count(calls_of_attributes, number) != 0) return true;
    if (number != SYS_splice && std::ranges::count(calls_of_output, number) == 0) return false;
    const long descriptor = self.call.arguments[number == SYS_splice ? 2 : 0];
    const auto* const entry = self.owner->descriptors->find(as<int>(descriptor));
    return entry != nullptr && is_watched_output(entry->target->identity);
}

void mark_system_v_call(long number) {
    switch (number) {
        case SYS_shmat:
            return mark_shared_stores();
        case SYS_shmget:
        case SYS_shmctl:
        case SYS_semget:
        case SYS_semctl:
        case SYS_semop:
        case SYS_semtimedop:
            return mark_change(protocol::point_reason::memory);
        default:
            return;
    }
}

}  // namespace partita::guest
