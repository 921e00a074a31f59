#include "program_lab.hpp"

#include <array>

#include <partita/schedules/codec.hpp>
#include <partita/text/assert.hpp>

#include "code_recorder.hpp"

namespace partita::detail {
namespace {

constexpr std::size_t cached_answers_max = 256;

}  // namespace

program_lab::program_lab(const trial_parts& parts)
    : parts_(parts),
      decisions_(parts.decisions.begin(), parts.decisions.end()),
      cache_(parts.query.undisturbed != nullptr ? *parts.query.undisturbed : own_cache_) {
    task = parts.query.task;
}

std::uint64_t program_lab::effort() const {
    constexpr std::uint64_t calls_per_event = 16;  // which take about as long
    std::uint64_t total = calls_per_event * parts_.world.events_handled();
    for (const auto& [id, calls] : parts_.resources.system_calls) total += calls;
    return total;
}

bool program_lab::is_near_event_bound() const {
    return parts_.world.events_handled() >= events_max_of(parts_.schedule) / 20 * 19;
}

const std::vector<step>& program_lab::steps() const { return parts_.schedule.source->steps; }

void program_lab::halt(const std::vector<node_id>& nodes, duration time) {
    node_control_port& control = parts_.world.control();
    for (const node_id each : nodes) {
        control.pause(each);
        parts_.world.after(time, [&control, each] { control.resume(each); });
    }
}

undisturbed_facts program_lab::undisturbed(const undisturbed_plan& plan) {
    // A search varies these from trial to trial, or they matter only after a fault.
    constexpr std::array<std::string_view, 13> ignored{"seed",
                                                       side_trial_parameter,
                                                       drawn_stalls_parameter,
                                                       "latency",
                                                       "start-bytes",
                                                       late_seed_parameter,
                                                       disk_exits_parameter,
                                                       first_start_parameter,
                                                       setup_sync_parameter,
                                                       aged_updates_parameter,
                                                       aged_minutes_parameter,
                                                       adapter_start_parameter,
                                                       no_excuse_parameter};
    PARTITA_ASSERT(task == nullptr || task->skip);
    const application& app = *parts_.schedule.application;
    application_reference reference = parts_.schedule.source->application;
    for (const std::string_view each : ignored) reference.parameters.erase(std::string(each));
    schedule input{.application = reference,
                   .steps = plan.steps.value_or(std::vector<step>{}),
                   .deviations = {}};
    std::string key = to_text(input) + (plan.steps ? "own" : "usual");
    for (const std::string& each : plan.admin) key += "\n" + each;
    if (!cache_.entries.contains(key)) {
        if (!plan.steps) input = partita::undisturbed(app, reference.parameters);
        side_task measurement{.plan = plan};
        if (const auto prepared = prepare(app, input)) (void)run_aside(*prepared, {}, &measurement);
        if (cache_.entries.size() == cached_answers_max) cache_.entries.clear();
        cache_.entries[key] = std::move(measurement.facts);
    }
    return cache_.entries.at(key);
}

bool program_lab::progresses_after(const time_skip& skip) {
    side_task experiment{.skip = skip};
    (void)run_aside(parts_.schedule, decisions_, &experiment);
    return experiment.has_progressed;
}

bool program_lab::wins_experiment(const granted_excuse& granted,
                                  const std::vector<std::string>& places) {
    const experiment_answer answer =
        ask_variants(experiment_for(granted.id).change,
                     {*parts_.schedule.application, *parts_.schedule.source, places},
                     [&](const schedule& it) { return answer_of(it, granted); });
    if (answer == experiment_answer::undecided)
        throw bound_reached{"an excuse is in doubt, because its side trial had no verdict"};
    return answer == experiment_answer::yes;
}

experiment_answer program_lab::answer_of(const schedule& input, const granted_excuse& granted) {
    const excuse_experiment& experiment = experiment_for(granted.id);
    const bool has_faults = experiment.change == variant::without_restart ||
                            experiment.change == variant::without_clients;
    if (input == *parts_.schedule.source && (has_faults || decisions_.empty()))
        return experiment.without_change;
    auto& answers = has_faults ? own_answers_ : cache_.answers;
    const std::string key =
        std::string(to_text(granted.id)) + " " + granted.subject + "\n" + to_text(input);
    if (const auto entry = answers.find(key); entry != answers.end())
        return static_cast<experiment_answer>(entry->second);
    const auto prepared = prepare(*parts_.schedule.application, input);
    if (!prepared) return experiment_answer::undecided;
    const std::span<const decision> decisions =
        has_faults ? std::span<const decision>(decisions_) : std::span<const decision>();
    // A decision names its action by a number, which only the table of this trial has.
    prepared_schedule variant_trial = *prepared;
    if (!decisions.empty()) variant_trial.actions = parts_.schedule.actions;
    const experiment_answer answer =
        experiment.supports(run_aside(variant_trial, decisions, nullptr), granted);
    if (answers.size() >= cached_answers_max) answers.clear();
    answers[key] = static_cast<std::uint32_t>(answer);
    return answer;
}

/// With the cache of machines it costs little, and no program_watcher shows it to the user.
outcome program_lab::run_aside(const prepared_schedule& input, std::span<const decision> decisions,
                               side_task* job) {
    std::optional<code_recorder> own_code;  // which does not count as the judged trial's
    if (points_of_trial != nullptr) own_code.emplace();
    workspace space;
    return run_trial(input, decisions, {.undisturbed = &cache_, .task = job},
                     {.detail = trace_detail::notes}, space);
}

}  // namespace partita::detail
