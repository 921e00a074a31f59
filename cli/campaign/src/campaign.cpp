#include <partita/campaign/campaign.hpp>

#include <algorithm>
#include <functional>

#include <CLI/CLI.hpp>

#include <partita/campaign/shell_words.hpp>
#include <partita/corpus/corpus.hpp>
#include <partita/options/files.hpp>
#include <partita/report/failure.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t units_max = 1'000'000;

/// What the searches of a line are declared with: all that their commands take and that changes
/// what is found. How it is run is for whoever runs it.
struct line_arguments {
    trial_options trial;
    plan_options plan;
    std::string seeds = "1";
    std::uint64_t trials = 10'000;
    std::uint64_t commands = 0;
    std::uint64_t parts = 1;
    std::string from;
};

struct seed_range {
    std::uint64_t first = 1;
    std::uint64_t last = 1;
};

seed_range seeds_in(const std::string& text) {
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

random_search read_explore(const session& in, const line_arguments& given) {
    if (given.commands != 0 && (given.trial.file || !given.trial.lines.empty()))
        throw failure("--commands: with --schedule or --with, the workload is fixed");
    subject what = subject_of(in, given.trial);
    const fault_plan plan =
        with_overlay(with_custom(plan_of(given.plan, usual_fault_kinds()), what.of, given.plan),
                     what.of, what.base.application, given.plan);
    const auto [first, last] = seeds_in(given.seeds);
    return {std::move(what), plan, first, last, given.trials, given.commands};
}

exhaustive_search read_exhaust(const session& in, const line_arguments& given) {
    subject what = subject_of(in, given.trial);
    const fault_plan plan = exhaustive_plan_of(given.plan, what.of);
    if (kinds_of(plan).empty())
        throw failure("--kinds: expected at least one fault that may happen");
    return {std::move(what), plan, given.parts};
}

regression_search read_regress(const line_arguments& given, const fs::path& directory) {
    const fs::path from = directory / given.from;
    regression_search made;
    if (fs::is_directory(from)) {
        for (const fs::path& file : schedule_files_in(from)) {
            made.all.push_back(read_schedule(file));
            made.commands.push_back({"replay", (fs::path(given.from) / file.filename()).string()});
        }
        return made;
    }
    const corpus known = need(corpus::open(from, corpus::access::read));
    for (counterexample& each : need(known.list())) {
        stored_schedule& stored = made.all.emplace_back();
        stored.schedule = each.schedule;
        stored.name = each.id;
        stored.in_corpus = true;
        made.commands.push_back({"replay", each.id, "--corpus", given.from});
        stored.finding = std::move(each);
    }
    return made;
}

void declare_all(declaration& to, line_arguments& given) {
    constexpr number_range any{1, UINT64_MAX};
    declaration random = to.sub("explore", "", "");
    declare(random, given.trial);
    declare(random, given.plan);
    random.word({"--seeds,--seed", "FIRST..LAST", ""}, given.seeds);
    random.number({"--trials", "N", ""}, any, given.trials);
    random.number({"--commands", "N", ""}, {1, 10'000}, given.commands);
    declaration exhaustive = to.sub("exhaust", "", "");
    declare(exhaustive, given.trial);
    declare(exhaustive, given.plan);
    exhaustive.number({"--parts", "N", ""}, {1, 100'000}, given.parts);
    to.sub("regress", "", "").word({"FILE|DIR", "", "", true}, given.from);
}

/// Reads the words with the rules of the command line.
std::string parse_words(std::vector<std::string> words, line_arguments& into) {
    CLI::App root;
    root.set_help_flag("");
    root.require_subcommand(1);
    declaration to(root);
    declare_all(to, into);
    std::reverse(words.begin(), words.end());  // as CLI11 wants them
    try {
        root.parse(std::move(words));
    } catch (const CLI::ParseError& wrong) {
        if (root.get_subcommands().empty())
            throw failure("expected explore, exhaust or regress, and what they take");
        throw failure(root.get_subcommands().front()->get_name() + ": " + wrong.what());
    }
    return root.get_subcommands().front()->get_name();
}

campaign_line read_line(const session& in, const word_line& line, const fs::path& directory) {
    line_arguments given;
    const std::string verb = parse_words(line.words, given);
    if (given.trial.file) given.trial.file = (directory / *given.trial.file).string();
    campaign_line made{line.number, line.words, regression_search{}, 0};
    if (verb == "explore") {
        random_search search = read_explore(in, given);
        made.units = search.last_seed - search.first_seed + 1;
        made.search = std::move(search);
    } else if (verb == "exhaust") {
        made.units = given.parts;
        made.search = read_exhaust(in, given);
    } else {
        regression_search search = read_regress(given, directory);
        made.units = search.all.size();
        made.search = std::move(search);
    }
    return made;
}

/// Everything outside of the line that decides what it does.
std::string read_by(const campaign_line& line) {
    if (const auto* const search = std::get_if<exhaustive_search>(&line.search))
        return to_json(search->what.base);
    if (const auto* const search = std::get_if<random_search>(&line.search))
        return search->what.has_schedule ? to_json(search->what.base) : "";
    std::string all;
    if (const auto* const search = std::get_if<regression_search>(&line.search)) {
        for (const stored_schedule& each : search->all)
            all += each.finding ? to_text(*each.finding) : to_json(each.schedule) + "\n";
    }
    return all;
}

/// An error may quote what has many lines.
std::string one_line(std::string text) {
    std::replace_if(
        text.begin(), text.end(), [](char letter) { return letter == '\n' || letter == '\r'; },
        ' ');
    return text;
}

}  // namespace

campaign parse_campaign(const session& in, std::string_view text, const std::string& source,
                        const fs::path& directory) {
    campaign made;
    std::string all;
    for (const word_line& each : need(shell_words(text, source))) {
        try {
            made.lines.push_back(read_line(in, each, directory));
            made.units += made.lines.back().units;
            if (made.units > units_max)
                throw failure("more than " + grouped(units_max) + " units of work");
        } catch (const std::exception& wrong) {
            throw failure(source + ":" + std::to_string(each.number) + ": " +
                          one_line(wrong.what()));
        }
        all += content_digest(shell_line(each.words)) + content_digest(read_by(made.lines.back()));
    }
    if (made.lines.empty()) {
        throw failure(source +
                      ": expected a line such as 'explore kv --seeds 1..100 --trials 1000'");
    }
    made.digest = content_digest(all);
    return made;
}

campaign read_campaign(const session& in, const fs::path& file) {
    return parse_campaign(in, read_text_file(file).text, file.string(), file.parent_path());
}

unit_place unit_at(const campaign& of, std::uint64_t number) {
    for (const campaign_line& each : of.lines) {
        if (number < each.units) return {&each, number};
        number -= each.units;
    }
    throw std::out_of_range("no such unit of work");
}

std::vector<campaign_search> searches_of(const campaign& of) {
    std::vector<campaign_search> all;
    for (const campaign_line& each : of.lines) all.push_back({shell_line(each.words), each.units});
    return all;
}

}  // namespace partita::cli
