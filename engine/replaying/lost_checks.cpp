#include <engine/replaying/lost_checks.hpp>

#include <algorithm>
#include <array>
#include <set>
#include <sstream>
#include <variant>
#include <vector>

#include <engine/replaying/search_origin.hpp>
#include <engine/replaying/stored_inputs.hpp>
#include <engine/replaying/stored_secrets.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

namespace partita::engine {
namespace {

// ---- properties --------------------------------------------------------------------------------

/// One line for each result of checked_parts().
constexpr const char* parts_input = "checked";
/// The part that a property has while it is checked by default, if it can be switched off.
constexpr const char* default_part = "by default";
/// The property that stands for all assertions of programs, and for those of a script.
constexpr const char* all_assertions = "assertions";

const property* find_property(const application& app, const std::string& name) {
    const auto match = std::ranges::find(app.properties, name, &property::name);
    return match == app.properties.end() ? nullptr : &*match;
}

bool is_assertion(const application& app, const std::string& name) {
    return app.selected_assertion == name ||
           (find_property(app, name) == nullptr && app.named_property && app.named_property(name));
}

/// Whether trials report this property without a declaration.
bool is_implicit(const application& app, const std::string& name) {
    constexpr std::array<std::string_view, 9> of_every_trial{
        "no failures", "no deadlock",  all_assertions,    "bounds",       "gaps",
        "schedule",    setup_property, workload_property, output_property};
    return std::ranges::count(of_every_trial, name) != 0 ||
           std::ranges::any_of(app.commands, [&](const command_definition& it) {
               return it.postcondition && name == "postcondition of " + it.name;
           });
}

bool has_check_step(const schedule& input, const std::string& name) {
    return std::ranges::count(input.steps, step{check_step{name}}) != 0;
}

/// The parts of the stored property that a trial of the schedule checks.
std::vector<std::string> checked_parts(const application& app, const counterexample& finding,
                                       const schedule& input) {
    const std::string& name = finding.violation.property;
    const property* const own = find_property(app, name);
    const property* const owner =
        own == nullptr && is_assertion(app, name) ? find_property(app, all_assertions) : own;
    const result<settings> config = settings_of(app, input.application);
    if (owner == nullptr || !config) return {};
    std::vector<std::string> parts;
    if (owner->parts) parts = owner->parts(*config);
    if (owner->usual && owner->usual(*config) && !origin_of(finding).property &&
        !has_check_step(input, name))
        parts.emplace_back(default_part);
    return parts;
}

std::vector<std::string> stored_parts(const counterexample& finding) {
    std::vector<std::string> parts;
    std::istringstream lines(stored_input(finding, parts_input));
    for (std::string line; std::getline(lines, line);) parts.push_back(line);
    return parts;
}

/// Earlier releases did not store the parts, but the text of the application's file gives them.
std::vector<std::string> former_parts(const catalog& systems, const application& app,
                                      const counterexample& finding, const schedule& input) {
    if (finding.inputs.contains(parts_input)) return stored_parts(finding);
    const std::string text = stored_input(finding, app.file_parameter.c_str());
    const auto blank = find_application(systems, app.name);
    if (!app.file || text.empty() || is_same_description(*app.file, text) || !blank ||
        !(*blank)->load)
        return {};
    const result<application> former =
        (*blank)->load({.path = app.file->path, .text = text, .tolerates_mistakes = true});
    return former ? checked_parts(*former, finding, input) : std::vector<std::string>{};
}

// ---- assertions --------------------------------------------------------------------------------

/// What shows that the stored assertion still exists, if no trial evaluates it: one of the words
/// below.
constexpr const char* assertion_input = "assertion";
/// Nothing does: it is an `always`, which a fixed program must still evaluate.
constexpr const char* must_be_evaluated = "evaluated";
/// It must not be reached, and the program declared it.
constexpr const char* must_be_declared = "declared";
/// It must not be reached. A fix and its deletion then give the same trials, and differ only in
/// whether the program's files still contain its name.
constexpr const char* must_be_written = "written";
/// It must not be reached, and its name was computed or compressed. A deletion cannot be seen.
constexpr const char* may_be_absent = "unreachable";

/// Undoes the prefix that tells an assertion from the property of the same name.
std::string name_in_program(const std::string& property) {
    constexpr std::string_view prefix = "assertion ";
    return property.starts_with(prefix) ? property.substr(prefix.size()) : property;
}

/// Earlier releases have stored the kind of an assertion only in the wording of the explanation.
std::string stored_sign(const counterexample& finding) {
    if (finding.inputs.contains(assertion_input)) return stored_input(finding, assertion_input);
    const std::string lead = "\"" + name_in_program(finding.violation.property) + "\" is false on ";
    return finding.violation.explanation.starts_with(lead) ? must_be_evaluated : must_be_written;
}

const char* sign_of(const application& app, const counterexample& finding,
                    const assertion_count& count) {
    const bool is_declared = count.mentioned > count.evaluated;
    if (count.declaration.must_be_reached) return must_be_evaluated;
    if (is_declared) return must_be_declared;
    const bool is_written =
        stored_files_contain(app, finding, name_in_program(count.declaration.name));
    return is_written ? must_be_written : may_be_absent;
}

// ---- assertions of a language -------------------------------------------------------------------

/// The source text of an `assert` that has ended a program. No trial shows whether one is
/// evaluated, so only its removal from the program's files can be seen.
constexpr const char* assertion_text_input = "assertion.text";

/// Empty if the error is not a failed assertion.
std::string assertion_text_of(const reported_error& error) {
    if (!error.assertion.empty()) return error.assertion;
    const auto is_assertion_call = [](const source_place& it) {
        return lower_case(it.statement.substr(0, it.statement.find_first_of(" (")))
                   .find("assert") != std::string::npos;
    };
    const auto frame = std::ranges::find_if(error.frames, is_assertion_call);
    return frame == error.frames.end() ? "" : frame->statement;
}

}  // namespace

void store_assertion_text(const application& app, const program_failure& failure,
                          counterexample& finding) {
    if (failure.errors.empty()) return;
    const std::string text = assertion_text_of(failure.errors.front());
    if (!text.empty() && stored_files_contain(app, finding, text))
        finding.inputs[assertion_text_input] = text;
}

void store_property(const application& app, counterexample& finding) {
    const std::vector<std::string> parts = checked_parts(app, finding, finding.schedule);
    if (!parts.empty()) finding.inputs[parts_input] = joined(parts, "\n");
}

void store_assertion(const application& app, const assertion_counts& assertions,
                     counterexample& finding) {
    const std::string& name = finding.violation.property;
    if (is_assertion(app, name) && assertions.contains(name))
        finding.inputs[assertion_input] = sign_of(app, finding, assertions.at(name));
}

bool is_switched_off(const application& app, const counterexample& finding, const schedule& input) {
    const property* const own = find_property(app, finding.violation.property);
    return own != nullptr && own->usual &&
           std::ranges::count(stored_parts(finding), default_part) != 0 &&
           std::ranges::count(checked_parts(app, finding, input), default_part) == 0;
}

std::optional<std::string> lost_property(const catalog& systems, const application& app,
                                         const counterexample& finding, const schedule& input) {
    const std::string& name = finding.violation.property;
    const property* const own = find_property(app, name);
    if (own == nullptr && !is_assertion(app, name) && !is_implicit(app, name))
        return "the property " + shown(name) + " no longer exists";
    const std::vector<std::string> all = checked_parts(app, finding, input);
    std::multiset<std::string> present(all.begin(), all.end());
    if (own != nullptr && !own->usual) present.insert(default_part);
    for (const std::string& each : former_parts(systems, app, finding, input)) {
        if (present.extract(each)) continue;
        return "the property " + shown(name) +
               (each == default_part ? " is switched off" : " has lost " + shown(each));
    }
    return std::nullopt;
}

std::optional<std::string> lost_assertion(const application& app, const counterexample& finding,
                                          const schedule& input, const assertion_counts& counts,
                                          const isolation_options& isolation) {
    const std::string text = stored_input(finding, assertion_text_input);
    if (!text.empty() && !trial_files_contain(app, input, text, isolation))
        return "the programs no longer contain the assertion " + shown(text);
    const std::string& name = finding.violation.property;
    if (!is_assertion(app, name)) return std::nullopt;
    const std::string subject = "the assertion " + shown(name_in_program(name));
    const std::string sign = stored_sign(finding);
    if (const auto entry = counts.find(name); entry != counts.end()) {
        const assertion_count& count = entry->second;
        if (!count.declaration.is_always) return subject + " can no longer fail";
        if (count.evaluated != 0 || !count.declaration.must_be_reached) return std::nullopt;
        return subject + " is declared, but no longer evaluated";
    }
    if (sign == must_be_evaluated) return subject + " is no longer evaluated";
    if (sign == must_be_declared) return subject + " is no longer declared";
    if (sign == may_be_absent || trial_files_contain(app, input, name_in_program(name), isolation))
        return std::nullopt;
    return subject + " is no longer evaluated, and the programs do not contain its name";
}

}  // namespace partita::engine
