// A file has a header, the exchanges, the place of each part, the bytes of the records, and then
// the data of the parts. That is in the order of its first use, so a simulated disk can join the
// parts of consecutive writes into one extent.

#include "strand_file.hpp"

#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <partita/runtime/progress.hpp>

#include "keeper/keeper_requests.hpp"

namespace partita::detail {
namespace {

struct strand_header {
    std::uint64_t exchanges = 0;
    std::uint64_t parts = 0;
    std::uint64_t record_bytes = 0;
};

struct part_place {
    std::uint64_t offset = 0;  ///< in the data
    std::uint64_t bytes = 0;
};

struct strand_layout {
    std::vector<exchange> exchanges;
    std::vector<part_place> parts;
    std::vector<std::string_view> records;
    std::vector<std::string_view> data;
    std::uint64_t record_bytes = 0;
    std::uint64_t data_bytes = 0;
    /// Equal data has one address; see block_pool. No order is derived from these.
    std::map<std::pair<std::uintptr_t, std::size_t>, std::uint64_t> offsets;

    exchange::boundary add(const record_span& span) {
        records.push_back(span.bytes);
        record_bytes += span.bytes.size();
        for (const block_part& each : span.parts) {
            const auto [entry, is_new] = offsets.try_emplace(
                {reinterpret_cast<std::uintptr_t>(each.bytes.data()), each.bytes.size()},
                data_bytes);
            parts.push_back({entry->second, each.bytes.size()});
            if (!is_new) continue;
            data.push_back(each.bytes);
            data_bytes += each.bytes.size();
        }
        return {record_bytes, parts.size()};
    }
};

bool write_whole(int descriptor, std::string_view bytes) {
    count_progress();
    while (!bytes.empty()) {
        const ssize_t count = TEMP_FAILURE_RETRY(write(descriptor, bytes.data(), bytes.size()));
        if (count <= 0) return false;
        bytes.remove_prefix(static_cast<std::size_t>(count));
    }
    return true;
}

bool write_pieces(int descriptor, std::span<const std::string_view> pieces) {
    constexpr std::size_t batch_bytes = 128 << 10;
    std::string batch;
    for (const std::string_view each : pieces) {
        batch += each;
        if (batch.size() < batch_bytes) continue;
        if (!write_whole(descriptor, batch)) return false;
        batch.clear();
    }
    return write_whole(descriptor, batch);
}

/// A write beyond `ulimit -f` would end the process with SIGXFSZ.
bool allows_file_of(std::uint64_t bytes) {
    rlimit limit{};
    return getrlimit(RLIMIT_FSIZE, &limit) != 0 || bytes <= limit.rlim_cur;
}

struct mapped_strand {
    explicit mapped_strand(std::string_view memory) : bytes(memory) {}
    mapped_strand(const mapped_strand&) = delete;
    mapped_strand& operator=(const mapped_strand&) = delete;
    ~mapped_strand() { munmap(const_cast<char*>(bytes.data()), bytes.size()); }

    std::string_view bytes;
};

template <typename Item>
std::span<const Item> take_mapped(std::string_view& rest, std::uint64_t count) {
    const std::span items(reinterpret_cast<const Item*>(rest.data()), count);
    rest.remove_prefix(items.size_bytes());
    return items;
}

}  // namespace

strand_file write_strand_file(std::span<const tree_position> steps) {
    strand_layout layout;
    for (const tree_position& each : steps) {
        exchange& added = layout.exchanges.emplace_back(each.last_exchange());
        added.input_end = layout.add(each.place->input(each.length - 1));
        added.output_end = layout.add(each.place->output(each.length - 1));
    }
    const strand_header header{layout.exchanges.size(), layout.parts.size(), layout.record_bytes};
    const std::string tables = bytes_of_items<strand_header>({&header, 1}) +
                               bytes_of_items<exchange>(layout.exchanges) +
                               bytes_of_items<part_place>(layout.parts);
    strand_file file{owned_descriptor(memfd_create("partita-exchanges", MFD_CLOEXEC)),
                     tables.size() + layout.record_bytes + layout.data_bytes};
    const bool is_written = file.descriptor && file.bytes <= UINT32_MAX &&
                            allows_file_of(file.bytes) && write_whole(*file.descriptor, tables) &&
                            write_pieces(*file.descriptor, layout.records) &&
                            write_pieces(*file.descriptor, layout.data);
    return is_written ? std::move(file) : strand_file{};
}

std::unique_ptr<strand> read_strand_file(int descriptor) {
    struct stat status {};
    if (fstat(descriptor, &status) != 0) return nullptr;
    const auto size = static_cast<std::size_t>(status.st_size);
    const void* const memory = mmap(nullptr, size, PROT_READ, MAP_SHARED, descriptor, 0);
    if (memory == MAP_FAILED) return nullptr;
    std::string_view rest(static_cast<const char*>(memory), size);
    const auto mapping = std::make_shared<mapped_strand>(rest);

    auto result = std::make_unique<strand>();
    result->file = shared_block(mapping, &mapping->bytes);
    const strand_header header = take_mapped<strand_header>(rest, 1).front();
    result->mapped_exchanges = take_mapped<exchange>(rest, header.exchanges);
    const std::span places = take_mapped<part_place>(rest, header.parts);
    result->mapped_bytes = rest.substr(0, header.record_bytes);
    rest.remove_prefix(header.record_bytes);
    result->records.parts.reserve(places.size());
    for (const part_place& each : places)
        result->records.parts.push_back({rest.substr(each.offset, each.bytes), result->file});
    result->shelved = header.exchanges;
    result->files = {file_key(result->mapped_exchanges.front().digest)};
    return result;
}

}  // namespace partita::detail
