#include <gtest/gtest.h>

#include <fstream>

#include <partita/runtime/computer.hpp>
#include <partita/workers/memory_gate.hpp>
#include <temporary_directory.hpp>

namespace partita::computer_test {

using namespace std::chrono_literals;
using detail::memory_figures;

constexpr std::uint64_t gibibyte = std::uint64_t{1} << 30U;

class computer : public testing::Test {
   protected:
    computer() { write("proc/meminfo", "MemTotal: 8000 kB\nMemFree: 1 kB\nMemAvailable: 6000 kB"); }

    void write(const std::string& name, const std::string& text) const {
        std::filesystem::create_directories((root / name).parent_path());
        std::ofstream(root / name) << text << '\n';
    }

    test::temporary_directory root;
};

TEST_F(computer, without_a_limit_all_memory_counts) {
    write("proc/self/cgroup", "0::/");
    write("sys/fs/cgroup/memory.max", "max");
    EXPECT_EQ(detail::read_memory_figures(root.path()).limit_bytes, 8000U * 1024);
    EXPECT_EQ(detail::read_memory_figures(root.path()).available_bytes, 6000U * 1024);
}

TEST_F(computer, the_limit_at_which_a_group_is_slowed_down_counts) {
    write("proc/self/cgroup", "0::/");
    write("sys/fs/cgroup/memory.max", "max");
    write("sys/fs/cgroup/memory.high", "5000");
    EXPECT_EQ(detail::read_memory_figures(root.path()).limit_bytes, 5000U);
    write("sys/fs/cgroup/memory.max", "4000");
    EXPECT_EQ(detail::read_memory_figures(root.path()).limit_bytes, 4000U);
}

TEST_F(computer, the_limits_of_an_outer_group_count) {
    write("proc/self/cgroup", "0::/pod/job");
    write("sys/fs/cgroup/pod/job/memory.max", "max");
    write("sys/fs/cgroup/pod/memory.max", "5000");
    write("sys/fs/cgroup/pod/memory.current", "3000");
    write("sys/fs/cgroup/pod/memory.stat", "anon 2000\ninactive_file 1000");
    write("sys/fs/cgroup/pod/cpu.max", "50000 100000");
    EXPECT_EQ(detail::read_memory_figures(root.path()).limit_bytes, 5000U);
    EXPECT_EQ(detail::read_memory_figures(root.path()).available_bytes, 3000U);
    EXPECT_EQ(detail::usable_processors(root.path()), 1U);
}

TEST_F(computer, a_container_of_version_1_has_its_group_as_the_root) {
    write("proc/self/cgroup", "4:memory:/docker/1f\n3:cpu,cpuacct:/docker/1f");
    write("sys/fs/cgroup/memory/memory.limit_in_bytes", "4000");
    write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "100000");
    write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000");
    EXPECT_EQ(detail::read_memory_figures(root.path()).limit_bytes, 4000U);
    EXPECT_EQ(detail::usable_processors(root.path()), 1U);
}

TEST(memory_gate, admits_as_many_trials_as_fit_next_to_the_first) {
    memory_figures figures{10 * gibibyte, 10 * gibibyte};
    engine::memory_gate gate([&] { return figures; });
    const engine::memory_gate::clock::time_point start(1s);
    gate.observe(0, start);
    figures.available_bytes -= gibibyte;
    gate.observe(1, start + 1s);
    EXPECT_TRUE(gate.admits(3));
    EXPECT_FALSE(gate.admits(4));
    gate.observe(4, start + 1500ms);  // they have not grown yet
    EXPECT_FALSE(gate.admits(4));

    figures.available_bytes = 0;
    gate.observe(4, start + 2s);
    EXPECT_FALSE(gate.admits(2));
    gate.observe(1, start + 3s);
    EXPECT_TRUE(gate.admits(0));
}

}  // namespace partita::computer_test
