#pragma once

#include <bitset>
#include <chrono>
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/schedules/label_list.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/schedules/site.hpp>
#include <partita/schedules/site_windows.hpp>
#include <partita/text/digest_table.hpp>

namespace partita {

/// The id of an action: a digest of its words (`omit`, `delay by 3s`). The default value means no
/// action.
struct action_id {
    std::uint64_t value = 0;
    explicit operator bool() const { return value != 0; }
    auto operator<=>(const action_id&) const = default;
};
[[nodiscard]] action_id action_id_of(std::string_view verb,
                                     const std::vector<std::string>& arguments);

/// One answer other than the undisturbed one: a deviation in 16 bytes, equal in every process.
struct decision {
    site_id site;
    action_id action;
    auto operator<=>(const decision&) const = default;
};
/// Decisions in the order in which a trial meets their sites.
using decision_set = std::vector<decision>;
/// Returns the number of deviations that these decisions form in a schedule.
[[nodiscard]] std::size_t deviations_of(std::span<const decision>);

// Message order as decisions. On arrival, and again after each event of its node, a message may
// wait for the next event. Each of these is a separate site with the message's label. A schedule
// names the awaited event in a decision at the first site:
// `hold n2 -> n1 prepared #1 until n3 -> n1 prepared #1`.
[[nodiscard]] constexpr site_id arrival_of(site_id message, std::uint64_t events_passed = 0) {
    const std::uint64_t offset = events_passed == 0 ? 0 : mix_bits(events_passed);
    return {message.value ^ name_hash("arrival") ^ offset};
}
/// The message and the rest of its lane wait for one more event.
inline constexpr action_id wait_for_event{name_hash("wait for event")};
/// Only the message waits; later messages of its lane overtake it.
inline constexpr action_id let_overtake{name_hash("let overtake")};
/// Extends a wait by one event. Does not count as a separate deviation.
inline constexpr action_id wait_longer{name_hash("wait longer")};
[[nodiscard]] constexpr bool is_wait(const decision& choice) {
    return choice.action == wait_for_event || choice.action == let_overtake ||
           choice.action == wait_longer;
}
/// The digest of `hold ... until MESSAGE` and its inverse, for vocabulary::spelled(). Trials take
/// their actions from an action_table.
[[nodiscard]] constexpr action_id hold_until(site_id message) {
    return {message.value ^ name_hash("hold until")};
}
[[nodiscard]] constexpr site_id held_until(action_id hold) {
    return {hold_until({hold.value}).value};
}
/// The site that decides how much of an unsynced disk operation survives a crash. It has the label
/// of that operation.
[[nodiscard]] constexpr site_id unsynced_of(site_id operation) {
    return {operation.value ^ name_hash("unsynced")};
}

/// A point at which a run could differ. Its label is formatted only on request.
class site {
   public:
    site(site_id identity, std::uint64_t number) : id(identity), ordinal(number) {}
    /// Appends its label.
    virtual void spell(std::string& out) const = 0;
    [[nodiscard]] std::string label() const {
        std::string text;
        spell(text);
        return text;
    }
    const site_id id;
    const std::uint64_t ordinal;  ///< the last word of its label

   protected:
    ~site() = default;
};

/// Answers sites and is the only source of nondeterminism: equal answers give equal trials. The
/// undisturbed run has no chooser.
class chooser {
   public:
    virtual ~chooser() = default;
    /// Returns no action or one of `alternatives`. A schedule may also name actions outside the
    /// search's plan; inapplicable ones are ignored. A site can take several actions: after each
    /// answer, choose() is called again with those that may be added.
    [[nodiscard]] virtual action_id choose(const site&,
                                           std::span<const action_id> alternatives) = 0;
};

/// Maps old node names to new ones.
using name_map = std::map<std::string, std::string, std::less<>>;
/// Returns `label`, or any other words, with the nodes renamed.
[[nodiscard]] std::string with_names(std::string_view label, const name_map&);

/// Maps site and action ids to their text, so that a search can print its decisions. Grows over the
/// trials of a search.
class vocabulary {
   public:
    [[nodiscard]] bool knows(site_id id) const { return labels_.find(id.value) != nullptr; }
    void add(site_id, std::string label);
    /// Returns the labels added since the last call, in order, for transfer to other processes.
    [[nodiscard]] std::vector<std::pair<site_id, std::string>> take_fresh() {
        return std::exchange(fresh_, {});
    }
    /// Returns the same labels, but keeps them.
    [[nodiscard]] std::span<const std::pair<site_id, std::string>> fresh() const { return fresh_; }
    action_id add_action(std::string verb, std::vector<std::string> arguments);
    /// Appends the decisions as deviations; the waits of one message become one. Requires: sites
    /// and actions are known.
    void spell(std::span<const decision>, std::vector<deviation>& out) const;
    /// The same for one decision.
    [[nodiscard]] deviation spelled(const decision&) const;
    /// Returns the decision with nodes renamed, and registers its site and action. Requires: the
    /// input is not a wait, and its site and action are known.
    [[nodiscard]] decision renamed(const decision&, const name_map&);

   private:
    struct words {
        std::string verb;
        std::vector<std::string> arguments;
    };
    /// Throws std::out_of_range for an unknown site.
    [[nodiscard]] const std::string& label_of(site_id) const;

    digest_table<std::string> labels_;
    std::map<action_id, words> actions_;
    std::vector<std::pair<site_id, std::string>> fresh_;
};

struct trial_report;
struct trial_timeline;

/// Answers with the decisions of one schedule, each when its site is first reached. Records the
/// offered decisions for a search, and the site labels for a replay.
class scripted_chooser final : public chooser {
   public:
    /// The first `fixed` decisions belong to the base schedule, not to the search. Their sites are
    /// not offered.
    explicit scripted_chooser(decision_set decisions, std::size_t fixed = 0)
        : decisions_(std::move(decisions)), met_(decisions_.size(), false), fixed_(fixed) {
        index_sites();
    }
    /// Records offers and adds their site labels to `words`, which must outlive this.
    void take_offers(vocabulary& words) { words_ = &words; }
    /// Records the labels of all sites, and adds them to `words` unless it is null.
    void take_labels(vocabulary* words = nullptr) {
        takes_labels_ = true;
        words_ = words;
    }
    /// Records when each listed site and each decision is met, by this clock.
    void take_times(std::function<std::chrono::nanoseconds()> now) { now_ = std::move(now); }
    /// These decisions find their sites by that clock. It returns a negative time during a set-up.
    void use_windows(site_windows windows, std::function<std::chrono::nanoseconds()> clock) {
        windows_ = std::move(windows);
        window_clock_ = std::move(clock);
    }
    /// Moves the recorded times into `out`.
    void report_times(trial_timeline& out);
    /// Samples recurring sites such as heartbeats: keeps the first `count` of each, then a
    /// decreasing fraction selected by `salt`.
    void thin_out(std::uint64_t salt, std::uint64_t count = 8) {
        salt_ = salt;
        thinned_after_ = count;
    }

    /// Continues with the decisions and the salt of another base schedule. Requires: no site has
    /// been met.
    void start_again(decision_set, std::uint64_t salt);

    [[nodiscard]] action_id choose(const site&, std::span<const action_id> alternatives) override;

    /// For each decision, whether its site was met.
    [[nodiscard]] const std::vector<bool>& met() const { return met_; }
    /// The number of decisions whose site was met.
    [[nodiscard]] std::uint32_t met_count() const { return met_count_; }
    [[nodiscard]] const label_list& labels() const { return labels_; }
    /// Moves the recorded data into `out`.
    void report(trial_report& out);

   private:
    static constexpr std::size_t site_buckets = 4'096;

    void index_sites();
    [[nodiscard]] action_id meet(std::size_t index, const site&);
    [[nodiscard]] bool is_wanted(const site&) const;
    void record_site(const site&, std::span<const action_id> alternatives);

    decision_set decisions_;
    std::vector<bool> met_;
    std::size_t fixed_ = 0;
    std::uint32_t met_count_ = 0;
    vocabulary* words_ = nullptr;
    bool takes_labels_ = false;
    std::optional<std::uint64_t> salt_;
    std::uint64_t thinned_after_ = 1;
    site_id last_site_{};
    bool is_extensible_ = false;  // the last answer was a decision of the search
    decision_set offers_;         // after the last decision that was met, or all
    label_list labels_;
    std::bitset<site_buckets> has_decision_;  // by a part of the id, so most sites need no search
    std::function<std::chrono::nanoseconds()> now_;
    std::vector<std::chrono::nanoseconds> label_times_;
    std::vector<std::chrono::nanoseconds> decision_times_;
    site_windows windows_;
    std::function<std::chrono::nanoseconds()> window_clock_;
    std::map<std::uint64_t, std::uint64_t> fixed_ordinals_;
};

}  // namespace partita
