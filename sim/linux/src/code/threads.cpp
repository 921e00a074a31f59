#include <partita/processes/threads.hpp>

#include <algorithm>
#include <array>

#include <partita/runtime/thread_site_port.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "../../protocol/thread_records.hpp"
#include "code_file.hpp"

namespace partita {
namespace {

constexpr std::string_view counting_mark = "/counting";
constexpr std::string_view first_thread_mark = "/from-thread-";
/// By protocol::loop_kind.
constexpr std::array<std::string_view, 6> loop_kind_marks{"",       "/working", "/unpaused",
                                                          "/timed", "/long",    "/in-stall"};

std::string frame_text(const stack_frame& frame) {
    const std::string& name = frame.function.empty() ? frame.file : frame.function;
    return frame.line.empty() ? name : name + " (" + frame.line + ")";
}

/// Without the name of the thread.
std::string wait_text(const thread_wait& wait) {
    if (wait.call.empty()) return " is in a loop" + stack_text(wait.stack);
    const auto seconds = std::chrono::floor<std::chrono::seconds>(wait.waited);
    std::string text =
        seconds.count() == 0 ? " waits" : " has waited for " + time_in_words(seconds);
    if (wait.holder != 0) {
        text += " on a mutex that " +
                (wait.holder == wait.thread ? "it" : "thread " + std::to_string(wait.holder)) +
                " holds,";
    } else {
        // Everything from a lock to a join is a futex, so the library's function says more.
        const auto caller = std::ranges::find(wait.stack, false, &stack_frame::is_runtime);
        const bool has_function = wait.call == "futex" && caller != wait.stack.begin() &&
                                  !std::prev(caller)->function.empty();
        text += " in " + (has_function ? std::prev(caller)->function : wait.call);
        if (!wait.subject.empty()) return text + " on " + wait.subject;
        if (!stack_text(wait.stack).empty()) text += ",";
    }
    return text + stack_text(wait.stack);
}

}  // namespace

std::string stack_text(const std::vector<stack_frame>& stack) {
    constexpr std::size_t frames_max = 3;
    std::vector<std::string> names;
    bool has_line = false;
    for (const stack_frame& each : stack) {
        // The first frame of the program, its first callers that have names, and its first line.
        const bool is_named = !each.function.empty() && !each.function.starts_with("std::") &&
                              !each.function.starts_with("__gthread");
        const bool is_wanted = (names.empty() && each.function.empty()) ||
                               (is_named && names.size() < frames_max) ||
                               (!has_line && !each.line.empty());
        if (each.is_runtime || !is_wanted || each.function == "_start") continue;
        names.push_back(frame_text(each));
        has_line = has_line || !each.line.empty();
    }
    if (names.empty()) return {};
    return " in " + joined(names, ", called by ");
}

std::string to_text(const thread_stall& stall) {
    const bool is_instruction = stall.place.find("+0x") != std::string::npos;
    std::string moment = is_instruction                       ? ""
                         : stall.place == "start"             ? " at its start"
                         : stall.place.starts_with("return ") ? " at the " + stall.place
                                                              : " before " + stall.place;
    if (stall.place.starts_with(loopback_prefix))
        moment = " after it has sent " + stall.place.substr(loopback_prefix.size());
    if (stall.splits_access) moment = " between the read and the write of an update";
    return "stalls for " + to_text(stall.time) + moment +
           (stall.place == "start" ? "" : stack_text(stall.stack));
}

std::string waits_text(const std::vector<thread_wait>& threads) {
    constexpr std::size_t named_max = 8;
    std::vector<std::string> texts;
    for (const thread_wait& each : threads) {
        if (texts.size() == named_max) {
            texts.push_back("and " + counted(threads.size() - named_max, "other thread"));
            break;
        }
        texts.push_back((threads.size() == 1
                             ? each.program
                             : "thread " + std::to_string(each.thread) + " (" + each.name + ")") +
                        wait_text(each));
    }
    return joined(texts, "; ");
}

std::string time_in_words(duration time) {
    using namespace std::chrono_literals;
    if (time % 1min == 0min) return counted(static_cast<std::uint64_t>(time / 1min), "minute");
    if (time % 1s == 0s) return counted(static_cast<std::uint64_t>(time / 1s), "second");
    return to_text(time);
}

std::string to_text(const std::vector<loop_site>& loops) {
    const auto text_of = [](const loop_site& it) {
        const bool is_counting = it.kind == 0 && it.counts;
        return it.place + std::string(is_counting ? counting_mark : loop_kind_marks.at(it.kind)) +
               (it.level == 1 ? "" : "/" + std::to_string(it.level)) +
               (it.first_thread == 0
                    ? ""
                    : std::string(first_thread_mark) + std::to_string(it.first_thread));
    };
    return loops.empty() ? "none" : joined_names(loops, text_of, ",");
}

std::vector<loop_site> without_tentative_pauses(std::vector<loop_site> loops) {
    for (loop_site& each : loops) {
        if (protocol::loop_kind{each.kind} == protocol::loop_kind::works)
            each.kind = static_cast<std::uint8_t>(protocol::loop_kind::unpaused);
    }
    return loops;
}

result<std::vector<loop_site>> parse_loop_sites(std::string_view text) {
    std::vector<loop_site> loops;
    for (std::string_view rest = text; text != "none" && !rest.empty();) {
        std::string_view word = rest.substr(0, rest.find(','));
        rest.remove_prefix(std::min(rest.size(), word.size() + 1));
        loop_site site;
        if (const auto mark = word.rfind(first_thread_mark); mark != std::string_view::npos) {
            const auto number = parse_number<std::uint32_t>(
                word.substr(mark + first_thread_mark.size()), 1, UINT8_MAX);
            if (!number) {
                return fail(error_code::bad_input,
                            "loops: found " + shown(word) + ", expected a thread from 1 to 255");
            }
            site.first_thread = static_cast<std::uint8_t>(*number);
            word = word.substr(0, mark);
        }
        for (std::uint8_t level = 2; level <= protocol::loop_levels; ++level) {
            if (!word.ends_with("/" + std::to_string(level))) continue;
            word.remove_suffix(2);
            site.level = level;
        }
        site.counts = word.ends_with(counting_mark);
        if (site.counts) word.remove_suffix(counting_mark.size());
        for (std::size_t kind = 1; kind < loop_kind_marks.size() && !site.counts; ++kind) {
            if (!word.ends_with(loop_kind_marks[kind])) continue;
            word.remove_suffix(loop_kind_marks[kind].size());
            site.kind = static_cast<std::uint8_t>(kind);
            site.counts = true;
        }
        site.place = word;
        if (!detail::split_place(site.place)) {
            return fail(error_code::bad_input, "loops: found " + shown(word) +
                                                   ", expected none, or places such as spin+0x10");
        }
        loops.push_back(std::move(site));
    }
    return loops;
}

}  // namespace partita
