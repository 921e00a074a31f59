#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <partita/sim/trace.hpp>

#include <cli/cluster/cluster_frames.hpp>
#include <cli/cluster/cluster_node.hpp>
#include <partita/workers/worker.hpp>

namespace partita::cli {

/// The parent's view of one node: its current process, if any, and the traces of all its
/// incarnations.
class cluster_member {
   public:
    /// Creates the configuration of an incarnation; begin() adds `incarnations` and `ordinals`.
    using config_factory =
        std::function<incarnation_config(std::uint64_t incarnation, time_point, shared_log&)>;
    cluster_member(node_id id, config_factory make) : id_(id), make_(std::move(make)) {}

    [[nodiscard]] node_id id() const { return id_; }
    [[nodiscard]] bool is_up() const { return process_ != nullptr; }
    [[nodiscard]] std::uint64_t incarnation() const { return traces_.size(); }
    [[nodiscard]] int descriptor() const { return process_->pipe().descriptor(); }

    /// Starts the next incarnation at the given time. Requires: !is_up(). Throws std::system_error.
    void begin(time_point);
    void send(const payload& frame) const;
    void stall(bool stalled);
    [[nodiscard]] bool is_stalled() const { return stalled_; }
    /// Kills the process. Frames it already sent remain available from next_frame().
    void kill();
    /// Reads available input. If the process has ended, returns how.
    [[nodiscard]] std::optional<worker_end> read();
    /// Returns the next buffered frame, valid until read().
    [[nodiscard]] std::optional<std::span<const std::byte>> next_frame() { return frames_.next(); }
    /// Appends an event to the current trace and returns the stored event.
    const traced_event& take_event(frame_reader&);
    [[nodiscard]] const trace& present() const { return *traces_.back(); }
    [[nodiscard]] const std::vector<std::unique_ptr<trace>>& incarnations() const {
        return traces_;
    }
    /// Returns the end of the application's output as one line; may be empty.
    [[nodiscard]] std::string last_printed() const;

    std::string address;      ///< empty until it listens
    bool started = false;     ///< its actors run
    std::set<node_id> peers;  ///< connected peers
    std::optional<node_pending> pending;
    std::size_t undone = 0;             ///< orders not yet completed
    std::optional<time_point> stopped;  ///< when the latest incarnation stopped
    nemesis::event_counts ordinals;     ///< at the last stop

   private:
    void forget_process();

    node_id id_;
    config_factory make_;
    std::unique_ptr<shared_log> log_;
    std::unique_ptr<worker> process_;
    frame_buffer frames_;
    std::vector<std::unique_ptr<trace>> traces_;
    std::string output_file_;
    bool stalled_ = false;
};

}  // namespace partita::cli
