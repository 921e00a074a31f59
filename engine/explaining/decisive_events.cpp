#include <engine/explaining/decisive_events.hpp>

#include <algorithm>
#include <set>
#include <string>

#include <partita/workers/isolation.hpp>

namespace partita::engine {
namespace {

std::ptrdiff_t successes_in(const outcome& trial) {
    return std::ranges::count(trial.history, response_kind::ok,
                              [](const operation& it) { return it.response.kind; });
}

/// The first of each content that the violation depends on, the latest first.
std::vector<std::size_t> suspect_deliveries(const diagnosis& why) {
    constexpr std::size_t trials_max = 64;
    constexpr std::size_t events_max = 400'000;  // of all those trials
    std::set<std::string> sentences;
    std::vector<std::size_t> numbers;
    for (const timeline_event& each : why.run.events) {
        if (each.kind == event_kind::restart) sentences.clear();
        if (each.kind == event_kind::deliver && each.past && !each.minor &&
            why.result.trace.events()[each.number - 1].ordinal != 0 &&
            sentences.insert(each.sentence()).second)
            numbers.push_back(each.number);
    }
    std::ranges::reverse(numbers);
    numbers.resize(
        std::min({numbers.size(), trials_max, events_max / (why.run.events.size() + 1)}));
    return numbers;
}

/// The sender would repeat a lost message, so the later ones of its type are lost too.
schedule without_message(schedule input, const traced_event& delivery) {
    constexpr std::uint64_t repeats_max = 256;
    const site_label first(message_label(delivery));
    for (std::uint64_t index = 0; index < repeats_max; ++index)
        input.deviations.push_back(
            {"omit", site_label(first.parts().with_ordinal(delivery.ordinal + index)), {}});
    return canonical(std::move(input));
}

/// The event of a deviation at a message, or the last announcement of a fault before `effect`.
std::size_t event_of_fault(const diagnosis& why, const neighbour_run& neighbour,
                           std::size_t index) {
    const std::size_t effect = neighbour.difference.original;
    if (neighbour.step != 0) {
        const auto& starts = why.result.step_starts;
        const std::size_t number =
            neighbour.step <= starts.size() ? starts[neighbour.step - 1] + 1 : 0;
        const bool is_shown = number != 0 && number <= why.run.events.size() &&
                              why.run[number].fault && !why.run[number].minor;
        return is_shown ? number : effect;
    }
    const std::string& label = why.subject.schedule.deviations.at(index).site.text();
    for (const timeline_event& each : why.run.events) {
        const traced_event& event = why.result.trace.events()[each.number - 1];
        if (each.fault && !each.minor && event.type != nullptr && message_label(event) == label)
            return each.number;
    }
    const bool is_announced =
        effect > 1 && why.run[effect - 1].kind == event_kind::fault && !why.run[effect - 1].minor;
    return is_announced ? effect - 1 : effect;
}

}  // namespace

std::vector<std::size_t> necessary_faults(const diagnosis& why) {
    std::vector<std::size_t> numbers;
    for (std::size_t index = 0; index < why.neighbours.size(); ++index) {
        const neighbour_run& each = why.neighbours[index];
        if (!each.fault || each.verdict != verdict::holds) continue;
        std::size_t number = event_of_fault(why, each, index);
        if (number != 0 && why.run[number].restarts_at_once) {
            while (number < why.run.events.size() && why.run[number].kind != event_kind::restart)
                ++number;
        }
        if (number != 0) numbers.push_back(number);
    }
    return numbers;
}

std::vector<std::size_t> damaging_deliveries(const diagnosis& why) {
    constexpr std::size_t deliveries_max = 3;
    const why_subject& subject = why.subject;
    const std::vector<std::size_t> suspects = suspect_deliveries(why);
    std::vector<schedule> schedules;
    schedules.reserve(suspects.size());
    for (const std::size_t number : suspects)
        schedules.push_back(
            without_message(subject.schedule, why.result.trace.events()[number - 1]));
    std::set<std::size_t> deliveries;
    run_each_isolated(
        subject.app, schedules, subject.isolation, [&](std::size_t index, const outcome& trial) {
            if (trial.verdict == verdict::holds && successes_in(trial) >= successes_in(why.result))
                deliveries.insert(suspects[index]);
            return deliveries.size() < deliveries_max && !trial.lost;
        });
    std::vector<std::size_t> numbers(deliveries.begin(), deliveries.end());
    for (const timeline_event& each : why.run.events) {
        if (each.kind == event_kind::note && !each.minor && deliveries.erase(each.cause) != 0)
            numbers.push_back(each.number);
    }
    return numbers;
}

}  // namespace partita::engine
