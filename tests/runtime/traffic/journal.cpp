#include "journal.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <tuple>
#include <type_traits>

namespace partita::traffic {
namespace {

/// The values of trace::reason for the messages that faults drop.
constexpr std::array<std::string_view, 5> fault_reasons{
    "omitted", "send omission", "receive omission", "partition", "node crashed"};

/// Merges entries into ranges. It remembers only the latest range of each step, sender and peer.
class range_builder {
   public:
    struct row {
        std::size_t index = 0;
        entry_range range;
    };
    /// Returns the range that has grown, or a new one with the next index.
    const row& add(const entry& next, time_point now) {
        const auto [slot, is_new] = latest_.try_emplace({next.step, next.sender, next.peer});
        entry_range& range = slot->second.range;
        const std::uint32_t successor =
            range.first.number == 0 ? 0 : range.first.number + range.count;
        if (!is_new && next.number == successor && now - range.time < std::chrono::seconds(1)) {
            ++range.count;
        } else {
            slot->second = {rows_++, {next, 1, now}};
        }
        return slot->second;
    }

   private:
    std::map<std::tuple<step, actor_id, actor_id>, row> latest_;
    std::size_t rows_ = 0;
};

/// An array in a file, without a buffer. It stays open until the process ends.
template <typename Row>
class row_file {
    static_assert(std::is_trivially_copyable_v<Row>);

   public:
    explicit row_file(const std::string& path)
        : file_(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644)) {
        if (file_ < 0) throw std::system_error(errno, std::generic_category(), path);
    }
    void write(std::size_t index, const Row& row) const {
        if (::pwrite(file_, &row, sizeof row, static_cast<off_t>(index * sizeof row)) < 0)
            throw std::system_error(errno, std::generic_category(), "journal");
    }
    static void read(const std::filesystem::path& path, std::vector<Row>& rows) {
        std::ifstream input(path, std::ios::binary);
        for (Row row; input.read(reinterpret_cast<char*>(&row), sizeof row);) rows.push_back(row);
    }

   private:
    int file_;
};

struct journal_files {
    explicit journal_files(const std::string& stem)
        : flows(stem + ".flows"), ranges(stem + ".ranges") {}
    std::mutex mutex;
    row_file<flow> flows;
    row_file<entry_range> ranges;
    std::size_t flow_count = 0;
    range_builder builder;
};

std::optional<journal_files> files;  // never set in a simulation

}  // namespace

void record_into(const std::filesystem::path& folder, const node& here) {
    files.emplace(folder / (here.id().name() + "." + std::to_string(here.incarnation())));
}

bool is_simulated() { return !files; }

void record(context& self, const flow& plan) {
    if (!files) return self.note(plan);
    const std::lock_guard guard(files->mutex);
    files->flows.write(files->flow_count++, plan);
}

void record(context& self, const entry& next) {
    if (!files) return self.note(next);
    const std::lock_guard guard(files->mutex);
    const range_builder::row& row = files->builder.add(next, self.now());
    files->ranges.write(row.index, row.range);
}

journal journal_in(const std::filesystem::path& folder) {
    journal result;
    for (const auto& file : std::filesystem::directory_iterator(folder)) {
        const std::filesystem::path& path = file.path();
        if (path.extension() == ".flows") row_file<flow>::read(path, result.flows);
        if (path.extension() == ".ranges") row_file<entry_range>::read(path, result.ranges);
    }
    return result;
}

journal journal_in(const trace& events) {
    journal result;
    range_builder builder;
    const auto add = [&](const entry& next, time_point now) {
        const range_builder::row& row = builder.add(next, now);
        if (row.index == result.ranges.size()) result.ranges.emplace_back();
        result.ranges[row.index] = row.range;
    };
    for (const auto& each : events.notes<flow>()) result.flows.push_back(each.value);
    for (const auto& each : events.notes<entry>()) add(each.value, each.at);
    for (const traced_event& each : events.events()) {
        if (each.kind != event_kind::drop) continue;
        const bool has_arrived = each.node == each.destination.node &&
                                 std::ranges::count(fault_reasons, events.reason(each)) == 0;
        add({has_arrived ? step::discarded : step::dropped, each.source, each.destination},
            each.at);
    }
    return result;
}

}  // namespace partita::traffic
