#include <engine/replaying/files.hpp>

#include <algorithm>
#include <fstream>
#include <system_error>

#include <engine/wording/failure.hpp>
#include <partita/text/secrets.hpp>

namespace partita::engine {

namespace fs = std::filesystem;

bool is_file(const std::string& name) {
    std::error_code ignored;
    return name == "-" || fs::exists(name, ignored);
}

bool can_be_read_again(const std::string& name) {
    std::error_code ignored;
    const bool is_descriptor = name == "-" || name == "/dev/stdin" ||
                               name.starts_with("/dev/fd/") || name.starts_with("/proc/");
    return !is_descriptor && !fs::is_other(name, ignored);
}

std::string as_operand(const std::string& path) {
    return path.starts_with('-') && path != "-" ? "./" + path : path;
}

decoded_text read_text_file(const fs::path& file, std::size_t bytes_max) {
    auto text = decode_text(read_file(file, bytes_max));
    if (!text) throw failure(file.string() + ": " + text.error().message);
    return std::move(*text);
}

void write_result(const fs::path& file, std::string_view text) { write_file(file, masked(text)); }

void check_writable(const fs::path& file, std::string_view prefix) {
    std::error_code status;
    if (file.empty()) throw failure("'': expected the name of a file to write");
    std::string first_word;
    if (fs::is_regular_file(file, status)) std::ifstream(file) >> first_word;
    if (!first_word.empty() && !first_word.starts_with(prefix))
        throw failure(file.string() + ": has other content; remove it or choose another name");
    partita::detail::check_creatable(file);
}

void check_distinct(const fs::path& output, const fs::path& input) {
    std::error_code ignored;
    const auto path_of = [&](const fs::path& it) {
        return fs::absolute(it, ignored).lexically_normal();
    };
    if (fs::equivalent(output, input, ignored) ||
        (!input.empty() && path_of(output) == path_of(input)))
        throw failure(output.string() + ": is also an input; choose another name for the output");
}

std::vector<fs::path> schedule_files_in(const fs::path& directory) {
    std::error_code status;
    std::vector<fs::path> found;
    fs::directory_iterator entries(directory, status);
    if (status) throw failure(directory.string() + ": cannot be read: " + status.message());
    for (const auto& entry : entries) {
        const bool wanted =
            entry.path().extension() == ".schedule" && entry.is_regular_file(status);
        if (wanted) found.push_back(entry.path());
    }
    if (found.empty()) {
        throw failure(directory.string() +
                      ": expected files '*.schedule' (corpus export writes them)");
    }
    std::sort(found.begin(), found.end());
    return found;
}

}  // namespace partita::engine
