#include <cli/debug/disk_export.hpp>

#include <sys/stat.h>

#include <fstream>
#include <map>

#include <cli/report/failure.hpp>
#include <partita/processes/inspection.hpp>
#include <partita/runtime/progress.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {
namespace {

namespace files = std::filesystem;

void export_content(const volume_port& disk, const volume_listing::inode& file,
                    const files::path& target) {
    std::ofstream out(target, std::ios::binary);
    disk.read(file.number, [&](std::uint64_t offset, std::string_view bytes) {
        count_progress();
        out.seekp(static_cast<std::streamoff>(offset)) << bytes;
    });
    out.close();
    if (!out) throw failure(escaped(target.string()) + ": cannot be written");
    files::resize_file(target, file.size);
    if ((file.description.attributes.mode & S_IXUSR) != 0)
        files::permissions(target, files::perms::owner_exec, files::perm_options::add);
}

}  // namespace

void check_export_directory(const files::path& directory) {
    std::error_code ignored;
    if (files::exists(directory, ignored) &&
        (!files::is_directory(directory, ignored) || !files::is_empty(directory, ignored)))
        throw failure(directory.string() + ": already exists; expected a new or empty directory");
}

std::size_t export_disk(const volume_port& disk, const files::path& directory) try {
    const volume_listing listing = disk.list();
    std::map<inode_number, const volume_listing::inode*> inodes;
    for (const volume_listing::inode& each : listing.inodes) inodes[each.number] = &each;
    std::map<inode_number, std::string> paths{{volume_root, ""}};  // of the directories
    const std::string home = std::string(simulated_directory()) + "/";
    std::vector<std::pair<files::path, std::string>> links;
    std::size_t count = 0;
    files::create_directories(directory);
    for (const auto& [place, number] : listing.entries) {
        count_progress();
        const volume_listing::inode& file = *inodes.at(number);
        const std::string path = paths.at(place.directory) + "/" + place.name;
        if (file.description.is_directory) paths[number] = path;
        if (home.starts_with(path + "/")) continue;
        const files::path target =
            directory / (path.starts_with(home) ? path.substr(home.size()) : "_root" + path);
        const std::uint32_t mode = file.description.attributes.mode;
        files::create_directories(file.description.is_directory ? target : target.parent_path());
        // Some servers refuse a directory that other users can read.
        if (file.description.is_directory)
            files::permissions(target, static_cast<files::perms>(~mode & (S_IRWXG | S_IRWXO)),
                               files::perm_options::remove);
        if (S_ISLNK(mode)) links.emplace_back(target, file.description.target);
        if (S_ISREG(mode)) export_content(disk, file, target);
        count += S_ISREG(mode) ? 1 : 0;
    }
    // Links come last, so that nothing is written through one.
    for (const auto& [name, target] : links) files::create_symlink(target, name);
    return count;
} catch (const files::filesystem_error& error) {
    throw failure(escaped(error.path1().string()) + ": " + error.code().message());
}

}  // namespace partita::cli
