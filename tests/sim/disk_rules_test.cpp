// The rules in docs/programs/disks.md, one example each.

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "disk_bench.hpp"

namespace disk_rules_test {

using namespace partita;
using namespace std::chrono_literals;
namespace request = volume_request;

/// The content of each file by its label.
using listing = std::map<std::string, std::string>;
constexpr std::size_t block = ext4_block_bytes;

template <volume_rules rules>
struct disk_fixture : testing::Test {
    inode_number create(const std::string& name, const std::string& bytes = {},
                        inode_number directory = volume_root) {
        const inode_number file = disk.submit(request::create{{directory, name}});
        if (!bytes.empty()) write(file, 0, bytes);
        return file;
    }
    inode_number create_durable(const std::string& name, const std::string& bytes = {}) {
        const inode_number file = create(name, bytes);
        disk.submit(request::sync_all{});
        return file;
    }
    inode_number make_directory(const std::string& name, inode_number parent = volume_root) {
        return disk.submit(request::create{{parent, name}, {.is_directory = true}});
    }
    void write(inode_number file, std::uint64_t offset, const std::string& bytes) {
        disk.submit(request::write{.file = file, .offset = offset, .bytes = bytes});
    }
    void rename(const std::string& from, const std::string& to) {
        disk.submit(request::rename{{volume_root, from}, {volume_root, to}});
    }
    void sync(inode_number inode) { disk.submit(request::sync{inode}); }
    void sync_data(inode_number file) { disk.submit(request::sync{file, true}); }

    /// Keeps the changes with these labels: all of their sectors, or only one.
    listing after_crash(const std::set<std::string>& labels = {}, std::uint64_t sector = 0) {
        disk.watcher = [&](node_id, disk_operation& operation) {
            if (labels.contains(label_of(operation)))
                operation.kept = [sector](std::uint64_t it) { return sector == 0 || it == sector; };
        };
        disk.crash();
        disk.watcher = nullptr;
        listing files;
        for (const auto& [label, inode] : disk.volume().labelled_inodes())
            files[label] = disk.content_of(inode);
        return files;
    }

    test::disk_bench disk{rules};
};
using ext4_disk = disk_fixture<volume_rules::ext4>;
using posix_disk = disk_fixture<volume_rules::posix>;

TEST_F(ext4_disk, a_sync_of_a_new_file_commits_all_names_but_no_other_data) {
    create("other", "x");
    sync_data(create("log", "a", make_directory("db")));
    EXPECT_EQ(after_crash(), (listing{{"db:", ""}, {"db:log", "a"}, {"other", ""}}));
}

TEST_F(ext4_disk, fdatasync_does_not_commit_for_an_overwrite_or_a_rename) {
    const inode_number file = create_durable("a", "old");
    rename("a", "b");
    write(file, 0, "new");
    sync_data(file);
    EXPECT_EQ(after_crash(), (listing{{"a", "new"}}));
    rename("a", "b");
    sync(file);
    EXPECT_EQ(after_crash(), (listing{{"b", "new"}}));
}

TEST_F(ext4_disk, a_sync_of_an_unchanged_file_commits_nothing) {
    const inode_number file = create_durable("a");
    create("b");
    sync(file);
    EXPECT_EQ(after_crash(), (listing{{"a", ""}}));
}

TEST_F(ext4_disk, names_are_durable_after_5_seconds_and_data_after_30) {
    for (const auto& [name, age] : {std::pair{"a", 30s}, {"b", 29s}, {"c", 5s}, {"d", 4s}}) {
        disk.time = time_point{30s - age};
        create(name, "x");
    }
    disk.time = time_point{30s};
    EXPECT_EQ(after_crash(), (listing{{"a", "x"}, {"b", ""}, {"c", ""}}));
}

TEST_F(ext4_disk, a_rename_waits_for_the_data_only_if_it_replaces_a_file) {
    create_durable("a", "old");
    create("new", "1");
    rename("new", "a");
    create("new", "2");
    rename("new", "b");
    EXPECT_EQ(after_crash({"rename new #2"}), (listing{{"a", "1"}, {"b", ""}}));
}

TEST_F(ext4_disk, closing_a_truncated_file_writes_it_with_the_next_commit) {
    const inode_number closed = create_durable("closed", "old");
    for (const inode_number file : {closed, create_durable("open", "old")}) {
        disk.submit(request::resize{file, 0});
        write(file, 0, "new");
    }
    disk.submit(request::close{closed});
    disk.time += 5s;
    EXPECT_EQ(after_crash(), (listing{{"closed", "new"}, {"open", ""}}));
}

TEST_F(ext4_disk, a_crash_between_truncation_and_close_leaves_an_empty_file) {
    const inode_number file = create_durable("a", "old");
    disk.submit(request::resize{file, 0});
    write(file, 0, "new");
    disk.submit(request::close{file});
    EXPECT_EQ(after_crash({"resize a #1"}), (listing{{"a", ""}}));
}

TEST_F(ext4_disk, an_allocated_size_is_committed_without_the_data) {
    disk.submit(request::resize{.file = create("a", "x"), .size = 3, .allocates = true});
    sync(volume_root);
    EXPECT_EQ(after_crash(), (listing{{"a", std::string(3, '\0')}}));
}

TEST_F(ext4_disk, a_kept_name_keeps_earlier_metadata) {
    const inode_number file = create("a");
    disk.submit(request::set_attributes{file, {.mode = 0600}});
    create("b");
    create("c");
    EXPECT_EQ(after_crash({"create b #1"}), (listing{{"a", ""}, {"b", ""}}));
    EXPECT_EQ(disk.volume().state_of(file).description.attributes.mode, 0600U);
}

TEST_F(ext4_disk, a_kept_append_keeps_earlier_appends_and_its_whole_block) {
    const inode_number file = create("log", std::string(block, 'a'));
    write(file, block, std::string(2 * block, 'b'));
    EXPECT_EQ(after_crash({"write log #2"}, 1),
              (listing{{"log", std::string(block, 'a') + std::string(block, 'b')}}));
}

TEST_F(ext4_disk, an_overwrite_can_be_torn_and_needs_no_commit) {
    const inode_number file = create_durable("db", std::string(1024, 'a'));
    create("journal");
    write(file, 0, std::string(1024, 'b'));
    EXPECT_EQ(after_crash({"write db #2"}, 2),
              (listing{{"db", std::string(512, 'a') + std::string(512, 'b')}}));
}

TEST_F(ext4_disk, later_syncs_skip_the_data_of_a_failed_one) {
    const inode_number file = create("a", "x");
    disk.watcher = [](node_id, disk_operation& it) { it.error = disk_error::failed; };
    EXPECT_FALSE(disk.volume().submit(request::sync{file}));
    disk.watcher = nullptr;
    sync(file);
    EXPECT_EQ(disk.content_of(file), "x");
    EXPECT_EQ(after_crash(), (listing{{"a", ""}}));
}

TEST_F(ext4_disk, a_late_writeback_does_not_undo_a_newer_time) {
    const inode_number file = create("a", "x");
    disk.submit(request::set_attributes{file, {.modify_time = 7}});
    disk.time += 30s;
    disk.crash();
    EXPECT_EQ(disk.volume().state_of(file).description.attributes.modify_time, 7);
}

TEST_F(ext4_disk, all_states_of_a_file_share_its_bytes_and_holes_have_none) {
    constexpr std::uint64_t terabyte = std::uint64_t{1} << 40;
    const inode_number file = create("a");
    for (std::uint64_t index = 0; index < 1000; ++index) write(file, terabyte + index, "x");
    const auto extents = [&] {
        return disk.volume().state_of(file).content.extents({0, UINT64_MAX});
    };
    const std::vector<content_extent> before = extents();
    sync(file);
    disk.crash();
    ASSERT_EQ(extents().size(), 1U);
    EXPECT_EQ(extents().front().buffer, before.front().buffer);
    EXPECT_EQ(*before.front().buffer, std::string(1000, 'x'));
}

TEST_F(ext4_disk, a_removed_file_is_freed_once_the_removal_is_durable) {
    const inode_number file = create_durable("a", "x");
    const std::weak_ptr buffer = disk.volume().state_of(file).content.extents({0, 1})[0].buffer;
    disk.submit(request::remove{{volume_root, "a"}});
    disk.submit(request::release{file});
    EXPECT_FALSE(buffer.expired());
    disk.time += 5s;
    create("b");
    EXPECT_TRUE(buffer.expired());
}

TEST_F(posix_disk, a_sync_of_a_directory_covers_only_its_own_entries) {
    sync(create("log", "a", make_directory("db")));
    sync(volume_root);
    disk.time += 1h;
    EXPECT_EQ(after_crash(), (listing{{"db:", ""}}));
}

TEST_F(posix_disk, a_kept_write_carries_the_earlier_bytes_of_its_sector) {
    const inode_number file = create_durable("log");
    write(file, 0, "AAAA");
    write(file, 4, "BBBB");
    EXPECT_EQ(after_crash({"write log #2"}), (listing{{"log", "AAAABBBB"}}));
}

TEST_F(posix_disk, a_kept_hole_carries_the_earlier_bytes_of_its_sector) {
    const inode_number file = create_durable("log", "AAAA");
    write(file, 4, "BBBB");
    disk.submit(request::punch{.file = file, .offset = 0, .bytes = 2});
    EXPECT_EQ(after_crash({"write log #3"}), (listing{{"log", std::string(2, '\0') + "AABBBB"}}));
}

TEST_F(posix_disk, a_kept_entry_is_lost_with_its_directory) {
    create("log", "", make_directory("db"));
    EXPECT_EQ(after_crash({"create db:log #1"}), listing{});
}

TEST_F(posix_disk, directories_that_swap_places_form_no_cycle) {
    const inode_number outer = make_directory("a");
    const inode_number inner = make_directory("b", outer);
    const inode_number other = make_directory("c");
    const inode_number leaf = make_directory("d", inner);
    disk.submit(request::sync_all{});
    disk.submit(request::rename{{outer, "b"}, {other, "b"}});
    disk.submit(request::rename{{volume_root, "a"}, {leaf, "a"}});
    sync(leaf);
    EXPECT_EQ(after_crash(), (listing{{"c:", ""}, {"c:b:", ""}, {"c:b:d:", ""}, {"c:b:d:a:", ""}}));
}

TEST_F(posix_disk, actors_see_the_files_of_programs_under_their_labels) {
    const inode_number adopted = disk.submit(request::adopt{
        .entry = {volume_root, "var"}, .description = {.is_directory = true, .target = "/var"}});
    create("a:b%", "xy", adopted);
    ASSERT_TRUE(disk.files().open("z", true));
    EXPECT_EQ(disk.files().names(), (std::vector<std::string>{"var:a%:b%%", "z"}));
    EXPECT_EQ(disk.files().open("var:a%:b%%", false).value()->size().value(), 2U);
}

}  // namespace disk_rules_test
