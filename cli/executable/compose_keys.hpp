#pragma once

#include <set>
#include <string>
#include <vector>

#include <partita/compose/compose.hpp>
#include <partita/runtime/describe.hpp>

/// What `doctor` says about the keys of a Compose file.
namespace partita::cli {

struct key_report {
    std::string key;
    std::vector<std::string> services;
    std::string reason;
};
PARTITA_MESSAGE(key_report, key, services, reason)

struct compose_report {
    std::vector<std::string> services;
    std::vector<std::string> left_out;
    std::set<std::string> honoured;
    std::vector<key_report> refused{};
    std::vector<key_report> ignored{};   ///< these could change a verdict
    std::vector<key_report> harmless{};  ///< ignored too
};
PARTITA_MESSAGE(compose_report, services, left_out, honoured, refused, ignored, harmless)

[[nodiscard]] compose_report report_keys(const compose::translation&);
/// The labels take this many columns.
[[nodiscard]] std::string format_keys(const compose_report&, std::size_t indent);

}  // namespace partita::cli
