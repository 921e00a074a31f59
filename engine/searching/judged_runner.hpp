#pragma once

#include <span>

#include <engine/replaying/filtering_runner.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/assertion_counts.hpp>
#include <partita/workers/cli_names.hpp>

namespace partita::engine {

/// Applies excuse_real_time() to the trials of another runner, and counts their assertions.
class judged_runner final : public filtering_runner {
   public:
    /// All arguments must outlive this. Counts the excuses of the trials unless `excuses` is null.
    judged_runner(const application& app, runner& next, assertion_counts& assertions,
                  excuse_counts* excuses = nullptr)
        : filtering_runner(next), app_(app), assertions_(assertions), excuses_(excuses) {}

    /// Of all its trials so far.
    [[nodiscard]] std::uint64_t work() const { return work_; }

   private:
    [[nodiscard]] sink filtered(std::span<const trial_request>, const sink& callback) override;
    void count(const trial_request&, const trial_report&);

    const application& app_;
    assertion_counts& assertions_;
    excuse_counts* excuses_;
    std::uint64_t work_ = 0;
};

}  // namespace partita::engine
