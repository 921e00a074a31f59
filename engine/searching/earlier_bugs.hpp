#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <engine/replaying/base_build.hpp>
#include <engine/replaying/failure_needs.hpp>
#include <engine/searching/comparing_runner.hpp>

namespace partita::engine {

struct search_request;
struct search_result;

/// The bugs that a search does not report again: its own, those of `--skip-known`, and those of the
/// base. Each function whose name begins with `count` returns whether it has counted the failure
/// under one of them.
class earlier_bugs {
   public:
    /// Both must outlive this.
    earlier_bugs(const search_request& request, search_result& result)
        : request_(request), result_(result) {}

    /// Whether a shrink may show that a failure with this symptom is not new.
    [[nodiscard]] bool may_have(const violation&);
    /// Whether it is one of the search or the corpus.
    [[nodiscard]] bool knows(const failure_needs&);

    /// For a drawn trial, which has faults that it does not need. Only a shrink tells its bug, but
    /// shrinks of a frequent bug would leave no time to search. So they get a share of `work`, that
    /// of all trials so far, and beyond it a resemblance is enough.
    [[nodiscard]] bool count_drawn(const schedule& failing, const trial_report&,
                                   std::uint64_t work);
    /// For one that cannot be shrunk any more, because the search must end.
    [[nodiscard]] bool count_by_resemblance(const schedule& failing, const violation&);
    /// After the shrink of `drawn`. See comparing_runner for `keeps_timing`.
    [[nodiscard]] bool count_shrunk(const failing_schedule& drawn, const shrink_outcome&,
                                    const failure_needs&, bool keeps_timing);
    /// For one that a comparing_runner has found old.
    [[nodiscard]] bool count_in_base(const schedule& failing);
    /// For a source that lists its trials, which are short. It groups its own failures.
    [[nodiscard]] bool count_listed(const schedule& failing, const trial_report&);

    /// Null without a base. Also for races and actors, whose trials are far quicker than its start.
    [[nodiscard]] std::unique_ptr<comparing_runner> comparison_for(const schedule& failing,
                                                                   const trial_report&,
                                                                   runner& next);
    /// For a shrink whose failure was not new.
    void charge_shrink(std::uint64_t work, std::chrono::nanoseconds time);
    /// One long shrink would use up a short budget, and leave a green result after a few trials. So
    /// the first ones, and the first trials on the base, come on top of the budget.
    [[nodiscard]] std::chrono::nanoseconds extra_time() const { return extra_time_; }

   private:
    enum class origin : std::uint8_t { search, corpus, base };
    struct bug {
        failure_needs needs;
        earlier_bugs::origin origin;
        std::size_t index = 0;  ///< in search_result::bugs
    };

    [[nodiscard]] std::vector<bug> bugs_with(const violation&);
    [[nodiscard]] std::optional<bug> resembled_by(const failure_needs& drawn);
    [[nodiscard]] bool count(const bug&, const schedule& failing);
    [[nodiscard]] bool count_unexamined(const bug&, const schedule& failing);

    const search_request& request_;
    search_result& result_;
    std::vector<failure_needs> in_base_;
    symptom_set base_symptoms_;
    /// By their symptoms and faults: the bugs of the failures that have been examined.
    std::map<std::string, std::optional<bug>> examined_;
    std::uint64_t spent_work_ = 0;  // on failures that were not new
    std::uint64_t free_work_ = 0;   // the same, on top of the budget
    int base_trials_ = 0;
    std::chrono::nanoseconds extra_time_{0};
};

}  // namespace partita::engine
