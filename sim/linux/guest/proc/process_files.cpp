// /proc/PID.

#include <charconv>

#include "../files/descriptor_table.hpp"
#include "../host/machine.hpp"
#include "../memory/address_space.hpp"
#include "../memory/vdso.hpp"
#include "../tasks/scheduler.hpp"
#include "../tasks/signals.hpp"
#include "generated.hpp"

namespace partita::guest {
namespace {

using std::to_string;

/// A process, and the thread that /proc/PID/task/TID selects. That is null after the exit.
struct described_task {
    process& owner;
    const thread* member;

    [[nodiscard]] int id() const { return member != nullptr ? member->id : owner.id; }
    [[nodiscard]] std::string name() const { return member != nullptr ? member->name : owner.name; }
    [[nodiscard]] long virtual_bytes() const {
        return owner.memory ? owner.memory->total_bytes() : 0;
    }
    [[nodiscard]] long resident() const { return std::min(virtual_bytes(), resident_bytes); }
    [[nodiscard]] std::string state() const {
        if (member == nullptr) return "Z (zombie)";
        if (owner.is_stopped) return "T (stopped)";
        return member->state == thread::phase::runnable ? "R (running)" : "S (sleeping)";
    }
    /// Those with a handler, or those that are ignored.
    [[nodiscard]] signal_set signals(bool handled) const {
        signal_set set = 0;
        for (int signal = 1; signal <= signal_max; ++signal) {
            const bool is_ignored =
                owner.actions[as<std::size_t>(signal)].handler == as<long>(SIG_IGN);
            if (handled ? has_handler(owner, signal) : is_ignored) set |= signal_bit(signal);
        }
        return set;
    }
};

std::string in_hexadecimal(auto value, std::size_t digits_min) {
    std::array<char, 16> digits{};
    const std::string text(
        digits.data(),
        std::to_chars(digits.data(), digits.data() + digits.size(), as<std::uint64_t>(value), 16)
            .ptr);
    return std::string(digits_min - std::min(digits_min, text.size()), '0') + text;
}

std::string padded(std::string text, std::size_t width) {
    text.resize(std::max(text.size() + 1, width), ' ');
    return text;
}

std::string stat_text(const described_task& task) {
    constexpr long usual_priority = 20;
    constexpr std::size_t fields = 52;
    const process& owner = task.owner;
    const long nice = task.member != nullptr ? task.member->nice : 0;
    // By their numbers in proc(5); the others are 0.
    const std::map<std::size_t, long> values{
        {4, owner.parent},
        {5, owner.group},
        {6, owner.session},
        {8, -1},
        {14, owner.processor_time / clock_tick},
        {16, owner.children_time / clock_tick},
        {18, usual_priority + nice},
        {19, nice},
        {20, std::max(std::ssize(owner.threads), 1L)},
        {22, owner.start_time / clock_tick},
        {23, task.virtual_bytes()},
        {24, task.resident() / page_bytes},
        {25, INT64_MAX},
        {28, owner.memory ? owner.memory->first_stack_pointer : 0},
        {38, owner.exit_signal},
        {52, owner.status.value_or(0)}};
    std::string text = to_string(task.id()) + " (" + task.name() + ") " + task.state().front();
    for (std::size_t field = values.begin()->first; field <= fields; ++field)
        text += " " + to_string(values.contains(field) ? values.at(field) : 0);
    return text + "\n";
}

std::string statm_text(const described_task& task) {
    const std::string resident = to_string(task.resident() / page_bytes);
    return to_string(task.virtual_bytes() / page_bytes) + " " + resident + " 0 0 0 " + resident +
           " 0\n";
}

std::string status_text(const described_task& task) {
    constexpr std::size_t mask_digits = 16;
    const process& owner = task.owner;
    std::string text;
    const auto add = [&](std::string_view key, const std::string& value) {
        text.append(key).append(":\t").append(value).append("\n");
    };
    const auto ids = [](const identity& it) {
        return to_string(it.real) + "\t" + to_string(it.effective) + "\t" + to_string(it.saved) +
               "\t" + to_string(it.files);
    };
    const auto size = [](long bytes) { return to_string(bytes >> 10) + " kB"; };
    add("Name", task.name());
    if (owner.files) {
        const unsigned mask = umask_of(*owner.files);
        add("Umask",
            "0" + to_string(mask >> 6 & 7) + to_string(mask >> 3 & 7) + to_string(mask & 7));
    }
    add("State", task.state());
    add("Tgid", to_string(owner.id));
    add("Pid", to_string(task.id()));
    add("PPid", to_string(owner.parent));
    add("TracerPid", "0");
    add("Uid", ids(owner.credentials.user));
    add("Gid", ids(owner.credentials.group));
    add("FDSize", to_string(owner.descriptors ? owner.descriptors->end() : 0));
    std::string groups;
    for (const unsigned each : owner.credentials.groups) groups += to_string(each) + " ";
    add("Groups", groups);
    for (const char* key : {"VmPeak", "VmSize"}) add(key, size(task.virtual_bytes()));
    for (const char* key : {"VmHWM", "VmRSS", "RssAnon", "VmData"}) add(key, size(task.resident()));
    for (const char* key : {"VmLck", "RssFile", "RssShmem", "VmSwap"}) add(key, size(0));
    add("Threads", to_string(std::max<std::size_t>(owner.threads.size(), 1)));
    add("SigPnd",
        in_hexadecimal(task.member != nullptr ? task.member->pending.set : 0, mask_digits));
    add("ShdPnd", in_hexadecimal(owner.pending.set, mask_digits));
    add("SigBlk", in_hexadecimal(task.member != nullptr ? task.member->mask : 0, mask_digits));
    add("SigIgn", in_hexadecimal(task.signals(false), mask_digits));
    add("SigCgt", in_hexadecimal(task.signals(true), mask_digits));
    const capability_sets& capabilities = owner.credentials.capabilities;
    add("CapInh", in_hexadecimal(capabilities.inheritable, mask_digits));
    add("CapPrm", in_hexadecimal(capabilities.permitted, mask_digits));
    add("CapEff", in_hexadecimal(capabilities.effective, mask_digits));
    add("CapBnd", in_hexadecimal(capabilities.bounding, mask_digits));
    add("CapAmb", in_hexadecimal(capabilities.ambient, mask_digits));
    add("NoNewPrivs", owner.has_no_new_privileges ? "1" : "0");
    const unsigned long allowed =
        processor_mask() & (owner.threads.empty() ? ~0UL : owner.threads.front()->affinity);
    add("Cpus_allowed", in_hexadecimal(allowed, 1));
    add("Mems_allowed", "1");
    add("Cpus_allowed_list", processor_list(allowed));
    for (const char* key :
         {"Mems_allowed_list", "voluntary_ctxt_switches", "nonvoluntary_ctxt_switches"})
        add(key, "0");
    return text;
}

/// A range counts as touched up to a bound. Until its execve, a child shares that with its parent.
std::string sizes_text(const process& owner, long bytes, const mapping& range) {
    constexpr long touched_bytes_max = 1 << 20;
    const long touched = range.protection == PROT_NONE ? 0 : std::min(bytes, touched_bytes_max);
    const long dirty = has(range.protection, PROT_WRITE) ? touched : 0;
    const bool is_shared = !owner.has_executed && find_process(owner.parent) != nullptr;
    const std::pair<std::string_view, long> sizes[] = {{"Size", bytes},
                                                       {"KernelPageSize", page_bytes},
                                                       {"Rss", touched},
                                                       {"Pss", touched},
                                                       {"Shared_Clean", touched - dirty},
                                                       {"Shared_Dirty", is_shared ? dirty : 0},
                                                       {"Private_Clean", 0},
                                                       {"Private_Dirty", is_shared ? 0 : dirty},
                                                       {"AnonHugePages", 0},
                                                       {"Swap", 0}};
    std::string text;
    for (const auto& [name, size] : sizes)
        text.append(name).append(": " + to_string(size >> 10) + " kB\n");
    return text;
}

template <bool HasSizes>
std::string maps_text(const described_task& task) {
    constexpr std::size_t address_digits = 8;
    constexpr std::size_t name_column = 73;
    std::string text;
    if (!task.owner.memory) return text;
    for (const auto& [start, range] : task.owner.memory->ranges()) {
        const mapping_source* const source = range.source.get();
        const bool is_file = source != nullptr && source->inode != 0;
        const std::string line = in_hexadecimal(start, address_digits) + "-" +
                                 in_hexadecimal(range.end, address_digits) + " " +
                                 (has(range.protection, PROT_READ) ? "r" : "-") +
                                 (has(range.protection, PROT_WRITE) ? "w" : "-") +
                                 (has(range.protection, PROT_EXEC) ? "x" : "-") +
                                 (range.is_shared() ? "s " : "p ") +
                                 in_hexadecimal(is_file ? range.offset : 0, address_digits) +
                                 (is_file ? " 08:01 " + to_string(source->inode) : " 00:00 0");
        const std::string name = source != nullptr                                    ? source->name
                                 : start == task.owner.memory->layout().break_start() ? "[heap]"
                                                                                      : "";
        text += (name.empty() ? line + " " : padded(line, name_column) + name) + "\n";
        if (HasSizes) text += sizes_text(task.owner, range.end - start, range);
    }
    const std::string span = in_hexadecimal(vdso_address(), address_digits) + "-" +
                             in_hexadecimal(vdso_address() + page_bytes, address_digits);
    return text + padded(span + " r-xp 00000000 00:00 0", name_column) + "[vdso]\n";
}

std::string limits_text(const described_task& task) {
    constexpr std::size_t name_width = 26;
    constexpr std::size_t value_width = 21;
    constexpr std::pair<const char*, const char*> resources[RLIM_NLIMITS] = {
        {"cpu time", "seconds"},    {"file size", "bytes"},      {"data size", "bytes"},
        {"stack size", "bytes"},    {"core file size", "bytes"}, {"resident set", "bytes"},
        {"processes", "processes"}, {"open files", "files"},     {"locked memory", "bytes"},
        {"address space", "bytes"}, {"file locks", "locks"},     {"pending signals", "signals"},
        {"msgqueue size", "bytes"}, {"nice priority", ""},       {"realtime priority", ""},
        {"realtime timeout", "us"}};
    const auto line = [&](const std::string& name, const std::string& soft, const std::string& hard,
                          const char* unit) {
        return padded(name, name_width) + padded(soft, value_width) + padded(hard, value_width) +
               unit + "\n";
    };
    const auto value = [](rlim_t it) { return it == RLIM_INFINITY ? "unlimited" : to_string(it); };
    std::string text = line("Limit", "Soft Limit", "Hard Limit", "Units");
    for (std::size_t index = 0; index < std::size(resources); ++index) {
        const rlimit& limit = task.owner.limits[index];
        text += line(std::string("Max ") + resources[index].first, value(limit.rlim_cur),
                     value(limit.rlim_max), resources[index].second);
    }
    return text;
}

template <std::string address_space::*Member>
std::string memory_text(const described_task& task) {
    return task.owner.memory ? (*task.owner.memory).*Member : "";
}

long write_name(int thread_id, std::string_view text) {
    constexpr std::size_t name_bytes_max = 15;
    thread& target = *find_thread(thread_id);
    if (target.owner != &this_process()) return -EINVAL;
    target.name = text.substr(0, std::min(text.find('\0'), name_bytes_max));
    return 0;
}

long write_oom_score(int thread_id, std::string_view text) {
    constexpr int score_max = 1000;
    int score = score_max + 1;
    std::from_chars(text.data(), text.data() + text.size(), score);
    if (score < -score_max || score > score_max) return -EINVAL;
    if (score < 0 && !this_process().credentials.can(CAP_SYS_RESOURCE)) return -EACCES;
    find_thread(thread_id)->owner->oom_score_adjustment = score;
    return 0;
}

struct task_file {
    std::string_view name;
    std::string (*text)(const described_task&);
    long (*write)(int thread_id, std::string_view) = nullptr;
};
constexpr task_file task_files[] = {
    {"stat", stat_text},
    {"statm", statm_text},
    {"status", status_text},
    {"maps", maps_text<false>},
    {"limits", limits_text},
    {"cmdline", memory_text<&address_space::arguments>},
    {"environ", memory_text<&address_space::environment>},
    {"auxv", memory_text<&address_space::auxiliary_vector>},
    {"comm", [](const described_task& task) { return task.name() + "\n"; }, write_name},
    {"mounts", [](const described_task&) { return describe_mounts(false); }},
    {"mountinfo", [](const described_task&) { return describe_mounts(true); }},
    {"cgroup", [](const described_task&) { return std::string("0::/\n"); }},
    {"oom_score_adj",
     [](const described_task& task) { return to_string(task.owner.oom_score_adjustment) + "\n"; },
     write_oom_score},
    {"io", [](const described_task&) {
         return std::string(
             "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\n"
             "cancelled_write_bytes: 0\n");
     }}};

std::string descriptor_text(const descriptor_table::entry& slot) {
    constexpr int octal = 8;
    const long* const position = position_of(*slot.target);
    std::array<char, 16> digits{};
    const int flags = slot.target->flags | (slot.closes_on_exec ? O_CLOEXEC : 0);
    std::to_chars(digits.data(), digits.data() + digits.size(), flags, octal);
    return "pos:\t" + to_string(position != nullptr ? *position : 0) + "\nflags:\t0" +
           digits.data() + "\n";
}

/// A file of /proc/PID/fd, or with `is_info` of /proc/PID/fdinfo.
result<generated_file> descriptor_file_at(const process& owner, std::string_view path, bool is_info,
                                          bool with_content) {
    const unsigned user_id = owner.credentials.user.effective;
    if (path.empty()) {
        std::vector<std::string> names;
        for (int number = 0; with_content && owner.descriptors && number < owner.descriptors->end();
             ++number) {
            if (owner.descriptors->find(number) != nullptr) names.push_back(to_string(number));
        }
        return generated_directory(std::move(names), user_id);
    }
    const auto* const slot = owner.descriptors
                                 ? owner.descriptors->find(number_in(path.substr(1)).value_or(-1))
                                 : nullptr;
    if (slot == nullptr) return -ENOENT;
    if (is_info) return generated_text(descriptor_text(*slot), user_id);
    generated_file link = generated_link(slot->target->link_text(), user_id);
    link.target = slot->target;
    return link;
}

result<generated_file> task_file_at(const described_task& task, std::string_view path,
                                    bool with_content);

result<generated_file> thread_file_at(process& owner, std::string_view path, bool with_content) {
    if (path.empty()) {
        std::vector<std::string> names;
        for (const thread* const each : owner.threads) names.push_back(to_string(each->id));
        return generated_directory(std::move(names), owner.credentials.user.effective);
    }
    const thread* const member = find_thread(number_in(take_name(path)).value_or(0));
    if (member == nullptr || member->owner != &owner || path.starts_with("/task")) return -ENOENT;
    return task_file_at({owner, member}, path, with_content);
}

result<generated_file> task_file_at(const described_task& task, std::string_view path,
                                    bool with_content) {
    process& owner = task.owner;
    const unsigned user_id = owner.credentials.user.effective;
    if (path.empty()) {
        std::vector<std::string> names{"task", "fd", "fdinfo", "net", "exe", "cwd", "root"};
        for (const task_file& each : task_files) names.emplace_back(each.name);
        if (processor::has_mapping_sizes) names.emplace_back("smaps");
        return generated_directory(std::move(names), user_id);
    }
    const std::string_view name = take_name(path);
    TRY(enter_file_row("/proc/PID/" + std::string(name)));
    if (name == "fd" || name == "fdinfo")
        return descriptor_file_at(owner, path, name == "fdinfo", with_content);
    if (name == "task") return thread_file_at(owner, path, with_content);
    if (name == "net") return network_file_at(path);
    if (!path.empty()) return -ENOENT;
    if (name == "smaps") return generated_text(with_content ? maps_text<true>(task) : "", user_id);
    for (const task_file& each : task_files) {
        if (each.name != name) continue;
        generated_file file = generated_text(with_content ? each.text(task) : "", user_id);
        if (each.write != nullptr && task.member != nullptr) {
            file.mode |= S_IWUSR;
            file.write = each.write;
            file.subject = task.member->id;
        }
        return file;
    }
    if (owner.status) return -ENOENT;
    if (name == "exe") return generated_link(owner.executable, user_id);
    if (name == "cwd") return generated_link(working_directory_of(*owner.files), user_id);
    if (name == "root") return generated_link("/", user_id);
    return -ENOENT;
}

}  // namespace

result<generated_file> process_file_at(process& owner, std::string_view path, bool with_content) {
    return task_file_at({owner, owner.threads.empty() ? nullptr : owner.threads.front()}, path,
                        with_content);
}

}  // namespace partita::guest
