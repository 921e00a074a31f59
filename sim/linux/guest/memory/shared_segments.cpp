// System V shared memory, and the permissions of all System V objects.

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../tasks/gaps.hpp"
#include "address_space.hpp"
#include "ipc.hpp"
#include "ipc_table.hpp"

namespace partita::guest {
namespace {

constexpr unsigned ipc_mode_bits = S_IRWXU | S_IRWXG | S_IRWXO;

struct segment {
    ipc_perm& permissions() { return status.shm_perm; }

    shmid_ds status{};
    std::shared_ptr<real_file> content;
    std::uint64_t object = new_memory_object();
};
constinit shared_state<ipc_table<segment>> segments;

std::size_t count_attachments(const segment& target) {
    std::size_t count = 0;
    for (const auto& [id, each] : all_processes()) {
        if (!each.memory) continue;
        count += as<std::size_t>(std::ranges::count_if(each.memory->ranges(), [&](const auto& it) {
            return it.second.source && it.second.source->object == target.object &&
                   it.second.offset == 0;
        }));
    }
    return count;
}

/// A removed segment keeps its id while it is attached.
result<std::shared_ptr<segment>> segment_of(int id) {
    std::erase_if(segments->objects, [](const auto& it) {
        return has(it.second->permissions().mode, SHM_DEST) && count_attachments(*it.second) == 0;
    });
    return segments->find(id);
}

}  // namespace

long check_ipc_access(const ipc_perm& permissions, unsigned wanted) {
    constexpr int bits_per_class = 3;
    const credentials& caller = this_process().credentials;
    const unsigned id = caller.user.effective;
    const int shift = id == permissions.uid || id == permissions.cuid ? 0
                      : caller.is_in_group(permissions.gid)           ? bits_per_class
                                                                      : 2 * bits_per_class;
    return caller.can(CAP_IPC_OWNER) || !has(wanted >> shift, ~permissions.mode) ? 0 : -EACCES;
}

long check_ipc_owner(const ipc_perm& permissions) {
    const credentials& caller = this_process().credentials;
    const unsigned id = caller.user.effective;
    return caller.can(CAP_SYS_ADMIN) || id == permissions.uid || id == permissions.cuid ? 0
                                                                                        : -EPERM;
}

void change_ipc_permissions(ipc_perm& permissions, const ipc_perm& request) {
    permissions.uid = request.uid;
    permissions.gid = request.gid;
    permissions.mode = (permissions.mode & ~ipc_mode_bits) | (request.mode & ipc_mode_bits);
}

ipc_perm new_ipc_permissions(key_t key, int flags) {
    ipc_perm permissions{};
    permissions.__key = key;
    permissions.uid = permissions.cuid = this_process().credentials.user.effective;
    permissions.gid = permissions.cgid = this_process().credentials.group.effective;
    permissions.mode = as<unsigned>(flags) & ipc_mode_bits;
    return permissions;
}

long open_segment(key_t key, std::size_t bytes, int flags) {
    if (const long id = TRY(segments->find_key(key, flags)))
        return bytes > segments->objects[as<int>(id)]->status.shm_segsz ? -EINVAL : id;
    if (bytes == 0 || bytes > as<std::size_t>(kernel_address)) return -EINVAL;
    if (has(flags, SHM_HUGETLB)) return -ENOMEM;
    end_start();
    const auto added = std::make_shared<segment>();
    added->content = real_file::in_memory(whole_pages(as<long>(bytes)));
    added->status.shm_perm = new_ipc_permissions(key, flags);
    added->status.shm_segsz = bytes;
    added->status.shm_cpid = this_process().id;
    added->status.shm_ctime = wall_time() / second;
    return segments->add(added);
}

long attach_segment(int id, long address, int flags) {
    const auto target = TRY(segment_of(id));
    const bool writes = !has(flags, SHM_RDONLY);
    TRY(check_ipc_access(target->permissions(), S_IRUSR | (writes ? S_IWUSR : 0)));
    if (has(flags, SHM_RND)) address &= -page_bytes;
    const int placement = address == 0            ? 0
                          : has(flags, SHM_REMAP) ? MAP_FIXED
                                                  : MAP_FIXED_NOREPLACE;
    address = this_process().memory->map(
        {.address = address,
         .bytes = whole_pages(as<long>(target->status.shm_segsz)),
         .protection =
             PROT_READ | (writes ? PROT_WRITE : 0) | (has(flags, SHM_EXEC) ? PROT_EXEC : 0),
         .flags = MAP_SHARED | placement,
         .source = std::make_shared<mapping_source>(mapping_source{.name = "/SYSV (deleted)",
                                                                   .inode = as<ino_t>(id),
                                                                   .object = target->object,
                                                                   .may_write = writes,
                                                                   .content = target->content})});
    if (address < 0) return address == -EEXIST ? -EINVAL : address;
    target->status.shm_atime = wall_time() / second;
    target->status.shm_lpid = this_process().id;
    return address;
}

long detach_segment(long address) {
    address_space& memory = *this_process().memory;
    const auto it = memory.ranges().find(address);
    if (it == memory.ranges().end() || !it->second.is_shared() || it->second.offset != 0)
        return -EINVAL;
    auto target = segments->find(as<int>(it->second.source->inode));
    if (!target.ok() || (*target)->object != it->second.source->object) return -EINVAL;
    shmid_ds& status = (*target)->status;
    status.shm_dtime = wall_time() / second;
    status.shm_lpid = this_process().id;
    return memory.unmap(address, whole_pages(as<long>(status.shm_segsz)));
}

long control_segment(int id, int command, user<shmid_ds> argument) {
    if (command == IPC_INFO || command == SHM_INFO || command == SHM_STAT ||
        command == SHM_STAT_ANY)
        return missing("the list of all segments", -EINVAL);
    const auto target = TRY(segment_of(id));
    shmid_ds& status = target->status;
    if (command == IPC_STAT) {
        TRY(check_ipc_access(status.shm_perm, S_IRUSR));
        status.shm_nattch = count_attachments(*target);
        return argument.write(status);
    }
    TRY(check_ipc_owner(status.shm_perm));
    switch (command) {
        case IPC_SET:
            change_ipc_permissions(status.shm_perm, TRY(argument.read()).shm_perm);
            status.shm_ctime = wall_time() / second;
            return 0;
        case IPC_RMID:
            status.shm_perm.__key = IPC_PRIVATE;
            status.shm_perm.mode |= SHM_DEST;
            return 0;
        default:
            return command == SHM_LOCK || command == SHM_UNLOCK ? 0 : -EINVAL;
    }
}

void remove_all_segments() { segments->objects.clear(); }

}  // namespace partita::guest
