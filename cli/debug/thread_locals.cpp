#include <cli/debug/thread_locals.hpp>

#include <elf.h>
#include <link.h>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <string>

#include <cli/debug/process_memory.hpp>

namespace partita::cli {
namespace {

/// Bytes that are not mapped count as zeros.
template <typename Value = std::uint64_t>
Value value_in_memory(const process_memory& memory, std::uint64_t address) {
    Value value{};
    const std::string bytes = memory.read(address, sizeof value);
    std::memcpy(&value, bytes.data(), bytes.size());
    return value;
}

std::uint64_t auxiliary_value(const inspected_process& process, std::uint64_t key) {
    const std::string& entries = process.auxiliary_vector;
    Elf64_auxv_t entry{};
    for (std::size_t offset = 0; offset + sizeof entry <= entries.size(); offset += sizeof entry) {
        std::memcpy(&entry, &entries[offset], sizeof entry);
        if (entry.a_type == key) return entry.a_un.a_val;
    }
    return 0;
}

/// With any C library, the executable's block is the last below the thread pointer that has the
/// alignment of its segment.
std::optional<std::uint64_t> block_of_executable(const inspected_process& process,
                                                 const process_memory& memory,
                                                 std::uint64_t thread_pointer) {
    const std::uint64_t table = auxiliary_value(process, AT_PHDR);
    const std::uint64_t count = auxiliary_value(process, AT_PHNUM);
    for (std::uint64_t index = 0; index < count; ++index) {
        const auto segment =
            value_in_memory<Elf64_Phdr>(memory, table + index * sizeof(Elf64_Phdr));
        if (segment.p_type != PT_TLS) continue;
        const std::uint64_t highest = thread_pointer - segment.p_memsz;
        return highest - (highest - segment.p_vaddr) % std::max<std::uint64_t>(segment.p_align, 1);
    }
    return std::nullopt;
}

/// A description has three 32-bit numbers: the member's size, its count and its position.
std::uint64_t described_member(const process_memory& memory, std::uint64_t structure,
                               std::uint64_t description) {
    const auto position =
        value_in_memory<std::uint32_t>(memory, description + 2 * sizeof(std::uint32_t));
    return value_in_memory(memory, structure + position);
}

/// A library that was loaded later has its blocks on the heap. The second word at the thread
/// pointer leads to a table of them, which the entry before its first gives the length of.
std::optional<std::uint64_t> block_in_table(const process_memory& memory,
                                            std::uint64_t thread_pointer, std::uint64_t module) {
    constexpr std::uint64_t entry_bytes = 16;
    const std::uint64_t table = value_in_memory(memory, thread_pointer + sizeof(std::uint64_t));
    if (module == 0 || module > value_in_memory(memory, table - entry_bytes)) return std::nullopt;
    const std::uint64_t block = value_in_memory(memory, table + module * entry_bytes);
    if (block == 0 || block == UINT64_MAX) return std::nullopt;
    return block;
}

}  // namespace

std::optional<std::uint64_t> thread_local_block(const inspected_process& process,
                                                const inspected_thread& thread,
                                                std::uint64_t link_map,
                                                const loader_symbols& symbols) {
    if (thread.thread_pointer == 0) return std::nullopt;
    const process_memory memory(process.real_id);
    // The executable is the first in the loader's list.
    if (link_map == 0 || value_in_memory(memory, link_map + offsetof(::link_map, l_prev)) == 0)
        return block_of_executable(process, memory, thread.thread_pointer);
    if (symbols.module_number == 0 || symbols.block_distance == 0) return std::nullopt;
    const std::uint64_t distance = described_member(memory, link_map, symbols.block_distance);
    if (static_cast<std::int64_t>(distance) > 0) return thread.thread_pointer - distance;
    return block_in_table(memory, thread.thread_pointer,
                          described_member(memory, link_map, symbols.module_number));
}

}  // namespace partita::cli
