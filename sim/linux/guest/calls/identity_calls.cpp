// Users, groups and resource limits.

#include <algorithm>

#include "../files/descriptor_table.hpp"
#include "../tasks/gaps.hpp"
#include "dispatch.hpp"

namespace partita::guest {
namespace {

constexpr unsigned unchanged = ~0U;

credentials& own_credentials() { return this_process().credentials; }

/// Users and groups follow the same rules; a member pointer selects one of them.
using identity_member = identity credentials::*;

template <identity_member Member>
bool may_take_any_id() {
    return own_credentials().can(Member == &credentials::user ? CAP_SETUID : CAP_SETGID);
}

template <identity_member Member>
bool may_take(unsigned id) {
    const identity& current = own_credentials().*Member;
    return may_take_any_id<Member>() || id == unchanged || id == current.real ||
           id == current.effective || id == current.saved;
}

template <identity_member Member>
long set_three_ids(unsigned real_id, unsigned effective, unsigned saved) {
    identity& ids = own_credentials().*Member;
    if (!may_take<Member>(real_id) || !may_take<Member>(effective) || !may_take<Member>(saved))
        return -EPERM;
    const identity previous = ids;
    if (real_id != unchanged) ids.real = real_id;
    if (effective != unchanged) ids.effective = effective;
    if (saved != unchanged) ids.saved = saved;
    ids.files = ids.effective;
    if (Member == &credentials::user) own_credentials().follow_user_change(previous);
    return 0;
}

template <identity_member Member>
long set_two_ids(unsigned real_id, unsigned effective) {
    const identity ids = own_credentials().*Member;
    if (!may_take_any_id<Member>() && real_id != unchanged && real_id != ids.real &&
        real_id != ids.effective)
        return -EPERM;
    const bool saves = real_id != unchanged || (effective != unchanged && effective != ids.real);
    const unsigned next_effective = effective != unchanged ? effective : ids.effective;
    return set_three_ids<Member>(real_id, effective, saves ? next_effective : unchanged);
}

template <identity_member Member>
long set_one_id(unsigned id) {
    const identity ids = own_credentials().*Member;
    if (id == unchanged) return -EINVAL;
    if (may_take_any_id<Member>()) return set_three_ids<Member>(id, id, id);
    return id == ids.real || id == ids.saved ? set_three_ids<Member>(unchanged, id, unchanged)
                                             : -EPERM;
}

template <identity_member Member>
long set_file_id(unsigned id) {
    identity& ids = own_credentials().*Member;
    if (id == unchanged || id == ids.files || !may_take<Member>(id)) return ids.files;
    // Ids belong to the process here. The C library applies the other calls to all threads anyway.
    if (this_process().threads.size() > 1) missing("an id for one thread of several", 0);
    const unsigned previous = std::exchange(ids.files, id);
    if (Member == &credentials::user) own_credentials().follow_file_user_change(previous);
    return previous;
}

template <identity_member Member>
long read_three_ids(user<unsigned> real_id, user<unsigned> effective, user<unsigned> saved) {
    const identity& ids = own_credentials().*Member;
    TRY(real_id.write(ids.real));
    TRY(effective.write(ids.effective));
    return saved.write(ids.saved);
}

long read_groups(int capacity, user<unsigned> list) {
    const std::vector<unsigned>& groups = own_credentials().groups;
    if (capacity != 0 && capacity < std::ssize(groups)) return -EINVAL;
    if (capacity != 0)
        TRY(copy_to_user(list.address, groups.data(), groups.size() * sizeof(unsigned)));
    return std::ssize(groups);
}

long set_groups(unsigned count, user<unsigned> list) {
    constexpr unsigned groups_max = 65536;
    if (!own_credentials().can(CAP_SETGID)) return -EPERM;
    if (count > groups_max) return -EINVAL;
    std::vector<unsigned> groups(count);
    TRY(copy_from_user(groups.data(), list.address, count * sizeof(unsigned)));
    std::ranges::sort(groups);
    own_credentials().groups = std::move(groups);
    return 0;
}

// ---- limits ----

long change_limit(int id, unsigned resource, user<rlimit> limit, user<rlimit> old_limit) {
    process* const target = id == 0 ? &this_process() : find_process(id);
    if (target == nullptr) return -ESRCH;
    if (resource >= RLIM_NLIMITS) return -EINVAL;
    const rlimit previous = target->limits[resource];
    if (!limit.is_null()) {
        const rlimit next = TRY(limit.read());
        if (next.rlim_cur > next.rlim_max) return -EINVAL;
        if ((next.rlim_max > previous.rlim_max && !own_credentials().can(CAP_SYS_RESOURCE)) ||
            (resource == RLIMIT_NOFILE && next.rlim_max > descriptors_max))
            return -EPERM;
        if (resource == RLIMIT_CPU && next.rlim_cur != RLIM_INFINITY)
            missing("a limit on processor time", 0);
        target->limits[resource] = next;
    }
    return old_limit.write_if_set(previous);
}

}  // namespace

void add_identity_calls() {
    add_capability_calls();
    constexpr identity_member users = &credentials::user;
    constexpr identity_member groups = &credentials::group;
    on(SYS_getuid, [] { return own_credentials().user.real; });
    on(SYS_geteuid, [] { return own_credentials().user.effective; });
    on(SYS_getgid, [] { return own_credentials().group.real; });
    on(SYS_getegid, [] { return own_credentials().group.effective; });
    on(SYS_getresuid, read_three_ids<users>);
    on(SYS_getresgid, read_three_ids<groups>);
    on(SYS_setuid, set_one_id<users>);
    on(SYS_setgid, set_one_id<groups>);
    on(SYS_setreuid, set_two_ids<users>);
    on(SYS_setregid, set_two_ids<groups>);
    on(SYS_setresuid, set_three_ids<users>);
    on(SYS_setresgid, set_three_ids<groups>);
    on(SYS_setfsuid, set_file_id<users>);
    on(SYS_setfsgid, set_file_id<groups>);
    on(SYS_getgroups, read_groups);
    on(SYS_setgroups, set_groups);
    on(SYS_prlimit64, change_limit);
    on(SYS_getrlimit, [](unsigned resource, user<rlimit> limit) {
        return limit.is_null() ? -EFAULT : change_limit(0, resource, {}, limit);
    });
    on(SYS_setrlimit, [](unsigned resource, user<rlimit> limit) {
        return limit.is_null() ? -EFAULT : change_limit(0, resource, limit, {});
    });
}

}  // namespace partita::guest
