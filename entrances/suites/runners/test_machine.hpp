#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <entrances/suites/runners/following.hpp>
#include <entrances/suites/runners/runner.hpp>
#include <partita/processes/program_start.hpp>

namespace partita::engine::suites {

/// The machine of a followed suite. The current directory must be its program::directory.
class test_machine {
   public:
    /// The program must outlive this.
    test_machine(const program& target, planned_start start)
        : target_(target), start_(std::move(start)) {}

    [[nodiscard]] const planned_start& start() const { return start_; }
    [[nodiscard]] std::string real_file(const std::string& path) const;
    /// An image has its own compiler, which runs in the trial.
    [[nodiscard]] bool builds_on_computer() const { return !target_.container; }

    /// Like put_plugin(), but returns the absolute path on the machine.
    std::string put_plugin(std::string_view prefix);
    [[nodiscard]] plugin_finder plugin_paths();
    [[nodiscard]] const std::vector<container_mount>& plugins() const { return plugins_; }

    /// A name in suite_directory for its builds. Two commands can build one package differently.
    [[nodiscard]] std::string own_folder() const;
    /// Calls `build` with the words that set the machine's own variables. The twin that checks
    /// determinism has no tools, and gets the result of the last call.
    [[nodiscard]] std::vector<built_program> built_programs(
        const std::function<std::vector<built_program>(const word_list& variables)>& build) const;
    /// The word that gives a script the variables of npm or a relative. The twin gets the last.
    [[nodiscard]] std::string package_variables(const std::string& tool) const;

   private:
    const program& target_;
    planned_start start_;
    std::vector<container_mount> plugins_;
};

/// For a runner with a plug-in, which `command` loads.
[[nodiscard]] followed_suite followed_by_plugin(std::string runner, word_list command);

}  // namespace partita::engine::suites
