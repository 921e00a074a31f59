#include <partita/images/tool.hpp>

#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <sstream>

#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/quote.hpp>

#include "real_files.hpp"

namespace partita::images {
namespace {

/// At most `bytes_max` bytes from the start of the file, or from its end.
std::string part_of(const descriptor& file, off_t bytes_max, bool is_end) {
    const off_t size = std::max<off_t>(::lseek(*file, 0, SEEK_END), 0);
    std::string text(static_cast<std::size_t>(std::min(size, bytes_max)), '\0');
    const ssize_t count =
        ::pread(*file, text.data(), text.size(), is_end ? size - std::ssize(text) : 0);
    text.resize(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
    return text;
}

}  // namespace

std::string tool_result::complaint() const {
    constexpr std::size_t lines_max = 3;
    constexpr std::size_t line_bytes_max = 400;
    std::deque<std::string> last;
    std::istringstream lines(masked_output(errors));
    for (std::string line; std::getline(lines, line);) {
        if (line.find_first_not_of(" \t\r") == std::string::npos) continue;
        last.push_back(without_controls(line, line_bytes_max));
        if (last.size() > lines_max) last.pop_front();
    }
    return last.empty() ? "it failed without a message" : joined(last, " | ");
}

std::optional<tool_result> run_tool(const std::vector<std::string>& words,
                                    const std::filesystem::path& directory) {
    constexpr off_t output_bytes_max = 64 << 20;
    constexpr off_t error_bytes_max = 64 << 10;
    // Unlike pipes, files need no reader while the tool runs, and its daemons may keep them open.
    const descriptor output(::memfd_create("output", MFD_CLOEXEC));
    const descriptor errors(::memfd_create("errors", MFD_CLOEXEC));
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&actions, *output, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&actions, *errors, STDERR_FILENO);
    if (directory != ".") posix_spawn_file_actions_addchdir_np(&actions, directory.c_str());
    std::vector<std::string> copies = words;
    std::vector<char*> arguments;
    arguments.reserve(copies.size() + 1);
    for (std::string& each : copies) arguments.push_back(each.data());
    arguments.push_back(nullptr);
    pid_t child = 0;
    const int error =
        ::posix_spawnp(&child, arguments.front(), &actions, nullptr, arguments.data(), environ);
    posix_spawn_file_actions_destroy(&actions);
    if (error != 0) return std::nullopt;
    int status = -1;
    while (::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
    return tool_result{status == 0, part_of(output, output_bytes_max, false),
                       part_of(errors, error_bytes_max, true)};
}

}  // namespace partita::images
