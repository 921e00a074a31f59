#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <partita/runtime/code_coverage.hpp>

#include "code_file.hpp"

namespace partita::detail {

/// What the tables of a file say about its source, without the library of its language.
struct source_tables {
    bool has_lines = false;  ///< whether to fill `lines`
    /// By a key that is equal for all copies of a function.
    std::map<std::string, source_function> functions{};
    std::map<std::string, std::vector<line_range>, std::less<>> lines{};
    /// The starts of the compiled functions that a table has described, including the library's.
    std::set<std::uint64_t> described{};
};

/// From `.gopclntab`, which even a stripped program has.
void read_go_sources(const code_file&, source_tables&);
/// From the debugging information of all other languages.
void read_dwarf_sources(const code_file&, source_tables&);

/// The name of a compiled function without the suffix of a copy, such as `.cold` or `~2`.
[[nodiscard]] std::string name_in_source(std::string name);

}  // namespace partita::detail
