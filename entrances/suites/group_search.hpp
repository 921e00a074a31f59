#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <entrances/suites/test_search.hpp>

namespace partita::engine {

/// Many tests can take longer together than any of them may alone.
inline constexpr const char* bound_of_many = "recovers=24h";

/// Runs the tests of one group together: as the user's command does, in other orders, and at the
/// same time. It shrinks a failure to the few tests that it needs. All functions throw
/// `interrupted` after a signal.
class group_search {
   public:
    /// Nothing unless the test has a group with several tests. All arguments must outlive this.
    [[nodiscard]] static std::optional<group_search> around(const listed_test&,
                                                            std::span<const listed_test> all,
                                                            const suite_context&,
                                                            const isolation_options&);

    /// Runs the user's command, and compares its report with the list. A test that fails alone too
    /// is left to its own first run.
    [[nodiscard]] test_findings run_whole() const;
    /// Call if the test has failed alone with all seeds. If it passes in the user's command, this
    /// replaces the failure by one that says why. `whole` is that command's report, or null.
    void explain_lone_failure(const listed_test&, const runner_report* whole, test_findings&) const;
    /// Call if the test was skipped alone. If it passes in the user's command, this finds the tests
    /// that it needs.
    void explain_lone_skip(const listed_test&, const runner_report& whole, test_findings&) const;
    /// The test in that company.
    [[nodiscard]] listed_test in_company(const listed_test&, const test_company&) const;

    /// Tries the orders after the first `earlier` ones. Failures of the `excluded` member names do
    /// not count. The whole command has the empty name.
    [[nodiscard]] test_findings search_orders(const test_search_limits&, std::uint64_t earlier,
                                              std::set<std::string> excluded) const;
    /// Searches the stalls of a few of these tests at a time.
    [[nodiscard]] test_findings search_overlaps(const test_search_limits&,
                                                std::vector<std::string> candidates) const;

    /// The number of other orders that are worth a trial.
    [[nodiscard]] std::uint64_t orders() const;
    /// The tests that have passed, and that the user's command runs at the same time as others.
    [[nodiscard]] std::vector<std::string> overlapping(const runner_report& whole) const;

   private:
    /// A trial without faults, and its runner's report.
    struct reported_run : undisturbed_run {
        runner_report report;
    };

    group_search(const listed_test& whole, std::span<const listed_test> all, const suite_context&,
                 const isolation_options&);

    /// Null unless exactly one test has that member name.
    [[nodiscard]] const listed_test* member_named(const std::string&) const;
    [[nodiscard]] reported_run run(const listed_test&, test_findings&) const;
    [[nodiscard]] listed_test launching(const test_selection&) const;
    [[nodiscard]] bool overlaps(const std::string& name, const runner_report&) const;
    [[nodiscard]] std::vector<std::string> suspects_of(const std::string& name,
                                                       const runner_report&) const;
    [[nodiscard]] bool passes_on_retry(test_selection, test_findings&) const;
    [[nodiscard]] test_status status_of_order(std::optional<std::uint32_t> order, const schedule&,
                                              test_findings&) const;
    [[nodiscard]] test_failure explained(const listed_test& victim, const reported_run&,
                                         std::uint32_t order, test_findings&) const;
    [[nodiscard]] test_failure unexplained(const listed_test& victim, const reported_run&,
                                           std::uint32_t order, test_findings&) const;
    [[nodiscard]] bool fails_as_whole(const reported_run&) const;
    [[nodiscard]] std::optional<test_company> needed_by(const listed_test&, const runner_report&,
                                                        std::uint32_t order, test_findings&) const;
    [[nodiscard]] std::optional<test_failure> unlisted_in(const reported_run&) const;
    [[nodiscard]] std::optional<test_failure> race_among(const std::vector<std::string>& names,
                                                         test_search_limits, test_findings&) const;
    [[nodiscard]] test_failure with_fewest_tests(test_failure race, std::vector<std::string> names,
                                                 const test_search_limits&, test_findings&) const;

    const listed_test& whole_;
    const test_group& group_;
    /// By their member names. Null for a name that several tests have.
    std::map<std::string, const listed_test*> members_;
    const suite_context& context_;
    const isolation_options& isolation_;
};

/// Makes it a failure of that test in that company.
[[nodiscard]] test_failure attributed(test_failure, const listed_test&, const test_company&);

}  // namespace partita::engine
