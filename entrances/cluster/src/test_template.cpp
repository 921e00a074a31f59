#include "test_template.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <set>

#include <partita/faults/generators.hpp>
#include <partita/processes/process_actor.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

constexpr std::array<std::string_view, 7> role_prefixes{
    "first_",   "parallel_driver_", "serial_driver_", "singleton_driver_",
    "anytime_", "eventually_",      "finally_"};

/// Returns nothing for a name without a prefix.
std::optional<command_role> role_of(std::string_view name) {
    const auto* const prefix =
        std::ranges::find_if(role_prefixes, [&](auto it) { return name.starts_with(it); });
    if (prefix == role_prefixes.end()) return std::nullopt;
    return static_cast<command_role>(prefix - role_prefixes.begin());
}

bool is_executable(const std::filesystem::path& file) { return ::access(file.c_str(), X_OK) == 0; }

step start_step(const std::string& name, std::uint64_t seed = 0) {
    command start{{}, "start", {name}};
    if (seed != 0) start.arguments.push_back(std::to_string(seed));
    return start;
}

}  // namespace

result<test_template> test_template::read(const std::string& directory, const program& machine) {
    constexpr std::size_t commands_max = 1'000;
    const auto refuse = [&](const std::string& reason) {
        return fail(error_code::bad_input, "the template " + shown(directory) + ": " + reason);
    };
    const std::filesystem::path folder = real_file_of(machine, directory);
    const std::string suite =
        (std::filesystem::path(directory) / "").lexically_normal().parent_path().filename();
    std::error_code status;
    std::vector<std::string> names;
    for (std::filesystem::directory_iterator it(folder, status);
         !status && it != std::filesystem::directory_iterator(); it.increment(status)) {
        std::error_code ignored;
        const std::string name = it->path().filename();
        if (name.starts_with("helper_") || name.starts_with('.') || it->is_directory(ignored))
            continue;
        // A prefix or the permission shows that a file is meant as a command, and it needs both.
        if (role_of(name) || is_executable(it->path())) names.push_back(name);
        if (names.size() > commands_max) return refuse("expected at most 1,000 commands");
    }
    if (status) return refuse(status.message());
    std::ranges::sort(names);
    test_template tests;
    for (const std::string& name : names) {
        const std::optional<command_role> role = role_of(name);
        if (!role) {
            return refuse("found the executable " + shown(name) +
                          ", expected a name that begins with helper_, " + joined(role_prefixes));
        }
        if (!is_executable(folder / name)) {
            return refuse(shown(name) + " has the prefix of a command, but is not executable: " +
                          "use `chmod +x`, or another name");
        }
        tests.commands.push_back(
            {name, *role, std::filesystem::path(".") / directory / name, suite});
    }
    if (tests.commands.empty()) return refuse("expected a driver or an anytime_ command");
    return tests;
}

result<void> test_template::check_work() const {
    const auto does_work = [](const template_command& it) {
        return it.is_driver() || it.role == command_role::anytime;
    };
    for (const std::string& each : suites()) {
        if (std::ranges::any_of(only(each).commands, does_work)) continue;
        return fail(error_code::bad_input,
                    "the template " + shown(each) + ": expected a driver or an anytime_ command");
    }
    return {};
}

std::vector<std::string> test_template::suites() const {
    std::set<std::string> names;
    for (const template_command& each : commands) names.insert(each.suite);
    return {names.begin(), names.end()};
}

test_template test_template::only(const std::string& suite) const {
    test_template part = *this;
    std::erase_if(part.commands, [&](const template_command& it) { return it.suite != suite; });
    return part;
}

const template_command* test_template::find(std::string_view name) const {
    const auto it = std::ranges::find(commands, name, &template_command::name);
    return it == commands.end() ? nullptr : &*it;
}

std::vector<std::string> test_template::names_with(command_role role) const {
    std::vector<std::string> names;
    for (const template_command& each : commands) {
        if (each.role == role) names.push_back(each.name);
    }
    return names;
}

const template_command* test_template::usual_last() const {
    for (const command_role role : {command_role::finally, command_role::eventually}) {
        const auto it = std::ranges::find(commands, role, &template_command::role);
        if (it != commands.end()) return &*it;
    }
    return nullptr;
}

std::vector<step> test_template::usual_steps() const {
    std::vector<std::string> names = names_with(command_role::parallel);
    std::ranges::move(names_with(command_role::serial), std::back_inserter(names));
    if (const auto singletons = names_with(command_role::singleton);
        names.empty() && !singletons.empty())
        names = {singletons.front()};
    std::ranges::move(names_with(command_role::anytime), std::back_inserter(names));
    std::vector<step> steps;
    for (const std::string& each : names) {
        steps.push_back(start_step(each));
        steps.emplace_back(wait_step{100ms});
    }
    return steps;
}

void test_template::draw_steps(schedule& draft) const {
    constexpr std::uint64_t seeds = 1'000;
    constexpr std::array<std::int64_t, 4> gaps_ms_max{0, 10, 100, 1'000};
    const auto one_of = [&](const std::vector<std::string>& names) { return gen::pick(names); };
    const auto add_start = [&](const std::string& name) {
        draft.steps.push_back(start_step(name, 1 + *gen::below(seeds)));
    };
    draft.steps.clear();
    if (const auto firsts = names_with(command_role::first); firsts.size() > 1)
        draft.application.parameters.try_emplace(first_command_parameter, one_of(firsts));

    std::vector<std::string> pool = names_with(command_role::parallel);
    std::ranges::move(names_with(command_role::serial), std::back_inserter(pool));
    const auto singletons = names_with(command_role::singleton);
    if (!singletons.empty() && (pool.empty() || *gen::seldom())) {
        add_start(one_of(singletons));
        pool.clear();
    }
    std::ranges::move(names_with(command_role::anytime), std::back_inserter(pool));
    // Leaving commands out lets the others repeat, and act on each other's results.
    gen::shuffle(pool);
    if (!pool.empty() && *gen::coin()) pool.resize(1 + *gen::below(pool.size()));
    const std::int64_t gap_ms_max = gen::pick(gaps_ms_max);
    const std::uint64_t starts_max = *gen::seldom() ? 16 : 6;
    for (std::uint64_t left = pool.empty() ? 0 : 2 + *gen::below(starts_max - 1); left > 0;
         --left) {
        if (const duration gap = 1ms * *gen::between(0, gap_ms_max); gap > 0ms)
            draft.steps.emplace_back(wait_step{gap});
        add_start(one_of(pool));
    }

    std::vector<std::string> lasts = names_with(command_role::finally);
    std::ranges::move(names_with(command_role::eventually), std::back_inserter(lasts));
    if (lasts.empty()) return;
    // An `eventually_` command ends the others, which should have had time to act.
    draft.steps.emplace_back(wait_step{1ms * *gen::between(100, 10'000)});
    add_start(one_of(lasts));
}

}  // namespace partita::detail
