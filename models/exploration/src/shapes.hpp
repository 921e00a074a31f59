#pragma once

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
};

/// What a trial was worth to the generators.
struct trial_worth {
    bool is_fresh = false;      ///< it showed new behaviour
    bool is_discarded = false;  ///< it did what the application does not allow, and has no verdict
};

/// The ways in which a kind of system draws schedules: a table of *shapes* and their generators.
/// This is the part of the seam (see system_kind.hpp) that a random search uses. The output depends
/// only on the seed and the sequence of calls.
class shape_table {
   public:
    virtual ~shape_table() = default;

    [[nodiscard]] virtual std::vector<std::string_view> names() const = 0;
    /// Returns a schedule to run with wanted::survey before the next one is drawn, if there is one.
    /// The arguments are the totals so far.
    [[nodiscard]] virtual std::optional<schedule> next_survey(const shape_counts& drawn,
                                                              const shape_counts& surveys) = 0;
    /// Call once before each draw. Appends the weight of each shape, or 0 if it does not apply.
    virtual void weigh(std::vector<std::uint32_t>& weights) = 0;
    /// Requires: the shape has a weight. Without one, draws another world without faults.
    [[nodiscard]] virtual schedule draw(std::optional<std::size_t> shape) = 0;
    virtual trial_worth learn(const drawn_trial&, const trial_report&) = 0;
    /// Sets the members that describe the generators.
    virtual void report(explore_outcome&) const = 0;
};

/// The table for the application; defined in models/programs/search.
[[nodiscard]] std::unique_ptr<shape_table> shapes_of(const search_setting&);

/// Draws the trials of a random search. A shape's share rises and falls with the new behaviour that
/// it shows for its work. The output depends only on the seed and the sequence of calls.
class trial_source {
   public:
    /// The arguments must outlive this. Requires: the reference's parameters are valid.
    trial_source(const application&, const application_reference&, const fault_plan&,
                 const explore_options&);
    trial_source(const trial_source&) = delete;
    trial_source& operator=(const trial_source&) = delete;

    [[nodiscard]] drawn_trial first() const { return {undisturbed_}; }
    /// Returns a trial that must have ended before the next one is drawn, if there is one.
    [[nodiscard]] std::optional<drawn_trial> next_survey();
    [[nodiscard]] drawn_trial draw();
    trial_worth learn(const drawn_trial&, const trial_report&);
    [[nodiscard]] std::string_view shape_name(const drawn_trial&) const;
    /// Sets the members that describe the shapes and their generators.
    void report(explore_outcome&) const;

   private:
    [[nodiscard]] std::uint64_t payoff_percent(const shape_counts&) const;

    schedule undisturbed_;
    std::unique_ptr<shape_table> shapes_;
    std::vector<shape_counts> counts_;  // by shape, and then those of "another world"
    shape_counts drawn_;                // their sum
    shape_counts surveys_{"survey"};
    std::vector<std::uint32_t> weights_;  // reused by draw()
    std::vector<std::uint64_t> sums_;     // the same
    random_source random_;
};

}  // namespace partita::detail
