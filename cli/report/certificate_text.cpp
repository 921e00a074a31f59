#include <cli/report/certificate_text.hpp>

#include <algorithm>
#include <set>

#include <cli/report/progress_bar.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {
namespace {

/// Sums and products saturate at 2^64 - 1, the pruned schedules are a few less, and estimates
/// are capped at this number. A count from here on is therefore only a lower bound.
constexpr std::uint64_t inexact_min = 10'000'000'000'000'000'000U;

std::string count_text(std::uint64_t count) {
    return count < inexact_min ? grouped(count) : "at least 10^19";
}

std::string schedules_text(std::uint64_t count) {
    return count_text(count) + (count == 1 ? " schedule" : " schedules");
}

std::string right_aligned(const std::string& text, std::size_t width) {
    return std::string(width - std::min(width, text.size()), ' ') + text;
}

std::uint64_t count_at(const std::vector<std::uint64_t>& counts, std::size_t index) {
    return index < counts.size() ? counts[index] : 0;
}

std::string table_by_decisions(const certificate& result, const certificate_frame& frame) {
    constexpr std::size_t width_min = 12;
    constexpr std::size_t gap = 2;
    const std::size_t rows = result.by_decisions.size();
    std::vector<std::string> lines{right_aligned(frame.decision_name, width_min)};
    for (std::size_t row = 0; row < rows; ++row)
        lines.push_back(right_aligned(std::to_string(row), width_min));
    const auto add_column = [&](const std::string& heading,
                                const std::vector<std::uint64_t>& counts) {
        std::vector<std::string> cells{heading};
        for (std::size_t row = 0; row < rows; ++row)
            cells.push_back(count_text(count_at(counts, row)));
        std::size_t width = width_min;
        for (const std::string& cell : cells) width = std::max(width, cell.size() + gap);
        for (std::size_t index = 0; index < cells.size(); ++index)
            lines[index] += right_aligned(cells[index], width);
    };
    add_column(frame.counted, result.by_decisions);
    add_column("failing", result.failing_by_decisions);
    add_column("minimal", result.minimal_by_decisions);
    return joined(lines, "\n") + "\n";
}

std::string coverage_text(const certificate& result, const certificate_frame& frame) {
    if (has_no_fault(result)) return "NOTHING TO EXPLORE: these faults cannot act in this workload";
    if (frame.space == "sampled")
        return result.stopped ? result.bound : "all: there is one schedule";
    if (frame.space == "worklist")
        return result.stopped ? result.bound : "all schedules of the work list";
    const bool is_all = result.complete && !frame.limited;
    std::string text = result.stopped ? "not all explored, but "
                       : is_all       ? "all explored: "
                                      : "all explored within the bounds: ";
    if (result.stopped && result.deviations_completed == 0) {
        text = "not all explored";
    } else {
        text += std::string("every schedule ") + (frame.is_part ? "of this part " : "") + "with " +
                (is_all ? "these faults"
                        : "at most " + counted(result.deviations_completed, "deviation"));
    }
    if (result.lost != 0)
        text += ", except beyond " + counted(result.lost, "trial") + " that ended their process";
    return result.stopped ? text + "; " + result.bound : text;
}

/// Estimates the cost of one more deviation.
std::string next_bound(const certificate& result, const certificate_frame& frame) {
    const std::size_t next = std::size_t{result.deviations_completed} + 1;
    const std::uint64_t tried = count_at(result.by_decisions, next);
    if (!frame.is_by_deviations() || (result.deviations_next == 0 && tried == 0)) return "";
    std::string text = counted(next, "deviation") + ": ";
    // Longer waits add schedules beyond the estimate.
    if (result.deviations_next <= tried)
        return text + counted(tried, "schedule") + " tried, number remaining unknown";
    if (tried != 0) text += grouped(tried) + " tried of ";
    if (result.deviations_next >= inexact_min) return text + schedules_text(result.deviations_next);
    text += "about " + counted(result.deviations_next, "schedule");
    if (frame.trials_per_second > 0) {
        const auto left = static_cast<double>(result.deviations_next - tried);
        text += ", " + rough_duration(left / frame.trials_per_second) + (tried != 0 ? " left" : "");
    }
    return text + (result.stopped ? " (estimate)" : " (estimate; needs higher bounds)");
}

/// Lists what the reductions skipped. The search does not know how many schedules would have
/// extended a skipped one, so these counts are lower bounds.
std::vector<std::string> left_out(const certificate& result) {
    std::vector<std::string> lines;
    const auto add = [&](std::uint64_t count, const char* noun, const char* reason) {
        if (count != 0) lines.push_back("at least " + counted(count, noun) + reason);
    };
    add(result.symmetric, "schedule", " symmetric to another");
    add(result.commuting, "order", " that made no difference");
    add(result.unobservable, "fault", " without an observable effect");
    add(result.uncontested, "wait", " at nodes with one sender");
    if (result.vain != 0)
        lines.push_back(counted(result.vain, "trial") +
                        " in which holding a message changed no order");
    return lines;
}

std::string longest_trial(const certificate& result) {
    using namespace std::chrono;
    const nanoseconds time = result.virtual_time_max;
    return (time < 10s ? to_text(ceil<milliseconds>(time)) : rounded_time(time)) +
           " of virtual time";
}

}  // namespace

std::string rounded_time(std::chrono::nanoseconds time) {
    constexpr std::chrono::seconds exact_max(1'000);
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(time);
    if (seconds < exact_max) return to_text(seconds);
    return "about " + rough_duration(static_cast<double>(seconds.count()));
}

std::string passed_and_failed(const certificate& result) {
    return std::to_string(result.passed) + " passed, " + std::to_string(result.failed) + " failed";
}

verdict verdict_of(const certificate& result, const certificate_frame& frame) {
    const verdict own = conclude(facts_of(result, frame.expects_faults)).verdict;
    return frame.verdict_with_base.value_or(own);
}

std::uint64_t schedules_covered(const certificate& result, const certificate_frame& frame) {
    if (frame.space != "static" || !result.stopped) return result.schedules;
    // This cannot overflow: a search that prunes has subtracted its trials, and has no vain ones.
    return result.trials + result.vain + result.pruned;
}

nullable<std::uint64_t> exact_count(std::uint64_t count) {
    return {only_if(count < inexact_min, count)};
}

std::vector<nullable<std::uint64_t>> exact_counts(const std::vector<std::uint64_t>& counts) {
    std::vector<nullable<std::uint64_t>> all;
    all.reserve(counts.size());
    for (const std::uint64_t count : counts) all.push_back(exact_count(count));
    return all;
}

std::string headline(const certificate& result, const certificate_frame& frame) {
    std::string line = std::string(to_text(verdict_of(result, frame))) + ": ";
    if (const std::uint64_t covered = schedules_covered(result, frame); covered != result.schedules)
        line += count_text(covered) + " of ";
    line += schedules_text(result.schedules) + ", " + counted(result.executions, "execution") +
            ", " + count_text(result.failing) + " failing, " + grouped(result.minimal) + " minimal";
    if (result.inconclusive != 0) line += ", " + count_text(result.inconclusive) + " inconclusive";
    if (result.pruned != 0) line += ", " + count_text(result.pruned) + " pruned";
    return line + "\n";
}

std::string format_certificate(const certificate& result, const certificate_frame& frame) {
    std::string text = fields("searched", {frame.searched});
    text += fields("settings", frame.settings);
    text += fields("faults", frame.faults);
    text += fields("not tried", frame.not_tried);
    std::vector<std::string> coverage{coverage_text(result, frame)};
    for (const std::string& each : frame.assumptions) coverage.push_back("assuming that " + each);
    text += fields("coverage", coverage);
    text += fields("next", {next_bound(result, frame)});
    text += fields("left out", left_out(result));
    text += fields("trials", {"up to " + longest_trial(result)});
    text += fields("limits", {frame.limits});
    if (!frame.never_crashed.empty())
        text += fields("no crash", {"at " + joined(frame.never_crashed)});
    return text + table_by_decisions(result, frame);
}

std::vector<occurrence_report> occurrences_of(const application& app,
                                              const std::vector<std::uint64_t>& counts,
                                              const assertion_counts& assertions) {
    std::vector<occurrence_report> all;
    for (std::size_t index = 0; index < counts.size(); ++index)
        all.push_back({app.occurrences[index], counts[index]});
    for (const auto& [name, count] : assertions) {
        const assertion_status& kind = count.declaration;
        if (!kind.must_be_reached || (kind.is_always && count.evaluated != 0)) continue;
        const std::string place = kind.location.empty() ? "" : " at " + kind.location;
        const std::string subject = kind.is_always ? "an `always` assertion that was not reached"
                                    : count.evaluated == 0 ? "an assertion that was not reached"
                                                           : "an assertion";
        all.push_back({{name, subject + place}, count.satisfied});
    }
    return all;
}

std::optional<std::vector<assertion_report>> assertion_reports(const assertion_counts& counts) {
    std::vector<assertion_report> all;
    for (const auto& [name, count] : counts) {
        const assertion_status& first = count.declaration;
        // Guidance by itself asserts nothing.
        if (first.is_always || first.must_be_reached)
            all.push_back(
                {name, first.is_always ? "always" : "sometimes", first.location, count.evaluated});
    }
    return only_if(!all.empty(), all);
}

std::string format_assertions(const std::optional<std::vector<assertion_report>>& all) {
    constexpr std::size_t listed_max = 12;
    std::vector<std::string> lines;
    for (const assertion_report& each : all.value_or(std::vector<assertion_report>{})) {
        if (each.kind == "always" && each.trials != 0)
            lines.push_back("\"" + each.name + "\" in " + counted(each.trials, "trial"));
    }
    if (lines.size() > listed_max) {
        lines[listed_max - 1] = "and " + grouped(lines.size() - listed_max + 1) + " more (--json)";
        lines.resize(listed_max);
    }
    return fields("asserted", lines);
}

std::string format_occurrences(const std::vector<occurrence_report>& all, std::uint64_t trials) {
    const std::string total = counted(trials, "trial");
    std::string text;
    for (const occurrence_report& each : all) {
        text += wrapped("sometimes " + each.name +
                        (each.trials == 0 ? ": NEVER in " + total + " (" + each.about + ")"
                                          : ": in " + grouped(each.trials) + " of " + total));
    }
    return text;
}

}  // namespace partita::cli
