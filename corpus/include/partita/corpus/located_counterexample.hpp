#pragma once

#include <string_view>

#include <partita/corpus/counterexample.hpp>
#include <partita/schedules/codec.hpp>

namespace partita {

/// A counterexample with the line numbers of its file.
struct located_counterexample {
    counterexample finding;
    located_schedule file;  ///< in the order of the file; `finding` has the deviations sorted
};

/// Like parse_counterexample(), but keeps line numbers.
[[nodiscard]] result<located_counterexample> locate_counterexample(std::string_view text,
                                                                   std::string_view source);

}  // namespace partita
