#pragma once

#include <string>

#include <partita/sim/trace.hpp>

/// The texts of a trace for people: what comes from a program has marks in place of secrets.
namespace partita {

/// Like trace::text().
[[nodiscard]] std::string masked_words(const trace&, const traced_event&);
/// Like trace::message_text().
[[nodiscard]] std::string masked_message(const trace&, const traced_event&);
/// Like trace::line().
[[nodiscard]] std::string masked_line(const trace&, const traced_event&);

}  // namespace partita
