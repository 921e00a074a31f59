#include "stores.hpp"

#include <cstring>

#include "../base/heap.hpp"
#include "../tasks/crash_points.hpp"
#include "content.hpp"
#include "file_system.hpp"

namespace partita::guest::tree {
namespace {

constexpr long scan_piece_bytes = 1 << 18;
constexpr long scan_pause_min = 100 * millisecond;
constexpr long scan_pause_max = 5 * second;
/// A large file is scanned less often: at most 10 MB per virtual second.
constexpr long scan_pause_per_byte = 100;
/// After the last mapping has ended, stores that the disk refuses this often are given up.
constexpr int final_scans_max = 8;

/// The hash of a page with only zeros is 0. Each step is a bijection, so that a change within one
/// word is always noticed.
std::uint64_t hash_page(const char* page) {
    constexpr std::uint64_t multiplier = 0x9e37'79b9'7f4a'7c15;
    constexpr int fold = 32;
    std::uint64_t hash = 0;
    for (long offset = 0; offset < page_bytes; offset += long{sizeof hash}) {
        std::uint64_t word = 0;
        __builtin_memcpy(&word, page + offset, sizeof word);
        hash = (hash ^ word) * multiplier;
        hash ^= hash >> fold;
    }
    return hash;
}

struct tracker_table {
    std::map<std::uint64_t, std::shared_ptr<store_tracker>> by_inode;
    std::string piece = std::string(scan_piece_bytes, '\0');
};
constinit shared_state<tracker_table> trackers;

}  // namespace

/// Exists while a file of the disk has mappings that allow stores, and until their last stores are
/// on the disk.
class store_tracker final : public timer {
   public:
    explicit store_tracker(inode& file) : node_(file.shared_from_this()), content_(file.content) {
        file.tracker = this;
        mark_clean(0, never);
    }
    ~store_tracker() override { node_->tracker = nullptr; }

    void add_mapping() {
        ++mappings_;
        final_scans_ = 0;
        pause_ = scan_pause_min;
        set(std::min(deadline(), deadline_after(pause_)));
    }
    /// A mapping may end where the simulator cannot be asked, so the timer does the last scan.
    void remove_mapping() {
        if (--mappings_ == 0) set(now());
    }

    /// Returns the number of bytes written.
    long write_back(long start, long end) {
        // No program can see such a file after a power loss.
        if (node_->links == 0 && !node_->is_linkable) {
            give_up();
            return 0;
        }
        long total = 0;
        TRY(for_each_piece(start, end, [&](long offset, std::string_view piece) -> long {
            total += TRY(write_changes(offset, piece));
            return 0;
        }));
        return total;
    }

    void mark_clean(long start, long end) {
        hashes_.erase(hashes_.lower_bound(start & -page_bytes), hashes_.lower_bound(end));
        for_each_piece(start, end, [&](long offset, std::string_view piece) {
            remember(offset, piece);
            return 0L;
        });
    }

   private:
    void on_expiry() override {
        const long written = write_back(0, never);
        if (mappings_ == 0 && (written >= 0 || ++final_scans_ == final_scans_max)) {
            if (written < 0) give_up();
            trackers->by_inode.erase(as<std::uint64_t>(node_->number));  // destroys this object
            return;
        }
        pause_ = written > 0 ? scan_pause_min : std::min(2 * pause_, scan_pause_max);
        set(deadline_after(
            std::max(pause_, std::ssize(hashes_) * page_bytes * scan_pause_per_byte)));
    }

    void give_up() {
        node_->has_unseen_stores = true;
        pin_content(*node_);
    }

    /// Calls `visit(offset, bytes)` for the whole pages that touch the range, except for holes.
    long for_each_piece(long start, long end, const auto& visit) {
        std::string& piece = trackers->piece;
        end = whole_pages(std::min(end, node_->size));
        for (long offset = start & -page_bytes; offset < end;) {
            offset = real(SYS_lseek, **content_, offset, SEEK_DATA);
            if (offset < 0 || offset >= end) break;
            const long size = std::min(end - offset, scan_piece_bytes);
            const long count = real(SYS_pread64, **content_, piece.data(), size, offset);
            GUEST_ASSERT(count > 0);
            std::memset(piece.data() + count, 0, as<std::size_t>(size - count));
            TRY(visit(offset, std::string_view(piece.data(), as<std::size_t>(size))));
            offset += size;
        }
        return 0;
    }

    [[nodiscard]] bool has_changed(long offset, const char* page) const {
        const auto it = hashes_.find(offset);
        return hash_page(page) != (it == hashes_.end() ? 0 : it->second);
    }

    void remember(long offset, std::string_view pages) {
        for (long position = 0; position < std::ssize(pages); position += page_bytes) {
            if (const std::uint64_t hash = hash_page(pages.data() + position); hash != 0) {
                hashes_[offset + position] = hash;
            } else {
                hashes_.erase(offset + position);
            }
        }
    }

    /// Writes each changed page separately. Where a piece begins depends on which holes the real
    /// kernel has filled, and that must not show in the records.
    long write_changes(long offset, std::string_view piece) {
        long total = 0;
        for (long position = 0; position < std::ssize(piece); position += page_bytes) {
            const long start = offset + position;
            const std::string_view page = piece.substr(as<std::size_t>(position), page_bytes);
            if (!has_changed(start, page.data())) continue;
            const long time = wall_time();
            TRY(ask(protocol::write_file{node_->number, as<std::uint64_t>(start), time},
                    page.substr(0, as<std::size_t>(node_->size - start))));
            remember(start, page);
            node_->pages.add(start, start + 1);
            mark_modified(*node_, time);
            total += page_bytes;
        }
        return total;
    }

    inode_pointer node_;
    std::shared_ptr<real_file> content_;
    std::map<long, std::uint64_t> hashes_;  // by offset, of the pages on the disk; none is 0
    long pause_ = scan_pause_min;
    int mappings_ = 0;
    int final_scans_ = 0;
};

void begin_stores(inode& node) {
    if (node.links != 0 || node.is_linkable) mark_shared_stores();
    if (!node.is_on_disk()) {
        node.has_unseen_stores = true;
        return;
    }
    if (node.tracker == nullptr)
        trackers->by_inode.emplace(node.number, std::make_shared<store_tracker>(node));
    node.tracker->add_mapping();
}

void end_stores(inode& node) {
    if (node.tracker != nullptr) node.tracker->remove_mapping();
}

long write_back(inode& node, long start, long end) {
    return node.tracker == nullptr ? 0 : error_of(node.tracker->write_back(start, end));
}

long write_back_all() {
    long error = 0;
    for (const auto& [number, tracker] : trackers->by_inode)
        error = std::min(error, tracker->write_back(0, never));
    return error;
}

void mark_clean(inode& node, long start, long end) {
    if (node.tracker != nullptr) node.tracker->mark_clean(start, end);
}

}  // namespace partita::guest::tree
