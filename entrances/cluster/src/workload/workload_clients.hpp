#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/trials/supervision.hpp>
#include <partita/workloads/review.hpp>

#include "awaited_call.hpp"
#include "cluster_workload.hpp"
#include "operation_texts.hpp"
#include "outage_watch.hpp"
#include "stray_lines.hpp"

namespace partita::detail {

/// The clients of a generated workload, which share a machine. Each carries out its calls in order,
/// one at a time, and notes them as lines of the history. For the rest of a trial they are one
/// client, which exits after finish_commands, and again after start_final_calls.
class workload_clients {
   public:
    /// What the clients need of their process_actor.
    struct machine {
        std::function<job_id()> next_job;
        std::function<void(context&, const word_list& command, const job_options&)> start;
        std::function<void(context&, job_id, std::string_view bytes)> write;
        std::function<void(context&, job_id)> kill;
        std::function<program_status(context&, job_id)> inspect;
        std::function<void(context&, std::string_view line)> print;
    };

    /// The workload and the resources must outlive this.
    workload_clients(const cluster_workload& workload, supervised_resources& resources,
                     machine jobs)
        : workload_(workload), resources_(resources), jobs_(std::move(jobs)) {}

    /// Call at the end of the set-up.
    void start(context&);
    /// Returns false for a message that is not for them.
    [[nodiscard]] bool receive(context&, const envelope&);

    [[nodiscard]] bool owns(job_id job) const { return owners_.contains(job); }
    // These require owns().
    void on_output(context&, job_id, std::string_view line);
    void on_exit(context&, job_id, const program_end&);

   private:
    struct open_call {
        workloads::call request;
        std::uint64_t serial = 0;
        time_point begin{};
        timer_id timer{};
        bool is_command = false;
        job_id job = 0;  ///< the command or the adapter; 0 if a server has the request
        std::string output{};
        bool is_sent = true;
        bool is_alone = true;  ///< no other call has been open since it began
    };
    struct client {
        std::deque<workloads::call> waiting;
        std::deque<awaited_call> awaited;    ///< one for each open or waiting call with `within=`
        std::string last_server;             ///< that has served such a call
        std::optional<time_point> given_up;  ///< the beginning of the last that used all its time
        std::uint64_t updates = 0;           ///< that have ended
        std::optional<open_call> open;
        std::int64_t unknown_outcomes = 0;  ///< each begins a new process of the history
        job_id adapter = 0;                 ///< 0 unless it is running
        bool is_pausing = false;            ///< a timer will begin its next call
        int late_timeouts = 0;              ///< in a row, since the steps have ended
    };
    /// The state of the final calls or of the first read, which the first client makes.
    struct final_phase {
        duration time_max{0};
        time_point since;  ///< the first attempt of this call
        std::uint64_t attempts = 0;
        std::size_t server = 0;
        std::size_t repeats_left = 0;
        bool is_first_read = false;
    };

    void start_all_adapters(context&);
    void add(context&, workloads::call);
    void begin_probe(context&, const start_operation&, std::uint32_t process);
    void continue_watch(context&);
    /// Returns whether the call is the first with its unique values.
    [[nodiscard]] bool claim_values(const workloads::call&);
    void begin_first_read(context&);
    void begin_final_calls(context&, duration time_max);
    void begin_next(context&, client&);
    void hand_over(context&, client&);

    [[nodiscard]] client* caller_of(std::uint64_t serial);
    void fail_job(context&, const std::string& subject, const program_end&);
    void on_timeout(context&, client&);
    void on_reply(context&, client&, std::string_view text);
    /// The error says what was expected. `description` is that of the reply.
    [[nodiscard]] result<void> check_flag(context&, const workloads::call&, const json_value& reply,
                                          const std::string& description);
    void on_adapter_answer(context&);
    /// Requires: the client has an open call.
    void complete(context&, client&, const operation_answer&, bool is_silent_adapter = false);
    /// These two require that too.
    void record_end(context&, client&, const workloads::ended_call&);
    void answer_probe(context&, client&, const workloads::ended_call&);
    void restart_adapter(context&, client&);
    /// Returns the pause before the next call.
    [[nodiscard]] duration continue_final_calls(context&, client&, workloads::call,
                                                const operation_answer&, const history_value&);
    /// Why it is no use to attempt its open call with `within=`; otherwise null.
    [[nodiscard]] const char* obstacle_to_call(const client&, time_point now) const;
    /// Returns the pause after a call with `within=`.
    [[nodiscard]] duration continue_awaited_call(context&, client&, workloads::call, bool is_ok,
                                                 bool was_sent);
    void record_event(context&, const std::string& line) const;
    [[nodiscard]] bool is_busy() const;
    void exit_if_idle(context&);
    [[nodiscard]] std::int64_t process_of(const client&) const;

    const cluster_workload& workload_;
    supervised_resources& resources_;
    outage_watch watch_{workload_};
    stray_lines strays_;
    machine jobs_;
    std::map<std::uint32_t, client> clients_;
    std::map<job_id, client*> owners_;      // of all jobs that have not ended; null: abandoned
    std::vector<workloads::call> earlier_;  // all calls of steps
    std::vector<workloads::ended_call> ended_;
    std::set<std::pair<history_value, history_value>> values_;  // unique ones, after their keys
    std::map<std::string, bool> succeeds_silently_;  // by function, of those that return a flag
    std::optional<final_phase> final_;
    std::uint64_t serials_ = 0;
    std::uint64_t last_repeated_value_ = repeated_values_min;
    bool has_adapter_answered_ = false;
    bool has_assumed_success_ = false;
    bool is_probing_ = false;         // the open call comes from start_probe
    bool is_probe_recorded_ = false;  // or from start_recorded_read
    bool is_watching_ = false;
    bool is_watch_awaited_ = false;
    bool is_stopped_ = false;  // by a reply that decides the trial
    bool notes_exit_ = false;  // when all clients are idle
};

}  // namespace partita::detail
