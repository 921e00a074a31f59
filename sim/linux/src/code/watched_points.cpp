#include "watched_points.hpp"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <string_view>

#include <partita/text/hash.hpp>

#include "call_stack.hpp"
#include "instructions.hpp"

namespace partita::detail {
namespace {

using point_list = std::vector<protocol::code_point>;

/// Of one instruction in a survey.
constexpr std::size_t visits_max = 256;

std::optional<protocol::code_point> generated_point(std::string_view place) {
    constexpr int base = 16;
    const auto parts = split_place(place);
    if (!parts || !parts->first.starts_with(generated_prefix) || parts->second > UINT32_MAX)
        return std::nullopt;
    const std::string_view digits = parts->first.substr(generated_prefix.size());
    std::uint32_t word = 0;
    if (std::from_chars(digits.data(), digits.data() + digits.size(), word, base).ec != std::errc{})
        return std::nullopt;
    return protocol::code_point{.offset = static_cast<std::uint32_t>(parts->second),
                                .displacement = static_cast<std::int32_t>(word),
                                .first_byte = static_cast<std::uint8_t>(word)};
}

/// `file` is null for generated code.
std::optional<protocol::code_point> point_in(const code_file* file, std::string_view place) {
    if (file == nullptr) return generated_point(place);
    const auto address = file->address_named(place);
    const auto site = address ? site_at(*file, *address) : std::nullopt;
    return site ? std::optional(site->point) : std::nullopt;
}

/// Adds the point unless the list has it, and returns the one in the list.
protocol::code_point& merge(std::vector<protocol::code_point>& points,
                            const protocol::code_point& point) {
    const auto key = [](const protocol::code_point& it) {
        return std::pair(it.offset, it.displacement);
    };
    const auto slot = std::ranges::lower_bound(points, key(point), {}, key);
    return slot != points.end() && key(*slot) == key(point) ? *slot : *points.insert(slot, point);
}

/// A visit costs two real signals, so a large file gets few for each access.
point_list surveyed_points(const code_file& file, const point_needs& needs) {
    constexpr std::size_t access_visits = 100'000;
    constexpr std::size_t sampled_accesses = 32'768;
    std::vector<instruction_site> nearby;
    for (const auto& [place, number] : needs.places) {
        const code_file::function* const owner = file.function_named(place);
        if (needs.depth == survey_depth::neighbours && owner != nullptr)
            std::ranges::move(sites_in(file, *owner), std::back_inserter(nearby));
    }
    const auto offset_of = [](const instruction_site& it) { return it.point.offset; };
    std::ranges::sort(nearby, {}, offset_of);
    const auto is_same = [&](const auto& one, const auto& other) {
        return offset_of(one) == offset_of(other);
    };
    nearby.erase(std::unique(nearby.begin(), nearby.end(), is_same), nearby.end());
    const std::vector<instruction_site>& sites =
        needs.depth >= survey_depth::all ? sites_in(file) : nearby;
    // Of a runtime such as the JVM, only a sample of the accesses is worth its cost.
    const std::size_t stride = file.is_of_system() && sites.size() > 2 * sampled_accesses
                                   ? sites.size() / sampled_accesses
                                   : 1;
    point_list points;
    points.reserve(sites.size());
    for (const auto& [point, kind] : sites) {
        const bool is_access = kind == place_kind::access;
        if (is_access && mix_bits(point.offset) % stride != 0) continue;
        points.push_back(point);
        points.back().survey_visits = static_cast<std::uint16_t>(
            is_access ? std::clamp<std::size_t>(access_visits / sites.size(), 1, visits_max)
                      : visits_max);
        points.back().is_per_thread = !is_access && needs.depth == survey_depth::all;
    }
    return points;
}

/// Functions that are next to each other often work on the same data, and share their pages.
std::vector<const code_file::function*> drawn_functions(const code_file& file,
                                                        const stall_odds& odds) {
    constexpr std::uint64_t kibibyte = 1'024;
    std::vector<const code_file::function*> functions;
    for (const std::string& each : odds.functions) {
        if (const auto* const owner = file.function_named(each)) functions.push_back(owner);
    }
    const auto& own = file.own_functions();
    std::uint64_t bytes = 0;
    for (std::size_t step = 0; step < own.size() && bytes < odds.own_kibibytes * kibibyte; ++step) {
        functions.push_back(own[(mix_bits(odds.seed) % own.size() + step) % own.size()]);
        bytes += functions.back()->end - functions.back()->start;
    }
    std::ranges::sort(functions, {}, &code_file::function::start);
    functions.erase(std::unique(functions.begin(), functions.end()), functions.end());
    return functions;
}

/// A stall is named by the number of its visit, so no thread renews the visits of these points.
void add_drawn_points(const code_file* file, const stall_odds& odds, point_list& points) {
    const auto add = [&](const protocol::code_point& point, place_kind kind) {
        if (mix_bits(odds.seed ^ mix_bits(point.offset)) % stall_odds::whole <
            odds.shares.at(static_cast<std::size_t>(kind)))
            merge(points, point).survey_visits = visits_max;
    };
    if (const auto first =
            odds.first_visit ? point_in(file, odds.first_visit->place) : std::nullopt)
        merge(points, *first).survey_visits = visits_max;
    if (file == nullptr) {
        for (const std::string& each : odds.functions) {
            if (const auto point = generated_point(each)) add(*point, place_kind::atomic);
        }
        return;
    }
    for (const code_file::function* const owner : drawn_functions(*file, odds)) {
        for (const auto& [point, kind] : cached_sites_in(*file, *owner)) add(point, kind);
    }
}

}  // namespace

point_list watched_points(const code_file* file, const point_needs& needs,
                          const std::vector<loop_site>& loops) {
    point_list points = file == nullptr ? point_list{} : surveyed_points(*file, needs);
    if (needs.odds) add_drawn_points(file, *needs.odds, points);
    for (const auto& [place, number] : needs.places) {
        if (const auto point = point_in(file, place)) merge(points, *point).place = number;
    }
    for (const loop_site& each : loops) {
        const auto point = point_in(file, each.place);
        if (!point) continue;
        protocol::code_point& entry = merge(points, *point);
        entry.loop_level = each.level;
        entry.loop_counts = each.counts;
        entry.loop = protocol::loop_kind{each.kind};
        entry.loop_first_thread = each.first_thread;
    }
    return points;
}

}  // namespace partita::detail
