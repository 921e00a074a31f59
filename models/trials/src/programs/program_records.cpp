#include "program_records.hpp"

#include <algorithm>

namespace partita::detail {

void program_records::on_line(node_id id, std::string_view line, bool is_workload) {
    constexpr std::size_t bytes_max = 64 << 20;
    constexpr std::size_t line_bytes_max = 64 << 10;
    if (next != nullptr) next->on_line(id, line, is_workload);
    line = line.substr(0, line_bytes_max);
    bytes_ += sizeof(printed_line) + line.size();
    records_.is_output_cut = bytes_ > bytes_max;
    if (!records_.is_output_cut)
        records_.printed.push_back({id, world_.now(), world_.trace().size(), std::string(line)});
}

void program_records::on_unsynced(node_id id, const disk_operation& operation) {
    constexpr std::size_t searched_max = 256;
    const bool usually_survives = operation.is_expected || operation.verb >= disk_verb::attributes;
    if (usually_survives && !operation.withheld) return;
    std::vector<unsynced_file>& files = records_.unsynced;
    const auto first =
        files.end() - static_cast<std::ptrdiff_t>(std::min(files.size(), searched_max));
    auto entry = std::find_if(first, files.end(), [&](const unsynced_file& it) {
        return it.node == id && it.at == world_.now() && it.file == operation.file;
    });
    if (entry == files.end())
        entry = files.insert(entry, {id, world_.now(), std::string(operation.file)});
    std::uint64_t kept_sectors = 0;
    for (std::uint64_t sector = 1; operation.kept && sector <= operation.sectors(); ++sector)
        kept_sectors += operation.kept(sector) ? 1 : 0;
    entry->is_partly_kept =
        entry->is_partly_kept || kept_sectors != 0 || operation.kept_data || operation.kept_size;
    if (kept_sectors == operation.sectors()) return;
    if (operation.verb != disk_verb::write) {
        ++entry->changes;
    } else {
        entry->bytes += operation.bytes - std::min(operation.bytes, kept_sectors * sector_bytes);
    }
}

void program_records::move_into(trial_course& course) {
    course.printed = std::move(records_.printed);
    course.is_output_cut = records_.is_output_cut;
    course.unsynced = std::move(records_.unsynced);
}

}  // namespace partita::detail
