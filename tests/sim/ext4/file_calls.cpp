#include "file_calls.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <span>
#include <sstream>
#include <stdexcept>

namespace partita::test {
namespace {

constexpr long block_bytes = 4096;
constexpr long sector_bytes = 512;
constexpr long file_bytes_max = 8 * block_bytes;
constexpr mode_t file_mode = 0644;
constexpr mode_t directory_mode = 0755;

/// Runs calls in one directory. Their descriptors stay open until `close`, because closing a file
/// can start its writeback.
class call_runner {
   public:
    call_runner(const std::string& directory, kernel_work work)
        : directory_(::open(directory.c_str(), O_RDONLY | O_DIRECTORY)), work_(work) {
        if (directory_ < 0) throw std::runtime_error("cannot open " + directory);
    }
    call_runner(const call_runner&) = delete;
    call_runner& operator=(const call_runner&) = delete;
    ~call_runner() {
        close_all();
        ::close(directory_);
    }

    /// Negative, with errno, if the call fails. Its data has the byte `mark`.
    long run(const file_call& call, char mark);

    [[nodiscard]] int directory() const { return directory_; }
    [[nodiscard]] bool does_kernel_work() const { return work_ == kernel_work::done; }

    /// Never follows a link, and never waits for the other end of a FIFO.
    int open(const std::string& path, int flags) {
        const int file =
            ::openat(directory_, path.c_str(), flags | O_NOFOLLOW | O_NONBLOCK, file_mode);
        if (file >= 0) files_.push_back(file);
        return file;
    }
    long close_all() {
        for (const int each : files_) ::close(each);
        files_.clear();
        return 0;
    }

    /// Zeros, apart from the first and last byte and the first of each block. A power loss can then
    /// tell each block's versions apart, and has few sectors to tear.
    std::span<char> data(long offset, long length) {
        buffer_.fill(0);
        for (long index = 0; index < length; ++index) {
            if (index == 0 || index == length - 1 || (offset + index) % block_bytes == 0)
                buffer_.at(static_cast<std::size_t>(index)) = mark_;
        }
        return std::span(buffer_).first(static_cast<std::size_t>(length));
    }
    [[nodiscard]] char mark() const { return mark_; }

   private:
    alignas(block_bytes) std::array<char, file_bytes_max> buffer_{};
    int directory_;
    kernel_work work_;
    std::vector<int> files_;
    char mark_ = 0;
};

/// Opens the path, and passes its descriptor on.
long with_file(call_runner& runner, const std::string& path, int flags, const auto& action) {
    const int file = runner.open(path, flags);
    return file < 0 ? file : static_cast<long>(action(file));
}

long write_range(call_runner& runner, const file_call& call, int open_flags, int write_flags = 0) {
    return with_file(runner, call.path, O_RDWR | O_CREAT | open_flags, [&](int file) {
        const std::span<char> bytes = runner.data(call.offset, call.length);
        const iovec part{bytes.data(), bytes.size()};
        return ::pwritev2(file, &part, 1, call.offset, write_flags);
    });
}

template <int open_flags, int write_flags = 0>
long write_with(call_runner& runner, const file_call& call) {
    return write_range(runner, call, open_flags, write_flags);
}

template <int open_flags>
long write_from_start(call_runner& runner, const file_call& call) {
    return write_range(runner, {.verb = {}, .path = call.path, .length = call.length}, open_flags);
}

template <int open_flags>
long write_directly(call_runner& runner, const file_call& call) {
    const long begin = call.offset / sector_bytes * sector_bytes;
    const long length = (call.length + sector_bytes - 1) / sector_bytes * sector_bytes;
    return write_range(runner, {.verb = {}, .path = call.path, .offset = begin, .length = length},
                       O_DIRECT | open_flags);
}

template <int mode>
long allocate(call_runner& runner, const file_call& call) {
    return with_file(runner, call.path, O_RDWR | O_CREAT,
                     [&](int file) { return ::fallocate(file, mode, call.offset, call.length); });
}

template <unsigned flags>
long sync_range(call_runner& runner, const file_call& call) {
    return with_file(runner, call.path, O_RDONLY, [&](int file) {
        return ::sync_file_range(file, call.offset, call.length, flags);
    });
}

/// Stores to the first and the last byte of the file, and syncs the block at the call's offset.
long store_and_sync(call_runner& runner, const file_call& call) {
    return with_file(runner, call.path, O_RDWR, [&](int file) {
        struct stat status {};
        if (::fstat(file, &status) != 0 || call.offset >= status.st_size) return 0;
        const auto size = static_cast<std::size_t>(status.st_size);
        void* const memory = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
        if (memory == MAP_FAILED) return -1;
        char* const bytes = static_cast<char*>(memory);
        bytes[0] = bytes[size - 1] = runner.mark();
        const int result = ::msync(bytes + call.offset / block_bytes * block_bytes, 1, MS_SYNC);
        ::munmap(memory, size);
        return result;
    });
}

long link_unnamed_file(call_runner& runner, const file_call& call) {
    return with_file(runner, ".", O_RDWR | O_TMPFILE, [&](int file) {
        const std::span<char> bytes = runner.data(0, call.length);
        if (::write(file, bytes.data(), bytes.size()) < 0) return -1;
        const std::string source = "/proc/self/fd/" + std::to_string(file);
        return ::linkat(AT_FDCWD, source.c_str(), runner.directory(), call.path.c_str(),
                        AT_SYMLINK_FOLLOW);
    });
}

long copy_file(call_runner& runner, const file_call& call) {
    return with_file(runner, call.path, O_RDONLY, [&](int source) {
        return with_file(runner, call.other, O_RDWR | O_CREAT, [&](int target) {
            return ::copy_file_range(source, nullptr, target, nullptr, file_bytes_max, 0);
        });
    });
}

template <unsigned flags>
long rename_with(call_runner& runner, const file_call& call) {
    return ::renameat2(runner.directory(), call.path.c_str(), runner.directory(),
                       call.other.c_str(), flags);
}

template <int (*action)(int)>
long on_descriptor(call_runner& runner, const file_call& call) {
    return with_file(runner, call.path, O_RDONLY, action);
}

int change_mode(int file) {
    struct stat status {};
    return ::fstat(file, &status) != 0 ? -1 : ::fchmod(file, (status.st_mode & ALLPERMS) ^ S_IROTH);
}

long set_attribute(call_runner& runner, const file_call& call) {
    return with_file(runner, call.path, O_RDONLY, [&](int file) {
        const char value = runner.mark();
        return ::fsetxattr(file, "user.mark", &value, 1, 0);
    });
}

/// These two never fail, because a program does not see them.
long commit_journal(call_runner& runner, const file_call&) {
    if (runner.does_kernel_work()) ::fsync(runner.directory());
    return 0;
}
long start_writeback(call_runner& runner, const file_call& call) {
    if (runner.does_kernel_work()) sync_range<SYNC_FILE_RANGE_WRITE>(runner, call);
    return 0;
}

struct call_row {
    call_form form;
    long (*run)(call_runner&, const file_call&);
};

const std::vector<call_row>& call_rows() {
    using enum call_operands;
    constexpr unsigned awaited =
        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    static const std::vector<call_row> rows{
        {{"write", range, 12}, write_with<0>},
        {{"append", size, 6}, write_from_start<O_APPEND>},
        {{"rewrite", size, 4}, write_from_start<O_TRUNC>},
        {{"write_dsync", range, 2}, write_with<O_DSYNC>},
        {{"write_sync", range, 1}, write_with<O_SYNC>},
        {{"write_rwf_dsync", range, 1}, write_with<0, RWF_DSYNC>},
        {{"write_direct", range, 3}, write_directly<0>},
        {{"write_direct_dsync", range, 1}, write_directly<O_DSYNC>},
        {{"store", range, 2}, store_and_sync},
        {{"copy", path, 1}, copy_file},
        {{"tmpfile", size, 1}, link_unnamed_file},
        {{"truncate", size, 4},
         [](call_runner& it, const file_call& call) {
             return with_file(it, call.path, O_RDWR,
                              [&](int file) { return ::ftruncate(file, call.length); });
         }},
        {{"allocate", range, 3}, allocate<0>},
        {{"reserve", range, 1}, allocate<FALLOC_FL_KEEP_SIZE>},
        {{"punch", range, 2}, allocate<FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE>},
        {{"zero", range, 1}, allocate<FALLOC_FL_ZERO_RANGE>},
        {{"fsync", none, 5}, on_descriptor<::fsync>},
        {{"fdatasync", none, 4}, on_descriptor<::fdatasync>},
        {{"sync_directory", none, 4},
         [](call_runner& it, const file_call&) -> long { return ::fsync(it.directory()); }},
        {{"syncfs", none, 1}, on_descriptor<::syncfs>},
        {{"start_range", range, 1}, sync_range<SYNC_FILE_RANGE_WRITE>},
        {{"await_range", range, 1}, sync_range<SYNC_FILE_RANGE_WAIT_BEFORE>},
        {{"sync_range", range, 2}, sync_range<awaited>},
        {{"close", none, 3}, [](call_runner& it, const file_call&) { return it.close_all(); }},
        {{"rename", path, 6}, rename_with<0>},
        {{"exchange", path, 1}, rename_with<RENAME_EXCHANGE>},
        {{"link", path, 2},
         [](call_runner& it, const file_call& call) -> long {
             return ::linkat(it.directory(), call.path.c_str(), it.directory(), call.other.c_str(),
                             0);
         }},
        {{"symlink", path, 1},
         [](call_runner& it, const file_call& call) -> long {
             return ::symlinkat(call.other.c_str(), it.directory(), call.path.c_str());
         }},
        {{"unlink", none, 2},
         [](call_runner& it, const file_call& call) -> long {
             return ::unlinkat(it.directory(), call.path.c_str(), 0);
         }},
        {{"mkdir", none, 1},
         [](call_runner& it, const file_call& call) -> long {
             return ::mkdirat(it.directory(), call.path.c_str(), directory_mode);
         }},
        {{"rmdir", none, 1},
         [](call_runner& it, const file_call& call) -> long {
             return ::unlinkat(it.directory(), call.path.c_str(), AT_REMOVEDIR);
         }},
        {{"mkfifo", none, 1},
         [](call_runner& it, const file_call& call) -> long {
             return ::mkfifoat(it.directory(), call.path.c_str(), file_mode);
         }},
        {{"chmod", none, 1}, on_descriptor<change_mode>},
        {{"setxattr", none, 1}, set_attribute},
        {{"commit", none, 7}, commit_journal},
        {{"flush", range, 5}, start_writeback}};
    return rows;
}

const call_row& row_of(const std::string& verb) {
    const auto row = std::ranges::find(call_rows(), verb, [](auto& it) { return it.form.verb; });
    if (row == call_rows().end()) throw std::invalid_argument("unknown call: " + verb);
    return *row;
}

long call_runner::run(const file_call& call, char mark) {
    mark_ = mark;
    return row_of(call.verb).run(*this, call);
}

}  // namespace

const std::vector<call_form>& call_forms() {
    static const std::vector<call_form> forms = [] {
        std::vector<call_form> all;
        for (const call_row& each : call_rows()) all.push_back(each.form);
        return all;
    }();
    return forms;
}

std::string to_text(const file_program& program) {
    std::string text;
    for (const file_call& each : program) {
        const call_operands operands = row_of(each.verb).form.operands;
        text += (text.empty() ? "" : "; ") + each.verb + " " + each.path;
        if (operands == call_operands::path) text += " " + each.other;
        if (operands == call_operands::range) text += " " + std::to_string(each.offset);
        if (operands >= call_operands::size) text += " " + std::to_string(each.length);
    }
    return text;
}

file_program parse_program(const std::string& text) {
    file_program program;
    std::istringstream calls(text);
    for (std::string line; std::getline(calls, line, ';');) {
        std::istringstream words(line);
        file_call& call = program.emplace_back();
        words >> call.verb >> call.path;
        const call_operands operands = row_of(call.verb).form.operands;
        if (operands == call_operands::path) words >> call.other;
        if (operands == call_operands::range) words >> call.offset;
        if (operands >= call_operands::size) words >> call.length;
        if (!words || call.offset < 0 || call.length < 0 || call.length > file_bytes_max)
            throw std::invalid_argument("bad call: " + line);
    }
    return program;
}

void set_up_files(const std::string& parent) {
    const std::string directory = parent + "/" + program_directory;
    ::umask(S_IWGRP | S_IWOTH);
    if (::mkdir(directory.c_str(), directory_mode) != 0)
        throw std::runtime_error("cannot make " + directory);
    call_runner runner(directory, kernel_work::skipped);
    for (const file_call& each :
         parse_program("write a 0 5000; write b 0 100; mkdir d; syncfs a")) {
        if (runner.run(each, 'o') < 0) throw std::runtime_error("cannot set up " + directory);
    }
}

void run_program(const file_program& program, const std::string& parent, kernel_work work,
                 const std::function<void(int)>& on_result) {
    call_runner runner(parent + "/" + program_directory, work);
    char mark = 'A';
    for (const file_call& each : program) on_result(runner.run(each, mark++) < 0 ? errno : 0);
}

}  // namespace partita::test
