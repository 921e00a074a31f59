#include "machine_notes.hpp"

#include <string>
#include <string_view>

#include <partita/runtime/clock_read.hpp>

#include "../../protocol/machine_records.hpp"
#include "guest_process.hpp"

namespace partita::detail {
namespace {

void note_gap(context& self, const protocol::record& next, const program& target,
              machine_warnings& warnings) {
    std::string_view data = next.data;
    program_gap gap;
    for (std::string* const text : {&gap.program, &gap.call, &gap.text}) *text = take_text(data);
    const auto record = next.as<protocol::gap>();
    if (record.is_withheld != 0) warnings.add_withheld_call(gap.program, gap.call, gap.text);
    if (record.is_harmless == 0) {
        self.note(gap);
    } else if (target.notes_limits) {
        self.note(program_limit{gap.call + ": " + gap.text});
    }
}

}  // namespace

void note_machine_record(context& self, const protocol::record& next, const program& target,
                         machine_warnings& warnings) {
    if (next.is<protocol::call_ended>()) {
        const auto call = next.as<protocol::call_ended>();
        if (call.clock_reads != 0) self.note(clock_read{});
        self.note(system_call{.thread = call.thread,
                              .name = system_call_name(call.number),
                              .path = std::string(next.data),
                              .result = call.result,
                              .digest = call.digest,
                              .thread_number = static_cast<std::uint32_t>(call.thread_number)});
    } else if (next.is<protocol::memory_exceeded>()) {
        self.note(memory_excess{std::string(next.data)});
    } else if (next.is<protocol::row_used>()) {
        self.note(row_use{std::string(next.data)});
    } else if (next.is<protocol::gap>()) {
        note_gap(self, next, target, warnings);
    } else {
        cannot_simulate(next.is<protocol::limit_reached>()
                            ? std::string(next.data)
                            : "defect of Partita: the guest kernel sent an unknown record");
    }
}

}  // namespace partita::detail
