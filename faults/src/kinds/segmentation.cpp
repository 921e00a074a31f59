#include <partita/faults/gaps.hpp>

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
    .draw = [](const fault_draw&) -> std::optional<fault_step> { return std::nullopt; }};

}  // namespace partita
