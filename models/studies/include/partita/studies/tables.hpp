#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/ids.hpp>

namespace partita {

/// A published figure and our measurement of it.
struct study_row {
    std::string what;       ///< `degree 5`
    std::string published;  ///< as printed in the source; may be empty
    double least = 0;       ///< the accepted range
    double most = 0;
    double ours = 0;
    int digits = 3;  ///< decimal places to print
    [[nodiscard]] bool holds() const { return least <= ours && ours <= most; }
};

/// Options for computing a table. Equal options give equal rows.
struct study_options {
    std::uint64_t seed = 1;
    /// Scales the paper's numbers of nodes, rounds and repetitions; in (0, 1]. Smaller values are
    /// faster, but the accepted ranges apply only to 1.
    double scale = 1;
    /// Called with each row as soon as it is computed.
    std::function<void(const study_row&)> row;
    [[nodiscard]] std::size_t scaled(std::size_t whole) const;
    /// The same as row(), field by field.
    void add(std::string label, std::string reference, double low, double high, double value,
             int digits) const {
        row({std::move(label), std::move(reference), low, high, value, digits});
    }
};

/// A published table and the function that reproduces it. To add one, write NAME_table.cpp and list
/// it in tables.cpp.
struct published_table {
    std::string_view name;
    std::string_view about;
    std::string_view source;  ///< paper and section
    void (*make)(const study_options&);
};
[[nodiscard]] const std::vector<published_table>& published_tables();

}  // namespace partita
