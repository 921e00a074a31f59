#include <cli/debug/result_files.hpp>

#include <sys/mman.h>

#include <array>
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

}  // namespace

/// The last error of add(), in memory that forks share. A file would not do for a full disk.
struct result_files::shared_problem {
    static constexpr std::size_t bytes_max = 1024;
    std::array<char, bytes_max + 1> text{};
};

result_files::result_files(std::filesystem::path directory)
    : directory_(std::move(directory)), copies_(directory_ / ".partita-incomplete") {
    if (directory_.empty()) throw failure("expected the name of a directory for the files");
    check_export_directory(directory_);
    std::error_code status;
    std::filesystem::create_directories(copies_, status);
    if (status) throw failure(escaped(directory_.string()) + ": " + status.message());
    void* const page = ::mmap(nullptr, sizeof(shared_problem), PROT_READ | PROT_WRITE,
                              MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED) throw failure("cannot share memory with a worker process");
    problem_ = new (page) shared_problem;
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
    for (const std::filesystem::path& machine : paths_in(copies_)) {
        for (const std::filesystem::path& each :
             is_single ? paths_in(machine) : std::vector{machine})
            std::filesystem::rename(each, directory_ / each.filename());
    }
} catch (const std::filesystem::filesystem_error& error) {
    throw failure(escaped(error.path1().string()) + ": " + error.code().message());
}

}  // namespace partita::cli
