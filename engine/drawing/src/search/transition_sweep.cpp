#include "transition_sweep.hpp"

#include <algorithm>
#include <map>
#include <set>

#include <rapidcheck.h>

#include <partita/faults/kind.hpp>

#include "fault_points.hpp"
#include "round_work.hpp"
#include "rounds.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// A kill keeps each write, so it shows every state that the files pass through. May be null.
const fault_form* ending_form(const search_space& space) {
    const auto kill = std::ranges::find_if(space.forms, [](const fault_form& it) {
        return it.kind == fault_kind::kill && it.has_step;
    });
    return kill != space.forms.end() ? &*kill : space.hardest_form();
}

/// Meant to outlast a recovery and an election.
duration rest_in(const search_space& space) {
    const duration rest = space.period * (1 << odds::scale_doublings);
    if (space.times_work()) return rest;
    return std::clamp<duration>((space.work_end - space.work_begin) / 4, space.period, rest);
}

bool take_out(const search_space& space, trial_draft& draft, const fault_form* form,
              std::span<const node_id> nodes, time_window window) {
    if (form == nullptr || nodes.empty()) return false;
    const moment place{.time = window.begin, .node = nodes.front()};
    return draft.add({*space.fault_at(*form, place, window.end - window.begin),
                      form->kind,
                      place.node,
                      {nodes.begin() + 1, nodes.end()}});
}

/// Writes one transition into a draft without steps. Use it once, within rc::gen::exec.
class transition_writer {
   public:
    /// Nothing if the plan does not allow it.
    using turn = std::optional<transition_sweep::turn>;

    transition_writer(const search_space& space, trial_draft draft)
        : space_(space), draft_(std::move(draft)) {
        if (const auto& servers = space.offer.servers; !servers.empty())
            std::erase_if(nodes_, [&](node_id it) { return std::ranges::count(servers, it) == 0; });
        gen::shuffle(nodes_);
        add_work();
    }

    /// The first run also has the backlog of the set-up, and no older files to replace.
    turn admin(const command& request) {
        draft_.work.steps.emplace(now_, request);
        draft_.work.steps.emplace(now_, await_step{});
        now_ += space_.period;
        add_work();
        draft_.work.steps.emplace(now_, request);
        return finish({now_});
    }

    /// The last of them is the transition.
    turn change(std::span<const command> changes) {
        for (const command& each : changes) {
            await_end();
            now_ += rest_;
            if (!draft_.add_change(now_, each)) return std::nullopt;
            now_ += 1ms;
        }
        return finish({now_ - 1ms, space_.offer.changed_node(changes.back()).value()});
    }

    turn comeback() {
        const std::span<const node_id> nodes = nodes_;
        if (nodes.empty()) return std::nullopt;
        const std::size_t minority = std::min(space_.minority(), (nodes.size() - 1) / 2);
        const fault_form* const form = ending_form(space_);
        if (!take_out(space_, draft_, form, nodes.first(1), {now_, now_ + rest_ + rest_ / 4}) ||
            !draft_.faults().back().length)
            return std::nullopt;
        // The file may have chosen another length.
        const duration end = draft_.end_of_faults();
        now_ = std::max(end - rest_ / 4, (now_ + end) / 2);
        add_work();
        now_ = end;
        (void)take_out(space_, draft_, form, nodes.subspan(1, minority), {now_, now_ + rest_});
        const auto others = nodes.last(minority);
        return finish({now_, nodes.front(), {others.begin(), others.end()}});
    }

    turn full_stop() {
        for (const fault_form* const form : {space_.hardest_form(), ending_form(space_)}) {
            if (take_out(space_, draft_, form, nodes_, {now_, now_ + 1ms}))
                return finish({now_ + 1ms});
        }
        return std::nullopt;
    }

   private:
    /// The first call of a client may only find that its connection is broken.
    void add_work() {
        for (int left = 2; left > 0; --left) {
            work_.add_burst(now_);
            now_ += rest_ / 8;
        }
    }

    void await_end() {
        draft_.work.steps.emplace(now_, await_step{});
        if (space_.offer.ready_step) draft_.work.steps.emplace(now_, *space_.offer.ready_step);
    }

    transition_sweep::turn finish(staged_transition staged) {
        // The sites during a step share its time, so a plain wait gives most of them their own.
        now_ = std::max(now_ + rest_, draft_.end_of_faults()) + 1ms;
        await_end();
        draft_.work.length = now_ + space_.period;
        work_.finish();
        return {std::move(draft_), std::move(staged)};
    }

    const search_space& space_;
    trial_draft draft_;
    round_work work_{space_, draft_, 0s};
    std::vector<node_id> nodes_ = space_.victims;
    duration rest_ = rest_in(space_);
    duration now_ = space_.work_begin;
};

bool is_delay(const fault_form& form) {
    return form.kind == fault_kind::disk && !form.interrupts();
}

/// 0 for the forms that are left to the other parts.
std::uint64_t weight_of(const search_space& space, const fault_form& form, const moment& place) {
    if (&form == ending_form(space)) return odds::disk_weight;
    if (form.kind != fault_kind::disk) return 0;
    // Only a failed sync leaves the cache and the disk different.
    return form.interrupts() && place.site.parts().verb() == "sync" ? odds::disk_weight : 1;
}

}  // namespace

std::vector<const moment*> places_in(const staged_transition& staged,
                                     std::span<const moment> trial) {
    // Numbered files are of one class, even if one is a table and the next its index.
    constexpr std::size_t files_max = 3;
    std::set<std::uint64_t> usual;
    std::set<std::string_view> changed{"."};  // the sync of any directory has that name
    std::map<std::uint64_t, std::set<std::string_view>> taken;
    std::vector<const moment*> places;
    for (const moment& each : trial) {
        if (each.time <= 0s || !is_at_disk(each) ||
            (staged.node != node_id{} && each.node != staged.node))
            continue;
        const std::string_view file = each.site.parts().object();
        if (each.kind == moment_kind::write) changed.insert(file);
        if (each.time < staged.begin) usual.insert(each.series);
        if (each.time < staged.begin || !changed.contains(file)) continue;
        // A usual write means something else after a new one, such as that of a received snapshot.
        if (!usual.contains(each.series) && !taken.contains(each.series))
            std::erase_if(taken, [&](const auto& it) { return usual.contains(it.first); });
        if (auto& files = taken[each.series]; files.size() < files_max && files.insert(file).second)
            places.push_back(&each);
    }
    return places;
}

std::uint64_t work_before_transitions(std::uint64_t first_work) {
    constexpr std::uint64_t small = odds::small_trial_work;
    return odds::early_work * small / std::clamp(first_work, small, 4 * small);
}

bool transition_sweep::has_turn(std::uint64_t work) const {
    return (has_files_ && work >= next_pass_) || !unstaged_.empty() || !targets_.empty();
}

void transition_sweep::report(explore_outcome& outcome) const {
    if (!has_files_) return;
    if (passes_ == 0 || (passes_ == 1 && !unstaged_.empty())) {
        outcome.left_out.emplace_back("sweeps of transitions");
    } else if (passes_ == 1 && !targets_.empty()) {
        outcome.left_out.push_back(std::to_string(targets_.size()) +
                                   " of the faults in transitions");
    }
}

void transition_sweep::stage_all(const application_reference& world) {
    trial_odds own = **odds_in(space_);
    own.is_paced = false;
    own.scale = rest_in(space_) / 2;
    own.rounds_per_admin = 0;
    own.calls.only_updates = own.calls.has_few_clients = true;
    if (++passes_ == 1) {
        own.round_calls = odds::read_back_calls;
        own.calls.size_max = 0;
    }
    trial_draft blank(space_, space_.user_lines.background());
    if (space_.times_work()) blank = trial_draft(space_);
    blank.world = world;
    blank.clients = clients_;
    blank.odds = odds_ = std::make_shared<const trial_odds>(std::move(own));
    const auto writer = [&] { return transition_writer(space_, blank); };
    const auto add = [this](std::optional<turn> next) {
        if (next) unstaged_.push_back(std::move(*next));
    };
    if (space_.nodes.size() > 1) add(writer().comeback());
    add(writer().full_stop());
    aim_at_failovers();
    // The offer only draws its steps, so it is asked until each is very likely to have come.
    const cluster_offer& offer = space_.offer;
    random_source random(*gen::seed());
    std::set<std::string> commands;
    std::set<std::string> changes;
    for (std::size_t left = 64 * offer.operations.size(); left > 0; --left) {
        if (offer.draw_admin) {
            const command request = offer.draw_admin(gen::pick(offer.servers), random);
            if (commands.insert(request.arguments.front()).second) add(writer().admin(request));
        }
        if (!offer.draw_changes) continue;
        const std::vector<command> steps = offer.draw_changes(random);
        for (std::size_t count = 1; count <= std::min<std::size_t>(steps.size(), 2); ++count) {
            if (changes.insert(steps[count - 1].name).second)
                add(writer().change(std::span(steps).first(count)));
        }
    }
}

/// A leader whose disk hangs is replaced, while its other threads go on as the leader.
void transition_sweep::aim_at_failovers() {
    if (space_.nodes.size() == 1) return;
    std::map<std::pair<node_id, std::uint64_t>, const moment*> last_syncs;
    for (const moment& each : first_->measured.moments) {
        if (each.kind == moment_kind::sync && each.time >= space_.work_begin &&
            each.site.parts().verb() == "sync" && space_.allows_fault_at(each))
            last_syncs[{each.node, each.series}] = &each;
    }
    for (const auto& [key, place] : last_syncs) {
        for (const fault_form& form : space_.forms) {
            if (is_delay(form) && form.suits(*place))
                targets_.push_back(
                    {first_, {}, place, &form, odds::disk_weight * odds::disk_weight});
        }
    }
}

std::optional<transition_sweep::turn> transition_sweep::take_turn(
    std::uint64_t work, const application_reference& world) {
    if (unstaged_.empty() && targets_.empty()) stage_all(world);
    next_pass_ = 2 * work;
    if (!unstaged_.empty()) {
        turn next = std::move(unstaged_.back());
        unstaged_.pop_back();
        return next;
    }
    while (!targets_.empty()) {
        std::vector<std::uint64_t> weights;
        std::ranges::transform(targets_, std::back_inserter(weights), &target::weight);
        std::swap(targets_[*gen::weighted_index(std::move(weights))], targets_.back());
        std::optional<trial_draft> draft = trial_at(targets_.back());
        targets_.pop_back();
        if (draft) return turn{std::move(*draft)};
    }
    return std::nullopt;
}

void transition_sweep::learn(const shared_origin& origin,
                             const std::optional<staged_transition>& staged) {
    has_files_ = has_files_ || std::ranges::count(origin->measured.moments, moment_kind::write,
                                                  &moment::kind) != 0;
    if (!first_) first_ = origin;
    if (!staged) return;
    std::set<std::string_view> synced;
    for (const moment& each : origin->measured.moments) {
        if (each.kind == moment_kind::sync) synced.insert(each.site.parts().object());
    }
    for (const moment* const each : places_in(*staged, origin->measured.moments)) {
        if (!space_.allows_fault_at(*each)) continue;
        // The others are mostly locks, logs and statistics.
        const std::uint64_t factor =
            synced.contains(each->site.parts().object()) ? odds::disk_weight : 1;
        for (const fault_form& form : space_.forms) {
            if (const std::uint64_t weight = weight_of(space_, form, *each);
                weight != 0 && form.suits(*each))
                targets_.push_back({origin, *staged, each, &form, weight * factor});
        }
    }
}

std::optional<trial_draft> transition_sweep::trial_at(const target& aim) const {
    const moment& place = *aim.place;
    const duration next = place.time + 1ms;
    trial_draft draft = aim.origin->draft;
    if (!draft.odds) draft.odds = odds_;
    draft.cut_after(place.time);
    for (drafted_fault& each : draft.take_faults()) {
        if (!space_.has_sizes(each.kind)) each.length = std::min(each.end(), next) - each.time;
        (void)draft.add(std::move(each));
    }
    // A delay should outlast an election, and the timeouts that begin with it.
    const bool is_added =
        is_delay(*aim.form) && (passes_ == 1 || *gen::coin())
            ? draft.add({*space_.fault_at(*aim.form, place, odds::periods_min * rest_in(space_)),
                         fault_kind::disk, place.node})
            : add_fault_at(space_, draft, *aim.form, place, *aim.origin);
    if (!is_added) return std::nullopt;
    duration end = place.time + draft.faults().back().length.value_or(0s);
    if (aim.form->ends_suddenly() &&
        take_out(space_, draft, aim.form, aim.staged.next_out, {next, end + rest_in(space_)}))
        end += rest_in(space_);
    if (aim.form->kind == fault_kind::disk && aim.form->interrupts()) {
        draft.needs_restart = space_.app.find_command(examine_command) != nullptr;
        const std::size_t steps = draft.work.steps.size();
        repeat_admin(space_, draft, {aim.staged.begin, place.time + 1s});
        // Further updates would write the lost pages again.
        if (draft.work.steps.size() != steps) return draft;
    }
    add_rounds(space_, draft, {.begin = place.time, .end = end, .victim = place.node});
    return draft;
}

}  // namespace partita::detail
