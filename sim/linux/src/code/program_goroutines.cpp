#include "program_goroutines.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>
#include <span>

#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

#include "go_frames.hpp"
#include "go_layout.hpp"
#include "output/failure_reader.hpp"

namespace partita {
namespace detail {
namespace {

/// A test that waits for its subtests or for its turn says nothing about the cause.
bool waits_in_own_code(const std::vector<stack_frame>& frames) {
    const auto first = std::ranges::find_if(frames, [](const stack_frame& it) {
        return !it.is_runtime || it.function.starts_with("testing.");
    });
    return first != frames.end() && !first->is_runtime;
}

}  // namespace

std::string program_goroutines::describe(const protocol::record& next) {
    const auto request = next.as<protocol::describe_go>();
    const code_file* const file = code_file::open(std::string(next.data), request.file_bytes);
    const auto start = file == nullptr ? std::nullopt : file->address_of(request.offset);
    const auto layout = start
                            ? go_layout_of(*file, static_cast<std::int64_t>(request.start - *start))
                            : std::nullopt;
    std::string records;
    if (layout) {
        processes_.push_back({file, request.start - *start});
        protocol::append_record(records, *layout);
    }
    protocol::append_record(records, protocol::reply{layout ? std::ssize(processes_) : 0});
    return records;
}

void program_goroutines::add(const protocol::record& next) {
    const auto header = next.as<protocol::goroutine_wait>();
    const loaded_file& owner = processes_.at(header.process - 1);
    const std::size_t end = next.data.find('\0');
    runtime_stack wait{.name = "goroutine " + std::to_string(header.id),
                       .state = std::string(next.data.substr(0, end))};
    std::uint64_t address = 0;
    for (std::string_view rest = next.data.substr(end + 1); rest.size() >= sizeof address;
         rest.remove_prefix(sizeof address)) {
        std::memcpy(&address, rest.data(), sizeof address);
        // The call is the instruction before its return address.
        std::ranges::move(go_frames_at(*owner.file, address - owner.bias - 1),
                          std::back_inserter(wait.frames));
    }
    if (!waits_in_own_code(wait.frames)) return;
    std::erase_if(wait.frames, [](const stack_frame& it) { return it.is_runtime; });
    waits_.push_back(std::move(wait));
    tests_ += header.runs_test;
}

std::vector<runtime_stack> program_goroutines::take_waits() {
    tests_ = 0;
    return std::exchange(waits_, {});
}

// Which other goroutines are stuck as well depends on the schedule, so only the tests identify a
// deadlock.
void program_goroutines::note_stuck(context& self, const protocol::goroutines_stuck& report) {
    const std::size_t identifying = tests_ != 0 ? tests_ : waits_.size();
    const std::vector<runtime_stack> stuck = take_waits();
    if (stuck.empty()) return;
    if (report.exits != 0) {
        self.note(goroutine_leak{stuck});
    } else {
        self.note(program_deadlock{goroutines_text(stuck)});
    }
    const auto failure = std::make_shared<program_failure>();
    for (const runtime_stack& each : std::span(stuck).first(identifying))
        failure->errors.push_back(backtrace_error(each.frames));
    attach_failure(self, failure);
}

void program_goroutines::note_unchecked(context& self,
                                        const protocol::goroutines_unchecked& report) {
    constexpr auto obstacles = std::to_array<std::string_view>(
        {"", "a thread that was busy at the exit", "plug-ins", "more than 64 MiB of memory"});
    if (take_waits().empty()) return;
    self.note(
        unchecked_goroutines{std::string(obstacles.at(static_cast<std::size_t>(report.obstacle)))});
}

}  // namespace detail

std::string goroutines_text(const std::vector<runtime_stack>& goroutines) {
    constexpr std::size_t named_max = 6;
    std::vector<std::string> places;
    std::vector<std::string> texts;
    for (const runtime_stack& each : goroutines) {
        std::string place = stack_text(each.frames);
        if (texts.size() == named_max || std::ranges::count(places, place) != 0) continue;
        places.push_back(std::move(place));
        texts.push_back(to_text(each));
    }
    if (texts.size() < goroutines.size())
        texts.push_back("and " + counted(goroutines.size() - texts.size(), "other goroutine"));
    return joined(texts, "; ");
}

std::string unread_goroutines_in(const std::string& executable) {
    const detail::code_file* const file = detail::code_file::open(executable);
    return file == nullptr ? "" : detail::unread_goroutines_in(*file);
}

}  // namespace partita
