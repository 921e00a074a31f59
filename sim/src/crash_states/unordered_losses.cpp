#include "unordered_losses.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>
#include <span>
#include <utility>

namespace partita {
namespace {

constexpr change_number no_change = UINT64_MAX;

bool is_write(const durable_disk::open_change& change) {
    return change.content != nullptr && change.content->effect == content_change::kind::write;
}

std::uint64_t sectors_in(byte_range range) {
    const byte_range sectors = widened(range, sector_bytes);
    return is_empty(range) ? 0 : (sectors.end - sectors.begin) / sector_bytes;
}

bool has_same_bytes(const sparse_content& left, const sparse_content& right, std::uint64_t offset) {
    std::array<char, sector_bytes> left_bytes{};
    std::array<char, sector_bytes> right_bytes{};
    left.read(offset, left_bytes);
    right.read(offset, right_bytes);
    return left_bytes == right_bytes;
}

/// Applies a change as far as it can still reach the disk.
void repeat(const content_change& change, byte_range units, sparse_content& content) {
    if (change.effect == content_change::kind::write) {
        for (const byte_range part : change.open_parts(overlap(units, {0, change.size})))
            content.assign(part, change.extents);
    } else if (change.effect == content_change::kind::punch) {
        content.erase(change.range);
    } else if (change.effect == content_change::kind::shrink) {
        content.resize(change.size);
    }
}

}  // namespace

unordered_losses::unordered_losses(const durable_disk& disk, evaluator evaluate)
    : disk_(disk), evaluate_(std::move(evaluate)), changes_(disk.open_changes()) {
    for (const open_change& each : changes_) {
        if (each.is_in_journal && disk.rules() == volume_rules::ext4) cuts_.push_back(each.number);
    }
    cuts_.push_back(no_change);
}

bool unordered_losses::has_any() const {
    return std::ranges::any_of(
        changes_, [](const open_change& it) { return it.may_be_expected || is_write(it); });
}

/// The journal ends before that change, and no write survives that need not.
loss_choice unordered_losses::least(change_number first_lost) const {
    loss_choice choice;
    for (const open_change& each : changes_) {
        if (each.may_be_expected && (!each.is_in_journal || each.number == first_lost))
            choice.withheld.push_back(whole_change(each.number));
        if (each.is_in_journal && each.number < first_lost && disk_.rules() == volume_rules::ext4)
            choice.kept = {whole_change(each.number)};
    }
    return choice;
}

// ---- patterns ----------------------------------------------------------------------------------

std::vector<tried_loss> unordered_losses::patterns(change_number last_old) const {
    // Each evaluation takes time for all unsynced changes, so their number must have a bound.
    constexpr std::size_t changes_max = 16;
    std::vector<tried_loss> losses;
    const auto add = [&](loss_choice choice, state_rank rank = state_rank::other) {
        if (choice.is_ordered()) return;
        if (const auto digest = evaluate_(choice))
            losses.push_back({std::move(choice), *digest, rank});
    };
    add(least(cuts_.front()), state_rank::basic);
    add(least(no_change));
    const auto first_new = std::ranges::upper_bound(changes_, last_old, {}, &open_change::number);
    // A change can become expected long after it was made.
    const auto new_count = static_cast<std::size_t>(changes_.end() - first_new);
    const std::span<const open_change> latest =
        std::span(changes_).last(std::min(changes_.size(), std::max(new_count, changes_max / 4)));
    const std::size_t count = std::min(latest.size(), changes_max);
    for (std::size_t index = 1; index <= count; ++index) {
        const open_change& each = latest[index * latest.size() / count - 1];
        const kept_range whole = whole_change(each.number);
        const kept_selection earlier{{0, whole.first - 1}};
        if (each.may_be_expected) {
            add({.withheld = {whole}});
            add({.kept = least(no_change).kept, .withheld = {whole}});
        }
        if (!is_write(each)) continue;
        const content_change& content = *each.content;
        if (each.is_side_effect || content.size > content.old_size) add({.data = {whole}});
        if (content.size <= content.old_size) continue;
        const kept_selection own = each.may_be_expected ? kept_selection{whole} : kept_selection{};
        add({.withheld = own, .sizes = {{each.number, content.size}}});
        add({.kept = earlier, .withheld = own, .sizes = {{each.number, content.size}}});
        // All but its first block.
        const std::uint64_t skipped =
            sectors_in(overlap(content.range, block_at(content.range.begin)));
        add({.kept = earlier,
             .withheld = own,
             .data = {{position_of(each.number, skipped + 1), whole.last}},
             .sizes = {{each.number, content.size}}});
    }
    return losses;
}

// ---- all of them -------------------------------------------------------------------------------

/// A sector that a change leaves as it was is in no part. Oldest first.
std::vector<unordered_losses::data_part> unordered_losses::data_parts() const {
    std::map<inode_number, sparse_content> files;
    std::vector<data_part> parts;
    for (const open_change& each : changes_) {
        if (each.content == nullptr) continue;
        const content_change& change = *each.content;
        sparse_content& content =
            files.try_emplace(change.file, disk_.content_of(change.file)).first->second;
        const sparse_content old = content;
        repeat(change, disk_.units_of(change.range), content);
        if (!is_write(each)) continue;
        const byte_range range = change.range;
        std::uint64_t sector = 1;
        for (std::uint64_t offset = unit_start(range.begin, sector_bytes); offset < range.end;
             offset += sector_bytes, ++sector) {
            const std::uint64_t position = position_of(each.number, sector);
            const byte_range unit = disk_.units_of({offset, offset + sector_bytes});
            // Without a commit, the sector replaces the data that is on the disk.
            const bool is_zeroed =
                disk_.is_zeroed_in_journal(change.file, {offset, offset + sector_bytes});
            const bool is_new = !old.has_data(unit) && content.has_data(unit) &&
                                !disk_.is_zeroed_in_journal(change.file, unit);
            if (is_new && offset != unit.begin && sector > 1) {
                parts.back().positions.last = position;
            } else if (is_new || is_zeroed || !has_same_bytes(old, content, offset)) {
                parts.push_back({change.file, offset, {position, position}});
            }
        }
    }
    return parts;
}

/// Roughly the number of states, and usually more: each sector has one of its versions.
double unordered_losses::estimate(const std::vector<data_part>& parts) const {
    std::map<std::pair<inode_number, std::uint64_t>, double> versions;
    for (const data_part& each : parts) ++versions[{each.file, each.offset}];
    for (const open_change& each : changes_) {
        if (is_write(each) && each.content->size > each.content->old_size)
            ++versions[{each.content->file, whole_file.end}];
    }
    auto states = static_cast<double>(cuts_.size());
    for (const auto& [place, count] : versions) states *= count + 1;
    return states;
}

double unordered_losses::states_max() const {
    double choices = 0;
    for (const open_change& each : changes_) {
        const auto sectors =
            static_cast<double>(is_write(each) ? sectors_in(each.content->range) : 1);
        const bool extends = is_write(each) && each.content->size > each.content->old_size;
        // A size can end with any block of a write, with the one before it, or not survive.
        choices += sectors + (extends ? std::log2(sectors + 2) : 0);
    }
    return std::ceil(std::exp2(choices));
}

/// What can reach the disk in addition to least(). Names and sizes come first: they decide which
/// data matters.
std::vector<unordered_losses::choice_change> unordered_losses::additions(
    change_number first_lost, const std::vector<data_part>& parts) const {
    std::vector<choice_change> all;
    for (const open_change& each : changes_) {
        if (disk_.rules() == volume_rules::ext4 || is_write(each)) continue;
        all.emplace_back([range = whole_change(each.number)](loss_choice& it) {
            it.kept = with_range(std::move(it.kept), range);
        });
    }
    for (const open_change& each : changes_) {
        if (!is_write(each) || each.number > first_lost) continue;
        for (const std::uint64_t size : disk_.sizes_within(*each.content))
            all.emplace_back([&each, size](loss_choice& it) { it.sizes[each.number] = size; });
    }
    for (const data_part& each : parts) {
        all.emplace_back(
            [&each](loss_choice& it) { it.data = with_range(std::move(it.data), each.positions); });
    }
    return all;
}

/// For each end of the journal, adds one part after the other to one choice per state. Choices that
/// leave equal inodes also do so with later parts, so one of them is enough.
std::optional<std::vector<tried_loss>> unordered_losses::all(std::uint64_t states_max) {
    constexpr std::uint64_t evaluations_per_state_max = 16;
    constexpr double overestimate_max = 64;
    constexpr std::uint64_t sectors_max = 4'096;
    std::uint64_t sectors = 0;
    for (const open_change& each : changes_)
        sectors += is_write(each) ? sectors_in(each.content->range) : 1;
    if (sectors > sectors_max) return std::nullopt;
    const std::vector<data_part> parts = data_parts();
    if (estimate(parts) > overestimate_max * static_cast<double>(states_max)) return std::nullopt;
    std::vector<tried_loss> losses;
    std::set<std::uint64_t> listed;
    for (const change_number cut : cuts_) {
        std::vector<loss_choice> choices;
        std::set<std::uint64_t> reached;
        const auto add = [&](loss_choice choice) {
            if (++evaluations_ > states_max * evaluations_per_state_max) return false;
            const std::optional<tree_digest> digest = evaluate_(choice);
            if (!digest) return false;
            if (!reached.insert(digest->inodes).second) return true;
            if (listed.insert(digest->inodes).second)
                losses.push_back({choice, *digest, state_rank::unordered});
            choices.push_back(std::move(choice));
            return losses.size() <= states_max;
        };
        if (!add(least(cut))) return std::nullopt;
        for (const choice_change& addition : additions(cut, parts)) {
            for (std::size_t index = 0, count = choices.size(); index < count; ++index) {
                loss_choice choice = choices[index];
                addition(choice);
                if (!add(std::move(choice))) return std::nullopt;
            }
        }
    }
    return losses;
}

// ---- fewer lines -------------------------------------------------------------------------------

loss_choice simplified(loss_choice choice, const unordered_losses::evaluator& evaluate) {
    constexpr std::size_t attempts_max = 64;
    const std::optional<tree_digest> wanted = evaluate(choice);
    std::size_t attempts = 0;
    const auto accept = [&](loss_choice smaller) {
        if (!wanted || ++attempts > attempts_max) return false;
        const std::optional<tree_digest> digest = evaluate(smaller);
        if (!digest || digest->files != wanted->files) return false;
        choice = std::move(smaller);
        return true;
    };
    for (const auto member : {&loss_choice::withheld, &loss_choice::kept, &loss_choice::data}) {
        loss_choice without_all = choice;
        (without_all.*member).clear();
        if ((choice.*member).empty() || accept(std::move(without_all))) continue;
        for (std::size_t index = (choice.*member).size(); index-- > 0 && attempts < attempts_max;) {
            loss_choice smaller = choice;
            (smaller.*member).erase((smaller.*member).begin() + static_cast<std::ptrdiff_t>(index));
            (void)accept(std::move(smaller));
        }
    }
    for (const auto& [number, size] : std::map(choice.sizes)) {
        loss_choice smaller = choice;
        smaller.sizes.erase(number);
        (void)accept(std::move(smaller));
    }
    return choice;
}

}  // namespace partita
