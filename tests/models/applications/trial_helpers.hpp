#pragma once

#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <partita/applications/zoo.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/run.hpp>

namespace partita::test {

inline schedule parsed(const std::string& text) {
    auto input = parse_schedule(text);
    if (!input) throw std::runtime_error(input.error().message);
    return *std::move(input);
}

inline std::string in_words(const outcome& trial) {
    return trial.violation ? trial.violation->property + ": " + trial.violation->explanation
                           : "no violation";
}

/// The planted bugs of an application, and the fault plan that finds them.
inline const bug_family& family_of(std::string_view application) {
    for (const bug_family& each : zoo())
        if (each.application.name == application) return each;
    throw std::runtime_error("no bugs of " + std::string(application));
}

/// The responses to the commands of a trial, in order.
inline std::vector<std::string> responses(const outcome& trial) {
    std::vector<std::string> all;
    for (const operation& each : trial.history) all.push_back(shown(each.response));
    return all;
}

}  // namespace partita::test
