#include <entrances/suites/test_suite.hpp>

#include <partita/text/masks.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine {

std::optional<std::pair<std::string, std::string>> test_of(const schedule& input) {
    const auto& parameters = input.application.parameters;
    const auto runner = parameters.find(std::string(runner_parameter));
    if (input.application.name != "program" || runner == parameters.end()) return std::nullopt;
    const auto name = parameters.find(std::string(test_parameter));
    return std::pair(runner->second,
                     name == parameters.end() ? "none" : masked_argument(name->second));
}

}  // namespace partita::engine
