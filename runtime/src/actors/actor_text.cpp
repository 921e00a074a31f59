#include <partita/runtime/actor_text.hpp>

#include <array>
#include <charconv>

#include <partita/text/number.hpp>

namespace partita {
namespace {

constexpr int incarnation_shift = actor_id::incarnation_shift;
constexpr std::uint64_t ordinal_mask = (1ULL << incarnation_shift) - 1;
constexpr std::uint64_t digest_bit = 1ULL << 63;  // of node_id and of names
constexpr std::uint64_t incarnation_max = (digest_bit >> incarnation_shift) - 1;

std::optional<std::uint64_t> parse_digest(std::string_view digits) {
    const auto digest = parse_hex(digits);
    return digest ? std::optional(digest_bit | *digest) : std::nullopt;
}

std::optional<node_id> parse_node(std::string_view name) {
    if (name.empty()) return std::nullopt;
    if (name.front() != '#') return node_id(name);
    const auto bits = parse_digest(name.substr(1));
    return bits ? std::optional(node_id::from_bits(*bits)) : std::nullopt;
}

/// Parses `3.17`: incarnation and ordinal.
std::optional<std::uint64_t> parse_spawned(std::string_view text) {
    const std::size_t dot = text.find('.');
    if (dot == std::string_view::npos) return std::nullopt;
    const auto incarnation = parse_number<std::uint64_t>(text.substr(0, dot), 0, incarnation_max);
    const auto ordinal = parse_number<std::uint64_t>(text.substr(dot + 1), 1, ordinal_mask);
    if (!incarnation || !ordinal) return std::nullopt;
    return *incarnation << incarnation_shift | *ordinal;
}

}  // namespace

std::string to_text(actor_id actor) {
    std::string text = actor.node.name() + "/";
    if (!actor.is_named()) {
        return text + std::to_string(actor.local >> incarnation_shift) + "." +
               std::to_string(actor.local & ordinal_mask);
    }
    char digits[16];
    const std::uint64_t digest = actor.local & ~actor_id::named_bit;
    text += '@';
    return text.append(digits, std::to_chars(digits, digits + sizeof digits, digest, 16).ptr);
}

std::optional<actor_id> parse_actor(std::string_view text) {
    const std::size_t slash = text.find('/');
    if (slash == std::string_view::npos || slash + 1 == text.size()) return std::nullopt;
    const auto home = parse_node(text.substr(0, slash));
    const std::string_view actor = text.substr(slash + 1);
    if (!home) return std::nullopt;
    if (actor.front() != '@' && !is_digit(actor.front())) return actor_id::named(*home, actor);
    const auto local = actor.front() == '@' ? parse_digest(actor.substr(1)) : parse_spawned(actor);
    if (!local) return std::nullopt;
    return actor_id{*home, *local};
}

}  // namespace partita
