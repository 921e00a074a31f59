#include "trial_queue.hpp"

#include <signal.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include <partita/trials/system_kind.hpp>

#include "traced_frames.hpp"

namespace partita::engine {

struct trial_queue::worker_slot {
    process_pool::member* process = nullptr;
    shared_log log;
    bool is_busy = false;
    std::weak_ptr<entry> trial;  ///< expired if nothing waits for it any more
    bool is_traced = false;
    outcome unwanted;  ///< takes the frames of such a trial
    clock::time_point start;
    bool is_slow = false;  ///< another worker is started sooner than this one ends its trial
    bool is_killed = false;
    bool has_pauses = false;
};

trial_queue::entry::~entry() {
    const std::shared_ptr<worker_slot> slot = worker.lock();
    if (!slot || !slot->is_slow) return;
    slot->is_killed = true;
    slot->process->signal(SIGKILL);
}

trial_queue::trial_queue(const application& app, local_runner& local,
                         const isolation_options& options)
    : shares_worker_(detail::system_of(app).budgets.shares_worker),
      local_(local),
      options_(options),
      pool_(options.watchdog),
      memory_([] { return partita::detail::read_memory_figures(); }) {}

trial_queue::~trial_queue() {
    for (const std::shared_ptr<worker_slot>& each : slots_) {
        if (each->has_pauses && !each->is_busy) pool_.dismiss(*each->process);
    }
}

// ---- expectations ----

std::size_t trial_queue::candidates_max() const {
    if (processors_ == 0) processors_ = options_.jobs == 1 ? 1 : detail::usable_processors();
    // The trials of actors are quick, and each with a trace has a process of its own.
    return shares_worker_ ? std::min(options_.jobs, processors_) : 1;
}

std::shared_ptr<trial_queue::entry> trial_queue::find(const schedule& input, wanted contents,
                                                      bool is_traced) const {
    for (const std::weak_ptr<entry>& each : entries_) {
        std::shared_ptr<entry> trial = each.lock();
        if (trial && !trial->is_taken && trial->order.contents == contents &&
            trial->order.is_traced == is_traced &&
            trial->order.schedule.deviations == input.deviations && trial->order.schedule == input)
            return trial;
    }
    return nullptr;
}

std::shared_ptr<trial_queue::entry> trial_queue::add(const schedule& input, wanted contents,
                                                     bool is_traced, urgency rank) {
    std::shared_ptr<entry> trial = find(input, contents, is_traced);
    if (trial) {
        trial->rank = std::min(trial->rank, rank);
        return trial;
    }
    trial = std::make_shared<entry>();
    trial->order = {input, contents, is_traced};
    trial->rank = rank;
    entries_.push_back(trial);
    if (rank != urgency::in_turn) return trial;
    trial->order.number = numbered_++;
    // The first trial of programs is the most expensive one, and the twin has it in its sample.
    const bool is_left_to_twin = trial->order.number == 0 && contents == wanted::tally &&
                                 shares_worker_ && !options_.repeats_first;
    trial->order.sentinel_every = is_left_to_twin ? 0 : options_.sentinel_every;
    return trial;
}

expected_trial trial_queue::expect(const schedule& input, wanted contents, urgency rank) {
    if (rank == urgency::candidate && candidates_max() == 1) return nullptr;
    return add(input, contents, false, rank);
}

expected_trial trial_queue::expect_traced(const schedule& input) {
    if (candidates_max() == 1) return nullptr;
    return add(input, wanted::sites, true, urgency::candidate);
}

bool trial_queue::is_expected(const schedule& input, wanted contents) const {
    return find(input, contents, false) != nullptr;
}

std::shared_ptr<trial_queue::entry> trial_queue::await(const schedule& input, wanted contents,
                                                       bool is_traced,
                                                       const std::function<void()>& check) {
    const bool is_of_search = !is_traced && contents >= wanted::tally;
    std::shared_ptr<entry> trial =
        add(input, contents, is_traced, is_of_search ? urgency::in_turn : urgency::candidate);
    check();
    if (trial->has_ended) pool_.poll();
    for (;;) {
        // Only here, so that a trial that was expected in vain cannot end the command.
        if (trial->death && trial->death->is_hindered()) {
            prepare_repetition(*trial->death, trial->attempts, &jobs_max_, &input);
            trial->death.reset();
            trial->result = outcome();
            trial->has_ended = false;
            check();
        }
        if (trial->has_ended) break;
        dispatch(trial);
        pool_.wait();
        if (!trial->has_ended) check();
    }
    // The workers go on while the caller reads the report.
    if (is_of_search && trial->result.verdict != verdict::violated) dispatch(nullptr);
    return trial;
}

// ---- dispatch ----

std::size_t trial_queue::running() const {
    return static_cast<std::size_t>(std::ranges::count(
        slots_, true, [](const std::shared_ptr<worker_slot>& it) { return it->is_busy; }));
}

std::vector<std::shared_ptr<trial_queue::entry>> trial_queue::due_entries(bool with_candidates) {
    // One slow trial can hold back the reports of all that follow it.
    constexpr std::size_t waiting_bytes_max = std::size_t{256} << 20;
    entries_.remove_if([](const std::weak_ptr<entry>& it) { return it.expired(); });
    std::vector<std::shared_ptr<entry>> due;
    std::size_t waiting_bytes = 0;
    for (const std::weak_ptr<entry>& each : entries_) {
        std::shared_ptr<entry> trial = each.lock();
        waiting_bytes += trial->is_taken ? 0 : trial->reply_bytes;
        if (trial->has_ended || !trial->worker.expired() ||
            (trial->rank == urgency::candidate && !with_candidates) ||
            (trial->rank == urgency::spare && options_.jobs == 1))
            continue;
        due.push_back(std::move(trial));
    }
    if (waiting_bytes > waiting_bytes_max) return {};
    std::ranges::stable_sort(due, {}, [](const std::shared_ptr<entry>& it) { return it->rank; });
    return due;
}

void trial_queue::dispatch(const std::shared_ptr<entry>& awaited) {
    if (options_.jobs > 1) memory_.observe(running(), clock::now());
    if (running() == options_.jobs) return;
    if (awaited && awaited->worker.expired() && !assign(awaited)) return;
    for (const std::shared_ptr<entry>& each : due_entries(awaited != nullptr)) {
        const bool is_full = each->rank == urgency::candidate && running() >= candidates_max();
        if (is_full || !memory_.admits(running()) || !assign(each)) return;
    }
}

/// An idle worker has processes and memory too.
void trial_queue::dismiss_surplus() {
    for (auto it = slots_.begin(); it != slots_.end() && slots_.size() > jobs_max_;) {
        if ((*it)->is_busy) {
            ++it;
            continue;
        }
        pool_.dismiss(*(*it)->process);
        it = slots_.erase(it);
    }
}

bool trial_queue::assign(const std::shared_ptr<entry>& trial) {
    constexpr std::chrono::milliseconds slow_trial_time(30);
    dismiss_surplus();
    auto slot = std::ranges::find(
        slots_, false, [](const std::shared_ptr<worker_slot>& it) { return it->is_busy; });
    if (slot == slots_.end()) {
        if (slots_.size() >= jobs_max_) return false;
        try {
            const auto added = std::make_shared<worker_slot>();
            start(added);
            slot = slots_.insert(slots_.end(), added);
            failed_starts_ = 0;
        } catch (const std::system_error& error) {
            if (slots_.empty()) prepare_repetition(shortage_end(error.what()), failed_starts_);
            return false;
        }
    }
    worker_slot& idle = **slot;
    idle.is_busy = true;
    idle.trial = trial;
    idle.is_traced = trial->order.is_traced;
    idle.start = clock::now();
    idle.is_slow = trial_time_ == clock::duration{0} || trial_time_ >= slow_trial_time;
    trial->worker = *slot;
    idle.process->set_awaited(true);
    idle.process->send(trial->order);
    return true;
}

void trial_queue::start(const std::shared_ptr<worker_slot>& slot) {
    const auto serve = [this, &slot](pipe_end& pipe, heartbeat& pulse) {
        (void)local_.words().take_fresh();  // the parent has them
        serve_queue(local_, slot->log, pipe, pulse);
    };
    const std::weak_ptr<worker_slot> own = slot;
    slot->process = &pool_.start(
        serve, worker_role::trials,
        {.on_frame = [this, own](frame_reader it) { take_frame(*own.lock(), it); },
         .on_end = [this, own](const worker_end& end,
                               const heartbeat& pulse) { take_end(own.lock(), end, pulse); }});
}

// ---- replies ----

void trial_queue::take_frame(worker_slot& slot, frame_reader frame) {
    if (!slot.is_busy) throw garbled_frame();
    if (slot.is_killed) return;
    const std::shared_ptr<entry> trial = slot.trial.lock();
    if (trial) trial->reply_bytes += frame.rest().size();
    if (slot.is_traced) {
        const schedule none;
        if (!take_traced(frame, trial ? trial->order.schedule : none,
                         trial ? trial->result : slot.unwanted))
            return;
        slot.unwanted = outcome();
    } else {
        auto reply = frame.take<single_reply>();
        for (auto& [site, label] : reply.labels) local_.words().add(site, std::move(label));
        slot.has_pauses = reply.has_pauses;
        if (trial) {
            static_cast<trial_report&>(trial->result) = std::move(reply.report);
            trial->has_leak = reply.has_leak;
        }
    }
    const clock::duration time = clock::now() - slot.start;
    trial_time_ = trial_time_ == clock::duration{0} ? time : (3 * trial_time_ + time) / 4;
    slot.is_busy = false;
    slot.trial.reset();
    slot.process->set_awaited(false);
    if (!trial) return;
    trial->worker.reset();
    trial->has_ended = true;
}

void trial_queue::take_end(const std::shared_ptr<worker_slot>& slot, const worker_end& end,
                           const heartbeat& pulse) {
    std::erase(slots_, slot);
    const std::shared_ptr<entry> trial = slot->trial.lock();
    if (!trial) return;
    trial->worker.reset();
    // An end between trials is probably not the trial's fault.
    if (!end.is_hindered() && !pulse.busy.load() && !std::exchange(trial->is_retried, true)) {
        trial->result = outcome();
        return;
    }
    trial->has_ended = true;
    trial->death = end;
    trial->result.trace_hash = pulse.trace_hash.load();
    if (!slot->is_traced || end.is_hindered()) return;
    take_unsent(slot->log, trial->order.schedule, trial->result);
    trial->crash_source = source_line(slot->log.crash());
}

}  // namespace partita::engine
