// System V semaphores.

#include <list>

#include "../base/heap.hpp"
#include "../tasks/gaps.hpp"
#include "ipc.hpp"
#include "ipc_table.hpp"

namespace partita::guest {
namespace {

constexpr int semaphores_per_set_max = 32000;
constexpr unsigned semaphore_operations_max = 500;
constexpr int semaphore_value_max = 32767;

struct semaphore_call;

struct semaphore_set {
    ipc_perm& permissions() { return status.sem_perm; }
    /// Completes the blocked calls that can now proceed, oldest first, as Linux does at the change.
    void changed();

    semid_ds status{};
    std::vector<int> values;
    std::vector<int> last_users;
    /// By process and index: what is added when the process exits.
    std::map<std::pair<int, std::size_t>, int> adjustments;
    std::list<semaphore_call*> blocked_calls;
    wait_queue waiters;
};
constinit shared_state<ipc_table<semaphore_set>> semaphore_sets;

/// Applies the adjustments of a process when it is destroyed.
struct undo_at_exit {
    explicit undo_at_exit(int process_id) : id(process_id) {}
    undo_at_exit(const undo_at_exit&) = delete;
    undo_at_exit& operator=(const undo_at_exit&) = delete;
    ~undo_at_exit() {
        for (const auto& [set_id, set] : semaphore_sets->objects) {
            auto it = set->adjustments.lower_bound({id, 0});
            for (; it != set->adjustments.end() && it->first.first == id;
                 it = set->adjustments.erase(it)) {
                int& value = set->values[it->first.second];
                value = std::clamp(value + it->second, 0, semaphore_value_max);
                set->changed();
            }
        }
    }
    int id;
};

/// One call of semop, which stays in its set's list while it is blocked.
struct semaphore_call {
    semaphore_call(std::shared_ptr<semaphore_set> target, std::vector<sembuf> list)
        : set(std::move(target)), operations(std::move(list)) {}
    semaphore_call(const semaphore_call&) = delete;
    semaphore_call& operator=(const semaphore_call&) = delete;
    ~semaphore_call() { set->blocked_calls.remove(this); }
    /// Applies all operations or none, and sets `outcome` and `obstacle`.
    void attempt();

    std::shared_ptr<semaphore_set> set;
    std::vector<sembuf> operations;
    process& caller = this_process();
    long outcome = -EAGAIN;
    sembuf obstacle{};  ///< the operation that must wait
};

void semaphore_call::attempt() {
    std::map<std::size_t, int> values;
    for (const sembuf& each : operations) {
        int& value = values.try_emplace(each.sem_num, set->values[each.sem_num]).first->second;
        obstacle = each;
        if (each.sem_op == 0 ? value != 0 : value + each.sem_op < 0) return;
        value += each.sem_op;
        if (value <= semaphore_value_max) continue;
        outcome = -ERANGE;
        return;
    }
    for (const sembuf& each : operations) {
        set->values[each.sem_num] = values[each.sem_num];
        set->last_users[each.sem_num] = caller.id;
        if (!has(each.sem_flg, SEM_UNDO)) continue;
        set->adjustments[{caller.id, each.sem_num}] -= each.sem_op;
        if (!caller.semaphore_undo)
            caller.semaphore_undo = std::make_shared<undo_at_exit>(caller.id);
    }
    set->status.sem_otime = wall_time() / second;
    outcome = 0;
}

void semaphore_set::changed() {
    for (auto it = blocked_calls.begin(); it != blocked_calls.end();) {
        (*it)->attempt();
        if ((*it)->outcome == -EAGAIN) {
            ++it;
            continue;
        }
        blocked_calls.erase(it);
        it = blocked_calls.begin();  // it may have enabled an older call
    }
    waiters.wake();
    count_activity();
}

result<std::shared_ptr<semaphore_call>> begin_operations(int id, user<sembuf> list,
                                                         unsigned count) {
    if (count == 0) return -EINVAL;
    if (count > semaphore_operations_max) return -E2BIG;
    std::vector<sembuf> operations(count);
    TRY(copy_from_user(operations.data(), list.address, count * sizeof(sembuf)));
    const auto set = TRY(semaphore_sets->find(id));
    for (const sembuf& each : operations) {
        if (each.sem_num >= set->values.size()) return -EFBIG;
        TRY(check_ipc_access(set->permissions(), each.sem_op != 0 ? S_IWUSR : S_IRUSR));
    }
    const auto call = std::make_shared<semaphore_call>(set, std::move(operations));
    call->attempt();
    if (call->outcome == 0) set->changed();
    if (call->outcome == -EAGAIN) set->blocked_calls.push_back(call.get());
    return call;
}

long set_value(semaphore_set& set, std::size_t index, int value) {
    if (value < 0 || value > semaphore_value_max) return -ERANGE;
    set.values[index] = value;
    set.last_users[index] = this_process().id;
    set.status.sem_ctime = wall_time() / second;
    std::erase_if(set.adjustments, [&](const auto& it) { return it.first.second == index; });
    set.changed();
    return 0;
}

long control_one_semaphore(semaphore_set& set, std::size_t index, int command, int value) {
    if (index >= set.values.size()) return -EINVAL;
    if (command == SETVAL) return set_value(set, index, value);
    if (command == GETVAL) return set.values[index];
    if (command == GETPID) return set.last_users[index];
    if (command != GETNCNT && command != GETZCNT) return -EINVAL;
    return std::ranges::count_if(set.blocked_calls, [&](const semaphore_call* it) {
        return it->obstacle.sem_num == index && (it->obstacle.sem_op == 0) == (command == GETZCNT);
    });
}

}  // namespace

long open_semaphores(key_t key, int count, int flags) {
    if (count < 0 || count > semaphores_per_set_max) return -EINVAL;
    if (const long id = TRY(semaphore_sets->find_key(key, flags)))
        return count > std::ssize(semaphore_sets->objects[as<int>(id)]->values) ? -EINVAL : id;
    if (count == 0) return -EINVAL;
    const auto set = std::make_shared<semaphore_set>();
    set->status.sem_perm = new_ipc_permissions(key, flags);
    set->status.sem_nsems = as<unsigned long>(count);
    set->status.sem_ctime = wall_time() / second;
    set->values.resize(set->status.sem_nsems);
    set->last_users.resize(set->status.sem_nsems);
    return semaphore_sets->add(set);
}

long operate_semaphores(int id, user<sembuf> list, unsigned count, user<timespec> timeout) {
    const long time = timeout.is_null() ? never : TRY(nanoseconds(TRY(timeout.read())));
    std::shared_ptr<void>& scratch = this_thread().call.scratch;
    if (!scratch) scratch = TRY(begin_operations(id, list, count));
    const auto& call = *static_cast<const semaphore_call*>(scratch.get());
    if (call.outcome != -EAGAIN) return call.outcome;
    if (!semaphore_sets->objects.contains(id)) return -EIDRM;
    watch(call.set->waiters);
    return wait_until(has(call.obstacle.sem_flg, IPC_NOWAIT) ? 0 : deadline_after(time), -EAGAIN,
                      interruption::always_fails);
}

long control_semaphores(int id, int index, int command, long argument) {
    if (command == IPC_INFO || command == SEM_INFO || command == SEM_STAT ||
        command == SEM_STAT_ANY)
        return missing("the list of all semaphores", -EINVAL);
    const auto set = TRY(semaphore_sets->find(id));
    const bool alters = command == SETVAL || command == SETALL;
    TRY(command == IPC_SET || command == IPC_RMID
            ? check_ipc_owner(set->permissions())
            : check_ipc_access(set->permissions(), alters ? S_IWUSR : S_IRUSR));
    const user<unsigned short> values{argument};
    switch (command) {
        case IPC_STAT:
            return user<semid_ds>{argument}.write(set->status);
        case IPC_SET:
            change_ipc_permissions(set->permissions(),
                                   TRY(user<semid_ds>{argument}.read()).sem_perm);
            return 0;
        case IPC_RMID:
            semaphore_sets->objects.erase(id);
            set->changed();
            return 0;
        case GETALL:
            for (std::size_t each = 0; each < set->values.size(); ++each)
                TRY((values + each).write(as<unsigned short>(set->values[each])));
            return 0;
        case SETALL:
            for (std::size_t each = 0; each < set->values.size(); ++each)
                TRY(set_value(*set, each, TRY((values + each).read())));
            return 0;
        default:
            return control_one_semaphore(*set, as<std::size_t>(index), command, as<int>(argument));
    }
}

void remove_all_semaphores() { semaphore_sets->objects.clear(); }

}  // namespace partita::guest
