#include <string>
#include <vector>

#include <partita/faults/gaps.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/faults/placement.hpp>

namespace partita {
namespace {

/// A batch of the storage has none: it can be lost, but has no offset and no bits.
bool has_bytes(const fault_arguments&, const passing& context) {
    return context.operation->bytes != 0;
}

constexpr site_form silent_fault(std::string_view verb, std::string_view summary,
                                 disposition (*act)(const fault_arguments&, const passing&,
                                                    nemesis&),
                                 std::string_view keyword = {}) {
    return {.verb = verb,
            .place = site_place::writing,
            .keyword = keyword,
            .argument = keyword.empty() ? fault_word::none : fault_word::bit,
            .required = false,
            .own = nullptr,
            .about = summary,
            .offered = [](const site_offer&) { return std::vector<fault_arguments>(1); },
            .fits = keyword.empty() ? fits_every_message : has_bytes,
            .act = act,
            .weaker = nothing_weaker};
}

/// Applies `damage` with the line's number, or else with one that the site selects.
template <void (*damage)(disk_operation& file, std::uint64_t number)>
constexpr site_form damage_at_rest(std::string_view verb, std::string_view keyword,
                                   std::string_view summary) {
    return {.verb = verb,
            .place = site_place::at_rest,
            .keyword = keyword,
            .argument = keyword.empty() ? fault_word::none : fault_word::bit,
            .required = false,
            .own = nullptr,
            .about = summary,
            .offered = [](const site_offer&) { return std::vector<fault_arguments>{}; },
            .fits = fits_every_message,
            .act =
                [](const fault_arguments& arguments, const passing& context, nemesis&) {
                    if (context.operation != nullptr)
                        damage(*context.operation, arguments.bit.value_or(context.site.value));
                    return disposition::pass();
                },
            .weaker = nothing_weaker};
}

void flip_bit(disk_operation& file, std::uint64_t bit) { file.flipped = bit; }
void shorten_file(disk_operation& file, std::uint64_t size) {
    if (file.bytes != 0 && size != file.bytes) file.bytes = size % file.bytes;
}
void revert_file(disk_operation& file, std::uint64_t) { file.lost = true; }
void spoil_block(disk_operation& file, std::uint64_t offset) {
    if (file.bytes == 0) return;
    file.error = disk_error::failed;
    file.offset = offset % file.bytes;
}

constexpr std::array disk_corruption_sites{
    silent_fault("lose", "the write reports success but is discarded",
                 [](const fault_arguments&, const passing& context, nemesis&) {
                     if (context.operation != nullptr) context.operation->lost = true;
                     return disposition::pass();
                 }),
    silent_fault(
        "misdirect", "the write goes to that offset; by default, directly after the intended range",
        [](const fault_arguments& arguments, const passing& context, nemesis&) {
            disk_operation* const operation = context.operation;
            if (operation != nullptr)
                operation->offset = arguments.bit.value_or(operation->offset + operation->bytes);
            return disposition::pass();
        },
        "to"),
    silent_fault(
        "rot", "one bit of the data is flipped when it is read; without `bit`, the site selects it",
        [](const fault_arguments& arguments, const passing& context, nemesis&) {
            if (context.operation != nullptr)
                context.operation->flipped = arguments.bit.value_or(context.site.value);
            return disposition::pass();
        },
        "bit"),
    damage_at_rest<flip_bit>("flip", "bit",
                             "after a crash, this bit of a program's file is flipped"),
    damage_at_rest<shorten_file>("truncate", "to",
                                 "after a crash, the file has only this many bytes"),
    damage_at_rest<revert_file>(
        "revert", {}, "after a crash, the file is as it was at the last boot or after the set-up"),
    damage_at_rest<spoil_block>(
        "spoil", "byte",
        "after a crash, reading the block with this byte fails until it is written")};

std::vector<search_gap> disk_corruption_gaps(const fault_plan&) {
    const std::string at_rest = "damage to the files of programs at rest";
    return {{gap_subject::kind_part, at_rest, "flip"},
            {gap_subject::kind_part, at_rest, "truncate"},
            {gap_subject::kind_part, at_rest, "revert"},
            {gap_subject::kind_part, at_rest, "spoil"},
            {gap_subject::argument, "more than one offset of a misdirected write", "misdirect"},
            {gap_subject::argument, "more than one choice of the rotten bit in a write", "rot"}};
}

}  // namespace

constinit const fault_row disk_corruption_row{
    .plural = "writes lost, misdirected or rotten",
    .usual = false,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = {},
    .windows = {},
    .sites = disk_corruption_sites,
    .gaps = disk_corruption_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = false,
    .milder = nullptr,
    .includes = {},
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::on_request,
                    .is_hidden_by_tcp = false,
                    .placement = nullptr,
                    .has_other_forms = in_every_plan}};

std::vector<deviation> draw_damage_at_rest(const placement_draw& draw) {
    constexpr std::uint64_t number_max = 1 << 30;
    std::vector<std::string> files;
    for (const moment& each : draw.moments) {
        if (each.time > draw.place.time) break;
        if (each.node == draw.place.node && is_site_of(site_place::writing, each.site.parts()))
            files.emplace_back(each.site.parts().object());
    }
    if (files.empty()) return {};
    const std::string file = gen::pick(files) + " #1";
    std::vector<const site_form*> forms;
    for (const site_form& each : disk_corruption_sites) {
        if (each.place == site_place::at_rest) forms.push_back(&each);
    }
    const site_form& form = *gen::pick(forms);
    deviation line{
        std::string(form.verb), site_label(draw.place.node.name() + " at rest " + file), {}};
    if (!form.keyword.empty())
        line.arguments = {std::string(form.keyword), std::to_string(*gen::between(0, number_max))};
    return {line};
}

}  // namespace partita
