#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <cli/real_cluster/cluster_frames.hpp>
#include <cli/real_cluster/cluster_node.hpp>
#include <partita/workers/worker.hpp>

namespace partita::cli {

/// The parent's view of one node: its current process, if any, and the traces of all its
/// incarnations.
class cluster_member {
   public:
    explicit cluster_member(incarnation_config config) : config_(std::move(config)) {}

    [[nodiscard]] node_id id() const { return config_.id; }
    [[nodiscard]] bool is_up() const { return process_ != nullptr; }
    [[nodiscard]] bool is_paused() const { return paused_; }
    [[nodiscard]] bool is_running() const { return is_up() && !paused_; }
    /// Whether it is running and has not completed all orders.
    [[nodiscard]] bool is_busy() const { return is_running() && open_orders > 0; }
    [[nodiscard]] std::uint64_t incarnation() const { return config_.traces.size(); }
    [[nodiscard]] const std::vector<trace>& traces() const { return config_.traces; }
    [[nodiscard]] int descriptor() const { return process_->pipe().descriptor(); }

    /// Starts the next incarnation at the given time. Requires: !is_up(). Throws std::system_error.
    void begin(time_point);
    /// Does nothing if the node is down.
    void send(const payload& frame) const;
    /// Like send(), for an order that the node confirms when it is complete.
    void order(const payload& frame);
    /// Stops or continues the process. Requires: is_up().
    void set_paused(bool);
    /// Kills the process. Frames it already sent remain available from next_frame().
    void kill();
    /// Restarts the timer of overdue().
    void expect() {
        if (process_) process_->expect();
    }
    /// See worker::overdue(). Requires: is_up().
    [[nodiscard]] std::optional<worker_end> overdue(duration watchdog) {
        return process_->overdue(std::chrono::ceil<std::chrono::milliseconds>(watchdog));
    }
    /// Reads available input. If the process has ended, returns how.
    [[nodiscard]] std::optional<worker_end> read();
    /// Returns the next buffered frame, valid until read().
    [[nodiscard]] std::optional<std::span<const std::byte>> next_frame() { return frames_.next(); }
    /// Appends an event to the current trace and returns the stored event.
    const traced_event& take_event(frame_reader&);
    /// Reads a `stopped` report.
    void take_stop(frame_reader&);
    /// Returns the end of the application's output as one line; may be empty.
    [[nodiscard]] std::string last_printed() const;

    std::string address;                  ///< empty until it listens
    bool started = false;                 ///< its actors run
    std::set<node_id> peers;              ///< connected peers
    bool is_asked = false;                ///< this incarnation owes the reply to an `ask`
    std::optional<node_pending> pending;  ///< the reply to the last `ask`
    std::size_t open_orders = 0;
    std::optional<time_point> stopped;  ///< when the latest incarnation stopped

   private:
    void forget_process();

    incarnation_config config_;
    std::unique_ptr<worker> process_;
    frame_buffer frames_;
    bool paused_ = false;
};

}  // namespace partita::cli
