#include <engine/explaining/disks/recorded_trial.hpp>

#include <algorithm>

#include <partita/runtime/detail/node_storage.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/workers/worker.hpp>

namespace partita::engine {
namespace {

class event_counter final : public observer {
   public:
    explicit event_counter(std::uint64_t& count) : count_(count) {}
    event_id record(const trace_event&) override { return event_id{++count_}; }

   private:
    std::uint64_t& count_;
};

/// A kill lets the operation at its site complete. To stop a program before an operation, a
/// schedule also makes it fail. The program never sees that error.
void mark_prevented_calls(file_log& log, const trace& events) {
    for (disk_call& call : log.calls) {
        if (call.fault != call_fault::failed || call.action == file_action::sync) continue;
        for (const traced_event& each : events.events().subspan(call.event)) {
            if (each.kind != event_kind::fault) break;
            if (each.subject == call.node && events.reason(each) == "kill")
                call.fault = call_fault::cut;
        }
    }
}

}  // namespace

bool has_program_disks(const application& app, const trace& log) {
    return detail::system_of(app).wording.is_debugged_remotely &&
           std::ranges::count(log.events(), event_kind::disk, &traced_event::kind) != 0;
}

schedule amended(schedule input, const outcome& result) {
    for (const auto& [name, value] : result.amendments) input.application.parameters[name] = value;
    return input;
}

outcome run_recorded(const application& app, const schedule& input, file_recording& recording,
                     workspace* space) {
    application recorded = app;
    recorded.start = [&](node& here, const settings& config) {
        if (auto* const volume = dynamic_cast<recorded_volume*>(detail::storage_of(here).volume()))
            volume->attach(recording);
        app.start(here, config);
    };
    event_counter counter(recording.events);
    const run_options options{.record_sites = false, .listener = &counter};
    outcome result =
        space != nullptr ? run(recorded, input, options, *space) : run(recorded, input, options);
    mark_prevented_calls(recording.log, result.trace);
    return result;
}

std::optional<file_log> file_log_of(const application& app, const schedule& input,
                                    const outcome& original, const isolation_options& isolation) {
    if (!has_program_disks(app, original.trace)) return std::nullopt;
    const auto record = [&]() -> std::optional<file_log> {
        file_recording recording;
        for (const traced_event& each : original.trace.events()) {
            if (each.kind == event_kind::disk) recording.logged_nodes.insert(each.node);
        }
        const outcome result = run_recorded(app, amended(input, original), recording);
        if (result.trace_hash != original.trace_hash || recording.is_full()) return std::nullopt;
        return std::move(recording.log);
    };
    return call_in_worker<std::optional<file_log>>(record, isolation.watchdog)
        .value_or(std::nullopt);
}

}  // namespace partita::engine
