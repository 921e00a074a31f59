#include <partita/faults/gaps.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>

#include "programs.hpp"

namespace partita {
namespace {

constexpr std::array kill_windows{window_form{
    .name = "kill",
    .ended_by = "restart",
    .words = {fault_word::node, fault_word::none, fault_word::none},
    .own = nullptr,
    .usual_time = {},
    .about = "SIGKILL ends the node's program; the machine keeps running",
    .effect = on_nodes{[](const fault_arguments& arguments, nemesis& injector) {
                           (void)injector.end_program(arguments.node, program_action::kill, {});
                       },
                       [](const fault_arguments& arguments, nemesis& injector) {
                           injector.restart(arguments.node);
                       }},
    // A stop is not weaker: it runs the program's handler, which a small edit can change.
    .weaker = nothing_weaker}};

// Linux copies a write into the page cache one page at a time, and checks for SIGKILL before each:
// `generic_perform_write` in mm/filemap.c.
constexpr std::uint64_t cached_page_bytes = 4096;
constexpr std::string_view half_of_pages = "half";

constexpr own_word pages_word{.shown = "N",
                              .expected = "a number of pages, or half",
                              .example = "1",
                              .fits = [](std::string_view word) {
                                  return word == half_of_pages || parse_number(word).has_value();
                              }};

/// The number of pages of the file that a write touches.
std::uint64_t pages_in(const disk_operation& write) {
    if (write.bytes == 0) return 0;
    return (write.offset % cached_page_bytes + write.bytes - 1) / cached_page_bytes + 1;
}

/// Shortens the write to its first pages, if it has more.
void cut_write(disk_operation& write, const std::string& word) {
    const std::uint64_t pages = parse_number(word).value_or((pages_in(write) + 1) / 2);
    if (pages >= pages_in(write)) return;
    write.bytes = pages == 0 ? 0 : pages * cached_page_bytes - write.offset % cached_page_bytes;
}

constexpr site_form kill_within_write{
    .verb = "kill",
    .place = site_place::writing,
    .keyword = "pages",
    .argument = fault_word::own,
    .required = true,
    .own = &pages_word,
    .about = "the same, when only the first N pages of 4 KiB are written; N may be `half`",
    .offered =
        [](const site_offer& offer) {
            std::vector<fault_arguments> all;
            for (const fault_arguments& size : offered_by_size<fault_kind::kill>(offer)) {
                all.emplace_back(size).text = "1";
                all.emplace_back(size).text = half_of_pages;
            }
            return all;
        },
    .fits =
        [](const fault_arguments& arguments, const passing& context) {
            // Half of two pages is the first page.
            const std::uint64_t pages_min = arguments.text == half_of_pages ? 3 : 2;
            return fits_running_program(arguments, context) && context.operation != nullptr &&
                   pages_in(*context.operation) >= pages_min;
        },
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            if (context.operation != nullptr && runs_program(context.here, injector))
                cut_write(*context.operation, arguments.text);
            return end_program_here(program_action::kill, arguments.time, context.here, injector);
        },
    .weaker =
        [](const fault_arguments& arguments, const site_label& site, const site_label&) {
            if (arguments.time != duration{0})
                return std::vector{deviation{"kill", site, {"for", to_text(arguments.time)}}};
            return std::vector{deviation{"kill", site, {}},
                               deviation{"kill", site, {"pages", arguments.text, "for", "5s"}}};
        }};

constexpr site_form kill_at_event{
    .verb = "kill",
    .place = site_place::node_end,
    .keyword = "for",
    .argument = fault_word::time,
    .required = false,
    .own = nullptr,
    .about = "SIGKILL ends the program at the event; it starts again after that time or never",
    .offered = offered_by_size<fault_kind::kill>,
    .fits = fits_running_program,
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            return end_program_here(program_action::kill, arguments.time, context.here, injector);
        },
    .weaker = with_restart<fault_kind::kill>};

constexpr std::array kill_sites{kill_at_event, kill_within_write};

std::vector<search_gap> kill_gaps(const fault_plan&) {
    return {{gap_subject::argument, "kills after other pages of a write", "kill"}};
}

/// A moment does not have the size of its write. A small write completes in any case.
placed_fault place_kill(const placement_draw& draw) {
    constexpr std::array cuts{"1", "half", "half"};
    placed_fault fault = place_at_node(draw);
    auto* const line = std::get_if<deviation>(&fault.line);
    if (line == nullptr || !is_site_of(site_place::writing, line->site.parts()) || *gen::coin())
        return fault;
    line->arguments.insert(line->arguments.begin(), {"pages", gen::pick(cuts)});
    return fault;
}

/// A supervisor's restart, which peers hardly notice, and one that outlasts their usual timeouts.
constexpr std::array<duration, 2> kill_sizes{std::chrono::milliseconds(100),
                                             std::chrono::seconds(5)};

constexpr fault_effect kill_effect{.key = "kills", .singular = "kill", .plural = "kills"};

constexpr std::array kill_sentences{
    fault_sentence{"kill", "the program of ", " is killed (SIGKILL)"}};

/// Both end the program while its machine runs on, so a failure after either is one bug.
constexpr std::array kill_includes{fault_kind::stop};

constexpr fault_placement kill_placement{
    .name = "kill",
    .suits = suits_every_moment,
    .nodes_min = 1,
    .hits_several_nodes = true,
    .interrupts_recovery = true,
    .generator = gen::fault_by<place_kill>,
};

}  // namespace

constinit const fault_row kill_row{
    .plural = "kills",
    .usual = false,
    .makes_faulty = true,
    .needs_program = true,
    .scope = {},
    .sizes = kill_sizes,
    .windows = kill_windows,
    .sites = kill_sites,
    .gaps = kill_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        return fault_step{"kill", {draw.node.name()}};
    },
    .impact = node_impact::ends,
    .loses_messages = false,
    .may_be_permanent = true,
    .needs_bound = true,
    .milder = nullptr,
    .includes = kill_includes,
    .effect = &kill_effect,
    .sentences = kill_sentences,
    .in_programs = {.use = program_use::basic,
                    .is_hidden_by_tcp = false,
                    .placement = &kill_placement,
                    .has_other_forms = in_no_plan},
};

}  // namespace partita
