#include <engine/replaying/application_files.hpp>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <sstream>

#include <engine/wording/failure.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>

namespace partita::engine {
namespace {

result<std::string> text_in(const std::string& path) {
    constexpr std::uintmax_t bytes_max = 1 << 20;
    const auto refuse = [&](const std::string& reason) {
        return fail(error_code::bad_input, path + ": " + reason);
    };
    std::error_code status;
    const std::uintmax_t size = std::filesystem::file_size(path, status);
    if (status) return refuse(status.message());
    if (size > bytes_max) return refuse("expected a file of at most 1 MiB");
    std::ifstream file(path, std::ios::binary);
    if (!file) return refuse("cannot be read");
    const auto content = decode_text({std::istreambuf_iterator<char>(file), {}});
    if (!content) return refuse(content.error().message);
    return content->text;
}

/// The text for application::load.
result<std::string> description_in(const application& blank, const std::string& path) {
    auto translated = blank.translate ? blank.translate(path) : std::nullopt;
    return translated ? std::move(*translated) : text_in(path);
}

/// Returns NAME if the first line that is not a comment is `app NAME`.
std::string application_named_in(const std::string& text) {
    std::istringstream lines(text);
    std::vector<std::string> words;
    for (std::string line; words.empty() && std::getline(lines, line);) {
        std::ranges::replace(line, '\r', ' ');
        words = words_in(lower_case(line.substr(0, line.find('#'))));
    }
    return words.size() == 2 && words[0] == "app" ? words[1] : "";
}

/// Resolves the directory only: programs start in the directory of a symbolic link to the file.
std::filesystem::path absolute_file(const std::filesystem::path& file) {
    std::error_code ignored;
    const auto directory = std::filesystem::absolute(file, ignored).parent_path();
    return std::filesystem::weakly_canonical(directory, ignored) / file.filename();
}

result<const application*> remember_loaded(const catalog& systems, const application& blank,
                                           const application_file& file) {
    return blank.load(file).map([&](application loaded) -> const application* {
        auto& entry = systems.loaded[absolute_file(file.path)];
        entry = std::make_shared<const application>(std::move(loaded));
        return entry.get();
    });
}

const application* loaded_before(const catalog& systems, const std::string& path,
                                 bool tolerates_mistakes = false) {
    const auto entry = systems.loaded.find(absolute_file(path));
    if (entry == systems.loaded.end()) return nullptr;
    const application* const app = entry->second.get();
    return !tolerates_mistakes && app->file && app->file->tolerates_mistakes ? nullptr : app;
}

}  // namespace

result<const application*> load_application(const catalog& systems, const application& blank,
                                            const std::string& path) {
    if (const application* const app = loaded_before(systems, path)) return app;
    return description_in(blank, path).and_then([&](const std::string& text) {
        return remember_loaded(systems, blank, {path, text});
    });
}

result<const application*> load_with_mistakes(const catalog& systems, const application& blank,
                                              const std::string& path) {
    if (const application* const app = loaded_before(systems, path, true)) return app;
    const auto text = description_in(blank, path);
    if (!text) return tl::unexpected(text.error());
    auto strict = remember_loaded(systems, blank, {path, *text});
    if (strict) return strict;
    auto app =
        remember_loaded(systems, blank, {.path = path, .text = *text, .tolerates_mistakes = true});
    if (app) {
        warn("warning: " + strict.error().message +
             ". A stored counterexample still runs with the line as it is");
    }
    return app;
}

bool has_description(const application& blank, const std::string& path, const std::string& text) {
    return description_in(blank, path) == text;
}

const application* application_in_file(const catalog& systems, const std::string& target) {
    if (find_application(systems, target)) return nullptr;
    if (const application* const app = loaded_before(systems, target)) return app;
    for (const application& each : systems.applications) {
        if (const auto translated = each.translate ? each.translate(target) : std::nullopt)
            return value_or_throw(
                remember_loaded(systems, each, {target, value_or_throw(*translated)}));
    }
    const auto text = text_in(target);
    if (!text) return nullptr;
    const auto blank = find_application(systems, application_named_in(*text));
    if (!blank || !(*blank)->load) return nullptr;
    return value_or_throw(remember_loaded(systems, **blank, {target, *text}));
}

std::string path_within(const std::filesystem::path& directory, const std::string& path) {
    if (directory.empty() || path.starts_with('/')) return path;
    const std::filesystem::path file = absolute_file(directory / path);
    if (directory.is_absolute()) return file;
    return file.lexically_proximate(absolute_file("file").parent_path());
}

std::string path_from(const std::filesystem::path& directory, const std::string& path) {
    if (directory.empty() || path.starts_with('/')) return path;
    return absolute_file(path).lexically_proximate(absolute_file(directory / "file").parent_path());
}

}  // namespace partita::engine
