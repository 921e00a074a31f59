#include <entrances/suites/program_search.hpp>

#include <string>
#include <vector>

#include <entrances/suites/group_search.hpp>

namespace partita::engine {

test_findings run_all_programs(const listed_test& all, const suite_context& context,
                               const isolation_options& isolation) {
    // Each round takes several runs of the programs, and the suite has failed by then.
    constexpr int failing_programs_max = 3;
    test_findings findings;
    const auto run = [&](const std::vector<std::string>& names) {
        listed_test part = all;
        part.command = all.group->launch_of({.names = names}).command;
        ++findings.trials;
        return test_search(context, part, isolation).run({bound_of_many});
    };
    const auto fails = [&](const std::vector<std::string>& it) {
        return !it.empty() && run(it).result.verdict != verdict::holds;
    };
    std::vector<std::string> names = all.group->programs;
    for (int round = 0; round < failing_programs_max && names.size() > 1 && fails(names); ++round) {
        const std::vector<std::string> least = fewest_names(names, fails);
        if (least.size() == 1) {
            std::erase(names, least.front());
            continue;
        }
        const undisturbed_run failing = run(least);
        const test_status status = failing.result.verdict != verdict::violated
                                       ? test_status::unsupported
                                   : all.group->shuffles ? test_status::flaky
                                                         : test_status::failing;
        findings.failures = {attributed(failure_with(status, failing.target.base, failing.result),
                                        all,
                                        {.relation = test_relation::programs, .others = least})};
        break;
    }
    return findings;
}

}  // namespace partita::engine
