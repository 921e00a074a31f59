#include <partita/schedules/replay.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>

#include "site_words.hpp"

namespace partita {
namespace {

/// The maximum number of missing deviations to branch on per step; the rest come later.
constexpr std::size_t branches_max = 8;

std::string ordinal_text(std::uint64_t number) {
    constexpr std::array words = {"first", "second",  "third",  "fourth", "fifth",
                                  "sixth", "seventh", "eighth", "ninth",  "tenth"};
    if (number >= 1 && number <= words.size()) return words[number - 1];
    const bool teen = number % 100 / 10 == 1;
    const std::uint64_t last = teen ? 0 : number % 10;
    return std::to_string(number) + (last == 1 ? "st" : last == 2 ? "nd" : last == 3 ? "rd" : "th");
}

/// Returns the message label in a deviation's arguments, as in `until n1 -> n2 ack #1`. If there is
/// none, the result matches no site.
std::string named_message(const deviation& line) {
    const std::vector<std::string>& words = line.arguments;
    return words.empty() ? "" : joined(std::vector(words.begin() + 1, words.end()), " ");
}

/// A stored schedule with edits: each deviation is kept, moved to another ordinal, or removed. The
/// schedule must outlive it.
class repair {
   public:
    explicit repair(const schedule& original)
        : stored_(&original), edited_(original.deviations.begin(), original.deviations.end()) {}

    /// The schedule as edited.
    [[nodiscard]] schedule applied() const {
        schedule copy{stored_->application, stored_->steps, {}};
        for (const auto& each : edited_)
            if (each) copy.deviations.push_back(*each);
        return copy;
    }

    /// Returns the indexes of the stored deviations whose site the trial of applied() did not meet.
    [[nodiscard]] std::vector<std::size_t> missing(const trial_report& report) const {
        std::vector<std::size_t> missing;
        std::size_t position = 0;
        for (std::size_t index = 0; index < edited_.size(); ++index) {
            if (!edited_[index]) continue;
            if (position >= report.met.size() || !report.met[position]) missing.push_back(index);
            ++position;
        }
        return missing;
    }

    /// Returns up to two edits of a missing deviation: moving it to the nearest free ordinal in
    /// `sites` (the smaller in a tie), and removing it.
    [[nodiscard]] std::vector<repair> edited(std::size_t index, const label_list& sites) const {
        std::vector<repair> repairs;
        if (auto site = nearest(index, sites))
            repairs.emplace_back(*this).edited_[index]->site = *site;
        repairs.emplace_back(*this).edited_[index].reset();
        return repairs;
    }

    /// If a word of the missing site no longer occurs, and other sites differ only in that word, it
    /// may have been renamed. Returns one repair per candidate name, applied to all deviations.
    [[nodiscard]] std::vector<repair> renamed(std::size_t index, const label_list& sites) const {
        const auto target = detail::label_words(edited_[index]->site.parts().stem());
        std::set<std::string> site_words;
        for (const std::string_view label : sites) {
            for (std::string& word : detail::label_words(label)) site_words.insert(std::move(word));
        }
        const auto old_name = std::ranges::find_if(
            target, [&](const auto& word) { return !site_words.contains(word); });
        // A single word does not identify a site.
        if (old_name == target.end() || target.size() < 2 || detail::is_node_name(*old_name))
            return {};
        std::set<std::string> names;
        for (const std::string_view label : sites) {
            auto words = detail::label_words(site_parts(label).stem());
            const auto position = static_cast<std::size_t>(old_name - target.begin());
            if (words.size() != target.size() || detail::is_node_name(words[position])) continue;
            const std::string name = std::exchange(words[position], *old_name);
            if (words == target) names.insert(name);
        }
        std::vector<repair> repairs;
        for (const std::string& name : names) {
            for (auto& each : repairs.emplace_back(*this).edited_) {
                if (each)
                    each->site = site_label(with_names(each->site.text(), {{*old_name, name}}));
            }
        }
        return repairs;
    }

    /// Adding or removing a message shifts later ordinals. Returns the schedules with one ordinal,
    /// or all of them, shifted by one.
    [[nodiscard]] std::vector<repair> neighbours(const label_list& sites) const {
        std::vector<std::vector<ordinal_position>> groups;
        std::vector<ordinal_position> all;
        for (std::size_t index = 0; index < edited_.size(); ++index) {
            for (const bool in_arguments : {false, true}) {
                if (!edited_[index]) continue;
                if (in_arguments && !sites.contains(named_message(*edited_[index]))) continue;
                all.push_back({index, in_arguments});
                groups.push_back({{index, in_arguments}});
            }
        }
        groups.push_back(std::move(all));
        std::vector<repair> repairs;
        for (const bool up : {true, false}) {
            for (const auto& group : groups) {
                if (auto next = moved(group, up)) repairs.push_back(std::move(*next));
            }
        }
        return repairs;
    }
    [[nodiscard]] bool is_neighbour() const { return is_neighbour_; }

    /// Counts the edited deviations. All renamed ones together count as one edit.
    [[nodiscard]] std::size_t edit_count() const {
        std::size_t count = 0;
        bool has_names = false;
        for (std::size_t index = 0; index < edited_.size(); ++index) {
            const bool by_name = is_renamed(index);
            count += is_edited(index) && !by_name ? 1 : 0;
            has_names = has_names || by_name;
        }
        return count + (has_names ? 1 : 0);
    }
    /// Returns a description of each edit.
    [[nodiscard]] std::vector<std::string> edits() const {
        std::vector<std::string> sentences;
        for (std::size_t index = 0; index < edited_.size(); ++index) {
            if (is_edited(index)) sentences.push_back(edit_text(index));
        }
        return sentences;
    }

   private:
    /// An ordinal of a deviation: of its site, or of the message that its arguments name.
    struct ordinal_position {
        std::size_t index = 0;
        bool in_arguments = false;
    };

    [[nodiscard]] std::optional<repair> moved(const std::vector<ordinal_position>& group,
                                              bool up) const {
        repair next = *this;
        next.is_neighbour_ = true;
        for (const auto& [index, in_arguments] : group) {
            deviation& each = *next.edited_[index];
            const std::string& last = in_arguments ? each.arguments.back() : each.site.text();
            const site_parts parts(last);
            const std::uint64_t ordinal = parts.ordinal();
            if (ordinal == (up ? UINT64_MAX : 1)) return std::nullopt;
            const std::string word = "#" + std::to_string(up ? ordinal + 1 : ordinal - 1);
            if (in_arguments) {
                each.arguments.back() = word;
                continue;
            }
            each.site = site_label(std::string(parts.stem()) + " " + word);
            if (group.size() == 1 && has_deviation_at(each.site.text())) return std::nullopt;
        }
        return next;
    }
    [[nodiscard]] bool is_edited(std::size_t index) const {
        return edited_[index] != stored_->deviations[index];
    }
    [[nodiscard]] bool is_renamed(std::size_t index) const {
        return edited_[index] && edited_[index]->site.parts().stem() !=
                                     stored_->deviations[index].site.parts().stem();
    }
    [[nodiscard]] bool has_deviation_at(std::string_view label) const {
        return std::ranges::any_of(
            edited_, [&](const auto& each) { return each && each->site.text() == label; });
    }
    [[nodiscard]] std::optional<site_label> nearest(std::size_t index,
                                                    const label_list& sites) const {
        const site_parts target = edited_[index]->site.parts();
        const std::uint64_t wanted_ordinal = target.ordinal();
        std::map<std::pair<std::uint64_t, std::uint64_t>, std::string_view> labels;  // by distance
        for (const std::string_view label : sites) {
            const site_parts site(label);
            const std::uint64_t ordinal = site.ordinal();
            if (site.stem() != target.stem() || ordinal == 0 || has_deviation_at(label)) continue;
            const auto [low, high] = std::minmax(ordinal, wanted_ordinal);
            labels.emplace(std::pair(high - low, ordinal), label);
        }
        return labels.empty() ? std::nullopt : std::optional(site_label(labels.begin()->second));
    }
    [[nodiscard]] std::string edit_text(std::size_t index) const {
        const deviation& original = stored_->deviations[index];
        if (!edited_[index]) return "left out " + to_text(original) + " (site not met)";
        if (is_renamed(index)) {
            return "took " + to_text(original) + " to be about " + edited_[index]->site.text() +
                   " (another name)";
        }
        const std::string target =
            edited_[index]->arguments == original.arguments
                ? "#" + std::to_string(edited_[index]->site.parts().ordinal())
                : to_text(*edited_[index]);
        const std::string text = "moved " + to_text(original) + " to " + target;
        if (is_neighbour_) return text + " (no failure as stored)";
        return text + " (no " + ordinal_text(original.site.parts().ordinal()) + " one any more)";
    }

    const schedule* stored_;
    std::vector<std::optional<deviation>> edited_;  ///< absent: left out
    bool is_neighbour_ = false;
};

/// Best-first search for a repair, ordered by edits plus missing deviations, then deepest first,
/// then by discovery. The first repair thus costs one trial per missing deviation; the rest of the
/// search looks for one with fewer edits.
class repair_search {
   public:
    repair_search(const schedule& original, const std::optional<violation>& expected,
                  runner& trials, const replay_options& options)
        : stored_(original), expected_(expected), runner_(trials), options_(options) {}

    replay_outcome run() {
        const repair root(stored_);
        const trial_report first = run_trial(stored_);
        const std::vector<std::size_t> missing = root.missing(first);
        const bool is_changed = options_.trace_hash != 0 && options_.trace_hash != first.trace_hash;
        if (expected_ && is_changed) neighbours_left_ = options_.neighbours_max;
        // A repair must not hide a violation that the schedule shows as it is written.
        if (!expected_ && first.verdict == verdict::violated) expected_ = first.violation;
        candidates_.insert(to_text(stored_));
        if (!missing.empty() || first.verdict == verdict::holds) expand(root, first, 0);
        search();
        replay_outcome outcome = conclude(first, missing);
        outcome.trace_changed = is_changed;
        return outcome;
    }

   private:
    using priority = std::tuple<std::size_t, std::size_t, std::size_t>;

    [[nodiscard]] replay_outcome conclude(const trial_report& first,
                                          const std::vector<std::size_t>& missing) const {
        if (best_)
            return {replay_fit::repaired, best_->applied(), best_->edits(), best_report_, trials_};
        if (missing.empty()) return {replay_fit::exact, stored_, {}, first, trials_, neighbours_};
        std::vector<std::string> edits;
        edits.reserve(missing.size());
        for (const std::size_t index : missing)
            edits.push_back("no repair for " + to_text(stored_.deviations[index]) +
                            " (site not met)");
        if (!frontier_.empty())
            edits.push_back("gave up after " + std::to_string(trials_) + " trials");
        return {replay_fit::stale, stored_, std::move(edits), first, trials_};
    }

    [[nodiscard]] trial_report run_trial(const schedule& candidate) {
        ++trials_;
        return runner_.run_one({&candidate, {}, wanted::sites});
    }

    /// Adds the repairs with one more edit to the frontier, assuming that each edit fixes exactly
    /// one deviation. If no site is missing, adds the neighbours, ranked by distance.
    void expand(const repair& parent, const trial_report& report, std::size_t distance) {
        const auto missing = parent.missing(report);
        if (missing.empty() && neighbours_left_ > 0) {
            for (repair& next : parent.neighbours(report.sites))
                add(std::move(next), {distance + 1, SIZE_MAX, ++sequence_});
        }
        if (parent.is_neighbour()) return;
        for (std::size_t branch = 0; branch < std::min(missing.size(), branches_max); ++branch) {
            // Only a reproduced failure can confirm a rename.
            std::vector<repair> children;
            if (expected_) children = parent.renamed(missing[branch], report.sites);
            for (repair& each : parent.edited(missing[branch], report.sites))
                children.push_back(std::move(each));
            for (repair& next : children) {
                const std::size_t edits = next.edit_count();
                const std::size_t deeper_first = stored_.deviations.size() - edits;
                add(std::move(next), {edits + missing.size() - 1, deeper_first, ++sequence_});
            }
        }
    }

    void add(repair next, const priority& rank) {
        if (candidates_.insert(to_text(next.applied())).second)
            frontier_.emplace(rank, std::move(next));
    }

    void search() {
        while (!frontier_.empty() && trials_ < options_.trials_max) {
            auto entry = frontier_.extract(frontier_.begin());
            const repair next = std::move(entry.mapped());
            if (best_ && next.edit_count() >= best_->edit_count()) continue;
            if (next.is_neighbour()) {
                if (best_ || neighbours_left_ == 0) continue;
                --neighbours_left_;
            }
            trial_report report = run_trial(next.applied());
            const bool fits = next.missing(report).empty();
            if (fits && is_acceptable(next, report)) {
                best_ = next;
                best_report_ = std::move(report);
            } else {
                neighbours_ += fits && next.is_neighbour() ? 1 : 0;
                expand(next, report, std::get<0>(entry.key()));
            }
        }
    }

    /// Without a failure to reproduce, a repair must keep at least one deviation.
    [[nodiscard]] bool is_acceptable(const repair& candidate, const trial_report& report) const {
        if (!expected_) return !candidate.applied().deviations.empty();
        return report.violation && same_failure(*report.violation, *expected_);
    }

    const schedule& stored_;
    std::optional<violation> expected_;
    runner& runner_;
    replay_options options_;
    std::map<priority, repair> frontier_;
    std::set<std::string> candidates_;  ///< texts: no schedule is tried twice
    std::optional<repair> best_;
    trial_report best_report_;
    std::size_t sequence_ = 0;
    std::size_t neighbours_left_ = 0;
    std::size_t neighbours_ = 0;  ///< those that met all their sites but did not fail
    std::size_t trials_ = 0;
};

}  // namespace

std::string_view to_text(replay_fit fit) {
    constexpr std::array names{"exact", "repaired", "stale"};
    return names.at(static_cast<std::size_t>(fit));
}

replay_outcome replay(const schedule& original, const std::optional<violation>& expected,
                      runner& trials, const replay_options& options) {
    return repair_search(original, expected, trials, options).run();
}

}  // namespace partita
