#pragma once

#include <any>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <partita/trials/application.hpp>

/// The arguments that come from a user's rc::Gen. That may depend on the model, which only the
/// trial knows. So a search writes just a *draw*, as in `n1 close draw:71.40`, and the trial
/// evaluates it. A counterexample has the values too: `n1 close 17 draw:71.40`.
namespace partita::detail {

/// Identifies one value of a generator.
struct argument_draw {
    std::uint64_t seed = 0;
    int size = 0;
    std::vector<std::size_t> path{};  ///< through the tree of its shrinks

    [[nodiscard]] std::string word() const;
};
/// Bounds on argument_draw::path: its length, and each of its numbers.
inline constexpr std::size_t shrink_depth_max = 200;
inline constexpr std::size_t shrink_width_max = 10'000;

[[nodiscard]] bool has_own_generator(const command_definition&);
[[nodiscard]] bool uses_model(const argument_generator&);
/// Whether it stands for the commands of an rc::state model. It is then in no history.
[[nodiscard]] bool is_model_command(const command_definition&);

/// Reads the last argument, if the command has such a generator.
[[nodiscard]] std::optional<argument_draw> draw_in(const command_definition&, const command&);
[[nodiscard]] std::optional<argument_draw> draw_in(const application&, const step&);

/// For a search: either values or a draw.
[[nodiscard]] std::vector<std::string> draw_arguments(const command_definition&, random_source&);

struct drawn_command {
    partita::command command;  ///< with values, and without the draw
    argument_draw draw;
    std::any object{};  ///< see drawn_value

    [[nodiscard]] std::vector<std::string> written_arguments() const;
};

/// Evaluates the draw in that state of the model. If the command has values that the generator can
/// still give, they stay. If it has none, the next seeds are tried until one is allowed. Returns
/// nothing if the draw has no value.
[[nodiscard]] std::optional<drawn_command> evaluate(
    const command_definition&, drawn_command, const std::any& state,
    const std::function<bool(const drawn_command&)>& is_allowed);

/// Whether the generator is found to have the command's values in that state of the model too.
[[nodiscard]] bool has_values_in(const command_definition&, const command&, const argument_draw&,
                                 const std::any& state);

/// Writes the values that the draws have if all commands succeed. It runs no trial.
[[nodiscard]] schedule with_expected_values(const application&, schedule);
/// Keeps only the draws of those commands, from that step on, whose values follow the model.
[[nodiscard]] schedule with_open_values(const application&, schedule, std::size_t first_step);

struct shrink_position {
    std::size_t step = 0;
    std::size_t index = 0;  ///< among the shrinks of its value; there may be fewer
};
/// Requires: the step has a draw.
[[nodiscard]] schedule with_shrunk_draw(const application&, schedule, shrink_position);

}  // namespace partita::detail
