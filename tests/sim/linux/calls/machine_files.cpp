#include <elf.h>
#include <linux/random.h>
#include <sys/sysinfo.h>
#include <sys/sysmacros.h>
#include <sstream>

#include "support.hpp"

namespace conformance {
namespace {

/// The first word after "NAME:" at the start of a line.
std::string field(const std::string& path, const std::string& name) {
    const std::string text = "\n" + contents(path);
    const std::size_t start = text.find("\n" + name + ":");
    std::string word;
    if (start != std::string::npos)
        std::istringstream(text.substr(start + name.size() + 2)) >> word;
    return word;
}

std::vector<std::string> words_of(const std::string& path) {
    std::istringstream stream(contents(path));
    std::vector<std::string> words;
    for (std::string word; stream >> word;) words.push_back(word);
    return words;
}

std::string process_path(pid_t process, const std::string& name) {
    return "/proc/" + std::to_string(process) + "/" + name;
}

TEST(machine_files, devices_discard_and_produce_bytes) {
    put(OK(open("/dev/null", O_WRONLY | O_TRUNC)), "abc");
    EQ(contents("/dev/null"), "");
    EQ(status("/dev/null").st_mode, S_IFCHR | 0666);
    EQ(status("/dev/null").st_rdev, makedev(1, 3));
    const int zero = OK(open("/dev/zero", O_RDWR));
    EQ(take(zero, 3), std::string(3, '\0'));
    CHECK(mmap(nullptr, page, PROT_READ | PROT_WRITE, MAP_SHARED, zero, 0) != MAP_FAILED);
    FAILS(write(open("/dev/full", O_WRONLY), "x", 1), ENOSPC);
    for (const char* path : {"/dev/random", "/dev/urandom"}) {
        const int device = OK(open(path, O_RDONLY));
        CHECK(take(device, 16) != take(device, 16));
        CHECK(query(device, RNDGETENTCNT) > 0);
    }
}

TEST(machine_files, descriptors_appear_as_links) {
    const int file = create("a", "abc");
    const auto ends = make_pipe();
    EQ(listing("/proc/self/fd"), "0 1 2 3 4 5 6");
    EQ(link_target(descriptor_path(file)), working_directory() + "/a");
    EQ(link_target(descriptor_path(ends.reader)),
       "pipe:[" + std::to_string(status(ends.reader).st_ino) + "]");
    CHECK(link_target(descriptor_path(socket(AF_UNIX, SOCK_STREAM, 0))).starts_with("socket:["));
    EQ(link_target(descriptor_path(eventfd(0, 0))), "anon_inode:[eventfd]");
    OK(unlink("a"));
    EQ(link_target(descriptor_path(file)), working_directory() + "/a (deleted)");
    EQ(contents("/dev/fd/3"), "abc");
    EQ(field("/proc/self/fdinfo/3", "pos"), "3");
    OK(dup2(ends.reader, STDIN_FILENO));
    put(ends.writer, "x");
    EQ(take(open("/dev/stdin", O_RDONLY)), "x");
}

TEST(machine_files, self_names_the_process_and_its_paths) {
    const std::string process = std::to_string(getpid());
    EQ(link_target("/proc/self"), process);
    EQ(link_target("/proc/thread-self"), process + "/task/" + process);
    EQ(link_target("/proc/self/cwd"), working_directory());
    EQ(link_target("/proc/self/root"), "/");
    EQ(take(open("/proc/self/exe", O_RDONLY), 4), "\177ELF");
    EQ(status(link_target("/proc/self/exe")).st_ino,
       status(open("/proc/self/exe", O_RDONLY)).st_ino);
    CHECK(contains(" " + listing("/proc") + " ", " " + process + " "));
}

TEST(machine_files, stat_and_status_describe_the_process) {
    OK(prctl(PR_SET_NAME, "name"));
    const auto words = words_of("/proc/self/stat");
    EQ(words.size(), 52);
    EQ(words.at(0) + words.at(1) + words.at(2), std::to_string(getpid()) + "(name)R");
    EQ(words.at(3), std::to_string(getppid()));
    EQ(words.at(4), std::to_string(getpgrp()));
    CHECK(std::stol(words.at(22)) > 0 && std::stol(words.at(23)) > 0);  // sizes in memory
    EQ(words_of("/proc/self/statm").size(), 7);
    block_signal(SIGINT);
    EQ(field("/proc/self/status", "SigBlk"), "0000000000000002");
    EQ(field("/proc/self/status", "Uid"), std::to_string(getuid()));
    EQ(field("/proc/self/status", "Umask"), "0022");
    CHECK(std::stol(field("/proc/self/status", "VmRSS")) > 0);
    background([] {
        EQ(field("/proc/self/status", "Threads"), "2");
        EQ(field(process_path(getpid(), "task/" + std::to_string(gettid()) + "/status"), "Pid"),
           std::to_string(gettid()));
    }).join();
}

TEST(machine_files, another_process_is_visible_until_it_is_reaped) {
    const char* environment[] = {"A=b", nullptr};
    const pid_t child = spawn([&] { execle("/bin/sleep", "sleep", "1000", nullptr, environment); });
    const auto await_state = [&](const char* state) {
        eventually([&] { return field(process_path(child, "status"), "State") == state; });
    };
    eventually([&] {
        return contents(process_path(child, "cmdline")) ==
               std::string("sleep") + '\0' + "1000" + '\0';
    });
    await_state("S");
    EQ(contents(process_path(child, "comm")), "sleep\n");
    EQ(contents(process_path(child, "environ")), std::string("A=b") + '\0');
    OK(kill(child, SIGSTOP));
    await_state("T");
    OK(kill(child, SIGKILL));
    await_state("Z");
    EQ(contents(process_path(child, "cmdline")), "");
    finish(child);
    EQ(contents(process_path(child, "stat")), "ENOENT");
}

TEST(machine_files, maps_lists_the_stack_and_mapped_files) {
    const int file = create("a", "abc");
    std::ostringstream line;
    auto start =
        reinterpret_cast<std::uintptr_t>(mmap(nullptr, page, PROT_READ, MAP_SHARED, file, 0));
    line << std::hex << start << '-' << start + page << " r--s 00000000 ";
    const std::string maps = contents("/proc/self/maps");
    CHECK(contains(maps, line.str()));
    CHECK(contains(maps, working_directory() + "/a\n"));
    CHECK(contains(maps, "[stack]\n"));
    CHECK(contains(maps, "[vdso]\n"));
    pthread_attr_t attributes;
    EQ(pthread_getattr_np(pthread_self(), &attributes), 0);
    void* stack = nullptr;
    std::size_t size = 0;
    pthread_attr_getstack(&attributes, &stack, &size);
    CHECK(stack < &size && static_cast<void*>(&size) < static_cast<char*>(stack) + size);
}

#ifdef __aarch64__
TEST(machine_files, a_child_shares_the_pages_that_its_parent_has_written) {
    auto* const start =
        static_cast<char*>(mmap(nullptr, 3 * page, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
    OK(mprotect(start + page, page, PROT_READ | PROT_WRITE));
    start[page] = 1;
    EQ(run_child([&] {
           std::ostringstream address;
           address << std::hex << reinterpret_cast<std::uintptr_t>(start + page) << '-';
           const std::string text = contents("/proc/self/smaps");
           const std::string name = "Shared_Dirty:";
           EQ(std::stoi(text.substr(text.find(name, text.find(address.str())) + name.size())), 4);
       }),
       0);
}
#endif

TEST(machine_files, the_sizes_of_the_machine_agree) {
    struct sysinfo totals {};
    OK(sysinfo(&totals));
    EQ(std::stoul(field("/proc/meminfo", "MemTotal")), totals.totalram * totals.mem_unit / 1024);
    const auto words = words_of("/proc/cpuinfo");
    EQ(std::count(words.begin(), words.end(), "processor"), get_nprocs());
    EQ(words_of("/proc/loadavg").size(), 5);
    CHECK(std::stod(contents("/proc/uptime")) <= static_cast<double>(now(CLOCK_BOOTTIME)) / second);
}

TEST(machine_files, the_boot_has_one_id_and_each_uuid_is_new) {
    const std::string folder = "/proc/sys/kernel/random/";
    EQ(contents(folder + "boot_id").size(), 37);
    EQ(contents(folder + "boot_id"), contents(folder + "boot_id"));
    CHECK(contents(folder + "uuid") != contents(folder + "uuid"));
}

TEST(machine_files, a_generated_file_is_read_in_parts_and_again) {
    const int file = OK(open("/proc/sys/kernel/ostype", O_RDONLY));
    EQ(status(file).st_size, 0);
    EQ(take(file, 2), "Li");
    EQ(take(file), "nux\n");
    OK(lseek(file, 0, SEEK_SET));
    EQ(take(file), "Linux\n");
}

TEST(machine_files, files_have_the_text_that_their_readers_look_for) {
    const std::pair<const char*, const char*> files[] = {
        {"/proc/version", "Linux version "},
        {"/proc/cmdline", "\n"},
        {"/proc/filesystems", "nodev\tproc\n"},
        {"/proc/meminfo", "\nMemAvailable: "},
        {"/proc/stat", "\ncpu0 "},
        {"/proc/stat", "\nbtime "},
        {"/proc/vmstat", "\npgfault "},
        {"/proc/mounts", " /proc proc "},
        {"/proc/net/dev", " lo:"},
        {"/proc/self/mountinfo", " / /proc "},
        {"/proc/self/cgroup", ":/"},
        {"/proc/self/io", "\nwrite_bytes: "},
        {"/proc/self/limits", "\nMax open files  "},
        {"/proc/sys/net/ipv4/ip_local_port_range", "\t"},
        {"/sys/devices/system/cpu/online", "0"},
        {"/sys/class/net/lo/mtu", "65536\n"},
    };
    for (const auto& [path, part] : files) {
        SCOPED_TRACE(path);
        CHECK(contains(contents(path), part));
    }
}

TEST(machine_files, optional_files_can_be_read_if_they_exist) {
    for (const char* path : {"/proc/swaps", "/proc/cgroups", "/proc/diskstats"}) {
        const std::string text = contents(path);
        CHECK(text.empty() || text.ends_with("\n") || text == "ENOENT");
    }
}

TEST(machine_files, settings_are_numbers_that_a_user_cannot_change) {
    drop_root();
    for (const std::string name :
         {"kernel/pid_max", "kernel/threads-max", "fs/file-max", "fs/nr_open", "fs/pipe-max-size",
          "vm/max_map_count", "vm/overcommit_memory", "net/core/somaxconn"}) {
        SCOPED_TRACE(name);
        CHECK(std::isdigit(contents("/proc/sys/" + name)[0]) != 0);
        FAILS(access(("/proc/sys/" + name).c_str(), W_OK), EACCES);
    }
}

TEST(machine_files, a_process_changes_its_name_and_its_score) {
    put(OK(open("/proc/self/oom_score_adj", O_WRONLY)), "1000\n");
    EQ(contents("/proc/self/oom_score_adj"), "1000\n");
    put(OK(open("/proc/self/comm", O_WRONLY)), "name");
    EQ(field("/proc/self/status", "Name"), "name");
}

TEST(machine_files, auxv_has_the_page_size) {
    const std::uint64_t entry[] = {AT_PAGESZ, page};
    CHECK(contains(contents("/proc/self/auxv"),
                   {reinterpret_cast<const char*>(entry), sizeof entry}));
}

}  // namespace
}  // namespace conformance
