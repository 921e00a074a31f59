#include "log_gate.hpp"

#include <chrono>
#include <utility>

#include <partita/text/quote.hpp>

namespace partita::detail {
namespace {

constexpr std::size_t kinds_max = 1'000;
constexpr std::size_t line_bytes_max = 2'000;

}  // namespace

std::optional<std::string> log_gate::pass(std::string_view line, time_point now) {
    using namespace std::chrono_literals;
    const std::string_view prefix = line.substr(0, line.find(':'));
    if (kinds_.size() >= kinds_max && kinds_.find(prefix) == kinds_.end()) kinds_.clear();
    kind& state = kinds_[std::string(prefix)];
    if (now - std::exchange(state.seen, now) > 60s) state.passed = 0;
    if (state.passed >= freely && now - state.last < 1s) {
        ++state.left_out;
        return std::nullopt;
    }
    ++state.passed;
    state.last = now;
    std::string text = escaped(line.substr(0, line_bytes_max));
    if (const std::uint64_t count = std::exchange(state.left_out, 0); count != 0)
        text += " (and " + std::to_string(count) + " more lines like this)";
    return text;
}

}  // namespace partita::detail
