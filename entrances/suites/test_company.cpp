#include <entrances/suites/test_company.hpp>

#include <algorithm>
#include <array>
#include <string_view>

#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>
#include <partita/text/shell_words.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine {
namespace {

/// Stored schedules have these words.
constexpr std::array<std::string_view, 7> relation_names{
    "among", "after", "overlaps", "needs", "retries", "reordered", "programs"};

}  // namespace

std::string label_of(const test_company& company) {
    std::vector<std::string> words{
        std::string(relation_names.at(static_cast<std::size_t>(company.relation))),
        std::to_string(company.order)};
    words.insert(words.end(), company.others.begin(), company.others.end());
    return one_line_of(words);
}

std::optional<test_company> company_in(const schedule& input) {
    const auto label = input.application.parameters.find(std::string(together_parameter));
    if (label == input.application.parameters.end()) return std::nullopt;
    const auto lines = shell_words(label->second, together_parameter);
    if (!lines || lines->size() != 1 || lines->front().words.size() < 2) return std::nullopt;
    std::vector<std::string> words = lines->front().words;
    for (std::string& each : words) each = unmasked(each, known_secrets());
    const auto* const relation = std::ranges::find(relation_names, words[0]);
    const auto order = parse_number(words[1]);
    if (relation == relation_names.end() || !order || *order > UINT32_MAX) return std::nullopt;
    return test_company{.relation = static_cast<test_relation>(relation - relation_names.begin()),
                        .order = static_cast<std::uint32_t>(*order),
                        .others = {words.begin() + 2, words.end()}};
}

test_selection selection_of(const listed_test& test, const test_company& company) {
    test_selection selection{.names = company.others, .order = company.order};
    selection.names.push_back(test.member_name);
    return selection;
}

// Delta debugging (Zeller and Hildebrandt, 2002). Halving finds the usual single name.
std::vector<std::string> fewest_names(
    std::vector<std::string> names,
    const std::function<bool(const std::vector<std::string>&)>& suffices) {
    constexpr int calls_max = 80;
    int calls = 0;
    const auto try_parts = [&](std::size_t size, bool keeps_part) {
        for (std::size_t first = 0; first < names.size() && calls < calls_max; first += size) {
            std::vector<std::string> candidate;
            for (std::size_t index = 0; index < names.size(); ++index) {
                if ((index >= first && index < first + size) == keeps_part)
                    candidate.push_back(names[index]);
            }
            ++calls;
            if (!suffices(candidate)) continue;
            names = std::move(candidate);
            return true;
        }
        return false;
    };
    for (std::size_t parts = 2; names.size() > 1 && calls < calls_max;) {
        const std::size_t size = (names.size() + parts - 1) / parts;
        if (try_parts(size, true)) {
            parts = 2;
        } else if (parts > 2 && try_parts(size, false)) {
            --parts;
        } else if (size == 1) {
            break;
        } else {
            parts *= 2;
        }
    }
    if (names.size() == 1 && suffices({})) names.clear();
    return names;
}

}  // namespace partita::engine
