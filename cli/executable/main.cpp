#include <filesystem>

#include <cli/crash_test/command_crash_test.hpp>
#include <cli/full/full_parts.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <entrances/suites/runners/listing.hpp>
#include <partita/applications/crash_test.hpp>
#include <partita/applications/maelstrom.hpp>
#include <partita/applications/processes.hpp>
#include <partita/cli/program.hpp>
#include <partita/images/image.hpp>
#include <partita/processes/code_map.hpp>
#include <partita/text/legible.hpp>

#include "program_commands.hpp"

#if __has_include(<partita/applications/libraft.hpp>)
#include <partita/applications/libraft.hpp>
#endif

int main(int argc, char** argv) {
    // The applications of programs look it up as soon as they are made.
    if (std::error_code error; std::filesystem::current_path(error).empty()) {
        partita::cli::complain("partita: the current directory: " + error.message());
        return partita::cli::exit_code::bad_input;
    }
    auto applications = partita::stock_applications();
#if __has_include(<partita/applications/libraft.hpp>)
    applications.push_back(partita::libraft::replicated_list());
#endif
    applications.push_back(partita::process_cluster());
    applications.push_back(partita::single_program());
    applications.push_back(partita::crash_test());
    for (auto& each : partita::maelstrom::applications()) applications.push_back(std::move(each));
    auto parts = partita::cli::full_parts();
    parts.commands.push_back(partita::cli::add_test);
    parts.commands.push_back(partita::cli::add_crash_test);
    parts.commands.push_back(partita::cli::add_maelstrom);
    parts.commands.push_back(partita::cli::add_doctor);
    parts.commands.push_back(partita::cli::add_debug);
    parts.commands.push_back(partita::cli::add_images);
    if (partita::cli::errors_on_terminal()) {
        partita::images::progress_listener = partita::cli::complain;
        partita::engine::build_listener = [](const std::string& tool) {
            partita::cli::complain("building with " + partita::legible(tool));
        };
    }
    parts.run_wrapper = partita::cli::make_program_wrapper;
    parts.list_suite = partita::cli::list_suite;
    parts.code_mapper = partita::detail::map_code;
    return partita::cli::run_command_line(argc, argv, std::move(applications), parts);
}
