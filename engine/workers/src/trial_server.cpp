#include "trial_server.hpp"

#include <algorithm>
#include <chrono>
#include <exception>

#include <partita/trials/shaken_heap.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::engine {
namespace {

/// A reply goes out once it is this large or this late, so that the parent need not wait for slow
/// trials, and little is lost when the next trial ends the worker.
constexpr std::size_t reply_bytes_max = 128u << 10;
constexpr std::chrono::milliseconds reply_time_max{20};

/// The main loop of a worker.
class trial_server {
   public:
    trial_server(local_runner& trials, const pipe_end& pipe, heartbeat& pulse)
        : trials_(trials), pipe_(pipe), pulse_(pulse) {}

    void serve() {
        while (pipe_.read_more(chunks_.incoming())) {
            while (const auto frame = chunks_.next()) run_chunk(frame_reader(*frame));
        }
    }

   private:
    void run_chunk(frame_reader chunk) {
        const auto order = chunk.take<work_order>();
        begin_reply(order.first);
        for (std::uint64_t number = order.first; number < order.first + order.count; ++number) {
            if (is_due()) {
                send_reply();
                begin_reply(number);
            }
            chunk.take(request_);
            if (request_.base) {
                base_ = std::move(*request_.base);
                trials_.prepare(base_);
            }
            run_one(number, order.sentinel_every);
        }
        send_reply();
    }

    void run_one(std::uint64_t number, std::uint32_t sentinel_every) {
        const trial_report report = run_guarded(number);
        if (sentinel_every != 0 && number % sentinel_every == 0 &&
            is_worth_repeating(request_.what, report) &&
            !repeats_alike(number, report, [&] { return run_guarded(number, true); }))
            reply_.leak = std::min(reply_.leak, number);
        pulse_.end();
        encode(reports_, report);
        ++reply_.count;
    }

    [[nodiscard]] trial_report run_guarded(std::uint64_t number, bool is_repetition = false) {
        pulse_.begin(number + 1);
        const auto run_with = [&](observer* listener) {
            return is_repetition
                       ? trials_.repeat_prepared(request_.decisions, request_.what, listener)
                       : trials_.run_prepared(request_.decisions, request_.what, listener);
        };
        try {
            if (request_.what < wanted::sites) return run_with(nullptr);
            hash_publisher publisher(pulse_);
            return run_with(&publisher);
        } catch (const std::exception& error) {
            // Thrown by a property or a model's condition, which is also user code.
            return lost_report({&base_, request_.decisions, request_.what}, violation_of(error),
                               pulse_.trace_hash.load());
        }
    }

    void begin_reply(std::uint64_t first) {
        reply_ = {};
        reply_.first = first;
        reports_.clear();
        began_ = std::chrono::steady_clock::now();
    }

    [[nodiscard]] bool is_due() const {
        return reports_.size() >= reply_bytes_max ||
               (reply_.count != 0 && std::chrono::steady_clock::now() - began_ >= reply_time_max);
    }

    void send_reply() {
        reply_.labels = trials_.words().take_fresh();
        const auto elapsed = std::chrono::steady_clock::now() - began_;
        reply_.elapsed_ns = static_cast<std::uint64_t>(
            std::chrono::duration_cast<std::chrono::nanoseconds>(elapsed).count());
        outgoing_.clear();
        put_frame(outgoing_, reply_, encoded_values{reports_.bytes()});
        // If the parent has closed the pipe, the next read ends this worker.
        (void)pipe_.write_all(outgoing_.bytes());
    }

    local_runner& trials_;
    const pipe_end& pipe_;
    heartbeat& pulse_;
    frame_buffer chunks_;
    schedule base_;
    ordered_trial request_;
    work_done reply_;
    payload reports_;
    payload outgoing_;
    std::chrono::steady_clock::time_point began_;
};

}  // namespace

trial_report lost_report(const trial_request& request, violation problem,
                         std::uint64_t trace_hash) {
    trial_report report;
    report.verdict = verdict::violated;
    report.lost = true;
    report.trace_hash = trace_hash;
    if (request.what < wanted::sites) {
        site_hasher digest = site_hasher{}.word(problem.kind);
        for (const decision& each : request.decisions) {
            digest = digest.hashed(each.site.value).hashed(each.action.value);
        }
        report.trace_hash = digest.id().value;
    }
    report.violation = std::move(problem);
    report.met.assign(request.base->deviations.size() + request.decisions.size(), true);
    return report;
}

bool repeats_alike(std::uint64_t number, const trial_report& first,
                   const std::function<trial_report()>& repeat) {
    // Smaller than in check_determinism, because this runs often.
    const shaken_heap shaken({.seed = number, .bytes_max = 512, .blocks = 10});
    const trial_report second = repeat();
    return second.is_timed_out || is_same_run(second, first);
}

// Only the bulk trials of a search are checked.
bool is_worth_repeating(wanted contents, const trial_report& report) {
    return contents != wanted::sites && !is_survey(contents) &&
           !has_kind(report, violation_kind::hang);
}

void serve_trials(local_runner& trials, const pipe_end& pipe, heartbeat& pulse) {
    trial_server(trials, pipe, pulse).serve();
}

}  // namespace partita::engine
