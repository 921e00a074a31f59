#include <partita/sim/link_model.hpp>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <partita/runtime/random_source.hpp>
#include <partita/text/duration.hpp>

namespace partita {
namespace {

constexpr std::string_view no_limit = "unlimited";

constexpr std::array<quantity_unit, 4> size_units{
    {{"B", 1}, {"KB", 1'000}, {"MB", 1'000'000}, {"GB", 1'000'000'000}}};

std::optional<std::uint64_t> count_in(std::string_view text, std::string_view suffix) {
    if (text == no_limit) return link_model::unlimited;
    // The greatest number means that there is no limit.
    const auto count = take_quantity(text, size_units, link_model::unlimited - 1);
    return text == suffix && count != 0 ? count : std::nullopt;
}

std::string text_of(std::uint64_t count, std::string_view suffix) {
    if (count == link_model::unlimited) return std::string(no_limit);
    return quantity_text(count, size_units).append(suffix);
}

constexpr std::array<std::pair<std::string_view, std::uint64_t queue_limits::*>, 4> limit_sizes{
    {{"mailbox", &queue_limits::mailbox},
     {"unacknowledged", &queue_limits::unacknowledged},
     {"window", &queue_limits::window},
     {"cache", &queue_limits::cache}}};

queue_limits drawn_limits(std::uint64_t seed) {
    constexpr std::uint64_t least = 512;
    constexpr std::uint64_t doublings_max = 6;
    random_source random(mix_bits(seed ^ name_hash("limits")));
    queue_limits limits;
    for (const auto& [name, size] : limit_sizes)
        limits.*size = least << random.below(doublings_max + 1);
    return limits;
}

/// Returns false if the text is not `NAME=VALUE` for a limit.
bool change_limit(queue_limits& limits, std::string_view text) {
    const std::size_t sign = text.find('=');
    if (sign == std::string_view::npos) return false;
    const std::string_view name = text.substr(0, sign);
    const std::string_view value = text.substr(sign + 1);
    if (name == "absence") {
        const auto time = parse_duration(value);
        if (time) limits.absence = *time;
        return time && *time >= std::chrono::seconds(1) && *time <= std::chrono::hours(24 * 365);
    }
    const auto* const row = std::ranges::find(limit_sizes, name, [](auto it) { return it.first; });
    const auto bytes = count_in(value, "");
    if (row == limit_sizes.end() || !bytes) return false;
    limits.*row->second = *bytes;
    return true;
}

}  // namespace

result<queue_limits> parse_limits(std::string_view text, std::uint64_t seed) {
    queue_limits limits;
    if (text == "usual") return limits;
    if (text == "drawn") return drawn_limits(seed);
    for (std::size_t start = 0; start <= text.size();) {
        const std::size_t end = std::min(text.find(',', start), text.size());
        if (!change_limit(limits, text.substr(start, end - start))) {
            return fail(error_code::bad_input,
                        "queue-limits '" + std::string(text) +
                            "': expected usual, drawn, or a list such as mailbox=4KB,"
                            "unacknowledged=1MB,window=64KB,cache=1GB,absence=20s (1s to a year)");
        }
        start = end + 1;
    }
    return limits;
}

result<std::uint64_t> parse_bandwidth(std::string_view text) {
    if (const auto count = count_in(text, "/s")) return *count;
    return fail(error_code::bad_input,
                "bandwidth '" + std::string(text) +
                    "': expected 100MB/s or the like (B/s, KB/s, MB/s, GB/s), or unlimited");
}

result<std::uint64_t> parse_byte_count(std::string_view name, std::string_view text) {
    if (const auto count = count_in(text, "")) return *count;
    return fail(error_code::bad_input,
                std::string(name) + " '" + std::string(text) +
                    "': expected 64KB or the like (B, KB, MB, GB), or unlimited");
}

std::string bandwidth_text(std::uint64_t count) { return text_of(count, "/s"); }
std::string byte_count_text(std::uint64_t count) { return text_of(count, ""); }

}  // namespace partita
