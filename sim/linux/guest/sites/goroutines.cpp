#include "goroutines.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <optional>
#include <set>

#include "../tasks/scheduler.hpp"
#include "go_heap.hpp"

namespace partita::guest::go {
namespace {

enum class awaited_kind : std::uint8_t { nothing, channels, semaphore, condition };

/// Returns nothing if a timer, I/O or the runtime ends such a wait, or if the reason is unknown.
std::optional<awaited_kind> kind_awaited_by(const goroutine& sleeper) {
    using enum awaited_kind;
    constexpr auto kinds = std::to_array<std::pair<std::string_view, awaited_kind>>(
        {{"chan receive (nil chan)", nothing},
         {"chan send (nil chan)", nothing},
         {"select (no cases)", nothing},
         {"chan receive", channels},
         {"chan send", channels},
         {"select", channels},
         {"semacquire", semaphore},
         {"sync.Mutex.Lock", semaphore},
         {"sync.RWMutex.Lock", semaphore},
         {"sync.RWMutex.RLock", semaphore},
         {"sync.WaitGroup.Wait", semaphore},
         {"sync.Cond.Wait", condition}});
    for (const auto& [reason, kind] : kinds) {
        if (reason == sleeper.reason) return kind;
    }
    return std::nullopt;
}

std::string reason_at(long address, const protocol::go_layout& layout) {
    constexpr std::size_t bytes_max = 64;
    const long entry = layout.wait_reasons +
                       2 * word_bytes * value_at<std::uint8_t>(address + layout.goroutine_reason);
    auto text = read_bytes({value_at(entry)},
                           std::min(value_at<std::size_t>(entry + word_bytes), bytes_max));
    return text.ok() ? std::move(*text) : "";
}

/// A goroutine that only another one can wake.
struct blocked_goroutine {
    const goroutine* state = nullptr;
    /// The runtime's entries for it in the queues of `awaited`.
    std::vector<long> waiters{};
    std::vector<long> awaited{};
};

class wait_reader {
   public:
    wait_reader(const std::vector<goroutine>& all, const heap& objects,
                const protocol::go_layout& layout)
        : objects_(objects), layout_(layout) {
        for (const goroutine& each : all) addresses_.insert(each.address);
    }

    /// Returns nothing unless it is known what the goroutine waits for.
    [[nodiscard]] std::optional<blocked_goroutine> read(const goroutine& sleeper) const {
        const std::optional<awaited_kind> kind = kind_awaited_by(sleeper);
        blocked_goroutine wait{&sleeper};
        if (!kind) return std::nullopt;
        if (kind == awaited_kind::nothing) return wait;
        if (kind == awaited_kind::channels) {
            add_channels(wait);
            // Only a `select` whose channels are all nil has no waiter.
            return wait.waiters.empty() && sleeper.reason != "select" ? std::nullopt
                                                                      : std::optional(wait);
        }
        // Only its stack says where it waits. A stale word there makes it wait for more.
        for (const long each : words_in(sleeper.stack_pointer, sleeper.stack_end)) {
            if (!objects_.contains(each)) continue;
            if (kind == awaited_kind::semaphore) add_semaphore(wait, each);
            if (kind == awaited_kind::condition) add_condition(wait, each);
        }
        return wait.awaited.empty() ? std::nullopt : std::optional(wait);
    }

   private:
    /// Returns 0 unless the address may be that of a waiter.
    [[nodiscard]] long owner_of(long waiter) const {
        const long owner =
            objects_.contains(waiter) ? value_at(waiter + layout_.waiter_goroutine) : 0;
        return addresses_.contains(owner) ? owner : 0;
    }

    void add_channels(blocked_goroutine& wait) const {
        constexpr std::size_t cases_max = 1 << 16;  // as in Go
        for (long waiter = value_at(wait.state->address + layout_.goroutine_waiters);
             waiter != 0 && wait.waiters.size() < cases_max;
             waiter = value_at(waiter + layout_.waiter_next_of_goroutine)) {
            wait.waiters.push_back(waiter);
            wait.awaited.push_back(value_at(waiter + layout_.waiter_channel));
        }
    }

    void add_semaphore(blocked_goroutine& wait, long waiter) const {
        if (owner_of(waiter) != wait.state->address) return;
        const long semaphore = value_at(waiter + layout_.waiter_element);
        if (semaphore == 0) return;  // it is from an earlier wait
        wait.waiters.push_back(waiter);
        wait.awaited.push_back(semaphore);
    }

    void add_condition(blocked_goroutine& wait, long queue) const {
        long waiter = value_at(queue + layout_.condition_waiters);
        for (std::size_t left = addresses_.size(); left > 0 && owner_of(waiter) != 0; --left) {
            if (owner_of(waiter) == wait.state->address) return wait.awaited.push_back(queue);
            waiter = value_at(waiter + layout_.waiter_next_in_queue);
        }
    }

    const heap& objects_;
    const protocol::go_layout& layout_;
    std::set<long> addresses_;  // of all goroutines
};

void reach_from(const goroutine& source, heap& objects, const protocol::go_layout& layout) {
    objects.reach(words_in(source.stack_pointer, source.stack_end));
    // These members include its deferred calls, and the function of one that has not begun.
    objects.reach(words_in(source.address, source.address + layout.goroutine_waiters));
}

/// The words that the threads and the goroutines which do not wait have at hand.
std::set<long> words_in_use(const process& owner, const std::vector<goroutine>& all) {
    std::set<long> words;
    for (const thread* const each : owner.threads)
        words.insert(each->registers.begin(), each->registers.end());
    for (const goroutine& each : all) {
        if (!each.reason.empty()) continue;
        for (const long word : words_in(each.stack_pointer, each.stack_end)) words.insert(word);
    }
    return words;
}

}  // namespace

std::vector<goroutine> goroutines_of(const process& owner, const protocol::go_layout& layout) {
    constexpr std::uint32_t waiting = 4;
    constexpr std::uint32_t dead = 6;
    std::vector<goroutine> all;
    for (const long address : words_of_slice(layout.goroutines)) {
        const auto status = value_at<std::uint32_t>(address + layout.goroutine_status);
        if (status == dead) continue;
        const long begin = value_at(address + layout.goroutine_stack);
        const long end = value_at(address + layout.goroutine_stack + word_bytes);
        const auto is_inside = [&](long it) { return it >= begin && it < end; };
        long pointer = value_at(address + layout.goroutine_context + layout.context_stack);
        for (const thread* const each : owner.threads) {
            if (is_inside(each->registers[processor::stack_register]))
                pointer = each->registers[processor::stack_register];
        }
        // One that stops the world has that status too, with the reason of its last wait.
        const bool waits = status == waiting && value_at(address + layout.goroutine_thread) == 0;
        all.push_back({.address = address,
                       .reason = waits ? reason_at(address, layout) : "",
                       .stack_pointer = is_inside(pointer) ? pointer : begin,
                       .stack_end = end});
    }
    return all;
}

// Go always keeps a chain of frame pointers.
std::vector<long> return_addresses_of(const goroutine& sleeper, const protocol::go_layout& layout) {
    constexpr std::size_t frames_max = 4'096;
    const long context = sleeper.address + layout.goroutine_context;
    std::vector<long> addresses{value_at(context + layout.context_instruction)};
    for (long frame = value_at(context + layout.context_frame);
         frame >= sleeper.stack_pointer - 2 * word_bytes && frame < sleeper.stack_end &&
         addresses.size() < frames_max;
         frame = value_at(frame))
        addresses.push_back(value_at(frame + word_bytes));
    return addresses;
}

bool is_at_rest(const process& owner) {
    return std::ranges::all_of(owner.threads, [](const thread* it) {
        return it == current_thread() || it->call.is_retry || !it->has_started;
    });
}

// The runtime has a pointer to each goroutine and waiter, but never uses it to end such a wait. So
// these are hidden until the goroutine is known to be able to continue.
blocked_goroutines stuck_goroutines(const process& owner, const protocol::go_layout& layout) {
    using enum protocol::go_obstacle;
    constexpr long scanned_bytes_max = 64 << 20;
    const std::vector<goroutine> all = goroutines_of(owner, layout);
    std::vector<goroutine> suspects;
    std::ranges::copy_if(all, std::back_inserter(suspects),
                         [](const auto& it) { return kind_awaited_by(it).has_value(); });
    if (suspects.empty()) return {};
    if (!is_at_rest(owner)) return {suspects, busy_thread};
    if (value_at(layout.module + layout.module_next) != 0) return {suspects, plugins};
    heap objects(layout);
    long bytes = objects.scanned_bytes();
    for (const goroutine& each : all) bytes += each.stack_end - each.stack_pointer;
    if (bytes > scanned_bytes_max) return {suspects, large_memory};

    const wait_reader reader(all, objects, layout);
    const std::set<long> in_use = words_in_use(owner, all);
    const auto is_in_use = [&](long it) { return in_use.contains(it); };
    std::vector<blocked_goroutine> blocked;
    std::vector<const goroutine*> live;
    for (const goroutine& each : all) {
        objects.hide(each.address);
        // A goroutine can be preempted after it has taken a waiter from its queue.
        std::optional<blocked_goroutine> wait = reader.read(each);
        if (!wait || std::ranges::any_of(wait->waiters, is_in_use)) {
            live.push_back(&each);
            continue;
        }
        for (const long waiter : wait->waiters) objects.hide(waiter);
        blocked.push_back(std::move(*wait));
    }
    objects.reach({in_use.begin(), in_use.end()});
    objects.reach_roots();
    while (!live.empty()) {
        for (const goroutine* const each : std::exchange(live, {}))
            reach_from(*each, objects, layout);
        std::erase_if(blocked, [&](const blocked_goroutine& wait) {
            if (std::ranges::none_of(wait.awaited, [&](long it) { return objects.is_reached(it); }))
                return false;
            objects.reach(wait.awaited);
            live.push_back(wait.state);
            return true;
        });
    }
    std::vector<goroutine> stuck;
    stuck.reserve(blocked.size());
    for (const blocked_goroutine& each : blocked) stuck.push_back(*each.state);
    return {stuck};
}

}  // namespace partita::guest::go
