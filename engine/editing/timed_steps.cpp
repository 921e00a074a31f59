#include "timed_steps.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

#include <partita/text/number.hpp>

namespace partita::detail {
namespace {

/// How long the next step waits for this one, if that is all that it does. A command with a bad
/// argument stays a command, so that its trial reports it.
std::optional<duration> time_passed_by(const application& app, const step& line) {
    if (const auto* const wait = std::get_if<wait_step>(&line)) return wait->duration;
    if (!has_effect(app, line, command_effect::time)) return std::nullopt;
    const auto& request = std::get<command>(line);
    const auto seconds = parse_number<std::uint32_t>(request.word(0));
    if (!seconds || request.background) return std::nullopt;
    return std::chrono::seconds(*seconds);
}

}  // namespace

bool has_effect(const application& app, const step& line, command_effect effect) {
    const auto* const request = std::get_if<command>(&line);
    if (request == nullptr) return false;
    const command_definition* const definition = app.find_command(request->name);
    return definition != nullptr && definition->effect == effect;
}

bool is_within_option(const std::string& word) { return word.starts_with("within="); }

bool is_awaited(const step& line) {
    const auto* const request = std::get_if<command>(&line);
    return request != nullptr && std::ranges::any_of(request->arguments, is_within_option);
}

timed_steps::timed_steps(const application& app, const std::vector<step>& lines) {
    for (const step& each : lines) {
        if (!tail.empty() || has_effect(app, each, command_effect::epilogue) ||
            has_effect(app, each, command_effect::progress)) {
            tail.push_back(each);
        } else if (const std::optional<duration> time = time_passed_by(app, each)) {
            length += std::min(*time, duration::max() - length);
        } else {
            steps.emplace(length, each);
        }
    }
}

std::vector<step> timed_steps::in_order() const {
    std::vector<step> lines;
    duration now{0};
    const auto wait_until = [&](duration time) {
        // A random search abandons a trial that is busy during one long wait. A very long wait is
        // one that the user has asked for, and would have too many parts.
        constexpr duration divided_max = std::chrono::hours(24);
        while (now < time) {
            const duration rest = time - now;
            const duration part = rest > divided_max ? rest : std::min(rest, long_wait / 2);
            lines.emplace_back(wait_step{part});
            now += part;
        }
    };
    for (const auto& [time, each] : steps) {
        wait_until(time);
        lines.push_back(each);
    }
    wait_until(length);
    lines.insert(lines.end(), tail.begin(), tail.end());
    return lines;
}

}  // namespace partita::detail
