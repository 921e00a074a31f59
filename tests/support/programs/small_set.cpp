// small_set MODE: an embedded set of numbers, as the adapter of `workload: set`. Each MODE but `ok`
// has one bug, on an error path or in its first start.

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <string>
#include <vector>

namespace {

constexpr mode_t file_mode = 0644;
std::string mode;

/// Creates the file `format` in the first start, and checks it in later ones.
bool has_format(int directory) {
    std::array<char, 2> version{'v', '1'};
    if (const int file = open("format", O_RDONLY); file >= 0)
        return read(file, version.data(), version.size()) == std::ssize(version);
    const int file = open("format.new", O_WRONLY | O_CREAT | O_TRUNC, file_mode);
    return write(file, version.data(), version.size()) == std::ssize(version) &&
           (mode == "format-unsynced" || fsync(file) == 0) && rename("format.new", "format") == 0 &&
           fsync(directory) == 0;
}

[[noreturn]] void give_up() {
    if (mode == "hang") pause();
    if (mode == "abort") std::abort();
    if (mode == "double-free") {
        // NOLINTBEGIN(cppcoreguidelines-no-malloc,clang-analyzer-unix.Malloc): the planted bug
        void* volatile record = std::malloc(1);
        std::free(record);
        std::free(record);
        // NOLINTEND(cppcoreguidelines-no-malloc,clang-analyzer-unix.Malloc)
    }
    std::_Exit(1);
}

}  // namespace

int main(int argc, char** argv) {
    mode = argc > 1 ? argv[1] : "ok";
    const int directory = open(".", O_RDONLY);
    if (!has_format(directory)) return 1;
    const int log = open("log", O_RDWR | O_CREAT, file_mode);
    if (log < 0 || fsync(log) != 0 || (mode != "name-unsynced" && fsync(directory) != 0)) return 1;
    std::vector<int> values;
    // A power loss can leave zeros at the end.
    for (int each = 0; read(log, &each, sizeof each) == sizeof each && each != 0;)
        values.push_back(each);
    // After a failed sync, the last value is only in the page cache.
    const auto size = static_cast<ssize_t>(values.size() * sizeof(int));
    if (size != 0 &&
        (pwrite(log, values.data(), values.size() * sizeof(int), 0) != size || fdatasync(log) != 0))
        return 1;

    const std::string mark = "\"value\":";
    for (std::string request; std::getline(std::cin, request); std::cout << std::endl) {
        if (request.find("\"add\"") == std::string::npos) {
            std::string list;
            for (const int each : values) list += (list.empty() ? "" : ",") + std::to_string(each);
            std::cout << "{\"value\":[" << list << "]}";
            continue;
        }
        const int value = std::stoi(request.substr(request.find(mark) + mark.size()));
        const auto offset = static_cast<off_t>(values.size() * sizeof value);
        if (pwrite(log, &value, sizeof value, offset) != sizeof value || fdatasync(log) != 0)
            give_up();
        values.push_back(value);
        std::cout << "{}";
    }
}
