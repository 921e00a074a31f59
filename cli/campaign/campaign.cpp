#include <cli/campaign/campaign.hpp>

#include <algorithm>
#include <map>
#include <set>

#include <CLI/CLI.hpp>

#include <cli/campaign/unit_outcome.hpp>
#include <cli/campaign/working_directory.hpp>
#include <cli/report/failure.hpp>
#include <cli/searches/crash_test_options.hpp>
#include <cli/searches/program_target.hpp>
#include <cli/searches/search_options.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/input_files.hpp>
#include <engine/replaying/known_bugs.hpp>
#include <engine/replaying/stored_inputs.hpp>
#include <partita/corpus/search_store.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

namespace partita::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t units_max = 1'000'000;

/// The options of a line: only those that affect the results. Options that control execution belong
/// to the command that runs the campaign.
struct line_arguments {
    trial_options trial;
    plan_options plan;
    std::string seeds = "1";
    std::uint64_t trials = 10'000;
    std::uint64_t commands = 0;
    bool judges_first_start = false;
    bool keeps_going = false;
    std::uint64_t parts = 1;
    std::string from;
    suite_options suite;
    std::uint64_t test_trials = 200;
    crash_test_options crash;
};

struct seed_range {
    std::uint64_t first = 1;
    std::uint64_t last = 1;
};

seed_range parse_seeds(const std::string& text) {
    const std::size_t dots = std::min(text.find(".."), text.size());
    const auto first = parse_number(text.substr(0, dots));
    const auto last = dots == text.size() ? first : parse_number(text.substr(dots + 2));
    if (!first || !last || *last < *first || *last - *first >= units_max) {
        throw failure("--seeds " + text +
                      ": expected a number, or a range such as 1..100 of up to " +
                      grouped(units_max));
    }
    return {*first, *last};
}

random_search read_explore(const session& invocation, const line_arguments& args) {
    if (args.commands != 0 && (args.trial.file || !args.trial.lines.empty()))
        throw failure("--commands: with --schedule or --with, the workload is fixed");
    subject target = subject_of(invocation, args.trial);
    const fault_plan plan = random_plan_of(args.plan, target);

    check_first_start(target.app, target.base, args.judges_first_start);
    const auto [first, last] = parse_seeds(args.seeds);
    std::vector<fault_kind> named = named_kinds(args.plan, target);
    return {.target = std::move(target),
            .plan = plan,
            .first_seed = first,
            .last_seed = last,
            .trials = args.trials,
            .commands = args.commands,
            .named = std::move(named),
            .judges_first_start = args.judges_first_start,
            .keeps_going = args.keeps_going};
}

exhaustive_search read_exhaust(const session& invocation, const line_arguments& args) {
    subject target = subject_of(invocation, args.trial);
    const fault_plan plan = exhaustive_plan_of(args.plan, target);
    if (kinds_of(plan).empty())
        throw failure("expected --kinds and its bounds to allow at least one fault");
    const bool expects_faults = !named_kinds(args.plan, target).empty();
    return {std::move(target), plan, args.parts, expects_faults};
}

regression_search read_regress(const line_arguments& args) {
    const fs::path path = args.from;
    regression_search search{read_schedules(path), {}};
    const bool is_directory = fs::is_directory(path);
    for (const stored_schedule& each : search.schedules) {
        if (is_directory) {
            search.commands.push_back({"replay", args.from / fs::path(each.name).filename()});
        } else {
            search.commands.push_back({"replay", each.name, "--corpus", args.from});
        }
    }
    return search;
}

suite_search read_test(const session& invocation, const line_arguments& args) {
    if (invocation.list_suite == nullptr)
        throw failure("test: only the program partita has the runners of tests");
    check_suite_options(invocation, args.suite);
    const auto [first, last] = parse_seeds(args.seeds);
    return {.options = args.suite,
            .tests = invocation.list_suite(args.suite).tests,
            .first_seed = first,
            .seeds = last - first + 1,
            .trials = args.test_trials,
            .keeps_going = args.keeps_going};
}

crash_state_search read_crash_test(const session& invocation, const line_arguments& args) {
    // A campaign has no budget of time.
    constexpr std::uint64_t usual_states_max = 100'000;
    if (invocation.make_crash_source == nullptr)
        throw failure("crash-test: only the program partita has crash tests");
    crash_options states = args.crash.states;
    if (states.trials_max == UINT64_MAX) states.trials_max = usual_states_max;
    return {crash_subject(invocation, args.crash), states};
}

void declare_all(declaration& parser, line_arguments& args) {
    constexpr number_range any{1, UINT64_MAX};
    declaration random = parser.sub("explore", "");
    declare(random, args.trial);
    declare(random, args.plan);
    random.word({"--seeds,--seed", "FIRST..LAST", ""}, args.seeds);
    random.number({"--trials", "N", ""}, any, args.trials);
    random.number({"--commands", "N", ""}, {1, 10'000}, args.commands);
    declare_delay_max(random, args.trial.delay_max);
    random.toggle("--keep-going", "", args.keeps_going);
    declare_first_start(random, args.judges_first_start);
    declaration exhaustive = parser.sub("exhaust", "");
    declare(exhaustive, args.trial);
    declare(exhaustive, args.plan);
    exhaustive.number({"--parts", "N", ""}, {1, 100'000}, args.parts);
    parser.sub("regress", "").path({"FILE|DIR", "", "", true}, args.from);
    declaration tests = parser.sub("test", "");
    declare(tests, args.suite);
    tests.word({"--seeds,--seed", "FIRST..LAST", ""}, args.seeds);
    tests.number({"--trials", "N", ""}, any, args.test_trials);
    tests.toggle("--keep-going", "", args.keeps_going);

    declaration crashes = parser.sub("crash-test", "");
    declare(crashes, args.crash);
    // These two always do.
    for (declaration* const each : {&exhaustive, &crashes})
        each->toggle("--keep-going", "", args.keeps_going);
}

/// Parses the words like a command line.
std::string parse_words(std::vector<std::string> words, line_arguments& args) {
    CLI::App root;
    root.set_help_flag("");
    root.require_subcommand(1);
    declaration parser(root);
    declare_all(parser, args);

    std::ranges::reverse(words);  // CLI11 expects reverse order
    try {
        root.parse(std::move(words));
    } catch (const CLI::ParseError& error) {
        if (root.get_subcommands().empty())
            throw failure(
                "expected explore, exhaust, test, crash-test or regress, followed by arguments");
        throw failure(root.get_subcommands().front()->get_name() + ": " + error.what());
    }
    return root.get_subcommands().front()->get_name();
}

campaign_line read_line(const session& invocation, const word_line& line) {
    line_arguments args;
    const std::string verb = parse_words(with_program_target(invocation, line.words), args);
    campaign_line entry{line.number, line.words, regression_search{}, 0};
    if (verb == "explore") {
        random_search search = read_explore(invocation, args);
        entry.units = search.last_seed - search.first_seed + 1;
        entry.search = std::move(search);
    } else if (verb == "exhaust") {
        entry.units = args.parts;
        entry.search = read_exhaust(invocation, args);
    } else if (verb == "crash-test") {
        entry.units = 1;
        entry.search = read_crash_test(invocation, args);
    } else if (verb == "test") {
        suite_search search = read_test(invocation, args);
        entry.units = search.tests.size() * search.seeds;
        entry.search = std::move(search);
    } else {
        regression_search search = read_regress(args);
        entry.units = search.schedules.size();
        entry.search = std::move(search);
    }
    return entry;
}

/// Identifies each system under test once, because that takes a trial.
class system_identities {
   public:
    const std::string& of(const application& app, const schedule& input) {
        const schedule system{input.application, {}, {}};
        const auto [entry, is_new] = identities_.try_emplace(to_json(system));
        if (is_new) entry->second = system_identity(app, input, {.jobs = jobs});
        for (const auto& [machine, digest] : images_of(app, input)) images[machine].insert(digest);
        return entry->second;
    }

    std::map<std::string, std::set<std::string>> images;  ///< their digests, by machine
    std::size_t jobs = 1;

   private:
    std::map<std::string, std::string> identities_;  // by application and parameters
};

/// Shards that have resolved `today` differently do not belong to one campaign.
std::string date_of(const schedule& base) {
    const auto date = base.application.parameters.find(date_input);
    return date == base.application.parameters.end() ? "" : date->second;
}

/// Returns the external input that the line depends on.
std::string external_input(const session& invocation, const campaign_line& line,
                           system_identities& systems) {
    if (const auto* const search = std::get_if<exhaustive_search>(&line.search))
        return to_json(search->target.base) + systems.of(search->target.app, search->target.base);
    if (const auto* const search = std::get_if<crash_state_search>(&line.search))
        return to_json(search->target.base) + systems.of(search->target.app, search->target.base);
    if (const auto* const search = std::get_if<random_search>(&line.search))
        return (search->target.has_schedule ? to_json(search->target.base)
                                            : date_of(search->target.base)) +
               systems.of(search->target.app, search->target.base);
    std::string all;
    // A trial of each test would take too long. A shard has the files that its own have read.
    if (const auto* const search = std::get_if<suite_search>(&line.search)) {
        for (const listed_test& each : search->tests)
            all += each.name + '\0' + one_line_of(each.command) + each.selection + "\n";
        return all;
    }
    for (stored_schedule each : std::get<regression_search>(line.search).schedules) {
        all += each.finding ? to_text(*each.finding) : to_json(each.schedule) + "\n";
        // Otherwise the unit reports that it is stale.
        if (resolve(invocation, each))
            all += systems.of(*each.app, effective_schedule(*each.app, each));
    }
    return all;
}

}  // namespace

campaign parse_campaign(const session& invocation, std::string_view text, const std::string& source,
                        const fs::path& directory, std::size_t jobs) {
    campaign result;
    result.directory = fs::canonical(directory.empty() ? "." : directory);
    const working_directory within(result.directory);
    system_identities systems;
    systems.jobs = jobs;
    std::string all;
    for (const word_line& each : value_or_throw(shell_words(text, source))) {
        try {
            result.lines.push_back(read_line(invocation, each));
            result.units += result.lines.back().units;
            if (result.units > units_max)
                throw failure("more than " + grouped(units_max) + " units of work");
        } catch (const std::exception& error) {
            throw failure(source + ":" + std::to_string(each.number) + ": " +
                          one_line(error.what()));
        }
        all += content_digest(shell_line(each.words)) +
               content_digest(external_input(invocation, result.lines.back(), systems));
    }
    if (result.lines.empty()) {
        throw failure(source +
                      ": expected a line such as 'explore kv --seeds 1..100 --trials 1000'");
    }
    result.digest = content_digest(all);
    for (const auto& [machine, digests] : systems.images)
        result.images[machine] = joined(digests, " ");
    return result;
}

campaign read_campaign(const session& invocation, const fs::path& file, std::size_t jobs) {
    return parse_campaign(invocation, read_text_file(file).text, file.string(), file.parent_path(),
                          jobs);
}

bool continue_from(campaign& work, const fs::path& file) {
    earlier_searches& start = work.continued.emplace();
    start.learned = value_or_throw(read_search_memories(file));
    for (auto& [system, memory] : start.learned) memory.drop_spent();
    for (const stored_schedule& each : entries_in(file)) start.bugs.push_back(each.finding.value());
    payload bytes;
    encode(bytes, start.learned);
    std::string all = work.digest;
    all.append(reinterpret_cast<const char*>(bytes.bytes().data()), bytes.size());
    for (const counterexample& each : start.bugs) all += to_text(each);
    work.digest = content_digest(all);
    return fs::exists(file);
}

unit_position unit_at(const campaign& work, std::uint64_t number) {
    for (const campaign_line& each : work.lines) {
        if (number < each.units) return {&each, number};
        number -= each.units;
    }
    throw std::out_of_range("no such unit of work");
}

std::vector<campaign_search> searches_of(const campaign& work) {
    std::vector<campaign_search> all;
    for (const campaign_line& each : work.lines)
        all.push_back({shell_line(each.words), each.units});
    return all;
}

}  // namespace partita::cli
