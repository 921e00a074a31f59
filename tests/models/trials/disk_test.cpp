#include <set>

#include <gtest/gtest.h>

#include <partita/faults/kind.hpp>
#include <partita/runtime/file_port.hpp>
#include <partita/schedules/search.hpp>
#include <partita/schedules/shrink.hpp>

#include <relay_application.hpp>

namespace disk_test {

using namespace partita;
using namespace partita::test;

bool write(disk_file& file, std::uint64_t offset, const std::string& text) {
    return file.write(offset, std::as_bytes(std::span(text))).has_value();
}
std::string read(disk_file& file, std::uint64_t offset, std::size_t bytes) {
    std::string text(bytes, '?');
    text.resize(file.read(offset, std::as_writable_bytes(std::span(text))).value());
    return text;
}

/// A node stores a note, one character repeated 1,024 times, in the file `db`, after a marker that
/// the note exists. `hasty` writes both and syncs once, `careful` also syncs in between, and `lazy`
/// never syncs.
application notebook() {
    const auto noting = [](const std::string& usage, int syncs) {
        command_definition definition{.usage = usage + " LETTER"};
        definition.arguments = one_of({"x"});
        definition.run = [syncs](fiber_context& self, const command& it) {
            const auto opened = self.files().open("db", true);
            if (!opened || !self.files().sync_names()) return response::fail("no name");
            const auto& file = *opened;
            bool done = write(*file, 512, std::string(1024, it.arguments[0][0]));
            if (syncs == 2) done = done && file->sync();
            done = done && write(*file, 0, "1");
            if (syncs != 0) done = done && file->sync();
            return done ? response::ok() : response::fail("disk");
        };
        return definition;
    };
    command_definition reads{.usage = "read"};
    reads.arguments = no_arguments();
    reads.run = [](fiber_context& self, const command&) {
        const auto file = self.files().open("db", false);
        if (!file || read(**file, 0, 1) != "1") return response::ok("none");
        const std::string text = read(**file, 512, 1024);
        const bool whole = text == std::string(1024, text.empty() ? '?' : text[0]);
        return response::ok(whole && text[0] != '\0' ? text.substr(0, 1) : "torn");
    };
    // Three concurrent batches, and one key through the synchronous interface.
    command_definition batches{.usage = "batches"};
    batches.run = [](fiber_context& self, const command&) {
        for (const char* key : {"1", "2", "3"}) (void)self.write({{key, "x"}});
        self.storage().put("0", "x");
        self.storage().sync();
        std::string errors;
        for (int left = 3; left > 0; --left) {
            const auto it = self.receive<written>();
            errors += !it->error ? "ok " : *it->error == disk_error::full ? "full " : "failed ";
        }
        return response::ok(errors + std::to_string(self.now().time_since_epoch() / 1ms));
    };
    command_definition keys{.usage = "keys"};
    keys.run = [](fiber_context& self, const command&) {
        std::string all;
        for (const std::string& each : self.storage().keys()) all += each;
        return response::ok(all);
    };
    // Answers before its batch is durable.
    command_definition hopes{.usage = "hope"};
    hopes.run = [](fiber_context& self, const command&) {
        (void)self.write({{"h", "x"}});
        return response::ok();
    };
    return define_application("notebook")
        .commands({batches, keys, hopes})
        .nodes({.least = 1, .most = 1, .usual = 1})
        .commands({noting("hasty", 1), noting("careful", 2), noting("lazy", 0), reads})
        .workload({"n1 hasty x", "fault restart n1", "n1 read"})
        .always(
            "whole", "what is marked is there",
            [](const evidence& observed) {
                for (const operation& each : observed.history) {
                    if (each.response.value == "torn")
                        return std::optional<finding>({"torn note", "one is marked and not there"});
                }
                return std::optional<finding>();
            })
        .always("durable", "what was acknowledged is there", [](const evidence& observed) {
            const bool hoped =
                !observed.history.empty() && observed.history.front().command.name == "hope";
            const bool lost = hoped &&
                              observed.history.front().response.kind == response_kind::ok &&
                              observed.history.back().response == response::ok("");
            return lost ? std::optional<finding>({"lost", "it was acknowledged"}) : std::nullopt;
        });
}

/// Returns the response of the last command.
std::string answer_to(const std::string& lines) {
    const application app = notebook();
    const outcome observed = run(app, schedule_of("app notebook\n" + lines + "\n"));
    for (std::size_t index = 0; index < observed.met.size(); ++index) {
        if (!observed.met[index]) return "not met";
    }
    return observed.history.empty() ? observed.violation->explanation
                                    : observed.history.back().response.value;
}

/// Returns the result of `read` after these lines and a restart.
std::string left_by(const std::string& lines) {
    return answer_to(lines + "\nfault restart n1\nn1 read");
}

TEST(disk, keeps_only_synced_data_after_a_crash) {
    EXPECT_EQ(left_by("n1 careful a\nfault crash n1"), "a");
    EXPECT_EQ(left_by("n1 lazy a"), "a") << "there was no crash";
    EXPECT_EQ(left_by("n1 lazy a\nfault crash n1"), "none");
    EXPECT_EQ(left_by("n1 careful a\nn1 lazy b\nfault crash n1"), "a");
}

TEST(disk, a_node_without_a_network_crashes_at_each_of_its_writes_and_syncs) {
    EXPECT_EQ(left_by("n1 careful a\ncrash n1 at create db #1"), "none");
    EXPECT_EQ(left_by("n1 careful a\ncrash n1 at sync . #1"), "none");
    EXPECT_EQ(left_by("n1 careful a\ncrash n1 at sync db #2"), "none");
    EXPECT_EQ(left_by("n1 careful a\nn1 careful b\ncrash n1 at write db #3"), "a");
    EXPECT_EQ(left_by("n1 careful a\nn1 careful b\ncrash n1 at sync db #4"), "b");
    EXPECT_EQ(left_by("n1 careful a\ncrash n1 at sync db #3"), "not met");
}

TEST(disk, traces_its_operations_with_schedule_labels) {
    const outcome observed = run(notebook(), schedule_of("app notebook\nn1 hasty a\n"
                                                         "fail n1 at write db #2"));
    std::string text;
    for (const traced_event& each : observed.trace.events()) {
        if (each.kind == event_kind::disk) text += std::string(observed.trace.text(each)) + "; ";
        if (each.kind == event_kind::disk_fault)
            text += "! " + std::string(observed.trace.text(each));
    }
    EXPECT_EQ(text, "create db #1; sync . #1; write db #1; write db #2; ! failed");
}

TEST(disk, has_a_label_of_its_own_for_each_file) {
    std::set<std::string> labels;
    for (const char* file : {"", "batch", "a b", "a_b", "a\tb", "a\\x20b"})
        EXPECT_TRUE(labels.insert(label_of({disk_verb::write, file, 1})).second) << file;
    EXPECT_TRUE(labels.contains("write batch #1")) << "a batch has no file";
}

TEST(disk, an_exhaustive_search_also_crashes_a_node_at_the_end) {
    const application app = notebook();
    const schedule base = schedule_of("app notebook\nn1 lazy a\ncrash n1 at end #1 for 1ms");
    const outcome observed = run(app, base);
    EXPECT_EQ(observed.met, std::vector<bool>{true});
    const auto& events = observed.trace.events();
    EXPECT_EQ(events.back().kind, event_kind::restart);
    local_runner trials(app, fault_plan::of(fault_kind::crash, 1).sized(fault_kind::crash, 1ms));
    EXPECT_EQ(exhaust_dynamic(trials, schedule_of("app notebook\nn1 keys"), {}).executions, 4U)
        << "it does nothing to its disk, and crashes before or after the command, or in the end";
}

TEST(disk, any_subset_of_unsynced_changes_may_survive_a_crash) {
    const std::string crash = "n1 hasty a\ncrash n1 at sync db #1\n";
    EXPECT_EQ(left_by(crash), "none");
    EXPECT_EQ(left_by(crash + "keep n1 at write db #1"), "none");
    EXPECT_EQ(left_by(crash + "keep n1 at write db #2"), "torn");
    EXPECT_EQ(left_by(crash + "keep n1 at write db #1\nkeep n1 at write db #2"), "a");
    EXPECT_EQ(left_by(crash + "keep n1 at write db #1 sectors 2\nkeep n1 at write db #2"), "torn");
    EXPECT_EQ(left_by(crash + "keep n1 at write db #1 sectors 2..\n"
                              "keep n1 at write db #1 sectors 1\nkeep n1 at write db #2"),
              "a");
    EXPECT_EQ(left_by("fault writeback n1\n" + crash), "a");
    EXPECT_EQ(left_by("n1 careful a\nfault crash n1\nkeep n1 at write db #1"), "not met")
        << "it was synced";
}

TEST(disk, fails_fills_or_corrupts_data_as_scheduled) {
    EXPECT_EQ(answer_to("n1 hasty a\nfail n1 at write db #2"), "disk");
    const std::string lost = "n1 hasty a\nfail n1 at sync db #1\nn1 careful b\n";
    EXPECT_EQ(answer_to(lost + "n1 read"), "b");
    EXPECT_EQ(left_by("n1 hasty a\nfail n1 at sync db #1\nfault crash n1"), "none");
    EXPECT_EQ(left_by("n1 hasty a\nfail n1 at sync db #1\nkeep n1 at write db #2\nfault crash n1"),
              "torn");
    EXPECT_EQ(answer_to("fault full_disk n1\nn1 hasty a\nfault end full_disk n1\nn1 read"), "none");
    EXPECT_EQ(answer_to("n1 hasty a\nlose n1 at write db #1\nn1 read"), "torn");
    EXPECT_EQ(answer_to("n1 hasty a\nrot n1 at write db #1 bit 1\nn1 read"), "torn");
    EXPECT_EQ(answer_to("n1 hasty a\nmisdirect n1 at write db #1 to 5000\nn1 read"), "torn");
}

TEST(disk, that_is_slow_blocks_one_fiber_and_not_its_node) {
    const application app = notebook();
    const auto ends = [&](const std::string& lines) {
        std::string all;
        for (const operation& each : run(app, schedule_of("app notebook\n" + lines)).history)
            all += std::to_string(each.responded.time_since_epoch() / 1ms) + " ";
        return all;
    };
    EXPECT_EQ(ends("n1 hasty a &\nn1 read\nslow n1 at sync db #1 by 3s\n"), "3000 0 ");
    EXPECT_EQ(ends("fault slow_disk n1 50ms\nn1 hasty a\n"), "250 ")
        << "create, two writes, two syncs";
    EXPECT_EQ(ends("n1 hasty a\npause n1 at sync db #1 for 3s\n"), "3000 ");
    EXPECT_EQ(left_by("n1 careful a\nn1 hasty b &\nwait 1s\nfault crash n1\n"
                      "slow n1 at sync db #3 by 3s"),
              "a");
}

TEST(disk, a_crash_loses_a_suffix_of_the_batches_despite_other_syncs) {
    EXPECT_EQ(answer_to("n1 batches"), "ok ok ok 1");
    EXPECT_EQ(answer_to("n1 batches\nslow n1 at write batch #2 by 2s"), "ok ok ok 2001");
    EXPECT_EQ(answer_to("n1 batches\nfail n1 at write batch #1\nfill n1 at write batch #3"),
              "failed ok full 1");
    const std::string crash = "n1 batches &\nfault crash n1\nfault restart n1\nn1 keys\n";
    EXPECT_EQ(answer_to(crash), "0");
    EXPECT_EQ(answer_to(crash + "keep n1 at write batch #2"), "012");
    EXPECT_EQ(answer_to("n1 batches\nfault crash n1\nfault restart n1\nn1 keys"), "0123");
}

TEST(disk, an_exhaustive_search_crashes_a_node_before_its_batch_is_durable) {
    EXPECT_EQ(answer_to("n1 hope\nwait 1s\nn1 keys\ncrash n1 at sync batch #1 for 1ms"), "");
    const application app = notebook();
    local_runner trials(app, fault_plan::of(fault_kind::crash, 1).sized(fault_kind::crash, 1ms));
    const certificate observed =
        exhaust_dynamic(trials, schedule_of("app notebook\nn1 hope\nwait 1s\nn1 keys"), {});
    EXPECT_TRUE(observed.complete);
    EXPECT_EQ(observed.failing, 1U);
}

/// Crashes are placed by time, not at sites, so that a missing site is detected.
TEST(disk, an_exhaustive_search_finds_every_loss_that_a_timed_crash_causes) {
    const application app = notebook();
    const fault_plan plan = fault_plan::of(fault_kind::crash, 1).sized(fault_kind::crash, 1ms);
    for (const std::string first : {"hope", "careful a", "batches"}) {
        bool is_lost = false;
        for (int time_us = 0; time_us <= 3000; time_us += 250) {
            const std::string crash = "wait " + std::to_string(time_us) + "us\nfault crash n1\n";
            is_lost = is_lost || run(app, schedule_of("app notebook\nn1 " + first + " &\n" + crash +
                                                      "fault restart n1\nn1 keys"))
                                     .violation;
        }
        local_runner trials(app, plan);
        const certificate observed =
            exhaust_dynamic(trials, schedule_of("app notebook\nn1 " + first + "\nn1 keys"), {});
        EXPECT_EQ(observed.failing != 0, is_lost) << first;
        EXPECT_EQ(is_lost, first == "hope") << first;
    }
}

TEST(disk, an_exhaustive_search_finds_a_torn_note_only_in_the_unsafe_writer) {
    const application app = notebook();
    const fault_plan plan = fault_plan::of(fault_kind::crash, 1)
                                .sized(fault_kind::crash, 1ms)
                                .allow(fault_kind::writeback);
    const auto failing = [&](const std::string& lines) {
        local_runner trials(app, plan);
        const certificate observed = exhaust_dynamic(
            trials, schedule_of("app notebook\n" + lines + "\nwait 1s\nn1 read"), {});
        EXPECT_TRUE(observed.complete);
        return observed.failing;
    };
    EXPECT_GT(failing("n1 hasty a"), 0U);
    EXPECT_EQ(failing("n1 careful a"), 0U);
}

TEST(disk, a_random_search_finds_the_torn_note_and_shrinks_it) {
    const application app = notebook();
    const fault_plan plan = fault_plan::of(fault_kind::crash).allow(fault_kind::writeback);
    const explore_outcome observed = explore(app, {"notebook", {}}, plan, {.seed = 2});
    ASSERT_TRUE(observed.found);
    local_runner trials(app);
    const auto least =
        shrink(steadied(*observed.found, trials), trials, {.weaken = weakenings(app)});
    EXPECT_LE(least.smallest.steps.size(), 3U);
    EXPECT_LE(least.smallest.deviations.size(), 3U);
    EXPECT_GE(std::ranges::count(least.smallest.deviations, "keep", &deviation::action), 1);
}

}  // namespace disk_test
