#pragma once

#include <sys/ipc.h>
#include <sys/stat.h>

#include <algorithm>
#include <map>
#include <memory>

#include "../tasks/process.hpp"

namespace partita::guest {

/// Returns -EACCES unless the caller has these permissions, given as the owner's bits.
long check_ipc_access(const ipc_perm&, unsigned wanted);
/// Returns -EPERM unless the caller may change or remove the object.
long check_ipc_owner(const ipc_perm&);
/// IPC_SET.
void change_ipc_permissions(ipc_perm&, const ipc_perm& request);
ipc_perm new_ipc_permissions(key_t, int flags);

/// The System V objects of one kind, by id. An Object has a function `ipc_perm& permissions()`.
template <typename Object>
struct ipc_table {
    /// Returns the id of the key's object, or 0 if the caller must create one.
    long find_key(key_t key, int flags) {
        if (key == IPC_PRIVATE) return 0;
        const auto it = std::ranges::find_if(
            objects, [&](const auto& each) { return each.second->permissions().__key == key; });
        if (it == objects.end()) return has(flags, IPC_CREAT) ? 0 : -ENOENT;
        if (has(flags, IPC_CREAT) && has(flags, IPC_EXCL)) return -EEXIST;
        TRY(check_ipc_access(it->second->permissions(), as<unsigned>(flags) & S_IRWXU));
        return it->first;
    }
    result<std::shared_ptr<Object>> find(int id) {
        const auto it = objects.find(id);
        if (it == objects.end()) return -EINVAL;
        return it->second;
    }
    long add(std::shared_ptr<Object> object) {
        objects[++last_id] = std::move(object);
        return last_id;
    }

    std::map<int, std::shared_ptr<Object>> objects;
    int last_id = 0;
};

}  // namespace partita::guest
