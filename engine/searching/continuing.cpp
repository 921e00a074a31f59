#include <engine/searching/continuing.hpp>

#include <filesystem>

#include <engine/replaying/stored_inputs.hpp>
#include <partita/schedules/codec.hpp>

namespace partita::engine {

std::string memory_key(const subject& target, const fault_plan& plan) {
    schedule base = target.base;
    auto& parameters = base.application.parameters;
    parameters.erase(date_input);
    parameters.erase("search-path");
    if (const auto file = parameters.find(target.app.file_parameter); file != parameters.end())
        file->second = std::filesystem::path(file->second).filename();
    return to_text(base) + "# " + in_words(plan) + "\n";
}

}  // namespace partita::engine
