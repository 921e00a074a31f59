#include "listed_states.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <sstream>
#include <stdexcept>

#include <disk/simulated_volume.hpp>
#include <partita/applications/crash_test.hpp>
#include <partita/text/quote.hpp>

namespace partita::test {
namespace {

std::string files_on(const simulated_volume& volume) {
    const volume_listing listing = volume.list();
    std::map<inode_number, std::string> prefixes;  // of the paths in each directory of the program
    std::map<std::string, file_picture> files;
    for (const auto& [place, inode] : listing.entries) {
        if (place.name == program_directory) prefixes[inode];
        const auto parent = prefixes.find(place.directory);
        if (parent == prefixes.end()) continue;
        const std::string path = parent->second + place.name;
        const inode_state& state = volume.state_of(inode);
        if (state.description.is_directory) prefixes[inode] = path + "/";
        file_picture& file = files[path];
        file.mode = state.description.attributes.mode;
        file.content.resize(state.content.size());
        state.content.read(0, file.content);
        if (S_ISLNK(file.mode)) file.content = state.description.target;
        // The value is the last byte.
        if (!state.description.extended.empty()) file.mark = state.description.extended.back();
    }
    return to_text(files);
}

void remove_listed(const state_listing& listing, const disk_recording& recording,
                   std::set<crash_picture>& states) {
    crash_replay replay(recording);
    const disk_watcher no_watcher;
    for (const disk_state& each : listing.states) {
        if (states.empty()) return;
        if (!each.power_loss) continue;
        simulated_volume volume(node_id{}, no_watcher);
        replay.restore(*each.power_loss, volume);
        const auto lines = std::ranges::count(replay.output_of(*each.power_loss), '\n');
        states.erase({static_cast<std::size_t>(lines), files_on(volume)});
    }
}

}  // namespace

std::string to_text(const std::map<std::string, file_picture>& by_path) {
    std::string text;
    for (const auto& [path, file] : by_path) {
        text += (text.empty() ? "" : " ") + path;
        if (S_ISDIR(file.mode)) text += "/";
        if (S_ISFIFO(file.mode)) text += "|";
        if (S_ISLNK(file.mode)) text += "->" + file.content;
        if (S_ISREG(file.mode)) text += "=" + std::to_string(file.content.size());
        for (std::size_t offset = 0; S_ISREG(file.mode) && offset < file.content.size(); ++offset) {
            if (file.content[offset] != 0)
                text += "," + std::to_string(offset) + file.content[offset];
        }
        if ((file.mode & S_IROTH) == 0) text += ":private";
        if (!file.mark.empty()) text += "+" + file.mark;
    }
    return text;
}

listing_check look_for_states(const file_program& program, std::set<crash_picture> wanted) {
    const std::string runner = PARTITA_RUN_FILE_CALLS;
    schedule input;
    input.application = {"crash-test",
                         {{"setup", shell_line({runner})},
                          {"command", shell_line({runner, to_text(program)})},
                          {"check", "true"}}};
    workspace space;
    const recorded_trial trial = record_trial(input, crash_window::command, space);
    if (!trial.disk) throw std::runtime_error("the program has not ended in its crash test");
    listing_check result{.errors = {}, .lacks = std::move(wanted), .is_complete = false};
    // A small bound is much faster, and its states are usually enough.
    for (const std::uint64_t states_per_point_max : {32U, 512U, 16'384U}) {
        if (result.lacks.empty() || result.is_complete) break;
        const state_listing listing =
            list_states(*trial.disk, {.states_per_point_max = states_per_point_max});
        remove_listed(listing, *trial.disk, result.lacks);
        result.is_complete = listing.cut_points == 0;
    }
    std::istringstream output(trial.disk->output());
    for (int error = 0; output >> error;) result.errors.push_back(error);
    return result;
}

}  // namespace partita::test
