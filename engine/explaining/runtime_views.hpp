#pragma once

#include <optional>
#include <string>
#include <vector>

#include <partita/workers/isolation.hpp>

/// The goroutines or the frames of Python at a stall. Each view takes a trial.
namespace partita::engine {

/// What the thread runs at the stall with this number, from 1: `goroutine 7 stalls in ...`. Nothing
/// for another language.
[[nodiscard]] std::optional<std::string> stalled_stack(const application&, const schedule&,
                                                       std::size_t stall, const isolation_options&);

/// A paragraph for each of the first stalls of the trial, with all goroutines or threads.
[[nodiscard]] std::vector<std::string> runtime_paragraphs(const application&, const schedule&,
                                                          const outcome&, const isolation_options&);

}  // namespace partita::engine
