#include "locks.hpp"

#include <linux/magic.h>
#include <sys/file.h>

#include <algorithm>

#include "../base/heap.hpp"
#include "../files/descriptor_table.hpp"
#include "../tasks/gaps.hpp"
#include "shared_volumes.hpp"

namespace partita::guest::tree {

struct file_lock {
    const void* owner = nullptr;
    int process = -1;  ///< -1 if a description owns it
    short type = F_UNLCK;
    long first = 0;
    long last = never;          ///< inclusive
    std::uint64_t machine = 0;  ///< unless 0, it is the lock of that host in a shared volume

    [[nodiscard]] bool overlaps(const file_lock& other) const {
        return first <= other.last && other.first <= last;
    }
    [[nodiscard]] bool conflicts_with(const file_lock& other) const {
        return owner != other.owner && overlaps(other) &&
               (type == F_WRLCK || other.type == F_WRLCK);
    }
};

struct lock_table {
    std::vector<file_lock> ranges;
    std::vector<file_lock> whole;
    wait_queue releases;
    std::weak_ptr<inode> shared_file;  ///< set in a shared volume
};

namespace {

constexpr int deadlock_steps_max = 10;  // as on Linux

struct blocked_lock;
constinit shared_state<std::list<const blocked_lock*>> blocked_locks;

/// A call of F_SETLKW, while it waits.
struct blocked_lock {
    blocked_lock(std::shared_ptr<lock_table> locks, const file_lock& wanted)
        : table(std::move(locks)),
          request(wanted),
          position(blocked_locks->insert(blocked_locks->end(), this)) {}
    blocked_lock(const blocked_lock&) = delete;
    blocked_lock& operator=(const blocked_lock&) = delete;
    ~blocked_lock() { blocked_locks->erase(position); }

    std::shared_ptr<lock_table> table;
    file_lock request;
    std::list<const blocked_lock*>::iterator position;
};

const file_lock* find_conflict(const std::vector<file_lock>& locks, const file_lock& request) {
    for (const file_lock& lock : locks) {
        if (lock.conflicts_with(request)) return &lock;
    }
    return nullptr;
}

/// Follows the chain of owners that wait for each other.
bool would_deadlock(const file_lock& request, const file_lock* obstacle) {
    for (int step = 0; step < deadlock_steps_max && obstacle != nullptr; ++step) {
        if (obstacle->owner == request.owner) return true;
        const auto it = std::find_if(
            blocked_locks->begin(), blocked_locks->end(),
            [&](const blocked_lock* other) { return other->request.owner == obstacle->owner; });
        if (it == blocked_locks->end()) return false;
        obstacle = find_conflict((*it)->table->ranges, (*it)->request);
    }
    return false;
}

/// Replaces what the owner holds of the range. Its adjacent locks of the same type are joined.
void apply_lock(std::vector<file_lock>& locks, file_lock request) {
    std::vector<file_lock> changed;
    for (const file_lock& lock : locks) {
        const bool touches = lock.first - 1 <= request.last && request.first - 1 <= lock.last;
        if (lock.owner != request.owner || !touches) {
            changed.push_back(lock);
        } else if (lock.type == request.type) {
            request.first = std::min(request.first, lock.first);
            request.last = std::max(request.last, lock.last);
        } else {
            if (lock.first < request.first) changed.emplace_back(lock).last = request.first - 1;
            if (lock.last > request.last) changed.emplace_back(lock).first = request.last + 1;
        }
    }
    if (request.type != F_UNLCK) {
        // F_GETLK reports the first conflict, and Linux keeps an owner's locks in order.
        const auto later = [&](const file_lock& lock) {
            return lock.owner == request.owner && lock.first > request.first;
        };
        changed.insert(std::find_if(changed.begin(), changed.end(), later), request);
    }
    locks = std::move(changed);
}

/// Call after each change of this machine's locks.
void publish_locks(const lock_table& table) {
    const inode_pointer file = table.shared_file.lock();
    if (!file) return;
    std::string data;
    for (const auto* const locks : {&table.ranges, &table.whole}) {
        for (const file_lock& each : *locks) {
            const protocol::shared_lock lock{locks == &table.whole, each.type, each.first,
                                             each.last};
            if (each.machine == 0) data.append(as<const char*>(&lock), sizeof lock);
        }
    }
    publish(*file, {.action = protocol::shared_action::locks, .offset = as<long>(file->serial)},
            data);
}

long wait_for_release(lock_table& table) {
    if (!table.shared_file.expired()) await_shared_changes();
    return wait_for(table.releases);
}

void release_owner(lock_table& table, std::vector<file_lock>& locks, const void* owner) {
    if (std::erase_if(locks, [&](const file_lock& lock) { return lock.owner == owner; }) == 0)
        return;
    table.releases.wake();
    publish_locks(table);
}

/// The tables that have locks of other machines, by the machine and its number for the file. A
/// lock file is often removed before it is unlocked, so its path does not suffice.
constinit shared_state<std::map<std::pair<std::uint64_t, long>, std::shared_ptr<lock_table>>>
    mirrored_locks;

void remove_locks_of(std::uint64_t machine, lock_table& table) {
    for (auto* const locks : {&table.ranges, &table.whole})
        std::erase_if(*locks, [&](const file_lock& it) { return it.machine == machine; });
    table.releases.wake();
}

void release_description(lock_table& table, const description& owner) {
    release_owner(table, table.ranges, &owner);
    release_owner(table, table.whole, &owner);
}

using foreign_key = std::pair<dev_t, ino_t>;

/// A pipe or a socket has no inode in the tree. This keeps its table while a description that has
/// used it exists; the description's wait queue reports its end.
struct foreign_user final : waiter {
    void on_wake(unsigned /*events*/) override {}
    void on_close() override;

    const description* target = nullptr;
    ino_t identity = 0;
    foreign_key key;
    std::shared_ptr<lock_table> table;
};

struct foreign_lock_tables {
    std::map<foreign_key, std::shared_ptr<lock_table>> tables;
    std::map<ino_t, foreign_user> users;  // by the identity of the description
};
constinit shared_state<foreign_lock_tables> foreign_locks;

void foreign_user::on_close() {
    release_description(*table, *target);
    table.reset();
    if (foreign_locks->tables[key].use_count() == 1) foreign_locks->tables.erase(key);
    foreign_locks->users.erase(as<ino_t>(identity));  // destroys this object
}

foreign_key key_of(description& target) {
    const struct stat status = target.status();
    return {status.st_dev, status.st_ino};
}

const std::shared_ptr<lock_table>& locks_of(description& target) {
    const auto* const file = as_kind<open_file>(target);
    std::shared_ptr<lock_table>& table =
        file != nullptr ? file->node().locks : foreign_locks->tables[key_of(target)];
    if (!table) table = std::make_shared<lock_table>();
    if (file != nullptr && is_shared(file->node())) table->shared_file = file->entry->node;
    if (file == nullptr && !foreign_locks->users.contains(target.identity)) {
        foreign_user& added = foreign_locks->users[target.identity];
        added.target = &target;
        added.identity = target.identity;
        added.key = key_of(target);
        added.table = table;
        target.waiters.add(added);
    }
    return table;
}

/// Returns null if the file has never been locked.
lock_table* find_locks(description& target) {
    if (const auto* const file = as_kind<open_file>(target)) return file->node().locks.get();
    if (foreign_locks->tables.empty()) return nullptr;
    const auto it = foreign_locks->tables.find(key_of(target));
    return it == foreign_locks->tables.end() ? nullptr : it->second.get();
}

result<file_lock> lock_from(description& file, const struct flock& argument, bool of_description) {
    if (argument.l_whence < SEEK_SET || argument.l_whence > SEEK_END) return -EINVAL;
    const long* const position = position_of(file);
    long base = argument.l_whence == SEEK_CUR && position != nullptr ? *position : 0;
    if (argument.l_whence == SEEK_END) base = file.status().st_size;
    if (argument.l_start > never - base) return -EOVERFLOW;
    file_lock lock{.type = argument.l_type, .first = base + argument.l_start};
    if (lock.first < 0 || argument.l_len < -lock.first) return -EINVAL;
    if (argument.l_len > 0) {
        if (argument.l_len - 1 > never - lock.first) return -EOVERFLOW;
        lock.last = lock.first + (argument.l_len - 1);
    } else if (argument.l_len < 0) {
        lock.last = lock.first - 1;
        lock.first += argument.l_len;
    }
    if (lock.type != F_RDLCK && lock.type != F_WRLCK && lock.type != F_UNLCK) return -EINVAL;
    if (of_description) {
        if (argument.l_pid != 0) return -EINVAL;
        lock.owner = &file;
    } else {
        lock.owner = this_process().descriptors.get();
        lock.process = this_process().id;
    }
    return lock;
}

long test_lock(description& file, user<struct flock> argument, bool of_description) {
    struct flock answer = TRY(argument.read());
    if (answer.l_type == F_UNLCK) return -EINVAL;
    const file_lock request = TRY(lock_from(file, answer, of_description));
    answer.l_type = F_UNLCK;
    if (const file_lock* const lock = find_conflict(locks_of(file)->ranges, request)) {
        answer.l_type = lock->type;
        answer.l_whence = SEEK_SET;
        answer.l_start = lock->first;
        answer.l_len = lock->last == never ? 0 : lock->last - lock->first + 1;
        answer.l_pid = lock->process;
    }
    return argument.write(answer);
}

long set_lock(description& file, user<struct flock> argument, bool of_description, bool waits) {
    const file_lock request = TRY(lock_from(file, TRY(argument.read()), of_description));
    if (request.type == F_RDLCK && !file.is_readable()) return -EBADF;
    if (request.type == F_WRLCK && !file.is_writable()) return -EBADF;
    lock_table& table = *locks_of(file);
    const file_lock* const obstacle =
        request.type == F_UNLCK ? nullptr : find_conflict(table.ranges, request);
    if (obstacle == nullptr) {
        apply_lock(table.ranges, request);
        if (request.type != F_WRLCK) table.releases.wake();
        publish_locks(table);
        return 0;
    }
    if (!waits) return wait_until(0, -EAGAIN);
    if (!of_description) {
        if (would_deadlock(request, obstacle)) return -EDEADLK;
        this_thread().call.scratch = std::make_shared<blocked_lock>(locks_of(file), request);
    }
    return wait_for_release(table);
}

long add_seals(open_file& file, unsigned seals) {
    constexpr unsigned all_seals =
        F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE | F_SEAL_FUTURE_WRITE;
    inode& node = file.node();
    if (!file.is_writable()) return -EPERM;
    if (has(seals, ~all_seals) || node.system.type != TMPFS_MAGIC) return -EINVAL;
    if (has(node.seals, F_SEAL_SEAL)) return -EPERM;
    if (has(seals & ~node.seals, F_SEAL_WRITE) && node.writable_mappings > 0) return -EBUSY;
    node.seals |= seals;
    return 0;
}

}  // namespace

long lock_whole_file(description& file, int operation) {
    const int kind = operation & ~LOCK_NB;
    if (kind != LOCK_SH && kind != LOCK_EX && kind != LOCK_UN) return -EINVAL;
    const file_lock request{.owner = &file, .type = as<short>(kind == LOCK_EX ? F_WRLCK : F_RDLCK)};
    lock_table& table = *locks_of(file);
    const auto is_held = [&](const file_lock& lock) {
        return lock.owner == request.owner && lock.type == request.type;
    };
    if (kind != LOCK_UN && std::any_of(table.whole.begin(), table.whole.end(), is_held)) return 0;
    // As on Linux, a conversion gives up the old lock even if it does not get the new one.
    release_owner(table, table.whole, request.owner);
    if (kind == LOCK_UN) return 0;
    if (find_conflict(table.whole, request) != nullptr)
        return has(operation, LOCK_NB) ? wait_until(0, -EWOULDBLOCK) : wait_for_release(table);
    table.whole.push_back(request);
    publish_locks(table);
    return 0;
}

void mirror_locks(const protocol::shared_change& change, inode* file, std::string_view data) {
    const std::pair key(change.sender, change.offset);
    if (!mirrored_locks->contains(key)) {
        if (file == nullptr) return;
        if (!file->locks) file->locks = std::make_shared<lock_table>();
        mirrored_locks->emplace(key, file->locks);
    }
    lock_table& table = *mirrored_locks->at(key);
    remove_locks_of(change.sender, table);
    if (data.empty()) mirrored_locks->erase(key);
    while (!data.empty()) {
        protocol::shared_lock lock;
        data.remove_prefix(data.copy(as<char*>(&lock), sizeof lock));
        // No object has so low an address. A process in another container has the id 0.
        (lock.is_whole != 0 ? table.whole : table.ranges)
            .push_back({.owner = as<const void*>(change.sender),
                        .process = 0,
                        .type = as<short>(lock.type),
                        .first = lock.first,
                        .last = lock.last,
                        .machine = change.sender});
    }
}

void end_mirrored_locks(std::uint64_t machine) {
    std::erase_if(*mirrored_locks, [&](const auto& it) {
        if (it.first.first == machine) remove_locks_of(machine, *it.second);
        return it.first.first == machine;
    });
}

void release_description_locks(open_file& file) {
    if (lock_table* const table = find_locks(file)) release_description(*table, file);
}

}  // namespace partita::guest::tree

namespace partita::guest {

long control_file(description& target, int command, long argument) {
    auto* const file = as_kind<tree::open_file>(target);
    if (command == F_GETLEASE) return F_UNLCK;
    if (command == F_NOTIFY) {
        if (!has(as<unsigned>(argument), ~unsigned{DN_MULTISHOT})) return 0;
        if (file == nullptr || !file->node().is_directory()) return -ENOTDIR;
        return missing(row_family::fcntl, F_NOTIFY, "any event", -EINVAL);
    }
    if (command == F_ADD_SEALS || command == F_GET_SEALS) {
        if (file == nullptr || !file->node().is_regular()) return -EINVAL;
        if (command == F_ADD_SEALS) return tree::add_seals(*file, as<unsigned>(argument));
        return file->node().system.type == TMPFS_MAGIC ? long{file->node().seals} : -EINVAL;
    }
    const bool of_description =
        command == F_OFD_GETLK || command == F_OFD_SETLK || command == F_OFD_SETLKW;
    if (command == F_GETLK || command == F_OFD_GETLK)
        return tree::test_lock(target, {argument}, of_description);
    return tree::set_lock(target, {argument}, of_description,
                          command == F_SETLKW || command == F_OFD_SETLKW);
}

void release_locks(const descriptor_table& owner, description& target) {
    tree::lock_table* const table = has(target.flags, O_PATH) ? nullptr : tree::find_locks(target);
    if (table != nullptr) tree::release_owner(*table, table->ranges, &owner);
}

}  // namespace partita::guest
