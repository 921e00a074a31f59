#include "inspection.hpp"

#include <algorithm>

#include "../../protocol/debugger_records.hpp"
#include "../../protocol/machine_records.hpp"

namespace partita {
namespace detail {
namespace {

inspected_thread thread_in(const protocol::record& next) {
    const auto state = next.as<protocol::thread_state>();
    inspected_thread thread{
        .id = state.thread,
        .title = std::string(next.data.substr(protocol::vector_register_bytes)),
        .thread_pointer = static_cast<std::uint64_t>(state.thread_pointer),
        .vector_registers = std::string(next.data.substr(0, protocol::vector_register_bytes)),
        .awaits_child = state.awaits_child != 0};
    std::ranges::copy(state.registers, thread.registers.begin());
    return thread;
}

}  // namespace

std::string stop_record(const stop_conditions& stops) {
    std::string record;
    protocol::append_record(
        record, protocol::set_stops{stops.stepped_thread, stops.is_attached, stops.at_calls},
        {reinterpret_cast<const char*>(stops.breakpoints.data()),
         stops.breakpoints.size() * sizeof(std::uint64_t)});
    return record;
}

thread_stop stop_in(const protocol::record& next) {
    static_assert(static_cast<int>(protocol::stop_reason::dying) ==
                  static_cast<int>(thread_stop::cause::dying));
    const auto stop = next.as<protocol::thread_stopped>();
    return {.reason = static_cast<thread_stop::cause>(stop.reason),
            .process = stop.process,
            .real_process = stop.real_process,
            .thread = stop.thread,
            .instruction = static_cast<std::uint64_t>(stop.instruction),
            .status = static_cast<int>(stop.status)};
}

std::vector<inspected_process> list_processes(conversation& guest, const machine_files& files) {
    std::vector<inspected_process> all;
    guest.send(protocol::list_processes{});
    for (auto next = guest.receive(); !next.is<protocol::listing_ended>(); next = guest.receive()) {
        if (next.is<protocol::process_state>()) {
            const auto [id, real_id, job] = next.as<protocol::process_state>();
            all.push_back({.id = id,
                           .real_id = real_id,
                           .job = job,
                           .name = take_text(next.data),
                           .executable = take_text(next.data),
                           .auxiliary_vector = std::string(next.data),
                           .root = files.root()});
        } else if (next.is<protocol::memory_range>()) {
            const auto range = next.as<protocol::memory_range>();
            all.back().ranges.push_back({.start = static_cast<std::uint64_t>(range.start),
                                         .end = static_cast<std::uint64_t>(range.end),
                                         .offset = static_cast<std::uint64_t>(range.offset),
                                         .protection = static_cast<int>(range.protection),
                                         .file = std::string(next.data)});
        } else {
            all.back().threads.push_back(thread_in(next));
        }
    }
    return all;
}

}  // namespace detail

std::string_view simulated_directory() { return protocol::working_directory; }

}  // namespace partita
