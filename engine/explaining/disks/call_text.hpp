#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <engine/wording/json_report.hpp>
#include <partita/runtime/file_log.hpp>
#include <partita/sim/trace.hpp>
#include <partita/sim/trace_table.hpp>
#include <partita/text/masks.hpp>

/// The calls of a file_log in words and in JSON. All texts but those of JSON are legible().
namespace partita::engine {

/// A program has chosen the name, so it may have a secret.
[[nodiscard]] std::string path_text(std::string_view path);

/// `overwrites 512 durable bytes of db at offset 4096`.
[[nodiscard]] std::string action_text(const disk_call&);
/// `pwrite64 in save (shop.c:12), called by sell, main`, with at most `frames_max` functions.
[[nodiscard]] std::string caller_text(const file_log&, const disk_call&, std::size_t frames_max);
/// ` in save (shop.c:12)`; empty if that is unknown.
[[nodiscard]] std::string function_text(const file_log&, const disk_call&);
/// What a fault has done to the call: `fails with EIO`. Empty without one.
[[nodiscard]] std::string fault_text(const disk_call&);
/// `512 bytes at offset 4096 and 1,024 bytes at offset 8192`. Names only the first few.
[[nodiscard]] std::string ranges_text(const std::vector<file_range>&);

struct disk_call_report {
    const disk_call& call;
    const file_log& log;
    std::string path = masked_output(call.path);
    std::optional<std::string> new_path =
        only_if(!call.new_path.empty(), masked_output(call.new_path));
    bool has_range = !call.changes_name() && call.action != file_action::sync &&
                     call.action != file_action::look_up && call.action != file_action::list;
    std::optional<std::uint64_t> offset = only_if(has_range, call.range.begin);
    std::optional<std::uint64_t> length = only_if(has_range, call.range.size());
    std::optional<std::uint64_t> durable_bytes =
        only_if(call.durable_bytes != 0, call.durable_bytes);
    const std::string* system_call = call.origin ? &call.origin->system_call : nullptr;
    const std::string* program = call.origin ? &call.origin->program : nullptr;
    const std::vector<std::string>* stack = call.origin ? &log.stacks[call.origin->stack] : nullptr;
    const std::string* function = stack != nullptr && !stack->empty() ? &stack->front() : nullptr;
};
PARTITA_PARTIAL_MESSAGE(disk_call_report, path, new_path, offset, length, durable_bytes,
                        system_call, program, function, stack)

[[nodiscard]] flattened<disk_call_report> members_of(const disk_call&, const file_log&);

/// Finds the calls of the disk events of a trace.
class disk_events {
   public:
    /// Both must outlive this. Without a log, no event has a call.
    disk_events(const trace&, const std::optional<file_log>&);

    /// Null unless it is a disk event of a program. A power loss repeats the event of a change that
    /// it keeps, and both have the same call.
    [[nodiscard]] const disk_call* call_of(const traced_event&) const;
    /// What the event's label lacks: `512 bytes at offset 4096 in save (shop.c:12)`. May be empty.
    [[nodiscard]] std::string details_of(const traced_event&) const;
    [[nodiscard]] flattened<disk_call_report> report_of(const traced_event&) const;
    /// Adds the details to the table. This must outlive the options.
    [[nodiscard]] table_options with_details(table_options) const;

    /// The trace, in which each disk event also has the members of its disk_call_report.
    friend std::string to_json(const disk_events&);

   private:
    const trace& trace_;
    const std::optional<file_log>& log_;
    std::map<std::pair<node_id, std::string_view>, const disk_call*> calls_;  // by label
};

}  // namespace partita::engine
