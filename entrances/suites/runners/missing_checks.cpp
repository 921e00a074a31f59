#include <entrances/suites/runners/missing_checks.hpp>

#include <algorithm>
#include <optional>
#include <system_error>

#include <entrances/suites/runners/runner.hpp>
#include <partita/processes/threads.hpp>

namespace partita::engine {
namespace {

constexpr std::string_view go_program_mark = "\xff Go buildinf:";

/// How the user would build this program so that it reports data races. Nothing if it does so
/// already, or is not a program of Go, C or C++.
std::optional<std::string> missing_race_detector(const std::string& file) {
    const auto has = [&](std::string_view it) { return suites::program_contains(file, it); };
    // Go's detector is ThreadSanitizer too.
    if (has("__tsan_init")) return std::nullopt;
    if (has(go_program_mark)) return has("testing.tRunner") ? "go test -race" : "go build -race";
    // Rust links with the same tools, which leave their names in the file.
    if (has("/rustc/") || !(has("GCC: (") || has("clang version"))) return std::nullopt;
    return "-fsanitize=thread";
}

}  // namespace

std::vector<std::string> missing_checks_of(const std::string& file) {
    std::vector<std::string> lines;
    if (const std::optional<std::string> remedy = missing_race_detector(file))
        lines.push_back("data races that fail no assertion (" + *remedy + ")");
    const std::string reason =
        suites::program_contains(file, go_program_mark) ? unread_goroutines_in(file) : "";
    if (!reason.empty())
        lines.push_back("goroutines that are blocked permanently (" + reason + ")");
    return lines;
}

std::vector<std::string> missing_checks_of_own(const std::vector<std::string>& command,
                                               const std::filesystem::path& directory) {
    const auto word = std::ranges::find_if(command, [](const std::string& it) {
        return it != "env" && it.find('=') == std::string::npos;
    });
    if (word == command.end()) return {};
    const std::filesystem::path program = *word;
    std::error_code ignored;  // the path is then empty
    const std::filesystem::path file = std::filesystem::relative(directory / program, ignored);
    if (!program.has_parent_path() || file.empty() ||
        (program.is_absolute() && *file.begin() == ".."))
        return {};
    return missing_checks_of("./" + file.string());
}

}  // namespace partita::engine
