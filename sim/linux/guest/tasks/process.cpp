#include "process.hpp"

#include <algorithm>

#include "../base/heap.hpp"
#include "../host/machine.hpp"

namespace partita::guest {
namespace {

struct task_table {
    std::map<int, process> processes;
    std::map<int, thread> threads;
    std::vector<std::map<int, process>::node_type> removed_processes;
    std::vector<std::map<int, thread>::node_type> removed_threads;
    int last_id = 0;
};
constinit shared_state<task_table> tasks;

process& add_process_with(int id) {
    constexpr std::size_t processes_max = 4096;
    if (tasks->processes.size() == processes_max)
        reach_limit("process limit: a node has more than 4,096 processes");
    process& added = tasks->processes[id];
    added.id = id;
    added.start_time = now();
    return added;
}

}  // namespace

bool credentials::is_in_group(unsigned id) const {
    return id == group.files || std::ranges::binary_search(groups, id);
}

std::map<int, process>& all_processes() { return tasks->processes; }

process* find_process(int id) {
    const auto it = tasks->processes.find(id);
    return it == tasks->processes.end() ? nullptr : &it->second;
}

thread* find_thread(int id) {
    const auto it = tasks->threads.find(id);
    return it == tasks->threads.end() ? nullptr : &it->second;
}

std::size_t thread_count() { return tasks->threads.size(); }

int new_id() {
    constexpr int id_max = 4 << 20;  // pid_max
    // Programs derive seeds from their process id, so the first one differs between nodes. In a
    // container it does not: the runtime's threads have used the few ids after 1.
    constexpr int last_runtime_id = 6;
    if (tasks->last_id == 0 && machine().container) tasks->last_id = last_runtime_id;
    if (tasks->last_id == 0) tasks->last_id = 1000 + as<int>(next_random() % 8000);
    if (++tasks->last_id == id_max)
        reach_limit("process limit: a node has started 4 million threads and processes");
    return tasks->last_id;
}

process& add_process() { return add_process_with(new_id()); }

process& add_init_process() {
    // Each start of a container has the same ids, which a stale pid file may name.
    if (tasks->processes.empty()) tasks->last_id = 0;
    return add_process_with(init_id);
}

thread& add_thread(process& owner) {
    constexpr std::size_t threads_max = 32768;
    if (tasks->threads.size() == threads_max)
        reach_limit("thread limit: a node has more than 32,768 threads");
    const int id = owner.threads.empty() ? owner.id : new_id();
    thread& added = tasks->threads[id];
    added.id = id;
    added.owner = &owner;
    owner.threads.push_back(&added);
    return added;
}

void make_leader(thread& target) {
    auto entry = tasks->threads.extract(target.id);
    target.id = entry.key() = target.owner->id;
    GUEST_ASSERT(tasks->threads.insert(std::move(entry)).inserted);
}

void remove_thread(thread& target) {
    std::erase(target.owner->threads, &target);
    tasks->removed_threads.push_back(tasks->threads.extract(target.id));
}

void remove_process(process& target) {
    if (process* const parent = find_process(target.parent))
        std::erase(parent->children, target.id);
    tasks->removed_processes.push_back(tasks->processes.extract(target.id));
}

void free_removed() {
    tasks->removed_threads.clear();
    tasks->removed_processes.clear();
}

}  // namespace partita::guest
