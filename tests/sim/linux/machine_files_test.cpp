// The simulator finds a machine's programs, users and code in the machine's image.

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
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
        fs::create_directories(project / "data");
        write(root / "usr/bin/tool", "#!/opt/interpreter\n");
        write(root / "etc/passwd", "root:x:0:0::/:/bin/sh\nshop:x:70:71::/home/shop:/bin/sh\n");
        fs::create_directory_symlink("/usr/bin", root / "bin");
    }
    ~own_root() override { fs::remove_all(directory); }

    static void write(const fs::path& file, const std::string& text) {
        fs::create_directories(file.parent_path());
        std::ofstream(file) << text;
        fs::permissions(file, fs::perms::owner_all);
    }

    [[nodiscard]] machine_files files() const { return {project, settings}; }
    [[nodiscard]] std::string problem_of(program target) const {
        target.container = settings;
        const auto status = detail::check_program_files(target, files());
        return status ? "" : status.error().message;
    }

    fs::path directory = new_directory();
    fs::path project = directory / "project";
    container settings{.image = std::make_shared<images::image>(images::image{
                           .digest = "", .directory = directory / "images-1/images/0"}),
                       .working_directory = "/bin",
                       .mounts = {{"/bin/mounted", container_mount::source::computer, "data"}}};
    fs::path root = settings.image->root();
};

TEST(machine_files, of_the_computer_keep_their_paths) {
    const machine_files files("/project");
    EXPECT_EQ(files.real_file("/bin/sh"), "/bin/sh");
    EXPECT_EQ(files.real_file("server"), "/project/server");
    EXPECT_EQ(detail::path_of("/bin/sh"), "/bin/sh");
    EXPECT_EQ(files.account_of("root")->user, 0U);
}

TEST_F(own_root, has_all_paths_except_those_of_mounts) {
    EXPECT_EQ(files().real_file("/etc/./passwd"), root / "etc/passwd");
    EXPECT_EQ(files().real_file("missing"), root / "usr/bin/missing");
    EXPECT_EQ(files().real_file("/usr/bin/mounted/a"), project / "data/a");
    EXPECT_EQ(files().first_bytes("/usr/bin/tool", 2), "#!");
    EXPECT_EQ(files().first_bytes("/usr/bin", 2), "");
    EXPECT_FALSE(files().allows("/bin/sh", F_OK));
}

TEST_F(own_root, is_left_neither_by_links_nor_by_parents) {
    fs::create_symlink("../../../../etc/passwd", root / "usr/up");
    fs::create_symlink("/bin/tool", project / "data/tool");
    fs::create_symlink("/cycle", root / "cycle");
    EXPECT_EQ(files().real_file("/../../etc"), root / "etc");
    EXPECT_EQ(files().real_file("/usr/up"), root / "etc/passwd");
    EXPECT_EQ(files().real_file("mounted/../.."), root / "usr");
    EXPECT_TRUE(files().are_same("mounted/tool", "/usr/bin/tool"));
    EXPECT_EQ(files().real_file("/cycle"), "");
}

TEST_F(own_root, is_distinguished_from_the_files_of_the_computer) {
    EXPECT_EQ(images::path_in_image(root / "usr/bin/tool"), "/usr/bin/tool");
    EXPECT_EQ(images::path_in_image(project / "server"), std::nullopt);
    EXPECT_EQ(images::path_in_image(root.string() + "2/tool"), std::nullopt);
}

TEST_F(own_root, has_its_own_users) {
    const user_account shop{.user = 70, .group = 71, .name = "shop", .home = "/home/shop"};
    EXPECT_EQ(files().account_of("shop"), shop);
    EXPECT_EQ(files().account_of("70"), shop);
    EXPECT_EQ(files().account_of("daemon"), std::nullopt);
}

TEST_F(own_root, has_the_programs_and_their_interpreters) {
    EXPECT_EQ(problem_of({.command = {"/bin/sh"}}), "no program \"/bin/sh\" in the image");
    EXPECT_EQ(problem_of({.command = {"tool"}}), "\"tool\": no interpreter \"/opt/interpreter\"");
    write(root / "opt/interpreter", "");
    EXPECT_EQ(problem_of({.command = {"tool"}, .user = "shop"}), "");
}

TEST_F(own_root, decides_which_code_is_of_the_system) {
    for (const fs::path& each : {root, project}) {
        const fs::path library = each / "lib/library.so";
        fs::create_directories(library.parent_path());
        fs::copy_file("/bin/sh", library);
        const auto* const file =
            detail::code_file::open(library, static_cast<std::int64_t>(fs::file_size(library)));
        ASSERT_NE(file, nullptr);
        EXPECT_EQ(file->is_of_system(), each == root);
    }
}

}  // namespace partita::machine_files_test
