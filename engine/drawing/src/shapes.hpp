#pragma once

#include <any>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include <partita/runtime/random_source.hpp>
#include <partita/trials/explore.hpp>

namespace partita::detail {

/// The arguments of a random search. They must outlive everything that receives this.
struct search_setting {
    const application& app;
    const application_reference& reference;  ///< its parameters are valid
    const fault_plan& plan;
    const explore_options& options;
    const schedule& undisturbed;  ///< the first trial: explore_options::base, if there is one
};

struct drawn_trial {
    partita::schedule schedule;
    /// The index of its shape. Nothing for the undisturbed trial and for surveys.
    std::optional<std::size_t> shape{};
    wanted contents = wanted::tally;
    std::any intent{};       ///< what its shape_table wants to know when it learns from the trial
    std::uint64_t cost = 1;  ///< about how many usual trials take as long
    bool is_examinable = true;
    std::uint64_t drawn_after = 0;  ///< this many reports; the search sets it
    bool keeps_calls = false;       ///< its examination may change none
    bool needs_restart = false;     ///< it gets at least the restarts of an examination
    bool is_altered = false;        ///< its examination has changed a fault or a call
    bool is_given = false;  ///< the given schedule with an examination, which no table has drawn
    /// If it has drawn stalls as it ran, `schedule` names those, and this is the one that has run.
    std::optional<partita::schedule> with_odds{};
};

/// What a trial was worth to the generators.
struct trial_worth {
    bool is_fresh = false;  ///< it showed new behaviour
    /// It did what the application has not asked for, so it needs no verdict.
    std::optional<excuse> discarded_by{};
    bool disturbs_first_start = false;  ///< its only fault was in the very first start of a server
};

/// Draws schedules. Each belongs to a *shape*, under which a result counts it. The output depends
/// only on the seed and the sequence of calls.
class shape_table {
   public:
    virtual ~shape_table() = default;

    [[nodiscard]] virtual std::vector<std::string_view> names() const = 0;
    /// Returns a trial to run with wanted::survey, if one is due.
    /// The arguments are the totals so far.
    [[nodiscard]] virtual std::optional<drawn_trial> next_survey(const shape_counts& drawn,
                                                                 const shape_counts& surveys) = 0;
    /// Sets drawn_trial::shape.
    [[nodiscard]] virtual drawn_trial draw() = 0;
    virtual trial_worth learn(const drawn_trial&, const trial_report&) = 0;
    /// Sets the members that describe the generators.
    virtual void report(explore_outcome&) const = 0;

    /// Whether draws build on single earlier trials, so that the search should learn from each
    /// soon.
    bool builds_on_trials = false;
};

/// The default search.
[[nodiscard]] std::unique_ptr<shape_table> shapes_of(const search_setting&);

/// The table for explore_options::is_floor.
[[nodiscard]] std::unique_ptr<shape_table> floor_of(const search_setting&);

class examiner;

/// Draws the trials of a random search. The output depends only on the seed and the sequence of
/// calls.
class trial_source {
   public:
    /// The arguments must outlive this. Requires: the reference's parameters are valid.
    trial_source(const application&, const application_reference&, const fault_plan&,
                 const explore_options&);
    trial_source(const trial_source&) = delete;
    trial_source& operator=(const trial_source&) = delete;
    ~trial_source();

    [[nodiscard]] drawn_trial first() const { return {undisturbed_}; }
    /// Whether trials have had faults, so that there are others to run next to a survey.
    [[nodiscard]] bool has_drawn() const { return drawn_.trials != 0; }
    [[nodiscard]] bool builds_on_trials() const { return shapes_->builds_on_trials; }
    /// Returns a trial to run with wanted::survey, if one is due.
    [[nodiscard]] std::optional<drawn_trial> next_survey();
    [[nodiscard]] drawn_trial draw();
    trial_worth learn(const drawn_trial&, const trial_report&);
    [[nodiscard]] std::string_view shape_name(const drawn_trial&) const;
    /// Sets the members that describe the shapes and their generators.
    void report(explore_outcome&) const;

   private:
    schedule undisturbed_;
    search_setting search_;
    std::unique_ptr<shape_table> shapes_;
    std::unique_ptr<examiner> examiner_;
    std::vector<shape_counts> counts_;  // by shape
    shape_counts drawn_;                // their sum
    shape_counts surveys_{"survey"};
};

}  // namespace partita::detail
