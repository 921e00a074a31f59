#pragma once

#include <any>
#include <concepts>
#include <map>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include <rapidcheck.h>
#include <rapidcheck/state.h>

#include <partita/faults/plan.hpp>
#include <partita/runtime/message.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/argument_source.hpp>
#include <partita/trials/model_client.hpp>

/// Your own generators and models of RapidCheck; see docs/actors/rapidcheck.md. No other header
/// needs this.
namespace partita {
namespace detail {

template <typename T>
void append_words(std::vector<std::string>& words, const T& value) {
    if constexpr (std::is_convertible_v<const T&, std::string_view>) {
        words.emplace_back(std::string_view(value));
    } else if constexpr (std::is_same_v<T, char>) {
        words.emplace_back(1, value);
    } else if constexpr (std::is_integral_v<T>) {
        words.push_back(std::to_string(+value));
    } else if constexpr (std::is_floating_point_v<T> || std::is_enum_v<T> ||
                         std::is_same_v<T, node_id>) {
        wire<T>::print(words.emplace_back(), value);
    } else if constexpr (std::is_convertible_v<T, duration>) {
        words.push_back(partita::to_text(duration(value)));
    } else if constexpr (described<T>) {
        for_each_field(value, [&](std::string_view, const auto& it) { append_words(words, it); });
    } else if constexpr (has_elements<T>) {
        for (const typename T::value_type& each : value) append_words(words, each);
    } else if constexpr (is_instance_of<T, std::tuple> || is_instance_of<T, std::pair>) {
        std::apply([&](const auto&... each) { (append_words(words, each), ...); }, value);
    } else if constexpr (is_instance_of<T, std::optional> || is_instance_of<T, rc::Maybe>) {
        if (value) append_words(words, *value);
    } else {
        static_assert(
            requires(std::ostream & out) { out << value; },
            "an argument must become words: give its type a PARTITA_MESSAGE line or an operator<<, "
            "or use rc::gen::map");
        std::ostringstream text;
        text << value;
        words.push_back(text.str());
    }
}

template <typename T>
[[nodiscard]] rc::Gen<drawn_value> as_words(rc::Gen<T> generator) {
    return rc::gen::map(std::move(generator), [](const T& value) {
        drawn_value drawn;
        append_words(drawn.words, value);
        return drawn;
    });
}

template <typename T>
struct argument_adapter<rc::Gen<T>> {
    [[nodiscard]] static argument_generator adapt(const rc::Gen<T>& generator) {
        return own_arguments([words = as_words(generator)](const std::any&) { return words; },
                             false);
    }
};

/// The base class of the commands that the function generates.
template <typename Model, typename Commands>
using command_of =
    typename std::invoke_result_t<const Commands&,
                                  const Model&>::ValueType::element_type::CommandType;

template <typename T>
struct are_comparable;

/// A container claims to have operator== even if its elements have none.
template <typename T>
[[nodiscard]] constexpr bool is_comparable() {
    if constexpr (is_instance_of<T, std::tuple> || is_instance_of<T, std::pair> ||
                  is_instance_of<T, std::variant>) {
        return are_comparable<T>::value;
    } else if constexpr (requires { requires !std::is_same_v<typename T::value_type, T>; }) {
        return std::equality_comparable<T> &&
               is_comparable<std::remove_cv_t<typename T::value_type>>();
    } else {
        return std::equality_comparable<T>;
    }
}

template <template <typename...> typename Template, typename... Parts>
struct are_comparable<Template<Parts...>>
    : std::bool_constant<(is_comparable<std::remove_cv_t<Parts>>() && ...)> {};

/// The functions of a model_rules.
template <typename Command>
struct typed_rules {
    using pointer = std::shared_ptr<const Command>;
    using model = typename Command::Model;
    using system = typename Command::Sut;

    static bool allows(const std::any& request, const std::any& state) {
        return rc::state::isValidCommand(*std::any_cast<const pointer&>(request),
                                         std::any_cast<const model&>(state));
    }
    static void apply(const std::any& request, std::any& state) {
        std::any_cast<const pointer&>(request)->apply(std::any_cast<model&>(state));
    }
    static void run(const std::any& request, const std::any& state, std::any& client) {
        std::any_cast<const pointer&>(request)->run(
            std::any_cast<const model&>(state), *std::any_cast<std::shared_ptr<system>&>(client));
    }
    static bool equal([[maybe_unused]] const std::any& one,
                      [[maybe_unused]] const std::any& other) {
        if constexpr (is_comparable<model>())
            return std::any_cast<const model&>(one) == std::any_cast<const model&>(other);
        return false;
    }
    static std::any copy(const std::any& client) {
        if constexpr (std::is_copy_constructible_v<system>) {
            const system& original = *std::any_cast<const std::shared_ptr<system>&>(client);
            if (typeid(original) == typeid(system)) return std::make_shared<system>(original);
        }
        return client;
    }
    static drawn_value value_of(const pointer& request) {
        std::ostringstream text;
        request->show(text);
        return {{text.str()}, request};
    }
};

}  // namespace detail

/// Arguments that depend on the model, as it is when their command begins:
/// `from_model<files>([](const files& open) { return rc::gen::elementOf(open); })`. A command whose
/// generator has no value is skipped. Without a precondition, commands that overlap get only values
/// that the generator has in any order of these commands.
template <typename State, typename Function>
[[nodiscard]] argument_generator from_model(Function generator_for) {
    const auto own = [generator_for](const std::any& state) {
        return detail::as_words(generator_for(std::any_cast<const State&>(state)));
    };
    return detail::own_arguments(own, true);
}

/// Makes the commands of an rc::state model the only workload of the application. `initial` and
/// `commands` are as for rc::state::check. Each trial calls `connect` with a model_client, and it
/// returns a std::unique_ptr or std::shared_ptr to the `Sut` of the commands.
template <typename Model, typename Commands, typename Connect>
[[nodiscard]] application with_model(const application& app, Model initial, Commands commands,
                                     Connect connect) {
    using rules = detail::typed_rules<detail::command_of<Model, Commands>>;
    const auto own = [commands](const std::any& state) {
        return rc::gen::map(commands(std::any_cast<const typename rules::model&>(state)),
                            &rules::value_of);
    };
    const auto shared = [connect](model_client& client) {
        return std::any(std::shared_ptr<typename rules::system>(connect(client)));
    };
    return detail::with_rules(app, own,
                              {.initial = typename rules::model(std::move(initial)),
                               .connect = shared,
                               .allows = rules::allows,
                               .apply = rules::apply,
                               .run = rules::run,
                               .copy = rules::copy,
                               .equal = rules::equal});
}

/// The same for a `Sut` that is a model_client, or can be made from one.
template <typename Model, typename Commands>
[[nodiscard]] application with_model(const application& app, Model initial, Commands commands) {
    using system = typename detail::command_of<Model, Commands>::Sut;
    return with_model(app, std::move(initial), std::move(commands), [](model_client& client) {
        // NOLINTNEXTLINE(modernize-make-unique): it may be an aggregate
        return std::unique_ptr<system>(new system{client});
    });
}

struct schedule_options {
    std::map<std::string, std::string> parameters{};  ///< of the application: `{{"nodes", "3"}}`
    std::optional<fault_plan> plan{};                 ///< by default that of `explore`
};

/// The dense trials of the search, with more faults at greater sizes, and with shrinks. Making the
/// generator runs a few trials in this process, to learn the sites of the application. Throws
/// std::invalid_argument for invalid parameters.
[[nodiscard]] rc::Gen<schedule> any_schedule(const application&, const schedule_options& = {});

/// Runs the trial in this process, and fails the current property unless it holds.
void assert_holds(const application&, const schedule&);

/// RapidCheck prints a counterexample with this, as the text of a schedule file.
// NOLINTNEXTLINE(readability-identifier-naming): RapidCheck looks for this name
inline void showValue(const schedule& input, std::ostream& out) { out << to_text(input); }

template <typename... Values>
response model_client::try_call(const std::string& node, const std::string& name,
                                const Values&... values) const {
    command request{.node = node, .name = name, .arguments = {}};
    (detail::append_words(request.arguments, values), ...);
    return send(request);
}

template <typename... Values>
response model_client::call(const std::string& node, const std::string& name,
                            const Values&... values) const {
    return require_outcome(try_call(node, name, values...));
}

}  // namespace partita
