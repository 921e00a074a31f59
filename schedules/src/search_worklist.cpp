#include <algorithm>
#include <compare>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include <partita/schedules/worklist.hpp>
#include <partita/text/number.hpp>

#include "search_recorder.hpp"
#include "site_words.hpp"

namespace partita {
namespace {

// ---- traces ------------------------------------------------------------------------------------

/// A message that a trial sent, and the decision that omits it.
struct sent_message {
    std::string type;
    std::string source;
    decision omission;
    bool background = false;
};

/// The messages among the sites `n1 -> n2 [on CHANNEL] TYPE #k` and `n2 at receive ...`.
std::vector<sent_message> messages_in(const label_list& sites,
                                      const std::vector<std::string>& background) {
    static const action_id omit = action_id_of("omit", {});
    std::vector<sent_message> messages;
    for (const std::string_view label : sites) {
        const site_parts site(label);
        if (site.relation() != site_relation::none || !site.message()) continue;
        const std::string type(site.type());
        const bool is_background = std::ranges::count(background, type) != 0;
        messages.push_back(
            {type, std::string(site.node()), {site_id_of(label), omit}, is_background});
    }
    return messages;
}

/// A message type as a trace shows it: sent, or received as well.
struct traced_type {
    std::string type;
    bool received = false;
    auto operator<=>(const traced_type&) const = default;
};

/// The foreground types that a trial with these omissions shows: a message omitted is sent and not
/// received.
std::set<traced_type> traced_types(const std::vector<sent_message>& messages,
                                   const decision_set& omissions) {
    const std::set<decision> omitted(omissions.begin(), omissions.end());
    std::set<traced_type> types;
    for (const sent_message& each : messages) {
        if (each.background) continue;
        types.insert({each.type, false});
        if (!omitted.contains(each.omission)) types.insert({each.type, true});
    }
    return types;
}

/// An entry of the worklist.
struct worklist_entry {
    std::vector<sent_message> messages;
    decision_set omissions;           ///< that produced it, in order
    std::set<traced_type> new_types;  ///< absent from the parent trace
    std::set<decision> new_messages;  ///< absent from the parent trace
};

/// Queues a trial that has new types, unless a queued trace has the same ones.
void add_work(std::deque<worklist_entry>& worklist, const worklist_entry& parent,
              const decision_set& omissions, std::vector<sent_message> messages) {
    auto types = traced_types(messages, omissions);
    for (const traced_type& each : traced_types(parent.messages, parent.omissions))
        types.erase(each);
    if (types.empty() || std::ranges::count(worklist, types, &worklist_entry::new_types) != 0)
        return;
    std::set<decision> new_messages;
    for (const sent_message& each : messages) new_messages.insert(each.omission);
    for (const sent_message& each : parent.messages) new_messages.erase(each.omission);
    worklist.push_back({std::move(messages), omissions, std::move(types), std::move(new_messages)});
}

// ---- omission sets -----------------------------------------------------------------------------

/// Enumerates the omission sets of one trace, as one flag per message.
class candidate_walk {
   public:
    /// The `first` trace gives every set of foreground messages. A later trace gives two: the
    /// omissions that produced it, and those plus all its new foreground messages.
    candidate_walk(const worklist_entry& trace, bool first)
        : first_(first), omitted_(trace.messages.size()) {
        const std::set<decision> base(trace.omissions.begin(), trace.omissions.end());
        for (std::size_t index = 0; index < trace.messages.size(); ++index) {
            const sent_message& each = trace.messages[index];
            type_of_.push_back(numbers_.try_emplace(each.type, numbers_.size()).first->second);
            remaining_.resize(numbers_.size());
            ++remaining_[type_of_.back()];
            if (each.background) continue;
            if (first || trace.new_messages.contains(each.omission)) foreground_.push_back(index);
            if (base.contains(each.omission)) set(index, true);
        }
    }

    /// False after the last set.
    [[nodiscard]] bool at_set() const { return at_set_; }
    void advance() {
        if (first_) return count_up();
        at_set_ = std::exchange(has_second_, false);
        for (const std::size_t index : foreground_) set(index, true);
    }
    /// By message: whether it is omitted directly.
    [[nodiscard]] const std::vector<bool>& omitted() const { return omitted_; }
    /// By type number: how many messages of the type remain.
    [[nodiscard]] const std::vector<std::uint32_t>& remaining() const { return remaining_; }
    [[nodiscard]] const std::map<std::string, std::size_t>& type_numbers() const {
        return numbers_;
    }

   private:
    void set(std::size_t index, bool omitted) {
        if (omitted_[index] == omitted) return;
        omitted_[index] = omitted;
        remaining_[type_of_[index]] += omitted ? UINT32_MAX : 1;  // UINT32_MAX wraps around to -1
    }
    void count_up() {
        for (std::size_t index = foreground_.size(); index-- > 0;) {
            const bool carries = omitted_[foreground_[index]];
            set(foreground_[index], !carries);
            if (!carries) return;
        }
        at_set_ = false;
    }

    bool first_;
    bool at_set_ = true;
    bool has_second_ = true;
    std::map<std::string, std::size_t> numbers_;
    std::vector<std::size_t> type_of_;     ///< by message
    std::vector<std::size_t> foreground_;  ///< the messages that may be omitted
    std::vector<bool> omitted_;
    std::vector<std::uint32_t> remaining_;
};

/// The range of trace positions in which a sender omits messages.
struct faulty_range {
    std::size_t first = SIZE_MAX;
    std::size_t last = 0;
    bool recovers = false;  ///< it sends a foreground message after `last`
};

/// Returns the flagged messages plus each sender's background messages between its first and last
/// omission, or to the end if it sends no later foreground message.
decision_set with_background(const std::vector<sent_message>& messages,
                             const std::vector<bool>& omitted) {
    std::map<std::string, faulty_range> ranges;
    for (std::size_t index = 0; index < messages.size(); ++index) {
        if (omitted[index]) {
            faulty_range& range = ranges[messages[index].source];
            range = {std::min(range.first, index), index, false};
        } else if (!messages[index].background && ranges.contains(messages[index].source)) {
            ranges[messages[index].source].recovers = true;
        }
    }
    decision_set omissions;
    for (std::size_t index = 0; index < messages.size(); ++index) {
        const auto match = ranges.find(messages[index].source);
        const bool in_range = messages[index].background && match != ranges.end() &&
                              match->second.first <= index &&
                              (index <= match->second.last || !match->second.recovers);
        if (omitted[index] || in_range) omissions.push_back(messages[index].omission);
    }
    return omissions;
}

// ---- pruning -----------------------------------------------------------------------------------

/// A protocol's rules for the types of one trace, with types as numbers.
class protocol_rules {
   public:
    protocol_rules(const worklist_protocol& protocol, bool original_causality,
                   const std::map<std::string, std::size_t>& type_numbers)
        : numbers_(type_numbers), dependencies_(type_numbers.size()) {
        for (const type_annotation& annotation : protocol.annotations) {
            if (annotation.received.empty()) continue;
            auto& conditions = annotations_.emplace_back();
            for (const received_count& each : annotation.received) {
                conditions.push_back({number_of(each.type), each.count});
            }
        }
        for (const type_causality& entry : protocol.causality) {
            add(entry, !original_causality || &entry == &protocol.causality.back());
        }
    }

    /// Which annotations hold when this many messages of each type remain.
    using schedule_class = std::vector<bool>;
    [[nodiscard]] schedule_class class_of(const std::vector<std::uint32_t>& remaining) const {
        schedule_class flags;
        for (const std::vector<condition>& conditions : annotations_) {
            flags.push_back(std::ranges::all_of(conditions, [&](const condition& each) {
                return (each.type == absent_ ? 0 : remaining[each.type]) >= each.count;
            }));
        }
        return flags;
    }

    /// Whether every type that remains has a cause that remains, or needs none.
    [[nodiscard]] bool is_possible(const std::vector<std::uint32_t>& remaining) const {
        for (std::size_t type = 0; type < dependencies_.size(); ++type) {
            const auto& [binding, causes] = dependencies_[type];
            const bool caused =
                std::ranges::any_of(causes, [&](auto cause) { return remaining[cause] > 0; });
            if (remaining[type] > 0 && binding && !caused) return false;
        }
        return true;
    }

   private:
    struct condition {
        std::size_t type = 0;
        std::uint32_t count = 0;
    };
    struct dependency {
        bool binding = false;
        std::vector<std::size_t> causes;
    };
    [[nodiscard]] std::size_t number_of(const std::string& type) const {
        const auto match = numbers_.find(type);
        return match == numbers_.end() ? absent_ : match->second;
    }
    void add(const type_causality& entry, bool binding) {
        const std::size_t cause = number_of(entry.received);
        for (const std::string& type : entry.sent) {
            const std::size_t number = number_of(type);
            if (number == absent_) continue;
            dependency& rule = dependencies_[number];
            rule.binding = rule.binding || binding;
            if (cause != absent_) rule.causes.push_back(cause);
        }
    }

    /// A type that is not in the trace. Its count is always 0.
    static constexpr std::size_t absent_ = SIZE_MAX;
    const std::map<std::string, std::size_t>& numbers_;
    std::vector<std::vector<condition>> annotations_;
    std::vector<dependency> dependencies_;  ///< by type
};

// ---- the search --------------------------------------------------------------------------------

/// Returns false if a bound ended the search.
bool run_worklist(runner& trials, const schedule& base, const worklist_protocol& protocol,
                  const worklist_options& options, detail::recorder& record) {
    const auto is_stopped = [&] {
        return record.stopped() || record.summary.schedules >= options.sets_max;
    };
    if (is_stopped()) return false;
    const trial_report undisturbed = trials.run_one({&base, {}, wanted::sites});
    std::deque<worklist_entry> worklist(1);
    worklist.front().messages = messages_in(undisturbed.sites, protocol.background);
    for (bool first = true; !worklist.empty(); first = false) {
        const worklist_entry trace = std::move(worklist.front());
        worklist.pop_front();
        candidate_walk walk(trace, first);
        const protocol_rules rules(protocol, options.original_causality, walk.type_numbers());
        std::set<protocol_rules::schedule_class> classes;
        const auto is_new_class = [&] {
            auto flags = rules.class_of(walk.remaining());
            return flags.empty() || classes.insert(std::move(flags)).second;
        };
        for (; walk.at_set(); walk.advance()) {
            if (is_stopped()) return false;
            ++record.summary.schedules;
            if (!rules.is_possible(walk.remaining()) || (options.pruning && !is_new_class())) {
                ++record.summary.pruned;
                continue;
            }
            const decision_set omissions = with_background(trace.messages, walk.omitted());
            const trial_report report =
                omissions.empty() ? undisturbed : trials.run_one({&base, omissions, wanted::sites});
            record.record_unordered(omissions, report);
            add_work(worklist, trace, omissions, messages_in(report.sites, protocol.background));
            record.report_progress();
        }
    }
    return true;
}

}  // namespace

certificate exhaust_worklist(runner& trials, const schedule& base,
                             const worklist_protocol& protocol, const worklist_options& options,
                             const progress_function& on_progress,
                             const failing_function& on_failure) {
    const exhaust_options bounds{.trials_max = options.trials_max,
                                 .stop_at_first = options.stop_at_first};
    detail::recorder record(bounds, on_progress, on_failure);
    record.attempt([&] {
        if (!run_worklist(trials, base, protocol, options, record)) record.cut_by_stop();
    });
    record.take_unordered();
    certificate summary = record.finish();
    if (!summary.complete && !record.stopped())
        summary.bound = "stopped after considering " + counted(summary.schedules, "omission set");
    return summary;
}

}  // namespace partita
