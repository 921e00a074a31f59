#include <partita/faults/fault_row.hpp>
#include <partita/faults/gaps.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/faults/placement.hpp>
#include <partita/text/duration.hpp>

namespace partita {
namespace {

constexpr window_form window(std::string_view name, std::string_view summary, on_disk effect,
                             fault_word more = fault_word::none) {
    return {.name = name,
            .ended_by = {},
            .words = {fault_word::node, more, fault_word::none},
            .own = nullptr,
            .usual_time = std::chrono::milliseconds(100),
            .about = summary,
            .effect = effect,
            .weaker = nothing_weaker};
}

bool needs_space(const disk_operation& operation) {
    const bool allocates = operation.verb == disk_verb::resize && operation.bytes > 0;
    return !operation.unsynced &&
           (operation.verb == disk_verb::write || operation.verb == disk_verb::create || allocates);
}

constexpr std::array disk_windows{
    window("slow_disk", "each disk operation of the node takes this much longer",
           {[](const fault_arguments& arguments, disk_operation& operation) {
               if (!operation.unsynced) operation.delay += arguments.time;
           }},
           fault_word::time),
    window("failing_disk", "all disk operations of the node fail, except reads",
           {[](const fault_arguments&, disk_operation& operation) {
               if (!operation.unsynced) operation.error = disk_error::failed;
           }}),
    window("full_disk", "the disk is full", {[](const fault_arguments&, disk_operation& operation) {
               if (needs_space(operation)) operation.error = disk_error::full;
           }})};

template <disk_error error>
disposition fail_with(const fault_arguments&, const passing& context, nemesis&) {
    if (context.operation != nullptr) context.operation->error = error;
    return disposition::pass();
}

/// Linux reserves space for one page after the other, and returns what it has written so far.
disposition fill_disk(const fault_arguments& arguments, const passing& context, nemesis& injector) {
    constexpr std::uint64_t page_bytes = 4096;
    disk_operation* const write = context.operation;
    const std::uint64_t pages = arguments.bit.value_or(0);
    if (write != nullptr && pages != 0 && pages <= write->bytes / page_bytes + 1) {
        const std::uint64_t room = pages * page_bytes - write->offset % page_bytes;
        write->room = room < write->bytes ? room : 0;
    }
    return fail_with<disk_error::full>(arguments, context, injector);
}

std::vector<fault_arguments> offered_failure(const site_offer& offer) {
    return std::vector<fault_arguments>(offer.plan.has_only_slow_disks ? 0 : 1);
}

std::vector<search_gap> disk_gaps(const fault_plan& plan) {
    if (!plan.has_only_slow_disks)
        return {{gap_subject::argument, "writes that a full disk cuts short", "fill"}};
    const std::string text = "disks that fail or are full (disk)";
    return {{gap_subject::kind_part, text, "fail"}, {gap_subject::kind_part, text, "fill"}};
}

constexpr std::array disk_sites{
    site_form{.verb = "slow",
              .place = site_place::disk,
              .keyword = "by",
              .argument = fault_word::time,
              .required = true,
              .own = nullptr,
              .about = "the operation takes this much longer; it blocks a fiber actor or a "
                       "thread of a program, or the whole node if a handler calls it",
              .offered = offered_by_size<fault_kind::disk>,
              .fits = fits_every_message,
              .act =
                  [](const fault_arguments& arguments, const passing& context, nemesis&) {
                      if (context.operation != nullptr) context.operation->delay += arguments.time;
                      return disposition::pass();
                  },
              .weaker = nothing_weaker},
    site_form{.verb = "fail",
              .place = site_place::disk,
              .keyword = {},
              .argument = fault_word::none,
              .required = false,
              .own = nullptr,
              .about = "the operation fails; after a failed sync, later syncs skip its data",
              .offered = offered_failure,
              .fits = fits_every_message,
              .act = fail_with<disk_error::failed>,
              .weaker = nothing_weaker},
    site_form{.verb = "fill",
              .place = site_place::writing,
              .keyword = "pages",
              .argument = fault_word::bit,
              .required = false,
              .own = nullptr,
              .about = "the operation fails because the disk is full; with `pages`, a longer write "
                       "of a program stores that many pages of 4 KiB, and returns their size",
              .offered = offered_failure,
              .fits = fits_every_message,
              .act = fill_disk,
              .weaker = nothing_weaker}};

constexpr std::array disk_sizes{duration(std::chrono::seconds(3))};

/// One operation fails, or all for some time if the moment has no site.
placed_fault place_disk_error(const placement_draw& draw, const char* verb, const char* window) {
    if (!draw.place.site.empty()) return draw.at_site(verb);
    return {draw.just_before(), fault_step{window, {draw.place.node.name()}}, draw.length()};
}

/// A moment does not have the size of its write. One within a page fails in any case.
placed_fault place_full_disk(const placement_draw& draw) {
    placed_fault fault = place_disk_error(draw, "fill", "full_disk");
    auto* const line = std::get_if<deviation>(&fault.line);
    if (line != nullptr && *gen::coin()) line->arguments = {"pages", "1"};
    return fault;
}

bool has_disk_errors(const fault_plan& plan) { return !plan.has_only_slow_disks; }

placed_fault place_failing_disk(const placement_draw& draw) {
    return place_disk_error(draw, "fail", "failing_disk");
}

bool suits_disk(const moment& place) {
    return place.kind == moment_kind::write || place.kind == moment_kind::sync ||
           place.kind == moment_kind::time;
}

constexpr fault_placement failing_disk_placement{.name = "failing disk",
                                                 .suits = suits_disk,
                                                 .nodes_min = 1,
                                                 .hits_several_nodes = false,
                                                 .interrupts_recovery = true,
                                                 .generator = gen::fault_by<place_failing_disk>,
                                                 .is_in_plan = has_disk_errors};

constexpr fault_placement full_disk_placement{
    .name = "full disk",
    .suits =
        [](const moment& it) {
            return it.kind == moment_kind::time || is_site_of(site_place::writing, it.site.parts());
        },
    .nodes_min = 1,
    .hits_several_nodes = false,
    .interrupts_recovery = true,
    .generator = gen::fault_by<place_full_disk>,
    .is_in_plan = has_disk_errors,
    .next = &failing_disk_placement};

placed_fault place_slowness(const placement_draw& draw) {
    using namespace std::chrono_literals;
    const duration length = draw.length().value();
    if (!draw.place.site.empty()) return draw.at_site("slow", "by", length);
    const bool is_free = draw.plan.sizes.at(static_cast<std::size_t>(draw.kind)).empty();
    const duration delay = is_free ? *gen::magnitude(1ms, length) : length;
    return {draw.place.time, fault_step{"slow_disk", {draw.place.node.name(), to_text(delay)}},
            draw.wanted_length};
}

constexpr fault_placement disk_placement{
    .name = "slow disk",
    .suits = suits_disk,
    .nodes_min = 1,
    .hits_several_nodes = false,
    .interrupts_recovery = false,
    .generator = gen::fault_by<place_slowness>,
    .next = &full_disk_placement,
};

}  // namespace

bool is_disk_error(const fault_step& line) {
    return line.name == "full_disk" || line.name == "failing_disk";
}

bool is_disk_error(const deviation& line) { return line.action == "fill" || line.action == "fail"; }

constinit const fault_row disk_row{
    .plural = "disk faults",
    .usual = false,
    .makes_faulty = false,
    .needs_program = false,
    .scope = "failing, full, slow",
    .sizes = disk_sizes,
    .windows = disk_windows,
    .sites = disk_sites,
    .gaps = disk_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        const window_form& form = draw.plan.has_only_slow_disks
                                      ? disk_windows.front()
                                      : disk_windows[draw.bits % disk_windows.size()];
        return fault_step{std::string(form.name), {draw.node.name()}};
    },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = false,
    .milder = nullptr,
    .includes = {},
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = &disk_placement,
                    .has_other_forms = in_no_plan}};

}  // namespace partita
