#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <partita/faults/nemesis.hpp>
#include <partita/trials/venue.hpp>

#include <cli/real_cluster/cluster_directory.hpp>
#include <cli/real_cluster/cluster_member.hpp>

namespace partita::cli {

/// Runs the nodes of an application as local processes connected over TCP. A crash kills the
/// process, a pause stops it, and a nemesis in each process injects the other faults. All waits are
/// bounded. The destructor ends all processes.
class cluster_venue final : public venue, private node_control_port, private observer {
   public:
    /// `timeout` is the watchdog of a process that must answer or complete an order. Requires:
    /// check_schedule passed. The application and the schedule must outlive this object.
    cluster_venue(const application&, const schedule&, duration timeout);
    ~cluster_venue() override;

    /// Starts all nodes and waits until they are connected. Throws failure.
    void start();

    void wait(duration) override;
    result<void> inject(const read_fault&) override;
    std::size_t begin(const command_definition&, const command&, node_id) override;
    std::optional<operation> finish(std::size_t handle) override;
    bool is_finished(std::size_t handle) override;
    void settle() override;
    bool quiescent() override { return quiescent_; }
    std::optional<trial_end> end() override { return end_; }
    /// Ends the nodes.
    const partita::trace& trace() override;

    /// The end time of the trial. Later events are not in the trace.
    [[nodiscard]] time_point over() const { return end_time_.value_or(now()); }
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
        node_id host;
        std::uint64_t incarnation = 0;
        operation record{};
        [[nodiscard]] bool responded() const { return record.responded_position != 0; }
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

    [[nodiscard]] nemesis_environment environment();
    [[nodiscard]] cluster_member& member(node_id);
    void record(event_kind, time_point, node_id, std::string_view text = {});
    void fail(node_id, std::string kind, const std::string& explanation);
    void stop_all();

    /// Handles reports until `done`, the timeout or the end of the trial. Returns true for `done`.
    bool run_until(duration timeout, const std::function<bool()>& done);
    void run_for(duration);
    void read_reports(int wait_ms);
    void handle_frames(cluster_member&);
    void handle_report(cluster_member&, frame_reader);
    void on_event(cluster_member&, frame_reader&);
    void on_open(cluster_member&, std::string address);
    void on_start(cluster_member&);
    void on_site(cluster_member&, std::uint32_t deviation);
    void on_exit(cluster_member&, const worker_end&);
    void send_go(const cluster_member&);

    [[nodiscard]] bool all_done() const;
    [[nodiscard]] bool is_overlay_connected() const;
    [[nodiscard]] bool all_connected() const;
    void await_done();
    void await_connected();
    /// Waits until no node owes an answer. Returns false if the trial has ended instead.
    bool await_answers(const std::function<bool(const cluster_member&)>& owes_answer);
    void end_without_verdict(node_id, const worker_end&);
    void broadcast(const fault_step&);
    result<void> inject_custom(const read_fault&);

    void begin_step() { step_times_.push_back(now()); }
    [[nodiscard]] bool has_lost_node(const client&);
    void respond(client&, time_point, response);
    [[nodiscard]] std::vector<node_pending> poll_nodes();
    /// Whether no event is pending.
    [[nodiscard]] bool is_quiet();
    /// If no event is pending, releases a message or restarts a node that waits for that. Returns
    /// true if there is none either.
    [[nodiscard]] bool reaches_quiescence();
    /// Releases one held message. Returns false if there is none.
    bool release_one();

    const application& application_;
    duration timeout_;
    temporary_directory directory_;
    partita::settings settings_;
    std::vector<node_id> nodes_;
    action_table actions_;
    decision_set decisions_;
    std::vector<bool> met_;     // sites that the nodes reached
    scripted_chooser choices_;  // for sites between events, which the parent reaches
    time_point start_time_;     // on the steady clock
    std::optional<time_point> end_time_;
    std::vector<cluster_member> members_;
    nemesis nemesis_;  // injects faults that affect whole nodes
    partita::trace parent_trace_;
    const cluster_member* at_site_ = nullptr;  // the node whose site is being handled
    std::multimap<time_point, std::function<void()>> timers_;  // of the nemesis
    bool running_ = false;                                     // all nodes have started
    std::vector<client> clients_;
    std::uint64_t position_ = 0;  // of the last invocation or response
    result<void> order_status_;   // of the last order
    std::vector<time_point> step_times_;
    std::vector<node_pending> last_poll_;
    std::size_t equal_polls_ = 0;
    bool released_ = false;   // the last `release` found a message
    bool restarted_ = false;  // a node restarted since the last command began
    bool quiescent_ = false;
    bool stopped_ = false;
    std::optional<trial_end> end_;
    std::optional<std::string> start_error_;  // for example, no socket was available
    partita::trace merged_;
};

}  // namespace partita::cli
