#include <partita/faults/gaps.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>

#include "programs.hpp"

namespace partita {
namespace {

constexpr std::array segmentation_sites{
    site_form{.verb = "split",
              .place = site_place::received_packet,
              .keyword = "after",
              .argument = fault_word::bit,
              .required = false,
              .own = nullptr,
              .about = "the program can read the first N bytes, or half, before the rest arrives",
              .offered =
                  [](const site_offer&) {
                      std::vector<fault_arguments> both(2);
                      both[1].bit = 1;  // inside any header that states a length
                      return both;
                  },
              .fits = fits_stream<stream_action::split>,
              .act = alter_stream_here<stream_action::split>,
              .weaker = nothing_weaker},
    site_form{.verb = "join",
              .place = site_place::received_packet,
              .keyword = {},
              .argument = fault_word::none,
              .required = false,
              .own = nullptr,
              .about = "the data becomes readable together with that of the next packet",
              .offered = offered_by_size<fault_kind::segmentation>,
              .fits = fits_stream<stream_action::join>,
              .act = alter_stream_here<stream_action::join>,
              .weaker = nothing_weaker}};

std::vector<search_gap> segmentation_gaps(const fault_plan&) {
    return {{gap_subject::argument, "splits at other offsets of a packet", "split"}};
}

constexpr fault_effect segmentation_effect{.key = "segmentations",
                                           .singular = "split or joined packet",
                                           .plural = "split or joined packets"};

constexpr std::array segmentation_sentences{
    fault_sentence{"split", "", " receives the next packet in two parts"},
    fault_sentence{"join", "", " receives the next two packets as one"}};

bool suits_received_data(const moment& place) {
    // A site may have the name of its request in place of the packet's type.
    const bool is_named = place.connection != 0 && (place.begins_request || place.begins_reply);
    return (is_named || suits_stream_data(place)) && place.site.parts().is_at_receive();
}

placed_fault place_segmentation(const placement_draw& draw) {
    if (*gen::coin()) return draw.at_site("join");
    placed_fault fault = draw.at_site("split");
    if (*gen::coin()) std::get<deviation>(fault.line).arguments = {"after", "1"};
    return fault;
}

constexpr fault_placement segmentation_placement{.name = "split or joined data",
                                                 .suits = suits_received_data,
                                                 .nodes_min = 1,
                                                 .hits_several_nodes = false,
                                                 .interrupts_recovery = false,
                                                 .generator = gen::fault_by<place_segmentation>};

}  // namespace

constinit const fault_row segmentation_row{
    .plural = "split or joined packets",
    .usual = false,
    .makes_faulty = false,
    .needs_program = true,
    .scope = "split in the middle or after one byte",
    .sizes = {},
    .windows = {},
    .sites = segmentation_sites,
    .gaps = segmentation_gaps,
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = &segmentation_effect,
    .sentences = segmentation_sentences,
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = &segmentation_placement,
                    .has_other_forms = in_no_plan}};

}  // namespace partita
