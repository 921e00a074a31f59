#pragma once

#include <string>
#include <string_view>

#include <partita/trials/host_names.hpp>

/// Names of classes of site. A name leaves out what differs between the members of a class.
namespace partita::detail {

/// Replaces numbers and random words with `*`: `db/*.log`, `xlogtemp.*`.
[[nodiscard]] std::string file_class_of(std::string_view name);
/// Replaces only the words with digits, because `getKey` is no random word: `GET /orders/*`.
[[nodiscard]] std::string request_class_of(std::string_view name);

/// Hosts whose names differ only in a number run the same code: `etcd` for `etcd-2`.
[[nodiscard]] std::string service_of(const name_map& hosts, node_id);

}  // namespace partita::detail
