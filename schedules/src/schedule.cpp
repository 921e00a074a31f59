#include <partita/schedules/schedule.hpp>

#include <algorithm>
#include <tuple>

#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

namespace partita {

void command::refuse(std::size_t index, const std::string& expectation) const {
    bad_argument refusal(
        "'" + to_text(step{command{node, name, arguments}}) + "': expected " + expectation +
        ", found " +
        (index < arguments.size() ? "'" + escaped(arguments[index]) + "'" : "nothing"));
    if (index < arguments.size()) refusal.word = arguments[index];
    throw std::move(refusal);
}

const std::string& command::word(std::size_t index) const {
    if (index >= arguments.size()) refuse(index, "argument " + std::to_string(index + 1));
    return arguments[index];
}

std::chrono::nanoseconds command::duration(std::size_t index) const {
    const auto time = parse_duration(word(index));
    if (!time) refuse(index, "a duration such as 1.5s");
    return *time;
}

const std::string& command::choice(std::size_t index,
                                   const std::vector<std::string>& choices) const {
    if (std::ranges::count(choices, word(index)) == 0) refuse(index, "one of " + joined(choices));
    return arguments[index];
}

schedule canonical(schedule input) {
    auto& deviations = input.deviations;
    std::ranges::sort(deviations, {}, [](const deviation& it) {
        return std::tie(it.site, it.action, it.arguments);
    });
    deviations.erase(std::unique(deviations.begin(), deviations.end()), deviations.end());
    return input;
}

bool draws_stalls(const schedule& input) {
    const auto& parameters = input.application.parameters;
    const auto entry = parameters.find(std::string(drawn_stalls_parameter));
    return entry != parameters.end() && entry->second != "none";
}

std::size_t fault_count(const schedule& input) {
    const auto is_fault = [](const step& each) { return std::holds_alternative<fault_step>(each); };
    const auto steps = std::ranges::count_if(input.steps, is_fault);
    return input.deviations.size() + static_cast<std::size_t>(steps) +
           (draws_stalls(input) ? 1 : 0);
}

}  // namespace partita
