#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <entrances/suites/test_suite.hpp>
#include <partita/runtime/describe.hpp>

/// The other tests that matter to a trial of a test.
namespace partita::engine {

enum class test_relation : std::uint8_t {
    among,      ///< they run too, and nothing more is known
    after,      ///< the test fails if they have run before it
    overlaps,   ///< it fails if they run at the same time
    needs,      ///< it fails alone, and passes after them
    retries,    ///< there are none: it fails alone, and passes if its runner may repeat it
    reordered,  ///< all run, in a drawn order, and nothing more is known
    programs    ///< the others are whole programs, which fail only on one machine
};

struct test_company {
    test_relation relation = test_relation::among;
    std::uint32_t order = 0;            ///< see test_selection
    std::vector<std::string> others{};  ///< their member names, in the order in which they run

    /// Whether the trial of the failure runs other tests too.
    [[nodiscard]] bool is_in_trial() const {
        return relation != test_relation::needs && relation != test_relation::retries;
    }
    bool operator==(const test_company&) const = default;
};
PARTITA_MESSAGE(test_company, relation, order, others)

/// The value of together_parameter: `after 0 TestDollar`.
[[nodiscard]] std::string label_of(const test_company&);
/// Nothing if the schedule has no such label.
[[nodiscard]] std::optional<test_company> company_in(const schedule&);

/// The test after the others.
[[nodiscard]] test_selection selection_of(const listed_test&, const test_company&);

/// Returns a part of the names for which `suffices` is true, and from which no single name can be
/// removed, unless that takes too many calls. It assumes that all names suffice.
[[nodiscard]] std::vector<std::string> fewest_names(
    std::vector<std::string> names,
    const std::function<bool(const std::vector<std::string>&)>& suffices);

}  // namespace partita::engine
