#include "operation.hpp"

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../sites/body.hpp"
#include "../sites/position.hpp"
#include "../sites/visits.hpp"
#include "../tasks/crash_points.hpp"
#include "../tasks/scheduler.hpp"
#include "../tasks/signals.hpp"
#include "../tree/file_uses.hpp"
#include "../tree/open_file.hpp"

namespace partita::guest::async {
namespace {

/// Set during the boot, so all real processes have the same copy.
constinit call_functions plain_calls;

/// The scheduler still reads a worker after its last step, so that operation lives until the next
/// step of any.
constinit shared_state<std::shared_ptr<operation>> last_advanced;

/// Most requests take as long as on a solid-state disk, which is enough to reorder those of one
/// batch. Some take longer than a sync, so that any two completions can swap.
long draw_delay() {
    constexpr long delay_min = 10 * microsecond;
    constexpr std::uint64_t usual_range = 80 * microsecond;
    constexpr std::uint64_t slow_range = 2 * millisecond;
    constexpr std::uint64_t requests_per_slow_one = 8;
    const bool is_slow = next_random() % requests_per_slow_one == 0;
    return delay_min + as<long>(next_random() % (is_slow ? slow_range : usual_range));
}

}  // namespace

void set_call_functions(const call_functions& functions) { plain_calls = functions; }

bool is_disk_file(description& target) {
    const auto* const file = as_kind<tree::open_file>(target);
    return file != nullptr && file->node().is_regular() && file->node().system.is_durable();
}

long await_events(description& target, unsigned events) {
    events |= POLLERR | POLLHUP;
    if (const unsigned ready = target.events() & events; ready != 0) return ready;
    watch(target.waiters, events);
    return wait_until(never, 0);
}

operation::operation() {
    const thread& submitter = this_thread();
    worker_.id = submitter.id;
    worker_.number = submitter.number;
    worker_.owner = submitter.owner;
    worker_.work = this;
    worker_.name = submitter.name;
    worker_.registers = submitter.registers;
    worker_.mask = submitter.mask;
    worker_.call.is_active = true;
    earlier_calls = tree::serial_of_call();
    if (watching().is_active || tree::reports_uses()) stack = top_of_stack(submitter);
}

// ---- the call ----

void operation::set_transfer(int number, const description& target, const transfer& request) {
    const bool has_offset = target.kind == description::category::file && request.offset != -1;
    const long offset = has_offset ? request.offset : -1;
    call_request plain{
        .arguments = {number, request.address, as<long>(request.count), offset, 0, request.flags}};
    if (request.flags != 0) {
        plain.number = request.is_write ? SYS_pwritev2 : SYS_preadv2;
    } else if (request.is_write) {
        plain.number = request.is_vector ? (has_offset ? SYS_pwritev : SYS_writev)
                                         : (has_offset ? SYS_pwrite64 : SYS_write);
    } else {
        plain.number = request.is_vector ? (has_offset ? SYS_preadv : SYS_readv)
                                         : (has_offset ? SYS_pread64 : SYS_read);
    }
    if (request.flags != 0 && !request.is_vector) {
        const iovec part{as<void*>(request.address), request.count};
        saved_.put(own_vector_address, {as<const char*>(&part), sizeof part});
        plain.arguments[1] = own_vector_address;
        plain.arguments[2] = 1;
    }
    set_call(plain);
}

void operation::bind(int number, std::shared_ptr<description> target) {
    call().descriptors.emplace_back(number, std::move(target));
}

void operation::join(std::weak_ptr<operation_line>& line) {
    line_ = line.expired() ? std::make_shared<operation_line>() : line.lock();
    line = line_;
    place_in_line_ = line_->insert(line_->end(), this);
}

long operation::attempt() { return plain_calls.dispatch(call()); }

void operation::reset_attempts() {
    call().is_retry = call().is_date = false;
    call().deadline = never;
    call().progress = 0;
    call().scratch.reset();
}

// ---- the stages ----

void operation::enlist() {
    auto& all = worker_.owner->operations;
    place_ = all.insert(all.end(), shared_from_this());
}

void operation::start_now() {
    stage_ = stage::started;
    run_worker(worker_);
}

void operation::start_soon() {
    stage_ = stage::started;
    wake(worker_);
}

void operation::retry() {
    if (stage_ == stage::calling) wake(worker_);
}

bool operation::pass_start() {
    result<pace> plan = prepare();
    if (!plan.ok()) {
        end(plan.error());
        return false;
    }
    pace_ = *plan;
    if (pace_ != pace::at_once) {
        hold(worker_, draw_delay());
        mark_delay();
    }
    stage_ = stage::delayed;
    return true;
}

bool operation::pass_delay() {
    if (wait_if_held(worker_)) return false;
    if (line_ && place_in_line_ != line_->begin()) {
        watch((*std::prev(place_in_line_))->end_waiters_);
        worker_.state = thread::phase::waiting;
        return false;
    }
    // Linux does the others within the submitting call, which has its own site.
    if (pace_ != pace::at_once) visit_point(worker_, protocol::call_point(call().number, false));
    stage_ = stage::queued;
    return true;
}

bool operation::pass_queue() {
    if (wait_if_held(worker_)) return false;
    if (plain_calls.needs_crash_point(worker_)) {
        // The worker stays runnable, and continues after the crash point.
        mark_change(protocol::point_reason::before_change);
        return false;
    }
    stage_ = stage::calling;
    return true;
}

bool operation::pass_call() {
    saved_memory::use(&saved_);
    if (!call().is_retry) check_body(worker_);
    const long outcome = attempt();
    saved_memory::use(nullptr);
    forward_signals();
    if (has_ended()) return false;
    if (outcome == blocked) {
        suspend(worker_);
        return false;
    }
    clear_wait(worker_);
    if (machine().traces_calls && call().number >= 0) {
        send(protocol::call_ended{call().number, outcome, as<std::uint32_t>(worker_.id),
                                  call().digest, worker_.number},
             call().path);
    }
    tree::end_uses_of_call();
    result_ = outcome;
    stage_ = stage::completing;
    return true;
}

/// A call sends SIGPIPE and SIGXFSZ to its thread.
void operation::forward_signals() {
    for (const siginfo_t& each : std::exchange(worker_.pending, {}).queue)
        send_signal(*worker_.owner, each);
}

void operation::advance() {
    const std::shared_ptr<operation> self = shared_from_this();
    *last_advanced = self;
    clear_wait(worker_);
    if (stage_ == stage::started && !pass_start()) return;
    if (stage_ == stage::delayed && !pass_delay()) return;
    if (stage_ == stage::queued && !pass_queue()) return;
    if (stage_ == stage::calling && !pass_call()) return;
    if (!wait_if_held(worker_)) end(result_);
}

bool operation::cancel() {
    const bool is_running = &worker_ == current_thread() || stage_ == stage::completing;
    if (has_ended() || is_running || pace_ == pace::direct) return false;
    end(call().progress > 0 ? call().progress : -ECANCELED);
    return true;
}

void operation::abandon() {
    const std::shared_ptr<operation> self = shared_from_this();
    if (pace_ == pace::direct && stage_ != stage::completing) {
        park(worker_, thread::phase::waiting);
        stage_ = stage::calling;
        run_worker(worker_);
    }
    end(stage_ == stage::completing ? result_ : -ECANCELED);
}

void operation::end(long result) {
    if (has_ended()) return;
    const std::shared_ptr<operation> self = shared_from_this();
    stage_ = stage::ended;
    park(worker_, thread::phase::exited);
    worker_.owner->operations.erase(place_);
    if (line_) std::exchange(line_, nullptr)->erase(place_in_line_);
    end_waiters_.wake();
    // The last reference to a description may be among these, and closing it may end others.
    const call_state finished = std::exchange(call(), {});
    on_end(result);
}

}  // namespace partita::guest::async
