// The shared object through which programs read clocks. A call costs far less than a trap.

#include <elf.h>

#include "files.hpp"

namespace partita::guest {
namespace {

/// Runs on the program's stack. Some reads trap nevertheless, so that a thread that only reads the
/// clock lets others run.
template <long Number>
long clock_function(long first, long other) {
    constexpr long reads_per_trap = 64;
    const long arguments[6] = {first, other};
    if ((this_thread().polling + 1) % reads_per_trap != 0)
        return handlers[Number].invoke(handlers[Number].function, arguments);
    long result = Number;
    asm volatile("syscall" : "+a"(result) : "D"(first), "S"(other) : "rcx", "r11", "memory");
    return result;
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

}  // namespace

long build_vdso() {
    static shared_object object;
    object = {};
    std::memcpy(object.header.e_ident, ELFMAG "\2\1\1", 7);
    object.header.e_type = ET_DYN;
    object.header.e_machine = EM_X86_64;
    object.header.e_phoff = offsetof(shared_object, segments);
    object.header.e_phentsize = sizeof(Elf64_Phdr);
    object.header.e_phnum = 2;
    auto& [whole, dynamic] = object.segments;
    whole.p_type = PT_LOAD;
    whole.p_filesz = whole.p_memsz = sizeof object;
    dynamic.p_type = PT_DYNAMIC;
    dynamic.p_offset = dynamic.p_vaddr = offsetof(shared_object, dynamic);
    dynamic.p_filesz = dynamic.p_memsz = sizeof object.dynamic;
    object.dynamic = {{{DT_SYMTAB, {offsetof(shared_object, symbols)}},
                       {DT_VERDEF, {offsetof(shared_object, versions)}},
                       {DT_HASH, {offsetof(shared_object, hash_table)}},
                       {DT_STRTAB, {offsetof(shared_object, names)}}}};
    object.versions.vd_flags = VER_FLG_BASE;
    object.hash_table = {1, 4, 1, 0, 2, 3, 0};  // one bucket with a chain of all symbols
    const std::pair<std::string_view, long (*)(long, long)> functions[] = {
        {"__vdso_clock_gettime", clock_function<SYS_clock_gettime>},
        {"__vdso_gettimeofday", clock_function<SYS_gettimeofday>},
        {"__vdso_time", clock_function<SYS_time>}};
    std::size_t position = 1;
    Elf64_Sym* symbol = object.symbols.data();
    for (const auto& [name, function] : functions) {
        (++symbol)->st_name = as<Elf64_Word>(position);
        symbol->st_info = ELF64_ST_INFO(STB_GLOBAL, STT_FUNC);
        symbol->st_shndx = 1;
        symbol->st_value = as<Elf64_Addr>(function) - as<Elf64_Addr>(&object);
        position += name.copy(&object.names[position], name.size()) + 1;
    }
    return as<long>(&object);
}

}  // namespace partita::guest
