#include "corpus_actions.hpp"

#include <algorithm>
#include <array>
#include <filesystem>

#include <cli/report/json_report.hpp>
#include <partita/corpus/corpus.hpp>
#include <partita/schedules/codec.hpp>

#include <cli/options/files.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/options/schedule_source.hpp>
#include <cli/options/site_check.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/outcome_text.hpp>
#include <cli/report/provenance.hpp>
#include <cli/report/terminal.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {
namespace {

namespace fs = std::filesystem;

struct add_report {
    bool added = false;
    std::optional<std::string> id;
    partita::verdict verdict = partita::verdict::holds;
};
PARTITA_MESSAGE(add_report, added, id, verdict)

struct import_report {
    std::size_t read = 0;
    std::vector<std::string> added;
};
PARTITA_MESSAGE(import_report, read, added)

/// Prints either the report as JSON or the text. Returns the exit code for success.
int finish(const corpus_action& action, const auto& report, const std::string& text) {
    print(action.json ? as_json(report) + "\n" : text);
    return exit_code::holds;
}

corpus open(const corpus_action& action, corpus::access mode) {
    return value_or_throw(corpus::open(action.file, mode));
}

std::string line_of(const corpus& store, const counterexample& each) {
    const std::string parameters = to_text(schedule{each.schedule.application, {}, {}});
    const std::size_t begin = parameters.find("app ") + 4;
    const std::string application = parameters.substr(begin, parameters.find('\n', begin) - begin);
    const provenance& origin = each.provenance;
    // Not wrapped, so that grep and wc see one line per entry.
    return short_id(store, each.id) + "  " + std::string(to_text(each.status)) + "  " +
           application + "  " + each.violation.property + ": " + each.violation.kind + "  (" +
           counted(fault_count(each.schedule), "fault") + ", " + origin.strategy +
           (origin.found_at.empty() ? "" : ", ") + origin.found_at + ")\n";
}

void check(const corpus_filter& filter) {
    const std::string day = filter.before.value_or("2026-12-01").substr(0, 10);
    const bool is_day = day.size() == 10 && day[4] == '-' && day[7] == '-' &&
                        std::count_if(day.begin(), day.end(), is_digit) == 8;
    if (!is_day)
        throw failure("--before " + *filter.before + ": expected a date such as 2026-12-01");
    const std::array statuses{"open", "reproduces", "fixed", "stale"};
    if (filter.status &&
        std::find(statuses.begin(), statuses.end(), *filter.status) == statuses.end())
        throw failure("--status " + *filter.status +
                      ": expected one of open, reproduces, fixed, stale");
}

std::vector<counterexample> selected(const corpus& store, const corpus_filter& filter) {
    check(filter);
    std::vector<counterexample> all = readable(store);
    std::erase_if(all, [&](const counterexample& each) {
        const auto differs = [](const std::optional<std::string>& wanted, std::string_view is) {
            return wanted && *wanted != is;
        };
        return differs(filter.application, each.schedule.application.name) ||
               differs(filter.property, each.violation.property) ||
               differs(filter.status, to_text(each.status)) ||
               (filter.before && each.provenance.found_at >= *filter.before);
    });
    return all;
}

/// Sanitises the application's name, which may contain any character.
std::string file_name_of(const counterexample& counterexample) {
    return as_identifier(counterexample.schedule.application.name, '-') + "-" +
           counterexample.id.substr(0, 12) + ".schedule";
}

void make_directory(const fs::path& directory) {
    std::error_code status;
    fs::create_directories(directory, status);
    if (!fs::is_directory(directory)) {
        throw failure(directory.string() + ": cannot create the directory: " + status.message());
    }
}

}  // namespace

std::vector<counterexample> readable(const corpus& store, std::size_t* damaged) {
    std::vector<error> errors;
    std::vector<counterexample> all = value_or_throw(store.list(&errors));
    for (const error& each : errors) complain(each.message + " (skipped)");
    if (damaged != nullptr) *damaged = errors.size();
    return all;
}

int list_corpus(const corpus_action& action, const corpus_filter& filter) {
    const corpus store = open(action, corpus::access::read);
    const std::vector<counterexample> all = selected(store, filter);
    if (action.json) return finish(action, all, "");
    for (const counterexample& each : all) print(line_of(store, each));
    if (all.empty()) print("no counterexamples\n");
    return exit_code::holds;
}

int show_entry(const corpus_action& action, const std::string& id) {
    const counterexample found = value_or_throw(open(action, corpus::access::read).find(id));
    return finish(action, found, to_text(found));
}

int export_entries(const corpus_action& action, const std::string& id,
                   const std::string& directory) {
    const corpus store = open(action, corpus::access::read);
    const auto selected =
        id.empty() ? readable(store) : std::vector{value_or_throw(store.find(id))};
    make_directory(directory);
    std::vector<std::string> written;
    for (const counterexample& each : selected) {
        const fs::path file = fs::path(directory) / file_name_of(each);
        write_file(file, to_text(each));
        written.push_back(file.string());
        if (!action.json) print(written.back() + "\n");
    }
    return finish(action, keyed<std::vector<std::string>>{{"files", written}}, "");
}

int add_file(const session& invocation, const corpus_action& action, const std::string& file,
             const isolation_options& isolation) {
    const stored_schedule read = read_schedule(file);
    const application& app = application_of(invocation, read);
    check_file(app, read);
    const schedule input = effective_schedule(app, read);
    const outcome result = run_isolated(app, input, isolation);
    process_runner trials(app, {}, isolation);
    value_or_throw(check_message_types(app, input, result, trials));
    if (!action.json) print(note_on_steps(app, read));
    if (result.verdict == verdict::holds || !result.violation)
        return finish(action, add_report{}, "holds: nothing to keep\n");
    const counterexample found = make_counterexample(input, result.verdict, *result.violation,
                                                     result.trace_hash, provenance_of("scenario"));
    corpus store = open(action, corpus::access::write);
    const bool fresh = value_or_throw(store.add(found));
    const std::string name = short_id(store, found.id);
    return finish(action, add_report{fresh, found.id, result.verdict},
                  format_trial(app, result, input) + (fresh ? "added " : "already saved: ") + name +
                      "\n" + replay_line(invocation, name, action.file));
}

int remove_entries(const corpus_action& action, const std::string& id,
                   const corpus_filter& filter) {
    constexpr std::size_t whole_id = 64;
    if (id.empty() == filter.empty())
        throw failure("corpus remove: expected an ID or a filter (--application, ...)");
    corpus store = open(action, corpus::access::write);
    std::vector<std::string> ids;
    if (id.size() == whole_id) {
        ids.push_back(id);  // the entry may be unreadable
    } else if (!id.empty()) {
        ids.push_back(value_or_throw(store.find(id)).id);
    } else {
        for (const counterexample& each : selected(store, filter)) ids.push_back(each.id);
    }
    for (const std::string& each : ids) {
        value_or_throw(store.remove(each));
        if (!action.json) print("removed " + each + "\n");
    }
    return finish(action, keyed<std::vector<std::string>>{{"removed", ids}},
                  ids.empty() ? "no such counterexamples\n" : "");
}

int import_files(const corpus_action& action, const std::vector<std::string>& files) {
    std::vector<counterexample> read;
    for (const std::string& file : files)
        read.push_back(value_or_throw(parse_counterexample(read_text_file(file).text, file)));
    corpus store = open(action, corpus::access::write);
    std::vector<std::string> fresh;
    for (const counterexample& each : read) {
        if (value_or_throw(store.add(each))) fresh.push_back(each.id);
    }
    return finish(action, import_report{read.size(), fresh},
                  grouped(fresh.size()) + " of " + grouped(read.size()) + " were new\n");
}

int merge_corpus(const corpus_action& action, const std::string& other) {
    corpus store = open(action, corpus::access::write);
    const std::size_t fresh = value_or_throw(store.merge(other));
    return finish(action, keyed<std::size_t>{{"added", fresh}},
                  counted(fresh, "new counterexample") + "\n");
}

}  // namespace partita::cli
