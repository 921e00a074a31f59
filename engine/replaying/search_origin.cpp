#include <engine/replaying/search_origin.hpp>

#include <algorithm>
#include <sstream>
#include <vector>

#include <engine/replaying/stored_inputs.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita::engine {
namespace {

constexpr const char* selected_input = "selected";
/// The names of the parameters that a search has added to those of the user.
constexpr const char* drawn_input = "drawn";
/// One word for each kind of the plan: its name, then a colon before each size in nanoseconds.
constexpr const char* kinds_input = "kinds";

/// The tolerance, the three switches, each bounded kind with its count, and the nodes.
constexpr const char* limits_input = "plan";

/// Other names are stored after `@`, because they may equal a kind of fault.
bool is_numbered_node(std::string_view word) {
    return word.starts_with('n') && parse_number(word.substr(1));
}

std::string encode_limits(const fault_plan& plan) {
    std::ostringstream text;
    text << plan.tolerance << ' ' << plan.membership << ' ' << plan.has_only_slow_disks << ' '
         << plan.allows_full_stop;
    for (const fault_kind kind : all_fault_kinds()) {
        if (plan.allows(kind) && plan.most_of(kind) != fault_plan::unbounded)
            text << ' ' << to_text(kind) << ' ' << plan.most_of(kind);
    }
    for (const node_id each : plan.nodes)
        text << (is_numbered_node(each.name()) ? " " : " @") << each.name();
    return text.str();
}

fault_plan with_limits(const fault_plan& kinds, const std::string& text) {
    fault_plan plan = kinds;
    std::istringstream words(text);
    if (!(words >> plan.tolerance >> plan.membership >> plan.has_only_slow_disks >>
          plan.allows_full_stop))
        return kinds;
    for (std::string word; words >> word;) {
        const result<fault_kind> kind = parse_fault_kind(word);
        if (std::uint32_t count = 0; kind && words >> count) plan.allow(*kind, count);
        if (word.starts_with('@')) plan.nodes.emplace_back(word.substr(1));
        if (is_numbered_node(word)) plan.nodes.emplace_back(word);
    }
    return plan;
}

std::string encode_kinds(const fault_plan& plan) {
    std::vector<std::string> words;
    for (const fault_kind kind : all_fault_kinds()) {
        if (!plan.allows(kind)) continue;
        std::string& word = words.emplace_back(to_text(kind));
        for (const duration size : plan.sizes.at(static_cast<std::size_t>(kind)))
            word += ":" + std::to_string(size.count());
    }
    return joined(words, " ");
}

std::optional<fault_plan> decode_kinds(const std::string& text) {
    fault_plan plan;
    for (std::string word : words_in(text)) {
        std::ranges::replace(word, ':', ' ');
        std::istringstream fields(word);
        std::string name;
        fields >> name;
        const result<fault_kind> kind = parse_fault_kind(name);
        if (!kind) return std::nullopt;
        std::vector<duration> sizes;
        for (duration::rep size = 0; fields >> size;) sizes.emplace_back(size);
        plan.allow(*kind).sized(*kind, std::move(sizes));
    }
    return plan;
}

}  // namespace

parameter_names parameters_in(const application_reference& reference) {
    parameter_names names;
    for (const auto& [name, value] : reference.parameters) names.insert(name);
    return names;
}

search_origin origin_of(const subject& target, const fault_plan& plan) {
    return {target.property, parameters_in(target.base.application), plan};
}

void store_origin(const search_origin& origin, counterexample& finding) {
    finding.inputs.insert(origin.inputs.begin(), origin.inputs.end());
    if (origin.property) finding.inputs[selected_input] = *origin.property;
    if (origin.plan) {
        finding.inputs[kinds_input] = encode_kinds(*origin.plan);
        finding.inputs[limits_input] = encode_limits(*origin.plan);
    }
    if (!origin.fixed_parameters) return;
    std::vector<std::string> drawn;
    for (const auto& [name, value] : finding.schedule.application.parameters) {
        if (!origin.fixed_parameters->contains(name)) drawn.push_back(name);
    }
    if (!drawn.empty()) finding.inputs[drawn_input] = joined(drawn, " ");
}

void forget_plan(counterexample& finding) { finding.inputs.erase(kinds_input); }

search_origin origin_of(const counterexample& finding) {
    search_origin origin;
    if (finding.inputs.contains(selected_input))
        origin.property = finding.inputs.at(selected_input);
    if (finding.inputs.contains(kinds_input))
        origin.plan = decode_kinds(finding.inputs.at(kinds_input));
    if (origin.plan) origin.plan = with_limits(*origin.plan, stored_input(finding, limits_input));
    parameter_names fixed = parameters_in(finding.schedule.application);
    for (const std::string& each : words_in(stored_input(finding, drawn_input))) fixed.erase(each);
    origin.fixed_parameters = std::move(fixed);
    return origin;
}

}  // namespace partita::engine
