#include <engine/replaying/stored_secrets.hpp>

#include <map>
#include <set>
#include <sstream>

#include <engine/replaying/stored_inputs.hpp>
#include <engine/wording/failure.hpp>
#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/shell_words.hpp>

namespace partita::engine {
namespace {

/// Each line of this input is `NAME DIGEST`.
constexpr const char* secrets_input = "secrets";
constexpr const char* no_digest = "-";

/// Those of the application's file, and the variables that the text has marks for.
secret_values secrets_for(const application& app, const std::string& text) {
    secret_values values = app.file ? app.file->secrets : secret_values{};
    add_marked_variables(text, values);
    return values;
}

/// The parameters with these names stay as they are.
schedule with_changed_texts(const schedule& input, const auto& change,
                            const std::vector<std::string>& exceptions) {
    const std::string before = to_json(input);
    const std::string after = change(before);
    if (after == before) return input;
    schedule changed = value_or_throw(parse_schedule_json(after, "a schedule"));
    for (const std::string& name : exceptions) {
        const auto own = input.application.parameters.find(name);
        if (own != input.application.parameters.end())
            changed.application.parameters[name] = own->second;
    }
    return changed;
}

void change_identity(violation& problem, const auto& change) {
    if (!problem.identity) return;
    problem.identity->text = change(problem.identity->text);
    problem.identity->statements = change(problem.identity->statements);
}

std::map<std::string, std::string> stored_digests(const counterexample& finding) {
    std::map<std::string, std::string> digests;
    std::istringstream words(stored_input(finding, secrets_input));
    for (std::string name, digest; words >> name >> digest;) digests[name] = digest;
    return digests;
}

/// Keeps the digests that it has, which are those of the trial, but shortens those of 0.5 and 0.6.
void store_digests(const std::vector<std::string>& names, const secret_values& values,
                   counterexample& finding) {
    std::map<std::string, std::string> digests = stored_digests(finding);
    for (const std::string& name : names) {
        if (!values.contains(name)) continue;
        const std::string present = digest_of_secret(name, values.at(name));
        std::string& digest = digests.try_emplace(name, present).first->second;
        digest = is_guessable(values.at(name)) ? no_digest : digest.substr(0, present.size());
    }
    const auto line_of = [](const auto& it) { return it.first + " " + it.second; };
    if (!digests.empty()) finding.inputs[secrets_input] = joined_names(digests, line_of, "\n");
}

}  // namespace

void warn_of_unmasked(const secret_values& values) {
    static std::set<std::string> earlier;  // each test of a suite asks again
    std::vector<std::string> names;
    for (const auto& [name, value] : values) {
        if (!remember_secret(name, value) && !value.empty() && earlier.insert(name).second)
            names.push_back(name);
    }
    if (names.empty()) return;
    warn("warning: results may show the value of " + joined(names) +
         ", which is too short or too ordinary to be masked");
}

counterexample without_secrets(const application& app, const counterexample& finding) {
    const std::string description = to_json(finding.schedule) + (app.file ? app.file->text : "");
    const secret_values values = secrets_for(app, description);
    const auto mask = [](const std::string& it) { return masked(it); };
    counterexample entry = finding;
    entry.violation.explanation = masked_prose(entry.violation.explanation);
    entry.violation.property = masked(entry.violation.property);  // an assertion has any name
    change_identity(entry.violation, masked_identity);
    for (auto& [name, text] : entry.inputs) {
        if (name != app.file_parameter && name != secrets_input) text = mask(text);
    }
    store_digests(marked_names(description), values, entry);
    // The file must be found before its secrets are known.
    return with_schedule(entry, with_changed_texts(finding.schedule, mask, {app.file_parameter}));
}

counterexample without_former_secrets(const application& app, counterexample finding) {
    const auto text = finding.inputs.find(app.file_parameter);
    if (app.file && text != finding.inputs.end() && !finding.inputs.contains(secrets_input) &&
        !app.file->secrets.empty()) {
        // Another text may have values that are no longer known.
        text->second = is_same_description(*app.file, text->second)
                           ? app.file->text
                           : "# removed, because it may have had secrets\n";
    }
    return without_secrets(app, finding);
}

void restore_secrets(const application& app, stored_schedule& read) {
    const secret_values values = secrets_for(app, to_json(read.schedule));
    if (values.empty()) return;
    const auto unmask = [&](const std::string& it) { return unmasked(it, values); };
    // These have quoted words, and so keep their marks until they are split.
    read.schedule = with_changed_texts(read.schedule, unmask, {"command", "env", "together"});
    if (!read.finding) return;
    violation& problem = read.finding->violation;
    problem.explanation = masked_prose(unmask(problem.explanation));
    change_identity(problem, unmask);
    for (auto& [name, text] : read.finding->inputs) {
        if (name != app.file_parameter) text = unmask(text);
    }
    for (const auto& [name, digest] : stored_digests(*read.finding)) {
        if (values.contains(name) && digest != no_digest &&
            !digest.starts_with(digest_of_secret(name, values.at(name))))
            read.notices.push_back("the value of " + name +
                                   " is not as it was when the counterexample was stored");
    }
}

bool is_same_description(const application_file& file, const std::string& stored) {
    if (stored == file.text || file.secrets.empty()) return stored == file.text;
    const auto unmasked_lines = [&](const std::string& text) {
        auto lines = shell_words(text, file.path).value_or(std::vector<word_line>{});
        for (word_line& line : lines) {
            for (std::string& word : line.words) word = unmasked(word, file.secrets);
        }
        return lines;
    };
    const std::vector<word_line> lines = unmasked_lines(file.text);
    return !lines.empty() && lines == unmasked_lines(stored);
}

}  // namespace partita::engine
