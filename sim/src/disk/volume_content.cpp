// The requests of a volume that change the content of a file.

#include <algorithm>
#include <string>
#include <string_view>

#include "simulated_volume.hpp"

namespace partita {
namespace {

/// Bounds the target of a misdirected write, so that no offset overflows.
constexpr std::uint64_t misdirected_offset_max = std::uint64_t{1} << 40;

}  // namespace

simulated_volume::outcome simulated_volume::perform(const volume_request::write& request) {
    std::string_view bytes = request.bytes;
    const passed_site site = pass_site(disk_verb::write, label_of_file(request.file, request.label),
                                       {request.offset, request.offset + bytes.size()});
    const bool is_short = site.operation.error == disk_error::full && site.operation.room != 0 &&
                          request.is_interruptible;
    if (!site.takes_effect() && !is_short) return site.result();
    if (is_short) bytes = bytes.substr(0, site.operation.room);
    if (request.is_interruptible) bytes = bytes.substr(0, site.operation.bytes);
    const std::uint64_t cut_bytes = request.bytes.size() - bytes.size();
    if (cut_bytes != 0 && bytes.empty()) return cut_bytes;
    std::string rotten;
    if (site.operation.flipped && !bytes.empty()) {
        const std::uint64_t bit = *site.operation.flipped % (bytes.size() * 8);
        rotten = bytes;
        rotten[bit / 8] = static_cast<char>(rotten[bit / 8] ^ (1 << bit % 8));
        bytes = rotten;
    }
    const std::uint64_t offset =
        std::min(site.operation.offset, std::max(request.offset, misdirected_offset_max));
    const byte_range range{offset, offset + bytes.size()};
    clear_zeroed_blocks(request.file, range, request.time);
    const change_header header = next_change(site, request.time);
    inode_state& file = inodes_.at(request.file).state;
    const std::uint64_t old_size = file.content.size();
    file.content.write(offset, bytes, block_);
    file.touch(header);
    durable_.record(content_change{.header = header,
                                   .file = request.file,
                                   .range = range,
                                   .size = file.content.size(),
                                   .extents = file.content.extents(durable_.units_of(range)),
                                   .old_size = old_size});
    return cut_bytes;
}

/// Requires: the part lies within one block.
void simulated_volume::clear(inode_number file, byte_range part, std::int64_t time) {
    sparse_content& content = inodes_.at(file).state.content;
    content.erase(part);
    change_header header = next_change(disk_verb::clear, file);
    header.time = time;
    durable_.record(content_change{.header = header,
                                   .file = file,
                                   .range = part,
                                   .size = content.size(),
                                   .extents = content.extents(block_at(part.begin)),
                                   .old_size = content.size()});
}

/// ext4 frees only whole blocks. It writes zeros into the others, like any data.
void simulated_volume::clear_partial_blocks(inode_number file, byte_range range,
                                            std::int64_t time) {
    if (durable_.rules() != volume_rules::ext4) return;
    for (const std::uint64_t edge : {range.begin, range.end}) {
        const byte_range part = overlap(range, block_at(edge));
        if (edge % ext4_block_bytes != 0 && inodes_.at(file).state.content.has_data(part))
            clear(file, part, time);
    }
}

/// The first write into a block that FALLOC_FL_ZERO_RANGE has emptied fills the rest of it with
/// zeros. Until the next commit, these overwrite the file's old data.
void simulated_volume::clear_zeroed_blocks(inode_number file, byte_range written,
                                           std::int64_t time) {
    if (is_empty(written)) return;
    const sparse_content& content = inodes_.at(file).state.content;
    const byte_range first = block_at(written.begin);
    const byte_range last = block_at(written.end - 1);
    for (const byte_range rest :
         {byte_range{first.begin, written.begin}, {written.end, last.end}}) {
        const byte_range part = overlap(rest, {0, content.size()});
        if (!is_empty(part) && durable_.is_zeroed_in_journal(file, part) &&
            !content.has_data(block_at(part.begin)))
            clear(file, part, time);
    }
}

simulated_volume::outcome simulated_volume::perform(const volume_request::resize& request) {
    const byte_range needed{request.allocates ? 0 : request.size, request.size};
    const passed_site site =
        pass_site(disk_verb::resize, label_of_file(request.file, request.label), needed);
    if (!site.takes_effect()) return site.result();
    inode_state& file = inodes_.at(request.file).state;
    const std::uint64_t old_size = file.content.size();
    const bool shrinks = !request.allocates && request.size < old_size;
    if (shrinks) {
        const std::uint64_t block_end = unit_ceiling(request.size, ext4_block_bytes);
        clear_partial_blocks(request.file, {request.size, std::min(block_end, old_size)},
                             request.time);
    }
    if (shrinks || request.size > file.content.size()) file.content.resize(request.size);
    const change_header header = next_change(site, request.time);
    file.touch(header);
    const byte_range end{file.content.size(), file.content.size()};
    durable_.record(content_change{
        .header = header,
        .effect = shrinks ? content_change::kind::shrink : content_change::kind::grow,
        .file = request.file,
        .range = end,
        .size = file.content.size(),
        .extents = file.content.extents(widened(end, sector_bytes)),
        .old_size = old_size});
    return 0;
}

/// Its site is a write of no bytes, which cannot be torn.
simulated_volume::outcome simulated_volume::perform(const volume_request::punch& request) {
    const passed_site site = pass_site(disk_verb::write, label_of_file(request.file, {}),
                                       {request.offset, request.offset});
    if (!site.takes_effect()) return site.result();
    const byte_range range{request.offset, request.offset + request.bytes};
    clear_partial_blocks(request.file, range, request.time);
    const change_header header = next_change(site, request.time);
    inode_state& file = inodes_.at(request.file).state;
    file.content.erase(range);
    file.touch(header);
    durable_.record(content_change{.header = header,
                                   .effect = content_change::kind::punch,
                                   .file = request.file,
                                   .range = range,
                                   .size = file.content.size(),
                                   .extents = file.content.extents(widened(range, sector_bytes)),
                                   .old_size = file.content.size(),
                                   .keeps_blocks = request.keeps_blocks});
    return 0;
}

}  // namespace partita
