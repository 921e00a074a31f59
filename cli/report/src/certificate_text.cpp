#include <partita/report/certificate_text.hpp>

#include <algorithm>

#include <partita/report/progress_bar.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {
namespace {

std::string bound_of(const certificate& of, const certificate_frame& in) {
    return of.bound.empty() ? in.bound : in.bound + "; " + of.bound;
}

std::string right(const std::string& text, std::size_t width) {
    return std::string(width - std::min(width, text.size()), ' ') + text;
}

std::uint64_t count_at(const std::vector<std::uint64_t>& counts, std::size_t at) {
    return at < counts.size() ? counts[at] : 0;
}

std::string table_by_decisions(const certificate& found, const certificate_frame& in) {
    constexpr std::size_t width = 12;
    std::string text = right(in.decision_name, width) + right(in.counted, width) +
                       right("failing", width) + right("minimal", width) + "\n";
    for (std::size_t number = 0; number < found.by_decisions.size(); ++number) {
        text += right(std::to_string(number), width);
        for (const auto* counts :
             {&found.by_decisions, &found.failing_by_decisions, &found.minimal_by_decisions}) {
            text += right(grouped(count_at(*counts, number)), width);
        }
        text += "\n";
    }
    return text;
}

/// A line of the block; without a text there is none.
std::string field(const std::string& name, const std::string& text) {
    constexpr std::size_t indent = 11;
    return text.empty() ? "" : hanging(name, text, indent);
}

bool goes_by_deviations(const certificate_frame& in) {
    return in.space == "dynamic" || in.space == "static";
}

std::string explored(const certificate& found, const certificate_frame& in) {
    if (in.space == "sampled") return found.stopped ? found.bound : "all: there is one schedule";
    if (in.space == "worklist") return found.stopped ? found.bound : "the whole work list";
    if (found.complete && found.by_decisions.size() == 1 &&
        found.commuting + found.unobservable == 0)
        return "NOTHING TO EXPLORE: no such fault could happen anywhere";
    const bool is_all = found.complete && !in.limited;
    std::string text = found.stopped ? "not all explored, but "
                       : is_all      ? "all explored: "
                                     : "all explored within the bounds: ";
    if (found.stopped && found.deviations_completed == 0) {
        text = "not all explored";
    } else {
        text += std::string("every schedule ") + (in.is_part ? "of this part " : "") + "with " +
                (is_all ? "these faults"
                        : "at most " + counted(found.deviations_completed, "deviation"));
    }
    if (found.lost != 0)
        text += ", except beyond " + counted(found.lost, "trial") + " that ended their process";
    return found.stopped ? text + "; " + found.bound : text;
}

/// What one deviation more would take.
std::string next_bound(const certificate& found, const certificate_frame& in) {
    const std::size_t next = std::size_t{found.deviations_completed} + 1;
    const std::uint64_t tried = count_at(found.by_decisions, next);
    if (!goes_by_deviations(in) || (found.deviations_next == 0 && tried == 0)) return "";
    std::string text = counted(next, "deviation") + ": ";
    // Longer waits come on top of what is known.
    if (found.deviations_next <= tried)
        return text + counted(tried, "schedule") + " tried, how many are left is not known";
    if (tried != 0) text += grouped(tried) + " tried of ";
    text += "about " + counted(found.deviations_next, "schedule");
    if (in.trials_per_second > 0) {
        const auto left = static_cast<double>(found.deviations_next - tried);
        text += ", " + about(left / in.trials_per_second) + (tried != 0 ? " left" : "");
    }
    return text + " (estimate)";
}

/// What equals something that was tried.
std::string left_out(const certificate& found) {
    std::string text;
    const auto add = [&](std::uint64_t count, const char* noun, const char* reason) {
        if (count != 0)
            text += field(text.empty() ? "left out" : "", counted(count, noun) + reason);
    };
    add(found.symmetric, "schedule", " that alike nodes make equal to another");
    add(found.commuting, "order", " that made no difference");
    add(found.unobservable, "fault", " without an observable effect");
    add(found.uncontested, "wait", " at nodes with one sender");
    add(found.vain, "trial", " in which a wait led to no new order");
    return text;
}

std::string longest_trial(const certificate& found) {
    using namespace std::chrono;
    const nanoseconds time = found.virtual_time_max;
    const bool is_short = time < 10s;
    return to_text(is_short ? nanoseconds(ceil<milliseconds>(time)) : ceil<seconds>(time)) +
           " of virtual time";
}

}  // namespace

std::string hanging(std::string name, const std::string& text, std::size_t indent) {
    constexpr std::size_t columns = 80;
    std::string lines;
    std::string line = std::move(name);
    line.resize(std::max(indent, line.size() + 2), ' ');
    bool is_first = true;
    for (const std::string& word : words_in(text)) {
        if (!is_first && line.size() + 1 + word.size() > columns) {
            lines += line + "\n";
            line.assign(indent, ' ');
            is_first = true;
        }
        line += (is_first ? "" : " ") + word;
        is_first = false;
    }
    return lines + line + "\n";
}

std::string fields(const std::string& name, const std::vector<std::string>& lines) {
    std::string text;
    for (const std::string& each : lines) text += field(text.empty() ? name : "", each);
    return text;
}

std::string passed_and_failed(const certificate& of) {
    return std::to_string(of.passed) + " passed, " + std::to_string(of.failed) + " failed";
}

std::string headline(const certificate& found) {
    const bool is_open = found.stopped || found.inconclusive != 0 || found.lost != 0;
    std::string line = found.failing != 0 ? "violated: " : is_open ? "inconclusive: " : "holds: ";
    line += counted(found.schedules, "schedule") + ", " + counted(found.executions, "execution") +
            ", " + grouped(found.failing) + " failing, " + grouped(found.minimal) + " minimal";
    if (found.inconclusive != 0) line += ", " + grouped(found.inconclusive) + " inconclusive";
    if (found.pruned != 0) line += ", " + grouped(found.pruned) + " pruned";
    return line + "\n";
}

std::string in_words(const certificate& found, const certificate_frame& in) {
    std::string text = field("searched", in.searched);
    text += fields("faults", in.faults);
    text += field("not tried", in.not_tried);
    text += field("coverage", explored(found, in));
    text += field("next", next_bound(found, in));
    text += left_out(found);
    text +=
        field("trials", "up to " + longest_trial(found) + "; settle_max " + to_text(in.settle_max));
    text += field("no crash", in.never_crashed.empty() ? "" : "at " + joined(in.never_crashed));
    return text + table_by_decisions(found, in);
}

void add_counts(json_object& to, const certificate& found, const certificate_frame& in) {
    to.number("schedules", found.schedules).number("executions", found.executions);
    to.number("failing", found.failing).number("minimal", found.minimal);
    to.number("passed", found.passed).number("failed", found.failed);
    to.number("pruned", found.pruned).number("inconclusive", found.inconclusive);
    to.number("symmetric", found.symmetric).number("commuting", found.commuting);
    to.number("unobservable", found.unobservable).number("vain", found.vain);
    to.number("uncontested", found.uncontested).text("not_tried", in.not_tried);
    to.number("trials", found.trials)
        .flag("complete", found.complete && !in.limited)
        .text("bound", bound_of(found, in));
    if (goes_by_deviations(in)) {
        to.number("deviations_completed", found.deviations_completed);
        to.number("deviations_next", found.deviations_next);
    }
    to.signed_number("virtual_time_max_ns", found.virtual_time_max.count());
    to.number("overlapping_max", found.overlapping_max);
    to.raw("never_crashed", json_texts(in.never_crashed));
    to.raw("by_omissions", json_numbers(found.by_decisions));
    to.raw("failing_by_omissions", json_numbers(found.failing_by_decisions));
    to.raw("minimal_by_omissions", json_numbers(found.minimal_by_decisions));
}

std::string json_of_counts(const certificate& found) {
    return json_object{}
        .number("schedules", found.schedules)
        .number("passed", found.passed)
        .number("failed", found.failed)
        .number("pruned", found.pruned)
        .done();
}

}  // namespace partita::cli
