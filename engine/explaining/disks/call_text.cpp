#include <engine/explaining/disks/call_text.hpp>

#include <algorithm>
#include <span>

#include <engine/wording/trace_json.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita::engine {
namespace {

/// Offsets have no separators, as in the messages of programs and in the output of strace.
std::string at_offset(std::uint64_t offset) { return " at offset " + std::to_string(offset); }

std::string range_text(file_range range) {
    return counted(range.size(), "byte") + at_offset(range.begin);
}

std::string write_text(const disk_call& call, const std::string& path) {
    const std::string place = path + at_offset(call.range.begin);
    if (call.durable_bytes == call.range.size() && call.durable_bytes != 0)
        return "overwrites " + counted(call.durable_bytes, "durable byte") + " of " + place;
    return "writes " + counted(call.range.size(), "byte") + " to " + place +
           (call.durable_bytes == 0 ? "" : ", over " + counted(call.durable_bytes, "durable byte"));
}

std::string resize_text(const disk_call& call, const std::string& path) {
    if (call.range.size() == 0) return "resizes " + path + " to " + counted(call.old_size, "byte");
    return (call.truncates() ? "truncates " : "extends ") + path + " from " +
           grouped(call.old_size) + " to " +
           counted(call.truncates() ? call.range.begin : call.range.end, "byte");
}

std::string read_text(const disk_call& call, const std::string& path) {
    if (call.done_bytes == call.range.size())
        return "reads " + counted(call.done_bytes, "byte") + " of " + path +
               at_offset(call.range.begin);
    return "reads " + path + at_offset(call.range.begin) + " and gets " +
           counted(call.done_bytes, "byte");
}

}  // namespace

std::string path_text(std::string_view path) { return legible(masked_output(path)); }

std::string action_text(const disk_call& call) {
    using enum file_action;
    const std::string path = call.path == "." ? "the working directory" : path_text(call.path);
    const auto which = [&](const std::string& verb) {
        return call.durable_bytes == 0
                   ? ""
                   : ", which " + verb + " " + counted(call.durable_bytes, "durable byte");
    };
    // clang-format off
    switch (call.action) {
        case create: return "creates " + path;
        case link: return "links a file as " + path;
        case rename: return "renames " + path + " to " + path_text(call.new_path) +
                            which("replaces");
        case remove: return "removes " + path + which("has");
        case write: return write_text(call, path);
        case punch: return "erases " + range_text(call.range) + " of " + path + which("discards");
        case resize: return resize_text(call, path) + which("discards");
        case rest: return "has " + path + " at rest";
        case sync: return "syncs " + (path.empty() ? "the whole disk" : path);
        case read: return read_text(call, path);
        case map: return "maps " + path + ", which has " + counted(call.old_size, "byte");
        case look_up: return (call.done_bytes != 0 ? "looks up " : "does not find ") + path;
        case list: return "lists " + path;
    }
    // clang-format on
    return {};
}

std::string function_text(const file_log& log, const disk_call& call) {
    if (!call.origin || log.stacks[call.origin->stack].empty()) return "";
    const std::string& function = log.stacks[call.origin->stack].front();
    // Without symbols, a frame has only the name of its file.
    return function == call.origin->program ? "" : " in " + legible(function);
}

std::string caller_text(const file_log& log, const disk_call& call, std::size_t frames_max) {
    if (call.action == file_action::rest) return "while the machine has no power";
    if (!call.origin) return "stores through a shared mapping";
    const std::span<const std::string> stack = log.stacks[call.origin->stack];
    const std::size_t count = std::min(stack.size(), frames_max);
    return call.origin->system_call + function_text(log, call) +
           (count < 2 ? "" : ", called by " + legible(joined(stack.subspan(1, count - 1))));
}

std::string fault_text(const disk_call& call) {
    using enum call_fault;
    // clang-format off
    switch (call.fault) {
        case none: return "";
        case not_done: return "is prevented by the power loss";
        case cut: return call.done_bytes == 0 ? "is prevented by the kill"
                             : "is cut short after " + counted(call.done_bytes, "byte");
        case failed: return "fails with EIO";
        case full: return call.done_bytes == 0 ? "fails with ENOSPC"
                              : "fills the disk after " + counted(call.done_bytes, "byte");
        case ignored: return "reports success, but does not reach the disk";
        case flipped: return "flips a bit" + at_offset(call.faulty_offset);
        case misdirected: return "lands" + at_offset(call.faulty_offset);
        case truncated: return "cuts the file from " + grouped(call.old_size) + " to " +
                               counted(call.range.begin, "byte");
        case reverted: return "replaces the file with an older copy";
        case spoiled: return "makes " + range_text(call.range) + " unreadable";
    }
    // clang-format on
    return {};
}

std::string ranges_text(const std::vector<file_range>& ranges) {
    constexpr std::size_t listed_max = 3;
    const std::size_t count = std::min(ranges.size(), listed_max);
    const std::string text =
        joined_names(std::span(ranges).first(count), range_text, count == 2 ? " and " : ", ");
    return text +
           (count == ranges.size() ? "" : " and " + counted(ranges.size() - count, "other range"));
}

flattened<disk_call_report> members_of(const disk_call& call, const file_log& log) {
    return {disk_call_report{call, log}};
}

disk_events::disk_events(const trace& events, const std::optional<file_log>& log)
    : trace_(events), log_(log) {
    if (!log) return;
    for (const disk_call& each : log->calls) {
        if (each.is_site()) calls_[{each.node, each.label}] = &each;
    }
}

const disk_call* disk_events::call_of(const traced_event& event) const {
    if (event.kind != event_kind::disk) return nullptr;
    const auto it = calls_.find({event.node, trace_.text(event)});
    return it == calls_.end() ? nullptr : it->second;
}

std::string disk_events::details_of(const traced_event& event) const {
    using enum file_action;
    const disk_call* const call = call_of(event);
    if (call == nullptr) return "";
    std::string text;
    if (call->action == write || call->action == punch) text = " " + range_text(call->range);
    if (call->action == rename) text = " to " + path_text(call->new_path);
    if (call->action == resize)
        text = " to " + counted(call->truncates() ? call->range.begin : call->range.end, "byte");
    text += function_text(*log_, *call);
    return text.empty() ? text : text.substr(1);
}

flattened<disk_call_report> disk_events::report_of(const traced_event& event) const {
    const disk_call* const call = call_of(event);
    if (call == nullptr) return {};
    return members_of(*call, *log_);
}

table_options disk_events::with_details(table_options options) const {
    options.describe = [this](const traced_event& event) -> std::optional<std::string> {
        const std::string details = details_of(event);
        if (details.empty()) return std::nullopt;
        return legible(masked_label(trace_.text(event))) + " (" + details + ")";
    };
    return options;
}

std::string to_json(const disk_events& events) {
    return trace_json(events.trace_, [&](const traced_event& event, json_object& object) {
        add_member(object, "", events.report_of(event));
    });
}

}  // namespace partita::engine
