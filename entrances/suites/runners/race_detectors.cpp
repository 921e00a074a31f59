#include <entrances/suites/runners/race_detectors.hpp>

#include <entrances/suites/runners/runner.hpp>

namespace partita::engine {

std::optional<std::string> missing_race_detector(const std::string& file) {
    const auto has = [&](std::string_view it) { return suites::program_contains(file, it); };
    // Go's detector is ThreadSanitizer too.
    if (has("__tsan_init")) return std::nullopt;
    if (has("\xff Go buildinf:")) return "go test -race";
    // Rust links with the same tools, which leave their names in the file.
    if (has("/rustc/") || !(has("GCC: (") || has("clang version"))) return std::nullopt;
    return "-fsanitize=thread";
}

}  // namespace partita::engine
