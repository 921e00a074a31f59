#include "machine_log.hpp"

#include <algorithm>
#include <array>
#include <filesystem>

#include "../../protocol/file_use_records.hpp"
#include "../../protocol/machine_records.hpp"
#include "machine/guest_process.hpp"

namespace partita::detail {
namespace {

void append_to_job_text(std::string& text, std::string_view bytes) {
    constexpr std::size_t bytes_max = 1 << 20;
    text += bytes.substr(0, bytes_max - text.size());
}

/// Every file operation of C++, Rust or Go passes through these, so they say nothing.
bool is_library_frame(const stack_frame& frame) {
    constexpr std::array prefixes{"std::",     "core::",     "__gthread",   "syscall.", "internal/",
                                  "runtime/",  "runtime.",   "os.",         "bufio.",   "io.",
                                  "io_uring_", "_io_uring_", "__io_uring_", "io_submit"};
    return frame.is_runtime || frame.function == "_start" ||
           std::ranges::any_of(prefixes, [&](auto it) { return frame.function.starts_with(it); });
}

/// A stripped file names only the functions that it exports. Without any, its own name serves.
std::vector<std::string> own_functions(const std::vector<stack_frame>& stack) {
    std::vector<std::string> names;
    for (const stack_frame& each : stack) {
        if (is_library_frame(each) || each.function.empty()) continue;
        std::string name = each.function;
        if (!each.line.empty()) name += " (" + each.line + ")";
        if (names.empty() || names.back() != name) names.push_back(std::move(name));
    }
    const auto first = std::ranges::find_if_not(stack, is_library_frame);
    if (names.empty() && first != stack.end()) names.push_back(first->file);
    return names;
}

/// The form of disk_call::path.
std::string logged_path(const std::string& absolute) {
    std::string path = std::filesystem::path(absolute).lexically_normal();
    if (path.size() > 1 && path.ends_with('/')) path.pop_back();
    const std::string home(protocol::working_directory);
    if (path == home) return ".";
    return path.starts_with(home + '/') ? path.substr(home.size() + 1) : path;
}

file_action action_of_use(protocol::file_use_kind use) {
    using enum protocol::file_use_kind;
    return use == read      ? file_action::read
           : use == map     ? file_action::map
           : use == look_up ? file_action::look_up
                            : file_action::list;
}

}  // namespace

machine_log::machine_log(file_recording& recording, node_id id, const volume_port& volume,
                         const std::string& directory)
    : recording_(recording),
      node_(id),
      volume_(volume),
      logs_calls_(recording.logged_nodes.contains(id)) {
    if (logs_calls_) recording_.directory = directory;
}

void machine_log::add_request(std::string& records) const {
    if (logs_calls_) protocol::append_record(records, protocol::report_file_uses{});
}

std::uint64_t machine_log::index_of(const std::vector<stack_frame>& stack) {
    const auto [entry, is_new] =
        stacks_.emplace(own_functions(stack), recording_.log.stacks.size());
    if (is_new) recording_.log.stacks.push_back(entry->first);
    return entry->second;
}

void machine_log::add_use(const protocol::record& next, const std::vector<stack_frame>& stack) {
    const auto use = next.as<protocol::file_use>();
    if (recording_.is_full() || !jobs_.contains(use.job)) return;
    std::string_view data = next.data;
    call_origin origin{.serial = use.serial,
                       .system_call = system_call_name(use.call),
                       .program = take_text(data),
                       .process = use.process,
                       .thread = use.thread,
                       .job = jobs_.at(use.job),
                       .stack = index_of(stack)};
    const std::string path = take_text(data);
    origin.argument = data;
    if (use.submission != 0) origin.submission = use.submission - 1;
    if (use.use == protocol::file_use_kind::request) {
        recording_.origin = std::move(origin);
        return;
    }
    recording_.log.calls.push_back({.node = node_,
                                    .event = recording_.events,
                                    .action = action_of_use(use.use),
                                    .path = logged_path(path),
                                    .file = use.inode,
                                    .range = {use.offset, use.offset + use.bytes},
                                    .old_size = use.size,
                                    .done_bytes = use.result,
                                    .origin = std::move(origin)});
}

void machine_log::add_input(std::string_view real_file) {
    const std::string prefix = recording_.directory + '/';
    if (logs_calls_ && real_file.starts_with(prefix))
        recording_.inputs.emplace(real_file.substr(prefix.size()));
}

void machine_log::start_job(job_id job, const program& target,
                            const std::vector<std::string>& command, bool is_program) {
    std::vector<std::string> words = target.environment;
    words.insert(words.end(), command.begin(), command.end());
    jobs_[job] = recording_.log.jobs.size();
    recording_.log.jobs.push_back({.node = node_,
                                   .words = std::move(words),
                                   .is_program = is_program,
                                   .start_event = recording_.events});
    if (recording_.at_job) recording_.at_job(jobs_[job], volume_);
}

void machine_log::add_job_input(job_id job, std::string_view bytes) {
    append_to_job_text(job_of(job).input, bytes);
}

void machine_log::add_job_output(job_id job, output_stream stream, std::string_view bytes) {
    if (stream == output_stream::standard_output) append_to_job_text(job_of(job).output, bytes);
    append_to_job_text(job_of(job).printed, bytes);
}

void machine_log::end_job(job_id job, int status, bool is_by_fault) {
    logged_job& entry = job_of(job);
    entry.end_event = recording_.events;
    entry.status = status;
    entry.is_ended_by_fault = is_by_fault;
}

}  // namespace partita::detail
