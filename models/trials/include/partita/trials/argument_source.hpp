#pragma once

#include <any>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <rapidcheck/Gen.h>

#include <partita/trials/application.hpp>

/// What partita/rapidcheck.hpp passes to the library, without the user's types.
namespace partita {

class model_client;

namespace detail {

struct drawn_value {
    std::vector<std::string> words;
    std::any object{};  ///< the command of a model_rules
};
using own_generator = std::function<rc::Gen<drawn_value>(const std::any& state)>;

/// A model of rc::state.
struct model_rules {
    std::any initial;
    std::function<std::any(model_client&)> connect;
    bool (*allows)(const std::any& command, const std::any& state);
    void (*apply)(const std::any& command, std::any& state);
    void (*run)(const std::any& command, const std::any& state, std::any& system);
    /// Returns the same system if it cannot be copied.
    std::any (*copy)(const std::any& system);
    /// Always false for states that cannot be compared.
    bool (*equal)(const std::any& one, const std::any& other);
};

/// The implementation of an argument_generator.
struct argument_source {
    rc::Gen<std::vector<std::string>> words;
    /// Set for constant arguments. They use no randomness, so adding one changes no other draw.
    std::optional<std::vector<std::string>> fixed{};
    /// Set if a part of it is the user's rc::Gen; see drawn_arguments.hpp.
    own_generator own{};
    bool uses_model = false;  ///< `words` is then not usable
    std::shared_ptr<const model_rules> rules{};
};

[[nodiscard]] argument_generator own_arguments(own_generator, bool uses_model,
                                               std::shared_ptr<const model_rules> = {});
/// See with_model().
[[nodiscard]] application with_rules(application, own_generator, model_rules);

}  // namespace detail
}  // namespace partita
