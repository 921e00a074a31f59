#include <engine/explaining/disk_sentences.hpp>

#include <map>

#include <engine/explaining/disks/call_text.hpp>
#include <engine/explaining/disks/range_set.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>

namespace partita::engine {

void describe_disk_events(timeline& run, const trace& log, const disk_story& story) {
    const disk_events events(log, story.log);
    std::map<std::uint64_t, std::uint64_t> missing_bytes;  // by the event of a write
    for (const disk_incident& incident : story.incidents) {
        for (const auto& [index, gaps] : incident.missing)
            missing_bytes[story.log->calls[index].event] = bytes_in(gaps);
    }
    for (const traced_event& each : log.events()) {
        timeline_event& event = run[each.id.value];
        const bool is_fault = each.kind == event_kind::disk_fault && event.cause != 0;
        const traced_event& operation = is_fault ? log.events()[event.cause - 1] : each;
        const disk_call* const call = events.call_of(operation);
        if (call == nullptr) continue;
        const std::string& node = run.columns[event.column].name;
        const std::string label = legible(masked_label(call->label));
        const bool is_kept = call->event != operation.id.value;
        if (!is_fault) {
            if (const std::string details = events.details_of(each); !details.empty())
                event.text += " (" + details + ")";
            if (!is_kept) {
                event.clause = node + " " + action_text(*call) + function_text(*story.log, *call);
                event.site = label;
            }
        } else if (call->action == file_action::rest) {
            event.clause =
                "a fault of " + path_text(call->path) + " on " + node + " " + fault_text(*call);
        } else if (!is_kept && call->fault != call_fault::none) {
            event.clause = label + " of " + node + " " + fault_text(*call);
        } else if (const auto missing = missing_bytes.find(call->event);
                   is_kept && missing != missing_bytes.end()) {
            event.clause =
                label + " of " + node +
                (missing->second == call->done_bytes
                     ? " loses its data; where the file has no older data, it reads as zeros"
                     : " is torn: " + grouped(missing->second) + " of its " +
                           counted(call->done_bytes, "byte") + " are lost");
        } else if (is_kept) {
            event.minor = true;  // the event of the fault `keep` says as much
        }
    }
}

}  // namespace partita::engine
