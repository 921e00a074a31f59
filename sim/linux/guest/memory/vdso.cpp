#include "vdso.hpp"

#include <elf.h>

#include "../base/heap.hpp"
#include "../tasks/interval_timer.hpp"
#include "../tasks/scheduler.hpp"

namespace partita::guest {
namespace {

// These functions run on the program's stack, and a bad pointer is the program's fault.

constinit shared_state<std::uint64_t> clock_reads;

/// Some reads trap nevertheless, so that a thread that only reads the clock lets others run.
bool must_trap() {
    constexpr std::uint64_t reads_per_trap = 64;
    return ++*clock_reads % reads_per_trap == 0 || has_deferred_work_time();
}

long fast_clock_gettime(long id, long time) {
    auto clock = clock_of(as<int>(id));
    if (must_trap() || !clock.ok() || time == 0)
        return processor::system_call(SYS_clock_gettime, id, time);
    count_clock_read();
    *as<timespec*>(time) = to_timespec(clock->read());
    return 0;
}

long fast_gettimeofday(long time, long zone) {
    if (must_trap() || time == 0 || zone != 0)
        return processor::system_call(SYS_gettimeofday, time, zone);
    count_clock_read();
    *as<timeval*>(time) = to_timeval(read_wall_time());
    return 0;
}

long fast_time(long time, long) {
    if (must_trap()) return processor::system_call(SYS_time, time, 0);
    count_clock_read();
    if (time != 0) *as<long*>(time) = wall_time() / second;
    return read_wall_time() / second;
}

struct alignas(page_bytes) shared_object {
    Elf64_Ehdr header;
    std::array<Elf64_Phdr, 2> segments;
    std::array<Elf64_Dyn, 5> dynamic;
    Elf64_Verdef versions;  ///< empty, but Go requires the list
    std::array<Elf64_Sym, 4> symbols;
    std::array<Elf64_Word, 7> hash_table;
    std::array<char, 64> names;
};
constinit shared_object vdso{};

void add_symbols() {
    const std::pair<std::string_view, long (*)(long, long)> functions[] = {
        {"clock_gettime", fast_clock_gettime},
        {"gettimeofday", fast_gettimeofday},
        {"time", fast_time}};
    vdso.hash_table = {1, 4, 1, 0, 2, 3, 0};  // one bucket with a chain of all symbols
    std::size_t position = 1;
    Elf64_Sym* symbol = vdso.symbols.data();
    for (const auto& [name, function] : functions) {
        (++symbol)->st_name = as<Elf64_Word>(position);
        symbol->st_info = ELF64_ST_INFO(STB_GLOBAL, STT_FUNC);
        symbol->st_shndx = 1;
        symbol->st_value = as<Elf64_Addr>(function) - as<Elf64_Addr>(&vdso);
        position +=
            processor::vdso_prefix.copy(&vdso.names[position], processor::vdso_prefix.size());
        position += name.copy(&vdso.names[position], name.size()) + 1;
    }
}

}  // namespace

long build_vdso() {
    vdso = {};  // the last program's loader may have changed it
    std::memcpy(vdso.header.e_ident, ELFMAG, SELFMAG);
    vdso.header.e_ident[EI_CLASS] = ELFCLASS64;
    vdso.header.e_ident[EI_DATA] = ELFDATA2LSB;
    vdso.header.e_ident[EI_VERSION] = EV_CURRENT;
    vdso.header.e_type = ET_DYN;
    vdso.header.e_machine = processor::elf_machine;
    vdso.header.e_phoff = offsetof(shared_object, segments);
    vdso.header.e_phentsize = sizeof(Elf64_Phdr);
    vdso.header.e_phnum = as<Elf64_Half>(vdso.segments.size());
    auto& [whole, dynamic] = vdso.segments;
    whole.p_type = PT_LOAD;
    whole.p_filesz = whole.p_memsz = sizeof vdso;
    dynamic.p_type = PT_DYNAMIC;
    dynamic.p_offset = dynamic.p_vaddr = offsetof(shared_object, dynamic);
    dynamic.p_filesz = dynamic.p_memsz = sizeof vdso.dynamic;
    vdso.dynamic = {{{DT_SYMTAB, {offsetof(shared_object, symbols)}},
                     {DT_VERDEF, {offsetof(shared_object, versions)}},
                     {DT_HASH, {offsetof(shared_object, hash_table)}},
                     {DT_STRTAB, {offsetof(shared_object, names)}}}};
    vdso.versions.vd_flags = VER_FLG_BASE;
    add_symbols();
    return vdso_address();
}

long vdso_address() { return as<long>(&vdso); }

}  // namespace partita::guest
