#pragma once

#include <string>
#include <string_view>

/// Names of classes of site. A name leaves out what differs between the members of a class.
namespace partita::detail {

/// Replaces numbers and random words with `*`: `db/*.log`, `GET /orders/*`, `xlogtemp.*`.
[[nodiscard]] std::string pattern_of(std::string_view name);

/// Hosts whose names differ only in a number run the same code: `etcd` for `etcd-2`.
[[nodiscard]] std::string service_of(std::string host);

}  // namespace partita::detail
