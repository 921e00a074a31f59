#pragma once

#include "actor_points.hpp"
#include "generate.hpp"
#include "shapes.hpp"

namespace partita::detail {

/// The shapes for workloads of commands: sequences of commands, faults and waits, and changes to
/// earlier trials.
class actor_shapes final : public shape_table {
   public:
    explicit actor_shapes(const search_setting&);

    [[nodiscard]] std::vector<std::string_view> names() const override;
    [[nodiscard]] std::optional<drawn_trial> next_survey(const shape_counts&,
                                                         const shape_counts&) override {
        return std::nullopt;
    }
    void weigh(std::vector<std::uint32_t>& weights) override;
    [[nodiscard]] drawn_trial draw(std::optional<std::size_t> shape) override;
    trial_worth learn(const drawn_trial&, const trial_report&) override;
    void report(explore_outcome&) const override;

    /// For a table that extends this one.
    [[nodiscard]] schedule_generator& generator() { return generator_; }

   private:
    [[nodiscard]] bool is_saturated() const;

    const schedule& undisturbed_;
    schedule_generator generator_;
    std::optional<actor_points> points_;
    std::uint64_t trials_ = 0;
    std::uint64_t last_progress_ =
        0;  // the last trial with new behaviour, or a new or newly tried point
};

}  // namespace partita::detail
