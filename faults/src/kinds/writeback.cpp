#include <algorithm>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include <partita/faults/gaps.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/faults/placement.hpp>
#include <partita/text/number.hpp>

namespace partita {
namespace {

struct sector_range {
    std::uint64_t first = 1;
    std::uint64_t last = UINT64_MAX;
};
using sector_list = std::vector<sector_range>;

/// `3`, `2..4` or `2..`
std::optional<sector_range> parse_range(std::string_view word) {
    const std::size_t dots = word.find("..");
    const auto first = parse_number(word.substr(0, dots));
    if (!first || *first == 0) return std::nullopt;
    if (dots == std::string_view::npos) return sector_range{*first, *first};
    if (word.size() == dots + 2) return sector_range{*first};
    const auto last = parse_number(word.substr(dots + 2));
    return last && *last >= *first ? std::optional(sector_range{*first, *last}) : std::nullopt;
}

/// Parses comma-separated ranges.
std::optional<sector_list> parse_sectors(std::string_view text) {
    sector_list all;
    for (std::size_t from = 0; from <= text.size();) {
        const std::size_t to = std::min(text.find(',', from), text.size());
        const auto range = parse_range(text.substr(from, to - from));
        if (!range) return std::nullopt;
        all.push_back(*range);
        from = to + 1;
    }
    return all;
}

constexpr std::string_view all_but_the_second = "1,3..";

constexpr own_word sectors_word{
    .shown = "RANGE",
    .expected = "sectors counted from 1, such as 3, 2..4, 2.. or 1,3..",
    .example = "2..",
    .fits = [](std::string_view word) { return parse_sectors(word).has_value(); }};

void add_sectors(std::function<bool(std::uint64_t)>& selection, const sector_list& ranges) {
    selection = [before = std::move(selection), ranges](std::uint64_t sector) {
        return (before && before(sector)) ||
               std::any_of(ranges.begin(), ranges.end(), [&](const sector_range& each) {
                   return sector >= each.first && sector <= each.last;
               });
    };
}

constexpr std::array writeback_windows{window_form{
    .name = "writeback",
    .ended_by = {},
    .words = {fault_word::node, fault_word::none, fault_word::none},
    .own = nullptr,
    .usual_time = {},
    .about = "all file changes survive a crash of the node, synced or not",
    .effect = on_disk{[](const fault_arguments&, disk_operation& operation) {
        if (operation.unsynced && !operation.is_expected && operation.verb < disk_verb::attributes)
            add_sectors(operation.kept, {{}});
    }},
    .weaker = nothing_weaker}};

void note_fate(const std::string& action, const std::string& verb, const passing& context,
               nemesis& injector) {
    const disk_operation& operation = *context.operation;
    injector.note("the disk of " + context.here.name() + " " + action + " " +
                      std::string(to_text(operation.verb)) + " " + std::string(operation.file) +
                      " #" + std::to_string(operation.ordinal),
                  verb, context.here);
}

constexpr site_form keep_form{
    .verb = "keep",
    .place = site_place::unsynced,
    .keyword = "sectors",
    .argument = fault_word::own,
    .required = false,
    .own = &sectors_word,
    .about =
        "this unsynced change survives a crash; with `sectors`, only those 512-byte sectors do",
    .offered =
        [](const site_offer&) {
            std::vector<fault_arguments> all(4);
            all[1].text = "1";
            all[2].text = "2..";
            all[3].text = all_but_the_second;
            return all;
        },
    .fits =
        [](const fault_arguments& arguments, const passing& context) {
            const std::uint64_t sectors_min = arguments.text == all_but_the_second ? 3 : 2;
            return !context.operation->is_expected &&
                   (arguments.text.empty() || context.operation->sectors() >= sectors_min);
        },
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            if (context.operation == nullptr || context.operation->is_expected)
                return disposition::pass();
            add_sectors(context.operation->kept,
                        parse_sectors(arguments.text).value_or(sector_list{{}}));
            note_fate("keeps", "keep", context, injector);
            return disposition::pass();
        },
    .weaker =
        [](const fault_arguments& arguments, const site_label& site, const site_label&) {
            return arguments.text.empty() ? std::vector<deviation>{}
                                          : std::vector{deviation{"keep", site, {}}};
        }};

/// Only the searches of programs draw these, because ext4 is the reason for them.
std::vector<fault_arguments> offered_never(const site_offer&) { return {}; }

constexpr site_form withhold_form{
    .verb = "withhold",
    .place = site_place::unsynced,
    .keyword = {},
    .argument = fault_word::none,
    .required = false,
    .own = nullptr,
    .about = "a crash loses this change, although it has usually reached the disk by then",
    .offered = offered_never,
    .fits = fits_every_message,
    .act =
        [](const fault_arguments&, const passing& context, nemesis& injector) {
            if (context.operation == nullptr) return disposition::pass();
            context.operation->withheld = true;
            note_fate("loses", "withhold", context, injector);
            return disposition::pass();
        },
    .weaker = nothing_weaker};

constexpr site_form keep_size_form{
    .verb = "keep_size",
    .place = site_place::unsynced,
    .keyword = "to",
    .argument = fault_word::bit,
    .required = false,
    .own = nullptr,
    .about =
        "the size that this write gives its file survives a crash, up to that many bytes; "
        "lost data reads as zeros",
    .offered = offered_never,
    .fits = fits_every_message,
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            if (context.operation == nullptr || context.operation->verb != disk_verb::write)
                return disposition::pass();
            context.operation->kept_size = arguments.bit.value_or(UINT64_MAX);
            note_fate("keeps the size of", "keep_size", context, injector);
            return disposition::pass();
        },
    .weaker =
        [](const fault_arguments&, const site_label& site, const site_label&) {
            return std::vector{deviation{"keep", site, {}}};
        }};

constexpr site_form keep_data_form{
    .verb = "keep_data",
    .place = site_place::unsynced,
    .keyword = "sectors",
    .argument = fault_word::own,
    .required = false,
    .own = &sectors_word,
    .about = "the data of this change survives a crash, but not the size that it gives its file",
    .offered = offered_never,
    .fits = fits_every_message,
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            if (context.operation == nullptr) return disposition::pass();
            add_sectors(context.operation->kept_data,
                        parse_sectors(arguments.text).value_or(sector_list{{}}));
            note_fate("keeps the data of", "keep_data", context, injector);
            return disposition::pass();
        },
    .weaker =
        [](const fault_arguments&, const site_label& site, const site_label&) {
            return std::vector{deviation{"keep", site, {}}};
        }};

constexpr std::array writeback_sites{keep_form, withhold_form, keep_size_form, keep_data_form};

std::vector<search_gap> writeback_gaps(const fault_plan&) {
    const std::string unordered = "sizes and data that survive a crash without each other";
    return {{gap_subject::argument, "other sets of sectors that survive a crash", "keep"},
            {gap_subject::kind_part, unordered, "withhold"},
            {gap_subject::kind_part, unordered, "keep_size"},
            {gap_subject::kind_part, unordered, "keep_data"}};
}

/// Sectors have 512 bytes, and pages 4,096.
constexpr std::array torn_sectors{"1", "1..2", "1..8", "1..8", "1..16", "2..", "9..", "1,3.."};

bool is_file_write(const moment* change) {
    return change->site.parts().verb() == to_text(disk_verb::write);
}

/// The latest changes of the node before the moment.
std::vector<const moment*> changes_before(const moment& place, std::span<const moment> moments,
                                          bool includes_synced_writes = false) {
    constexpr std::size_t changes_max = 16;
    // Linux writes older changes back by itself.
    constexpr duration age_max = std::chrono::seconds(35);
    std::vector<const moment*> changes;
    for (const moment& each : moments) {
        if (each.time > place.time || (each.site == place.site && !place.site.empty())) break;
        if (each.node != place.node || place.time - each.time > age_max) continue;
        if (each.kind == moment_kind::write) changes.push_back(&each);
        if (changes.size() > changes_max) changes.erase(changes.begin());
        if (each.kind != moment_kind::sync || includes_synced_writes) continue;
        const std::string_view file = each.site.parts().object();
        std::erase_if(changes, [&](const moment* it) {
            return is_file_write(it) && it->site.parts().object() == file;
        });
    }
    return changes;
}

}  // namespace

constinit const fault_row writeback_row{
    .plural = "unsynced changes that survive a crash",
    .usual = false,
    .makes_faulty = false,
    .needs_program = false,
    .scope = "whole, the first sector, all but the first, all but the second",
    .sizes = {},
    .windows = writeback_windows,
    .sites = writeback_sites,
    .gaps = writeback_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        return fault_step{"writeback", {draw.node.name()}};
    },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = nullptr,
                    .has_other_forms = in_no_plan}};

std::vector<deviation> draw_kept_changes(const placement_draw& draw) {
    std::vector<deviation> lines;
    for (const moment* const each : changes_before(draw.place, draw.moments)) {
        if (*gen::coin()) continue;
        lines.push_back({"keep", each->site, {}});
        if (is_file_write(each) && *gen::coin())
            lines.back().arguments = {"sectors", gen::pick(torn_sectors)};
    }
    return lines;
}

std::vector<deviation> unordered_changes(const placement_draw& draw, std::uint64_t choice) {
    constexpr std::array verbs{"withhold", "keep_size", "withhold", "keep_data"};
    const std::string verb = verbs.at(choice % verbs.size());
    // A sync of a range leaves the rest of its file to chance, and a moment has no range.
    std::vector<const moment*> writes =
        changes_before(draw.place, draw.moments, verb == "withhold");
    std::erase_if(writes, std::not_fn(is_file_write));
    std::vector<deviation> lines;
    lines.reserve(writes.size());
    for (const moment* const each : writes) lines.push_back({verb, each->site, {}});
    return lines;
}

std::vector<deviation> draw_torn_changes(const placement_draw& draw) {
    const std::vector<const moment*> changes = changes_before(draw.place, draw.moments);
    const auto last_write = std::find_if(changes.rbegin(), changes.rend(), is_file_write);
    if (last_write == changes.rend()) return {};
    std::vector<deviation> lines;
    for (const moment* const each : changes) {
        lines.push_back({"keep", each->site, {}});
        if (each == *last_write) lines.back().arguments = {"sectors", gen::pick(torn_sectors)};
    }
    return lines;
}

}  // namespace partita
