#include "volume_plan.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "layout_builder.hpp"

namespace partita::detail {
namespace {

using mount_source = container_mount::source;
using mount_storage = container_mount::storage;

/// One mount of a volume, or of a directory of the computer.
struct volume_user {
    cluster_host* host = nullptr;
    std::size_t line = 0;
    container_mount mount;
};

/// What is mounted, at one place or at several.
struct planned_volume {
    std::string label;  ///< for remarks
    std::vector<volume_user> users{};
};

bool lies_below(const std::string& path, const std::string& directory) {
    return path.starts_with(directory + "/");
}

std::string plain_path(const std::filesystem::path& path) {
    return (path / "").lexically_normal().parent_path();
}

/// Those of the lines, and a volume without a name for each VOLUME of the image that they leave.
std::vector<mount_draft> mounts_of(const container_draft& draft) {
    std::vector<mount_draft> mounts = draft.mounts;
    for (const std::string& each : draft.settings.image->volumes) {
        const std::string path = plain_path(each);
        if (std::ranges::none_of(mounts,
                                 [&](const mount_draft& it) { return it.mount.path == path; }))
            mounts.push_back({draft.line, {.path = path, .content = mount_source::image}});
    }
    return mounts;
}

/// In the order of the machines.
std::vector<planned_volume> collect_volumes(layout_builder& builder) {
    std::vector<planned_volume> volumes;
    std::map<std::string, std::size_t> indices;  // of those that can be shared
    const std::filesystem::path project =
        std::filesystem::absolute(original_path(builder.directory()));
    for (cluster_host& host : builder.layout.hosts) {
        if (!host.program.container) continue;
        for (const mount_draft& each : mounts_of(*builder.containers.find(host.address.name))) {
            const bool is_bound = each.mount.content == mount_source::computer;
            const std::string key =
                is_bound ? plain_path(project / each.mount.origin) : each.volume;
            const std::size_t index = key.empty()
                                          ? volumes.size()
                                          : indices.try_emplace(key, volumes.size()).first->second;
            if (index == volumes.size()) {
                volumes.push_back({is_bound      ? "the mount of " + legible(each.mount.origin)
                                   : key.empty() ? "the volume at " + legible(each.mount.path)
                                                 : "the volume " + legible(key)});
            }
            volumes[index].users.push_back({&host, each.line, each.mount});
        }
    }
    return volumes;
}

/// Docker fills a new volume from the first image that has files at its path. One that has only an
/// empty directory gives its owner and mode.
void choose_first_content(planned_volume& volume) {
    const auto rank = [](const volume_user& it) {
        if (it.mount.content != mount_source::image) return 0;
        const std::string directory = real_file_of(it.host->program, it.mount.path);
        std::error_code ignored;
        if (!std::filesystem::is_directory(directory, ignored)) return 0;
        return std::filesystem::is_empty(directory, ignored) ? 1 : 2;
    };
    const mount_source kind = volume.users.front().mount.content;
    if (kind != mount_source::image && kind != mount_source::nothing) return;
    const volume_user best = *std::ranges::max_element(volume.users, {}, rank);
    const bool has_content = rank(best) != 0;
    for (volume_user& each : volume.users) {
        each.mount.content = has_content ? mount_source::image : mount_source::nothing;
        each.mount.image = best.host->program.container->image;
        each.mount.origin = has_content ? best.mount.path : "";
    }
}

bool is_writable(const volume_user& user) { return !user.mount.is_read_only; }

class volume_planner {
   public:
    explicit volume_planner(layout_builder& builder)
        : builder_(builder), volumes_(collect_volumes(builder)) {}

    result<void> run() {
        for (planned_volume& each : volumes_) {
            if (auto status = check_single_mounts(each); !status) return status;
            choose_first_content(each);
            share(each);
        }
        // A volume that leaves the disk can have others below it.
        while (std::ranges::any_of(volumes_, [&](planned_volume& it) { return leave_disk(it); }))
            continue;
        for (const planned_volume& each : volumes_) {
            remark_on_overlaps(each);
            for (const volume_user& user : each.users)
                user.host->program.container->mounts.push_back(user.mount);
        }
        return {};
    }

   private:
    /// A guest kernel could not keep two copies equal.
    [[nodiscard]] result<void> check_single_mounts(const planned_volume& volume) const {
        const bool is_bound = volume.users.front().mount.content == mount_source::computer;
        if (is_bound || std::ranges::none_of(volume.users, is_writable)) return {};
        const auto twice = std::ranges::adjacent_find(volume.users, {}, &volume_user::host);
        if (twice == volume.users.end()) return {};
        return fail_at_line(builder_.path(), std::next(twice)->line,
                            volume.label + " is mounted twice on " + twice->host->address.name +
                                ": expected one path for each machine");
    }

    /// The volume is on the disk of the one node that can write to it, if there is only one.
    void share(planned_volume& volume) {
        if (volume.users.front().host == volume.users.back().host ||
            std::ranges::none_of(volume.users, is_writable))
            return;
        std::vector<std::string> writers;
        const volume_user* previous = nullptr;
        ++last_number_;
        for (volume_user& each : volume.users) {
            const bool is_second = previous != nullptr && previous->host == each.host;
            previous = &each;
            if (is_second) continue;  // see remark_on_overlaps()
            each.mount.volume = last_number_;
            if (is_writable(each) && each.host->is_node()) {
                writers.push_back(each.host->address.name);
            } else {
                each.mount.place = mount_storage::shared;
            }
        }
        if (writers.size() > 1) take_off_disks(volume, joined(writers) + " can write to it");
    }

    void take_off_disks(planned_volume& volume, const std::string& reason) {
        const std::uint32_t first = volume.users.front().mount.volume;
        if (first == 0) volume.users.front().mount.volume = ++last_number_;
        for (volume_user& each : volume.users) {
            if (each.mount.volume != 0) each.mount.place = mount_storage::shared;
        }
        if (reason.empty()) return;
        builder_.layout.remarks.push_back("no disk fault reaches " + volume.label +
                                          ", and any sync there covers all its files, because " +
                                          reason);
    }

    /// A directory on the disk must have all directories above it there. Returns whether the volume
    /// has just left the disk for that reason.
    bool leave_disk(planned_volume& volume) {
        for (const volume_user& user : volume.users) {
            const bool is_first = user.mount.volume != 0 || &user == &volume.users.front();
            if (user.mount.place != mount_storage::disk || !is_writable(user) || !is_first)
                continue;
            for (const planned_volume& other : volumes_) {
                const auto covers = [&](const volume_user& it) {
                    return it.host == user.host && it.mount.place != mount_storage::disk &&
                           lies_below(user.mount.path, it.mount.path);
                };
                const auto outer = std::ranges::find_if(other.users, covers);
                if (outer == other.users.end()) continue;
                take_off_disks(volume, !user.host->is_node()
                                           ? ""
                                           : "it lies below " + legible(outer->mount.path) +
                                                 " on " + user.host->address.name +
                                                 ", which is on no disk");
                return true;
            }
        }
        return false;
    }

    /// Only mounts of the very same directory, on different machines, show each other's changes.
    void remark_on_overlaps(const planned_volume& volume) {
        const container_mount& own = volume.users.front().mount;
        if (own.content != mount_source::computer) return;
        const auto is_written = [](const planned_volume& it) {
            return std::ranges::any_of(it.users, is_writable);
        };
        std::vector<std::string>& remarks = builder_.layout.remarks;
        const auto twice = std::ranges::adjacent_find(volume.users, {}, &volume_user::host);
        if (twice != volume.users.end() && is_written(volume)) {
            remarks.push_back(volume.label + " appears twice on " + twice->host->address.name +
                              ", and the second path does not show the changes of others");
        }
        const std::filesystem::path project = "/project";
        for (const planned_volume& other : volumes_) {
            const container_mount& outer = other.users.front().mount;
            if (outer.content != mount_source::computer ||
                !(is_written(volume) || is_written(other)) ||
                !lies_below(plain_path(project / own.origin), plain_path(project / outer.origin)))
                continue;
            remarks.push_back(volume.label + " is a part of " + other.label +
                              ", but neither shows the changes to the other");
        }
    }

    layout_builder& builder_;
    std::vector<planned_volume> volumes_;
    std::uint32_t last_number_ = 0;
};

}  // namespace

result<void> plan_volumes(layout_builder& builder) { return volume_planner(builder).run(); }

}  // namespace partita::detail
