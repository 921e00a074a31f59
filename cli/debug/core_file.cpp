#include <cli/debug/core_file.hpp>

#include <elf.h>
#include <sys/mman.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <span>

#include <cli/debug/process_memory.hpp>
#include <cli/debug/process_state.hpp>
#include <cli/report/failure.hpp>

namespace partita::cli {
namespace {

constexpr std::uint64_t core_page_bytes = 4'096;

template <typename Plain>
std::string_view bytes_of(const Plain& value) {
    return {reinterpret_cast<const char*>(&value), sizeof value};
}

void append_note(std::string& notes, std::uint32_t type, std::string content) {
    constexpr std::string_view owner("CORE\0\0\0\0", 8);
    constexpr std::uint32_t owner_bytes = 5;
    const Elf64_Nhdr header{owner_bytes, static_cast<std::uint32_t>(content.size()), type};
    content.resize((content.size() + 3) / 4 * 4);
    notes.append(bytes_of(header)).append(owner).append(content);
}

/// struct elf_prstatus of x86-64, which other machines do not declare.
std::string thread_status(const inspected_thread& thread, int signal) {
    using enum inspected_thread::name;
    constexpr std::size_t signal_offset = 12;
    constexpr std::size_t id_offset = 32;
    constexpr std::size_t registers_offset = 112;
    constexpr std::size_t status_bytes = 336;
    std::string status(signal_offset, '\0');
    append_number(status, static_cast<std::uint64_t>(signal), 2);
    status.resize(id_offset);
    append_number(status, static_cast<std::uint64_t>(thread.id), 4);
    status.resize(registers_offset);
    for (const auto each :
         {r15, r14, r13, r12, rbp, rbx, r11, r10, r9, r8, rax, rcx, rdx, rsi, rdi})
        append_number(status, thread.registers[each]);
    for (const std::uint64_t each :
         {UINT64_MAX, thread.registers[rip], code_segment, thread.registers[flags],
          thread.registers[rsp], stack_segment, thread.thread_pointer})
        append_number(status, each);
    status.resize(status_bytes);
    return status;
}

/// struct elf_prpsinfo.
std::string process_summary(const inspected_process& process) {
    constexpr std::size_t id_offset = 24;
    constexpr std::size_t name_offset = 40;
    constexpr std::size_t name_bytes = 16;
    constexpr std::size_t command_bytes = 80;
    std::string summary(id_offset, '\0');
    append_number(summary, static_cast<std::uint64_t>(process.id), 4);
    summary.resize(name_offset);
    const std::string name = std::filesystem::path(process.executable).filename();
    summary += name.substr(0, name_bytes - 1);
    summary.resize(name_offset + name_bytes);
    summary += process.executable.substr(0, command_bytes - 1);
    summary.resize(name_offset + name_bytes + command_bytes);
    return summary;
}

std::string mapped_files(const inspected_process& process) {
    std::string ranges;
    std::string names;
    std::uint64_t count = 0;
    for (const inspected_range& each : process.ranges) {
        if (each.file.empty()) continue;
        ++count;
        for (const std::uint64_t number : {each.start, each.end, each.offset / core_page_bytes})
            append_number(ranges, number);
        names += each.file + '\0';
    }
    std::string header;
    append_number(header, count);
    append_number(header, core_page_bytes);
    return header + ranges + names;
}

std::string notes_of(inspected_process process, std::int32_t first_thread, int signal) {
    std::stable_partition(process.threads.begin(), process.threads.end(),
                          [&](auto& it) { return it.id == first_thread; });
    std::string notes;
    for (const inspected_thread& each : process.threads) {
        append_note(notes, NT_PRSTATUS, thread_status(each, each.id == first_thread ? signal : 0));
        if (&each == &process.threads.front()) {
            append_note(notes, NT_PRPSINFO, process_summary(process));
            append_note(notes, NT_AUXV, auxiliary_vector_of(process));
            append_note(notes, NT_FILE, mapped_files(process));
        }
        append_note(notes, NT_FPREGSET, each.vector_registers);
    }
    return notes;
}

Elf64_Ehdr core_header(std::size_t segments) {
    Elf64_Ehdr header{};
    std::ranges::copy(std::string_view(ELFMAG), header.e_ident);
    header.e_ident[EI_CLASS] = ELFCLASS64;
    header.e_ident[EI_DATA] = ELFDATA2LSB;
    header.e_ident[EI_VERSION] = EV_CURRENT;
    header.e_type = ET_CORE;
    header.e_machine = EM_X86_64;
    header.e_version = EV_CURRENT;
    header.e_phoff = header.e_ehsize = sizeof header;
    header.e_phentsize = sizeof(Elf64_Phdr);
    header.e_phnum = static_cast<Elf64_Half>(segments);
    return header;
}

void copy_segment(std::ofstream& out, const process_memory& memory, const Elf64_Phdr& segment) {
    constexpr std::uint64_t block_bytes = 16 * core_page_bytes;
    for (std::uint64_t done = 0; done < segment.p_filesz; done += block_bytes) {
        const std::string block =
            memory.read(segment.p_vaddr + done, std::min(block_bytes, segment.p_filesz - done));
        if (block.find_first_not_of('\0') == std::string::npos) continue;
        out.seekp(static_cast<std::streamoff>(segment.p_offset + done)) << block;
    }
}

}  // namespace

void write_core(const std::string& file, const inspected_process& process,
                std::int32_t first_thread, int signal) {
    constexpr std::uint64_t bytes_max = std::uint64_t{64} << 30;
    const std::string notes = notes_of(process, first_thread, signal);
    std::vector<inspected_range> ranges = process.ranges;
    std::erase_if(ranges,
                  [](const inspected_range& it) { return (it.protection & PROT_READ) == 0; });
    const std::uint64_t notes_offset =
        sizeof(Elf64_Ehdr) + (ranges.size() + 1) * sizeof(Elf64_Phdr);
    std::vector<Elf64_Phdr> segments{{PT_NOTE, 0, notes_offset, 0, 0, notes.size(), 0, 4}};
    std::uint64_t end =
        (notes_offset + notes.size()) / core_page_bytes * core_page_bytes + core_page_bytes;
    for (const inspected_range& each : ranges) {
        const std::uint64_t size = each.end - each.start;
        const std::uint32_t flags = PF_R | ((each.protection & PROT_WRITE) != 0 ? PF_W : 0U) |
                                    ((each.protection & PROT_EXEC) != 0 ? PF_X : 0U);
        segments.push_back({PT_LOAD, flags, end, each.start, 0, size, size, core_page_bytes});
        end += size;
    }
    if (end > bytes_max || segments.size() >= PN_XNUM)
        throw failure("--core: " + process.name + " maps more than 64 GiB or 65,534 ranges");
    // An earlier file is replaced only by a whole one.
    const std::string draft = file + ".part" + std::to_string(::getpid());
    std::ofstream out(draft, std::ios::binary);
    out << bytes_of(core_header(segments.size()));
    for (const Elf64_Phdr& each : segments) out << bytes_of(each);
    out << notes;
    const process_memory memory(process.real_id);
    for (const Elf64_Phdr& each : std::span(segments).subspan(1)) copy_segment(out, memory, each);
    out.close();
    std::error_code status;
    if (out) std::filesystem::resize_file(draft, end, status);
    if (out && !status) std::filesystem::rename(draft, file, status);
    if (out && !status) return;
    std::filesystem::remove(draft, status);
    throw failure(file + ": cannot be written");
}

}  // namespace partita::cli
