// The simulator finds a machine's programs, users and code below the machine's root.

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "code/code_file.hpp"
#include "machine/launch.hpp"
#include "machine/machine_files.hpp"

namespace partita::machine_files_test {

namespace fs = std::filesystem;
using detail::machine_files;
using detail::user_account;

/// Not in /dev/shm, where containers allow no file to be executable.
fs::path new_directory() {
    std::string name = fs::temp_directory_path() / "partita-test-XXXXXX";
    if (::mkdtemp(name.data()) == nullptr) std::abort();
    return fs::canonical(name);
}

class own_root : public testing::Test {
   protected:
    own_root() {
        fs::create_directories(project);
        write(root / "usr/bin/tool", "#!/opt/interpreter\n");
        write(root / "etc/passwd", "root:x:0:0::/:/bin/sh\nshop:x:70:71::/:/bin/sh\n");
        fs::create_directory_symlink("/usr/bin", root / "bin");
    }
    ~own_root() override { fs::remove_all(directory); }

    static void write(const fs::path& file, const std::string& text) {
        fs::create_directories(file.parent_path());
        std::ofstream(file) << text;
        fs::permissions(file, fs::perms::owner_all);
    }

    [[nodiscard]] std::string problem_of(const program& target) const {
        const auto status = detail::check_program_files(target, files);
        return status ? "" : status.error().message;
    }

    fs::path directory = new_directory();
    fs::path root = directory / "root";
    fs::path project = directory / "project";
    machine_files files{project, root};
};

TEST(machine_files, of_the_computer_keep_their_paths) {
    const machine_files files("/project");
    EXPECT_EQ(files.real_file("/bin/sh"), "/bin/sh");
    EXPECT_EQ(files.real_file("server"), "/project/server");
    EXPECT_EQ(files.path_of("/bin/sh"), "/bin/sh");
    EXPECT_TRUE(files.is_of_computer("/bin/sh"));
    EXPECT_EQ(files.account_of("root"), (user_account{0, 0}));
}

TEST_F(own_root, has_the_absolute_paths_and_the_project_has_the_others) {
    EXPECT_EQ(files.real_file("/etc/./passwd"), root / "etc/passwd");
    EXPECT_EQ(files.real_file("data/missing"), project / "data/missing");
    EXPECT_EQ(files.first_bytes("/usr/bin/tool", 2), "#!");
    EXPECT_EQ(files.first_bytes("/usr/bin", 2), "");
    EXPECT_FALSE(files.allows("/bin/sh", F_OK));
}

TEST_F(own_root, is_left_neither_by_links_nor_by_parents) {
    fs::create_symlink("../../../../etc/passwd", root / "usr/up");
    fs::create_symlink("/bin/tool", project / "tool");
    fs::create_symlink("/cycle", root / "cycle");
    EXPECT_EQ(files.real_file("/../../etc"), root / "etc");
    EXPECT_EQ(files.real_file("/usr/up"), root / "etc/passwd");
    EXPECT_EQ(files.real_file("/bin/.."), root / "usr");
    EXPECT_TRUE(files.are_same("tool", "/usr/bin/tool"));
    EXPECT_EQ(files.real_file("/cycle"), "");
}

TEST_F(own_root, is_distinguished_from_the_files_of_the_computer) {
    EXPECT_EQ(files.path_of(root / "usr/bin/tool"), "/usr/bin/tool");
    EXPECT_FALSE(files.is_of_computer(root / "usr/bin/tool"));
    EXPECT_TRUE(files.is_of_computer(project / "server"));
    EXPECT_TRUE(files.is_of_computer(root.string() + "2/tool"));
}

TEST_F(own_root, has_its_own_users) {
    EXPECT_EQ(files.account_of("shop"), (user_account{70, 71}));
    EXPECT_EQ(files.account_of("70"), (user_account{70, 71}));
    EXPECT_EQ(files.account_of("daemon"), std::nullopt);
}

TEST_F(own_root, has_the_programs_and_their_interpreters) {
    EXPECT_EQ(problem_of({.command = {"/bin/sh"}}), "no program \"/bin/sh\"");
    EXPECT_EQ(problem_of({.command = {"tool"}}), "\"tool\": no interpreter \"/opt/interpreter\"");
    write(root / "opt/interpreter", "");
    EXPECT_EQ(problem_of({.command = {"tool"}, .user = "shop"}), "");
}

TEST_F(own_root, decides_which_code_is_of_the_system) {
    const fs::path library = root / "lib/library.so";
    fs::create_directories(library.parent_path());
    fs::copy_file("/bin/sh", library);
    const auto bytes = static_cast<std::int64_t>(fs::file_size(library));
    const auto* const inside = detail::code_file::open(files, library, bytes);
    const auto* const outside = detail::code_file::open(machine_files(project), library, bytes);
    ASSERT_TRUE(inside != nullptr && outside != nullptr);
    EXPECT_TRUE(inside->is_of_system());
    EXPECT_FALSE(outside->is_of_system());
}

}  // namespace partita::machine_files_test
