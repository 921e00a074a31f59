#include "sanitizers.hpp"

#include <sys/ptrace.h>

#include <algorithm>

#include "../base/abi.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../tasks/gaps.hpp"
#include "../tasks/lifecycle.hpp"
#include "../tasks/scheduler.hpp"
#include "../tasks/signals.hpp"
#include "address_space.hpp"

namespace partita::guest {
namespace {

using segment_list = std::span<const Elf64_Phdr>;

constexpr sanitizer known_sanitizers[] = {
    {{"libasan.so", "libclang_rt.asan"}, "ASAN_OPTIONS"},
    // It would report a race only in the exit code, and a server does not exit.
    {.names = {"libtsan.so", "libclang_rt.tsan"},
     .variable = "TSAN_OPTIONS",
     .default_option = "halt_on_error=1",
     .has_own_thread = true},
    {{"libclang_rt.msan", "__msan_init"}, "MSAN_OPTIONS"},
    {{"liblsan.so", "libclang_rt.lsan"}, "LSAN_OPTIONS"}};

// By default it prints a finding and lets the program exit with 0.
constexpr sanitizer undefined_sanitizer{.names = {"libubsan.so", "__ubsan_handle_"},
                                        .variable = "UBSAN_OPTIONS",
                                        .default_option = "halt_on_error=1"};

bool is_named_in(const sanitizer& runtime, std::string_view text) {
    return std::ranges::any_of(runtime.names,
                               [&](std::string_view it) { return text.find(it) != text.npos; });
}

const sanitizer* sanitizer_by_name(std::string_view text) {
    // Each start of a program comes here, and one search of its symbols is cheaper than eight.
    if (text.find("san") == text.npos) return nullptr;
    for (const sanitizer& each : known_sanitizers) {
        if (is_named_in(each, text)) return &each;
    }
    return nullptr;
}

const sanitizer* sanitizer_by_variable(std::string_view text) {
    for (const sanitizer& each : known_sanitizers) {
        if (text.find(each.variable) != text.npos) return &each;
    }
    return nullptr;
}

/// Reads the real file, so that the simulated one has no further access.
std::string read_real(const real_file& file, std::size_t offset, std::size_t size) {
    std::string bytes(size, '\0');
    const long count = real(SYS_pread64, *file, bytes.data(), size, offset);
    bytes.resize(as<std::size_t>(std::max(count, 0L)));
    return bytes;
}

/// Applies `recognize` to overlapping pieces of this part of the file, until it has a result.
auto search_file(const real_file& file, std::size_t offset, std::size_t size, const auto& recognize)
    -> decltype(recognize("")) {
    constexpr std::size_t piece_bytes = 60 << 10;
    constexpr std::size_t overlap_bytes = 32;  // more than any name
    for (std::size_t done = 0; done < size; done += piece_bytes) {
        const std::string piece =
            read_real(file, offset + done, std::min(piece_bytes + overlap_bytes, size - done));
        if (piece.empty()) break;
        if (const auto match = recognize(piece)) return match;
    }
    return {};
}

/// What an executable tells the dynamic loader.
struct dynamic_section {
    std::size_t names_offset = 0;  ///< of its libraries and symbols, in the file
    std::size_t names_bytes = 0;
    bool has_early_initializer = false;  ///< one that precedes the constructors of all libraries
};

dynamic_section read_dynamic_section(const real_file& file, segment_list segments) {
    dynamic_section section;
    const auto dynamic = std::ranges::find(segments, Elf64_Word{PT_DYNAMIC}, &Elf64_Phdr::p_type);
    if (dynamic == segments.end()) return section;
    const std::string bytes =
        read_real(file, dynamic->p_offset, std::min<std::size_t>(dynamic->p_filesz, page_bytes));
    for (const Elf64_Dyn& entry :
         std::span(as<const Elf64_Dyn*>(bytes.data()), bytes.size() / sizeof(Elf64_Dyn))) {
        if (entry.d_tag == DT_PREINIT_ARRAY) section.has_early_initializer = true;
        if (entry.d_tag == DT_STRSZ) section.names_bytes = entry.d_un.d_val;
        if (entry.d_tag != DT_STRTAB) continue;
        for (const Elf64_Phdr& each : segments) {
            const std::size_t distance = entry.d_un.d_ptr - each.p_vaddr;
            if (each.p_type == PT_LOAD && distance < each.p_filesz)
                section.names_offset = each.p_offset + distance;
        }
    }
    return section;
}

/// Returns the variable's entry. A new one has an empty value.
std::string& variable_entry(std::vector<std::string>& environment, std::string_view name) {
    const std::string prefix = std::string(name) + "=";
    const auto entry = std::ranges::find_if(
        environment, [&](const std::string& it) { return it.starts_with(prefix); });
    return entry != environment.end() ? *entry : environment.emplace_back(prefix);
}

/// A runtime makes its system calls itself, and other programs may only quote a report. So the text
/// counts if the file of the calling instruction has that runtime, even as a library.
bool begins_report(std::string_view text, const address_space& memory, long instruction) {
    struct report_mark {
        std::string_view in_report;
        std::string_view in_runtime;
    };
    constexpr report_mark marks[] = {{" runtime error: ", "ubsan_"},  // a colour may precede it
                                     {"Sanitizer: ", "sanitizer_common"},
                                     {"WARNING: DATA RACE", "sanitizer_common"}};
    return std::ranges::any_of(marks, [&](const report_mark& mark) {
        if (text.find(mark.in_report) == text.npos) return false;
        const auto code = memory.find(instruction);
        if (code == memory.ranges().end() || !code->second.source || !code->second.source->content)
            return false;
        return search_file(*code->second.source->content, 0, SIZE_MAX, [&](std::string_view it) {
            return it.find(mark.in_runtime) != it.npos;
        });
    });
}

/// For PTRACE_GETREGSET. Empty if there is no such set.
std::string registers_of(const thread& target, long set) {
    constexpr std::size_t basic_vector_bytes = 512;
    if (set == NT_FPREGSET) {
        const std::span<char> bytes = target.vector_registers.bytes();
        return {bytes.data(), std::min(bytes.size(), basic_vector_bytes)};
    }
    if (set != NT_PRSTATUS) return {};
    std::string bytes;
    for (const std::size_t each : processor::traced_registers)
        bytes.append(as<const char*>(&target.registers[each]), sizeof(processor::register_word));
    bytes.resize(processor::traced_register_bytes);
    return bytes;
}

}  // namespace

const sanitizer* find_sanitizer(const real_file& executable, std::span<const Elf64_Phdr> segments,
                                const std::vector<std::string>& environment) {
    for (const std::string& each : environment) {
        if (!each.starts_with("LD_PRELOAD=")) continue;
        if (const sanitizer* const match = sanitizer_by_name(each)) return match;
    }
    const dynamic_section dynamic = read_dynamic_section(executable, segments);
    if (const sanitizer* const match =
            search_file(executable, dynamic.names_offset, dynamic.names_bytes, sanitizer_by_name))
        return match;
    // The other runtimes start early if they are linked in. Few programs do, so most are spared
    // this search.
    if (!dynamic.has_early_initializer) return nullptr;
    for (const Elf64_Phdr& each : segments) {
        if (each.p_type != PT_LOAD || has(each.p_flags, PF_W)) continue;
        if (const sanitizer* const match =
                search_file(executable, each.p_offset, each.p_filesz, sanitizer_by_variable))
            return match;
    }
    return nullptr;
}

/// The last value of an option counts. A child inherits the options, and must not repeat them.
void add_sanitizer_options(const sanitizer& runtime, std::vector<std::string>& environment) {
    if (!runtime.default_option.empty()) {
        std::string& entry = variable_entry(environment, runtime.variable);
        if (entry.find(runtime.default_option) == entry.npos)
            entry.insert(runtime.variable.size() + 1, std::string(runtime.default_option) + ":");
    }
    if (!machine().has_report_symbols) {
        constexpr std::string_view without_symbols = ":symbolize=0";
        std::string& entry = variable_entry(environment, runtime.variable);
        if (entry.find(without_symbols) == entry.npos) entry += without_symbols;
    }
}

bool checks_undefined_behaviour(const real_file& executable, std::span<const Elf64_Phdr> segments) {
    const auto recognize = [](std::string_view text) {
        return is_named_in(undefined_sanitizer, text) ? &undefined_sanitizer : nullptr;
    };
    const dynamic_section dynamic = read_dynamic_section(executable, segments);
    return search_file(executable, dynamic.names_offset, dynamic.names_bytes, recognize) != nullptr;
}

void halt_at_undefined_behaviour(std::vector<std::string>& environment) {
    add_sanitizer_options(undefined_sanitizer, environment);
}

void copy_sanitizer_report(int descriptor, user<char> bytes, std::size_t count) {
    // A report begins with a short line, or with the path of a source file.
    constexpr std::size_t searched_bytes_max = 512;
    constexpr std::size_t copied_bytes_max = 64 << 10;
    const thread& self = this_thread();
    if (self.call.is_retry || self.work != nullptr) return;
    const process& owner = *self.owner;
    const std::pair<long, int> writer(self.registers[processor::instruction_register], descriptor);
    if (writer != owner.memory->report_writer) {
        std::array<char, searched_bytes_max> start;
        const std::size_t size = std::min(count, start.size());
        if (copy_from_user(start.data(), bytes.address, size) != 0 ||
            !begins_report({start.data(), size}, *owner.memory, writer.first))
            return;
        owner.memory->report_writer = writer;
    }
    if (auto text = read_bytes(bytes, std::min(count, copied_bytes_max)); text.ok())
        send(protocol::sanitizer_output{owner.job, owner.id, !is_main_of_job(owner)},
             owner.name + '\0' + *text);
}

long trace_for_leak_check(long request, int thread_id, long address, long data) {
    const process& self = this_process();
    thread* const target = find_thread(thread_id);
    if (target == nullptr && request == PTRACE_ATTACH) return -ESRCH;
    const bool is_own =
        target != nullptr && target->owner != &self && target->owner->memory == self.memory;
    if (is_own && request == PTRACE_ATTACH) {
        target->tracer = self.id;
        return 0;
    }
    const bool is_attached = is_own && target->tracer == self.id;
    if (is_attached && request == PTRACE_DETACH) {
        target->tracer = 0;
        unpark(*target);
        return 0;
    }
    if (!is_attached ||
        (request != PTRACE_GETREGSET && request != processor::trace_registers_request))
        return missing("debugging another process", -EPERM);
    const std::string bytes =
        registers_of(*target, request == PTRACE_GETREGSET ? address : NT_PRSTATUS);
    if (bytes.empty()) return -EINVAL;
    if (request != PTRACE_GETREGSET) return copy_to_user(data, bytes.data(), bytes.size());
    iovec buffer = TRY(user<iovec>{data}.read());
    buffer.iov_len = std::min(buffer.iov_len, bytes.size());
    TRY(copy_to_user(as<long>(buffer.iov_base), bytes.data(), buffer.iov_len));
    return user<iovec>{data}.write(buffer);
}

/// It sleeps in a loop with all signals blocked, by a call that the C library no longer uses.
bool is_thread_of_sanitizer(const thread& sleeper) {
    const process& owner = *sleeper.owner;
    return owner.memory && owner.memory->has_sanitizer_thread && sleeper.id != owner.id &&
           sleeper.call.is_active && sleeper.call.number == SYS_nanosleep &&
           has(sleeper.mask, signal_bit(SIGTERM));
}

}  // namespace partita::guest
