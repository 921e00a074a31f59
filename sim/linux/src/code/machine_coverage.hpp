#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <partita/runtime/code_coverage.hpp>

#include "../../protocol/thread_records.hpp"
#include "code_file.hpp"

namespace partita::detail {

/// Gives one guest kernel the points of its files, and adds its entries to those of the trial.
class machine_coverage {
   public:
    /// The first call asks for coverage, if the trial records it.
    void take_records(std::string& records);
    /// Returns the records that answer a `describe_coverage`.
    [[nodiscard]] std::string describe(const protocol::record&);
    void add(const protocol::point_entered&);

   private:
    struct described_file {
        const code_file* code = nullptr;  ///< null: it has no points
        std::vector<std::uint64_t>* entered = nullptr;
    };

    entered_points* points_ = points_of_trial;
    bool has_asked_ = false;
    std::vector<described_file> files_;  // by their number less 1
};

}  // namespace partita::detail
