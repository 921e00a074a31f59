#include "examination.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include <engine/editing/timed_steps.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/placement.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/cluster_offer.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/supervision.hpp>

#include "allowed.hpp"
#include "search/odds.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// Each turn runs all machines, so their number must not grow with the cluster.
constexpr std::size_t examined_turns_max = 5;

bool is_command_named(const step& line, std::string_view name) {
    const auto* const request = std::get_if<command>(&line);
    return request != nullptr && request->name == name;
}

/// What the examination needs to know of the faults that precede it.
struct earlier_faults {
    earlier_faults(const application& app, const fault_plan& plan, const schedule& input)
        : left(plan) {
        for (std::size_t index = 0; index < input.deviations.size(); ++index) {
            const deviation& line = input.deviations[index];
            const site_action action = parse_action(line).value();
            use(action.kind);
            const fault_row& row = row_of(action.kind);
            if (!row.makes_faulty && !is_disk_error(line)) continue;
            victim = node_id(line.site.parts().node());
            heavy_deviations.push_back(index);
            has_endless = has_endless || (row.may_be_permanent && !has_window(line) &&
                                          line.action != "restart" && action.arguments.time == 0s);
        }
        std::vector<fault_step> endings;
        for (std::size_t index = 0; index < input.steps.size(); ++index) {
            const auto* const words = std::get_if<fault_step>(&input.steps[index]);
            if (words == nullptr) continue;
            if (std::erase(endings, *words) != 0) last_ending = index;
            const read_fault fault = parse_fault(app, *words).value();
            if (fault.ends || fault.nodes().empty()) continue;
            use(fault.kind);
            has_steps = true;
            last_ending.reset();
            victim = (fault.faulty().empty() ? fault.nodes() : fault.faulty()).front();
            if (fault.form->ended_by != fault.form->name) endings.push_back(fault.ending().words);
        }
        has_endless = has_endless || !endings.empty();
    }

    void use(fault_kind kind) {
        if (left.allows(kind) && left.most_of(kind) != fault_plan::unbounded)
            (void)left.allow(kind, left.most_of(kind) - 1);
    }

    fault_plan left;   ///< with the numbers of faults that are still allowed
    node_id victim{};  ///< of the last fault, as far as the schedule shows that
    std::vector<std::size_t> heavy_deviations;  ///< those that make a node faulty
    std::optional<std::size_t> last_ending;     ///< a step after which no fault step begins
    bool has_steps = false;
    bool has_endless = false;
};

class examination_writer {
   public:
    examination_writer(const search_setting& search, const schedule& input)
        : app_(search.app),
          plan_(search.plan),
          offer_(app_.cluster_offer ? *app_.cluster_offer : cluster_offer{}),
          nodes_(nodes_of(settings_of(app_, input.application).value())),
          servers_(nodes_),
          faults_(app_, plan_, input),
          keeps_faults_(search.options.base || plan_.sizes != fault_plan{}.sizes),
          result_{input} {
        std::erase_if(servers_, [this](node_id it) {
            return std::ranges::count(app_.faulty_clients, it) != 0;
        });
        const std::size_t spared =
            std::erase_if(servers_, [this](node_id it) { return !plan_.covers(it); });
        may_stop_all_ =
            (plan_.allows_full_stop && spared == 0) || plan_.tolerance >= servers_.size();
        gen::shuffle(servers_);
        std::stable_partition(servers_.begin(), servers_.end(),
                              [this](node_id it) { return it == faults_.victim; });
        has_changes_ =
            offer_.changed_node && std::ranges::any_of(input.steps, [this](const step& it) {
                const auto* const request = std::get_if<command>(&it);
                return request != nullptr && offer_.changed_node(*request);
            });
    }

    [[nodiscard]] std::optional<examined_schedule> write(examination_order order,
                                                         bool is_brief) && {
        const bool awaits_outage =
            std::ranges::count(app_.properties, availability_property, &property::name) != 0;
        // Written clients may wait for the end of the fault, and the recovery must see an outage.
        if (servers_.empty() || plan_.tolerance == 0 ||
            (faults_.has_endless && (awaits_outage || !has_workload())))
            return std::nullopt;
        const std::optional<fault_kind> restart = hardest_fault();
        if (restart && faults_.left.most_of(*restart) < servers_.size()) may_stop_all_ = false;
        // An operator starts a cluster only from servers that have all its data.
        const bool is_sudden = restart && order == examination_order::disks_first &&
                               may_stop_all_ && !has_changes_ && !offer_.has_cold_start;
        if (is_sudden && minority() != 0 && !awaits_outage && !keeps_faults_) prolong_last_fault();
        const std::size_t old_faults = fault_count(result_.schedule);
        add_command(operations_step_name, {"all"});
        add_command(examine_command);
        if (is_sudden) {
            stop_all(*restart);
        } else {
            add(resolve_all());
            if (has_changes_ && !has_workload()) add(await_step{});
            await_recovery();
        }
        const std::size_t old_size = steps().size();
        if (!is_brief || !restart) pass_leadership();
        if (restart && !is_sudden) {
            if (steps().size() != old_size && !is_command_named(steps().back(), reads_command))
                await_recovery();
            restart_servers(*restart);
        }
        if (fault_count(result_.schedule) <= old_faults + 1) return std::nullopt;
        // The recovery waits and reads in any case.
        while (!std::holds_alternative<fault_step>(steps().back())) steps().pop_back();
        return std::move(result_);
    }

   private:
    [[nodiscard]] std::vector<step>& steps() { return result_.schedule.steps; }
    void add(step line) { steps().push_back(std::move(line)); }
    void add_command(const char* name, std::vector<std::string> words = {}) {
        add(command{.node = {}, .name = name, .arguments = std::move(words)});
    }

    [[nodiscard]] bool has_workload() const { return offer_.draw_calls != nullptr; }

    /// How many servers can be out while the others are a bare majority.
    [[nodiscard]] std::size_t minority() const {
        if (!offer_.is_replicated()) return 0;
        return std::min(
            {(offer_.servers.size() - 1) / 2, std::size_t{plan_.tolerance}, servers_.size() - 1});
    }

    [[nodiscard]] const std::vector<duration>& given_lengths(fault_kind kind) const {
        return plan_.sizes.at(static_cast<std::size_t>(kind));
    }

    /// Of those after which a server starts again.
    [[nodiscard]] std::optional<fault_kind> hardest_fault() const {
        for (const fault_kind kind : {fault_kind::crash, fault_kind::kill, fault_kind::stop}) {
            if (offer_.is_durable && faults_.left.allows(kind) &&
                given_lengths(kind) != std::vector{duration{0}})
                return kind;
        }
        return std::nullopt;
    }

    /// An election takes as long as it takes, so a kind with given lengths does not do.
    [[nodiscard]] std::optional<fault_kind> fault_for_failovers(std::size_t count) const {
        for (const fault_kind kind :
             {fault_kind::partition, fault_kind::pause, fault_kind::freeze}) {
            if (faults_.left.most_of(kind) >= count && given_lengths(kind).empty()) return kind;
        }
        return std::nullopt;
    }

    /// The other servers would repair its victim. No later fault may begin, or the two together
    /// could exceed the tolerance.
    void prolong_last_fault() {
        if (faults_.heavy_deviations.empty() && faults_.last_ending) {
            steps().erase(iterator_at(steps(), *faults_.last_ending));
            result_.prolongs_fault = true;
        } else if (faults_.heavy_deviations.size() == 1 && !faults_.has_steps) {
            deviation& line = result_.schedule.deviations[faults_.heavy_deviations.front()];
            if (has_window(line)) return;
            const auto length = std::ranges::find(line.arguments, "for");
            result_.prolongs_fault =
                length != line.arguments.end() &&
                row_of(parse_action(line).value().kind).impact == node_impact::ends;
            if (result_.prolongs_fault) line.arguments.erase(length, line.arguments.end());
        }
    }

    /// Requires: no fault lasts.
    void await_recovery() {
        if (has_workload()) {
            add_command(reads_command);
        } else if (app_.find_command(ready_step_name) != nullptr) {
            add_command(ready_step_name);
        }
    }

    void end_programs(fault_kind kind, std::span<const node_id> nodes) {
        constexpr duration stop_time = 11s;  // until SIGKILL
        for (const node_id each : nodes) add(node_step(kind, each));
        if (given_lengths(kind).empty()) {
            if (kind == fault_kind::stop) add(wait_step{stop_time});
        } else if (const duration length = plan_.size_of(kind);
                   length > 0s && length != until_quiet) {
            add(wait_step{length});
        }
    }

    /// The victim and just enough others return first, and must agree on the data.
    void stop_all(fault_kind kind) {
        constexpr duration election_time = 10s;
        // A partition would outlast the restart.
        if ((faults_.has_endless || result_.prolongs_fault) && minority() != 0) add(resolve_all());
        end_programs(kind, servers_);
        if (minority() != 0 && !offer_.has_cold_start && !has_changes_ &&
            given_lengths(kind).empty()) {
            for (const node_id each : std::span(servers_).first(servers_.size() - minority()))
                add(restart(each.name()));
            if (offer_.can_be_read) {
                add_command(reads_command);
            } else {
                add(wait_step{election_time});
            }
        }
        add(resolve_all());
        await_recovery();
    }

    void restart_servers(fault_kind kind) {
        // Nothing shows when a server without a `ready` line has copied the data of the others.
        constexpr duration copy_time = 10s;
        if (may_stop_all_) return stop_all(kind);
        const std::size_t size =
            offer_.is_replicated() ? std::max<std::size_t>(minority(), 1) : plan_.tolerance;
        auto rest = std::span(servers_).first(
            std::min<std::size_t>(servers_.size(), faults_.left.most_of(kind)));
        for (std::size_t turn = 0; turn < examined_turns_max && !rest.empty(); ++turn) {
            const auto group = rest.first(std::min(rest.size(), size));
            rest = rest.subspan(group.size());
            if (!offer_.ready_step) add(wait_step{copy_time});
            end_programs(kind, group);
            if (minority() != 0 && offer_.can_be_read && given_lengths(kind).empty())
                add_command(reads_command);
            add(resolve_all());
            await_recovery();
        }
    }

    void take_out(fault_kind kind, const std::vector<node_id>& order) {
        if (kind == fault_kind::partition) return add(split_after(minority(), order));
        for (const node_id each : std::span(order).first(minority())) add(node_step(kind, each));
    }

    /// One minority after another is out, and misses an update. When it returns and the next goes,
    /// only one server of the majority has that update, so a protocol such as Raft must elect it.
    void pass_leadership() {
        constexpr duration update_time = 500ms;
        const std::size_t turns = std::min(servers_.size(), examined_turns_max) + 1;
        const auto kind = fault_for_failovers(2 * turns * minority());
        if (minority() == 0 || !offer_.can_be_read || !kind) return;
        // Under `at most`, a server counts as faulty until it is ready again.
        const bool can_swap = plan_.allows_full_stop || plan_.tolerance >= 2 * minority();
        std::vector<node_id> order = servers_;
        for (const node_id each : nodes_) {
            if (std::ranges::count(order, each) == 0) order.push_back(each);
        }
        for (std::size_t turn = 0; turn < turns; ++turn) {
            std::rotate(order.begin(), iterator_at(order, minority()),
                        iterator_at(order, servers_.size()));
            const bool swaps = can_swap && turn + 1 < turns;
            take_out(*kind, order);
            add_command(reads_command);
            // Only the promise of durability can then judge the new leader, when all are back.
            if (offer_.allows_stale_reads || !swaps) {
                add(resolve_all());
                add_command(reads_command);
                if (!swaps) continue;
                take_out(*kind, order);
            }
            for (step& each : offer_.draw_updates(
                     steps(), {iterator_at(order, minority()), order.end()}, random_))
                add(std::move(each));
            add(wait_step{update_time});
            add(resolve_all());
        }
    }

    const application& app_;
    const fault_plan& plan_;
    cluster_offer offer_;
    std::vector<node_id> nodes_;
    std::vector<node_id> servers_;  // that may have faults; the victim first
    earlier_faults faults_;
    bool keeps_faults_;  // the user may have given them or their lengths
    bool may_stop_all_ = false;
    bool has_changes_ = false;  // by an operator
    examined_schedule result_;
    random_source random_{*gen::seed()};  // for the functions of the application
};

/// A later write would repair a replica that differs. A deviation may be aimed at a key's request.
schedule with_evidence(const search_setting& search, schedule input) {
    const cluster_offer* const offer = search.app.cluster_offer.get();
    if (offer != nullptr && offer->is_replicated() && offer->without_overwrites &&
        !search.options.base && input.deviations.empty() && fault_count(input) != 0)
        input.steps = offer->without_overwrites(std::move(input.steps));
    return input;
}

}  // namespace

std::optional<examined_schedule> with_examination(const search_setting& search,
                                                  const schedule& input, examination_order order,
                                                  random_source& random, bool is_brief) {
    const application& app = search.app;
    if (!app.runs_programs || app.find_command(examine_command) == nullptr) return std::nullopt;
    const auto ends_faults = [&](const step& it) {
        return is_command_named(it, examine_command) ||
               has_effect(app, it, command_effect::epilogue);
    };
    // A trial of written clients without a fault serves to learn what they do.
    const bool is_reference = app.find_command(reads_command) == nullptr && fault_count(input) == 0;
    const std::string first_start(first_start_parameter);
    const bool is_in_first_start = input.application.parameters.contains(first_start) &&
                                   !search.reference.parameters.contains(first_start);
    if (is_reference || is_in_first_start || std::ranges::any_of(input.steps, ends_faults))
        return std::nullopt;
    return gen::sample(random.next(),
                       [&] { return examination_writer(search, input).write(order, is_brief); });
}

examiner::examiner(const search_setting& search)
    : search_(search),
      random_(mix_bits(search.options.seed ^ name_hash("examinations"))),
      is_given_due_(fault_count(search.undisturbed) != 0 && search.options.examined_percent != 0) {}

std::optional<drawn_trial> examiner::take_given() {
    if (!std::exchange(is_given_due_, false)) return std::nullopt;
    auto examined =
        with_examination(search_, search_.undisturbed, examination_order::disks_first, random_);
    if (!examined) return std::nullopt;
    return drawn_trial{.schedule = std::move(examined->schedule), .is_given = true};
}

void examiner::consider(drawn_trial& trial) {
    // A restart also cures a server that is stuck, so some trials must end without one.
    constexpr std::uint64_t trials_percent_max = 50;
    constexpr std::uint64_t work_percent_max = 50;  // of all other work
    constexpr std::uint64_t whole = 100;
    if (!search_.app.runs_programs || !trial.is_examinable) return;
    std::uint64_t percent = trials_percent_max;
    if (examined_.trials != 0)
        percent = std::min(percent, 1 + work_percent_max * (all_.work / all_.trials) /
                                            (examined_.work / examined_.trials));
    if (!search_.options.is_floor) percent = odds::examined_percent;
    const auto [is_brief, order] = gen::sample(random_.next(), [&] {
        const bool is_whole =
            *gen::below(whole) < search_.options.examined_percent.value_or(percent);
        return std::pair(!is_whole, *gen::coin() ? examination_order::disks_first
                                                 : examination_order::memory_first);
    });
    if (is_brief && (!trial.needs_restart || search_.options.examined_percent == 0)) return;
    const schedule input =
        trial.keeps_calls ? trial.schedule : with_evidence(search_, trial.schedule);
    if (auto examined = with_examination(search_, input, order, random_, is_brief)) {
        trial.is_altered = examined->prolongs_fault || input.steps != trial.schedule.steps;
        trial.schedule = std::move(examined->schedule);
    }
}

void examiner::learn(const trial_report& report) {
    const trial_tally& tally = report.tally;
    ++all_.trials;
    all_.work += report.work - std::min(report.work, tally.setup_work + tally.examination_work);
    if (tally.examination_work == 0) return;
    ++examined_.trials;
    examined_.work += tally.examination_work;
    answerers_.insert(tally.examined.begin(), tally.examined.end());
}

void examiner::report(explore_outcome& outcome) const {
    outcome.examined = examined_.trials;
    if (examined_.trials == 0 && search_.app.runs_programs &&
        search_.app.find_command(examine_command) != nullptr)
        outcome.left_out.emplace_back("an examination, which restarts the servers at the end");
    const cluster_offer* const offer = search_.app.cluster_offer.get();
    if (offer == nullptr || !offer->is_replicated() || !offer->can_be_read) return;
    if (answerers_.empty())
        return outcome.add_shortfall("an examination that reads from each server");
    std::vector<std::string> silent;
    for (const node_id each : offer->servers) {
        if (!answerers_.contains(each.name()))
            silent.push_back(host_name(search_.app.host_names, each));
    }
    if (!silent.empty())
        outcome.add_shortfall("reads from " + joined(silent) +
                              ", which never led or answered in an examination");
}

}  // namespace partita::detail
