#include "record_list.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "../../protocol/disk_records.hpp"

namespace partita::detail {
namespace {

using weak_block = std::weak_ptr<const std::string_view>;

void append_without_data(std::string& bytes, const protocol::record& record) {
    const protocol::record_header header{record.kind,
                                         static_cast<std::uint32_t>(record.body.size()),
                                         static_cast<std::uint32_t>(record.data.size())};
    bytes.append(reinterpret_cast<const char*>(&header), sizeof header).append(record.body);
}

bool have_equal_bytes(const block_part& left, const block_part& right) {
    return left.bytes.size() == right.bytes.size() &&
           (left.bytes.data() == right.bytes.data() || left.bytes == right.bytes);
}

}  // namespace

struct block_pool::table {
    /// After a collision it lacks a block, which only costs memory.
    std::unordered_map<std::size_t, weak_block> blocks_by_hash;  // order: never iterated
    std::size_t bytes = 0;
};

struct block_pool::entry {
    entry(std::shared_ptr<table> pool, std::size_t key, std::string_view bytes)
        : owner(std::move(pool)), hash(key), text(bytes) {
        owner->bytes += sizeof *this + text.size();
    }
    entry(const entry&) = delete;
    entry& operator=(const entry&) = delete;
    ~entry() {
        owner->bytes -= sizeof *this + text.size();
        owner->blocks_by_hash.erase(hash);
    }

    std::shared_ptr<table> owner;
    std::size_t hash;
    std::string text;
    std::string_view block = text;
};

block_pool::block_pool() : table_(std::make_shared<table>()) {}

block_part block_pool::part_with(std::string_view bytes) {
    const std::size_t hash = std::hash<std::string_view>{}(bytes);
    shared_block block = table_->blocks_by_hash[hash].lock();
    if (!block || *block != bytes) {
        const auto added = std::make_shared<entry>(table_, hash, bytes);
        block = shared_block(added, &added->block);
        table_->blocks_by_hash[hash] = block;
    }
    return {*block, block};
}

std::size_t block_pool::bytes() const { return table_->bytes; }

bool needs_block(protocol::record_kind kind, std::size_t data_bytes) {
    constexpr std::size_t block_bytes_min = 1 << 10;
    return data_bytes >= block_bytes_min &&
           (kind == protocol::write_file::kind || kind == protocol::file_content::kind);
}

protocol::record record_span::take_first(shared_block& block) {
    protocol::record_header header;
    bytes.remove_prefix(bytes.copy(reinterpret_cast<char*>(&header), sizeof header));
    protocol::record first{header.kind, bytes.substr(0, header.body_bytes), {}};
    bytes.remove_prefix(header.body_bytes);
    if (!parts.empty() && needs_block(header.kind, header.data_bytes)) {
        first.data = parts.front().bytes;
        block = parts.front().block;
        parts = parts.subspan(1);
    } else {
        first.data = bytes.substr(0, header.data_bytes);
        block.reset();
        bytes.remove_prefix(header.data_bytes);
    }
    return first;
}

void record_span::write_to(guest_process& process) const {
    constexpr std::size_t batch_bytes = 128 << 10;
    if (parts.empty()) return process.write(bytes);
    std::string batch;
    shared_block block;
    for (record_span rest = *this; !rest.bytes.empty();) {
        const protocol::record next = rest.take_first(block);
        append_without_data(batch, next);
        batch += next.data;
        if (batch.size() < batch_bytes && !rest.bytes.empty()) continue;
        process.write(batch);
        batch.clear();
    }
}

bool record_span::operator==(const record_span& other) const {
    return bytes == other.bytes && std::ranges::equal(parts, other.parts, have_equal_bytes);
}

void record_list::append(const protocol::record& record, block_part data) {
    append_without_data(bytes, record);
    parts.push_back(std::move(data));
}

void record_list::append(const record_span& records) {
    bytes += records.bytes;
    parts.insert(parts.end(), records.parts.begin(), records.parts.end());
}

void record_list::clear() {
    bytes.clear();
    parts.clear();
}

}  // namespace partita::detail
