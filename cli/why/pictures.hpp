#pragma once

#include <string>
#include <string_view>

#include <engine/explaining/diagnosis.hpp>

/// Self-contained SVG documents.
namespace partita::cli {

/// Replaces the characters that are markup in XML, Markdown or Mermaid with `PREFIX CODE ;`.
[[nodiscard]] std::string with_entities(std::string_view text, std::string_view prefix = "&#");

/// Whether a diagram that cannot be scrolled or filtered shows the event: for programs the events
/// of the story, and for actors all but the minor ones.
[[nodiscard]] bool is_drawn(const diagnosis&, const timeline_event&);

/// The space-time diagram.
[[nodiscard]] std::string diagram_svg(const diagnosis&);

/// Operations as bars per process, with what the checker found. Shows the named operations and at
/// most 40 others.
[[nodiscard]] std::string history_svg(const diagnosis&);

}  // namespace partita::cli
