#include "source_lines.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "../../protocol/machine_records.hpp"
#include "report_text.hpp"

namespace partita::detail {
namespace {

/// Java names only the file, which lies in the directory of its package.
std::vector<std::string> source_paths_of(const source_place& frame) {
    using report_text::before_last;
    std::string_view file = frame.file;
    if (file.starts_with("file://")) file = report_text::after(file, "//");
    if (const std::string project = std::string(protocol::working_directory) + "/";
        file.starts_with(project))
        file.remove_prefix(project.size());
    std::vector<std::string> paths{std::string(file)};
    if (!file.ends_with(".java")) return paths;
    const std::string_view type = before_last(frame.function, ".");
    std::string package(type.substr(0, type.rfind('.') + 1));
    std::ranges::replace(package, '.', '/');
    for (const char* const root : {"", "src/", "src/main/java/", "src/test/java/"})
        paths.push_back(root + package + std::string(file));
    return paths;
}

bool is_continued(std::string_view code) { return code.ends_with('(') || code.ends_with(','); }

/// A call whose arguments are on further lines differs from other calls only in those.
std::string statement_at(std::string_view source, std::uint32_t line) {
    constexpr std::size_t bytes_max = 400;
    for (std::uint32_t number = 1; number < line && !source.empty(); ++number)
        source = report_text::after(source, "\n");
    std::string text;
    do {
        const std::string_view next = report_text::before(report_text::before(source, "\n"), "\r");
        text += report_text::stripped(next).substr(0, bytes_max - text.size());
        source = report_text::after(source, "\n");
    } while (is_continued(text) && text.size() < bytes_max && !source.empty());
    return text;
}

}  // namespace

void add_statements(program_failure& failure, const machine_files& files) {
    constexpr std::size_t source_bytes_max = 1 << 20;
    std::map<std::string, std::string> sources;  // by path
    for (reported_error& error : failure.errors) {
        if (!error.assertion.empty() || error.format == backtrace_format) continue;
        for (source_place& frame : error.frames) {
            for (const std::string& path : source_paths_of(frame)) {
                // Python prints only the first line of a statement.
                if (frame.line == 0 || !(frame.statement.empty() || is_continued(frame.statement)))
                    break;
                const auto [source, is_new] = sources.try_emplace(path);
                if (is_new) source->second = files.first_bytes(path, source_bytes_max);
                std::string whole = statement_at(source->second, frame.line);
                if (whole.starts_with(frame.statement)) frame.statement = std::move(whole);
            }
        }
    }
}

}  // namespace partita::detail
