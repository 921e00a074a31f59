#include "rounds.hpp"

#include <algorithm>

#include <partita/faults/kind.hpp>

#include "round_work.hpp"
#include "site_noise.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

step verify_step() { return command{.node = {}, .name = verify_command, .arguments = {}}; }

class round_writer {
   public:
    round_writer(const search_space& space, trial_draft& draft, const round_options& options)
        : space_(space),
          draft_(draft),
          odds_(*draft.odds),
          work_(space, draft, options.begin),
          last_(options) {}

    void write() {
        std::vector<command> changes;
        if (random_source random(*gen::seed()); last_.has_changes)
            changes = space_.offer.draw_changes(random);
        std::ranges::reverse(changes);
        add_work();
        // A node needs some time to work again.
        if (last_.count == 0) work_.add_burst(last_.end + odds_.scale / 2);
        add_calm_rounds(last_.calm_count);
        for (std::int64_t left = std::max(last_.count, std::ssize(changes));
             left > 0 && (!changes.empty() || !has_outlasted_work()); --left) {
            work_.begin_round();
            if (!changes.empty() &&
                *gen::one_in(std::max<std::int64_t>(left / std::ssize(changes), 1)) &&
                add_change(changes.back())) {
                changes.pop_back();
            } else if (!odds_.outages.empty() && !last_.long_time) {
                add_swap();
            } else if (last_.long_time || !odds_.has_ambushes || *gen::seldom() || !add_ambush()) {
                add_fault(left == 1);
            }
            is_first_ = false;
            if (left > 1 && odds_.rounds_per_verify != 0 && *gen::one_in(odds_.rounds_per_verify))
                add_verify();
        }
        draft_.work.length =
            std::max(draft_.work.length, std::max(last_.end, draft_.end_of_faults()) + any_time());
        work_.finish();
    }

   private:
    [[nodiscard]] duration any_time() const { return *gen::magnitude(1ms, odds_.scale); }
    [[nodiscard]] duration rest_time() const { return *gen::between(odds_.scale / 2, odds_.scale); }
    void add_work() { work_.add_around(last_.begin, last_.end, last_.victim); }

    /// Returns a time at which the system should work again, if it can from that time on.
    duration after_rest(duration time) {
        if (!odds_.is_paced) return time + rest_time();
        work_.await_updates(time + 1ms, 1);
        return time + 1ms + *gen::magnitude(1ms, odds_.scale);
    }

    /// Clients that keep their own times end later only if they wait for answers. After that, a
    /// fault can only damage what is stored.
    [[nodiscard]] bool has_outlasted_work() const {
        return !space_.times_work() && !is_first_ &&
               last_.end > 2 * space_.work_end + odds_.scale && *gen::one_in(odds::rounds_min);
    }

    void add_calm_rounds(std::int64_t count) {
        for (; count > 0; --count) {
            last_.begin = last_.end + space_.period;
            last_.end = last_.begin + space_.period;
            add_work();
        }
    }

    /// Returns the time from which no node is faulty.
    duration await_health() {
        const duration time = std::max(draft_.end_of_faults(), last_.end);
        if (!is_changing_ && !draft_.awaits_readiness()) return time;
        if (std::exchange(is_changing_, false)) draft_.work.steps.emplace(time + 1ms, await_step{});
        if (draft_.awaits_readiness())
            draft_.work.steps.emplace(time + 1ms, *space_.offer.ready_step);
        return time + 1ms + any_time();
    }

    /// Only a new update shows that a replica no longer follows.
    void add_verify() {
        const duration time = after_rest(await_health());
        if (!odds_.is_paced) work_.add_burst(time);
        draft_.work.steps.emplace(time + space_.period, verify_step());
        last_.begin = time + space_.period + 1ms;
        last_.end = last_.begin + 1ms;
    }

    bool add_change(const command& change) {
        last_.begin = last_.end = await_health() + rest_time();
        if (!draft_.add_change(last_.begin, change)) return false;
        is_changing_ = true;
        last_.end += odds_.scale;
        last_.victim = space_.offer.changed_node(change).value();
        if (odds_.has_ambushes) {
            (void)lay_ambush(last_.victim, {last_.begin, last_.end + odds_.scale});
        } else if (*gen::coin()) {
            restart_at(last_.begin + any_time(), last_.victim);
        }
        add_work();
        return true;
    }

    [[nodiscard]] duration draw_begin() {
        if (is_first_ && !space_.times_work()) return last_.end;
        const auto sort = static_cast<gap_sort>(*gen::weighted_index(odds_.gaps));
        if (sort == gap_sort::during)
            return last_.begin + *gen::between(1ms, last_.end - last_.begin);
        if (sort == gap_sort::at_end) return std::max(last_.end, last_.begin + 1ms);
        return sort == gap_sort::soon_after ? last_.end + any_time() : after_rest(last_.end);
    }

    [[nodiscard]] node_id draw_victim() const {
        const auto sort = static_cast<victim_sort>(*gen::weighted_index(odds_.victims));
        std::vector<node_id> choice = space_.victims;
        if (sort == victim_sort::any || choice.size() == 1 || std::erase(choice, last_.victim) == 0)
            return gen::pick(choice);
        return sort == victim_sort::same && *gen::coin() ? last_.victim : gen::pick(choice);
    }

    [[nodiscard]] drafted_fault fault_of(const fault_form& form, node_id node, duration time,
                                         duration length) const {
        const moment place{.time = time, .node = node};
        drafted_fault fault{*space_.fault_at(form, place, length), form.kind, node};
        if (!space_.sizes_bind_steps) fault.length = length;
        return fault;
    }

    /// Only a restart shows what is on the disk.
    void restart_at(duration time, node_id node) {
        if (const fault_form* const form = space_.hardest_form())
            has_room_ = draft_.add(fault_of(*form, node, time, 1ms));
    }

    bool lay_ambush(node_id node, time_window window, site_choice sites = site_choice::any) {
        const std::optional<drafted_fault> fault =
            space_.noise->ambush(draft_, node, window, sites);
        return fault && draft_.add(*fault);
    }

    /// The same ambush for that node and for as many others as the plan allows, so that no replica
    /// is left to repair the damage. Returns the nodes that have got it.
    std::vector<node_id> lay_ambushes(node_id first, time_window window) {
        std::vector<node_id> nodes{first};
        if (odds_.has_groups)
            std::ranges::remove_copy(space_.victims, std::back_inserter(nodes), first);
        const std::uint64_t seed = *gen::seed();
        const site_choice sites = *gen::seldom() ? site_choice::disk : site_choice::any;
        std::vector<node_id> laid;
        for (const node_id each : nodes) {
            if (gen::sample(seed, [&] { return lay_ambush(each, window, sites); }))
                laid.push_back(each);
        }
        return laid;
    }

    /// For the whole of the current round.
    bool take_out(node_id node) {
        const fault_form& form = space_.forms[*gen::weighted_index(odds_.outages)];
        drafted_fault fault = fault_of(form, node, last_.begin, last_.end - last_.begin);
        if (form.kind == fault_kind::partition) fault.line = isolation(node, space_.nodes);
        const auto cut_off = [&] {
            drafted_fault cut = fault;
            cut.kind = fault_kind::partition;
            cut.line = isolation(node, space_.nodes);
            return !space_.has_sizes(cut.kind) && draft_.add(std::move(cut));
        };
        const duration later = last_.begin + space_.period + 2ms;
        const bool strands = odds_.strands_work && later < last_.end && *gen::coin();
        if (strands) work_.strand(last_.begin + 1ms, node);
        if (strands && form.ends_suddenly() && cut_off()) {
            (void)draft_.add(fault_of(form, node, later, last_.end - later));
            return true;
        }
        // A node that is cut off needs no recovery, so the plan may have room for that.
        return draft_.add(fault) || cut_off();
    }

    /// A round without a spare replica: as one minority returns, another goes. One node is in both
    /// majorities, so all depends on what that one has kept.
    void add_swap() {
        last_.begin = is_changing_ || !has_room_ ? await_health() : last_.end;
        has_room_ = true;
        const bool is_brief = *gen::one_in(odds::rounds_per_brief_swap);
        const bool is_paced = odds_.is_paced && !is_brief;
        last_.end = last_.begin +
                    (is_brief ? any_time() + 2ms : rest_time() + odds::periods_min * space_.period);
        duration late = last_.end - (last_.end - last_.begin) / 4;
        if (is_paced) {
            late = last_.begin + 2 * space_.period;
            last_.end = late + 3ms + *gen::magnitude(1ms, 2 * space_.period);
        }
        std::vector<node_id> running = space_.victims;
        std::vector<node_id> choice = running;
        std::erase_if(choice, [this](node_id it) {
            return it == last_.victim || std::ranges::count(out_, it) != 0;
        });
        for (out_.clear(); out_.size() < space_.minority();) {
            const node_id node = out_.emplace_back(gen::pick(choice));
            std::erase(choice, node);
            std::erase(running, node);
            has_room_ = take_out(node) && has_room_;
        }
        last_.victim = gen::pick(running);
        if (odds_.reads_back && is_paced == odds_.is_paced) work_.add_reads(late - 2ms);
        if (is_paced) {
            const std::int64_t count = work_.draw_count();
            if (count > 1 || !odds_.reads_back)
                work_.await_updates(late - 1ms, std::max<std::int64_t>(count - 1, 1));
            work_.await_updates(late, 1);
            if (!odds_.strands_work) work_.add_stale_read(late + 1ms, out_.front());
        } else {
            work_.add_burst(late);
        }
        // A trial has few commands, and one before the end of the election is mostly lost.
        if (is_paced ? *gen::coin() : space_.offer.draw_calls || *gen::seldom()) add_work();
        // A system without a disk would never work again.
        if ((!odds_.has_ambushes && !odds_.has_groups) || *gen::seldom()) return;
        // The round begins with an election or a catching up, which are mostly messages.
        const bool is_early = *gen::coin();
        const bool is_laid =
            odds_.has_ambushes &&
            lay_ambush(last_.victim, {is_early ? last_.begin : late, last_.end - 2ms},
                       is_early && *gen::coin() ? site_choice::messages
                       : is_paced && !is_early  ? site_choice::one_update
                                                : site_choice::disk);
        if (is_laid && draft_.faults().back().ending && *gen::coin()) {
            draft_.end_ambush_with_step();
        } else if (!is_laid || draft_.faults().back().kind == fault_kind::disk) {
            restart_at(last_.end - 1ms, last_.victim);
        }
    }

    /// It waits during a transition: the beginning or the end of the last fault, or new work.
    bool add_ambush() {
        enum transition : std::uint8_t { loss, comeback, work };
        const auto sort = static_cast<transition>(
            *gen::between(space_.nodes.size() == 1 ? comeback : loss, work));
        duration begin = sort == loss ? last_.begin + 1ms : last_.end;
        if (sort == work && space_.times_work())
            begin = odds_.is_paced ? after_rest(await_health()) : await_health() + odds_.scale / 2;
        const node_id node = sort == comeback && last_.victim != node_id{}
                                 ? last_.victim
                                 : gen::pick(space_.victims);
        const duration span = sort == work && space_.times_work() ? 2 * space_.period : odds_.scale;
        const std::vector<node_id> nodes = lay_ambushes(node, {begin, begin + span});
        if (nodes.empty()) return false;
        const fault_kind kind = draft_.faults().back().kind;
        last_.begin = begin + span / 4;
        last_.end = std::max(last_.end, draft_.faults().back().end());
        last_.victim = node;
        work_.add_burst(last_.begin);
        if (odds_.is_paced && sort == work && *gen::coin()) {
            work_.await_updates(last_.begin, work_.draw_count());
        } else {
            work_.add_burst(last_.begin);
        }
        if (sort == work && *gen::coin()) {
            for (const node_id each : nodes) work_.add_admin(last_.begin, each);
        }
        if (kind != fault_kind::disk &&
            (row_of(kind).impact != node_impact::ends || *gen::seldom()))
            return true;
        // Further work may spread the damage, or repair it. A server must keep what it has shown.
        if (kind == fault_kind::disk && *gen::coin())
            repeat_admin(space_, draft_, {begin, last_.end});
        if (*gen::coin()) {
            last_.end = after_rest(last_.end);
            add_calm_rounds(*gen::between(1, 2));
        } else {
            last_.end += odds_.is_paced ? any_time() : rest_time();
        }
        work_.add_reads(last_.end);
        last_.begin = last_.end + space_.period;
        last_.end = last_.begin + 1ms;
        for (const node_id each : nodes) restart_at(last_.begin, each);
        work_.add_reads(last_.end + space_.period);
        work_.keep_until(last_.end);
        if (space_.offer.can_be_read) last_.end += space_.period;
        return true;
    }

    [[nodiscard]] std::vector<node_id> draw_companions(const fault_form& form, node_id node) const {
        std::vector<node_id> others;
        if (!odds_.has_groups || form.placement == nullptr || !form.placement->hits_several_nodes ||
            !*gen::seldom())
            return others;
        const bool is_all = *gen::coin();
        for (const node_id each : space_.victims) {
            if (each != node && (is_all || *gen::coin())) others.push_back(each);
        }
        return others;
    }

    void add_fault(bool is_last) {
        const duration old_end = last_.end;
        last_.begin = draw_begin();
        last_.victim = draw_victim();
        const std::optional<duration> long_time = std::exchange(last_.long_time, std::nullopt);
        if (odds_.forms.empty() || (long_time && *gen::coin())) {
            last_.end = last_.begin + long_time.value_or(any_time());
            return add_work();
        }
        const fault_form& form = space_.forms[*gen::weighted_index(odds_.forms)];
        const duration length = long_time.value_or(*fault_length(odds_, form.kind));
        drafted_fault fault = fault_of(form, last_.victim, last_.begin, length);
        std::vector<node_id> others = draw_companions(form, last_.victim);
        // Otherwise they return one by one, and the first must do without the others.
        if (space_.plan.tolerance <= others.size()) std::swap(others, fault.companions);
        // Only a fault that outlasts the steps tells a slow failover from none.
        if (is_last && space_.checks_outages && *gen::coin()) fault.length.reset();
        if (!draft_.add(fault)) {
            fault.time = std::max(fault.time, await_health());
            (void)draft_.add(fault);
        }
        last_.begin = fault.time;
        last_.end = fault.time + fault.length.value_or(length);
        if (odds_.strands_work && row_of(form.kind).impact != node_impact::ends)
            work_.strand(last_.begin + 1ms, last_.victim);
        if (odds_.reads_back && last_.begin > old_end + space_.period)
            work_.add_reads(last_.begin - space_.period / 2);
        if (odds_.is_paced && length >= odds_.scale / 2 && space_.offer.is_replicated())
            work_.await_updates(last_.end - length / 4, work_.draw_count());
        for (const node_id each : others) {
            const duration delay = any_time();
            if (!draft_.add(fault_of(form, each, fault.time, last_.end + delay - fault.time)))
                continue;
            work_.add_burst(last_.end + delay / 2);
            last_.end += delay;
        }
        add_work();
    }

    const search_space& space_;
    trial_draft& draft_;
    const trial_odds& odds_;
    round_work work_;
    round_options last_;
    std::vector<node_id> out_;  // in the last swap
    bool is_changing_ = false;
    bool has_room_ = true;  // the plan has allowed the last fault of a swap
    bool is_first_ = true;
};

}  // namespace

void add_rounds(const search_space& space, trial_draft& draft, const round_options& options) {
    round_writer(space, draft, options).write();
}

void repeat_admin(const search_space& space, trial_draft& draft, time_window window) {
    if (!space.offer.draw_admin || !space.times_work()) return;
    std::vector<step> again;
    for (const auto& [time, line] : draft.work.steps) {
        const auto* const request = std::get_if<command>(&line);
        if (window.begin <= time && time <= window.end && request != nullptr &&
            request->name == admin_command)
            again.push_back(line);
    }
    for (step& each : again) draft.work.steps.emplace(window.end + 1ms, std::move(each));
    if (!again.empty())
        draft.work.length = std::max(draft.work.length, window.end + draft.odds->scale);
}

void add_lasting_fault(const search_space& space, trial_draft& draft) {
    std::vector<const fault_form*> forms;
    for (const fault_form& each : space.forms) {
        if (each.has_step && !row_of(each.kind).makes_faulty && !each.interrupts())
            forms.push_back(&each);
    }
    if (forms.empty()) return;
    // Only a disk that takes time lets other work happen during a write.
    const fault_form& form = *gen::pick(forms, [&](const fault_form* it) {
        return it->kind == fault_kind::disk ? forms.size() : 1;
    });
    // A slow system has wide windows, but only paced rounds leave it the time to do any work.
    const duration size = *(draft.odds->is_paced ? gen::between(1ms, space.period)
                                                 : gen::magnitude(1ms, 2 * space.period));
    std::vector<time_window> breaks;
    for (const duration time : draft.ready_times()) breaks.push_back({time, time});
    for (const auto& [time, each] : draft.work.steps) {
        // Its delays must be over too.
        if (each == verify_step()) breaks.push_back({time - 2 * size, time});
    }
    std::ranges::stable_sort(breaks, {}, &time_window::end);
    const bool is_everywhere = !row_of(form.kind).loses_messages && *gen::coin();
    for (const node_id each :
         is_everywhere ? space.victims : std::vector{gen::pick(space.victims)}) {
        const moment place{.time = space.work_begin, .node = each};
        drafted_fault fault{*space.fault_at(form, place, size), form.kind, each};
        // It would keep those steps from waiting, so it has a break at each.
        for (const auto& [begin, end] : breaks) {
            fault.length = begin - 1ms - fault.time;
            if (fault.length > 0s) (void)draft.add(fault);
            fault.time = end + 1ms;
        }
        fault.length.reset();
        if (draft.awaits_readiness())
            fault.length = std::max<duration>(draft.work.length - fault.time, 1ms);
        (void)draft.add(std::move(fault));
    }
}

}  // namespace partita::detail
