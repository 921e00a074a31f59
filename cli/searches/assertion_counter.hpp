#pragma once

#include <partita/schedules/runner.hpp>
#include <partita/trials/assertion_counts.hpp>

namespace partita::cli {

/// Counts the assertions of programs in all trials of another runner.
class assertion_counter final : public runner {
   public:
    /// `next` must outlive this.
    explicit assertion_counter(runner& next) : next_(next) {}

    void run(std::span<const trial_request> requests, const sink& callback) override {
        next_.run(requests, [&](std::size_t index, const trial_report& report) {
            count_assertions(counts_, report);
            callback(index, report);
        });
    }
    [[nodiscard]] schedule describe(const trial_request& request) const override {
        return next_.describe(request);
    }
    [[nodiscard]] decision renamed(const decision& choice, const name_map& names) const override {
        return next_.renamed(choice, names);
    }
    [[nodiscard]] std::size_t batch_size() const override { return next_.batch_size(); }

    [[nodiscard]] const assertion_counts& counts() const { return counts_; }

   private:
    runner& next_;
    assertion_counts counts_;
};

}  // namespace partita::cli
