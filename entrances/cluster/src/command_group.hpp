#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "cluster_actor.hpp"

namespace partita::detail {

/// The clients of one machine that run as jobs: several `client` and `final` lines, or the commands
/// of a template, whose rules it enforces. For the rest of a trial they are one client, which exits
/// when all of them have.
class command_group {
   public:
    /// What the group needs of its process_actor.
    struct machine {
        std::function<job_id()> next_job;
        std::function<void(context&, const word_list& command, const job_options&)> start;
        std::function<void(context&, job_id)> kill;
        /// To another machine; see send_errand().
        std::function<bool(node_id, const machine_errand&)> send;
    };

    /// The host must outlive this.
    command_group(const cluster_host& host, machine jobs) : host_(host), jobs_(std::move(jobs)) {}

    void start_clients(context&);
    void start_final_clients(context&);
    /// Requires: the template has that command.
    void start(context&, const start_command&);
    /// No start() follows.
    void finish(context&);

    [[nodiscard]] bool owns(job_id job) const {
        return running_.contains(job) || left_.contains(job);
    }
    /// The oldest job that is running on this machine, or 0.
    [[nodiscard]] job_id oldest() const;
    /// Asks the machine of a command what it waits for. Returns false if no other has one.
    bool inspect_other_machine(context&);
    /// Requires: owns().
    void on_exit(context&, job_id, const program_end&);
    /// The answer of another machine.
    void on_errand(context&, const machine_errand&);

   private:
    struct launch {
        word_list command;
        std::string name;
        const template_command* rules = nullptr;  ///< null outside a template
        std::uint64_t seed = 0;
        bool is_killed = false;
    };

    /// Commands on other machines get numbers from here on, which no job has.
    static constexpr job_id first_remote_number = job_id{1} << 31;

    void launch_command(context&, const launch&);
    void start_all(context&, const std::vector<word_list>& commands);
    [[nodiscard]] bool may_start(const launch&) const;
    /// Starts what may start, and notes the exit once nothing is left.
    void advance(context&);

    const cluster_host& host_;
    machine jobs_;
    std::deque<launch> waiting_;
    std::map<job_id, launch> running_;
    std::set<job_id> left_;       // have ended, but their children may print
    std::optional<launch> last_;  // the `eventually_` or `finally_` command that a step selected
    job_id next_remote_number_ = first_remote_number;
    bool has_had_driver_ = false;
    bool has_had_singleton_ = false;
    bool notes_exit_ = false;  // when nothing waits or runs
    bool is_advancing_ = false;
};

/// Runs the commands that the command_group of another machine starts on this one.
class command_runner {
   public:
    explicit command_runner(command_group::machine jobs) : jobs_(std::move(jobs)) {}

    /// Requires: its action is `run` or `kill`.
    void on_errand(context&, const machine_errand&);
    [[nodiscard]] bool owns(job_id job) const {
        return running_.contains(job) || left_.contains(job);
    }
    /// The oldest job that is running, or 0.
    [[nodiscard]] job_id oldest() const { return running_.empty() ? 0 : running_.begin()->first; }
    /// Requires: owns().
    void on_exit(context&, job_id, const program_end&);

   private:
    command_group::machine jobs_;
    std::map<job_id, machine_errand> running_;  // its action is `kill` once it has been killed
    std::set<job_id> left_;                     // have ended, but their children may print
};

}  // namespace partita::detail
