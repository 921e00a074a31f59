#include "machine_coverage.hpp"

#include <map>
#include <utility>

#include <partita/processes/code_map.hpp>

#include "uncontrolled.hpp"

namespace partita::detail {
namespace {

/// Computed once per thread.
const std::string& point_records_of(const code_file& file, const std::string& path) {
    static thread_local std::map<std::string, std::pair<const code_file*, std::string>> cache;
    auto& [cached_file, records] = cache[path];
    if (std::exchange(cached_file, &file) == &file) return records;
    const code_map map = map_code(path, recorded_coverage.value());
    std::vector<std::uint32_t> offsets;
    offsets.reserve(map.points.size());
    for (const std::uint64_t address : map.points)
        offsets.push_back(static_cast<std::uint32_t>(file.offset_of(address).value()));
    return records = offset_records(offsets);
}

}  // namespace

void machine_coverage::take_records(std::string& records) {
    if (points_ != nullptr && !std::exchange(has_asked_, true))
        protocol::append_record(records, protocol::watch_coverage{});
}

std::string machine_coverage::describe(const protocol::record& request) {
    const std::string path(request.data);
    const code_file* const file =
        code_file::open(path, request.as<protocol::describe_coverage>().file_bytes);
    files_.push_back(
        {file, &(*points_)[file != nullptr ? path : path.substr(path.rfind('/') + 1)]});
    std::string records = file != nullptr ? point_records_of(*file, path) : "";
    protocol::append_record(records, protocol::reply{std::ssize(files_)});
    return records;
}

void machine_coverage::add(const protocol::point_entered& entry) {
    const described_file& file = files_.at(entry.file - 1);
    file.entered->push_back(file.code->address_of(entry.offset).value());
}

}  // namespace partita::detail
