#include "queue_server.hpp"

#include <algorithm>
#include <bit>
#include <exception>
#include <optional>

#include "paused_setups.hpp"
#include "traced_frames.hpp"
#include "trial_server.hpp"

namespace partita::engine {
namespace {

class queue_server {
   public:
    queue_server(local_runner& trials, shared_log& log, const pipe_end& pipe, heartbeat& pulse)
        : trials_(trials), log_(log), pipe_(pipe), pulse_(pulse), pauses_(trials) {}

    void serve() {
        frame_buffer orders;
        while (pipe_.read_more(orders.incoming())) {
            while (const auto frame = orders.next()) {
                const auto order = frame_reader(*frame).take<single_order>();
                if (order.is_traced) {
                    run_traced(order.schedule);
                } else {
                    run_one(order);
                }
            }
        }
    }

   private:
    void run_traced(const schedule& input) {
        if (!std::exchange(notes_crashes_, true)) take_down_crash(log_.crash());
        send_traced([&](observer* it) { return trials_.run_traced(input, it); }, log_, pipe_,
                    pulse_);
    }

    void run_one(const single_order& order) {
        trials_.prepare(order.schedule);
        single_reply reply{guarded(order, [&](observer* it) { return pauses_.run(order, it); })};
        const auto repeat = [&] {
            return guarded(order, [&](observer* it) {
                return trials_.repeat_prepared({}, order.contents, it);
            });
        };
        reply.has_leak =
            is_sentinel(order, reply.report) && !repeats_alike(order.number, reply.report, repeat);
        reply.labels = trials_.words().take_fresh();
        reply.has_pauses = !pauses_.empty();
        pulse_.end();
        // If the parent has closed the pipe, the next read ends this worker.
        (void)pipe_.write_all(frame_of(reply).bytes());
    }

    [[nodiscard]] trial_report guarded(const single_order& order,
                                       const std::function<trial_report(observer*)>& trial) {
        pulse_.begin(order.number + 1);
        try {
            if (order.contents < wanted::sites) return trial(nullptr);
            hash_publisher publisher(pulse_);
            return trial(&publisher);
        } catch (const std::exception& error) {
            // Thrown by a property or a model's condition, which is also user code.
            return lost_report({&order.schedule, {}, order.contents}, violation_of(error),
                               pulse_.trace_hash.load());
        }
    }

    local_runner& trials_;
    shared_log& log_;
    const pipe_end& pipe_;
    heartbeat& pulse_;
    paused_setups pauses_;
    bool notes_crashes_ = false;
};

}  // namespace

bool is_sentinel(const single_order& order, const trial_report& report) {
    if (order.sentinel_every == 0 || !is_worth_repeating(order.contents, report)) return false;
    const std::uint64_t own_work =
        std::max<std::uint64_t>(report.work - report.tally.setup_work, 1);
    // Powers of two, so that trials with a little more or less work mostly agree.
    const std::uint64_t factor = std::bit_floor(1 + report.tally.setup_work / own_work);
    return order.number % std::max<std::uint64_t>(order.sentinel_every * factor, 1) == 0;
}

void serve_queue(local_runner& trials, shared_log& log, const pipe_end& pipe, heartbeat& pulse) {
    queue_server(trials, log, pipe, pulse).serve();
}

}  // namespace partita::engine
