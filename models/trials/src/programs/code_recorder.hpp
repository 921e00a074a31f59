#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include <partita/runtime/code_coverage.hpp>
#include <partita/schedules/trial.hpp>

namespace partita::detail {

/// While it exists, machines that boot report the code that their programs enter.
class code_recorder {
   public:
    code_recorder() : outer_(std::exchange(points_of_trial, &points_)) {}
    code_recorder(const code_recorder&) = delete;
    code_recorder& operator=(const code_recorder&) = delete;
    ~code_recorder() { points_of_trial = outer_; }

    /// The addresses are distinct and ascending.
    [[nodiscard]] std::vector<entered_code> take() {
        std::vector<entered_code> code;
        for (auto& [file, addresses] : points_) {
            std::ranges::sort(addresses);
            addresses.erase(std::unique(addresses.begin(), addresses.end()), addresses.end());
            code.push_back({file, std::exchange(addresses, {})});
        }
        return code;
    }

   private:
    entered_points points_;
    entered_points* outer_;
};

}  // namespace partita::detail
