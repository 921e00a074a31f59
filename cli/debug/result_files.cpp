#include <cli/debug/result_files.hpp>

#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <new>
#include <string_view>
#include <utility>
#include <vector>

#include <cli/debug/disk_export.hpp>
#include <cli/report/failure.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {
namespace {

/// Renaming entries while a directory is being read can skip others.
std::vector<std::filesystem::path> paths_in(const std::filesystem::path& directory) {
    return {std::filesystem::directory_iterator(directory), std::filesystem::directory_iterator()};
}

[[noreturn]] void fail_at(const std::filesystem::path& path, std::error_code status) {
    throw failure(escaped(path.string()) + ": " + status.message());
}

/// Throws failure unless the directory could be created and written. Creates nothing.
void check_writable(const std::filesystem::path& directory) {
    std::filesystem::path existing = std::filesystem::absolute(directory);
    // The final slash makes a file in place of a directory an error.
    while (::access((existing / "").c_str(), W_OK | X_OK) != 0) {
        if (errno != ENOENT) fail_at(directory, {errno, std::generic_category()});
        existing = existing.parent_path();
    }
}

std::filesystem::path make_temporary_directory() {
    std::string path = "/tmp/partita-files-XXXXXX";
    if (::mkdtemp(path.data()) == nullptr) fail_at(path, {errno, std::generic_category()});
    return path;
}

void move_tree(const std::filesystem::path& from, const std::filesystem::path& to) {
    std::error_code status;
    std::filesystem::rename(from, to, status);
    if (status == std::errc::cross_device_link) {
        using enum std::filesystem::copy_options;
        std::filesystem::copy(from, to, recursive | copy_symlinks, status);
    }
    if (status) fail_at(to, status);
}

}  // namespace

/// The last error of add(), in memory that forks share. A file would not do for a full disk.
struct result_files::shared_problem {
    static constexpr std::size_t bytes_max = 1024;
    std::array<char, bytes_max + 1> text{};
};

result_files::result_files(std::filesystem::path directory) : directory_(std::move(directory)) {
    if (directory_.empty()) throw failure("expected the name of a directory for the files");
    check_export_directory(directory_);
    check_writable(directory_);
    void* const page = ::mmap(nullptr, sizeof(shared_problem), PROT_READ | PROT_WRITE,
                              MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED) throw failure("cannot share memory with a worker process");
    problem_ = new (page) shared_problem;
    copies_ = make_temporary_directory();
}

result_files::~result_files() {
    std::error_code ignored;
    std::filesystem::remove_all(copies_, ignored);
    ::munmap(problem_, sizeof(shared_problem));
}

void result_files::add(const std::string& machine, const volume_port& disk) const {
    try {
        std::error_code ignored;  // the export then fails
        std::filesystem::remove_all(copies_ / machine, ignored);
        check_export_directory(copies_ / machine);
        (void)export_disk(disk, copies_ / machine);
    } catch (const failure& error) {
        problem_->text = {};
        std::string_view(error.what()).copy(problem_->text.data(), shared_problem::bytes_max);
    }
}

void result_files::finish(bool is_single) const try {
    if (problem_->text.front() != '\0') throw failure(std::string(problem_->text.data()));
    check_export_directory(directory_);
    std::filesystem::create_directories(directory_);
    for (const std::filesystem::path& machine : paths_in(copies_)) {
        for (const std::filesystem::path& each :
             is_single ? paths_in(machine) : std::vector{machine})
            move_tree(each, directory_ / each.filename());
    }
} catch (const std::filesystem::filesystem_error& error) {
    fail_at(error.path1(), error.code());
}

}  // namespace partita::cli
