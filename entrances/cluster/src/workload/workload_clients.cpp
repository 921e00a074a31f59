#include "workload_clients.hpp"

#include <algorithm>
#include <utility>

#include <partita/schedules/excuses.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>

#include "adapter_server.hpp"
#include "cluster_actor.hpp"
#include "disk_errors.hpp"
#include "noted_failures.hpp"
#include "operations/operator_state.hpp"
#include "request_watch.hpp"
#include "side_modes.hpp"

namespace partita::detail {
namespace {

/// After the steps, a client gives up its backlog rather than wait for each call of it.
constexpr int late_timeouts_max = 3;
// The pause between the attempts of a final call doubles, because each may start a program.
constexpr std::chrono::milliseconds final_pause_min{250};
constexpr std::uint64_t final_pause_doublings_max = 7;
constexpr std::uint64_t refused_rounds_max = 4;
constexpr std::chrono::seconds watch_period{1};

struct operation_timeout {
    std::uint64_t serial = 0;
};
PARTITA_MESSAGE(operation_timeout, serial)
struct next_operation {
    std::uint32_t client = 0;
};
PARTITA_MESSAGE(next_operation, client)
struct watch_timeout {};
PARTITA_MESSAGE(watch_timeout)

operation_answer error_answer(std::string reason, response_kind outcome = response_kind::unknown) {
    return {.outcome = outcome, .reason = std::move(reason)};
}

}  // namespace

void workload_clients::start(context& self) {
    resources_.has_open_calls = [this] { return is_busy(); };
    is_watching_ = workload_.outage_max.has_value();
    if (is_watching_) self.send_after(watch_period, watch_timeout{});
}

bool workload_clients::receive(context& self, const envelope& message) {
    const message_type& type = *message.type;
    if (type == message_type_of<start_operation>) {
        add(self, call_for(workload_, content_of<start_operation>(message)));
    } else if (type == message_type_of<start_in_process>) {
        const auto content = content_of<start_in_process>(message);
        workloads::call request = call_for(workload_, content.call);
        request.process = content.process;
        add(self, std::move(request));
    } else if (type == message_type_of<start_awaited_call>) {
        const auto content = content_of<start_awaited_call>(message);
        workloads::call request = call_for(workload_, content.call);
        request.process = content.process;
        request.within = content.within;
        clients_[request.client].awaited.push_back(
            {message.source, self.now(), self.now() + content.within});
        add(self, std::move(request));
        if (is_stopped_) self.send(message.source, call_over{});
    } else if (type == message_type_of<start_ageing_call>) {
        const start_operation call = content_of<start_ageing_call>(message).call;
        resources_.has_open_calls = [this] { return is_busy(); };
        self.note(watch_call{call});
        add(self, call_for(workload_, call));
    } else if (type == message_type_of<start_adapters>) {
        start_all_adapters(self);
    } else if (type == message_type_of<start_probe>) {
        begin_probe(self, content_of<start_probe>(message).call, 1);
    } else if (type == message_type_of<start_recorded_read>) {
        const start_operation read = content_of<start_recorded_read>(message).call;
        self.note(watch_call{read});
        is_probe_recorded_ = true;
        // No session links it to another call, which may have reached another replica.
        ++clients_[outage_watch::client].unknown_outcomes;
        begin_probe(self, read, 1);
    } else if (type == message_type_of<probe_process>) {
        const auto content = content_of<probe_process>(message);
        begin_probe(self, content.call, content.process);
    } else if (type == message_type_of<watch_timeout>) {
        continue_watch(self);
    } else if (type == message_type_of<await_watch>) {
        is_watch_awaited_ = true;
    } else if (type == message_type_of<next_operation>) {
        client& caller = clients_.at(content_of<next_operation>(message).client);
        caller.is_pausing = false;
        begin_next(self, caller);
    } else if (type == message_type_of<operation_timeout>) {
        if (client* const caller = caller_of(content_of<operation_timeout>(message).serial))
            on_timeout(self, *caller);
    } else if (type == message_type_of<op_reply>) {
        const auto reply = content_of<op_reply>(message);
        resources_.last_answerer = message.source.node;
        on_adapter_answer(self);  // even a late one shows that it flushes its output
        if (client* const caller = caller_of(reply.serial)) on_reply(self, *caller, reply.text);
    } else if (type == message_type_of<op_error>) {
        const auto error = content_of<op_error>(message);
        const auto outcome = error.has_begun ? response_kind::unknown : response_kind::fail;
        if (client* const caller = caller_of(error.serial))
            complete(self, *caller, error_answer(error.reason, outcome));
    } else if (type == message_type_of<finish_commands>) {
        notes_exit_ = true;
        is_watching_ = false;
    } else if (type == message_type_of<start_first_read>) {
        begin_first_read(self);
    } else if (type == message_type_of<end_adapter>) {
        restart_adapter(self, clients_[1]);
    } else if (type == message_type_of<start_final_calls>) {
        begin_final_calls(self, content_of<start_final_calls>(message).time_max);
    } else {
        return false;
    }
    exit_if_idle(self);
    return true;
}

void workload_clients::start_all_adapters(context& self) {
    for (std::uint32_t number = 1; number <= workloads::clients_of_bursts(workload_.repertoire);
         ++number) {
        client& caller = clients_[number];
        if (caller.adapter != 0) continue;
        caller.adapter = owners_.emplace(jobs_.next_job(), &caller).first->first;
        jobs_.start(self, workload_.adapter, {});
    }
}

// ---- beginning calls ----

void workload_clients::add(context& self, workloads::call request) {
    earlier_.push_back(std::move(request));
    if (!claim_values(earlier_.back())) {
        self.note(adapter_mistake{"'op " + call_text(earlier_.back()) +
                                  "': expected a value that no earlier operation has, so that the "
                                  "check can tell them apart"});
        is_stopped_ = true;
    }
    client& caller = clients_[earlier_.back().client];
    caller.waiting.push_back(earlier_.back());
    begin_next(self, caller);
}

void workload_clients::begin_probe(context& self, const start_operation& message,
                                   std::uint32_t process) {
    workloads::call request = call_for(workload_, message);
    request.process = process;
    is_probing_ = true;
    client& caller = clients_[request.client];
    caller.waiting.push_back(std::move(request));
    begin_next(self, caller);
}

void workload_clients::continue_watch(context& self) {
    if (!is_watching_ || resources_.work_before_examination) return;
    const current_faults faults = resources_.faults();
    const auto is_idle = [this](std::uint32_t number) {
        return !clients_[number].open && clients_[number].waiting.empty();
    };
    if ((is_stopped_ || watch_.knows_enough(faults)) && std::exchange(is_watch_awaited_, false))
        self.note(watch_end{});
    if (!is_stopped_ && watch_.is_call_due(faults, self.now()) && is_idle(outage_watch::client)) {
        for (workloads::call& each : watch_.next_calls()) {
            if (each.client != outage_watch::client && !is_idle(each.client)) continue;
            self.note(watch_call{message_for(each)});
            add(self, std::move(each));
        }
    }
    self.send_after(watch_period, watch_timeout{});
}

bool workload_clients::claim_values(const workloads::call& request) {
    const auto number_at = [&](std::size_t index) {
        return history_value{parse_number<std::int64_t>(request.arguments.at(index)).value()};
    };
    // A value that has a key follows it.
    return std::ranges::all_of(workloads::unique_arguments(request), [&](std::size_t it) {
        return values_.emplace(it == 0 ? history_value{} : number_at(it - 1), number_at(it)).second;
    });
}

void workload_clients::begin_first_read(context& self) {
    const workloads::workload& row = workload_.row();
    final_ = {.time_max = setup_time_max, .since = self.now(), .is_first_read = true};
    notes_exit_ = true;
    client& caller = clients_[1];
    caller.waiting.push_back({&row.at(row.first_read)});
    begin_next(self, caller);
}

void workload_clients::begin_final_calls(context& self, duration time_max) {
    const workloads::workload& row = workload_.row();
    resources_.served.clear();
    // A queue that returns more elements than it was given has failed its check, unless it may
    // repeat them.
    const std::size_t copies_max = row.consistency == "at-least-once" ? 8 : 1;
    final_ = {.time_max = time_max,
              .since = self.now(),
              .repeats_left = row.repeats_until_empty ? copies_max * earlier_.size() : 0};
    notes_exit_ = true;
    client& caller = clients_[1];
    for (workloads::call& each : row.final_calls(row, earlier_))
        caller.waiting.push_back(std::move(each));
    begin_next(self, caller);
}

void workload_clients::begin_next(context& self, client& caller) {
    if (is_stopped_) caller.waiting.clear();
    if (caller.open || caller.is_pausing || caller.waiting.empty()) return;
    workloads::call request = std::move(caller.waiting.front());
    caller.waiting.pop_front();
    if (final_) request.server = workload_.servers[final_->server].name;
    if (request.within != duration{0}) {
        request.server = healthy_server(
            workload_.servers, request.server.empty() ? caller.last_server : request.server,
            caller.awaited.front().errors > 1, resources_.faults());
    }
    request.server = present_server(workload_.servers, request.server, resources_.absent).name;
    const std::uint64_t serial = ++serials_;
    const bool is_command = workload_.commands.contains(request.operation->function);
    caller.open = {.request = std::move(request),
                   .serial = serial,
                   .begin = self.now(),
                   .timer = self.send_after(workload_.timeout, operation_timeout{serial}),
                   .is_command = is_command};
    for (auto& [number, each] : clients_) {
        if (each.open && &each != &caller) each.open->is_alone = caller.open->is_alone = false;
    }
    if (!is_probing_ || is_probe_recorded_)
        record_event(self, workloads::invocation_line(caller.open->request, process_of(caller)));
    const char* const obstacle = obstacle_to_call(caller, self.now());
    if (obstacle == nullptr) return hand_over(self, caller);
    caller.open->is_sent = false;
    complete(
        self, caller,
        error_answer(std::string("it was not sent, because ") + obstacle, response_kind::fail));
}

const char* workload_clients::obstacle_to_call(const client& caller, time_point now) const {
    if (caller.open->request.within == duration{0}) return nullptr;
    if (now >= caller.awaited.front().deadline) return "earlier calls had taken all its time";
    const current_faults faults = resources_.faults();
    if (are_most_out(workload_.servers, faults)) return "most servers were down, halted or cut off";
    if (faults.has_any && caller.given_up >= faults.last_change)
        return "an earlier call had waited in vain during the same faults";
    return nullptr;
}

/// A job may print and exit before its start returns, and so complete the call.
void workload_clients::hand_over(context& self, client& caller) {
    open_call& open = *caller.open;
    const workloads::call& request = open.request;
    const auto send = [&](std::string line) {
        const auto server =
            std::ranges::find(workload_.servers, request.server, &network_host::name);
        const op_request content{open.serial, std::move(line)};
        if (request.process == 1) return self.send(self.peer(server->node), content);
        self.send(self.peer(server->node), process_request{content, request.process});
    };
    const auto new_job = [&] { return owners_.emplace(jobs_.next_job(), &caller).first->first; };
    if (open.is_command) {
        const word_list command =
            command_for(request, workload_.commands.at(request.operation->function));
        if (workload_.place == operation_place::shell) return send(line_for_shell(command));
        open.job = new_job();
        return jobs_.start(self, command, {.input = ""});
    }
    const std::string line = request_for(request);
    if (workload_.place == operation_place::adapter) return send(line);
    const bool is_running = caller.adapter != 0;
    if (!is_running) caller.adapter = new_job();
    const job_id adapter = open.job = caller.adapter;
    if (!is_running) jobs_.start(self, workload_.adapter, {});
    jobs_.write(self, adapter, line + "\n");
}

// ---- ending calls ----

workload_clients::client* workload_clients::caller_of(std::uint64_t serial) {
    for (auto& [number, each] : clients_) {
        if (each.open && each.open->serial == serial) return &each;
    }
    return nullptr;
}

void workload_clients::on_output(context& self, job_id job, std::string_view line) {
    client* const caller = owners_.at(job);
    if (caller == nullptr || line.find_first_not_of(" \t") == line.npos) return;
    if (!caller->open || caller->open->job != job) {
        strays_.add(self, workload_.host.name, line);
        is_stopped_ = true;
    } else if (caller->open->is_command) {
        caller->open->output.append(line).push_back('\n');
    } else {
        on_adapter_answer(self);
        on_reply(self, *caller, line);
    }
}

void workload_clients::on_exit(context& self, job_id job, const program_end& end) {
    client* const caller = owners_.extract(job).mapped();
    if (caller == nullptr) return;
    const bool is_in_call = caller->open && caller->open->job == job;
    if (caller->adapter == job) {
        caller->adapter = 0;
        if (has_crashed(end) || (is_in_call && !resources_.excuses.grant(excuse::adapter_exit)))
            fail_job(self, "the adapter of a client", end);
    } else if (has_crashed(end)) {
        fail_job(self, "the command of a client", end);
    }
    if (!is_in_call) return;
    if (!caller->open->is_command) {
        complete(self, *caller, error_answer("the adapter " + end.description));
    } else if (end.status != 0) {
        complete(self, *caller, error_answer("the command " + end.description));
    } else {
        on_reply(self, *caller, std::exchange(caller->open->output, {}));
    }
}

void workload_clients::fail_job(context& self, const std::string& subject, const program_end& end) {
    self.note(program_exit{true, subject + " " + end.description});
    attach_failure(self, end, workload_.host.name, subject);
}

void workload_clients::on_timeout(context& self, client& caller) {
    const job_id job = caller.open->job;
    const bool is_command = caller.open->is_command;
    resources_.has_timed_out_call = true;
    std::string reason = (is_command ? "the command did not exit" : "the adapter did not answer") +
                         std::string(" within ") + to_text(workload_.timeout);
    if (job != 0) {
        if (!is_command && !resources_.excuses.grant(excuse::adapter_timeout))
            throw bound_reached{"the adapter of a client did not answer in time"};
        // Its late answer would be taken for that of the next call.
        owners_.at(job) = nullptr;
        if (caller.adapter == job) caller.adapter = 0;
        const program_status status = jobs_.inspect(self, job);
        reason += ": " + waits_text(status.threads) + status.last_errors;
        jobs_.kill(self, job);
    }
    const int timeouts = notes_exit_ && !final_ ? caller.late_timeouts + 1 : 0;
    complete(self, caller, error_answer(reason), !is_command);
    caller.late_timeouts = timeouts;
    if (timeouts == late_timeouts_max) caller.waiting.clear();
}

void workload_clients::on_adapter_answer(context& self) {
    if (!std::exchange(has_adapter_answered_, true)) self.note(adapter_answer{});
}

void workload_clients::on_reply(context& self, client& caller, std::string_view text) {
    const open_call& open = *caller.open;
    const workloads::call& request = open.request;
    const std::string reply_text =
        (open.is_command ? "the command of `" + call_text(request) + "` exited with 0 and printed "
                         : "the adapter answered `" + call_text(request) + "` with ") +
        (text.empty() ? "nothing" : quoted_output(text));
    const bool is_flag = request.operation->reply == workloads::reply_form::flag;
    const result<operation_answer> answer = open.is_command
                                                ? operation_answer{.value = value_of_output(text)}
                                                : parse_answer(request, text);
    if (answer && answer->outcome != response_kind::ok) return complete(self, caller, *answer);
    const result<void> status = answer.and_then([&](const operation_answer& it) {
        if (is_flag) return check_flag(self, request, it.value, reply_text);
        return check_result(workload_.row(), request, workloads::result_of(request, it.value));
    });
    if (status) return complete(self, caller, *answer);
    const std::string description = reply_text + ": " + status.error().message;
    // After a fault, an answer that cannot be read shows a damaged store. Flags that contradict
    // each other show only that they are ambiguous.
    if (!answer || !is_flag) {
        self.note(unexpected_result{description});
    } else {
        self.note(adapter_mistake{description});
    }
    is_stopped_ = true;
    complete(self, caller, error_answer(description));
}

/// Many tools print nothing when they refuse, and exit with 0 all the same.
result<void> workload_clients::check_flag(context& self, const workloads::call& request,
                                          const json_value& reply, const std::string& description) {
    if (workloads::result_of(request, reply) == history_value{false}) return {};
    const workloads::flag_wording wording = workloads::wording_of(reply);
    const bool is_silent = wording == workloads::flag_wording::nothing;
    const std::string& function = request.operation->function;
    if (succeeds_silently_.emplace(function, is_silent).first->second != is_silent) {
        return fail(error_code::bad_input, "an earlier `" + function + "` had " +
                                               (is_silent ? "a" : "no") +
                                               " result, and both would count as a success; "
                                               "expected `false` or 0 for a refusal");
    }
    if (wording != workloads::flag_wording::exact && !std::exchange(has_assumed_success_, true))
        self.note(assumed_success{description});
    return {};
}

void workload_clients::complete(context& self, client& caller, const operation_answer& answer,
                                bool is_silent_adapter) {
    const workloads::call& request = caller.open->request;
    response_kind outcome = answer.outcome;
    if (outcome == response_kind::unknown && !workloads::is_update(request))
        outcome = response_kind::fail;
    if (outcome == response_kind::unknown && final_ && !is_probing_ &&
        workload_.row().repeats_until_empty && !resources_.excuses.grant(excuse::unknown_removal))
        outcome = response_kind::fail;
    const workloads::ended_call result{.request = request,
                                       .outcome = outcome,
                                       .value = workloads::result_of(request, answer.value),
                                       .wording = workloads::wording_of(answer.value),
                                       .was_alone = caller.open->is_alone,
                                       .error = answer.reason};
    if (outcome == response_kind::ok) {
        ++resources_.successes;
        resources_.served.emplace(request.operation->function, request.server);
    }
    if (std::exchange(is_probing_, false)) {
        if (is_probe_recorded_)
            record_event(
                self, workloads::response_line(request, process_of(caller), outcome, result.value));
        is_probe_recorded_ = false;
        answer_probe(self, caller, result);
    } else {
        record_end(self, caller, result);
    }
    if (outcome != response_kind::ok) {
        self.note(
            operation_error{"`" + call_text(request) + "`: " + answer.reason, is_silent_adapter});
    }
    self.cancel(caller.open->timer);
    const bool was_sent = caller.open->is_sent;
    const workloads::call ended = std::exchange(caller.open, std::nullopt)->request;
    caller.late_timeouts = 0;
    // Even a pause of 0 lets an adapter finish first, in case it exits or prints a second line.
    caller.is_pausing = true;
    duration pause{0};
    if (ended.within != duration{0}) {
        pause = continue_awaited_call(self, caller, ended, outcome == response_kind::ok, was_sent);
    } else if (final_) {
        pause = continue_final_calls(self, caller, ended, answer, result.value);
    }
    self.send_after(pause, next_operation{ended.client});
}

void workload_clients::record_end(context& self, client& caller,
                                  const workloads::ended_call& result) {
    const workloads::call& request = result.request;
    const bool is_ok = result.outcome == response_kind::ok;
    record_event(
        self, workloads::response_line(request, process_of(caller), result.outcome, result.value));
    if (result.outcome == response_kind::unknown) ++caller.unknown_outcomes;
    if (is_ok && workloads::is_update(request)) {
        resources_.has_acknowledged = true;
        if (resources_.requests) resources_.requests->on_acknowledgement(self.node());
    }
    if (workloads::is_update(request)) ++caller.updates;
    ended_.push_back(result);
    if (final_ || resources_.work_before_examination || !caller.open->is_sent) return;
    const auto outage = watch_.count({request, caller.open->begin, self.now(),
                                      is_ok ? std::nullopt : std::optional(result.error)},
                                     resources_.faults());
    resources_.longest_outage = watch_.longest();
    if (outage) self.note(long_outage{*outage});
}

void workload_clients::answer_probe(context& self, client& caller,
                                    const workloads::ended_call& result) {
    const bool is_ok = result.outcome == response_kind::ok;
    self.note(probe_answer{
        .lines = workloads::invocation_line(result.request, 0) + "\n" +
                 workloads::response_line(result.request, 0, result.outcome, result.value) + "\n",
        .reason = is_ok ? "" : result.error});
    if (!is_ok) restart_adapter(self, caller);
}

/// It may keep a connection that a fault has broken.
void workload_clients::restart_adapter(context& self, client& caller) {
    if (caller.adapter == 0 || !resources_.excuses.grant(excuse::adapter_restart)) return;
    const job_id adapter = std::exchange(caller.adapter, 0);
    owners_.at(adapter) = nullptr;
    jobs_.kill(self, adapter);
}

duration workload_clients::continue_final_calls(context& self, client& caller,
                                                workloads::call request,
                                                const operation_answer& answer,
                                                const history_value& value) {
    final_phase& phase = *final_;
    if (answer.outcome == response_kind::ok) {
        phase.since = self.now();
        phase.attempts = 0;
        if (caller.waiting.empty() && !value.nothing() && phase.repeats_left > 0) {
            --phase.repeats_left;
            caller.waiting.push_back(std::move(request));
        }
        return duration{0};
    }
    const duration time_left = later(phase.since, phase.time_max) - self.now();
    const std::uint64_t round = phase.attempts++ / workload_.servers.size();
    // A working store may refuse such a call each time, and an exit code does not tell that from
    // an error.
    const bool may_be_refusal = request.operation->may_be_refused();
    if (is_stopped_ ||
        (may_be_refusal && (round == refused_rounds_max || time_left <= duration{0}) &&
         resources_.excuses.grant(excuse::final_refusal, "`" + request.operation->function + "`")))
        return duration{0};
    if (time_left <= duration{0}) {
        if (phase.is_first_read) {
            self.note(job_failure{"the first `" + call_text(request) + "` did not succeed in " +
                                  counted(phase.attempts, "attempt") + "; in the last, " +
                                  answer.reason});
        } else {
            self.note(final_call_failure{call_text(request), phase.attempts, answer.reason});
        }
        caller.waiting.clear();
        return duration{0};
    }
    restart_adapter(self, caller);
    phase.server = (phase.server + 1) % workload_.servers.size();
    caller.waiting.push_front(std::move(request));
    return std::min<duration>(final_pause_min * (1 << std::min(round, final_pause_doublings_max)),
                              time_left);
}

duration workload_clients::continue_awaited_call(context& self, client& caller,
                                                 workloads::call request, bool is_ok,
                                                 bool was_sent) {
    awaited_call& own = caller.awaited.front();
    if (is_ok) caller.last_server = request.server;
    const bool is_over =
        is_ok || is_stopped_ || are_most_out(workload_.servers, resources_.faults()) || !was_sent;
    const std::optional<duration> pause =
        is_over ? std::nullopt : own.pause_after_error(self.now());
    if (!is_over && !pause) caller.given_up = own.begin;
    if (!pause) {
        if (self.now() < own.deadline) self.send(own.step, call_over{});
        caller.awaited.pop_front();
        return duration{0};
    }
    // The last attempt may still take effect, and the check must tell the two apart.
    do {
        for (const std::size_t index : workloads::unique_arguments(request))
            request.arguments[index] = std::to_string(++last_repeated_value_);
    } while (!claim_values(request));
    self.note(watch_call{message_for(request)});
    if (workloads::is_update(request)) self.note(repeated_update{request.client, caller.updates});
    earlier_.push_back(request);
    caller.waiting.push_front(std::move(request));
    return *pause;
}

/// The line also appears wherever that of a written client would, such as in `partita logs`.
void workload_clients::record_event(context& self, const std::string& line) const {
    jobs_.print(self, line);
    self.note(history_line{line});
}

bool workload_clients::is_busy() const {
    return std::ranges::any_of(
        clients_, [](const auto& it) { return it.second.open || it.second.is_pausing; });
}

void workload_clients::exit_if_idle(context& self) {
    if (!notes_exit_ || is_busy()) return;
    notes_exit_ = false;
    const std::optional<final_phase> phase = std::exchange(final_, std::nullopt);
    if (phase && phase->is_first_read) return self.note(setup_done{});
    if (const auto objection = phase ? workloads::review(workload_.row(), ended_,
                                                         workload_.has_other_clients &&
                                                             !omits_written_clients(resources_))
                                     : std::nullopt)
        self.note(workload_objection{objection->text, objection->violation_kind});
    self.note(program_exit{false, workload_.host.name + " has ended all its operations"});
}

/// Requires: it has an open call.
std::int64_t workload_clients::process_of(const client& caller) const {
    if (is_probe_recorded_)
        return workload_.process_of(outage_watch::client,
                                    clients_.at(outage_watch::client).unknown_outcomes);
    return workload_.process_of(caller.open->request.client, caller.unknown_outcomes);
}

}  // namespace partita::detail
