#pragma once

#include <optional>
#include <string>
#include <vector>

#include <partita/schedules/trial.hpp>
#include <partita/sim/trace.hpp>
#include <partita/trials/application.hpp>

/// The assertions in programs as properties. Each has its own name, which only a trial shows.
namespace partita::detail {

inline constexpr std::string_view assertions_property = "assertions";
inline constexpr std::string_view assertion_kind_text = "assertion failed";

/// The property that stands for all of them.
[[nodiscard]] property all_assertions(const name_map& hosts);
/// For application::named_property.
[[nodiscard]] std::optional<property> one_assertion(const std::string& name, const name_map& hosts);
/// For application::assertions_in.
[[nodiscard]] std::vector<assertion_status> assertions_in(const trace&);
[[nodiscard]] bool is_reserved_property(std::string_view name);
/// The name of an assertion's property, with marks for secrets. It has a prefix if it is reserved.
[[nodiscard]] std::string property_of_assertion(const std::string& name);

}  // namespace partita::detail
