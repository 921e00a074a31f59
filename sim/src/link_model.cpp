#include <partita/sim/link_model.hpp>

#include <array>
#include <optional>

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

}  // namespace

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
