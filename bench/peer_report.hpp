#pragma once

#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <partita/text/json.hpp>

namespace partita::bench {

/// One benchmark of a peer.
struct peer_row {
    std::string name;         ///< without the suffixes that describe its timing
    std::string skip_reason;  ///< empty if it ran
    std::optional<double> items_per_second;
    std::optional<double> bytes_per_actor;
};

/// Returns nothing if the row has no number under `key`.
inline std::optional<double> number_at(const json_reader& row, std::string_view key) {
    if (!row.has(key)) return std::nullopt;
    const json_reader member = row[key];
    if (const auto* digits = std::get_if<json_digits>(&member.value().is)) {
        return std::strtod(digits->text.c_str(), nullptr);
    }
    return static_cast<double>(member.count());
}

/// Reads what a program of Google Benchmark prints with `--benchmark_format=json`.
inline result<std::vector<peer_row>> read_peer_report(std::string_view text,
                                                      std::string_view source) {
    return read_json(text, source, {}, [](const json_reader& report) {
        std::vector<peer_row> rows;
        for (const json_reader& row : report["benchmarks"].items()) {
            if (row.has("aggregate_name")) continue;  // a mean or a deviation of repetitions
            std::string name = row["name"].text();
            name = name.substr(0, name.find("/iterations:"));
            rows.push_back({name.substr(0, name.find("/manual_time")),
                            row.has("error_message") ? row["error_message"].text() : "",
                            number_at(row, "items_per_second"), number_at(row, "bytes_per_actor")});
        }
        return rows;
    });
}

}  // namespace partita::bench
