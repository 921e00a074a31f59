#include "audit.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <string>

#include <partita/runtime/queue_limits.hpp>

namespace partita::traffic {
namespace {

using namespace std::chrono_literals;

/// After an outage, plain messages can meet a connection that is not yet known to be broken.
constexpr duration reconnection = 15s;
/// Trees repair what was sent within this time before the last fault ended.
constexpr duration repair = 60s;
/// By then the overlay has connected again, and the trees reach all subscribers.
constexpr duration regrowth = 40s;

/// One flow with its ranges.
class flow_audit {
   public:
    flow_audit(const flow& plan, const std::vector<entry_range>& ranges,
               const std::vector<entry_range>& relinks, const conditions& facts)
        : plan_(plan), ranges_(ranges), relinks_(relinks), facts_(facts), sent_(total(step::sent)) {
        for (const entry_range& each : ranges) {
            if (each.first.step == step::began) began_ = each.time;
            if (each.first.step == step::sent) last_sent_ = each.time;
        }
        for (const outage& each : facts.outages)
            is_broken_ = is_broken_ || later(each.until, reconnection) >= began_;
    }

    [[nodiscard]] std::optional<finding> check() const {
        if (auto problem = check_arrivals()) return problem;
        if (auto problem = check_rejection()) return problem;
        if (auto problem = check_notifications()) return problem;
        // The messages of a node that has crashed are lost with it.
        if (last_crash(plan_.sender.node)) return std::nullopt;
        if (auto problem = check_sender()) return problem;
        for (const node_id each : receivers()) {
            if (auto problem = check_delivery(each)) return problem;
        }
        if (auto problem = check_repetition()) return problem;
        return check_backlog();
    }

   private:
    // ---- promises ----

    /// Each incarnation of a reader gets a message once, in order, and from its true sender.
    [[nodiscard]] std::optional<finding> check_arrivals() const {
        if (total(step::misattributed) != 0) return fail("wrong sender", "sender() or a reply");
        if (total(step::overtaken) != 0) return fail("causal order", "an effect came first");
        const std::vector<node_id> expected = receivers();
        std::map<actor_id, std::vector<bool>> arrivals;
        for (const entry_range& each : ranges_) {
            if (each.first.step != step::received) continue;
            const node_id node = each.first.peer.node;
            const std::string place = std::to_string(each.first.number) + " at " + node.name();
            if (std::ranges::count(expected, node) == 0) return fail("wrong receiver", place);
            std::vector<bool>& numbers = arrivals[each.first.peer];
            const bool is_late = each.first.number < numbers.size();
            if (mark(numbers, each) && is_unique()) return fail("duplicate", "from " + place);
            if (is_late && is_ordered()) return fail("wrong order", place + " is late");
        }
        return std::nullopt;
    }

    /// A guarantee is honoured or rejected, and only trees over partial views reject one.
    [[nodiscard]] std::optional<finding> check_rejection() const {
        const bool must_reject = is_for_many() && is_reliable() && !plan_.knows_all;
        if (must_reject && sent_ != 0) return fail("guarantee ignored", "the view is partial");
        if (!must_reject && total(step::rejected) != 0) return fail("rejected", "send threw");
        return std::nullopt;
    }

    /// The runtime gives a message up only for a reason that the manual names.
    [[nodiscard]] std::optional<finding> check_notifications() const {
        for (const entry_range& each : ranges_) {
            if (!is_notification(each) || may_give_up(each)) continue;
            return fail("given up", std::to_string(each.count) + " for " +
                                        each.first.peer.node.name() + " without a reason");
        }
        return std::nullopt;
    }
    [[nodiscard]] bool may_give_up(const entry_range& notice) const {
        const bool is_reply = plan_.method == method::call && !notice.first.peer.is_named();
        const bool can_wait = is_reply ? plan_.reader != reader::handler : plan_.is_fiber;
        const bool may_be_full = !facts_.has_room && !can_wait;
        if (!is_reliable()) {
            const bool may_fill_relay = !facts_.has_room && !facts_.is_direct && !is_tree();
            return may_be_full || may_fill_relay || facts_.is_disturbed;
        }
        if (may_be_full && notice.first.step == step::refused) return true;
        if (!facts_.is_disturbed) return false;
        // A fault can keep a small queue full until the timeout of a call that waits for room.
        if (plan_.method == method::call && !facts_.has_room &&
            notice.first.step == step::refused && notice.time - began_ >= call_timeout)
            return true;
        // A causal message is for one incarnation.
        if (plan_.guarantee == guarantee::causal && has_crashed(notice.first.peer.node))
            return true;
        return notice.time + 1s - std::min(facts_.first_fault, began_) >= queue_limits{}.absence;
    }

    /// A sender does not wait indefinitely, and each call has one outcome.
    [[nodiscard]] std::optional<finding> check_sender() const {
        const bool is_call = plan_.method == method::call;
        if (is_call && is_broken_ && facts_.now < last_sent_ + call_timeout + 2s) return {};
        if (total(step::finished) == 0) return fail("stalled", std::to_string(sent_) + " sent");
        if (!is_call) return std::nullopt;
        const std::uint64_t failures = total(step::unanswered);
        if (total(step::answered) + failures != sent_)
            return fail("no outcome", "a call has neither a reply nor a failure");
        if (!facts_.is_disturbed && failures > notifications(std::nullopt))
            return fail("no reply", std::to_string(failures) + " calls timed out");
        return std::nullopt;
    }

    /// Each message arrives, or its sender is notified.
    [[nodiscard]] std::optional<finding> check_delivery(node_id receiver) const {
        if (plan_.method == method::call && facts_.is_disturbed)
            return std::nullopt;  // may time out
        std::vector<bool> numbers(sent_ + 1);
        std::uint64_t drops = 0;
        for (const entry_range& each : ranges_) {
            if (each.first.peer.node != receiver) continue;
            if (each.first.step == step::received) mark(numbers, each);
            if (each.first.step == step::dropped || each.first.step == step::discarded)
                drops += each.count;
        }
        const time_point until = losses_until(receiver);
        std::uint64_t first = sent_until(until) + 1;
        // A fiber sends to each member in turn and can wait between them, before it notes `sent`.
        if (plan_.is_fiber && is_for_many() && !is_tree() && until >= began_) ++first;
        if (plan_.guarantee == guarantee::monotonic) first = std::max(first, sent_);
        std::uint64_t missing = 0;
        for (std::uint64_t number = first; number <= sent_; ++number) missing += !numbers[number];

        const std::uint64_t notices = notifications(receiver);
        const bool is_cast = !is_reliable() && !is_tree();
        const std::string counts = receiver.name() + " lacks " + std::to_string(missing) +
                                   ", and the sender has " + std::to_string(notices) + " notices";
        if (missing > notices + (is_cast && facts_.is_disturbed ? drops : 0))
            return fail("silent loss", counts);
        const bool is_exact = is_cast && plan_.guarantee == guarantee::plain &&
                              plan_.method != method::call && !facts_.is_disturbed;
        if (is_exact && notices > missing) return fail("false notice", counts);
        return std::nullopt;
    }
    /// Messages that were sent up to this time may be lost without a notification.
    [[nodiscard]] time_point losses_until(node_id receiver) const {
        time_point until = time_point::min();
        // A node that has restarted sends only to the members that it knows again.
        if (is_for_many() && !is_tree() && has_crashed(plan_.sender.node))
            return later(facts_.last_fault, reconnection);
        if (!is_reliable() && !is_tree()) {
            for (const outage& each : facts_.outages)
                until = std::max(until, later(each.until, reconnection));
            return until;
        }
        // A crash loses the mailbox of a fiber.
        if (plan_.reader != reader::handler) until = last_crash(receiver).value_or(until);
        if (is_reliable() || !facts_.is_disturbed) return until;
        // A crash ends a subscription, and the new one takes effect when it has reached a peer.
        if (plan_.method == method::publish && has_crashed(receiver))
            return later(facts_.last_fault, regrowth);
        const time_point forgotten =
            facts_.has_room ? facts_.last_fault - repair : later(facts_.last_fault, regrowth);
        return std::max(until, forgotten);
    }

    /// Reliable delivery repeats only what can have been lost.
    [[nodiscard]] std::optional<finding> check_repetition() const {
        constexpr std::uint64_t probes = 16;  // a sender cannot tell a slow link from a lost tail
        if (is_broken_) return std::nullopt;
        std::uint64_t copies = 0;
        for (const entry_range& each : ranges_) {
            if (each.first.step == step::transmitted) copies += each.first.number;
        }
        const std::uint64_t needed = (sent_ + probes) * receivers().size();
        // A message can be lost or overtaken when its route changes.
        const std::uint64_t repeats =
            facts_.is_disturbed || has_met_new_links()
                ? needed + 2 * total(step::dropped) + facts_.lost_acknowledgements
                : needed / 4;
        if (copies <= needed + repeats) return std::nullopt;
        return fail("needless copies",
                    "they were transmitted " + std::to_string(copies) + " times");
    }

    /// Back pressure reaches from a reader to a fiber, so that memory is bounded.
    [[nodiscard]] std::optional<finding> check_backlog() const {
        if (!plan_.is_fiber || facts_.is_disturbed || plan_.guarantee == guarantee::monotonic ||
            notifications(std::nullopt) != 0 || sent_ == 0)
            return std::nullopt;
        const auto finish = std::ranges::find(ranges_, step::finished,
                                              [](const entry_range& it) { return it.first.step; });
        std::map<node_id, std::uint64_t> read;
        for (const entry_range& each : ranges_) {
            if (each.first.step == step::received && each.time <= finish->time)
                read[each.first.peer.node] += each.count;
        }
        for (const node_id each : receivers()) {
            // An empty queue accepts a message of any size.
            const std::uint64_t ahead = sent_ - std::min(sent_, read[each] + 4);
            if (ahead * (plan_.bytes + weight_of(payload{})) > facts_.backlog_bytes)
                return fail("no back pressure", std::to_string(ahead) + " wait for " + each.name());
        }
        return std::nullopt;
    }

    // ---- facts about the flow ----

    [[nodiscard]] bool is_reliable() const {
        return plan_.guarantee == guarantee::reliable || plan_.guarantee == guarantee::causal;
    }
    [[nodiscard]] bool is_for_many() const {
        return plan_.method == method::broadcast || plan_.method == method::publish;
    }
    [[nodiscard]] bool is_tree() const {
        return is_for_many() && !is_reliable() &&
               (plan_.method == method::publish || !plan_.knows_all);
    }
    [[nodiscard]] bool is_unique() const {
        return is_reliable() || is_tree() || !facts_.may_reorder;
    }
    [[nodiscard]] bool is_ordered() const {
        if (is_reliable()) return true;
        if (is_tree() || facts_.may_reorder) return false;
        return plan_.knows_all || plan_.guarantee == guarantee::monotonic;  // routes can change
    }
    [[nodiscard]] std::vector<node_id> receivers() const {
        if (!is_for_many()) return {plan_.target};
        std::vector<node_id> nodes;
        for (std::size_t index = 0; index < facts_.nodes.size(); ++index) {
            if (plan_.method == method::publish ? subscribes(index, plan_.reader)
                                                : facts_.nodes[index] != plan_.sender.node)
                nodes.push_back(facts_.nodes[index]);
        }
        return nodes;
    }
    /// Whether the overlay has changed while a message was under way. A range lasts a second.
    [[nodiscard]] bool has_met_new_links() const {
        time_point last_arrival = began_;
        for (const entry_range& each : ranges_) {
            if (each.first.step == step::received) last_arrival = std::max(last_arrival, each.time);
        }
        return std::ranges::any_of(relinks_, [&](const entry_range& it) {
            return it.time + 1s >= began_ && it.time <= last_arrival + 1s;
        });
    }
    [[nodiscard]] bool has_crashed(node_id node) const {
        return std::ranges::count(facts_.outages, node, &outage::crashed) != 0;
    }
    /// Only a crash since the flow began counts.
    [[nodiscard]] std::optional<time_point> last_crash(node_id node) const {
        std::optional<time_point> last;
        for (const outage& each : facts_.outages) {
            if (each.crashed == node && each.from >= began_) last = each.from;
        }
        return last;
    }

    // ---- counting ----

    [[nodiscard]] std::uint64_t total(step kind) const {
        std::uint64_t sum = 0;
        for (const entry_range& each : ranges_) sum += each.first.step == kind ? each.count : 0;
        return sum;
    }
    [[nodiscard]] std::uint64_t sent_until(time_point limit) const {
        std::uint64_t sum = 0;
        for (const entry_range& each : ranges_)
            sum += each.first.step == step::sent && each.time <= limit ? each.count : 0;
        return sum;
    }
    [[nodiscard]] static bool is_notification(const entry_range& range) {
        return range.first.step == step::refused || range.first.step == step::abandoned;
    }
    /// Those that concern this receiver, or all. A tree can refuse a message for all receivers.
    [[nodiscard]] std::uint64_t notifications(std::optional<node_id> receiver) const {
        std::uint64_t sum = 0;
        for (const entry_range& each : ranges_) {
            const node_id node = each.first.peer.node;
            const bool is_general = is_tree() && (node == node_id{} || node == plan_.sender.node);
            if (is_notification(each) && (!receiver || node == *receiver || is_general))
                sum += each.count;
        }
        return sum;
    }
    /// Sets the numbers of a range, and returns whether one of them was set before.
    static bool mark(std::vector<bool>& numbers, const entry_range& range) {
        const std::size_t end = std::size_t{range.first.number} + range.count;
        numbers.resize(std::max(numbers.size(), end));
        bool is_repeated = false;
        for (std::size_t number = range.first.number; number < end; ++number) {
            is_repeated = is_repeated || numbers[number];
            numbers[number] = true;
        }
        return is_repeated;
    }

    [[nodiscard]] finding fail(const std::string& kind, const std::string& detail) const {
        constexpr std::array methods{"sends", "calls", "broadcasts", "publications"};
        constexpr std::array guarantees{" plain ", " reliable ", " causal ", " monotonic "};
        constexpr std::array readers{"handler", "fiber", "slow fiber"};
        return {kind, std::to_string(plan_.count) +
                          guarantees.at(static_cast<std::size_t>(plan_.guarantee)) +
                          methods.at(static_cast<std::size_t>(plan_.method)) + " of a " +
                          (plan_.is_fiber ? "fiber" : "handler") + " on " +
                          plan_.sender.node.name() + " to a " +
                          readers.at(static_cast<std::size_t>(plan_.reader)) + ": " + detail};
    }

    const flow& plan_;
    const std::vector<entry_range>& ranges_;
    const std::vector<entry_range>& relinks_;
    const conditions& facts_;
    std::uint64_t sent_;
    time_point began_;
    time_point last_sent_;
    bool is_broken_ = false;  // an outage can have affected it
};

template <guarantee Guarantee>
bool is_send(const flow& plan) {
    return plan.method == method::send && plan.guarantee == Guarantee;
}
template <method Method>
bool uses(const flow& plan) {
    return plan.method == Method;
}

}  // namespace

const std::vector<subject>& subjects() {
    static const std::vector<subject> all{
        {"plain", "a message arrives once and in order, or its sender is notified",
         is_send<guarantee::plain>},
        {"reliable", "also under faults, with few copies, while the peer answers",
         is_send<guarantee::reliable>},
        {"causal", "like reliable, and never before a cause", is_send<guarantee::causal>},
        {"monotonic", "the newest message arrives, and no older one follows it",
         is_send<guarantee::monotonic>},
        {"calls", "a call has one outcome, which is its own reply unless a message is lost",
         uses<method::call>},
        {"broadcasts", "each other node gets a message once, also after a short absence",
         uses<method::broadcast>},
        {"topics", "each subscriber gets a message once, also after a short absence",
         uses<method::publish>}};
    return all;
}

std::optional<finding> audit(const journal& records, const conditions& facts,
                             const subject* selection) {
    std::map<actor_id, std::vector<entry_range>> ranges;
    std::vector<entry_range> relinks;
    for (const entry_range& each : records.ranges) {
        auto& group = each.first.step == step::relinked ? relinks : ranges[each.first.sender];
        group.push_back(each);
    }
    for (const flow& plan : records.flows) {
        if (selection != nullptr && !selection->covers(plan)) continue;
        if (auto problem = flow_audit(plan, ranges[plan.sender], relinks, facts).check())
            return problem;
    }
    return std::nullopt;
}

}  // namespace partita::traffic
