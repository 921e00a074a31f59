#include "checkout_paths.hpp"

#include <algorithm>
#include <cstdlib>
#include <functional>

#include <partita/text/program_failure.hpp>

namespace partita::cli {
namespace {

/// Whether the text has that path at the offset, and not just a longer name that begins like it.
bool has_path_at(const std::string& text, std::size_t offset, const std::string& path) {
    constexpr std::string_view separators = "/:,; \t\n'\"";
    const std::size_t end = offset + path.size();
    return text.compare(offset, path.size(), path) == 0 &&
           (end == text.size() || separators.find(text[end]) != std::string_view::npos);
}

void replace_directory(std::string& text, const std::string& from, const std::string& to) {
    for (std::size_t offset = text.find(from); offset != std::string::npos;) {
        // One checkout may lie within the other.
        const bool is_moved = to.size() > from.size() && has_path_at(text, offset, to);
        const bool moves = !is_moved && has_path_at(text, offset, from);
        if (moves) text.replace(offset, from.size(), to);
        offset = text.find(from, offset + (moves ? to.size() : 1));
    }
}

/// The longest first, because one checkout may lie within the other.
void erase_all(std::string& text, std::vector<std::string> parts) {
    std::ranges::stable_sort(parts, std::greater{}, &std::string::size);
    for (const std::string& part : parts) {
        for (std::size_t offset = 0; (offset = text.find(part, offset)) != std::string::npos;)
            text.erase(offset, part.size());
    }
}

}  // namespace

checkouts checkouts_with(const std::filesystem::path& base) {
    checkouts paths{{std::filesystem::current_path()}, base};
    const char* const logical = std::getenv("PWD");  // NOLINT(concurrency-mt-unsafe)
    std::error_code ignored;
    if (logical != nullptr && logical != paths.changed.front() && *logical == '/' &&
        std::filesystem::equivalent(logical, ".", ignored))
        paths.changed.emplace_back(logical);
    return paths;
}

void move_paths(std::string& text, const checkouts& paths) {
    for (const std::string& each : paths.changed) replace_directory(text, each, paths.base);
}

violation without_directories(violation problem, const checkouts& paths) {
    std::vector<std::string> directories = paths.changed;
    directories.push_back(paths.base);
    std::vector<std::string> words;  // their form in an identity
    for (std::string& each : directories) {
        if (!stable_words(each).empty()) words.push_back(stable_words(each) + " ");
        each += "/";
    }
    erase_all(problem.explanation, directories);
    if (problem.identity) erase_all(problem.identity->text, words);
    return problem;
}

}  // namespace partita::cli
