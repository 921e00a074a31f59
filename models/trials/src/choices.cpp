// The choices that an application declares for its actors.

#include <algorithm>
#include <stdexcept>

#include <partita/trials/application.hpp>

namespace partita {

application_builder& application_builder::choice(std::string_view name,
                                                 std::uint32_t alternatives_max) {
    constexpr std::uint32_t limit = 256;
    const auto is_plain = [](char it) {
        return is_digit(it) || (it >= 'a' && it <= 'z') || (it >= 'A' && it <= 'Z') || it == '-' ||
               it == '_';
    };
    if (name.empty() || !std::ranges::all_of(name, is_plain) || alternatives_max < 2 ||
        alternatives_max > limit)
        throw std::invalid_argument("choice '" + std::string(name) + "' of " + application_.name +
                                    ": expected a name of letters, digits, - and _, and 2 to " +
                                    std::to_string(limit) + " alternatives");
    application_.choices[std::string(name)] = alternatives_max;
    return *this;
}

void application::check_choice(std::string_view choice, std::uint32_t count) const {
    const auto entry = choices.find(choice);
    if (count == 0)
        throw std::invalid_argument("the choice '" + std::string(choice) + "' has no alternative");
    if (entry != choices.end() && count <= entry->second) return;
    throw std::invalid_argument("the application must declare .choice(\"" + std::string(choice) +
                                "\", " + std::to_string(std::max(count, 2U)) + ")");
}

std::uint32_t application::alternatives_max() const {
    std::uint32_t most = 0;
    for (const auto& each : choices) most = std::max(most, each.second);
    return most;
}

}  // namespace partita
