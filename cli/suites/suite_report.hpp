#pragma once

#include <string>

#include <cli/suites/suite_run.hpp>

/// The result of `partita test` in its three forms.
namespace partita::cli {

struct suite_report {
    const session& invocation;
    const suite_arguments& args;
    const suite_results& results;

    [[nodiscard]] partita::verdict verdict() const;
    [[nodiscard]] std::string as_text() const;
    [[nodiscard]] std::string as_json_text() const;
    [[nodiscard]] std::string as_junit() const;
};

}  // namespace partita::cli
