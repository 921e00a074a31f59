#include "machine_files.hpp"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <fstream>
#include <sstream>
#include <utility>

#include <partita/runtime/inputs.hpp>
#include <partita/text/number.hpp>

namespace partita::detail {
namespace {

std::vector<std::string> fields_in(const std::string& text, char separator) {
    std::vector<std::string> fields;
    std::istringstream parts(text);
    for (std::string each; std::getline(parts, each, separator);) fields.push_back(each);
    return fields;
}

/// The fields of each line of /etc/passwd or /etc/group.
std::vector<std::vector<std::string>> account_lines(const machine_files& files, const char* path) {
    constexpr std::size_t bytes_max = 16 << 20;
    std::vector<std::vector<std::string>> lines;
    for (const std::string& each : fields_in(files.first_bytes(path, bytes_max), '\n'))
        lines.push_back(fields_in(each, ':'));
    return lines;
}

std::optional<std::uint32_t> id_in(const std::string& text) {
    return parse_number<std::uint32_t>(text, 0, INT32_MAX);
}

}  // namespace

machine_files::machine_files(std::filesystem::path project) : project_(std::move(project)) {}

machine_files::machine_files(std::filesystem::path project, const container& settings)
    : project_(std::move(project)),
      mounts_{{.path = "/",
               .content = container_mount::source::image,
               .image = settings.image,
               .is_read_only = settings.is_read_only}} {
    // As in Docker, the path of a mount can lead through those above it.
    std::vector<container_mount> added = settings.mounts;
    std::ranges::stable_sort(
        added, {}, [](const container_mount& it) { return std::ranges::count(it.path, '/'); });
    for (container_mount& each : added) {
        each.path = resolved(each.path);
        std::error_code ignored;
        if (each.content == container_mount::source::computer)
            each.origin = weakly_canonical(project_ / each.origin, ignored);
        if (each.content == container_mount::source::image)
            each.origin = machine_files(project_, {each.image}).resolved(each.origin);
        if (each.path.size() <= 1) continue;
        // A link can give two mounts one path. The later one then covers the other.
        std::erase_if(mounts_, [&](const container_mount& it) { return it.path == each.path; });
        mounts_.push_back(std::move(each));
        std::ranges::stable_sort(mounts_, {},
                                 [](const container_mount& it) { return it.path.size(); });
    }
    const std::string& own = settings.working_directory;
    working_directory_ = resolved(own.empty() ? settings.image->working_directory : own);
}

std::filesystem::path machine_files::root() const {
    return mounts_.empty() ? "/" : mounts_.front().image->root();
}

const container_mount& machine_files::mount_at(const std::string& path) const {
    const auto has_path = [&](const container_mount& it) {
        return it.path == "/" || (path + "/").starts_with(it.path + "/");
    };
    return *std::find_if(mounts_.rbegin(), mounts_.rend(), has_path);
}

std::filesystem::path machine_files::behind(const std::string& path) const {
    const container_mount& mount = mount_at(path);
    const std::string rest = mount.path == "/" ? path : path.substr(mount.path.size());
    if (mount.content == container_mount::source::computer) return mount.origin + rest;
    if (mount.content != container_mount::source::image) return {};
    return mount.image->root().string() + mount.origin + rest;
}

std::string machine_files::resolved(const std::filesystem::path& path) const {
    constexpr int links_max = 40;  // as in path_resolution(7)
    std::filesystem::path file = working_directory_;
    std::deque<std::filesystem::path> names(path.begin(), path.end());
    for (int links = 0; !names.empty();) {
        const std::filesystem::path name = std::move(names.front());
        names.pop_front();
        if (name == "..") {
            file = file.parent_path();
        } else if (!name.empty() && name != ".") {
            std::error_code is_no_link;
            const std::filesystem::path target = read_symlink(behind(file / name), is_no_link);
            if (is_no_link) {
                file /= name;  // `/` replaces it
                continue;
            }
            if (++links > links_max) return {};
            names.insert(names.begin(), target.begin(), target.end());
        }
    }
    return file;
}

std::filesystem::path machine_files::real_file(const std::filesystem::path& path) const {
    if (mounts_.empty()) return project_ / path;
    const std::string file = resolved(path);
    return file.empty() ? "" : behind(file);
}

bool machine_files::is_in_shared_volume(const std::filesystem::path& path) const {
    return !mounts_.empty() && mount_at(resolved(path)).volume != 0;
}

bool machine_files::is_regular_file(const std::filesystem::path& path) const {
    std::error_code ignored;
    return std::filesystem::is_regular_file(real_file(path), ignored);
}

bool machine_files::allows(const std::filesystem::path& path, int mode) const {
    return ::access(real_file(path).c_str(), mode) == 0;
}

bool machine_files::are_same(const std::filesystem::path& one,
                             const std::filesystem::path& other) const {
    std::error_code ignored;
    return std::filesystem::equivalent(real_file(one), real_file(other), ignored);
}

std::string machine_files::first_bytes(const std::filesystem::path& path,
                                       std::size_t bytes_max) const {
    if (!is_regular_file(path)) return "";  // opening a FIFO would block
    std::error_code ignored;
    std::string bytes(std::min<std::uintmax_t>(bytes_max, file_size(real_file(path), ignored)),
                      '\0');
    std::ifstream file(real_file(path), std::ios::binary);
    bytes.resize(static_cast<std::size_t>(file.read(bytes.data(), std::ssize(bytes)).gcount()));
    return bytes;
}

std::optional<user_account> machine_files::account_of(const std::string& user) const {
    const auto number = id_in(user);
    if (mounts_.empty()) {
        // The computer may have users that are in no file, such as those of a directory service.
        constexpr std::size_t entry_bytes_max = 16 << 10;
        passwd entry{};
        passwd* match = nullptr;
        std::string strings(entry_bytes_max, '\0');
        if (number) getpwuid_r(*number, &entry, strings.data(), strings.size(), &match);
        if (!number) getpwnam_r(user.c_str(), &entry, strings.data(), strings.size(), &match);
        if (match == nullptr) return std::nullopt;
        return user_account{entry.pw_uid, entry.pw_gid, entry.pw_name, entry.pw_dir};
    }
    enum field : std::uint8_t { name = 0, user_id = 2, group_id = 3, home = 5 };
    for (std::vector<std::string> fields : account_lines(*this, "/etc/passwd")) {
        fields.resize(home + 1);
        if (!id_in(fields[user_id]) || !id_in(fields[group_id]) ||
            (number ? id_in(fields[user_id]) != number : fields[name] != user))
            continue;
        return user_account{*id_in(fields[user_id]), *id_in(fields[group_id]), fields[name],
                            fields[home].empty() ? "/" : fields[home]};
    }
    return std::nullopt;
}

std::vector<group_account> machine_files::groups() const {
    enum field : std::uint8_t { name = 0, group_id = 2, members = 3 };
    std::vector<group_account> all;
    for (std::vector<std::string> fields : account_lines(*this, "/etc/group")) {
        fields.resize(members + 1);
        if (const auto number = id_in(fields[group_id]))
            all.push_back({fields[name], *number, fields_in(fields[members], ',')});
    }
    return all;
}

std::string path_of(const std::string& real_file) {
    return images::path_in_image(real_file).value_or(real_file);
}

void report_real_file(const std::string& real_file) {
    const std::optional<std::string> path = images::path_in_image(real_file);
    if (!path) report_input(real_file);
    if (path && image_file_listener) image_file_listener(real_file, *path);
}

}  // namespace partita::detail
