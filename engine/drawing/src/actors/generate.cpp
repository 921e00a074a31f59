#include "generate.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <set>

#include <partita/faults/kind.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/programs.hpp>

namespace partita::detail {

using namespace std::chrono_literals;

namespace {

/// The default limit on overlapping commands.
constexpr std::size_t clients_default = 3;

/// Returns 0 if unspecified. Background commands in the default workload imply that overlap is
/// safe.
std::size_t clients_max_of(const application& application) {
    const bool overlaps = std::ranges::any_of(application.workload, [](const step& each) {
        const auto* const request = std::get_if<command>(&each);
        return request != nullptr && request->background;
    });
    return application.clients_most != 0 || !overlaps ? application.clients_most : clients_default;
}

fault_plan applicable_part_of(fault_plan plan, const application& application) {
    for (const fault_kind kind : all_fault_kinds()) {
        if (!check_fault_kind(application, kind) || row_of(kind).in_programs.within_machine)
            (void)plan.allow(kind, 0);
    }
    (void)plan.allow(fault_kind::stall, 0);  // see stall_generator
    return plan;
}

/// Whether a node has restarted after a crash at an event, and there is room for more faults.
bool has_crash_at_event(const schedule& input, const trial_report& report) {
    constexpr std::size_t faults_max = 2;
    return report.tally.effects[trial_tally::restarted] != 0 && report.verdict == verdict::holds &&
           fault_count(input) <= faults_max && std::ranges::any_of(input.deviations, is_crash) &&
           std::count(report.met.begin(), report.met.end(), false) == 0;
}

void append(std::vector<step>& steps, std::vector<step> more) {
    std::ranges::move(more, std::back_inserter(steps));
}

}  // namespace

bool names_object(const command& request) {
    return !request.arguments.empty() && !parse_number(request.arguments.front()) &&
           !parse_duration(request.arguments.front());
}

bool is_crash(const deviation& line) {
    return line.action == "crash" || line.action == "restart" || line.action == "kill";
}

fault_step ending_of(const application& application, const fault_step& start) {
    const auto fault = parse_fault(application, start);
    return fault ? fault->ending().words : end(start);
}

void schedule_generator::insert_fault(std::vector<step>& steps, const fault_step& fault,
                                      std::size_t from, std::size_t to) const {
    steps.insert(iterator_at(steps, to), step{ending_of(application_, fault)});
    steps.insert(iterator_at(steps, from), step{fault});
}

// ---- the generator -----------------------------------------------------------------------------

schedule_generator::schedule_generator(const application& application,
                                       const application_reference& reference,
                                       const fault_plan& plan, const options& config)
    : application_(application),
      reference_(reference),
      plan_(applicable_part_of(plan, application)),
      base_(config.base),
      nodes_(nodes_of(*settings_of(application, reference))),
      commands_max_(config.commands_max == 0 ? application.commands_most : config.commands_max),
      clients_max_(config.base != nullptr ? SIZE_MAX : clients_max_of(application)),
      random_(config.seed) {
    for (const command_definition& each : application.commands) {
        if (each.arguments && !application.script) commands_.push_back(&each);
    }
    if (plan.allows(fault_kind::custom)) custom_ = sample_custom_faults(application);
    actions_ = actions_of({plan_, application.rewrites, nodes_, custom_});
    // program_generator places the kills that cut a write. Here they would crowd out other kills.
    std::erase_if(actions_, [](const site_action& it) {
        return it.kind == fault_kind::kill && it.form->place == site_place::writing;
    });
    // The event that a message waits for is drawn later, with its site.
    for (const fault_kind kind : {fault_kind::order, fault_kind::reordering}) {
        if (!plan.reverses(kind)) continue;
        for (const site_form& each : row_of(kind).sites) {
            if (each.place == site_place::arriving) actions_.push_back({kind, &each, {}});
        }
    }
}

bool schedule_generator::has_timeouts() const {
    constexpr std::int64_t timeout_ms_min = 100;
    return undisturbed_latency_ms_ >= timeout_ms_min;
}

void schedule_generator::begin_draw() {
    ++draws_;
    // Partitions are effective against protocols with elections.
    const bool partitions_only =
        plan_.allows(fault_kind::partition) && happens(actor_odds.every_draw.partitions_only);
    kinds_ = partitions_only
                 ? kind_list{fault_kind::partition}
                 : draw_kinds(has_timeouts() && happens(actor_odds.every_draw.lasting_kinds_only));
    focus_.clear();
    time_scale_ms_ = 0;
    injects_late_ = happens(actor_odds.every_draw.late_faults);
    in_use_ = commands_;
    // Among many commands, halves would rarely be just the two that matter.
    constexpr std::size_t commands_few = 4;
    if (commands_.size() > commands_few && happens(actor_odds.every_draw.two_commands)) {
        in_use_ = {pick(commands_, random_), pick(commands_, random_)};
    } else if (happens(actor_odds.every_draw.some_commands)) {
        std::erase_if(in_use_, [this](const auto*) {
            return happens(actor_odds.every_draw.command_left_out);
        });
    }
    if (in_use_.empty()) in_use_ = commands_;
    clients_ = draw_clients();
    tests_overlap_ =
        clients_max_ == 0 && clients_ > 1 && overlaps_held_ < overlaps_tested && has_commands();
}

schedule schedule_generator::within_plan(schedule draft) const {
    draft = restrict_to_plan(application_, plan_, {commands_max_, clients_}, std::move(draft));
    const bool has_command = std::ranges::any_of(
        draft.steps, [](const step& each) { return std::holds_alternative<command>(each); });
    // A schedule needs commands, and the default workload is always valid.
    if (!has_command && !application_.script)
        append(draft.steps, undisturbed(application_, reference_.parameters).steps);
    return draft;
}

bool schedule_generator::allows_faults_of(const schedule& draft) const {
    schedule added{{}, {}, draft.deviations};
    std::size_t matched = 0;  // steps of the base
    for (const step& each : draft.steps) {
        if (base_ != nullptr && matched < base_->steps.size() && each == base_->steps[matched]) {
            ++matched;
        } else if (std::holds_alternative<fault_step>(each)) {
            added.steps.push_back(each);
        }
    }
    if (base_ != nullptr) {
        for (const deviation& each : base_->deviations) std::erase(added.deviations, each);
    }
    const std::size_t count = fault_count(added);
    return fault_count(restrict_to_plan(application_, plan_, {}, std::move(added))) == count;
}

schedule schedule_generator::with_final_command(schedule draft) {
    if (!draws_workloads() || !has_commands()) return draft;
    draft.steps.emplace_back(*draw_command());
    return within_plan(std::move(draft));
}

bool schedule_generator::has_base_faults() const {
    return base_ != nullptr && std::ranges::any_of(plan_.most, [](auto it) { return it != 0; });
}

schedule_generator::kind_list schedule_generator::allowed_of(kind_list kinds) const {
    std::erase_if(kinds, [this](fault_kind kind) { return !plan_.allows(kind); });
    return kinds;
}

/// Partitions count twice.
schedule_generator::kind_list schedule_generator::rotating_kinds() const {
    return allowed_of(
        {fault_kind::partition, fault_kind::partition, fault_kind::crash, fault_kind::kill});
}

bool schedule_generator::can_rotate() const {
    return nodes_.size() > 1 && has_commands() &&
           (plan_.allows(fault_kind::partition) || plan_.allows(fault_kind::crash) ||
            plan_.allows(fault_kind::kill));
}

bool schedule_generator::can_cut() const {
    return has_commands() && nodes_.size() > 1 && plan_.allows(fault_kind::partition);
}

bool schedule_generator::can_split() const { return system_.budgets.draws_splits && can_cut(); }

std::size_t schedule_generator::draw_clients() {
    if (clients_max_ != 0) return clients_max_;
    return overlap_violation_ || !happens(actor_odds.every_draw.undeclared_overlap)
               ? 1
               : clients_default;
}

void schedule_generator::tried_schedules::keep(tried_schedule entry, std::size_t limit) {
    if (all.size() < limit) return all.push_back(std::move(entry));
    all[next] = std::move(entry);
    next = (next + 1) % limit;
}

bool schedule_generator::learn_behaviours(const trial_report& report) {
    bool is_fresh = (report.occurred & ~marks_) != 0;
    marks_ |= report.occurred;
    for (const std::uint32_t each : report.tally.behaviours)
        is_fresh = behaviours_.insert(each).fresh || is_fresh;
    return is_fresh;
}

void schedule_generator::learn(const schedule& input, const trial_report& report, bool is_fresh) {
    latest_latency_ms_ = std::max<std::int64_t>(report.tally.slowest / 1ms, 2);
    if (recent_.all.empty()) undisturbed_latency_ms_ = latest_latency_ms_;
    if (base_ != nullptr) {
        if (recent_.all.empty()) recent_.keep({input, report.sites}, 1);
        if (is_fresh) novel_.keep({input, report.sites}, 512);
        return;
    }
    const duration wait_time = longest_wait(input);
    if (wait_time >= long_wait) {
        if (fault_count(input) == 0) learn_wait_cost(wait_time, report.tally.events);
        if (report.tally.events > long_wait_events_max) return;  // too expensive to vary
    }
    if (input.deviations.empty()) recent_.keep({input, report.sites}, 128);
    if (is_fresh) novel_.keep({input, report.sites}, 512);
    if (has_crash_at_event(input, report)) crashed_.keep({input, report.sites}, 64);
    if (fault_count(input) == 0) {
        learn_overlap(report);
        if (report.verdict == verdict::holds) fault_free_.keep({input, report.sites}, 64);
        if (report.tally.clients > 1 && input.steps.size() == report.tally.clients)
            concurrent_.keep({input, report.sites}, 32);
    }
}

/// Learns from a trial without faults whether commands may overlap.
void schedule_generator::learn_overlap(const trial_report& report) {
    if (clients_max_ != 0 || report.tally.clients < 2) return;
    if (report.verdict == verdict::holds) ++overlaps_held_;
    if (report.verdict == verdict::violated && !overlap_violation_)
        overlap_violation_ = report.violation;
}

/// Assumes that the number of events grows at most linearly with the wait.
void schedule_generator::learn_wait_cost(duration wait_time, std::uint32_t events) {
    constexpr std::uint32_t events_max = 2'000;
    constexpr std::uint32_t trials_min = 4;
    constexpr int factor = 10;
    if (events > events_max) {
        long_wait_max_ = std::min(long_wait_max_, wait_time / factor);
        long_wait_ = std::min(long_wait_, long_wait_max_);
    } else if (wait_time >= long_wait_ && ++long_wait_trials_ >= trials_min) {
        long_wait_ = std::min(long_wait_ * factor, long_wait_max_);
        long_wait_trials_ = 0;
    }
}

schedule_generator::kind_list schedule_generator::draw_kinds(bool lasting_only) {
    const bool some_only = happens(actor_odds.every_draw.some_kinds);
    kind_list subset;
    kind_list allowed;
    for (const fault_kind kind : all_fault_kinds()) {
        if (!plan_.allows(kind) || (lasting_only && kind == fault_kind::order)) continue;
        if (kind == fault_kind::local_order) continue;  // see draw_local_wait()
        allowed.push_back(kind);
        if (!some_only || happens(actor_odds.every_draw.kind_in_use)) subset.push_back(kind);
    }
    if (subset.empty() && !allowed.empty()) subset.push_back(pick(allowed, random_));
    return subset;
}

std::optional<command> schedule_generator::draw_command() {
    if (commands_.empty()) return std::nullopt;
    const command_definition& definition = *pick(in_use_, random_);
    command request;
    request.name = definition.name;
    request.arguments = draw_arguments(definition.arguments, random_);
    // Commands on the same object (a key, a lock) are more likely to conflict.
    constexpr int attempts = 4;
    for (int attempt = 0; attempt < attempts && !focus_.empty(); ++attempt) {
        if (request.arguments.empty() || request.arguments.front() == focus_) break;
        request.arguments = draw_arguments(definition.arguments, random_);
    }
    if (focus_.empty() && names_object(request) && happens(actor_odds.every_draw.focus_on_object))
        focus_ = request.arguments.front();
    if (definition.on_node) request.node = pick(nodes_, random_).name();
    request.background = clients_ > 1 && happens(actor_odds.every_draw.background_command);
    return request;
}

/// The command runs in the background if clients may overlap. Requires: there are commands.
command schedule_generator::draw_command_at(node_id target) {
    command request = *draw_command();
    if (!request.node.empty()) request.node = target.name();
    request.background = clients_ > 1;
    return request;
}

/// The time scale of the schedule in milliseconds: a measured command latency, with or without
/// faults, or a fixed scale from one message delay to more than any usual timeout.
std::int64_t schedule_generator::time_scale_ms() {
    // The longest is rare: it is expensive for applications that are never idle.
    constexpr std::array<std::int64_t, 9> scales{3, 3, 30, 30, 300, 300, 3'000, 3'000, 15'000};
    const std::array measured{undisturbed_latency_ms_, latest_latency_ms_};
    if (time_scale_ms_ == 0 || happens(actor_odds.every_draw.new_time_scale))
        time_scale_ms_ = happens(actor_odds.every_draw.fixed_time_scale) ? pick(scales, random_)
                                                                         : pick(measured, random_);
    return time_scale_ms_;
}

/// Randomized so that it does not align with timer periods.
step schedule_generator::draw_wait() {
    const std::int64_t scale = time_scale_ms();
    return draw_wait(scale / 2, scale * 3 / 2);
}

step schedule_generator::draw_wait(std::int64_t min_ms, std::int64_t max_ms) {
    return wait_step{std::chrono::milliseconds(random_.between(min_ms, max_ms))};
}

std::optional<fault_step> schedule_generator::draw_fault(const kind_list& kinds,
                                                         const std::string& target) {
    if (kinds.empty()) return std::nullopt;
    const std::vector<node_id>& targets = plan_.nodes.empty() ? nodes_ : plan_.nodes;
    const node_id node = target.empty() ? pick(targets, random_) : node_id(target);
    std::vector<fault_step> custom = custom_;
    for (fault_step& each : custom) {
        if (application_.find_custom_fault(each.name)->on_node)
            each.arguments.front() = node.name();
    }
    const auto bits = static_cast<std::uint32_t>(random_.next() >> 40);
    return row_of(pick(kinds, random_)).draw({node, bits, nodes_, plan_, custom});
}

/// Varies the seed and latency unless the user set them. This changes the application's random
/// numbers and the order of nearly simultaneous messages, as random priorities do for threads
/// (Burckhardt et al., ASPLOS 2010).
void schedule_generator::vary_world(std::map<std::string, std::string>& parameters) {
    constexpr std::uint64_t seeds = 1'000'000;
    const bool another_seed = happens(actor_odds.every_draw.another_seed);
    const bool jitter = happens(actor_odds.every_draw.jitter);
    if (another_seed) parameters.try_emplace("seed", std::to_string(1 + random_.below(seeds)));
    if (jitter) parameters.try_emplace("latency", std::string(jittering_latency));
}

schedule schedule_generator::draw_other_world(schedule draft) {
    vary_world(draft.application.parameters);
    return draft;
}

schedule schedule_generator::draw_empty() {
    schedule draft{reference_, {}, {}};
    vary_world(draft.application.parameters);
    return draft;
}

std::vector<node_id> schedule_generator::shuffled_nodes() {
    std::vector<node_id> nodes = nodes_;
    random_.shuffle(nodes);
    return nodes;
}

/// Draws a scene: a few related steps.
std::vector<step> schedule_generator::draw_scene(const kind_list& kinds) {
    std::vector<step> steps;
    const auto add_commands = [&](std::uint64_t count) {
        for (; count > 0; --count) {
            if (auto next = draw_command()) steps.emplace_back(std::move(*next));
            if (happens(actor_odds.scene.wait_after_command)) steps.push_back(draw_wait());
        }
    };
    die_roll roll(random_, actor_odds.scene.faces);
    if (roll.is_within(actor_odds.scene.command_faces)) {
        add_commands(1 + random_.below(3));
    } else if (roll.is_within(actor_odds.scene.wait_faces)) {
        steps.push_back(draw_wait());
    } else if (roll.is_within(actor_odds.scene.fault_faces)) {
        // Run commands during a fault, often on the faulty node, then query the nodes.
        add_commands(random_.below(3));
        std::string target;
        const command* const first = steps.empty() ? nullptr : std::get_if<command>(&steps.front());
        if (first != nullptr && happens(actor_odds.scene.fault_at_command)) target = first->node;
        if (const auto fault = draw_fault(kinds, target)) {
            if (happens(actor_odds.scene.wait_in_fault)) steps.insert(steps.begin(), draw_wait());
            steps.insert(steps.begin(), step{*fault});
            steps.emplace_back(ending_of(application_, *fault));
        }
        auto next = happens(actor_odds.scene.query_after_fault) ? draw_command() : std::nullopt;
        if (next) run_on_several_nodes(std::move(*next), steps);
    } else if (auto next = draw_command()) {
        run_on_several_nodes(std::move(*next), steps);
    }
    return steps;
}

/// Runs the command on up to five nodes, to expose differences between them.
void schedule_generator::run_on_several_nodes(command request, std::vector<step>& steps) {
    std::vector<node_id> order = shuffled_nodes();
    constexpr std::size_t limit = 5;
    order.resize(std::min(order.size(), limit));
    for (const node_id each : order) {
        if (!request.node.empty()) request.node = each.name();
        steps.emplace_back(request);
    }
}

/// Draws an act: commands on several nodes, a wait and usually a fault.
std::vector<step> schedule_generator::draw_act(const kind_list& kinds) {
    std::vector<step> act;
    std::vector<node_id> order = shuffled_nodes();
    if (happens(actor_odds.acts.first_wait)) act.push_back(draw_wait());
    for (const node_id each : order) {
        if (!happens(actor_odds.acts.idle_node)) act.emplace_back(draw_command_at(each));
    }
    act.push_back(draw_wait());
    const auto fault = happens(actor_odds.acts.fault) ? draw_fault(kinds) : std::nullopt;
    if (!fault) return act;
    // A fault usually spans the whole act. A crash or a kill needs no duration and follows the
    // commands.
    std::size_t from = 0;
    std::size_t to = act.size();
    const bool is_instant = fault->name == "crash" || fault->name == "kill";
    if (is_instant && happens(actor_odds.acts.instant_crash)) {
        from = to = act.size() - random_.below(2);
    } else if (injects_late_) {
        from = random_.below(act.size() + 1);
        to = from + random_.below(act.size() + 1 - from);
    }
    insert_fault(act, *fault, from, to);
    return act;
}

/// Draws a sequence of acts, each with its own fault. This finds bugs that need several successive
/// leaders.
schedule schedule_generator::draw_acts() {
    schedule draft = draw_empty();
    for (std::uint64_t left = 2 + random_.below(6); left > 0; --left) {
        append(draft.steps, draw_act(kinds_));
    }
    if (happens(actor_odds.acts.final_query)) run_on_several_nodes(*draw_command(), draft.steps);
    return draft;
}

/// Injects a fault into one node after another. A partition isolates the node during a command and
/// until the others fail over, so their states diverge and must be merged. A crash interrupts
/// commands, to expose lost state. A clock change before the partition exposes stale assumptions,
/// such as leases.
schedule schedule_generator::draw_rotation() {
    const fault_kind kind = pick(rotating_kinds(), random_);
    schedule draft = draw_empty();
    const auto add_wait = [&] {
        const std::int64_t scale = time_scale_ms();
        draft.steps.push_back(draw_wait(scale, 4 * scale));
    };
    add_wait();
    node_id victim;
    for (std::uint64_t left = 2 + random_.below(4); left > 0; --left) {
        const node_id previous = victim;
        while (victim == previous) victim = pick(nodes_, random_);
        if (kind == fault_kind::partition && plan_.allows(fault_kind::clock) &&
            happens(actor_odds.rotation.clock_change)) {
            const fault_step skew = *draw_fault({fault_kind::clock}, victim.name());
            const auto add_command = [&](node_id target) {
                draft.steps.emplace_back(draw_command_at(target));
                std::get<command>(draft.steps.back()).background = false;
            };
            add_command(victim);
            draft.steps.emplace_back(skew);
            draft.steps.emplace_back(isolation(victim, nodes_));
            add_command(pick(nodes_, random_));
            add_command(victim);
            draft.steps.emplace_back(end(isolation(victim, nodes_)));
            draft.steps.emplace_back(end(skew));
            continue;
        }
        if (kind == fault_kind::partition) {
            draft.steps.emplace_back(isolation(victim, nodes_));
            draft.steps.emplace_back(draw_command_at(victim));
            add_wait();
            draft.steps.emplace_back(end(isolation(victim, nodes_)));
        } else {
            draft.steps.emplace_back(draw_command_at(victim));
            draft.steps.emplace_back(draw_command_at(pick(nodes_, random_)));
            add_wait();
            draft.steps.emplace_back(fault_step{std::string(to_text(kind)), {victim.name()}});
            draft.steps.emplace_back(restart(victim.name()));
            run_on_several_nodes(*draw_command(), draft.steps);
        }
    }
    return draft;
}

/// Draws scenes and faults that span several of them. Often ends all faults and adds a last scene.
schedule schedule_generator::draw_story() {
    const kind_list& kinds = kinds_;
    schedule draft = draw_empty();
    // Prefer short schedules: they are fast and suffice for most bugs.
    const std::uint64_t length = 1 + random_.below(std::uint64_t{2} << random_.below(3));
    std::vector<fault_step> open;
    for (std::uint64_t index = 0; index < length; ++index) {
        die_roll roll(random_, actor_odds.story.faces);
        if (roll.is_within(actor_odds.story.scene_faces)) {
            append(draft.steps, draw_scene(kinds));
        } else if (roll.is_within(actor_odds.story.fault_faces) || open.empty()) {
            const auto fault = draw_fault(kinds);
            if (!fault) continue;
            draft.steps.emplace_back(*fault);
            open.push_back(*fault);
        } else {
            const std::size_t choice = random_.below(open.size());
            draft.steps.emplace_back(ending_of(application_, open[choice]));
            open.erase(iterator_at(open, choice));
        }
    }
    if (happens(actor_odds.story.final_scene)) {
        for (const fault_step& each : open) draft.steps.emplace_back(ending_of(application_, each));
        append(draft.steps, draw_scene(kinds));
    }
    return draft;
}

}  // namespace partita::detail
