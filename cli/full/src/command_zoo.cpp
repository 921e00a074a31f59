#include <algorithm>
#include <memory>
#include <optional>

#include <partita/schedules/codec.hpp>

#include <partita/options/plan_options.hpp>
#include <partita/options/reproduction.hpp>
#include <partita/report/failure.hpp>
#include <partita/report/outcome_text.hpp>
#include <partita/report/terminal.hpp>
#include <partita/text/json.hpp>
#include <partita/text/number.hpp>
#include <partita/workers/interruptions.hpp>
#include "stock_commands.hpp"
#include "zoo_hunt.hpp"

namespace partita::cli {
namespace {

// ---- what came of it ----------------------------------------------------------------------------

std::string found_in_words(const hunt& hunt) {
    return padded("found after " + counted(hunt.done.outcome.trials, "trial") + ",", 32) +
           padded(tenths(hunt.done.seconds) + " s, shrunk in " + tenths(hunt.done.shrink_seconds) +
                      " s:",
                  26) +
           "size " + std::to_string(hunt.size()) + ", known " + std::to_string(hunt.known()) + "\n";
}

std::string text_of(const hunt& hunt) {
    const exploration& done = hunt.done;
    const std::string trials =
        counted(done.outcome.trials, "trial") + ", " + tenths(done.seconds) + " s";
    if (done.leak) return "  " + padded(hunt.line, 49) + in_words(*done.leak);
    if (hunt.bug == nullptr) {
        const std::string head = "  " + padded("correct", 9) + padded(hunt.line, 40);
        if (!done.smallest) return head + "silent in " + trials + "\n";
        return head + (hunt.found() ? "FALSE ALARM" : "bound hit") + " after " + trials + ":\n" +
               indented(done.smallest->smallest) +
               in_words(done.smallest->report.verdict, done.smallest->report.violation);
    }
    const std::string head = "  " + padded(hunt.bug->id, 9) + padded(hunt.bug->name, 40);
    if (hunt.found()) return head + found_in_words(hunt);
    return head + (done.smallest ? "a bound was hit after " : "NOT FOUND in ") + trials + "\n";
}

struct summary {
    std::size_t total = 0;
    std::size_t found = 0;
    std::size_t false_alarms = 0;
    std::size_t leaks = 0;      ///< searches that met a trial that was not deterministic
    std::size_t cut_short = 0;  ///< searches of correct variants that a bound ended
    double median_ratio = 0;
};

summary sum_of(const std::vector<hunt>& all) {
    summary made;
    std::vector<double> ratios;
    for (const hunt& each : all) {
        made.leaks += each.done.leak ? 1 : 0;
        if (each.bug == nullptr) {
            made.false_alarms += each.found() ? 1 : 0;
            made.cut_short += each.done.smallest && !each.found() ? 1 : 0;
            continue;
        }
        ++made.total;
        if (!each.found()) continue;
        ++made.found;
        ratios.push_back(each.ratio());
    }
    std::sort(ratios.begin(), ratios.end());
    if (!ratios.empty()) {
        const std::size_t half = ratios.size() / 2;
        made.median_ratio =
            ratios.size() % 2 == 1 ? ratios[half] : (ratios[half - 1] + ratios[half]) / 2;
    }
    return made;
}

std::string json_entry(const hunt& hunt) {
    json_object made;
    made.text("application", hunt.line).number("trials", hunt.done.outcome.trials);
    if (hunt.bug != nullptr) {
        made.text("id", hunt.bug->id).text("name", hunt.bug->name).text("about", hunt.bug->about);
        made.text("provenance", hunt.bug->provenance).flag("found", hunt.found());
        made.number("known_size", hunt.known());
    } else {
        made.flag("silent", !hunt.done.smallest && !hunt.done.leak);
    }
    if (hunt.done.leak) made.raw("nondeterminism", json_of(*hunt.done.leak));
    if (hunt.done.smallest) {
        made.number("size", hunt.size());
        if (hunt.bug != nullptr) made.real("shrink_ratio", hunt.ratio());
        made.text("verdict", to_text(hunt.done.smallest->report.verdict));
        made.raw("violation", json_of(hunt.done.smallest->report.violation));
        made.text("schedule", to_text(hunt.done.smallest->smallest));
    }
    made.real("seconds", hunt.done.seconds).real("shrink_seconds", hunt.done.shrink_seconds);
    return made.done();
}

std::string json_text(const std::vector<hunt>& all, const zoo_arguments& given) {
    std::vector<std::string> bugs;
    std::vector<std::string> correct;
    for (const hunt& each : all) (each.bug != nullptr ? bugs : correct).push_back(json_entry(each));
    const summary sum = sum_of(all);
    json_object made;
    made.number("found", sum.found).number("total", sum.total);
    made.real("median_shrink_ratio", sum.median_ratio).number("false_alarms", sum.false_alarms);
    made.number("cut_short", sum.cut_short).flag("interrupted", interruptions::came() != 0);
    made.number("seed", given.seed).number("trials_max", given.trials_max());
    made.raw("bugs", json_array(bugs)).raw("correct", json_array(correct));
    return made.done() + "\n";
}

std::string closing_words(const summary& sum) {
    std::string text = "found " + std::to_string(sum.found) + " of " + std::to_string(sum.total);
    if (sum.found != 0) {
        text += ", shrunk to " + tenths(sum.median_ratio) + " times the known minimum (median)";
    }
    text += "; false alarms: " + std::to_string(sum.false_alarms);
    if (sum.cut_short != 0) text += "; cut short by a bound: " + std::to_string(sum.cut_short);
    return text + "\n";
}

int hunt_all(const zoo_arguments& given) {
    std::vector<hunt> wanted = hunts_of(given.names);
    std::vector<hunt> all;
    const bug_family* family = nullptr;
    const interruptions taken_down;
    for (hunt& each : wanted) {
        if (each.family != family && !given.json) {
            print(each.family->application.name + ": at most " +
                  counted(given.trials_max(), "trial") + " each, seed " +
                  std::to_string(given.seed) + "; " + in_words(each.family->plan) + "\n");
        }
        family = each.family;
        each.done = run(each, given);
        const bool interrupted = interruptions::came() != 0;
        if (interrupted && !each.found()) break;
        if (!given.json) print(text_of(each));
        all.push_back(std::move(each));
        if (interrupted) break;
    }
    const summary sum = sum_of(all);
    if (interruptions::came() != 0 && !given.json) {
        print("interrupted: " + std::to_string(all.size()) + " of " +
              counted(wanted.size(), "hunt") + " done\n");
    }
    print(given.json ? json_text(all, given) : closing_words(sum));
    if (interruptions::came() != 0) return exit_code::inconclusive;
    if (sum.leaks != 0) return exit_code::nondeterministic;
    if (sum.false_alarms != 0) return exit_code::violated;
    const bool all_done = sum.found == sum.total && sum.cut_short == 0;
    return all_done ? exit_code::holds : exit_code::inconclusive;
}

int list(const zoo_arguments& given) {
    for (const hunt& each : hunts_of(given.names)) {
        if (each.bug == nullptr) continue;
        std::string text = padded(each.bug->id, 6) + each.line + "\n      ";
        text.append(each.bug->about).append("\n      (").append(each.bug->provenance);
        print(text + ")\n");
    }
    return exit_code::holds;
}

int show(const zoo_arguments& given) {
    const std::vector<hunt> all = hunts_of(given.names);
    for (const hunt& each : all) {
        if (each.bug == nullptr) continue;
        if (each.bug != all.front().bug) print("\n");
        std::string text = "# ";
        text.append(each.bug->id).append(": ").append(each.bug->about).append("\n");
        print(text.append(each.bug->schedule));
    }
    return exit_code::holds;
}

}  // namespace

/// Only the stock program has a zoo.
void add_zoo(declaration& to, session& in) {
    const bool stock = std::all_of(zoo().begin(), zoo().end(), [&](const bug_family& family) {
        return std::any_of(
            in.applications.begin(), in.applications.end(),
            [&](const application& each) { return each.name == family.application.name; });
    });
    if (!stock) return;
    const auto given = std::make_shared<zoo_arguments>();
    declaration command = to.sub("zoo", "Hunt the bugs planted in the stock applications",
                                 in.program + " zoo kv --trials 10000 --seed 1");
    command.words({"BUG", "", "An application, an id or a name (all)"}, given->names);
    command.number({"--trials", "N", "At most N trials for each (10000; with --overlays 1000)"},
                   {1, UINT64_MAX}, given->trials);
    command.number({"--seed", "S", "Equal seeds find the same (1)"}, {}, given->seed);
    declare(command, given->workers, true);
    declare_progress(command, given->progress);
    command.toggle("--overlays",
                   "Hunt the correct variants, and bugs that are named, under every overlay",
                   given->overlays);
    command.toggle("--list", "Print the catalogue", given->list);
    command.toggle("--show", "Print the least schedules known", given->show);
    command.toggle("--json", "Print JSON", given->json);
    command.chosen([&in, given] {
        in.chosen = [given] {
            if (given->list) return list(*given);
            if (given->show) return show(*given);
            return given->overlays ? hunt_under_overlays(*given) : hunt_all(*given);
        };
    });
}

}  // namespace partita::cli
