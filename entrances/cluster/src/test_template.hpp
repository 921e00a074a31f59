#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/text/result.hpp>

/// A directory of test commands, whose names say when they may run; see
/// docs/programs/assertions.md.
namespace partita::detail {

/// In the order of the prefixes in test_template.cpp.
enum class command_role : std::uint8_t {
    first,
    parallel,
    serial,
    singleton,
    anytime,
    eventually,
    finally
};

struct template_command {
    std::string name;
    command_role role = command_role::parallel;
    std::string path;   ///< as a command of the cluster file
    std::string suite;  ///< the name of its directory. A trial runs the commands of one.
    node_id node{};     ///< the machine that has it

    bool operator==(const template_command&) const = default;
    [[nodiscard]] bool is_last() const { return role >= command_role::eventually; }
    [[nodiscard]] bool is_driver() const {
        return role > command_role::first && role < command_role::anytime;
    }
};

struct test_template {
    std::vector<template_command> commands{};  ///< by name; empty if there is no template

    /// `directory` is a path on the program's machine.
    [[nodiscard]] static result<test_template> read(const std::string& directory, const program&);
    /// Requires of each suite that it has a command which does work.
    [[nodiscard]] result<void> check_work() const;

    /// Sorted.
    [[nodiscard]] std::vector<std::string> suites() const;
    /// The commands of one. All functions below are meant for such a result.
    [[nodiscard]] test_template only(const std::string& suite) const;

    [[nodiscard]] const template_command* find(std::string_view name) const;
    [[nodiscard]] std::vector<std::string> names_with(command_role) const;
    [[nodiscard]] bool has_last() const { return usual_last() != nullptr; }
    /// The command that ends a trial whose steps select none.
    [[nodiscard]] const template_command* usual_last() const;

    /// Starts each command once that the rules allow in one trial.
    [[nodiscard]] std::vector<step> usual_steps() const;
    /// Gives a schedule without faults other steps, and another `first_` command. Call within
    /// rc::gen::exec.
    void draw_steps(schedule&) const;
};

/// The parameter that selects the suite, if there are several.
inline constexpr const char* suite_parameter = "test-template";
/// The parameter that selects the `first_` command.
inline constexpr const char* first_command_parameter = "first-command";

}  // namespace partita::detail
