// /proc outside the directories of processes, and /sys.

#include <linux/magic.h>

#include <algorithm>
#include <bit>
#include <charconv>

#include "../async/native_aio.hpp"
#include "../base/heap.hpp"
#include "../host/machine.hpp"
#include "../net/interfaces.hpp"
#include "../net/network.hpp"
#include "../tasks/gaps.hpp"
#include "generated.hpp"

namespace partita::guest {
namespace {

using std::to_string;

constexpr std::string_view hexadecimal_digits = "0123456789abcdef";

std::string random_uuid() {
    std::string text = "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx\n";
    for (char& each : text) {
        if (each == 'x') each = hexadecimal_digits[next_random() % hexadecimal_digits.size()];
    }
    return text;
}

constinit shared_state<std::string> boot_id;

std::string memory_summary() {
    std::string text;
    const auto add = [&](const char* key, long bytes) {
        text += std::string(key) + ": " + to_string(bytes >> 10) + " kB\n";
    };
    add("MemTotal", memory_bytes);
    for (const char* key : {"MemFree", "MemAvailable"}) add(key, free_memory_bytes);
    for (const char* key : {"Buffers", "Cached", "SwapCached", "Active", "Inactive", "SwapTotal",
                            "SwapFree", "Dirty", "Shmem", "Slab", "SReclaimable", "Committed_AS"})
        add(key, 0);
    add("CommitLimit", memory_bytes / 2);
    return text + "HugePages_Total: 0\nHugePages_Free: 0\nHugepagesize: 2048 kB\n";
}

std::string kernel_statistics() {
    const auto times = [](long idle) { return " 0 0 0 " + to_string(idle) + " 0 0 0 0 0 0\n"; };
    std::string text = "cpu " + times(now() / clock_tick * machine().processors);
    for (unsigned each = 0; each < machine().processors; ++each)
        text += "cpu" + to_string(each) + times(now() / clock_tick);
    return text + "intr 0\nctxt 0\nbtime " + to_string((wall_time() - now()) / second) +
           "\nprocesses 0\nprocs_running 1\nprocs_blocked 0\n";
}

std::string processor_summary() {
    const std::string count = to_string(machine().processors);
    std::string text;
    for (unsigned each = 0; each < machine().processors; ++each) {
        text += "processor\t: " + to_string(each) +
                "\nvendor_id\t: Partita\ncpu family\t: 6\nmodel\t\t: 0\nmodel name\t: Simulated\n"
                "cpu MHz\t\t: 1000.000\ncache size\t: 512 KB\nphysical id\t: 0\nsiblings\t: ";
        text += count + "\ncore id\t\t: " + to_string(each);
        text += "\ncpu cores\t: " + count + "\n";
        text.append(processor::feature_line).append("\n\n");
    }
    return text;
}

std::string processor_line() { return processor_list(processor_mask()) + "\n"; }

/// Has either a constant text or a function.
struct listed_file {
    std::string_view path;
    std::string_view text;
    std::string (*compute)() = nullptr;
};

/// Directories are implied by the paths.
constexpr listed_file listed_files[] = {
    {"/proc/cpuinfo", {}, processor_summary},
    {"/proc/meminfo", {}, memory_summary},
    {"/proc/stat", {}, kernel_statistics},
    {"/proc/uptime",
     {},
     [] {
         constexpr long hundred = 100;
         const std::string time = to_string(now() / second) + "." +
                                  to_string(hundred + now() / clock_tick % hundred).substr(1);
         return time + " " + time + "\n";
     }},
    {"/proc/loadavg",
     {},
     [] {
         return "0.00 0.00 0.00 1/" + to_string(thread_count()) + " " +
                to_string(this_thread().id) + "\n";
     }},
    {"/proc/version",
     {},
     [] {
         return "Linux version " + std::string(kernel_release) + " " + std::string(kernel_version) +
                "\n";
     }},
    {"/proc/cmdline", "root=/dev/sda1 rw\n"},
    {"/proc/filesystems", "nodev\tsysfs\nnodev\ttmpfs\nnodev\tproc\nnodev\tdevtmpfs\n\text4\n"},
    {"/proc/swaps", "Filename\tType\tSize\tUsed\tPriority\n"},
    {"/proc/cgroups", "#subsys_name\thierarchy\tnum_cgroups\tenabled\n"},
    {"/proc/vmstat", "pgpgin 0\npgpgout 0\npswpin 0\npswpout 0\npgfault 0\npgmajfault 0\n"},
    {"/proc/diskstats", "   8       0 sda 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n"},
    {"/proc/partitions",
     "major minor  #blocks  name\n\n   8        0  268435456 sda\n   8        1  268435456 sda1\n"},
    {"/proc/modules", ""},
    {"/proc/sys/fs/aio-max-nr", {}, [] { return std::to_string(async::aio_events_max) + "\n"; }},
    {"/proc/sys/fs/aio-nr", {}, [] { return std::to_string(async::reserved_aio_events()) + "\n"; }},
    {"/proc/sys/fs/epoll/max_user_watches", "1048576\n"},
    {"/proc/sys/fs/file-max", "1048576\n"},
    {"/proc/sys/fs/file-nr", "0\t0\t1048576\n"},
    {"/proc/sys/fs/inotify/max_queued_events", "16384\n"},
    {"/proc/sys/fs/inotify/max_user_instances", "128\n"},
    {"/proc/sys/fs/inotify/max_user_watches", "8192\n"},
    {"/proc/sys/fs/leases-enable", "0\n"},
    {"/proc/sys/fs/nr_open", "1048576\n"},
    {"/proc/sys/fs/pipe-max-size", "1048576\n"},
    {"/proc/sys/fs/pipe-user-pages-hard", "0\n"},
    {"/proc/sys/fs/pipe-user-pages-soft", "0\n"},
    {"/proc/sys/fs/protected_hardlinks", "0\n"},
    {"/proc/sys/fs/protected_symlinks", "0\n"},
    {"/proc/sys/fs/suid_dumpable", "0\n"},
    {"/proc/sys/kernel/cap_last_cap", "40\n"},
    {"/proc/sys/kernel/core_pattern", "core\n"},
    {"/proc/sys/kernel/core_uses_pid", "0\n"},
    {"/proc/sys/kernel/domainname", "(none)\n"},
    {"/proc/sys/kernel/hostname", {}, [] { return machine().host_name + "\n"; }},
    {"/proc/sys/kernel/ngroups_max", "65536\n"},
    {"/proc/sys/kernel/osrelease", {}, [] { return std::string(kernel_release) + "\n"; }},
    {"/proc/sys/kernel/ostype", "Linux\n"},
    {"/proc/sys/kernel/overflowgid", "65534\n"},
    {"/proc/sys/kernel/overflowuid", "65534\n"},
    {"/proc/sys/kernel/panic", "0\n"},
    {"/proc/sys/kernel/pid_max", "4194304\n"},
    {"/proc/sys/kernel/random/boot_id",
     {},
     [] {
         if (boot_id->empty()) *boot_id = random_uuid();
         return *boot_id;
     }},
    {"/proc/sys/kernel/random/entropy_avail", "256\n"},
    {"/proc/sys/kernel/random/poolsize", "256\n"},
    {"/proc/sys/kernel/random/uuid", {}, random_uuid},
    {"/proc/sys/kernel/randomize_va_space", "0\n"},
    {"/proc/sys/kernel/sem", "32000\t1024000000\t500\t32000\n"},
    {"/proc/sys/kernel/shmall", "18446744073692774399\n"},
    {"/proc/sys/kernel/shmmax", "18446744073692774399\n"},
    {"/proc/sys/kernel/shmmni", "4096\n"},
    {"/proc/sys/kernel/tainted", "0\n"},
    {"/proc/sys/kernel/threads-max", "32768\n"},
    {"/proc/sys/kernel/version", {}, [] { return std::string(kernel_version) + "\n"; }},
    {"/proc/sys/net/core/netdev_max_backlog", "1000\n"},
    {"/proc/sys/net/core/optmem_max", "20480\n"},
    {"/proc/sys/net/core/rmem_default", "212992\n"},
    {"/proc/sys/net/core/rmem_max", "212992\n"},
    {"/proc/sys/net/core/somaxconn", "4096\n"},
    {"/proc/sys/net/core/wmem_default", "212992\n"},
    {"/proc/sys/net/core/wmem_max", "212992\n"},
    {"/proc/sys/net/ipv4/ip_default_ttl", "64\n"},
    {"/proc/sys/net/ipv4/ip_forward", "0\n"},
    {"/proc/sys/net/ipv4/ip_local_port_range", "32768\t60999\n"},
    {"/proc/sys/net/ipv4/ip_local_reserved_ports", "\n"},
    {"/proc/sys/net/ipv4/ip_nonlocal_bind", "0\n"},
    {"/proc/sys/net/ipv4/ip_unprivileged_port_start", "0\n"},
    {"/proc/sys/net/ipv4/ping_group_range", "1\t0\n"},
    {"/proc/sys/net/ipv4/tcp_abort_on_overflow", "0\n"},
    {"/proc/sys/net/ipv4/tcp_available_congestion_control", "reno cubic\n"},
    {"/proc/sys/net/ipv4/tcp_congestion_control", "cubic\n"},
    {"/proc/sys/net/ipv4/tcp_fastopen", "0\n"},
    {"/proc/sys/net/ipv4/tcp_fin_timeout", "60\n"},
    {"/proc/sys/net/ipv4/tcp_keepalive_intvl", "75\n"},
    {"/proc/sys/net/ipv4/tcp_keepalive_probes", "9\n"},
    {"/proc/sys/net/ipv4/tcp_keepalive_time", "7200\n"},
    {"/proc/sys/net/ipv4/tcp_max_syn_backlog", "4096\n"},
    {"/proc/sys/net/ipv4/tcp_max_tw_buckets", "16384\n"},
    {"/proc/sys/net/ipv4/tcp_mem", "49152\t65536\t98304\n"},
    {"/proc/sys/net/ipv4/tcp_retries1", "3\n"},
    {"/proc/sys/net/ipv4/tcp_retries2", "15\n"},
    {"/proc/sys/net/ipv4/tcp_rmem", "4096\t131072\t6291456\n"},
    {"/proc/sys/net/ipv4/tcp_sack", "1\n"},
    {"/proc/sys/net/ipv4/tcp_slow_start_after_idle", "1\n"},
    {"/proc/sys/net/ipv4/tcp_syn_retries", "6\n"},
    {"/proc/sys/net/ipv4/tcp_synack_retries", "5\n"},
    {"/proc/sys/net/ipv4/tcp_syncookies", "1\n"},
    {"/proc/sys/net/ipv4/tcp_timestamps", "1\n"},
    {"/proc/sys/net/ipv4/tcp_tw_reuse", "2\n"},
    {"/proc/sys/net/ipv4/tcp_window_scaling", "1\n"},
    {"/proc/sys/net/ipv4/tcp_wmem", "4096\t16384\t4194304\n"},
    {"/proc/sys/net/ipv4/udp_mem", "98304\t131072\t196608\n"},
    {"/proc/sys/net/ipv6/bindv6only", "0\n"},
    {"/proc/sys/net/ipv6/conf/all/disable_ipv6", "0\n"},
    {"/proc/sys/net/ipv6/conf/default/disable_ipv6", "0\n"},
    {"/proc/sys/net/ipv6/conf/lo/disable_ipv6", "0\n"},
    {"/proc/sys/vm/dirty_background_bytes", "0\n"},
    {"/proc/sys/vm/dirty_background_ratio", "10\n"},
    {"/proc/sys/vm/dirty_bytes", "0\n"},
    {"/proc/sys/vm/dirty_expire_centisecs", "3000\n"},
    {"/proc/sys/vm/dirty_ratio", "20\n"},
    {"/proc/sys/vm/dirty_writeback_centisecs", "500\n"},
    {"/proc/sys/vm/max_map_count", "65530\n"},
    {"/proc/sys/vm/min_free_kbytes", "67584\n"},
    {"/proc/sys/vm/mmap_min_addr", "65536\n"},
    {"/proc/sys/vm/nr_hugepages", "0\n"},
    {"/proc/sys/vm/overcommit_memory", "0\n"},
    {"/proc/sys/vm/overcommit_ratio", "50\n"},
    {"/proc/sys/vm/panic_on_oom", "0\n"},
    {"/proc/sys/vm/swappiness", "60\n"},
    {"/proc/sys/vm/vfs_cache_pressure", "100\n"},
    {"/proc/sys/vm/zone_reclaim_mode", "0\n"},
    {"/sys/devices/system/cpu/online", {}, processor_line},
    {"/sys/devices/system/cpu/possible", {}, processor_line},
    {"/sys/devices/system/cpu/present", {}, processor_line}};

result<generated_file> listed_file_at(const std::string& path, bool with_content) {
    const std::string prefix = path + "/";
    std::vector<std::string> names;
    for (const listed_file& each : listed_files) {
        if (each.path == path)
            return generated_text(with_content && each.compute ? each.compute()
                                                               : std::string(each.text));
        if (!each.path.starts_with(prefix)) continue;
        std::string_view rest = each.path.substr(path.size());
        const std::string_view name = take_name(rest);
        if (std::ranges::count(names, name) == 0) names.emplace_back(name);
    }
    if (names.empty()) return -ENOENT;
    return generated_directory(std::move(names));
}

result<generated_file> proc_file_at(const std::string& path, bool with_content) {
    std::string_view rest = path;
    take_name(rest);
    if (rest.empty()) {
        generated_file root = TRY(listed_file_at(path, with_content));
        root.names.insert(root.names.end(), {"mounts", "net", "self", "thread-self"});
        for (const auto& [id, each] : all_processes()) {
            if (with_content) root.names.push_back(to_string(id));
        }
        return root;
    }
    const std::string name(take_name(rest));
    if (const std::optional<int> id = number_in(name)) {
        const thread* const member = find_thread(*id);
        process* const owner = member != nullptr ? member->owner : find_process(*id);
        if (owner == nullptr) return -ENOENT;
        return process_file_at(*owner, rest, with_content);
    }
    if (name == "self") return generated_link(to_string(this_process().id));
    if (name == "thread-self")
        return generated_link(to_string(this_process().id) + "/task/" +
                              to_string(this_thread().id));
    if (name == "mounts" || name == "net") return generated_link("self/" + name);
    TRY(enter_file_row("/proc/" + name));
    return listed_file_at(path, with_content);
}

std::string hardware_address_text(const network_interface& device) {
    std::string text;
    for (const std::uint8_t byte : device.hardware_address)
        text += {hexadecimal_digits[byte >> 4], hexadecimal_digits[byte & 15], ':'};
    text.pop_back();
    return text;
}

/// `path` is the rest after /sys/class/net.
result<generated_file> interface_file_at(std::string_view path) {
    std::vector<std::string> names;
    const std::string_view name = path.empty() ? path : take_name(path);
    for (const network_interface& device : network_interfaces()) {
        if (name.empty()) names.emplace_back(device.name);
        if (name != device.name) continue;
        const std::pair<std::string_view, std::string> files[] = {
            {"/address", hardware_address_text(device)},
            {"/ifindex", to_string(device.index)},
            {"/mtu", to_string(device.mtu)},
            {"/operstate", device.is_loopback() ? "unknown" : "up"},
            {"/type", to_string(device.hardware_type)}};
        for (const auto& [file, text] : files) {
            if (path == file) return generated_text(text + "\n");
            if (path.empty()) names.emplace_back(file.substr(1));
        }
    }
    if (names.empty()) return -ENOENT;
    return generated_directory(std::move(names));
}

/// `path` is the rest after /sys/devices/system/cpu/cpuN.
result<generated_file> processor_file_at(int number, std::string_view path) {
    if (path.empty()) return generated_directory({"topology"});
    if (path == "/topology") return generated_directory({"core_id", "physical_package_id"});
    if (path == "/topology/core_id") return generated_text(to_string(number) + "\n");
    if (path == "/topology/physical_package_id") return generated_text("0\n");
    return -ENOENT;
}

/// `path` is /sys/devices/system/cpu, or below it with this rest.
result<generated_file> processors_file_at(const std::string& path, std::string_view rest,
                                          bool with_content) {
    constexpr std::string_view prefix = "cpu";
    if (rest.empty()) {
        generated_file directory = TRY(listed_file_at(path, with_content));
        for (unsigned each = 0; each < machine().processors; ++each)
            directory.names.insert(directory.names.begin() + each, "cpu" + to_string(each));
        return directory;
    }
    const std::string_view name = rest.starts_with('/') ? take_name(rest) : "";
    const auto number = name.starts_with(prefix) ? number_in(name.substr(prefix.size())) : -1;
    if (number && as<unsigned>(*number) < machine().processors)
        return processor_file_at(*number, rest);
    return listed_file_at(path, with_content);
}

result<generated_file> sys_file_at(const std::string& path, bool with_content) {
    constexpr std::string_view interfaces = "/sys/class/net";
    TRY(enter_file_row("/sys"));
    if (constexpr std::string_view processors = "/sys/devices/system/cpu";
        path.starts_with(processors))
        return processors_file_at(path, std::string_view(path).substr(processors.size()),
                                  with_content);
    if (path == "/sys") return generated_directory({"class", "devices"});
    if (path == "/sys/class") return generated_directory({"net"});
    if ((path + "/").starts_with("/sys/class/net/"))
        return interface_file_at(std::string_view(path).substr(interfaces.size()));
    return listed_file_at(path, with_content);
}

}  // namespace

std::string processor_list(unsigned long mask) {
    std::string text;
    while (mask != 0) {
        const int first = std::countr_zero(mask);
        const int last = first + std::countr_one(mask >> first) - 1;
        text += (text.empty() ? "" : ",") + to_string(first);
        if (last != first) text += "-" + to_string(last);
        mask &= ~1UL << last;
    }
    return text;
}

void mount_generated_files() {
    mount_generated("/proc", proc_file_at, PROC_SUPER_MAGIC);
    mount_generated("/sys", sys_file_at, SYSFS_MAGIC);
    substitute_etc_files();
}

result<generated_file> network_file_at(std::string_view path) {
    TRY(enter_file_row("/proc/net"));
    if (path.empty()) {
        return generated_directory({"arp", "dev", "if_inet6", "ipv6_route", "netstat", "raw",
                                    "raw6", "route", "snmp", "sockstat", "sockstat6", "tcp", "tcp6",
                                    "udp", "udp6", "unix"});
    }
    std::optional<std::string> text = describe_network(path.substr(1));
    if (!text) return -ENOENT;
    return generated_text(std::move(*text));
}

long enter_file_row(std::string_view name) {
    for (const protocol::table_row& row : protocol::machine_section.rows) {
        if (row.family == row_family::file && row.name == name) return enter_row(row);
    }
    return 0;
}

std::string_view take_name(std::string_view& path) {
    const std::string_view name = path.substr(1, path.find('/', 1) - 1);
    path.remove_prefix(name.size() + 1);
    return name;
}

std::optional<int> number_in(std::string_view name) {
    int number = -1;
    std::from_chars(name.data(), name.data() + name.size(), number);
    return number >= 0 && to_string(number) == name ? std::optional(number) : std::nullopt;
}

generated_file generated_text(std::string text, unsigned user_id) {
    generated_file file;
    file.user = user_id;
    file.text = std::move(text);
    return file;
}

generated_file generated_link(std::string target, unsigned user_id) {
    generated_file file = generated_text(std::move(target), user_id);
    file.mode = S_IFLNK | 0777;
    return file;
}

generated_file generated_directory(std::vector<std::string> names, unsigned user_id) {
    generated_file file = generated_text({}, user_id);
    file.mode = S_IFDIR | 0555;
    file.names = std::move(names);
    return file;
}

}  // namespace partita::guest
