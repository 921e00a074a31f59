#include "runtime_stacks.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <sstream>
#include <string>

namespace partita {
namespace detail {
namespace {

/// What lies between the first `open` and the last `close`. Empty if there is no such part.
std::string enclosed(const std::string& line, std::string_view open, std::string_view close) {
    const std::size_t begin = line.find(open);
    const std::size_t end = line.rfind(close);
    if (begin == line.npos || end == line.npos || end < begin + open.size()) return "";
    return line.substr(begin + open.size(), end - begin - open.size());
}

std::string last_component(const std::string& path) { return path.substr(path.rfind('/') + 1); }

// ---- Go ----

/// `main.(*cart).add(0x1, {0x2, 0x3})` and `created by main.main in goroutine 1` name a function.
std::string go_function_in(const std::string& line) {
    const std::size_t end = line.ends_with(')') ? line.rfind('(') : line.find(" in goroutine ");
    return last_component(line.substr(0, end));
}

/// The files of Go's own library lie next to those of its runtime.
void mark_go_library(std::vector<runtime_stack>& goroutines) {
    constexpr std::string_view runtime_directory = "/src/runtime/";
    std::string library;
    for (const runtime_stack& goroutine : goroutines) {
        for (const stack_frame& each : goroutine.frames) {
            const std::size_t end = each.file.rfind(runtime_directory);
            if (end != each.file.npos && each.function.starts_with("runtime."))
                library = each.file.substr(0, end) + "/src/";
        }
    }
    for (runtime_stack& goroutine : goroutines) {
        for (stack_frame& each : goroutine.frames) {
            each.is_runtime =
                each.function.starts_with("runtime.") || each.function.starts_with("testing.") ||
                each.function.starts_with("created by ") || each.file.ends_with("_testmain.go") ||
                (!library.empty() && each.file.starts_with(library));
        }
    }
}

/// A signal that meets the runtime's own stack shows that as goroutine 0, and then the goroutine
/// for which it works, if there is one.
std::vector<runtime_stack> goroutines_in(std::istream& lines) {
    std::vector<runtime_stack> all;
    std::string previous;
    for (std::string line; std::getline(lines, line); previous = line) {
        if (line.starts_with("goroutine ") && line.ends_with("]:")) {
            const std::string state = enclosed(line, "[", "]");
            all.push_back({.name = line.substr(0, line.find(' ', line.find(' ') + 1)),
                           .state = state.substr(0, state.find(','))});
        } else if (line.starts_with('\t') && !all.empty() && line.find(':') != line.npos) {
            const std::string place = line.substr(1, line.find(' ', line.rfind(':')) - 1);
            const bool is_origin = previous.starts_with("created by ");
            all.back().frames.push_back(
                {.function = is_origin ? previous : go_function_in(previous),
                 .file = place.substr(0, place.rfind(':')),
                 .line = last_component(place)});
        }
    }
    if (all.empty()) return all;
    if (all.front().name != "goroutine 0") {
        all.front().stalls = true;
    } else if (all.size() > 1) {
        all[1].stalls = all[1].state == "running";
    }
    mark_go_library(all);
    return all;
}

// ---- Python ----

bool is_python_library(const std::string& path) {
    const auto has = [&](std::string_view it) { return path.find(it) != path.npos; };
    if (has("/_pytest/") || has("/pluggy/") || has("/pytest/") || path.starts_with("<frozen"))
        return true;
    return has("/lib/python3") && !has("-packages/") && !has("/test/");
}

std::vector<runtime_stack> python_threads_in(std::istream& lines,
                                             const std::map<std::uint64_t, std::uint32_t>& threads,
                                             std::uint32_t stalling) {
    constexpr int base = 16;
    constexpr std::string_view id_prefix = "hread 0x";  // `Thread` or `Current thread`
    std::vector<runtime_stack> all;
    for (std::string line; std::getline(lines, line);) {
        if (const std::size_t start = line.find(id_prefix);
            start != line.npos && line.ends_with(':')) {
            std::uint64_t pointer = 0;
            std::from_chars(line.data() + start + id_prefix.size(), line.data() + line.size(),
                            pointer, base);
            const std::uint32_t number = threads.contains(pointer) ? threads.at(pointer) : 0;
            all.push_back({.name = number == 0 ? "a thread" : "thread " + std::to_string(number),
                           .stalls = number == stalling});
        } else if (line.starts_with("  File \"") && !all.empty()) {
            const std::string path = enclosed(line, "\"", "\"");
            all.back().frames.push_back(
                {.function = line.substr(line.rfind(' ') + 1),
                 .file = path,
                 .line = last_component(path) + ":" + enclosed(line, "\", line ", " in "),
                 .is_runtime = is_python_library(path)});
        }
    }
    // The library may be all that a thread runs, and its call says what the thread waits for.
    for (runtime_stack& each : all) {
        const auto own = std::ranges::find(each.frames, false, &stack_frame::is_runtime);
        if (own != each.frames.begin())
            (own == each.frames.end() ? each.frames.front() : *std::prev(own)).is_runtime = false;
    }
    return all;
}

}  // namespace

std::int64_t dump_entry_for(const thread_position& position) {
    for (const thread_position::range& each : position.ranges) {
        const code_file* const file = code_file::open(each.path, each.bounds.file_bytes);
        if (file == nullptr) continue;
        if (!file->go_build_information().empty()) return protocol::dump_by_signal;
        const auto address = file->address_named("Py_FatalError+0x0");
        const auto offset = address ? file->offset_of(*address) : std::nullopt;
        if (offset && *offset - each.bounds.offset < each.bounds.end - each.bounds.start)
            return static_cast<std::int64_t>(each.bounds.start + *offset - each.bounds.offset);
    }
    return 0;
}

runtime_stacks read_runtime_stacks(std::string_view text,
                                   const std::map<std::uint64_t, std::uint32_t>& threads,
                                   std::uint32_t stalling) {
    std::istringstream lines{std::string(text)};
    std::vector<runtime_stack> all = text.starts_with("Fatal Python error")
                                         ? python_threads_in(lines, threads, stalling)
                                         : goroutines_in(lines);
    std::erase_if(all, [](const runtime_stack& it) { return stack_text(it.frames).empty(); });
    std::stable_partition(all.begin(), all.end(),
                          [](const runtime_stack& it) { return it.stalls; });
    return {std::move(all)};
}

}  // namespace detail

std::string to_text(const runtime_stack& stack) {
    constexpr std::array<std::string_view, 3> active{"", "running", "runnable"};
    const std::string doing = stack.stalls ? " stalls"
                              : std::ranges::count(active, stack.state) != 0
                                  ? " is"
                                  : " waits (" + stack.state + ")";
    return stack.name + doing + stack_text(stack.frames);
}

}  // namespace partita
