#include <entrances/suites/test_place.hpp>

#include <filesystem>
#include <string_view>

#include <partita/text/shell_words.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine {
namespace {

std::string parameter_or(const schedule& input, std::string_view name, const std::string& usual) {
    const auto entry = input.application.parameters.find(std::string(name));
    return entry == input.application.parameters.end() ? usual : entry->second;
}

/// An interpreter or a tool of the computer says nothing about the test. Nor does a file that
/// Partita has built, whose name is already part of the test's.
std::string own_program_in(const std::string& command) {
    const auto lines = shell_words(command, "command");
    if (!lines || lines->empty()) return "";
    for (const std::string& word : lines->front().words) {
        if (word.find('=') != std::string::npos) continue;  // a variable
        const std::filesystem::path path = std::filesystem::path(word).lexically_normal();
        const bool is_own = word.find('/') != std::string::npos && path.is_relative() &&
                            *path.begin() != suite_directory;
        return is_own ? path.string() : "";
    }
    return "";
}

}  // namespace

test_place place_of(const schedule& input) {
    return {.directory = parameter_or(input, directory_parameter, "."),
            .program = own_program_in(parameter_or(input, "command", ""))};
}

bool is_of_other_suite(const schedule& stored, const schedule& present) {
    const test_place place = place_of(stored);
    std::error_code ignored;
    return place != place_of(present) && std::filesystem::exists(place.directory, ignored) &&
           (place.program.empty() || std::filesystem::exists(place.program, ignored));
}

}  // namespace partita::engine
