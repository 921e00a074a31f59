// Walks through a recording, and collects the states of its points.

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include <partita/sim/crash_states.hpp>
#include <partita/text/hash.hpp>

#include "disk_log.hpp"
#include "kept_subsets.hpp"
#include "tree_digest.hpp"
#include "unordered_losses.hpp"

namespace partita {
namespace {

/// Whether the entry at most adds an unsynced change, and has no effect on the earlier ones.
bool only_adds_change(const log_entry& entry) {
    using namespace volume_request;
    return !entry.request || entry.as<volume_request::write>() || entry.as<create>() ||
           entry.as<volume_request::link>() || entry.as<volume_request::remove>() ||
           entry.as<volume_request::rename>() || entry.as<volume_request::close>() ||
           entry.as<release>() || entry.as<adopt>() || entry.as<fill>() || entry.as<check_space>();
}

bool is_adoption(const log_entry& entry) {
    return entry.as<volume_request::adopt>() != nullptr ||
           entry.as<volume_request::fill>() != nullptr;
}

/// Direct I/O is not told apart from stores through a mapping.
bool may_be_mapped_store(const log_entry& entry) {
    const auto* const write = entry.as<volume_request::write>();
    return write != nullptr && !write->is_interruptible;
}

bool changes_attributes(const log_entry& entry) {
    return entry.as<volume_request::set_attributes>() != nullptr ||
           entry.as<volume_request::set_extended>() != nullptr;
}

std::uint64_t digest_of_kill(const crash_recipe& recipe) {
    const std::uint64_t place = mix_bits(recipe.point + golden_step);
    return mix_bits(mix_bits(place + static_cast<std::uint64_t>(recipe.kind)) + recipe.pages);
}

class state_lister {
   public:
    state_lister(const disk_log& log, const listing_options& options)
        : entries_(log.entries),
          options_(options),
          cursor_(log),
          has_mappings_(log.has_shared_stores ||
                        std::ranges::any_of(entries_, may_be_mapped_store)),
          states_left_(options.states_per_point_max * full_points_max),
          unordered_left_(options.states_per_point_max * unordered_points_max) {}

    [[nodiscard]] state_listing list() && {
        for (std::size_t index = 0; index < entries_.size() && !must_stop(); ++index) {
            if (is_adoption(entries_[index])) index = pass_adoptions(index);
            if (!entries_[index].is_point()) continue;
            cursor_.move_to(index);
            ++result_.points;
            add_power_losses(index);
            if (index + 1 < entries_.size()) add_kills(index);
        }
        for (disk_state& each : result_.states) each.files += adopted_;
        std::ranges::stable_sort(result_.states, {}, [](const disk_state& it) {
            return std::pair(it.rank, it.recipe().point);
        });
        thin_out_trials();
        return std::move(result_);
    }

   private:
    // Time must stay linear in the number of points. So they share an allowance of states, which
    // grows with each operation.
    static constexpr std::uint64_t full_points_max = 8;
    static constexpr std::uint64_t unordered_points_max = 4;
    static constexpr std::uint64_t states_per_operation = 16;

    [[nodiscard]] bool must_stop() {
        if (options_.must_stop && options_.must_stop()) result_.has_stopped = true;
        return result_.has_stopped;
    }

    [[nodiscard]] std::uint64_t visible_digest(const simulated_volume& volume) {
        return digester_
            .digest_of([&](inode_number it) -> const inode_state& { return volume.state_of(it); })
            .files;
    }

    /// A file of the computer joins the disk before its first change, which programs cannot see.
    /// So digests are taken as if it had been there from the start. Returns the next other entry.
    std::size_t pass_adoptions(std::size_t index) {
        cursor_.move_to(index);
        adopted_ -= visible_digest(cursor_.volume());
        while (is_adoption(entries_[index])) ++index;
        cursor_.move_to(index);
        adopted_ += visible_digest(cursor_.volume());
        return index;
    }

    [[nodiscard]] bool needs_trial_at(std::size_t point) const {
        return has_mappings_ || entries_[point].memory_changes != 0;
    }

    /// Returns the index of the state.
    std::size_t add(std::uint64_t files, state_rank rank, crash_recipe recipe) {
        const bool is_kill = recipe.kind != crash_kind::power_loss;
        const bool needs_trial = is_kill && needs_trial_at(recipe.point);
        files = needs_trial ? digest_of_kill(recipe) : files - adopted_;
        const std::uint64_t output = entries_[recipe.point].output_digest;
        const auto [entry, is_new] = indices_.try_emplace(
            {files, options_.compares_output ? output : 0}, result_.states.size());
        if (is_new)
            result_.states.push_back(
                {.files = files, .output = output, .needs_trial = needs_trial});
        disk_state& state = result_.states[entry->second];
        state.rank = std::min(state.rank, rank);
        std::optional<crash_recipe>& best = is_kill ? state.kill : state.power_loss;
        if (best && best->weight() <= recipe.weight()) return entry->second;
        if (is_kill || !state.kill) state.output = output;  // of the recipe that is tried
        best = std::move(recipe);
        return entry->second;
    }

    [[nodiscard]] bool has_same_output(std::size_t point, std::size_t other) const {
        return !options_.compares_output ||
               entries_[point].output_bytes == entries_[other].output_bytes;
    }

    // ---- kills ----

    /// Whether the point is a moment, and a kill just before the next operation leaves the same.
    /// That one is better, because its site names a call.
    [[nodiscard]] bool is_kill_covered_by_next(std::size_t point) const {
        if (entries_[point].request || needs_trial_at(point)) return false;
        std::size_t next = point + 1;
        for (; !entries_[next].is_point(); ++next) {
            if (changes_attributes(entries_[next])) return false;
        }
        return entries_[next].is_operation() && !needs_trial_at(next) &&
               has_same_output(point, next);
    }

    void add_kills(std::size_t point) {
        const log_entry& entry = entries_[point];
        if (is_kill_covered_by_next(point)) return;
        if (may_be_mapped_store(entry) && last_kill_) return;
        const bool is_sync = entry.as<volume_request::sync>() != nullptr ||
                             entry.as<volume_request::sync_all>() != nullptr;
        const std::uint64_t before = visible_digest(cursor_.volume());
        // Attributes change without an operation, and so do memory and mappings.
        if (!last_kill_ || !has_same_output(point, *last_kill_) || before != last_kill_files_ ||
            entry.memory_changes != entries_[*last_kill_].memory_changes ||
            (has_mappings_ && (is_sync || !entry.request)))
            add(before, state_rank::basic, {crash_kind::kill_before, point});
        last_kill_ = point;
        last_kill_files_ = before;
        if (!entry.request || is_sync) return;
        const auto* const write = entry.as<volume_request::write>();
        if (write != nullptr && write->is_interruptible) add_cuts(point, *write, before);
        cursor_.move_to(point + 1);
        last_kill_files_ = visible_digest(cursor_.volume());
        add(last_kill_files_, state_rank::basic, {crash_kind::kill_after, point});
    }

    void add_cuts(std::size_t point, const volume_request::write& write, std::uint64_t before) {
        const byte_range range{write.offset, write.offset + write.bytes.size()};
        const byte_range all = widened(range, kill_page_bytes);
        const std::uint64_t pages = (all.end - all.begin) / kill_page_bytes;
        if (pages < 2) return;
        const bool overwrites = cursor_.volume().durable().content_of(write.file).has_data(range);
        simulated_volume cut = cursor_.branch();
        std::uint64_t previous = before;
        for (std::uint64_t count = 1; count < pages && !must_stop(); ++count) {
            (void)cut.submit(pages_of(write, count - 1, count));
            const std::uint64_t files = visible_digest(cut);
            const bool is_first = previous == before;
            if (std::exchange(previous, files) == files) continue;
            const state_rank rank = !overwrites ? state_rank::other
                                    : is_first  ? state_rank::torn_overwrite
                                                : state_rank::other_overwrite;
            add(files, rank, {crash_kind::kill_within, point, count});
        }
    }

    /// The cost of a trial grows with the command, so their number must not. Keeps an even sample.
    void thin_out_trials() {
        constexpr std::uint64_t states_per_trial = 4;
        const std::uint64_t count_max = (options_.states_per_point_max - 1) / states_per_trial + 1;
        const auto count = static_cast<std::uint64_t>(
            std::ranges::count(result_.states, true, &disk_state::needs_trial));
        if (count <= count_max) return;
        std::vector<disk_state> states;
        std::uint64_t index = 0;
        for (disk_state& each : result_.states) {
            if (!each.needs_trial || index++ * count_max % count < count_max)
                states.push_back(std::move(each));
        }
        result_.states = std::move(states);
        result_.cut_kills = count - count_max;
        result_.unlisted_max += static_cast<double>(result_.cut_kills);
    }

    // ---- power losses ----

    /// Whether a power loss at the next point can leave all that one at this point can.
    [[nodiscard]] bool is_covered_by_next(std::size_t point) const {
        std::size_t next = point;
        do {
            if (next + 1 == entries_.size() || !only_adds_change(entries_[next])) return false;
        } while (!entries_[++next].is_point());
        return has_same_output(point, next) &&
               !cursor_.volume().durable().ages_by(entries_[next].time);
    }

    void add_power_losses(std::size_t point) {
        states_left_ += states_per_operation;
        unordered_left_ += states_per_operation;
        if (is_covered_by_next(point)) return;
        durable_disk disk = cursor_.volume().durable();
        disk.age(entries_[point].time);
        std::set<std::size_t> listed;
        const change_number last_old = last_listed_change_;
        const double ordered_max = add_ordered_losses(point, disk, listed);
        unordered_losses losses(disk,
                                [&](const loss_choice& it) { return digest_after(disk, it); });
        const double states_max =
            losses.has_any() ? add_unordered_losses(point, losses, last_old, listed) : ordered_max;
        if (states_max <= static_cast<double>(listed.size())) return;
        ++result_.cut_points;
        result_.unlisted_max += states_max - static_cast<double>(listed.size());
    }

    /// These two return 0 if they have listed all states, and otherwise a bound of their number.
    double add_ordered_losses(std::size_t point, durable_disk disk, std::set<std::size_t>& listed) {
        disk.store_expected();
        const std::vector<const divided_change*> changes = divider_.changes_of(disk);
        const subset_search search{
            .changes = changes,
            .evaluate = [&](const kept_selection& it) { return digest_after(disk, {it}); },
            .is_ordered = disk.rules() == volume_rules::ext4};
        const std::uint64_t states_max = std::min(options_.states_per_point_max, states_left_);
        std::optional<std::vector<tried_subset>> subsets = all_subsets(search, states_max);
        const bool is_complete = subsets.has_value();
        states_left_ -= is_complete ? subsets->size() : states_max;
        if (!is_complete) subsets = subset_patterns(search, last_listed_change_);
        for (tried_subset& each : *subsets) {
            crash_recipe recipe{.point = point, .loss = {std::move(each.selection)}};
            for (const divided_change* const change : changes) {
                if (sectors_kept_by(recipe.loss.kept, change->number)) ++recipe.kept_changes;
            }
            listed.insert(add(each.digest.files, each.rank, std::move(recipe)));
        }
        if (!changes.empty()) last_listed_change_ = changes.back()->number;
        double parts = 0;
        for (const divided_change* const each : changes)
            parts += static_cast<double>(each->parts.size());
        return is_complete ? 0 : std::exp2(parts);
    }

    double add_unordered_losses(std::size_t point, unordered_losses& losses, change_number last_old,
                                std::set<std::size_t>& listed) {
        const auto add_all = [&](std::vector<tried_loss> tried) {
            for (tried_loss& each : tried) {
                const loss_choice& loss = each.choice;
                const std::size_t lines =
                    loss.kept.size() + loss.withheld.size() + loss.data.size() + loss.sizes.size();
                listed.insert(
                    add(each.digest.files, each.rank,
                        {.point = point, .loss = std::move(each.choice), .kept_changes = lines}));
            }
        };
        add_all(losses.patterns(last_old));
        const std::uint64_t states_max = std::min(options_.states_per_point_max, unordered_left_);
        std::optional<std::vector<tried_loss>> all = losses.all(states_max);
        unordered_left_ -= all ? all->size() : std::min(states_max, losses.evaluations());
        if (!all) return losses.states_max();
        add_all(std::move(*all));
        return 0;
    }

    [[nodiscard]] std::optional<tree_digest> digest_after(const durable_disk& disk,
                                                          const loss_choice& choice) {
        if (must_stop()) return std::nullopt;
        return digest_after_loss(disk, choice, digester_);
    }

    const std::vector<log_entry>& entries_;
    const listing_options& options_;
    log_cursor cursor_;
    tree_digester digester_;
    change_divider divider_;
    bool has_mappings_;
    std::uint64_t states_left_;
    std::uint64_t unordered_left_;
    std::uint64_t adopted_ = 0;  // the part of the adopted files in a digest, before any change
    change_number last_listed_change_ = 0;
    std::optional<std::size_t> last_kill_;  // its point
    std::uint64_t last_kill_files_ = 0;
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::size_t> indices_;  // by digests
    state_listing result_;
};

}  // namespace

state_listing list_states(const disk_recording& recording, const listing_options& options) {
    return state_lister(recording.log(), options).list();
}

}  // namespace partita
