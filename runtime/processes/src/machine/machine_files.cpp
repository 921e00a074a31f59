#include "machine_files.hpp"

#include <pwd.h>
#include <unistd.h>

#include <cstdio>
#include <deque>
#include <fstream>
#include <memory>
#include <utility>

#include <partita/text/assert.hpp>
#include <partita/text/number.hpp>

namespace partita::detail {

machine_files::machine_files(std::filesystem::path working_directory, std::filesystem::path root)
    : working_directory_(std::move(working_directory)), root_(std::move(root)) {
    PARTITA_ASSERT(root_.is_absolute() && (!has_own_root() || root_.has_filename()));
}

std::filesystem::path machine_files::real_file(const std::filesystem::path& path) const {
    constexpr int links_max = 40;  // as in path_resolution(7)
    // Linux would follow an absolute link to the computer's root, which is right only for that one.
    if (!has_own_root()) return working_directory_ / path;
    std::filesystem::path file = working_directory_;
    std::deque<std::filesystem::path> names(path.begin(), path.end());
    for (int links = 0; !names.empty();) {
        const std::filesystem::path name = std::move(names.front());
        names.pop_front();
        if (name == "/") {
            file = root_;
        } else if (name == "..") {
            if (file != root_) file = file.parent_path();
        } else if (!name.empty() && name != ".") {
            std::error_code is_no_link;
            const std::filesystem::path target = read_symlink(file / name, is_no_link);
            if (is_no_link) {
                file /= name;
                continue;
            }
            if (++links > links_max) return {};
            names.insert(names.begin(), target.begin(), target.end());
        }
    }
    return file;
}

std::string machine_files::path_of(const std::string& real_file) const {
    return is_of_computer(real_file) ? real_file : real_file.substr(root_.native().size());
}

bool machine_files::is_of_computer(const std::string& real_file) const {
    return !has_own_root() || !real_file.starts_with(root_.native() + "/");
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
    std::string bytes(bytes_max, '\0');
    std::ifstream file(real_file(path), std::ios::binary);
    bytes.resize(static_cast<std::size_t>(file.read(bytes.data(), std::ssize(bytes)).gcount()));
    return bytes;
}

std::optional<user_account> machine_files::account_of(const std::string& user) const {
    constexpr std::size_t entry_bytes_max = 16 << 10;
    const auto number = parse_number<std::uint32_t>(user, 0, INT32_MAX);
    passwd entry{};
    passwd* match = nullptr;
    std::string strings(entry_bytes_max, '\0');
    // The computer may have users that are in no file, such as those of a directory service.
    if (!has_own_root() && number) {
        getpwuid_r(*number, &entry, strings.data(), strings.size(), &match);
    } else if (!has_own_root()) {
        getpwnam_r(user.c_str(), &entry, strings.data(), strings.size(), &match);
    } else if (is_regular_file("/etc/passwd")) {
        const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(
            std::fopen(real_file("/etc/passwd").c_str(), "re"), std::fclose);
        while (file &&
               fgetpwent_r(file.get(), &entry, strings.data(), strings.size(), &match) == 0) {
            if (number ? entry.pw_uid == *number : entry.pw_name == user) break;
        }
    }
    if (match == nullptr) return std::nullopt;
    return user_account{entry.pw_uid, entry.pw_gid};
}

}  // namespace partita::detail
