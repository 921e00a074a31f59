#include "debugging.hpp"

#include <signal.h>

#include <fstream>
#include <string>

#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/explaining/disks/call_text.hpp>
#include <engine/wording/outcome_text.hpp>

namespace partita::cli {
namespace {

bool is_debugged() {
    std::ifstream status("/proc/self/status");
    for (std::string word; status >> word;) {
        if (word == "TracerPid:") return status >> word && word != "0";
    }
    return false;
}

class stop_at final : public observer {
   public:
    explicit stop_at(std::uint64_t event) : event_(event) {}
    event_id record(const trace_event&) override {
        if (++count_ == event_) ::raise(SIGTRAP);
        return event_id{count_};
    }

   private:
    std::uint64_t event_;
    std::uint64_t count_ = 0;
};

}  // namespace

void declare(declaration& parser, debug_options& options) {
    parser.toggle("--here", "Run once in this process without a watchdog, for debugging",
                  options.here);
    parser.number({"--until", "EVENT",
                   "Like --here, and break at this row of the table; without a debugger, end the "
                   "table there"},
                  {1, UINT64_MAX}, options.until);
    parser.toggle("--trace", "Print the trace as a table with one column per node", options.trace);
    declare_all_events(parser, options.all);
    parser.toggle("--no-color", "Disable colours", options.no_color);
}

outcome run_here(const application& application, const schedule& schedule,
                 const debug_options& options) {
    const bool stops = options.until && is_debugged();
    stop_at stop(stops ? *options.until : 0);
    outcome result = run(application, schedule, {.listener = stops ? &stop : nullptr});
    if (options.until && *options.until > result.trace.size()) {
        throw failure("--until " + std::to_string(*options.until) + ": the trial has " +
                      std::to_string(result.trace.size()) + " events");
    }
    return result;
}

std::string table_if_wanted(const application& app, const schedule& input, const outcome& result,
                            const debug_options& options, const disk_events* disks) {
    if (!options.trace && !options.all && !options.until) return "";
    table_options table = table_for_output(options.no_color);
    table.all = options.all;
    if (disks != nullptr) table = disks->with_details(table);
    if (options.until && !is_debugged()) {
        table.last = *options.until;
        complain("no debugger is attached: the table ends at event " + std::to_string(table.last));
    }
    return table_of(app, input, result, table);
}

}  // namespace partita::cli
