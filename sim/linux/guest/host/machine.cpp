#include "machine.hpp"

#include <protocol/machine_records.hpp>

#include <partita/images/index_format.hpp>
#include <partita/text/hash.hpp>

#include "../base/heap.hpp"

namespace partita::guest {
namespace {

constinit shared_state<machine_settings> settings_state;
constinit shared_state<std::uint64_t> random_state;
constinit shared_state<std::uint64_t> hardware_random_state;

}  // namespace

machine_settings& machine() { return *settings_state; }

bool is_within(std::string_view path, std::string_view directory) {
    return path.starts_with(directory) &&
           (path.size() == directory.size() || path[directory.size()] == '/');
}

const mount_point* mount_at(std::string_view path) {
    if (!machine().container) return nullptr;
    const mount_point* innermost = &machine().container->mounts.front();
    for (const mount_point& each : machine().container->mounts) {
        if (is_within(path, each.path)) innermost = &each;
    }
    return innermost;
}

std::string_view path_below(const mount_point& mount, std::string_view path) {
    return path == mount.path ? "" : path.substr(mount.path == "/" ? 0 : mount.path.size());
}

std::string real_path(std::string_view path) {
    if (const mount_point* mount = mount_at(path)) {
        if (mount->source == protocol::mount_source::computer)
            return std::string(mount->origin).append(path_below(*mount, path));
        // No other file has real content, but none may be taken for a file of the real machine.
        if (mount->source != protocol::mount_source::image) mount = mount_at("/");
        return (mount->origin + "/")
            .append(images::root_directory)
            .append(mount->inner_path)
            .append(path_below(*mount, path));
    }
    std::string_view shown = protocol::working_directory;
    std::string_view original = machine().real_home;
    if (original == "/") original = {};
    for (; !shown.empty(); shown = shown.substr(0, shown.rfind('/'))) {
        if (is_within(path, shown)) {
            const std::string whole = std::string(original).append(path.substr(shown.size()));
            return whole.empty() ? "/" : whole;
        }
        original = original.substr(0, original.rfind('/'));
    }
    return std::string(path);
}

std::uint64_t next_random() { return mix_bits(*random_state += golden_step); }

std::uint64_t next_hardware_random() {
    machine().uses_chance = true;
    return mix_bits(*hardware_random_state += golden_step);
}

void fill_random(std::span<char> bytes) {
    for (char& byte : bytes) byte = as<char>(next_random());
}

void seed_random(std::uint64_t seed) {
    *random_state = seed;
    *hardware_random_state = mix_bits(~seed);
}

}  // namespace partita::guest
