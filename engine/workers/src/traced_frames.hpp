#pragma once

#include <cstdint>
#include <functional>

#include <partita/workers/event_log.hpp>
#include <partita/workers/isolation.hpp>
#include <partita/workers/worker.hpp>

/// How a worker sends a trial with its full trace: each event, and then the rest of the outcome.
namespace partita::engine {

/// Describes the last handler: ` while n2 handled commit{id: 1} from n1 (event 12)`.
[[nodiscard]] std::string handled_last(const trace&, const name_map& hosts);

/// In the worker. `trial` must pass all events to its argument.
void send_traced(const std::function<outcome(observer*)>& trial, shared_log&, const pipe_end&,
                 heartbeat&);

/// In the parent: adds the frame to the outcome. Returns true for the last one.
[[nodiscard]] bool take_traced(frame_reader, const schedule&, outcome&);

/// In the parent, after the worker has ended too early: adds the events that it had not sent.
void take_unsent(const shared_log&, const schedule&, outcome&);

/// Gives such an outcome its verdict. `source` is the source_line() of the crash, or empty. May run
/// further trials.
void judge_lost_trial(const application&, const schedule&, const isolation_options&,
                      const worker_end&, const std::string& source, outcome&);

}  // namespace partita::engine
