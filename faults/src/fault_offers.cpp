#include <partita/faults/fault_offers.hpp>
#include <partita/faults/kind.hpp>

#include <algorithm>

#include <partita/faults/nemesis.hpp>
#include <partita/runtime/channel_options.hpp>

namespace partita {
namespace {

const fault_plan& no_plan() {
    static const fault_plan none;
    return none;
}

bool is_left_out(const fault_plan& plan, const envelope& message) {
    return message.channel.hash == membership_channel.hash && !plan.membership;
}

/// Whether the fault halts or ends the program of its node.
bool halts_program(fault_kind kind) { return row_of(kind).impact != node_impact::none; }

/// Whether a search may add `second` at a site that has `first`. Each pair is offered in one order
/// only, the order of a stored schedule.
bool combines(const site_action& first, const site_action& second) {
    const auto has = [&](fault_kind kind) { return first.kind == kind || second.kind == kind; };
    if (first.kind == second.kind || has(fault_kind::omission)) return false;
    if (halts_program(first.kind) && halts_program(second.kind)) return false;
    return std::pair(first.form->verb, first.kind) < std::pair(second.form->verb, second.kind);
}

/// Whether an action for `place` applies `here`: wherever is_site_of() lets a schedule place it.
bool applies_at(site_place here, site_place place) {
    if (here == site_place::loopback) return place >= site_place::thread;
    if (here == site_place::thread || place >= site_place::thread) return here == place;
    const bool at_disk = here == site_place::disk || here == site_place::writing;
    return place == here || (at_disk && place >= site_place::node && place < here) ||
           ((here == site_place::node || here == site_place::moment) && place >= site_place::node &&
            place <= site_place::moment) ||
           (here == site_place::node && place >= site_place::packet) ||
           (here == site_place::node_end && place == site_place::moment);
}

}  // namespace

fault_offers::fault_offers(const nemesis_environment& environment, const node_faults& nodes,
                           const message_waits& waits)
    : environment_(environment), nodes_(nodes), waits_(waits), plan_(&no_plan()), budget_(*plan_) {}

void fault_offers::start(const fault_plan& plan, std::span<const action_id> alternatives,
                         const action_table& actions) {
    plan_ = &plan;
    budget_ = fault_budget(plan);
    alternatives_.reserve(alternatives.size());
    for (const action_id each : alternatives) {
        // The second action with an id is that of the loopback interface, whose rows are the last.
        const bool is_second =
            std::ranges::count(alternatives_, each,
                               &std::pair<action_id, const site_action*>::first) != 0;
        alternatives_.emplace_back(
            each, is_second ? actions.find(each, site_place::loopback) : actions.find(each));
    }
}

bool fault_offers::covers(const passing& context, bool at_node) const {
    if (alternatives_.empty()) return false;
    // An envelope without a source stands for the end of an event; see at().
    if (is_left_out(*plan_, context.message) && context.message.source.node != node_id{})
        return false;
    if (at_node) return plan_->covers(context.here);
    return plan_->covers(context.message.source.node) ||
           plan_->covers(context.message.destination.node);
}

std::span<const action_id> fault_offers::at(const passing& context, site_place here,
                                            std::span<const site_action* const> chosen) {
    permitted_.clear();
    // The events of an overlay are many, so only an immediate restart is tried after them.
    const bool restarts_only = is_left_out(*plan_, context.message);
    for (const auto& alternative : alternatives_) {
        const site_action& action = *alternative.second;
        const auto precedes = [&](const site_action* each) { return combines(*each, action); };
        if (!applies_at(here, action.form->place) ||
            (context.is_outside && !row_of(action.kind).needs_program) ||
            (action.form->place == site_place::moment ? !allows_restarts_ : restarts_only) ||
            !std::ranges::all_of(chosen, precedes) ||
            !budget_.permits(action.kind, affected_by(action, context)) ||
            !action.form->fits(action.arguments, context))
            continue;
        // In the settle phase a partition loses the message of its site, as an omission does.
        if (context.settling && action.kind == fault_kind::partition &&
            (!chosen.empty() || here == site_place::moment))
            continue;
        if (chosen.empty() && is_unobservable(alternative.first, action, context)) {
            ++unobservable_;
        } else {
            permitted_.push_back(alternative.first);
        }
    }
    return permitted_;
}

void fault_offers::take(const site_action& action, const passing& context) {
    budget_.take(action.kind, affected_by(action, context));
    unobservable_ = 0;
}

bool fault_offers::may_affect_nodes() const {
    return std::ranges::any_of(alternatives_, [this](const auto& each) {
        return each.second->form->at_node() && each.second->kind != fault_kind::backlog &&
               budget_.permits(each.second->kind, {});
    });
}

/// A fault of a message for a crashed node has no effect without a backlog. A crash has the same
/// effect as at the previous site of its node, if no time has passed and nothing observable has
/// happened.
bool fault_offers::is_unobservable(action_id id, const site_action& action,
                                   const passing& context) {
    if (environment_.observable == nullptr || action.arguments.time != duration{0}) return false;
    if (!action.form->at_node())
        return !context.message.is_letter && nodes_.is_crashed(context.message.link_to) &&
               !plan_->allows(fault_kind::backlog);
    // When the world is quiet also depends on the steps, and on the timers that a handler began.
    const bool awaits_quiet = action.form->argument == fault_word::own;
    if (action.kind != fault_kind::crash || awaits_quiet || !waits_.empty()) return false;
    // A program's sync can end in any of its events.
    if (context.machine != nullptr) return false;
    // Sends and disk operations are counted before their site is reached.
    const bool is_counted =
        context.operation != nullptr || (context.is_sent() && context.message.ordinal != 0);
    const std::uint64_t moment = mix_bits(*environment_.observable + (is_counted ? 1 : 2)) +
                                 static_cast<std::uint64_t>(context.now.time_since_epoch().count());
    std::uint64_t& previous = crash_offers_.insert(id.value ^ context.here.bits()).value;
    return std::exchange(previous, moment) == moment;
}

/// Returns the nodes that the action makes faulty. Valid until the next call.
std::span<const node_id> fault_offers::affected_by(const site_action& action,
                                                   const passing& context) {
    if (!action.form->at_node() || !row_of(action.kind).makes_faulty) return {};
    if (action.arguments.groups.empty()) return {&context.here, 1};
    targets_ = action.arguments.groups.front();
    targets_.push_back(context.here);
    return targets_;
}

}  // namespace partita
