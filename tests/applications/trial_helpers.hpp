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
    auto made = parse_schedule(text);
    if (!made) throw std::runtime_error(made.error().message);
    return *std::move(made);
}

inline std::string in_words(const outcome& of) {
    return of.violation ? of.violation->property + ": " + of.violation->explanation
                        : "no violation";
}

/// The bugs of that application, and how they are hunted.
inline const bug_family& family_of(std::string_view application) {
    for (const bug_family& each : zoo())
        if (each.application.name == application) return each;
    throw std::runtime_error("no bugs of " + std::string(application));
}

/// What the commands of a trial gave, in order.
inline std::vector<std::string> responses(const outcome& of) {
    std::vector<std::string> all;
    for (const operation& each : of.history) all.push_back(shown(each.response));
    return all;
}

}  // namespace partita::test
