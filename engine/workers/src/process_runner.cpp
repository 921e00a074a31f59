#include <algorithm>
#include <array>
#include <bit>
#include <deque>
#include <map>
#include <stdexcept>
#include <system_error>
#include <utility>

#include <partita/trials/system_kind.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/isolation.hpp>
#include <partita/workers/process_pool.hpp>
#include <partita/workers/task_pool.hpp>
#include <partita/workers/twin.hpp>
#include <partita/workers/worker.hpp>

#include "traced_frames.hpp"
#include "trial_queue.hpp"
#include "trial_server.hpp"

namespace partita::engine {
namespace {

constexpr std::size_t jobs_max = 256;
/// A batch is a barrier. It is long enough to amortise the wait at its end, and short enough that a
/// search that stops at the first failure does not run far past it.
constexpr std::size_t batch_per_job = 8'192;
constexpr std::size_t batch_max = 65'536;

constexpr std::size_t chunks_max = 2;   // per worker
constexpr std::size_t chunk_first = 4;  // trials, until their duration is known
constexpr std::size_t chunk_max = 1'024;
constexpr double chunk_ns = 2e6;  // the intended duration of a chunk
constexpr unsigned idle_deaths_max = 8;

}  // namespace

/// The workers of one process_runner and their outstanding trials.
///
/// Each worker has up to two chunks, so that it never waits for the next. Chunks are sized by
/// estimated time and shrink towards the end of a batch, so that all workers finish together. The
/// unreported trials of a dead worker are reassigned.
struct process_runner::pool {
    pool(const application& application, fault_plan plan, const isolation_options& options)
        : application_(application),
          options_(options),
          plan_(plan),
          machines_(warm_scope::include(application, options.jobs)),
          local_(application, std::move(plan)),
          queue_(application, local_, options),
          workers_(options.watchdog),
          deadline_(options.deadline),
          twin_(application, budgets().twin_samples_max) {
        if (options.jobs < 1 || options.jobs > jobs_max) {
            throw std::invalid_argument("jobs: expected 1 to 256");
        }
        slots_.resize(options.jobs);
    }

    void run(std::span<const trial_request> requests, std::size_t window, const sink& done) {
        if (leak_) return;
        wait_start_ = std::chrono::steady_clock::now();
        if (requests.size() == 1 && is_for_queue(requests.front()))
            return run_single(requests.front(), done);
        window_ = window;
        requests_ = requests;
        done_ = &done;
        undispatched_ = delivered_ = 0;
        returned_.clear();
        early_.clear();
        leak_at_ = no_trial;
        idle_deaths_ = 0;
        try {
            while (delivered_ < requests_.size()) {
                throw_if_stopped(oldest_running());
                dispatch();
                if (!any_outstanding() && !has_work()) break;  // it has stopped at a leak
                workers_.wait();
            }
        } catch (...) {
            // Discard the outstanding trials of the aborted batch.
            workers_.clear();
            for (worker_slot& each : slots_) each = {};
            first_number_ += requests.size();
            throw;
        }
        if (leak_at_ != no_trial) diagnose_leak(requests_[leak_at_ - first_number_]);
        first_number_ += requests.size();
    }

    [[nodiscard]] outcome run_traced(const schedule& input) {
        // The trial of an actor may damage the memory of its process.
        if (!budgets().shares_worker) return run_isolated(application_, input, options_);
        const auto trial = queue_.await(input, wanted::sites, true, [this] {
            if (interruptions::is_overdue()) throw interrupted();
            if (std::chrono::steady_clock::now() >= options_.deadline)
                throw interrupted("out of time");
        });
        note_trial_of_task();
        outcome result = std::move(trial->result);
        trial->is_taken = true;
        if (const std::optional<worker_end>& death = trial->death)
            judge_lost_trial(application_, input, options_, *death, trial->crash_source, result);
        return result;
    }

   private:
    friend class process_runner;  // its functions forward to these members

    const application& application_;
    isolation_options options_;
    fault_plan plan_;
    std::shared_ptr<void> machines_;  ///< outlives all workers
    local_runner local_;  ///< runs trials in the workers; in the parent it only stores labels
    trial_queue queue_;   ///< for single trials, with workers of its own
    process_pool workers_;
    std::optional<nondeterminism> leak_;
    std::uint64_t casualties_ = 0;
    std::chrono::steady_clock::time_point deadline_;
    std::chrono::steady_clock::time_point wait_start_;         ///< for the next report
    std::array<std::chrono::nanoseconds, 2> longest_waits_{};  ///< for ordinary trials and surveys
    std::chrono::nanoseconds longest_virtual_time_{0};
    std::optional<cut_trial> cut_;
    twin_check twin_;
    bool is_twin_expected_ = false;

    /// Trials of a batch, by index.
    struct range {
        std::size_t first = 0;
        std::size_t count = 0;
        [[nodiscard]] bool contains(std::size_t index) const { return index - first < count; }
    };

    /// Reports that arrived out of order.
    struct early_reports {
        std::size_t count = 0;
        std::vector<std::byte> bytes;
    };

    struct worker_slot {
        process_pool::member* process = nullptr;  ///< null until it is needed
        std::deque<range> outstanding;            ///< unreported trials, in the order sent
    };

    [[nodiscard]] partita::detail::system_budgets budgets() const {
        return partita::detail::system_of(application_).budgets;
    }

    // ---- the deadline ----

    void throw_if_stopped(const trial_request& awaited) {
        if (interruptions::came() != 0) throw interrupted();
        const auto now = std::chrono::steady_clock::now();
        if (now < deadline_) return;
        if (wait_start_ < deadline_) {
            cut_ = {.schedule = local_.describe(awaited),
                    .real_time = now - wait_start_,
                    .earlier_real_time = longest_waits_.at(is_survey(awaited.what) ? 1 : 0),
                    .earlier_virtual_time = longest_virtual_time_};
        }
        throw interrupted("out of time");
    }

    /// A worker reports a chunk at once, so it may be beyond the first trial without a report.
    [[nodiscard]] const trial_request& oldest_running() const {
        for (const worker_slot& each : slots_) {
            if (each.outstanding.empty() || !each.outstanding.front().contains(delivered_))
                continue;
            const std::size_t index = each.process->pulse().trial.load() - 1 - first_number_;
            if (each.outstanding.front().contains(index)) return requests_[index];
        }
        return requests_[delivered_];
    }

    void measure_wait(const trial_request& request, const trial_report& report) {
        if (deadline_ == std::chrono::steady_clock::time_point::max()) return;
        const auto now = std::chrono::steady_clock::now();
        std::chrono::nanoseconds& longest = longest_waits_.at(is_survey(request.what) ? 1 : 0);
        longest = std::max(longest, now - std::exchange(wait_start_, now));
        longest_virtual_time_ = std::max(longest_virtual_time_, report.virtual_time);
    }

    // ---- single trials ----

    [[nodiscard]] bool is_for_queue(const trial_request& request) const {
        return request.decisions.empty() && request.what != wanted::offers &&
               (budgets().shares_worker || queue_.is_expected(*request.base, request.what));
    }

    void run_single(const trial_request& request, const sink& done) {
        const auto trial =
            queue_.await(*request.base, request.what, false, [&] { throw_if_stopped(request); });
        measure_wait(request, trial->result);
        note_trial_of_task();
        std::optional<trial_report> lost;
        if (trial->death) lost = report_loss(request, *trial->death, trial->result.trace_hash);
        const trial_report& report = lost ? *lost : static_cast<const trial_report&>(trial->result);
        refuse_unusable_output(request, report);
        sample(first_number_++, request, report);
        done(0, report);
        if (trial->has_leak) diagnose_leak(request);
    }

    void diagnose_leak(const trial_request& request) {
        const schedule leaking = local_.describe(request);
        const divergence unlocated{0, "the trace hash of the first run",
                                   "a different trace hash; two further runs were equal"};
        leak_ = nondeterminism{
            leaking, isolated_determinism(application_, leaking, options_).value_or(unlocated)};
    }

    // ---- dispatch ----

    /// The first request that must not be read yet.
    [[nodiscard]] std::size_t window_end() const {
        return delivered_ + std::min(window_, requests_.size() - delivered_);
    }

    [[nodiscard]] bool has_work() const {
        return leak_at_ == no_trial && (undispatched_ < window_end() || !returned_.empty());
    }

    [[nodiscard]] bool any_outstanding() const {
        return std::ranges::any_of(
            slots_, [](const worker_slot& each) { return !each.outstanding.empty(); });
    }

    void dispatch() {
        for (std::size_t depth = 0; depth < chunks_max; ++depth) {
            for (worker_slot& each : std::span(slots_).first(jobs_max_)) {
                if (!has_work()) return;
                if (each.outstanding.size() == depth && start(each)) assign(each);
            }
        }
    }

    /// Returns false if the worker cannot be started now.
    [[nodiscard]] bool start(worker_slot& slot) {
        if (slot.process != nullptr) return true;
        try {
            const auto serve = [this](pipe_end& pipe, heartbeat& pulse) {
                (void)local_.words().take_fresh();  // the parent has them
                serve_trials(local_, pipe, pulse);
            };
            slot.process = &workers_.start(
                serve, worker_role::trials,
                {.on_frame = [this, &slot](frame_reader it) { take_reply(slot, it); },
                 .on_end = [this, &slot](
                               const worker_end& end,
                               const heartbeat& pulse) { handle_end(slot, end, pulse); }});
            failed_starts_ = 0;
            return true;
        } catch (const std::system_error& error) {
            const auto has_worker = [](const worker_slot& it) { return it.process != nullptr; };
            if (std::ranges::none_of(std::span(slots_).first(jobs_max_), has_worker))
                prepare_repetition(shortage_end(error.what()), failed_starts_);
            return false;
        }
    }

    [[nodiscard]] std::size_t chunk_size() const {
        // A slow trial would hold back the reports of its chunk, and the budget would end at these.
        if (window_ < requests_.size() || budgets().shares_worker) return 1;
        const double by_time =
            trial_ns_ > 0 ? chunk_ns / trial_ns_ : static_cast<double>(chunk_first);
        const std::size_t share =
            (requests_.size() - undispatched_) / (slots_.size() * 2 * chunks_max);
        const auto limit =
            static_cast<std::size_t>(std::min(by_time, static_cast<double>(chunk_max)));
        return std::max<std::size_t>(1, std::min(limit, std::max(share, chunk_first)));
    }

    [[nodiscard]] range take_chunk() {
        const std::size_t limit = chunk_size();
        if (returned_.empty()) {
            const range chunk{undispatched_, std::min(limit, window_end() - undispatched_)};
            undispatched_ += chunk.count;
            return chunk;
        }
        range& first = returned_.front();
        const range chunk{first.first, std::min(limit, first.count)};
        first = {first.first + chunk.count, first.count - chunk.count};
        if (first.count == 0) returned_.erase(returned_.begin());
        return chunk;
    }

    void assign(worker_slot& slot) {
        const range chunk = take_chunk();
        slot.process->set_awaited(true);
        slot.outstanding.push_back(chunk);
        payload trials;
        const schedule* last_base = nullptr;
        for (const trial_request& each : requests_.subspan(chunk.first, chunk.count)) {
            order_.base.reset();
            if (each.base != last_base) order_.base = *each.base;
            last_base = each.base;
            order_.what = each.what;
            order_.decisions.assign(each.decisions.begin(), each.decisions.end());
            encode(trials, order_);
        }
        slot.process->send(
            work_order{first_number_ + chunk.first, static_cast<std::uint32_t>(chunk.count),
                       options_.sentinel_every},
            encoded_values{trials.bytes()});
    }

    // ---- replies ----

    void take_reply(worker_slot& slot, frame_reader reply) {
        auto done = reply.take<work_done>();
        for (auto& [site, label] : done.labels) local_.words().add(site, std::move(label));
        if (slot.outstanding.empty() ||
            done.first != first_number_ + slot.outstanding.front().first ||
            done.count > slot.outstanding.front().count || done.count == 0) {
            throw garbled_frame();
        }
        range& front = slot.outstanding.front();
        const std::size_t first = std::exchange(front.first, front.first + done.count);
        front.count -= done.count;
        if (front.count == 0) slot.outstanding.pop_front();
        slot.process->set_awaited(!slot.outstanding.empty());
        const double each_ns = static_cast<double>(done.elapsed_ns) / done.count;
        trial_ns_ = trial_ns_ > 0 ? (3 * trial_ns_ + each_ns) / 4 : each_ns;
        idle_deaths_ = 0;
        leak_at_ = std::min(leak_at_, done.leak);
        accept(first, done.count, reply.rest());
    }

    void accept(std::size_t first, std::size_t count, std::span<const std::byte> reports) {
        if (first != delivered_) {
            early_[first] = {count, {reports.begin(), reports.end()}};
            return;
        }
        deliver(count, reports);
        while (!early_.empty() && early_.begin()->first == delivered_) {
            const early_reports next = std::move(early_.begin()->second);
            early_.erase(early_.begin());
            deliver(next.count, next.bytes);
        }
    }

    void deliver(std::size_t count, std::span<const std::byte> reports) {
        note_trial_of_task();
        frame_reader reader(reports);
        for (std::size_t left = count; left > 0; --left) {
            if (interruptions::came() != 0) throw interrupted();
            reader.take(report_);
            measure_wait(requests_[delivered_], report_);
            refuse_unusable_output(requests_[delivered_], report_);
            sample(first_number_ + delivered_, requests_[delivered_], report_);
            (*done_)(delivered_, report_);
            ++delivered_;
        }
    }

    /// A search cannot judge clients that print no history. A candidate of a shrink or a repair
    /// only does not fail.
    static void refuse_unusable_output(const trial_request& request, const trial_report& report) {
        const bool is_search = request.what >= wanted::tally || request.what == wanted::offers ||
                               !request.decisions.empty();
        if (is_search && report.verdict == verdict::inconclusive &&
            has_kind(report, violation_kind::bad_output))
            throw std::invalid_argument(report.violation->explanation);
    }

    /// Samples the first trials, then exponentially fewer.
    void sample(std::uint64_t number, const trial_request& request, const trial_report& report) {
        const bool is_selected =
            number < 2 || (std::has_single_bit(number) && std::countr_zero(number) % 2 == 0);
        const bool comparable =
            !has_kind(report, violation_kind::hang, violation_kind::broken_process,
                      violation_kind::bad_schedule, violation_kind::bad_argument);
        // Searches end some trials early; those are inconclusive.
        if (!is_selected || !comparable || report.verdict == verdict::inconclusive) return;
        // The twin runs ordinary trials, from which a survey may differ.
        if (is_survey(request.what)) return;
        twin_.add({local_.describe(request), report.trace_hash, report.output_hash});
        // The twin boots all machines again, and would leave the other jobs idle at the end. Until
        // this trial, a search is likely to end at a failure, which needs no twin.
        constexpr std::uint64_t early_twin_trial = 64;
        if (number >= early_twin_trial && budgets().shares_worker && options_.jobs > 1 &&
            is_twin_expected_ && queue_.has_spare_memory())
            twin_.begin(options_);
    }

    // ---- when a worker ends ----

    void handle_end(worker_slot& slot, const worker_end& end, const heartbeat& pulse) {
        const std::uint64_t trial = pulse.trial.load();
        const std::uint64_t trace_hash = pulse.trace_hash.load();
        std::vector<range> unreported(slot.outstanding.begin(), slot.outstanding.end());
        slot = {};
        if (is_to_blame(end, trial, unreported)) {
            blame(trial - 1 - first_number_, end, trace_hash, unreported);
        }
        returned_.insert(returned_.end(), unreported.begin(), unreported.end());
        std::ranges::sort(returned_, {}, &range::first);
    }

    /// Whether the worker's last trial, counted from 1, caused its death.
    [[nodiscard]] bool is_to_blame(const worker_end& end, std::uint64_t trial,
                                   const std::vector<range>& unreported) {
        const bool open =
            trial > first_number_ && std::ranges::any_of(unreported, [&](const range& each) {
                return each.contains(trial - 1 - first_number_);
            });
        if (!open) {
            if (++idle_deaths_ < idle_deaths_max || unreported.empty()) return false;
            if (end.is_hindered()) interruptions::stop_for(end.cause, "");
            throw std::runtime_error("worker processes exited before running a trial: " + end.kind);
        }
        if (!end.is_hindered()) return true;
        const schedule hindered = local_.describe(requests_[trial - 1 - first_number_]);
        prepare_repetition(end, attempts_[trial], &jobs_max_, &hindered);
        return false;
    }

    void blame(std::size_t index, const worker_end& end, std::uint64_t trace_hash,
               std::vector<range>& unreported) {
        const auto found = std::ranges::find_if(
            unreported, [&](const range& each) { return each.contains(index); });
        const range whole = *found;
        *found = {whole.first, index - whole.first};
        unreported.push_back({index + 1, whole.first + whole.count - index - 1});
        std::erase_if(unreported, [](const range& each) { return each.count == 0; });
        idle_deaths_ = 0;
        const std::optional<trial_report> unreduced = run_without_copies(requests_[index]);
        payload report;
        encode(report, unreduced ? *unreduced : report_loss(requests_[index], end, trace_hash));
        accept(index, 1, report.bytes());
    }

    /// A handler may have failed in a copy of its actor, in an order that this trial did not have.
    /// Without the reduction the search tries that order if it can occur. Returns nullopt if the
    /// trial itself ends its worker.
    [[nodiscard]] std::optional<trial_report> run_without_copies(const trial_request& request) {
        if (!plan_.skips_commuting || request.what != wanted::offers) return std::nullopt;
        using labels = std::vector<std::pair<site_id, std::string>>;
        auto answer = call_in_worker<std::pair<trial_report, labels>>(
            [&] {
                fault_plan plan = plan_;
                plan.skips_commuting = false;
                local_runner trials(application_, std::move(plan));
                trial_report report = trials.run_one(request);
                return std::pair(std::move(report), trials.words().take_fresh());
            },
            options_.watchdog);
        if (!answer) return std::nullopt;
        for (auto& [site, label] : answer->second) local_.words().add(site, std::move(label));
        return std::move(answer->first);
    }

    [[nodiscard]] trial_report report_loss(const trial_request& request, const worker_end& end,
                                           std::uint64_t trace_hash) {
        ++casualties_;
        trial_report lost = lost_report(request, violation_of(end, options_.watchdog), trace_hash);
        lost.is_timed_out = has_kind(lost, violation_kind::hang);
        if (end.is_defect) {
            lost.verdict = verdict::inconclusive;
        } else if (application_.excuse) {
            // An excuse needs the trace, which was lost with the worker.
            const outcome again = run_isolated(application_, local_.describe(request), options_);
            if (again.lost) {
                lost.verdict = again.verdict;
                lost.violation = again.violation;
                lost.excuses = again.excuses;
            }
        }
        return lost;
    }

    std::vector<worker_slot> slots_;
    // State of the current batch.
    std::span<const trial_request> requests_;
    std::size_t window_ = SIZE_MAX;
    const sink* done_ = nullptr;
    std::uint64_t first_number_ = 0;  ///< trials are numbered across batches
    std::size_t undispatched_ = 0;    ///< the first index that was never dispatched
    std::vector<range> returned_;     ///< trials of dead workers, to dispatch again
    std::size_t delivered_ = 0;
    std::map<std::size_t, early_reports> early_;
    std::uint64_t leak_at_ = no_trial;
    unsigned idle_deaths_ = 0;  ///< consecutive workers that died before starting a trial
    // State kept across batches.
    ordered_trial order_;                         ///< reused buffer
    trial_report report_;                         ///< reused buffer
    double trial_ns_ = 0;                         ///< estimate; 0 if unknown
    std::map<std::uint64_t, unsigned> attempts_;  ///< at trials that the computer has hindered
    std::size_t jobs_max_ = options_.jobs;        ///< lower after shortages
    unsigned failed_starts_ = 0;                  ///< in a row, of the only worker
};

// ---- the runner --------------------------------------------------------------------------------

process_runner::process_runner(const application& application, fault_plan plan,
                               const isolation_options& options)
    : pool_(std::make_unique<pool>(application, std::move(plan), options)) {}

process_runner::~process_runner() = default;

void process_runner::run(std::span<const trial_request> requests, const sink& done) {
    pool_->run(requests, SIZE_MAX, done);
}

void process_runner::run_ahead(std::span<const trial_request> requests, std::size_t window,
                               const sink& done) {
    pool_->run(requests, window, done);
}

schedule process_runner::describe(const trial_request& request) const {
    return pool_->local_.describe(request);
}

decision process_runner::renamed(const decision& one, const name_map& names) const {
    return pool_->local_.renamed(one, names);
}

std::size_t process_runner::batch_size() const {
    return std::min(pool_->options_.jobs * batch_per_job, batch_max);
}

trial_lookahead* process_runner::ahead() { return &pool_->queue_; }

outcome process_runner::run_traced(const schedule& input) { return pool_->run_traced(input); }

const std::optional<nondeterminism>& process_runner::leak() const { return pool_->leak_; }

void process_runner::expect_twin() { pool_->is_twin_expected_ = true; }

bool process_runner::compare_with_twin(std::size_t trials_max) {
    if (pool_->leak_) return true;
    twin_check::finding found = pool_->twin_.compare(pool_->options_, trials_max, pool_->deadline_);
    pool_->leak_ = std::move(found.leak);
    return found.is_complete;
}

void process_runner::set_deadline(std::chrono::steady_clock::time_point time) {
    pool_->deadline_ = time;
}

const std::optional<cut_trial>& process_runner::cut() const { return pool_->cut_; }

std::uint64_t process_runner::casualties() const { return pool_->casualties_; }

vocabulary& process_runner::words() { return pool_->local_.words(); }

}  // namespace partita::engine
