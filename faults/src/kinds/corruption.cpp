#include <algorithm>

#include <partita/faults/gaps.hpp>
#include <partita/faults/kind.hpp>

namespace partita {
namespace {

disposition flip(const envelope& message, std::uint64_t bit) {
    payload bytes = message.payload;
    if (bytes.size() != 0) {
        const std::uint64_t index = bit % (bytes.size() * 8);
        bytes.bytes()[index / 8] ^= static_cast<std::byte>(1u << (index % 8));
    }
    return disposition::rewrite(std::move(bytes), "bit flipped");
}

disposition flip_all(const fault_arguments& arguments, const passing& context) {
    if (!context.is_sent() || !context.touches(arguments)) return {};
    return flip(context.message, arguments.bit ? *arguments.bit : context.random.next());
}

constexpr std::array corruption_windows{window_form{
    .name = "corruption",
    .ended_by = {},
    .words = {fault_word::node, fault_word::peer, fault_word::bit},
    .own = nullptr,
    .usual_time = {},
    .about =
        "flips one bit of each message that the node sends; without `bit`, the seed selects it",
    .effect = on_messages{flip_all},
    .weaker = nothing_weaker}};

const message_rewrite* rewrite_for(const fault_arguments& arguments, const passing& context) {
    const auto match = std::find_if(
        context.rewrites.begin(), context.rewrites.end(), [&](const message_rewrite& each) {
            return each.name == arguments.text && each.type_hash == context.message.type->hash;
        });
    return match == context.rewrites.end() ? nullptr : &*match;
}

constexpr own_word rewrite_name{.shown = "NAME",
                                .expected = "the name of a rewrite",
                                .example = "no",
                                .fits = [](std::string_view word) { return !word.empty(); }};

constexpr std::array corruption_sites{
    site_form{.verb = "corrupt",
              .place = site_place::leaving,
              .keyword = "bit",
              .argument = fault_word::bit,
              .required = false,
              .own = nullptr,
              .about = "flips one bit of the payload; without `bit`, the site selects it",
              .offered = offered_by_size<fault_kind::corruption>,
              .fits = fits_every_message,
              .act =
                  [](const fault_arguments& arguments, const passing& context, nemesis&) {
                      return flip(context.message, arguments.bit.value_or(context.site.value));
                  },
              .weaker = nothing_weaker},
    site_form{
        .verb = "rewrite",
        .place = site_place::leaving,
        .keyword = "as",
        .argument = fault_word::own,
        .required = true,
        .own = &rewrite_name,
        .about = "alters the message with the application's rewrite of that name",
        .offered =
            [](const site_offer& offer) {
                std::vector<fault_arguments> all;
                for (const message_rewrite& each : offer.rewrites) {
                    all.emplace_back().text = each.name;
                }
                return all;
            },
        .fits = [](const fault_arguments& arguments,
                   const passing& context) { return rewrite_for(arguments, context) != nullptr; },
        .act =
            [](const fault_arguments& arguments, const passing& context, nemesis&) {
                const message_rewrite* const rewrite = rewrite_for(arguments, context);
                if (rewrite == nullptr) return disposition::pass();
                return disposition::rewrite(rewrite->apply(context.message.payload.bytes()),
                                            "rewritten");
            },
        .weaker = nothing_weaker}};

std::vector<search_gap> corruption_gaps(const fault_plan&) {
    return {
        {gap_subject::argument, "more than one choice of the flipped bit in a message", "corrupt"}};
}

}  // namespace

constinit const fault_row corruption_row{
    .plural = "corruptions",
    .usual = false,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = {},
    .windows = corruption_windows,
    .sites = corruption_sites,
    .gaps = corruption_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        return corruption(draw.node.name());
    },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = false,
    .milder = nullptr,
    .includes = {},
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::on_request,
                    .is_hidden_by_tcp = true,
                    .placement = nullptr,
                    .has_other_forms = in_every_plan}};

}  // namespace partita
