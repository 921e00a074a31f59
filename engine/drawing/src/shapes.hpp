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
    bool is_spare = false;   ///< see spare_trials
    std::uint64_t drawn_after = 0;   ///< this many reports; the search sets it
    std::ptrdiff_t added_steps = 0;  ///< at its end, by an examination
    bool is_altered = false;         ///< its examination has changed a fault or a call
    bool is_given = false;  ///< the given schedule with an examination, which no table has drawn
};

/// What a trial was worth to the generators.
struct trial_worth {
    bool is_fresh = false;  ///< it showed new behaviour
    /// It did what the application has not asked for, so it needs no verdict.
    std::optional<excuse> discarded_by{};
    bool disturbs_first_start = false;  ///< its only fault was in the very first start of a server
};

/// Trials that depend on no report but the first. Later draws take them in order, so workers that
/// have nothing else to do can run them early.
class spare_trials {
   public:
    /// The next ones, or fewer towards their end. Calls have no effect on the search.
    [[nodiscard]] virtual std::vector<const schedule*> peek(std::size_t count) = 0;

   protected:
    ~spare_trials() = default;
};

/// The ways in which a kind of system draws schedules: a table of *shapes* and their generators.
/// This is the part of the seam (see system_kind.hpp) that a random search uses. The output depends
/// only on the seed and the sequence of calls.
class shape_table {
   public:
    virtual ~shape_table() = default;

    [[nodiscard]] virtual std::vector<std::string_view> names() const = 0;
    /// Returns a trial to run with wanted::survey, if one is due.
    /// The arguments are the totals so far.
    [[nodiscard]] virtual std::optional<drawn_trial> next_survey(const shape_counts& drawn,
                                                                 const shape_counts& surveys) = 0;
    /// Call once before each draw. Appends the weight of each shape, or 0 if it does not apply.
    virtual void weigh(std::vector<std::uint32_t>& weights) = 0;
    /// Requires: the shape has a weight. Without one, draws another world without faults.
    [[nodiscard]] virtual drawn_trial draw(std::optional<std::size_t> shape) = 0;
    virtual trial_worth learn(const drawn_trial&, const trial_report&) = 0;
    /// Sets the members that describe the generators.
    virtual void report(explore_outcome&) const = 0;

    /// Null unless most draws build on single earlier trials. The search then learns from each
    /// report before long, however cheap the trials are.
    spare_trials* spares = nullptr;
};

/// The table for the application; defined in engine/drawing/src/programs.
[[nodiscard]] std::unique_ptr<shape_table> shapes_of(const search_setting&);

/// The table for explore_options::is_floor.
[[nodiscard]] std::unique_ptr<shape_table> floor_of(const search_setting&);

class examiner;

/// Draws the trials of a random search. A shape's share rises and falls with the new behaviour that
/// it shows for its work. The output depends only on the seed and the sequence of calls.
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
    [[nodiscard]] spare_trials* spares() const { return shapes_->spares; }
    /// Returns a trial to run with wanted::survey, if one is due.
    [[nodiscard]] std::optional<drawn_trial> next_survey();
    [[nodiscard]] drawn_trial draw();
    trial_worth learn(const drawn_trial&, const trial_report&);
    [[nodiscard]] std::string_view shape_name(const drawn_trial&) const;
    /// Sets the members that describe the shapes and their generators.
    void report(explore_outcome&) const;

   private:
    [[nodiscard]] std::uint64_t payoff_percent(const shape_counts&) const;

    schedule undisturbed_;
    search_setting search_;
    std::unique_ptr<shape_table> shapes_;
    std::unique_ptr<examiner> examiner_;
    std::vector<shape_counts> counts_;  // by shape, and then those of "another world"
    shape_counts drawn_;                // their sum
    shape_counts surveys_{"survey"};
    std::vector<std::uint32_t> weights_;  // reused by draw()
    std::vector<std::uint64_t> sums_;     // the same
    random_source random_;
};

}  // namespace partita::detail
