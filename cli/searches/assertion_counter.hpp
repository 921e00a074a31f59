#pragma once

#include <partita/schedules/runner.hpp>
#include <partita/trials/assertion_counts.hpp>

namespace partita::cli {

/// Counts the assertions of programs in all trials of another runner.
class assertion_counter final : public runner {
   public:
    /// `next` must outlive this, and so must `counts` unless it is null.
    explicit assertion_counter(runner& next, assertion_counts* counts = nullptr)
        : next_(next), counts_(counts != nullptr ? *counts : own_counts_) {}

    void run(std::span<const trial_request> requests, const sink& callback) override {
        next_.run(requests, counting(callback));
    }
    void run_ahead(std::span<const trial_request> requests, std::size_t window,
                   const sink& callback) override {
        next_.run_ahead(requests, window, counting(callback));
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
    [[nodiscard]] sink counting(const sink& callback) {
        return [this, &callback](std::size_t index, const trial_report& report) {
            count_assertions(counts_, report);
            callback(index, report);
        };
    }

    runner& next_;
    assertion_counts own_counts_;
    assertion_counts& counts_;
};

}  // namespace partita::cli
