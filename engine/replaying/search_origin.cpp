#include <engine/replaying/search_origin.hpp>

#include <algorithm>
#include <sstream>
#include <vector>

#include <engine/replaying/stored_inputs.hpp>
#include <partita/text/list.hpp>

namespace partita::engine {
namespace {

constexpr const char* selected_input = "selected";
/// The names of the parameters that a search has added to those of the user.
constexpr const char* drawn_input = "drawn";
/// One word for each kind of the plan: its name, then a colon before each size in nanoseconds.
constexpr const char* kinds_input = "kinds";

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
    if (origin.plan) finding.inputs[kinds_input] = encode_kinds(*origin.plan);
    if (!origin.fixed_parameters) return;
    std::vector<std::string> drawn;
    for (const auto& [name, value] : finding.schedule.application.parameters) {
        if (!origin.fixed_parameters->contains(name)) drawn.push_back(name);
    }
    if (!drawn.empty()) finding.inputs[drawn_input] = joined(drawn, " ");
}

search_origin origin_of(const counterexample& finding) {
    search_origin origin;
    if (finding.inputs.contains(selected_input))
        origin.property = finding.inputs.at(selected_input);
    if (finding.inputs.contains(kinds_input))
        origin.plan = decode_kinds(finding.inputs.at(kinds_input));
    parameter_names fixed = parameters_in(finding.schedule.application);
    for (const std::string& each : words_in(stored_input(finding, drawn_input))) fixed.erase(each);
    origin.fixed_parameters = std::move(fixed);
    return origin;
}

}  // namespace partita::engine
