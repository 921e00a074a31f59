#include <partita/text/files.hpp>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <fstream>
#include <iostream>
#include <system_error>

#include <partita/text/failure.hpp>

namespace partita::detail {
namespace {

namespace fs = std::filesystem;

[[noreturn]] void refuse(const fs::path& file, const std::string& message, int number) {
    throw failure(file.string() + ": " + message + ": " + std::generic_category().message(number));
}

/// A temporary file that is removed unless committed.
class temporary_file {
   public:
    explicit temporary_file(const fs::path& target)
        : target_(target), path_(target.string() + ".XXXXXX"), handle_(::mkstemp(path_.data())) {
        if (handle_ < 0) refuse(target_, "cannot be written", errno);
    }
    ~temporary_file() {
        if (handle_ >= 0) ::close(handle_);
        if (!path_.empty()) ::unlink(path_.c_str());
    }
    temporary_file(const temporary_file&) = delete;
    temporary_file& operator=(const temporary_file&) = delete;

    void write(std::string_view bytes) {
        while (!bytes.empty()) {
            const ssize_t written = ::write(handle_, bytes.data(), bytes.size());
            if (written < 0 && errno == EINTR) continue;
            if (written < 0) refuse(target_, "cannot be written", errno);
            bytes.remove_prefix(static_cast<std::size_t>(written));
        }
    }
    void commit() {
        // mkstemp uses mode 0600, but exported files are meant to be shared.
        const mode_t mask = ::umask(0);
        ::umask(mask);
        const bool done = ::fchmod(handle_, 0666 & ~mask) == 0 && ::fsync(handle_) == 0 &&
                          ::rename(path_.c_str(), target_.c_str()) == 0;
        if (!done) refuse(target_, "cannot be written", errno);
        path_.clear();
    }

   private:
    fs::path target_;
    std::string path_;
    int handle_;
};

std::string read_all(std::istream& input, const fs::path& file, std::size_t bytes_max,
                     std::uintmax_t size = 0) {
    std::string bytes;
    if (size <= bytes_max) bytes.reserve(size);
    char block[65'536];
    while (std::max(size, bytes.size()) <= bytes_max &&
           input.read(block, sizeof block).gcount() > 0) {
        bytes.append(block, static_cast<std::size_t>(input.gcount()));
    }
    if (input.bad()) refuse(file, "cannot be read", errno);
    if (std::max(size, bytes.size()) > bytes_max) {
        throw failure(file.string() + ": expected at most " + std::to_string(bytes_max) + " bytes");
    }
    return bytes;
}

/// Follows symbolic links, also to a file that does not exist yet.
fs::path link_target(const fs::path& file) {
    constexpr int links_max = 40;
    std::error_code status;
    fs::path target = file;
    for (int links = 0; fs::is_symlink(target, status); ++links) {
        if (links == links_max) refuse(file, "cannot be written", ELOOP);
        target = target.parent_path() / fs::read_symlink(target, status);
    }
    return target;
}

}  // namespace

std::string read_file(const fs::path& file, std::size_t bytes_max) {
    if (file == "-") {
        // Cached, because `replay` first checks whether the input is a recording.
        static const std::string bytes = read_all(std::cin, "standard input", bytes_max);
        return bytes;
    }
    std::error_code status;
    if (fs::is_directory(file, status))
        throw failure(file.string() + ": a directory, expected a file");
    std::ifstream input(file, std::ios::binary);
    if (!input) refuse(file, "cannot be read", errno);
    const std::uintmax_t size = fs::file_size(file, status);
    return read_all(input, file, bytes_max, status ? 0 : size);
}

void write_file(const fs::path& file, std::string_view bytes) {
    std::error_code status;
    if (fs::is_other(file, status)) {  // a device or pipe must not be replaced
        std::ofstream output(file, std::ios::binary);
        if (!(output << bytes << std::flush)) refuse(file, "cannot be written", errno);
        return;
    }
    temporary_file temporary(link_target(file));
    temporary.write(bytes);
    temporary.commit();
}

void check_creatable(const fs::path& file) {
    std::error_code status;
    if (fs::is_directory(file, status)) refuse(file, "cannot be written", EISDIR);
    if (!fs::is_other(file, status)) const temporary_file probe(link_target(file));
}

}  // namespace partita::detail
