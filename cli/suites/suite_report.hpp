#pragma once

#include <string>

#include <cli/searches/search_options.hpp>
#include <cli/searches/suite_options.hpp>
#include <entrances/suites/suite_run.hpp>

/// The result of `partita test` in its three forms.
namespace partita::cli {

struct suite_arguments : search_options {
    suite_options suite;
    std::optional<std::uint64_t> seed;
    std::optional<std::uint64_t> trials_max;
    bool runs_once = false;
};

struct suite_report {
    const session& invocation;
    const suite_arguments& args;
    const suite_results& results;
    conclusion end = args.conclusion_of(facts_of(results, args.suite.plan.kinds.has_value()));

    [[nodiscard]] std::string as_text() const;
    [[nodiscard]] std::string as_json_text() const;
    [[nodiscard]] std::string as_junit() const;
};

}  // namespace partita::cli
