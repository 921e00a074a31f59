#include "other_programs.hpp"

#include <algorithm>
#include <cstdio>
#include <memory>

#include <partita/cluster/cluster_directory.hpp>
#include <partita/options/files.hpp>
#include <partita/report/failure.hpp>
#include <partita/text/json.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::cli {
namespace {

/// The one of these whose text stands there.
template <typename Value>
Value one_of_these(const json_reader& from, std::initializer_list<Value> known) {
    const auto found = std::find_if(known.begin(), known.end(),
                                    [&](Value each) { return to_text(each) == from.text(); });
    if (found == known.end()) from.refuse("unknown word");
    return *found;
}

replayed answer_in(const json_reader& entry) {
    replayed made;
    made.outcome.fit =
        one_of_these(entry["replay"], {replay_fit::exact, replay_fit::repaired, replay_fit::stale});
    for (const json_reader& each : entry["edits"].items())
        made.outcome.edits.push_back(each.text());
    if (entry.has("neighbours"))  // older programs do not try any
        made.outcome.neighbours = static_cast<std::size_t>(entry["neighbours"].count());
    made.outcome.report.verdict =
        one_of_these(entry["verdict"], {verdict::holds, verdict::violated, verdict::inconclusive});
    if (const json_reader wrong = entry["violation"]; !wrong.is_null()) {
        made.outcome.report.violation = {wrong["property"].text(), wrong["kind"].text(),
                                         wrong["explanation"].text()};
    }
    return made;
}

std::string output_of(const std::string& command) {
    const std::unique_ptr<FILE, int (*)(FILE*)> output(::popen(command.c_str(), "r"), &::pclose);
    std::string text;
    char block[4'096];
    while (output != nullptr && !std::feof(output.get()) && !std::ferror(output.get()))
        text.append(block, std::fread(block, 1, sizeof block, output.get()));
    return text;
}

}  // namespace

std::vector<replayed> replay_in(const std::string& program,
                                const std::vector<stored_schedule>& asked) {
    const temporary_directory place;
    std::vector<std::string> files;
    for (std::size_t at = 0; at < asked.size(); ++at) {
        const std::string number = std::to_string(at);
        const std::string name = std::string(20 - number.size(), '0') + number + ".schedule";
        const auto& found = asked[at].finding;
        files.push_back(place.path() / name);
        write_file(files.back(), found ? to_text(*found) : read_text_file(asked[at].name).text);
    }
    const std::string errors = place.path() / "errors";
    const std::string told =
        output_of(shell_line({program, "regress", "--json", "--from", place.path().string()}) +
                  " </dev/null 2>" + shell_line({errors}));
    if (interruptions::came() != 0) throw interrupted{};
    auto answers = read_json(told, program, {}, [](const json_reader& all) {
        std::vector<replayed> made;
        for (const json_reader& each : all.items()) made.push_back(answer_in(each));
        return made;
    });
    if (answers && answers->size() == asked.size()) return std::move(*answers);
    const std::string said = read_file(errors);
    for (std::size_t at = 0; at < asked.size(); ++at) {
        const std::size_t place_in = said.find(files[at]);
        if (place_in == std::string::npos) continue;
        const std::string rest = said.substr(place_in + files[at].size());
        throw failure(asked[at].name + rest.substr(0, rest.find('\n')) + " (says " + program + ")");
    }
    throw failure(program + ": expected a program made with partita::run_program" +
                  (said.empty() ? "" : "; it said: " + said.substr(0, said.find('\n'))));
}

}  // namespace partita::cli
