#include <partita/runtime/computer.hpp>

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

namespace partita::detail {
namespace {

using std::filesystem::path;

/// The number that follows `skipped` other ones. Nothing for `max` and -1, which mean no limit.
std::optional<std::uint64_t> number_in_file(const path& file, int skipped = 0) {
    std::ifstream input(file);
    std::int64_t number = -1;
    for (int index = 0; index <= skipped; ++index) input >> number;
    if (!input || number < 0) return std::nullopt;
    return static_cast<std::uint64_t>(number);
}

/// For a file whose lines begin with a name and a number.
std::optional<std::uint64_t> field_in_file(const path& file, std::string_view wanted_name) {
    std::ifstream input(file);
    for (std::string line; std::getline(input, line);) {
        std::istringstream words(line);
        std::string name;
        std::uint64_t number = 0;
        if (words >> name >> number && name == wanted_name) return number;
    }
    return std::nullopt;
}

/// The directories of this process's control group and of its ancestors. In a container, the group
/// may be mounted as the root, so that only the last of them exists.
std::vector<path> control_groups(const path& root, const std::string& controller) {
    std::vector<path> directories;
    std::ifstream input(root / "proc/self/cgroup");
    // A line is `NUMBER:CONTROLLERS:PATH`, without controllers in version 2.
    for (std::string line; std::getline(input, line);) {
        const std::size_t first = line.find(':');
        const std::size_t second = line.find(':', first + 1);
        if (second == std::string::npos) continue;
        const std::string names = line.substr(first + 1, second - first - 1);
        if (!names.empty() && ("," + names + ",").find("," + controller + ",") == std::string::npos)
            continue;
        const path mount = root / "sys/fs/cgroup" / (names.empty() ? "" : controller);
        for (path group = path(line.substr(second + 1)).relative_path(); !group.empty();
             group = group.parent_path())
            directories.push_back(mount / group);
        directories.push_back(mount);
    }
    return directories;
}

std::optional<memory_figures> memory_of_group(const path& group) {
    auto own_limit = number_in_file(group / "memory.max");
    // Above this one, Linux slows the group down until it hardly runs.
    if (const auto high = number_in_file(group / "memory.high"))
        own_limit = std::min(*high, own_limit.value_or(*high));
    const auto limit = own_limit ? own_limit : number_in_file(group / "memory.limit_in_bytes");
    if (!limit) return std::nullopt;
    const std::uint64_t usage =
        number_in_file(group / (own_limit ? "memory.current" : "memory.usage_in_bytes"))
            .value_or(0);
    const std::string prefix = own_limit ? "" : "total_";
    std::uint64_t cached = 0;
    for (const char* const each : {"active_file", "inactive_file"})
        cached += field_in_file(group / "memory.stat", prefix + each).value_or(0);
    const std::uint64_t used = usage - std::min(usage, cached);
    return memory_figures{*limit, *limit - std::min(*limit, used)};
}

/// Rounded up.
std::optional<std::uint64_t> processors_of_group(const path& group) {
    auto quota = number_in_file(group / "cpu.max");
    auto period = number_in_file(group / "cpu.max", 1);
    if (!quota) {
        quota = number_in_file(group / "cpu.cfs_quota_us");
        period = number_in_file(group / "cpu.cfs_period_us");
    }
    if (!quota || !period || *period == 0) return std::nullopt;
    return (*quota + *period - 1) / *period;
}

}  // namespace

memory_figures read_memory_figures(const path& root) {
    constexpr std::uint64_t bytes_per_unit = 1024;
    const auto physical =
        static_cast<std::uint64_t>(sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE));
    const auto bytes_of = [&](std::string_view name) {
        const auto units = field_in_file(root / "proc/meminfo", name);
        return units ? *units * bytes_per_unit : physical;
    };
    memory_figures least{bytes_of("MemTotal:"), bytes_of("MemAvailable:")};
    for (const path& each : control_groups(root, "memory")) {
        const memory_figures group = memory_of_group(each).value_or(least);
        least.limit_bytes = std::min(least.limit_bytes, group.limit_bytes);
        least.available_bytes = std::min(least.available_bytes, group.available_bytes);
    }
    return least;
}

std::size_t usable_processors(const path& root) {
    cpu_set_t allowed{};
    const long count = sched_getaffinity(0, sizeof allowed, &allowed) == 0
                           ? CPU_COUNT(&allowed)
                           : sysconf(_SC_NPROCESSORS_ONLN);
    auto least = static_cast<std::uint64_t>(std::max(count, 1L));
    for (const path& each : control_groups(root, "cpu"))
        least = std::min(least, processors_of_group(each).value_or(least));
    return std::max<std::size_t>(least, 1);
}

}  // namespace partita::detail
