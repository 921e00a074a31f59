#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <partita/faults/nemesis.hpp>
#include <partita/trials/venue.hpp>

#include <cli/cluster/cluster_directory.hpp>
#include <cli/cluster/cluster_member.hpp>

namespace partita::cli {

/// Runs the nodes of an application as local processes connected over TCP. A crash kills the
/// process, a pause stops it, and a nemesis in each process injects the other faults. All waits are
/// bounded. The destructor ends all processes.
class cluster_venue final : public venue, private node_control_port, private observer {
   public:
    /// `timeout` is the time a process may take to start, answer or complete an order. Requires:
    /// check_schedule passed. The application and the schedule must outlive this object.
    cluster_venue(const application&, const schedule&, duration timeout);
    ~cluster_venue() override;

    /// Starts all nodes and waits until they are connected. Throws failure.
    void start();

    void wait(duration) override;
    result<void> inject(const read_fault&) override;
    std::size_t begin(const command_definition&, const command&, node_id) override;
    std::optional<operation> finish(std::size_t begun) override;
    bool is_finished(std::size_t begun) override;
    void settle() override;
    bool quiescent() override { return quiescent_; }
    std::optional<trial_end> end() override { return end_; }
    /// Ends the nodes.
    const partita::trace& trace() override;

    /// The end time of the trial. Later events are not in the trace.
    [[nodiscard]] time_point over() const { return over_.value_or(now()); }
    /// The start time of each step, followed by the start of settling.
    [[nodiscard]] const std::vector<time_point>& step_times() const { return step_times_; }
    /// For each deviation of the schedule, whether its site was met.
    [[nodiscard]] std::vector<bool> met() const;
    [[nodiscard]] const std::vector<node_id>& all() const { return nodes_; }
    /// The total number of incarnations.
    [[nodiscard]] std::size_t incarnations() const;

   private:
    /// A command that was started on one incarnation of a node.
    struct client {
        node_id where;
        std::uint64_t incarnation = 0;
        operation done{};
        [[nodiscard]] bool responded() const { return done.responded_position != 0; }
    };
    /// Time since all nodes started, as in the trace; 0 before that.
    [[nodiscard]] time_point now() const;
    void crash(node_id) override;
    void restart(node_id) override;
    void pause(node_id) override;
    void resume(node_id) override;
    std::vector<node_id> nodes() const override { return nodes_; }
    bool is_up(node_id) const override;
    event_id record(const trace_event&) override;

    [[nodiscard]] incarnation_config config_for(node_id, std::uint64_t incarnation, time_point,
                                                shared_log&) const;
    [[nodiscard]] nemesis_environment environment();
    result<void> inject_custom(const read_fault&);
    [[nodiscard]] cluster_member& member(node_id);
    void send_to_all(const payload& frame);
    void after(duration, std::function<void()>);
    void take_due();
    /// Handles input until `done`, the timeout or the end of the trial. Returns true for `done`.
    bool pump(duration most, const std::function<bool()>& done);
    void pump_once(int wait_ms);
    void read(cluster_member&);
    void take_frames(cluster_member&);
    void take(cluster_member&, frame_reader&);
    void take_event(cluster_member&, frame_reader&);
    void opened(cluster_member&, std::string address);
    void met_site(cluster_member&, std::uint32_t index);
    void ended(cluster_member&, const worker_end&);
    void started(cluster_member&);
    void send_go(cluster_member&);
    [[nodiscard]] bool all_done() const;
    [[nodiscard]] bool is_overlay_connected() const;
    [[nodiscard]] bool all_connected() const;
    void await_done();
    void await_connected();
    void broadcast(const fault_step&);
    void print_outputs() const;
    void fail(node_id, std::string kind, std::string explanation);
    void begin_step() { step_times_.push_back(now()); }
    [[nodiscard]] std::vector<node_pending> poll_nodes();
    /// Whether no event is pending and no node restarts on quiescence.
    [[nodiscard]] bool idle_now();
    [[nodiscard]] bool is_quiet();
    /// Releases one held message. Returns false if there is none.
    [[nodiscard]] bool release_one();
    [[nodiscard]] bool has_lost_node(const client&);
    void respond(client&, time_point, response);
    void stop_all();

    const application& application_;
    duration timeout_;
    temporary_directory directory_;
    partita::settings settings_;
    std::vector<node_id> nodes_;
    action_table actions_;
    decision_set decisions_;
    std::vector<bool> met_;     // sites that the nodes reached
    scripted_chooser choices_;  // for sites between events, which the parent reaches
    time_point begin_;          // on the steady clock
    std::optional<time_point> over_;
    std::vector<std::unique_ptr<cluster_member>> members_;
    nemesis nemesis_;                          // injects faults that affect whole nodes
    partita::trace own_;                       // the parent's events
    const cluster_member* at_site_ = nullptr;  // the node whose site is being handled
    struct timed {
        time_point at;
        std::function<void()> action;
    };
    std::vector<timed> timed_;
    bool running_ = false;  // all nodes have started
    std::vector<client> clients_;
    std::uint64_t position_ = 0;  // of the last invocation or response
    result<void> done_;           // result of the last order
    std::vector<time_point> step_times_;
    std::vector<node_pending> last_poll_;
    std::size_t equal_polls_ = 0;
    bool released_ = false;
    bool restarted_ = false;  // a node restarted since the last command began
    bool quiescent_ = false;
    bool stopped_ = false;
    std::optional<trial_end> end_;
    std::optional<std::string> cannot_start_;  // for example, no socket was available
    partita::trace merged_;
};

}  // namespace partita::cli
