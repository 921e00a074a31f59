// Each block of the file is the latest record of one test.

#include <entrances/suites/progress_file.hpp>

#include <algorithm>
#include <utility>

#include <engine/wording/failure.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/number.hpp>

namespace partita::engine {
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
    try {
        const std::string name = "progress-" + to_hex(mix_bits(name_hash(identity)));
        if (auto opened =
                resume_file::open(own_path(name), identity, resume_file::foreign::replace))
            file_ = std::move(*opened);
    } catch (const failure& error) {
        warn(std::string("warning: an interrupted run cannot continue: ") + error.what());
    }
}

bool progress_file::load(suite_progress& progress) {
    if (!file_) return false;
    suite_progress earlier = progress;
    while (const auto block = file_->next()) {
        progress_entry entry;
        if (!decode(*block, entry) || entry.test >= earlier.records.size()) continue;
        earlier.seed = entry.seed;
        earlier.time = entry.time;
        earlier.records[entry.test] = std::move(entry.record);
    }
    if (std::ranges::none_of(earlier.records, &test_record::has_run) ||
        std::ranges::any_of(earlier.records, has_changed_input)) {
        file_->rewind();
        return false;
    }
    progress = std::move(earlier);
    return true;
}

void progress_file::save(const suite_progress& progress, std::size_t changed_test) const {
    if (!file_) return;
    payload block;
    encode(block, progress_entry{progress.seed, progress.time, changed_test,
                                 progress.records.at(changed_test)});
    (void)file_->append(block.bytes());  // the test then only runs again
}

void progress_file::remove() {
    if (file_) file_->remove();
}

}  // namespace partita::engine
