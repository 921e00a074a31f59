#include <models/suites/test_suite.hpp>

#include <algorithm>

#include <models/replaying/files.hpp>
#include <models/wording/failure.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine {

std::filesystem::path own_path(const std::string& name) {
    const std::filesystem::path directory(suite_directory);
    std::filesystem::path path = directory / name;
    std::error_code error;
    if (create_directories(path.parent_path(), error); error)
        throw failure(path.parent_path().string() + ": cannot be created: " + error.message());
    if (!exists(directory / ".gitignore")) write_file(directory / ".gitignore", "*\n");
    return path;
}

std::optional<std::pair<std::string, std::string>> test_of(const schedule& input) {
    const auto& parameters = input.application.parameters;
    const auto runner = parameters.find(std::string(runner_parameter));
    if (input.application.name != "program" || runner == parameters.end()) return std::nullopt;
    const auto name = parameters.find(std::string(test_parameter));
    return std::pair(runner->second, name == parameters.end() ? "none" : name->second);
}

}  // namespace partita::engine
