#include "file_uses.hpp"

#include <protocol/file_use_records.hpp>
#include <protocol/machine_records.hpp>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../tasks/scheduler.hpp"
#include "mounts.hpp"

namespace partita::guest::tree {
namespace {

struct use_reports {
    bool is_on = false;
    std::uint64_t ended_calls = 0;
};
constinit shared_state<use_reports> file_uses;
using thread_function = void (*)(const thread&);
/// Set during the boot, so all real processes have the same copy.
constinit thread_function position_sender = nullptr;

void send_use(protocol::file_use record, std::string_view path = {},
              std::string_view argument = {}) {
    const thread* const self = current_thread();
    if (self == nullptr || !self->call.is_active) return;
    record.job = self->owner->job;
    record.process = self->owner->id;
    record.thread = self->id;
    record.call = self->call.number;
    record.serial = file_uses->ended_calls;
    if (self->work != nullptr) record.submission = self->work->earlier_calls + 1;
    position_sender(*self);
    std::string data = self->owner->name;
    send(record, data.append(1, '\0').append(path).append(1, '\0').append(argument));
}

void send_use_of(const directory_entry& entry, protocol::file_use record) {
    if (!reports_uses() || !entry.node->is_on_disk()) return;
    record.inode = entry.node->number;
    record.size = as<std::uint64_t>(entry.node->size);
    send_use(record, path_of(entry));
}

/// Most look-ups are for libraries. No program has changed anything below their first directory.
bool may_be_changed(std::string_view path) {
    if (is_within(path, protocol::working_directory)) return true;
    const auto& children = root_entry()->node->children;
    const auto top = children.find(path.substr(1, path.find('/', 1) - 1));
    return top != children.end() && (!top->second || top->second->node->is_on_disk());
}

}  // namespace

void set_position_sender(void (*sender)(const thread&)) { position_sender = sender; }
void start_reporting_uses() { file_uses->is_on = true; }
bool reports_uses() { return file_uses->is_on; }
std::uint64_t serial_of_call() { return file_uses->ended_calls; }
void end_uses_of_call() { ++file_uses->ended_calls; }

void report_request() {
    if (reports_uses()) send_use({.use = protocol::file_use_kind::request});
}

void report_read(const directory_entry& entry, long offset, long bytes, long result) {
    send_use_of(entry, {.use = protocol::file_use_kind::read,
                        .offset = as<std::uint64_t>(offset),
                        .bytes = as<std::uint64_t>(bytes),
                        .result = as<std::uint64_t>(result)});
}

void report_mapping(const directory_entry& entry) {
    send_use_of(
        entry, {.use = protocol::file_use_kind::map, .bytes = as<std::uint64_t>(entry.node->size)});
}

void report_listing(const directory_entry& entry) {
    send_use_of(entry, {.use = protocol::file_use_kind::list});
}

void report_look_up(std::string_view path, std::string_view argument, bool is_found) {
    if (reports_uses() && may_be_changed(path))
        send_use({.use = protocol::file_use_kind::look_up, .result = is_found}, path, argument);
}

}  // namespace partita::guest::tree
