#pragma once

#include <compare>
#include <cstdint>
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
#include <partita/text/digest_table.hpp>

namespace partita {

/// What is done at a site, as a digest of its words (`omit`, `delay by 3s`). The default is the
/// undisturbed answer: nothing is done.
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
/// How many deviations they are in a schedule.
[[nodiscard]] std::size_t deviations_of(std::span<const decision>);

// Order as decisions. A message that arrives at its node asks whether it waits for the next event
// there, and after each such event it asks again: a site of its own each time, which bears the
// message's label. A schedule names the event that it waits for: `hold n2 -> n1 prepared #1 until
// n3 -> n1 prepared #1`, a decision at the first of these sites.
[[nodiscard]] constexpr site_id arrival_of(site_id message, std::uint64_t events_passed = 0) {
    const std::uint64_t later = events_passed == 0 ? 0 : mix_bits(events_passed);
    return {message.value ^ name_hash("arrival") ^ later};
}
/// The message waits for one more event, and so does what follows it in its lane.
inline constexpr action_id wait_for_event{name_hash("wait for event")};
/// The same, but others of its lane overtake it.
inline constexpr action_id let_overtake{name_hash("let overtake")};
/// One that waits already waits for one more event. It is no deviation of its own.
inline constexpr action_id wait_longer{name_hash("wait longer")};
[[nodiscard]] constexpr bool is_wait(const decision& one) {
    return one.action == wait_for_event || one.action == let_overtake || one.action == wait_longer;
}
/// The digest of `hold ... until MESSAGE` and its inverse, for vocabulary::spelled(). Trials take
/// their actions from an action_table.
[[nodiscard]] constexpr action_id hold_until(site_id message) {
    return {message.value ^ name_hash("hold until")};
}
[[nodiscard]] constexpr site_id held_until(action_id hold) {
    return {hold_until({hold.value}).value};
}
/// Where it is chosen what a crash leaves of something done to a file and not synced: a site that
/// bears the label of that operation.
[[nodiscard]] constexpr site_id unsynced_of(site_id operation) {
    return {operation.value ^ name_hash("unsynced")};
}

/// A place where the world could go otherwise, as a trial comes to it. Put into words only for
/// those who ask.
class site {
   public:
    site(site_id identity, std::uint64_t number) : id(identity), ordinal(number) {}
    /// Appends its label.
    virtual void spell(std::string& into) const = 0;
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

/// Answers sites, and is the only source of nondeterminism: with equal answers a trial runs alike.
/// The undisturbed run has none, and asks nobody.
class chooser {
   public:
    virtual ~chooser() = default;
    /// What is done at this site: nothing, or one of the alternatives. A schedule may name others
    /// than a search is offered, whose plan bounds them; one that makes no sense there is ignored.
    /// It may name several: after an answer the site asks again, with what may be added.
    [[nodiscard]] virtual action_id choose(const site&,
                                           std::span<const action_id> alternatives) = 0;
};

/// Other names for some nodes.
using name_map = std::map<std::string, std::string, std::less<>>;
/// A label, or other words, in which these nodes have other names.
[[nodiscard]] std::string with_names(std::string_view label, const name_map&);

/// The words of sites and actions by identity, so that a search can carry decisions and still print
/// them. Grows over the trials of a search.
class vocabulary {
   public:
    [[nodiscard]] bool knows(site_id id) const { return labels_.find(id.value) != nullptr; }
    void add(site_id, std::string label);
    /// The labels added since the last call, in order: for those who search in other processes.
    [[nodiscard]] std::vector<std::pair<site_id, std::string>> take_fresh() {
        return std::exchange(fresh_, {});
    }
    /// The same, without taking them.
    [[nodiscard]] std::span<const std::pair<site_id, std::string>> fresh() const { return fresh_; }
    action_id add_action(std::string verb, std::vector<std::string> arguments);
    /// Appends the decisions as deviations; the waits of one message become one. Requires: sites
    /// and actions are known.
    void spell(std::span<const decision>, std::vector<deviation>& into) const;
    /// The same for one decision.
    [[nodiscard]] deviation spelled(const decision&) const;
    /// The same decision where nodes have other names. Requires: it is no wait, and site and action
    /// are known; those of the result are afterwards.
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

/// Answers with the decisions of one schedule, each when its site is first met, and takes down what
/// it is asked: for a search the decisions it could have taken, for a replay the sites by name.
class scripted_chooser final : public chooser {
   public:
    /// The first `fixed` are those of the schedule that a search starts from: no decisions of its
    /// own, and their sites are not on offer.
    explicit scripted_chooser(decision_set decisions, std::size_t fixed = 0)
        : decisions_(std::move(decisions)), met_(decisions_.size(), false), fixed_(fixed) {}
    /// What is offered is taken down, and the labels of its sites go there. It must outlive this.
    void take_offers(vocabulary& words) { words_ = &words; }
    /// The labels of all sites are taken down, and go there, too, unless it is null.
    void take_labels(vocabulary* words = nullptr) {
        takes_labels_ = true;
        words_ = words;
    }
    /// Of what recurs, as heartbeats do, only some: the first ones, and then ever fewer, others for
    /// another `salt`.
    void thin_out(std::uint64_t salt) { salt_ = salt; }

    [[nodiscard]] action_id choose(const site&, std::span<const action_id> alternatives) override;

    /// For each decision, whether its site was met.
    [[nodiscard]] const std::vector<bool>& met() const { return met_; }
    /// How many were, of all.
    [[nodiscard]] std::uint32_t met_count() const { return met_count_; }
    [[nodiscard]] const label_list& labels() const { return labels_; }
    /// Moves what was taken down into a report.
    void report(trial_report& into);

   private:
    [[nodiscard]] bool is_wanted(const site&) const;
    void take_down(const site&, std::span<const action_id> alternatives);

    decision_set decisions_;
    std::vector<bool> met_;
    std::size_t fixed_ = 0;
    std::uint32_t met_count_ = 0;
    vocabulary* words_ = nullptr;
    bool takes_labels_ = false;
    std::optional<std::uint64_t> salt_;
    site_id last_asked_{};
    bool adds_ = false;    // the last answer was a decision of the search, to which it may add
    decision_set offers_;  // after the last decision that was met, or all
    label_list labels_;
};

}  // namespace partita
