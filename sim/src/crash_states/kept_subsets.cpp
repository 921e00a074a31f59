#include "kept_subsets.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <partita/text/hash.hpp>

namespace partita {
namespace {

constexpr std::uint64_t position_max = UINT64_MAX;

bool touches(const kept_selection& selection, kept_range range) {
    const auto it = std::ranges::lower_bound(selection, range.first, {}, &kept_range::last);
    return it != selection.end() && it->first <= range.last;
}

bool has_same_sector(const sparse_content& left, const sparse_content& right,
                     std::uint64_t offset) {
    std::array<char, sector_bytes> left_bytes{};
    std::array<char, sector_bytes> right_bytes{};
    return left.read(offset, left_bytes) == right.read(offset, right_bytes) &&
           left_bytes == right_bytes;
}

}  // namespace

kept_selection with_range(kept_selection selection, kept_range range) {
    selection.insert(std::ranges::upper_bound(selection, range), range);
    return selection;
}

durable_disk::kept_sectors sectors_kept_by(const kept_selection& selection, change_number change) {
    if (!touches(selection, whole_change(change))) return nullptr;
    return [&selection, change](std::uint64_t sector) {
        return touches(selection, {position_of(change, sector), position_of(change, sector)});
    };
}

durable_disk::keeper keeper_of(const loss_choice& choice) {
    return [&choice](const durable_disk::unsynced_change& change) -> durable_disk::fate {
        const change_number number = change.header.number;
        const auto size = choice.sizes.find(number);
        // A side effect survives with its cause, so a range of changes need not name it.
        const bool is_implied =
            change.is_expected || (change.header.verb >= disk_verb::attributes &&
                                   !std::ranges::binary_search(choice.kept, whole_change(number)));
        return {.sectors = is_implied ? nullptr : sectors_kept_by(choice.kept, number),
                .data = sectors_kept_by(choice.data, number),
                .size = size == choice.sizes.end() ? std::nullopt : std::optional(size->second),
                .is_withheld = touches(choice.withheld, whole_change(number))};
    };
}

tree_digest digest_after_loss(durable_disk disk, const loss_choice& choice,
                              tree_digester& digester) {
    constexpr std::array roots{volume_root};
    const std::map<inode_number, inode_state> inodes = disk.crash(roots, keeper_of(choice));
    return digester.digest_of([&](inode_number it) -> const auto& { return inodes.at(it); });
}

// ---- parts -------------------------------------------------------------------------------------

std::vector<const divided_change*> change_divider::changes_of(const durable_disk& disk) {
    std::map<change_number, divided_change> present;
    std::set<inode_number> files;
    std::vector<const divided_change*> all;
    for (const durable_disk::open_change& each : disk.open_changes()) {
        if (each.is_side_effect) continue;
        const change_number number = each.number;
        const content_change* const content = each.content;
        auto old_entry = changes_.extract(number);
        const bool is_oldest = content != nullptr && files.insert(content->file).second;
        if (old_entry.empty() && is_oldest)
            files_[content->file] = {disk.content_of(content->file)};
        divided_change change =
            !old_entry.empty() ? std::move(old_entry.mapped())
            : content != nullptr
                ? divide(*content, disk)
                : divided_change{.number = number, .parts = {whole_change(number)}};
        all.push_back(&present.emplace_hint(present.end(), number, std::move(change))->second);
    }
    changes_ = std::move(present);
    std::erase_if(files_, [&](const auto& it) { return !files.contains(it.first); });
    return all;
}

/// Keeping a sector that a write has not changed equals keeping it from the write before. That does
/// not hold after a resize, which may itself be lost.
divided_change change_divider::divide(const content_change& change, const durable_disk& disk) {
    const change_number number = change.header.number;
    divided_change result{.number = number, .file = change.file};
    file_version& old = files_.at(change.file);
    if (change.effect != content_change::kind::write) {
        old.content.erase(change.range);
        old.content.resize(change.size);
        old.rewritten.emplace();
        result.parts = {whole_change(number)};
        return result;
    }
    const byte_range units = disk.units_of(change.range);
    const byte_range stored{units.begin, std::min(units.end, change.size)};
    sparse_content written;
    written.assign(stored, change.extents);
    std::uint64_t sector = 1;
    for (std::uint64_t offset = unit_start(change.range.begin, sector_bytes);
         offset < change.range.end; offset += sector_bytes, ++sector) {
        const std::uint64_t position = position_of(number, sector);
        const byte_range unit = disk.units_of({offset, offset + sector_bytes});
        const bool is_first = old.rewritten && old.rewritten->insert(offset).second;
        // The disk stores a unit without data as a whole.
        const bool is_new = !old.content.has_data(unit);
        if (is_new && offset != unit.begin && sector > 1) {
            result.parts.back().last = position;
        } else if (is_new || is_first || !has_same_sector(old.content, written, offset)) {
            result.parts.push_back({position, position});
            result.overwrites = result.overwrites ||
                                disk.content_of(change.file)
                                    .has_data({std::max(offset, change.range.begin),
                                               std::min(offset + sector_bytes, change.range.end)});
        }
    }
    old.content.assign(stored, change.extents);
    return result;
}

// ---- all subsets -------------------------------------------------------------------------------

namespace {

/// Adds one part after the other to one selection per state. Selections that leave equal inodes
/// also do so with later parts, so one of them is enough, and most subsets are never formed.
class subset_builder {
   public:
    subset_builder(const subset_search& search, std::uint64_t states_max)
        : search_(search),
          states_max_(states_max),
          evaluations_left_(states_max * evaluations_per_state_max),
          is_chain_(search.is_ordered) {}

    [[nodiscard]] std::optional<std::vector<tried_subset>> build() && {
        if (!add({}, state_rank::basic)) return std::nullopt;
        // Names come first: they decide which files exist, and so which writes matter.
        for (const bool is_of_names : {true, false}) {
            for (const divided_change* const change : search_.changes) {
                if ((change->file == 0) != is_of_names) continue;
                for (const kept_range part : change->parts) {
                    if (!extend(*change, part)) return std::nullopt;
                }
            }
        }
        // Changes without a site survive if all others do.
        if (!add({{0, position_max}}, state_rank::basic)) return std::nullopt;
        return std::move(subsets_);
    }

   private:
    static constexpr std::uint64_t evaluations_per_state_max = 16;

    /// These return nothing or false at a bound.
    [[nodiscard]] std::optional<tree_digest> evaluate(const kept_selection& selection) {
        if (evaluations_left_ == 0) return std::nullopt;
        --evaluations_left_;
        return search_.evaluate(selection);
    }
    [[nodiscard]] std::optional<tree_digest> add(kept_selection selection, state_rank rank) {
        const std::optional<tree_digest> digest = evaluate(selection);
        if (digest && digests_.insert(digest->inodes).second)
            subsets_.push_back({std::move(selection), *digest, rank});
        return subsets_.size() <= states_max_ ? digest : std::nullopt;
    }

    [[nodiscard]] bool extend(const divided_change& change, kept_range part) {
        const std::size_t count = subsets_.size();
        const bool is_first_tear = change.parts.size() > 1 && part == change.parts.front();
        const auto alone = add({part}, !change.overwrites ? state_rank::other
                                       : is_first_tear    ? state_rank::torn_overwrite
                                                          : state_rank::overwrite);
        if (!alone) return false;
        // In a chain, such as the appends to a file, each part implies all before it. A part that
        // implies the last one then has the same result with any of them.
        if (is_chain_ && count > 1) {
            const auto both = evaluate(with_range(subsets_[count - 1].selection, part));
            if (!both) return false;
            if (both->inodes == alone->inodes) return true;
        }
        for (std::size_t index = 1; index < count; ++index) {
            const bool overwrites = change.overwrites || subsets_[index].rank != state_rank::other;
            if (!add(with_range(subsets_[index].selection, part),
                     overwrites ? state_rank::other_overwrite : state_rank::other))
                return false;
        }
        if (count > 1 && subsets_.size() > count) is_chain_ = false;
        return true;
    }

    const subset_search& search_;
    std::uint64_t states_max_;
    std::uint64_t evaluations_left_;
    bool is_chain_;
    std::vector<tried_subset> subsets_;  // the first keeps nothing
    std::set<std::uint64_t> digests_;
};

}  // namespace

std::optional<std::vector<tried_subset>> all_subsets(const subset_search& search,
                                                     std::uint64_t states_max) {
    return subset_builder(search, states_max).build();
}

// ---- patterns ----------------------------------------------------------------------------------

namespace {

using pattern_sink = std::function<void(kept_selection, state_rank)>;

kept_selection all_except(kept_range range) {
    return {{0, range.first - 1}, {range.last + 1, position_max}};
}

void add_patterns_of(const divided_change& change, const pattern_sink& add) {
    const kept_range whole = whole_change(change.number);
    const state_rank rank = change.overwrites ? state_rank::overwrite : state_rank::other;
    add({whole}, rank);
    add({{0, whole.last}}, rank);
    add(all_except(whole), rank);
    const std::vector<kept_range>& parts = change.parts;
    if (parts.size() < 2) return;
    const state_rank torn = change.overwrites ? state_rank::torn_overwrite : state_rank::other;
    add({{whole.first, parts.front().last}}, torn);
    add({{0, parts.front().last}}, rank);
    add({{0, parts[(parts.size() - 1) / 2].last}}, rank);
    add(all_except(parts.front()), rank);
    add(all_except(parts[1]), rank);
    add(all_except(parts.back()), rank);
}

/// Keeps each of the latest parts with a chance of one half. Older ones are all kept or all lost.
void add_drawn_patterns(std::span<const divided_change* const> changes, const pattern_sink& add) {
    constexpr std::size_t parts_max = 64;
    constexpr std::uint64_t patterns = 4;
    kept_selection parts;  // the latest first
    for (auto change = changes.rbegin(); change != changes.rend(); ++change) {
        parts.insert(parts.end(), (*change)->parts.rbegin(), (*change)->parts.rend());
        if (parts.size() >= parts_max) break;
    }
    parts.resize(std::min(parts.size(), parts_max));
    for (std::uint64_t pattern = 0; pattern < patterns && !parts.empty(); ++pattern) {
        const std::uint64_t bits = mix_bits(parts.front().first * patterns + pattern);
        kept_selection selection;
        if (pattern % 2 == 0) selection.push_back({0, parts.back().first - 1});
        for (std::size_t index = parts.size(); index-- > 0;) {
            if ((bits >> index & 1U) != 0) selection.push_back(parts[index]);
        }
        add(std::move(selection), state_rank::other);
    }
}

}  // namespace

std::vector<tried_subset> subset_patterns(const subset_search& search, change_number last_old) {
    // Each evaluation takes time for all unsynced changes, so their number must have a bound.
    constexpr std::size_t new_changes_max = 256;
    constexpr std::size_t old_changes_max = 4;
    std::vector<tried_subset> subsets;
    const pattern_sink add = [&](kept_selection selection, state_rank rank) {
        if (const auto digest = search.evaluate(selection))
            subsets.push_back({std::move(selection), *digest, rank});
    };
    add({}, state_rank::basic);
    const auto first_new =
        std::ranges::upper_bound(search.changes, last_old, {}, &divided_change::number);
    const auto old_changes =
        search.changes.first(static_cast<std::size_t>(first_new - search.changes.begin()));
    const auto new_changes = search.changes.subspan(old_changes.size());
    const std::size_t count = std::min(new_changes.size(), new_changes_max);
    for (std::size_t index = 1; index <= count; ++index)
        add_patterns_of(*new_changes[index * new_changes.size() / count - 1], add);
    // A new change may refer to an old one.
    add({{whole_change(last_old + 1).first, position_max}}, state_rank::other);
    for (const divided_change* const each :
         old_changes.last(std::min(old_changes.size(), old_changes_max)))
        add(all_except(whole_change(each->number)), state_rank::other);
    add({{0, position_max}}, state_rank::basic);
    add_drawn_patterns(search.changes, add);
    return subsets;
}

}  // namespace partita
