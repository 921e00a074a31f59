#pragma once

#include <span>
#include <string>
#include <string_view>

#include <engine/explaining/diagnosis.hpp>

/// The output formats of a diagnosis.
namespace partita::cli {

struct why_format {
    std::string_view name;  ///< for --format
    std::string_view file;  ///< the name of its download on the page; empty if it has none
    std::string (*write)(const diagnosis&);
    bool has_findings = true;  ///< false: describe_trial() is sufficient
};
/// The first is plain text.
[[nodiscard]] std::span<const why_format> why_formats();
/// The result of `write`, without secrets. To mask it again could damage its syntax.
[[nodiscard]] std::string finished_export(const why_format&, const diagnosis&);

/// The text with the chain of events as a Mermaid diagram.
[[nodiscard]] std::string why_markdown(const diagnosis&);

}  // namespace partita::cli
