#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <partita/corpus/counterexample.hpp>

#include "database.hpp"

namespace partita::detail::store {

/// A query of whole rows, followed by `clauses` (WHERE, ORDER BY, LIMIT).
[[nodiscard]] std::string select_rows(std::string_view clauses);
/// Reads the current row of a select_rows statement. Validates all fields, including the id against
/// the content; bad_input names the file and the row.
[[nodiscard]] counterexample read_row(const cursor&, const database&);
/// The row with this id, if there is one.
[[nodiscard]] std::optional<counterexample> find_row(const database&, std::string_view id);

/// Throws bad_input if the row could not be read back: a wrong id, a verdict of `holds`, or a
/// schedule that exceeds the bounds.
void check_storable(const counterexample&, const database&);
/// Inserts or replaces a row. Requires: check_storable.
void put_row(const database&, const counterexample&);
/// Removes the counterexample::inputs of a row.
void remove_inputs(const database&, std::string_view id);

/// Returns the unique id that begins with `prefix` (4 to 64 hexadecimal digits of either case).
/// Errors: bad_input, not_found, or conflict with unique prefixes of the first candidates.
[[nodiscard]] std::string resolve_prefix(const database&, std::string_view prefix);

/// Merges two entries with equal ids. Commutative, associative and idempotent: the metadata and the
/// status are each the minimum under a total order.
[[nodiscard]] counterexample merged(const counterexample&, const counterexample&);

}  // namespace partita::detail::store
