#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <optional>

#include <partita/workers/frame.hpp>
#include <partita/workers/worker.hpp>

namespace partita::engine {

/// Workers that run at the same time, and the exchange of frames with them. process_runner hands
/// them trials, and task_pool whole tasks.
class process_pool {
   public:
    /// Either function may throw, which ends wait().
    struct listener {
        /// May throw garbled_frame, which ends the worker.
        std::function<void(frame_reader)> on_frame;
        /// Follows the last frame. The member has left the pool, but is valid during the call.
        std::function<void(const worker_end&, const heartbeat&)> on_end;
    };

    class member {
       public:
        member(const worker::life& body, worker_role role, listener callbacks)
            : process_(body, role), listener_(std::move(callbacks)) {}

        /// Never blocks: wait() writes what the pipe has no room for.
        template <typename... Values>
        void send(const Values&... values) {
            put_frame(outgoing_, values...);
            flush();
        }

        /// Only a member that owes a frame is read, and watched for a hang. A new one owes none.
        void set_awaited(bool);

        void signal(int number) const;
        /// For a pool without a watchdog; see worker::overdue().
        [[nodiscard]] bool is_overdue(std::chrono::milliseconds limit) {
            return process_.overdue(limit).has_value();
        }
        [[nodiscard]] const heartbeat& pulse() const { return process_.pulse(); }

       private:
        friend class process_pool;

        void flush();
        void take_frames();
        /// Returns how the worker has ended, if it has.
        [[nodiscard]] std::optional<worker_end> read();

        worker process_;
        listener listener_;
        payload outgoing_;
        std::size_t written_ = 0;  // of outgoing_
        frame_buffer incoming_;
        bool is_awaited_ = false;
    };

    /// With a watchdog, a worker that makes no progress for that long is killed.
    explicit process_pool(std::optional<std::chrono::milliseconds> watchdog = {})
        : watchdog_(watchdog) {}

    /// Throws std::system_error if no process or descriptor is available.
    member& start(const worker::life&, worker_role, listener);

    /// Calls the listeners. Returns when something has arrived, or after a fraction of a second.
    void wait();
    /// The same, but returns at once.
    void poll() { wait_for(0); }

    /// Lets an idle member exit by itself, and removes it without a call of its listeners.
    void dismiss(member&);

    /// Kills all members, without a call of their listeners.
    void clear() { members_.clear(); }

   private:
    using position = std::list<member>::iterator;

    void wait_for(int milliseconds);
    void finish(position, const worker_end&);

    std::optional<std::chrono::milliseconds> watchdog_;
    std::list<member> members_;
};

}  // namespace partita::engine
