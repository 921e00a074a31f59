#include <partita/trials/drawn_arguments.hpp>

#include <algorithm>
#include <exception>
#include <utility>

#include <rapidcheck/GenerationFailure.h>
#include <rapidcheck/Random.h>
#include <rapidcheck/detail/Results.h>
#include <rapidcheck/seq/Operations.h>

#include <partita/trials/argument_source.hpp>
#include <partita/trials/sampling.hpp>

namespace partita::detail {
namespace {

constexpr std::string_view draw_prefix = "draw:";
constexpr std::uint64_t draw_attempts = 100;  // as in rc::state

std::optional<argument_draw> parse_draw(std::string_view word) {
    if (!word.starts_with(draw_prefix)) return std::nullopt;
    std::vector<std::uint64_t> numbers;
    for (std::size_t start = draw_prefix.size(); start <= word.size();) {
        const std::size_t end = std::min(word.find('.', start), word.size());
        const auto number = parse_number(word.substr(start, end - start));
        if (!number || (!numbers.empty() && *number > shrink_width_max)) return std::nullopt;
        numbers.push_back(*number);
        start = end + 1;
    }
    if (numbers.size() < 2 || numbers.size() > 2 + shrink_depth_max ||
        numbers[1] > rc::kNominalSize)
        return std::nullopt;
    return argument_draw{
        numbers[0], static_cast<int>(numbers[1]), {numbers.begin() + 2, numbers.end()}};
}

/// The values of one generator in one state of the model.
struct value_source {
    const own_generator& generator;
    const std::any& state;

    /// Returns nothing if the generator gives up, or has no such shrink.
    [[nodiscard]] std::optional<drawn_command> at(command request, const argument_draw& draw) const
        try {
        rc::Shrinkable<drawn_value> tree = generator(state)(rc::Random(draw.seed), draw.size);
        for (const std::size_t index : draw.path) {
            auto child = rc::seq::at(tree.shrinks(), index);
            if (!child) return std::nullopt;
            tree = std::move(*child);
        }
        drawn_value value = tree.value();
        request.arguments = std::move(value.words);
        return drawn_command{std::move(request), draw, std::move(value.object)};
    } catch (const rc::GenerationFailure&) {
        return std::nullopt;
    } catch (const rc::detail::CaseResult& result) {
        if (result.type != rc::detail::CaseResult::Type::Discard) throw;
        return std::nullopt;
    }

    /// Looks for another draw that gives these values. They are usually shrunk, so it tries small
    /// sizes and the first shrinks.
    [[nodiscard]] std::optional<drawn_command> find(const command& request) const {
        constexpr std::size_t depth_max = 3;
        for (std::uint64_t seed = 0; seed < 2 * draw_attempts; ++seed) {
            const auto size = static_cast<int>(seed * seed / (4 * draw_attempts));
            for (argument_draw draw{seed, size}; draw.path.size() < depth_max;
                 draw.path.push_back(0)) {
                std::optional<drawn_command> other = at(request, draw);
                if (!other) break;
                if (other->command == request) return other;
            }
        }
        return std::nullopt;
    }
};

/// Writes the values of one command, and advances the state that it depends on.
void expect_success(const command_definition& definition, command& request, std::any& state) {
    const model_rules* const rules =
        is_model_command(definition) ? definition.arguments.source().rules.get() : nullptr;
    const auto is_allowed = [&](const drawn_command& it) {
        return rules != nullptr
                   ? rules->allows(it.object, state)
                   : !definition.precondition || definition.precondition(state, it.command);
    };
    std::optional<drawn_command> drawn = drawn_command{request, {}};
    if (const auto draw = draw_in(definition, request)) {
        drawn->command.arguments.pop_back();
        drawn = evaluate(definition, {drawn->command, *draw}, state, is_allowed);
        request.arguments = drawn ? drawn->written_arguments() : std::vector{draw->word()};
    }
    if (!drawn || drawn->command.arguments.size() < definition.arguments_least ||
        !is_allowed(*drawn))
        return;
    if (rules != nullptr) rules->apply(drawn->object, state);
    if (definition.next_state) definition.next_state(state, drawn->command, response::ok());
}

}  // namespace

std::string argument_draw::word() const {
    std::string text = std::string(draw_prefix) + std::to_string(seed) + "." + std::to_string(size);
    for (const std::size_t index : path) text += "." + std::to_string(index);
    return text;
}

std::vector<std::string> drawn_command::written_arguments() const {
    std::vector<std::string> words = command.arguments;
    words.push_back(draw.word());
    return words;
}

bool has_own_generator(const command_definition& definition) {
    return definition.arguments && definition.arguments.source().own;
}

bool uses_model(const argument_generator& generator) {
    return generator && generator.source().uses_model;
}

bool is_model_command(const command_definition& definition) {
    return definition.arguments && definition.arguments.source().rules;
}

std::optional<argument_draw> draw_in(const command_definition& definition, const command& request) {
    if (!has_own_generator(definition) || request.arguments.empty()) return std::nullopt;
    return parse_draw(request.arguments.back());
}

std::optional<argument_draw> draw_in(const application& app, const step& line) {
    const auto* const request = std::get_if<command>(&line);
    const auto* const definition = request != nullptr ? app.find_command(request->name) : nullptr;
    return definition != nullptr ? draw_in(*definition, *request) : std::nullopt;
}

std::vector<std::string> draw_arguments(const command_definition& definition,
                                        random_source& random) {
    if (!has_own_generator(definition)) return draw_arguments(definition.arguments, random);
    constexpr std::uint64_t seeds = 10'000'000;
    const argument_draw draw{random.below(seeds),
                             static_cast<int>(random.below(rc::kNominalSize + 1))};
    return {draw.word()};
}

std::optional<drawn_command> evaluate(const command_definition& definition, drawn_command input,
                                      const std::any& state,
                                      const std::function<bool(const drawn_command&)>& is_allowed) {
    const bool has_values = !input.command.arguments.empty();
    if (has_values && !uses_model(definition.arguments)) return input;
    const value_source values{definition.arguments.source().own, state};
    std::optional<drawn_command> drawn = values.at(input.command, input.draw);
    if (has_values) {
        if (drawn && drawn->command == input.command) return drawn;
        if (auto same = values.find(input.command)) return same;
    }
    for (std::uint64_t attempt = 1;
         attempt < draw_attempts && input.draw.path.empty() && !(drawn && is_allowed(*drawn));
         ++attempt) {
        ++input.draw.seed;
        drawn = values.at(input.command, input.draw);
    }
    return drawn;
}

bool has_values_in(const command_definition& definition, const command& request,
                   const argument_draw& draw, const std::any& state) {
    const value_source values{definition.arguments.source().own, state};
    const std::optional<drawn_command> drawn = values.at(request, draw);
    return (drawn && drawn->command == request) || values.find(request);
}

schedule with_expected_values(const application& app, schedule input) {
    if (std::ranges::none_of(app.commands, has_own_generator)) return input;
    std::any state = app.initial_state;
    std::any model;
    for (step& each : input.steps) {
        auto* const request = std::get_if<command>(&each);
        const auto* const definition =
            request != nullptr ? app.find_command(request->name) : nullptr;
        if (definition == nullptr) continue;
        if (is_model_command(*definition) && !model.has_value())
            model = definition->arguments.source().rules->initial;
        try {
            expect_success(*definition, *request, is_model_command(*definition) ? model : state);
        } catch (const std::exception&) {
            // The model needs a real response. The trial evaluates what is left open.
        }
    }
    return input;
}

schedule with_open_values(const application& app, schedule input, std::size_t first_step) {
    for (step& each : std::span(input.steps).subspan(first_step)) {
        const std::optional<argument_draw> draw = draw_in(app, each);
        if (!draw) continue;
        auto& request = std::get<command>(each);
        if (uses_model(app.find_command(request.name)->arguments))
            request.arguments = {draw->word()};
    }
    return input;
}

schedule with_shrunk_draw(const application& app, schedule input, shrink_position position) {
    step& line = input.steps.at(position.step);
    argument_draw draw = draw_in(app, line).value();
    draw.path.push_back(position.index);
    std::get<command>(line).arguments = {draw.word()};
    return with_open_values(app, std::move(input), position.step);
}

}  // namespace partita::detail
