// Each line of the file is the latest record of one test. A damaged line is skipped.

#include <cli/suites/progress_file.hpp>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/suites/runners/runner.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {
namespace {

struct progress_entry {
    std::uint64_t seed = 0;
    duration time{0};
    std::uint64_t test = 0;
    test_record record{};
};
PARTITA_MESSAGE(progress_entry, seed, time, test, record)

bool has_changed_input(const test_record& record) {
    return std::ranges::any_of(record.stamps,
                               [](const auto& it) { return stamp_of(it.first) != it.second; });
}

}  // namespace

progress_file::progress_file(const std::string& identity) {
    constexpr mode_t usual_mode = 0666;
    try {
        path_ = suites::own_path("progress-" + to_hex(mix_bits(name_hash(identity))));
    } catch (const failure& error) {
        complain(std::string("warning: an interrupted run cannot continue: ") + error.what());
        return;
    }
    descriptor_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, usual_mode);
    if (descriptor_ >= 0 && ::flock(descriptor_, LOCK_EX | LOCK_NB) != 0)
        ::close(std::exchange(descriptor_, -1));
}

progress_file::~progress_file() {
    if (descriptor_ >= 0) ::close(descriptor_);
}

bool progress_file::load(suite_progress& progress) {
    if (descriptor_ < 0) return false;
    suite_progress earlier = progress;
    std::ifstream lines(path_);
    for (std::string line; std::getline(lines, line);) {
        progress_entry entry;
        const auto bytes = unescaped(line);
        if (!bytes || !read_bytes(*bytes, entry) || entry.test >= earlier.records.size()) continue;
        earlier.seed = entry.seed;
        earlier.time = entry.time;
        earlier.records[entry.test] = std::move(entry.record);
    }
    if (std::ranges::none_of(earlier.records, &test_record::has_run) ||
        std::ranges::any_of(earlier.records, has_changed_input)) {
        if (::ftruncate(descriptor_, 0) != 0) ::close(std::exchange(descriptor_, -1));
        return false;
    }
    progress = std::move(earlier);
    return true;
}

void progress_file::save(const suite_progress& progress, std::size_t changed_test) const {
    if (descriptor_ < 0) return;
    const progress_entry entry{progress.seed, progress.time, changed_test,
                               progress.records.at(changed_test)};
    // The last line of a killed command may have no end.
    const std::string line = "\n" + escaped(bytes_of(entry));
    [[maybe_unused]] const ssize_t count = ::write(descriptor_, line.data(), line.size());
}

void progress_file::remove() {
    std::error_code ignored;
    if (descriptor_ >= 0) std::filesystem::remove(path_, ignored);
}

}  // namespace partita::cli
