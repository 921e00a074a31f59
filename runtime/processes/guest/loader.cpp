// execve: replaces the program but keeps the guest kernel, so static executables need nothing else.

#include <elf.h>

#include "files.hpp"

namespace partita::guest {
namespace {

using strings = std::vector<std::string>;

struct image {
    std::shared_ptr<open_file> file;
    Elf64_Ehdr header{};
    std::vector<Elf64_Phdr> segments;
    std::string interpreter;
    long base = 0;
    long segment_table = 0;
};

long read_image(image& program) {
    Elf64_Ehdr& header = program.header;
    program.file->read_at({as<char*>(&header), sizeof header}, 0);
    if (std::memcmp(header.e_ident, ELFMAG, SELFMAG) != 0 || header.e_machine != EM_X86_64 ||
        header.e_phentsize != sizeof(Elf64_Phdr) || header.e_phnum == 0 ||
        (header.e_type != ET_EXEC && header.e_type != ET_DYN))
        return -ENOEXEC;
    program.segments.resize(header.e_phnum);
    const std::span table(as<char*>(program.segments.data()), header.e_phnum * sizeof(Elf64_Phdr));
    if (program.file->read_at(table, as<long>(header.e_phoff)) != std::ssize(table))
        return -ENOEXEC;
    const auto size = as<std::size_t>(program.file->node->status.st_size);
    for (const Elf64_Phdr& each : program.segments) {
        if (each.p_type == PT_LOAD && each.p_filesz != 0 &&
            (each.p_offset > size || each.p_filesz > std::min(size - each.p_offset, each.p_memsz)))
            return -ENOEXEC;
        if (each.p_type != PT_INTERP) continue;
        char path[1024] = {};
        program.file->read_at({path, sizeof path - 1}, as<long>(each.p_offset));
        program.interpreter = path;
    }
    return 0;
}

long must_map(long result) {
    if (result < 0) refuse("its executable cannot be mapped");
    return result;
}

void map_image(image& program) {
    constexpr int anonymous = MAP_PRIVATE | MAP_ANONYMOUS;
    constexpr int writable = PROT_READ | PROT_WRITE;
    long size = 0;
    for (const Elf64_Phdr& each : program.segments)
        size = std::max(size, each.p_type == PT_LOAD ? as<long>(each.p_vaddr + each.p_memsz) : 0);
    if (program.header.e_type == ET_DYN)
        program.base = must_map(map_memory(0, size, PROT_NONE, anonymous));
    for (const Elf64_Phdr& each : program.segments) {
        if (each.p_type != PT_LOAD || each.p_memsz == 0) continue;
        const long address = program.base + as<long>(each.p_vaddr);
        const long start = address & -page_bytes;
        const long file_end = address + as<long>(each.p_filesz);
        const long length = address + as<long>(each.p_memsz) - start;
        must_map(map_memory(start, length, writable, anonymous | MAP_FIXED));
        if (each.p_filesz != 0) {
            must_map(map_memory(start, file_end - start, writable, MAP_PRIVATE | MAP_FIXED,
                                program.file->node->content,
                                as<long>(each.p_offset) - (address - start)));
        }
        if (each.p_memsz > each.p_filesz)
            std::fill_n(as<char*>(file_end), -file_end & (page_bytes - 1), '\0');
        real(SYS_mprotect, start, length,
             PROT_READ | ((each.p_flags & PF_W) != 0 ? PROT_WRITE : 0) |
                 ((each.p_flags & PF_X) != 0 ? PROT_EXEC : 0));
        const std::size_t table = program.header.e_phoff - each.p_offset;
        if (table < each.p_filesz) program.segment_table = address + as<long>(table);
    }
}

/// Returns the stack pointer.
long build_stack(const image& program, long interpreter_base, const strings& arguments,
                 const strings& environment, long text_bytes) {
    must_map(map_memory(stack_top - stack_bytes, stack_bytes, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED));
    // Rounded, so that stack addresses do not depend on the length of PATH.
    const long random = (stack_top - text_bytes - 2 * page_bytes) & -0x10000;
    char* text = as<char*>(random) + fill_random({as<char*>(random), 16});
    const auto push = [&](const std::string& word) {
        const long address = as<long>(text);
        text = std::copy_n(word.c_str(), word.size() + 1, text);
        return address;
    };
    std::vector<long> words{std::ssize(arguments)};
    for (const strings* list : {&arguments, &environment}) {
        for (const std::string& each : *list) words.push_back(push(each));
        words.push_back(0);
    }
    const std::pair<long, long> auxiliary[] = {
        {AT_PHDR, program.segment_table},
        {AT_PHENT, sizeof(Elf64_Phdr)},
        {AT_PHNUM, program.header.e_phnum},
        {AT_PAGESZ, page_bytes},
        {AT_BASE, interpreter_base},
        {AT_ENTRY, program.base + as<long>(program.header.e_entry)},
        {AT_UID, user_id},
        {AT_EUID, user_id},
        {AT_GID, user_id},
        {AT_EGID, user_id},
        {AT_SECURE, 0},
        {AT_CLKTCK, 100},
        {AT_RANDOM, random},
        {AT_EXECFN, push(program.file->path)},
        {AT_SYSINFO_EHDR, build_vdso()},
        {AT_NULL, 0}};
    for (const auto& [key, value] : auxiliary) words.insert(words.end(), {key, value});
    const long pointer = (random - std::ssize(words) * long{sizeof(long)}) & -16;
    std::ranges::copy(words, as<long*>(pointer));
    return pointer;
}

std::string trimmed(std::string_view text) {
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t")));
    return std::string(text.substr(0, text.find_last_not_of(" \t\r") + 1));
}

/// Opens an executable, following `#!` lines and adding their words to the arguments.
long open_program(std::string name, strings& arguments, image& program) {
    constexpr int scripts_max = 4;
    for (int depth = 0; depth <= scripts_max; ++depth) {
        const long result = open_path(resolve(AT_FDCWD, name.c_str()), O_RDONLY, 0, program.file);
        if (result < 0) return result;
        const unsigned mode = program.file->node->status.st_mode;
        if (!S_ISREG(mode) || (mode & 0111) == 0) return -EACCES;
        char buffer[256] = {};
        program.file->read_at({buffer, sizeof buffer - 1}, 0);
        const std::string_view start(buffer);
        if (!start.starts_with("#!")) return read_image(program);
        const std::string line = trimmed(start.substr(2, start.find('\n') - 2));
        arguments.front() = name;
        name = line.substr(0, line.find_first_of(" \t"));
        if (name != line) arguments.insert(arguments.begin(), trimmed(line.substr(name.size())));
        arguments.insert(arguments.begin(), name);
    }
    return -ELOOP;
}

void reset_process() {
    process& owner = this_process();
    std::erase_if(owner.descriptors, [](const auto& it) { return it.second.closes_on_exec; });
    std::erase_if(owner.timers, [](const auto& it) { return it.first != 0; });
    for (signal_action& each : owner.actions) {
        if (each.handler != as<long>(SIG_IGN)) each = {};
    }
    thread& self = this_thread();
    for (auto& [id, each] : state().threads) each.exited |= each.owner == &owner && &each != &self;
    self.registers = {};
    self.thread_pointer = 0;
    self.clear_on_exit = nullptr;
    self.signal_stack = thread{}.signal_stack;
    clear_memory();
}

}  // namespace

long execute(const char* path, const char* const* arguments, const char* const* environment) {
    long text_bytes = page_bytes;  // for the words of #! lines
    const auto copy = [&](const char* const* list) {
        strings words;
        for (; list != nullptr && *list != nullptr; ++list)
            text_bytes += std::ssize(words.emplace_back(*list)) + 1 + long{sizeof(long)};
        return words;
    };
    strings words = copy(arguments);
    const strings variables = copy(environment);
    if (words.empty()) words.emplace_back();
    if (text_bytes > stack_bytes / 4) return -E2BIG;
    image program;
    image interpreter;
    long result = open_program(path, words, program);
    if (result == 0 && !program.interpreter.empty())
        result = open_program(program.interpreter, words, interpreter);
    if (result < 0) return result;

    reset_process();
    this_process().executable = real_path(program.file->path);
    map_image(program);
    if (interpreter.file) map_image(interpreter);
    const image& first = interpreter.file ? interpreter : program;
    this_thread().registers[REG_RIP] = first.base + as<long>(first.header.e_entry);
    this_thread().registers[REG_RSP] =
        build_stack(program, interpreter.base, words, variables, text_bytes);
    return 0;
}

}  // namespace partita::guest
