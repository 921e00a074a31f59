#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <partita/schedules/runner.hpp>

namespace partita::engine {

struct point_entries {
    std::uint64_t first_trial = 0;   ///< from 1
    bool is_without_faults = false;  ///< a trial without faults has entered it
};

/// The code that the trials of a search have entered.
struct code_counts {
    using point_table = std::map<std::uint64_t, point_entries>;  ///< by address
    std::map<std::string, point_table> files;
    std::uint64_t trials = 0;
    std::uint64_t trials_without_faults = 0;
};

/// Collects trial_tally::code from the trials of another runner.
class code_counter final : public runner {
   public:
    /// Both arguments must outlive this.
    code_counter(runner& next, code_counts& counts) : next_(next), counts_(counts) {}

    void run(std::span<const trial_request> requests, const sink& callback) override {
        next_.run(requests, collecting(requests, callback));
    }
    void run_ahead(std::span<const trial_request> requests, std::size_t window,
                   const sink& callback) override {
        next_.run_ahead(requests, window, collecting(requests, callback));
    }
    [[nodiscard]] schedule describe(const trial_request& request) const override {
        return next_.describe(request);
    }
    [[nodiscard]] decision renamed(const decision& choice, const name_map& names) const override {
        return next_.renamed(choice, names);
    }
    [[nodiscard]] std::size_t batch_size() const override { return next_.batch_size(); }
    [[nodiscard]] trial_lookahead* ahead() override { return next_.ahead(); }

    /// Counts the reports since the last call under this number. Only the search knows it, because
    /// it repeats some trials and ignores those that follow a failure.
    void count_as(std::uint64_t trial);

   private:
    struct collected_trial {
        std::vector<entered_code> code;
        bool has_faults = false;
    };
    [[nodiscard]] sink collecting(std::span<const trial_request>, const sink& callback);

    runner& next_;
    code_counts& counts_;
    std::vector<collected_trial> uncounted_;
};

}  // namespace partita::engine
