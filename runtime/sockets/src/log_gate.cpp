#include "log_gate.hpp"

#include <chrono>
#include <utility>

#include <partita/text/quote.hpp>

namespace partita::detail {
namespace {

constexpr std::size_t prefixes_max = 1'000;
constexpr std::size_t line_bytes_max = 2'000;

}  // namespace

std::optional<std::string> log_gate::pass(std::string_view line, time_point now) {
    using namespace std::chrono_literals;
    const std::string_view prefix = line.substr(0, line.find(':'));
    if (prefixes_.size() >= prefixes_max && prefixes_.find(prefix) == prefixes_.end())
        prefixes_.clear();
    prefix_state& state = prefixes_[std::string(prefix)];
    if (now - std::exchange(state.last_offered, now) > 60s) state.passed = 0;
    if (state.passed >= burst_lines && now - state.last_passed < 1s) {
        ++state.suppressed;
        return std::nullopt;
    }
    ++state.passed;
    state.last_passed = now;
    std::string text = escaped(line.substr(0, line_bytes_max));
    if (const std::uint64_t count = std::exchange(state.suppressed, 0); count != 0)
        text += " (and " + std::to_string(count) + " more lines like this)";
    return text;
}

}  // namespace partita::detail
