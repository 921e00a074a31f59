#include <partita/faults/gaps.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/runtime/node.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>

#include "programs.hpp"

namespace partita {
namespace {

constexpr std::uint16_t error_status_min = 400;
constexpr std::uint16_t error_status_max = 599;

std::optional<std::uint16_t> error_status_in(std::string_view word) {
    return parse_number<std::uint16_t>(word, error_status_min, error_status_max);
}

constexpr own_word status_word{
    .shown = "CODE",
    .expected = "a status from 400 to 599",
    .example = "503",
    .fits = [](std::string_view word) { return error_status_in(word).has_value(); }};

constexpr const char* verb_of(proxy_fault fault) {
    return fault == proxy_fault::reject ? "reject" : "override";
}

/// A limit on the rate turns a request away, so 429 never follows an effect.
std::span<const char* const> searched_statuses(proxy_fault fault) {
    static constexpr std::array all{"500", "503", "429"};
    return std::span(all).first(fault == proxy_fault::reject ? all.size() : all.size() - 1);
}

template <proxy_fault fault>
void fail_all_calls(const fault_arguments& arguments, node& target, bool enabled) {
    if (auto* const calls = dynamic_cast<call_port*>(target.machine())) {
        calls->fail_calls({fault, error_status_in(arguments.text).value()},
                          arguments.peer.value_or(node_id{}), enabled);
    }
}

template <proxy_fault fault>
constexpr window_form error_window(std::string_view summary) {
    return {.name = verb_of(fault),
            .ended_by = {},
            .words = {fault_word::node, fault_word::peer, fault_word::own},
            .own = &status_word,
            .usual_time = {},
            .about = summary,
            .effect = on_ports{fail_all_calls<fault>},
            .weaker = nothing_weaker};
}

constexpr std::array error_reply_windows{
    error_window<proxy_fault::reject>(
        "calls in HTTP or gRPC get this error, and do not reach the node's program"),
    error_window<proxy_fault::replace>(
        "the program handles such calls, but this error takes the place of each reply")};

template <proxy_fault fault>
disposition fail_call_here(const fault_arguments& arguments, const passing& context,
                           nemesis& injector) {
    // A schedule may name any packet.
    if (!fits_call<fault>(arguments, context)) return disposition::pass();
    injector.programs().count(fault_kind::error_reply);
    injector.programs()
        .calls_of(context.here)
        ->fail_call({fault, error_status_in(arguments.text).value()}, context.message);
    if (arguments.time == duration{0}) {
        injector.note_at(verb_of(fault), context.here);
    } else {
        const std::string caller = context.message.source.node.name();
        injector.apply({verb_of(fault), {context.here.name(), caller, arguments.text}},
                       arguments.time);
    }
    return disposition::pass();
}

template <proxy_fault fault>
constexpr site_form error_site(std::string_view summary) {
    return {.verb = verb_of(fault),
            .place = site_place::received_packet,
            .keyword = "with",
            .argument = fault_word::own,
            .required = true,
            .own = &status_word,
            .about = summary,
            .offered =
                [](const site_offer&) {
                    std::vector<fault_arguments> all;
                    for (const char* const each : searched_statuses(fault))
                        all.emplace_back().text = each;
                    return all;
                },
            .fits = fits_call<fault>,
            .act = fail_call_here<fault>,
            .weaker =
                [](const fault_arguments& arguments, const site_label& site, const site_label&) {
                    if (arguments.time == duration{0}) return std::vector<deviation>{};
                    return std::vector{deviation{verb_of(fault), site, {"with", arguments.text}}};
                }};
}

constexpr std::array error_reply_sites{
    error_site<proxy_fault::reject>(
        "the call gets this error, and does not reach the program; with `for`, so do the caller's "
        "later calls"),
    error_site<proxy_fault::replace>(
        "the same, but the program handles the call, and the error takes the place of its reply")};

std::vector<search_gap> error_reply_gaps(const fault_plan&) {
    const std::string others = "error replies that last, or have other statuses than 429, 500, 503";
    return {{gap_subject::argument, others, "reject"},
            {gap_subject::argument, others, "override"},
            {gap_subject::argument, "429 after a call has had its effect", "override"},
            {gap_subject::no_schedule, "error replies on encrypted connections"}};
}

placed_fault place_error_reply(const placement_draw& draw) {
    const proxy_fault fault = *gen::coin() ? proxy_fault::reject : proxy_fault::replace;
    const std::optional<duration> length = *gen::coin() ? draw.length() : duration{0};
    placed_fault placed = draw.at_site(verb_of(fault), "for", length);
    std::vector<std::string>& words = std::get<deviation>(placed.line).arguments;
    words.insert(words.begin(), {"with", gen::pick(searched_statuses(fault))});
    return placed;
}

constexpr fault_effect error_reply_effect{
    .key = "error_replies", .singular = "error reply", .plural = "error replies"};

constexpr std::array error_reply_sentences{
    fault_sentence{"reject", "Partita answers with an error, and keeps the call from ", ""},
    fault_sentence{"override", "",
                   " handles the call, but Partita replaces its reply by an error"}};

constexpr fault_placement error_reply_placement{.name = "error reply",
                                                .suits = suits_http_call,
                                                .nodes_min = 2,
                                                .hits_several_nodes = false,
                                                .interrupts_recovery = false,
                                                .generator = gen::fault_by<place_error_reply>};

}  // namespace

constinit const fault_row error_reply_row{
    .plural = "error replies",
    .usual = false,
    .makes_faulty = false,
    .needs_program = true,
    .scope = {},
    .sizes = {},
    .windows = error_reply_windows,
    .sites = error_reply_sites,
    .gaps = error_reply_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        return fault_step{"reject", {draw.node.name(), "503"}};
    },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = true,
    .milder = nullptr,
    .includes = {},
    .effect = &error_reply_effect,
    .sentences = error_reply_sentences,
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = &error_reply_placement,
                    .has_other_forms = in_no_plan,
                    .need = program_need::services},
};

}  // namespace partita
