#include <partita/faults/gaps.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>

namespace partita {
namespace {

/// Matches any name that the application registered; the application parses the arguments.
constexpr std::array custom_windows{
    window_form{.name = "NAME",
                .ended_by = {},
                .words = {fault_word::rest, fault_word::none, fault_word::none},
                .own = nullptr,
                .usual_time = {},
                .about = "an application-defined fault",
                .effect = by_application{},
                .weaker = nothing_weaker}};

constexpr std::array custom_sites{site_form{
    .verb = "strike",
    .place = site_place::node,
    .keyword = "with",
    .argument = fault_word::rest,
    .required = true,
    .own = nullptr,
    .about = "a custom fault begins, on that node if it affects single nodes",
    .offered =
        [](const site_offer& offer) {
            std::vector<fault_arguments> all;
            for (const fault_step& each : offer.custom) {
                fault_arguments& arguments = all.emplace_back();
                arguments.words = each.arguments;
                // A usage that begins with NODE targets a single node.
                if (!arguments.words.empty() && arguments.words.front() == "NODE") {
                    arguments.text = "NODE";
                    arguments.words.erase(arguments.words.begin());
                }
                arguments.words.insert(arguments.words.begin(), each.name);
            }
            return all;
        },
    .fits = fits_every_message,
    .act =
        [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
            if (injector.is_settling()) return disposition::pass();
            read_fault fault;
            fault.name = arguments.words.front();
            fault.form = &custom_windows.front();
            fault.arguments.words.assign(arguments.words.begin() + 1, arguments.words.end());
            fault.words = {fault.name, fault.arguments.words};
            if (arguments.text == "NODE") {
                fault.arguments.node = context.here;
                fault.words.arguments.insert(fault.words.arguments.begin(), context.here.name());
            }
            injector.apply(fault);
            return disposition::pass();
        },
    .weaker = nothing_weaker}};

std::vector<search_gap> custom_gaps(const fault_plan&) {
    return {{gap_subject::argument, "custom faults with other arguments than a sample", "strike"}};
}

}  // namespace

constinit const fault_row custom_row{
    .plural = "custom faults",
    .usual = false,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = {},
    .windows = custom_windows,
    .sites = custom_sites,
    .gaps = custom_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        if (draw.custom.empty()) return std::nullopt;
        return draw.custom[draw.bits % draw.custom.size()];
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
                    .is_hidden_by_tcp = false,
                    .placement = nullptr,
                    .has_other_forms = in_every_plan}};

}  // namespace partita
