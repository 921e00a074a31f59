#pragma once

#include <cli/suites/suite_report.hpp>

namespace partita::cli {

/// Explains each failure on a page of its own, where the options or the environment ask for that,
/// and notes the files in the results. The page of `--html` is that of the worst one.
/// Requires: an `interruptions` object exists.
void write_pages(const session&, const suite_arguments&, suite_results&);

}  // namespace partita::cli
