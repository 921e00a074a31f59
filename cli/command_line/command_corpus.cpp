#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>

#include <engine/replaying/stored_secrets.hpp>
#include <engine/wording/json_report.hpp>
#include <partita/corpus/corpus.hpp>
#include <partita/corpus/search_store.hpp>
#include <partita/schedules/codec.hpp>

#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/schedule_source.hpp>
#include <engine/replaying/site_check.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>
#include <partita/text/shell_words.hpp>
#include "stored_commands.hpp"

namespace partita::cli {
namespace {

namespace fs = std::filesystem;

/// Selects the counterexamples that match every field that is set.
struct corpus_filter {
    std::optional<std::string> application;
    std::optional<std::string> property;
    std::optional<std::string> status;
    std::optional<std::string> before;  ///< found before that day, or time: 2026-12-01
    [[nodiscard]] bool empty() const { return !application && !property && !status && !before; }
};

struct corpus_arguments {
    std::string corpus_file;
    std::string id;
    std::string file;
    std::vector<std::string> files;
    std::vector<std::string> variables;
    std::string out;
    corpus_filter filter;
    worker_options workers;
    bool all = false;
    bool json = false;
};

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
int finish(const corpus_arguments& args, const auto& report, const std::string& text) {
    print(args.json ? as_json(report) + "\n" : text);
    return exit_code::holds;
}

corpus open_corpus(const corpus_arguments& args, corpus::access mode) {
    return value_or_throw(corpus::open(args.corpus_file, mode));
}

std::string line_of(const corpus& store, const counterexample& each) {
    const std::string parameters = to_text(schedule{each.schedule.application, {}, {}});
    const std::size_t begin = parameters.find("app ") + 4;
    const std::string application = parameters.substr(begin, parameters.find('\n', begin) - begin);
    const provenance& origin = each.provenance;
    const std::string line = short_id(store, each.id) + "  " + std::string(to_text(each.status)) +
                             "  " + application + "  " + each.violation.property + ": " +
                             each.violation.kind + "  (" +
                             counted(fault_count(each.schedule), "fault") + ", " + origin.strategy +
                             (origin.found_at.empty() ? "" : ", ") + origin.found_at + ")";
    // In a pipe or file, grep and wc need one line per entry.
    return output_on_terminal() ? wrapped(line, 6) : line + "\n";
}

void check(const corpus_filter& filter) {
    const std::string day = filter.before.value_or("2026-12-01").substr(0, 10);
    const bool is_day = day.size() == 10 && day[4] == '-' && day[7] == '-' &&
                        std::count_if(day.begin(), day.end(), is_digit) == 8;
    if (!is_day)
        throw failure("--before " + *filter.before + ": expected a date such as 2026-12-01");
    const std::array statuses{"open", "reproduces", "fixed", "stale"};
    if (filter.status && std::ranges::count(statuses, *filter.status) == 0)
        throw failure("--status " + *filter.status + ": expected one of " + joined(statuses));
}

std::vector<counterexample> selected(const corpus& store, const corpus_filter& filter) {
    check(filter);
    std::vector<counterexample> all = readable_entries(store);
    std::erase_if(all, [&](const counterexample& each) {
        const auto differs = [](const std::optional<std::string>& wanted, std::string_view value) {
            return wanted && *wanted != value;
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

/// Returns the counterexample as the directory `to` must store it; see moved_to().
counterexample moved(const session& invocation, const counterexample& finding,
                     const fs::path& source_file, const fs::path& to) {
    const auto entry = moved_to(invocation, as_stored(finding, finding.id, source_file), to);
    return entry ? *entry->finding : finding;
}

fs::path corpus_directory(const corpus_arguments& args) {
    return fs::path(args.corpus_file).parent_path();
}

// ---- actions -----------------------------------------------------------------------------------

int list_corpus(const corpus_arguments& args) {
    const corpus store = open_corpus(args, corpus::access::read);
    const std::vector<counterexample> all = selected(store, args.filter);
    if (args.json) return finish(args, all, "");
    for (const counterexample& each : all) print(line_of(store, each));
    if (all.empty()) print("no counterexamples\n");
    return exit_code::holds;
}

int show_entry(const corpus_arguments& args) {
    const counterexample found =
        value_or_throw(open_corpus(args, corpus::access::read).find(args.id));
    return finish(args, found, to_text(found));
}

int export_entries(const session& invocation, const corpus_arguments& args) {
    if (args.all != args.id.empty()) throw failure("corpus export: expected an ID or --all");
    const corpus store = open_corpus(args, corpus::access::read);
    const auto entries =
        args.all ? readable_entries(store) : std::vector{value_or_throw(store.find(args.id))};
    make_directory(args.out);
    std::vector<std::string> written;
    for (const counterexample& entry : entries) {
        const counterexample each = moved(invocation, entry, args.corpus_file, args.out);
        const fs::path file = fs::path(args.out) / file_name_of(each);
        write_file(file, to_text(each));
        written.push_back(file.string());
        if (args.json) continue;
        print(written.back() + "\n");
        if (each.id != entry.id)
            complain("counterexample " + short_id(store, entry.id) +
                     " has a new id in that file, because its path to the cluster file differs");
    }
    return finish(args, keyed<std::vector<std::string>>{{"files", written}}, "");
}

int add_file(const session& invocation, const corpus_arguments& args) {
    const isolation_options isolation = isolation_of(args.workers);
    stored_schedule read = read_schedule(args.file);
    const application& app = application_of(invocation, read);
    check_file(app, read);
    const schedule input = effective_schedule(app, read);
    const outcome result = run_warm(app, input, isolation);
    process_runner trials(app, {}, isolation);
    value_or_throw(check_message_types(app, input, result, trials));
    if (!args.json) print(note_on_steps(app, read));
    if (result.verdict == verdict::holds || !result.violation)
        return finish(args, add_report{}, "holds: nothing to keep\n");
    const counterexample found =
        for_corpus(app, counterexample_of(app, input, result, "scenario"), args.corpus_file);
    corpus store = open_corpus(args, corpus::access::write);
    const bool is_new = value_or_throw(store.add(found));
    const std::string name = short_id(store, found.id);
    return finish(args, add_report{is_new, found.id, result.verdict},
                  format_trial(app, result, input) + (is_new ? "added " : "already saved: ") +
                      name + "\n" + replay_line(invocation, name, args.corpus_file));
}

int remove_entries(const corpus_arguments& args) {
    constexpr std::size_t whole_id = 64;
    if (args.id.empty() == args.filter.empty())
        throw failure("corpus remove: expected an ID or a filter (--application, ...)");
    corpus store = open_corpus(args, corpus::access::write);
    std::vector<std::string> ids;
    if (args.id.size() == whole_id) {
        ids.push_back(args.id);  // the entry may be unreadable
    } else if (!args.id.empty()) {
        ids.push_back(value_or_throw(store.find(args.id)).id);
    } else {
        for (const counterexample& each : selected(store, args.filter)) ids.push_back(each.id);
    }
    for (const std::string& each : ids) {
        value_or_throw(store.remove(each));
        if (!args.json) print("removed " + each + "\n");
    }
    return finish(args, keyed<std::vector<std::string>>{{"removed", ids}},
                  ids.empty() ? "no such counterexamples\n" : "");
}

/// Imports nothing if any file is invalid.
int import_files(const session& invocation, const corpus_arguments& args) {
    std::vector<counterexample> read;
    std::vector<std::string> files;
    for (const std::string& each : args.files) {
        if (!std::filesystem::is_directory(each)) {
            files.push_back(each);
            continue;
        }
        for (const auto& file : schedule_files_in(each)) files.push_back(file.string());
    }
    for (const std::string& file : files) {
        const auto entry = value_or_throw(parse_counterexample(read_text_file(file).text, file));
        read.push_back(moved(invocation, entry, file, corpus_directory(args)));
    }
    corpus store = open_corpus(args, corpus::access::write);
    std::vector<std::string> added;
    for (const counterexample& each : read) {
        if (value_or_throw(store.add(each))) added.push_back(each.id);
    }
    return finish(args, import_report{read.size(), added},
                  grouped(added.size()) + " of " + grouped(read.size()) + " were new\n");
}

int merge_corpus(const session& invocation, const corpus_arguments& args) {
    corpus store = open_corpus(args, corpus::access::write);
    const corpus source = value_or_throw(corpus::open(args.file, corpus::access::read));
    // The merge copies all entries as they are. Those that need another path are then replaced.
    std::vector<std::string> misplaced;
    std::vector<counterexample> replacements;
    for (const counterexample& each : value_or_throw(source.list())) {
        counterexample entry = moved(invocation, each, args.file, corpus_directory(args));
        if (entry.id == each.id) continue;
        if (!store.find(each.id)) misplaced.push_back(each.id);
        replacements.push_back(std::move(entry));
    }
    std::size_t added = value_or_throw(store.merge(args.file)) - misplaced.size();
    for (const std::string& id : misplaced) value_or_throw(store.remove(id));
    for (const counterexample& each : replacements)
        added += value_or_throw(store.add(each)) ? 1 : 0;
    return finish(args, keyed<std::size_t>{{"added", added}},
                  counted(added, "new counterexample") + "\n");
}

/// The values that the variables had in that schedule, which the user may have changed since.
void remember_stored_values(const schedule& input, const std::vector<std::string>& names) {
    for (const auto& [parameter, text] : input.application.parameters) {
        for (const word_line& line :
             shell_words(text, parameter).value_or(std::vector<word_line>{})) {
            for (const std::string& word : line.words) {
                const std::string name = word.substr(0, word.find('='));
                if (name != word && std::ranges::count(names, name) != 0 &&
                    marked_names(word).empty())
                    declare_secret(name, word.substr(name.size() + 1));
            }
        }
    }
}

/// Throws failure if its project cannot be loaded, because its secrets are then not known.
counterexample masked_entry(const session& invocation, const corpus_arguments& args,
                            stored_schedule read) {
    const counterexample stored = read.finding.value();
    remember_stored_values(stored.schedule, args.variables);
    return without_former_secrets(application_of(invocation, read), stored);
}

/// Returns the names of the files that it has written.
std::vector<std::string> mask_files(const session& invocation, const corpus_arguments& args) {
    std::vector<stored_schedule> all;
    for (const std::string& path : args.files) {
        for (const fs::path& each :
             fs::is_directory(path) ? schedule_files_in(path) : std::vector<fs::path>{path})
            all.push_back(read_schedule(each));
    }
    std::vector<std::string> written;
    for (const stored_schedule& each : all) {
        if (!each.finding) continue;
        const counterexample entry = masked_entry(invocation, args, each);
        if (entry == *each.finding) continue;
        write_file(each.name, to_text(entry));
        written.push_back(each.name);
    }
    return written;
}

std::vector<std::string> mask_corpus(const session& invocation, const corpus_arguments& args) {
    std::vector<std::pair<std::string, counterexample>> changed;
    for (const stored_schedule& each : read_schedules(args.corpus_file)) {
        counterexample entry = masked_entry(invocation, args, each);
        if (entry != each.finding) changed.emplace_back(each.name, std::move(entry));
    }
    corpus store = open_corpus(args, corpus::access::write);
    std::vector<std::string> ids;
    for (const auto& [former_id, entry] : changed) {
        value_or_throw(store.replace(former_id, entry));
        ids.push_back(entry.id);
    }
    // This writes what searches have learned again, and so masks it.
    if (!value_or_throw(read_search_memories(args.corpus_file)).empty())
        value_or_throw(add_search_memories(args.corpus_file, {}));
    return ids;
}

int mask_entries(const session& invocation, const corpus_arguments& args) {
    const std::vector<std::string> changed =
        args.files.empty() ? mask_corpus(invocation, args) : mask_files(invocation, args);
    return finish(args, keyed<std::vector<std::string>>{{"masked", changed}},
                  counted(changed.size(), "counterexample") + " rewritten\n");
}

void declare(declaration& parser, corpus_filter& filter) {
    parser.word({"--application", "NAME", "Only entries of this application"}, filter.application);
    parser.word({"--property", "NAME", "Only entries that violate this property"}, filter.property);
    parser.word({"--status", "STATUS", "Only this status: open, reproduces, fixed or stale"},
                filter.status);
    parser.word({"--before", "DATE", "Only entries found before DATE, such as 2026-12-01"},
                filter.before);
}

}  // namespace

void add_corpus(declaration& parser, session& invocation) {
    declaration group =
        parser.sub("corpus", "Inspect and edit the store of counterexamples", "list");
    group.needs_sub();
    const auto args = std::make_shared<corpus_arguments>();
    const auto add = [&](const char* name, const char* help, const char* example, auto action) {
        declaration command = group.sub(name, help, example);
        command.runs(invocation, action, args);
        declare_corpus(command, args->corpus_file);
        command.toggle("--json", "Print JSON", args->json);
        return command;
    };
    declaration command = add("list", "List counterexamples", "--json", list_corpus);
    declare(command, args->filter);

    command = add("show", "Print one counterexample in export format", "3f9c", show_entry);
    command.word({"ID", "", "Id prefix, at least four digits", true}, args->id);

    command = add("export", "Write each counterexample to a text file", "--all --out regressions",
                  export_entries);
    command.word({"ID", "", "Id prefix, at least four digits"}, args->id);
    command.toggle("--all", "Export all counterexamples", args->all);
    command.word({"--out", "DIR", "Output directory; created if missing", true}, args->out);

    command =
        add("add", "Run a schedule and keep it if it does not hold", "lost.schedule", add_file);
    command.word({"FILE", "", "A schedule file or a cluster file", true}, args->file);
    declare(command, args->workers, false);

    command = add("remove", "Remove counterexamples by id or filter", "3f9c", remove_entries);
    command.word({"ID", "", "Id prefix, at least four digits"}, args->id);
    declare(command, args->filter);

    command = add("import", "Add exported files", "regressions", import_files);
    command.words({"FILE", "", "Files written by corpus export, or their directory", true},
                  args->files);

    command = add("merge", "Add all entries of another corpus", "other.db", merge_corpus);
    command.word({"FILE", "", "The other corpus", true}, args->file);

    command = add("mask", "Remove the values of secrets that an earlier release has stored",
                  "regressions", mask_entries);
    command.words({"PATH", "", "Exported files or their directories, instead of the corpus"},
                  args->files);
    command.words({"--env", "NAME", "A variable whose value is a secret too; may be repeated"},
                  args->variables);
}

}  // namespace partita::cli
