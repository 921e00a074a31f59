// Users, groups, capabilities and resource limits.

#include <linux/capability.h>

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

bool may_take(const identity& current, unsigned id) {
    return own_credentials().is_root() || id == unchanged || id == current.real ||
           id == current.effective || id == current.saved;
}

template <identity_member Member>
long set_three_ids(unsigned real_id, unsigned effective, unsigned saved) {
    identity& ids = own_credentials().*Member;
    if (!may_take(ids, real_id) || !may_take(ids, effective) || !may_take(ids, saved))
        return -EPERM;
    if (real_id != unchanged) ids.real = real_id;
    if (effective != unchanged) ids.effective = effective;
    if (saved != unchanged) ids.saved = saved;
    ids.files = ids.effective;
    return 0;
}

template <identity_member Member>
long set_two_ids(unsigned real_id, unsigned effective) {
    const identity ids = own_credentials().*Member;
    if (!own_credentials().is_root() && real_id != unchanged && real_id != ids.real &&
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
    if (own_credentials().is_root()) return set_three_ids<Member>(id, id, id);
    return id == ids.real || id == ids.saved ? set_three_ids<Member>(unchanged, id, unchanged)
                                             : -EPERM;
}

template <identity_member Member>
long set_file_id(unsigned id) {
    identity& ids = own_credentials().*Member;
    if (id == unchanged || id == ids.files || !may_take(ids, id)) return ids.files;
    // Ids belong to the process here. The C library applies the other calls to all threads anyway.
    if (this_process().threads.size() > 1) missing("an id for one thread of several", 0);
    return std::exchange(ids.files, id);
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
    if (!own_credentials().is_root()) return -EPERM;
    if (count > groups_max) return -EINVAL;
    std::vector<unsigned> groups(count);
    TRY(copy_from_user(groups.data(), list.address, count * sizeof(unsigned)));
    std::ranges::sort(groups);
    own_credentials().groups = std::move(groups);
    return 0;
}

// ---- capabilities: root has all, and other users have none ----

using capability_words = std::array<__user_cap_data_struct, 2>;

capability_words capabilities_of(const credentials& owner) {
    constexpr unsigned upper_bits = (1U << (CAP_LAST_CAP - 31)) - 1;
    const identity& ids = owner.user;
    const unsigned permitted = ids.real == 0 || ids.effective == 0 || ids.saved == 0 ? ~0U : 0;
    const unsigned effective = owner.is_root() ? ~0U : 0;
    return {{{effective, permitted, 0}, {effective & upper_bits, permitted & upper_bits, 0}}};
}

/// Returns how many bytes of capability_words the caller's version has.
long capability_bytes(user<__user_cap_header_struct> request) {
    __user_cap_header_struct header = TRY(request.read());
    if (header.version == _LINUX_CAPABILITY_VERSION_1) return sizeof(__user_cap_data_struct);
    if (header.version == _LINUX_CAPABILITY_VERSION_2 ||
        header.version == _LINUX_CAPABILITY_VERSION_3)
        return sizeof(capability_words);
    header.version = _LINUX_CAPABILITY_VERSION_3;
    TRY(request.write(header));
    return -EINVAL;
}

long read_capabilities(user<__user_cap_header_struct> request, user<capability_words> data) {
    const long bytes = capability_bytes(request);
    if (data.is_null()) return bytes == -EFAULT ? bytes : 0;
    const int id = TRY(request.read()).pid;
    const thread* const target = id == 0 ? &this_thread() : find_thread(id);
    if (target == nullptr) return -ESRCH;
    const capability_words words = capabilities_of(target->owner->credentials);
    return copy_to_user(data.address, &words, as<std::size_t>(TRY(bytes)));
}

long set_capabilities(user<__user_cap_header_struct> request, user<capability_words> data) {
    const capability_words current = capabilities_of(own_credentials());
    capability_words words = current;
    TRY(copy_from_user(&words, data.address, as<std::size_t>(TRY(capability_bytes(request)))));
    if (std::memcmp(&words, &current, sizeof words) == 0) return 0;
    return current[0].permitted == 0 ? -EPERM : missing("a subset of the capabilities", 0);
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
        if ((next.rlim_max > previous.rlim_max && !own_credentials().is_root()) ||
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
    on(SYS_capget, read_capabilities);
    on(SYS_capset, set_capabilities);
    on(SYS_prlimit64, change_limit);
    on(SYS_getrlimit, [](unsigned resource, user<rlimit> limit) {
        return limit.is_null() ? -EFAULT : change_limit(0, resource, {}, limit);
    });
    on(SYS_setrlimit, [](unsigned resource, user<rlimit> limit) {
        return limit.is_null() ? -EFAULT : change_limit(0, resource, limit, {});
    });
}

}  // namespace partita::guest
