#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <new>
#include <optional>

#include <engine/wording/json_report.hpp>
#include <partita/checkers/check.hpp>
#include <partita/checkers/history_codec.hpp>
#include <partita/checkers/initial_state.hpp>
#include <partita/checkers/jepsen_rules.hpp>
#include <partita/checkers/operation_counts.hpp>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/files.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/decimal.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct check_arguments {
    std::optional<std::string> file;
    std::optional<std::string> model;
    std::optional<std::string> consistency;
    std::optional<std::string> format;
    std::optional<std::string> initial;
    bool keyed = false;
    bool list = false;
    bool json = false;
    bool verbose = false;
    bool line_order = false;
    bool as_jepsen = false;
    std::optional<std::uint64_t> steps_max;
    std::string memory_max = "4GiB";
};

/// While it exists, the process may allocate this many more bytes, or fewer under `ulimit`. Beyond
/// that it prints a report and exits as inconclusive. It does not throw: with g++ 12, an exception
/// in the copy of a std::variant crashes.
class memory_limit {
   public:
    explicit memory_limit(std::size_t bytes) : previous_handler_(std::set_new_handler(&stop)) {
        constexpr int data_column = 6;
        std::size_t pages = 0;
        std::ifstream sizes("/proc/self/statm");
        for (int column = 0; column < data_column; ++column) sizes >> pages;
        ::getrlimit(RLIMIT_DATA, &previous_limit_);
        rlimit limit = previous_limit_;
        limit.rlim_cur = std::min<rlim_t>(
            limit.rlim_cur, pages * static_cast<std::size_t>(::getpagesize()) + bytes);
        ::setrlimit(RLIMIT_DATA, &limit);
    }
    ~memory_limit() {
        ::setrlimit(RLIMIT_DATA, &previous_limit_);
        std::set_new_handler(previous_handler_);
    }
    memory_limit(const memory_limit&) = delete;
    memory_limit& operator=(const memory_limit&) = delete;

    static void set_report(const std::string& text) { last_report = legible_lines(text); }

   private:
    static void stop() {
        std::fputs(last_report.c_str(), stdout);
        std::fflush(stdout);
        ::_exit(exit_code::inconclusive);
    }

    static inline std::string last_report;
    std::new_handler previous_handler_;
    rlimit previous_limit_{};
};

struct checker_report : history_checker {};
PARTITA_PARTIAL_MESSAGE(checker_report, model, consistency, about)

std::string list_of(const std::vector<history_checker>& all, bool json) {
    if (json) return as_json(reports_on<checker_report>(all)) + "\n";
    std::string text;
    for (const history_checker& each : all)
        text += each.model + ", " + each.consistency + "\n" + hanging("", each.about, 4);
    return text;
}

const history_checker& checker_for(const check_arguments& args) {
    const auto& all = history_checkers();
    std::vector<std::string> models;
    std::vector<std::string> consistencies;
    for (const history_checker& each : all) {
        if (std::ranges::count(models, each.model) == 0) models.push_back(each.model);
        if (each.model != args.model) continue;
        if (!args.consistency || each.consistency == *args.consistency) return each;
        consistencies.push_back(each.consistency);
    }
    if (!args.model) throw failure("--model: expected one of " + joined(models));
    if (consistencies.empty()) {
        throw failure("--model " + *args.model + ": unknown model, expected one of " +
                      joined(models));
    }
    throw failure("--consistency " + *args.consistency + ": not supported by model " + *args.model +
                  ", expected one of " + joined(consistencies));
}

history_form form_for(const check_arguments& args, std::string_view text) {
    if (!args.format) return form_of(text);
    if (*args.format == "edn") return history_form::edn;
    if (*args.format == "json") return history_form::json_lines;
    if (*args.format == "log") return history_form::log;
    throw failure("--format " + *args.format + ": expected json, edn or log");
}

std::size_t memory_bytes(const std::string& text) {
    constexpr std::array<quantity_unit, 4> units{
        {{"MB", 1'000'000}, {"MiB", 1 << 20}, {"GB", 1'000'000'000}, {"GiB", 1 << 30}}};
    std::string_view rest = text;
    const auto bytes = take_quantity(rest, units, std::uint64_t{1} << 50);
    if (!bytes || *bytes == 0 || !rest.empty())
        throw failure("--memory-max " + text + ": expected a size such as 512MiB or 8GiB");
    return *bytes;
}

/// The line of the event at a position.
std::size_t line_at(const client_history& operations, std::uint64_t position) {
    for (const client_operation& each : operations) {
        if (each.invoked == position) return each.line;
        if (each.responded == position) return each.response_line;
    }
    return 0;
}

std::string quoted(const client_operation& operation) {
    if (is_initial(operation)) return "assumed: " + to_text(operation);
    std::string text = std::to_string(operation.line);
    text = operation.response_line == 0 || operation.response_line == operation.line
               ? "line " + text
               : "lines " + text + " and " + std::to_string(operation.response_line);
    return text + ": " + to_text(operation);
}

std::size_t count_in_file(const client_history& operations) {
    return operations.size() -
           static_cast<std::size_t>(std::ranges::count_if(operations, is_initial));
}

struct cited_operation {
    std::size_t index = 0;
    const client_history& all;
    std::string operation = to_text(all[index]);
    std::size_t line = all[index].line;
    std::size_t response_line = all[index].response_line;
};
PARTITA_PARTIAL_MESSAGE(cited_operation, operation, line, response_line)

struct function_report : function_count {};
PARTITA_PARTIAL_MESSAGE(function_report, function, ok, failed, unknown)

struct check_report : check_outcome, history_checker {
    const history_file& file;
    const std::vector<function_count>& counts;
    std::vector<function_report> functions = reports_on<function_report>(counts);
    std::vector<cited_operation> evidence =
        reports_on<cited_operation>(check_outcome::evidence, file.operations);
    std::vector<cited_operation> witness =
        reports_on<cited_operation>(check_outcome::witness, file.operations);
    std::size_t operations = count_in_file(file.operations);
    std::size_t prefix_line =
        prefix_end == client_operation::never ? 0 : line_at(file.operations, prefix_end);
    std::string_view order = file.order;
    std::vector<std::string> notes = file.notes;
};
PARTITA_PARTIAL_MESSAGE(check_report, model, consistency, verdict, kind, explanation, evidence,
                        witness, operations, functions, prefix_line, order, notes, steps)

std::string format_check(const history_file& file, const check_outcome& found) {
    constexpr std::size_t evidence_max = 20;
    const client_history& operations = file.operations;
    std::string text = "verdict: " + std::string(to_text(found.verdict)) + "\n";
    if (found.verdict == verdict::holds) {
        return text + counted(count_in_file(operations), "operation") + ", " +
               counted(found.steps, "step") + "\n";
    }
    text += "kind: " + found.kind + "\n" + wrapped("because: " + found.explanation);
    if (found.prefix_end != client_operation::never) {
        text += "shortest illegal prefix: up to line " +
                std::to_string(line_at(operations, found.prefix_end));
        text += file.order == "line" ? "\n"
                                     : ", with events sorted by " + std::string(file.order) + "\n";
    }
    for (std::size_t index = 0; index < found.evidence.size(); ++index) {
        if (index == 1 && found.evidence.size() > evidence_max + 1) {
            index = found.evidence.size() - evidence_max;
            text += "related:      " + counted(index - 1, "more operation") + " (see --json)\n";
        }
        text += (index == 0 ? "does not fit: " : "related:      ") +
                quoted(operations[found.evidence[index]]) + "\n";
    }
    return text;
}

history_file load_history(const check_arguments& arguments) {
    const std::string& name = *arguments.file;
    history_options options{.keyed_values = arguments.keyed,
                            .bounds = {.event_bytes_max = std::size_t{64} << 20},
                            .line_order = arguments.line_order};
    const decoded_text input = read_text_file(name, options.bounds.bytes_max);
    options.form = form_for(arguments, input.text);
    history_file file = value_or_throw(read_history(input.text, name, options));
    if (arguments.verbose) {
        constexpr std::array forms{"JSON", "EDN", "Jepsen log"};
        complain(name + ": " + forms.at(static_cast<std::size_t>(options.form)) + ", " +
                 std::string(input.encoding) + ", " + counted(file.operations.size(), "operation") +
                 " ordered by " + std::string(file.order) + ", " +
                 counted(file.skipped, "other record") + " skipped");
    }
    // An empty history holds for every model, so the file is more likely the wrong one.
    if (file.operations.empty())
        throw failure(name + ": no operation: expected events with process, type, f and value");
    return file;
}

bool looks_keyed(const client_history& operations) {
    return std::ranges::all_of(operations, [](const client_operation& it) {
        const history_values* const pair = it.argument.list();
        return pair != nullptr && pair->size() == 2 && pair->front().list() == nullptr &&
               it.key.nothing();
    });
}

constexpr std::size_t retried_operations_max = 100'000;

result<check_outcome> run_check(const check_arguments& arguments, const history_checker& checker,
                                client_history& operations, const check_bounds& bounds) {
    return arguments.initial
               ? check_from(initial_value(*arguments.initial), checker, operations, bounds)
               : checker.check(operations, bounds);
}

/// A history without successful operations is legal in every model, so `holds` would mislead.
void require_success(const std::vector<function_count>& counts, check_outcome& outcome,
                     history_file& file) {
    if (outcome.verdict != verdict::holds) return;
    const auto has = [&](std::size_t function_count::*number) {
        return std::ranges::any_of(counts, [&](const auto& it) { return it.*number != 0; });
    };
    if (!has(&function_count::ok)) {
        outcome.verdict = verdict::inconclusive;
        outcome.kind = "nothing succeeded";
        outcome.explanation = "no operation has the outcome ok, so the check proves nothing";
        outcome.witness.clear();
    } else if (has(&function_count::updates) && !has(&function_count::ok_updates)) {
        file.notes.emplace_back("no update is known to have succeeded, so the check proves little");
    }
}

/// Returns a note if Jepsen's checker would not report this violation, or might not.
std::optional<std::string> jepsen_note(const check_arguments& arguments,
                                       const history_checker& checker, const check_outcome& outcome,
                                       const client_history& operations,
                                       const check_bounds& bounds) {
    // A second check of a long history could exceed the memory; look only at the evidence.
    const bool is_retried = operations.size() <= retried_operations_max;
    client_history copy;
    if (is_retried) {
        std::ranges::remove_copy_if(operations, std::back_inserter(copy), is_initial);
    } else {
        for (const std::size_t index : outcome.evidence) copy.push_back(operations[index]);
    }
    const jepsen_rules rules = apply_jepsen_rules(checker, copy);
    if (rules.difference.empty()) return std::nullopt;
    const std::string note = rules.difference + "; with --as-jepsen, ";
    const auto retry = is_retried ? std::optional(run_check(arguments, rules.checker, copy, bounds))
                                  : std::nullopt;
    if (!retry || !*retry || (*retry)->verdict == verdict::inconclusive)
        return note + "the verdict may differ";
    if ((*retry)->verdict == verdict::holds) return note + "this history holds";
    if ((*retry)->kind == outcome.kind && (*retry)->prefix_end == outcome.prefix_end)
        return std::nullopt;
    return note + "this history has another violation";
}

/// Points out options that may suit the history better.
void add_hints(const check_arguments& arguments, const history_checker& checker,
               const check_outcome& outcome, history_file& file) {
    const auto has_value = [](const client_operation& it) {
        return it.outcome == response_kind::ok &&
               (!it.argument.nothing() ||
                (!it.result.nothing() && !std::holds_alternative<bool>(it.result.is)));
    };
    if ((checker.model == "lock" || checker.model == "mutex") &&
        std::ranges::any_of(file.operations, has_value))
        file.notes.emplace_back(
            "values are ignored: `key` names a lock, and --model fenced-lock checks fences");
    if (!file.ignored.empty() &&
        (outcome.verdict == verdict::violated || arguments.verbose || file.uninvoked != 0))
        file.notes.push_back("entries that were ignored: " + joined_names(file.ignored, in_quotes));
    if (outcome.kind == "step bound") file.notes.emplace_back("--steps-max raises the bound");
    if (outcome.kind == "memory bound")
        file.notes.emplace_back("a search may use half of --memory-max");
    if (outcome.verdict != verdict::violated || arguments.initial) return;
    if (file.operations.size() <= retried_operations_max) {
        client_history copy = file.operations;
        const auto retry = check_from(std::nullopt, checker, copy, {.steps_max = 1'000'000});
        if (!retry || (retry->verdict == verdict::violated && !is_initial(copy.front()))) return;
    }
    file.notes.emplace_back(
        "if the history does not begin with an empty system, use --initial unknown");
}

int check_history_file(const check_arguments& arguments) {
    if (arguments.list) {
        print(list_of(history_checkers(), arguments.json));
        return exit_code::holds;
    }
    history_checker checker = checker_for(arguments);
    if (!arguments.file) throw failure("FILE: expected a history");
    history_file file;
    std::vector<function_count> counts;
    const auto report = [&](const check_outcome& outcome) {
        if (arguments.json) return as_json(check_report{outcome, checker, file, counts}) + "\n";
        std::string text = format_check(file, outcome);
        for (const function_count& each : counts) text += to_text(each) + "\n";
        for (const std::string& each : file.notes) text += wrapped("note: " + each);
        return text;
    };
    const auto begin_phase = [&](const std::string& activity) {
        check_outcome outcome;
        outcome.verdict = verdict::inconclusive;
        outcome.kind = "memory bound";
        outcome.explanation = activity + " needs more memory than --memory-max " +
                              arguments.memory_max + " or the system allows";
        memory_limit::set_report(report(outcome));
    };
    const std::size_t bytes_max = memory_bytes(arguments.memory_max);
    begin_phase("reading " + *arguments.file);
    const memory_limit limit(bytes_max);
    file = load_history(arguments);
    client_history& operations = file.operations;
    counts = count_operations(operations);
    if (arguments.as_jepsen) {
        jepsen_rules rules = apply_jepsen_rules(checker, operations);
        checker = std::move(rules.checker);
        if (!rules.difference.empty()) file.notes.push_back("--as-jepsen: " + rules.difference);
    }
    begin_phase("checking " + counted(operations.size(), "operation") + " as " + checker.model);
    const check_bounds bounds{
        arguments.steps_max.value_or(check_bounds{}.steps_max + 200 * operations.size()),
        bytes_max / 2};
    auto outcome = run_check(arguments, checker, operations, bounds);
    if (!outcome)
        throw failure(*arguments.file + ": " + outcome.error().message +
                      (looks_keyed(operations) ? "; for values [key, value], use --keyed" : ""));
    require_success(counts, *outcome, file);
    if (outcome->verdict == verdict::violated && !arguments.as_jepsen) {
        if (auto note = jepsen_note(arguments, checker, *outcome, operations, bounds))
            file.notes.push_back(*std::move(note));
    }
    add_hints(arguments, checker, *outcome, file);
    print(report(*outcome));
    return exit_code_of(outcome->verdict);
}

}  // namespace

void add_check(declaration& parser, session& invocation) {
    declaration command = parser.sub("check", "Check a history of any system against a model",
                                     "--model cas-register history.jsonl");
    auto& args = command.runs<check_arguments>(invocation, check_history_file);
    command.word({"FILE", "", "JSON, EDN or a Jepsen log; - for standard input"}, args.file);
    command.word({"--model", "MODEL", "Model of the operations (see --list)"}, args.model);
    command.word({"--consistency", "LEVEL", "Consistency level (default: depends on the model)"},
                 args.consistency);
    command.word({"--initial", "VALUE",
                  "The initial state (default: empty): a value such as 0 or '', or unknown"},
                 args.initial);
    command.word({"--format", "FORM", "json, edn or log (default: detected)"}, args.format);
    command.toggle("--keyed", "Values are [key, value], as in jepsen.independent", args.keyed);
    command.number({"--steps-max", "N",
                    "Stop after this many steps (default: 20000000 plus 200 per operation)"},
                   {1, UINT64_MAX}, args.steps_max);
    command.word({"--memory-max", "SIZE", "Stop at this much memory (default: 4GiB)"},
                 args.memory_max);
    command.toggle("--as-jepsen", "Accept what Knossos and Elle accept, such as a read of nil",
                   args.as_jepsen);
    command.toggle("--line-order", "Ignore the time and index of events", args.line_order);
    command.toggle("--verbose", "Print the detected format, encoding and order", args.verbose);
    command.toggle("--list", "Print all models and levels", args.list);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
