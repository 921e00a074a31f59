#pragma once

#include <string>

#include <protocol/call_table.hpp>

#include "../base/abi.hpp"

// Applies the table of calls, and reports what a program uses of the parts that are missing.
namespace partita::guest {

using protocol::row_family;

/// Returns null if the table has no such row.
const protocol::table_row* find_row(row_family, long key);

/// Call before acting on a command, an option or another part of a call that has a row. Returns the
/// error of a refused row and `unknown_error` without a row, after reporting the gap. Otherwise
/// returns 0; for an ignored row, the caller then only checks its arguments.
long enter_row(row_family, long key, long unknown_error);
/// The same for a row that has been found.
long enter_row(const protocol::table_row&);

/// Reports that the program needs the missing part of a partial row, such as `MAP_32BIT`. Returns
/// `result`, which is the answer of the call.
long missing(row_family, long key, std::string_view part, long result);
/// The same for the row of the current system call.
long missing(std::string_view part, long result);

/// Reports that the current call is refused although most computers have it, and returns `error`.
/// That is no gap, because Linux can be built without it.
long withhold_call(std::string_view reason, long error);

/// Reports something that differs from Linux but cannot change a verdict.
void report_harmless(std::string_view subject, std::string_view explanation);

}  // namespace partita::guest
