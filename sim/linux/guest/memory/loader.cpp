#include "loader.hpp"

#include <elf.h>
#include <limits.h>

#include <algorithm>

#include <processor/guest.hpp>

#include "../base/heap.hpp"
#include "../files/descriptor_table.hpp"
#include "../host/machine.hpp"
#include "../tasks/lifecycle.hpp"
#include "address_space.hpp"
#include "sanitizers.hpp"
#include "vdso.hpp"

namespace partita::guest {

struct elf_file {
    std::shared_ptr<file_mapping> content;
    Elf64_Ehdr header{};
    std::vector<Elf64_Phdr> segments;
    std::string interpreter;
    long base = 0;           ///< added to its addresses
    long segment_table = 0;  ///< its address
};

struct program_image {
    program_request request;
    elf_file program;      ///< has no content until the image is prepared
    elf_file interpreter;  ///< has no content for a static executable
};

namespace {

using word_list = std::vector<std::string>;

constinit shared_state<vector_state> first_vector_registers;

// ---- the first step ----

std::string read_range(description& file, std::size_t offset, std::size_t size) {
    std::string bytes(size, '\0');
    io_buffer buffer = io_buffer::of_kernel(bytes);
    bytes.resize(as<std::size_t>(std::max(read_at(file, buffer, as<long>(offset)), 0L)));
    return bytes;
}

result<elf_file> read_elf(description& file) {
    elf_file elf;
    Elf64_Ehdr& header = elf.header;
    read_range(file, 0, sizeof header).copy(as<char*>(&header), sizeof header);
    if (std::memcmp(header.e_ident, ELFMAG, SELFMAG) != 0 ||
        header.e_machine != processor::elf_machine || header.e_phentsize != sizeof(Elf64_Phdr) ||
        header.e_phnum == 0 || (header.e_type != ET_EXEC && header.e_type != ET_DYN))
        return -ENOEXEC;
    elf.segments.resize(header.e_phnum);
    const std::size_t table_bytes = header.e_phnum * sizeof(Elf64_Phdr);
    if (read_range(file, header.e_phoff, table_bytes)
            .copy(as<char*>(elf.segments.data()), table_bytes) != table_bytes)
        return -ENOEXEC;
    elf.content = TRY(map_file(file, false, false));
    const auto size = as<std::size_t>(elf.content->status.st_size);
    for (const Elf64_Phdr& each : elf.segments) {
        if (each.p_type == PT_LOAD && each.p_filesz != 0 &&
            (each.p_offset > size || each.p_filesz > std::min(size - each.p_offset, each.p_memsz)))
            return -ENOEXEC;
        if (each.p_type != PT_INTERP) continue;
        elf.interpreter = read_range(file, each.p_offset, PATH_MAX);
        elf.interpreter.resize(std::min(elf.interpreter.find('\0'), elf.interpreter.size()));
    }
    return elf;
}

std::string trimmed(std::string_view text) {
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t")));
    return std::string(text.substr(0, text.find_last_not_of(" \t") + 1));
}

/// Opens the executable, following `#!` lines and adding their words to the arguments.
result<elf_file> open_program(program_request& request) {
    constexpr int scripts_max = 4;
    constexpr std::size_t line_bytes_max = 255;
    auto file = TRY(open_executable(request.directory, request.path, request.flags));
    if (request.directory != AT_FDCWD && !request.path.starts_with('/')) {
        request.path = "/dev/fd/" + std::to_string(request.directory) +
                       (request.path.empty() ? "" : "/" + request.path);
    }
    std::string name = request.path;
    for (int depth = 0; depth <= scripts_max; ++depth) {
        const std::string start = read_range(*file, 0, line_bytes_max);
        if (!start.starts_with("#!")) return read_elf(*file);
        const std::string line = trimmed(std::string_view(start).substr(2, start.find('\n') - 2));
        if (line.empty()) return -ENOEXEC;
        word_list& words = request.arguments;
        words.front() = name;
        name = line.substr(0, line.find_first_of(" \t"));
        if (name != line) words.insert(words.begin(), trimmed(line.substr(name.size())));
        words.insert(words.begin(), name);
        file = TRY(open_executable(AT_FDCWD, name, 0));
    }
    return -ELOOP;
}

// ---- the second step ----

int protection_of(const Elf64_Phdr& segment) {
    return PROT_READ | (has(segment.p_flags, PF_W) ? PROT_WRITE : 0) |
           (has(segment.p_flags, PF_X) ? PROT_EXEC : 0);
}

long map_segment(address_space& memory, const elf_file& elf, const Elf64_Phdr& segment,
                 const std::shared_ptr<const mapping_source>& source) {
    const long address = elf.base + as<long>(segment.p_vaddr);
    const long start = address & -page_bytes;
    const long file_end = address + as<long>(segment.p_filesz);
    const long zeros_start = segment.p_filesz == 0 ? start : whole_pages(file_end);
    const long end = whole_pages(address + as<long>(segment.p_memsz));
    if (zeros_start > start) {
        TRY(memory.map({.address = start,
                        .bytes = zeros_start - start,
                        .protection = protection_of(segment),
                        .flags = MAP_PRIVATE | MAP_FIXED,
                        .offset = as<long>(segment.p_offset) - (address - start),
                        .source = source}));
        if (segment.p_memsz > segment.p_filesz && has(segment.p_flags, PF_W))
            std::fill(as<char*>(file_end), as<char*>(zeros_start), '\0');
    }
    if (end == zeros_start) return 0;
    return memory.map({.address = zeros_start,
                       .bytes = end - zeros_start,
                       .protection = protection_of(segment),
                       .flags = MAP_PRIVATE | MAP_FIXED});
}

long map_elf(address_space& memory, elf_file& elf) {
    long size = 0;
    for (const Elf64_Phdr& each : elf.segments) {
        if (each.p_type == PT_LOAD) size = std::max(size, as<long>(each.p_vaddr + each.p_memsz));
    }
    if (elf.header.e_type == ET_DYN)
        elf.base = TRY(memory.map({.bytes = whole_pages(size), .protection = PROT_NONE}));
    const auto source = std::make_shared<mapping_source>();
    source->name = elf.content->path;
    source->inode = elf.content->status.st_ino;
    source->file_bytes = elf.content->status.st_size;
    source->content = elf.content->content;
    for (const Elf64_Phdr& each : elf.segments) {
        if (each.p_type != PT_LOAD || each.p_memsz == 0) continue;
        TRY(map_segment(memory, elf, each, source));
        const std::size_t table = elf.header.e_phoff - each.p_offset;
        if (table < each.p_filesz) elf.segment_table = elf.base + as<long>(each.p_vaddr + table);
    }
    return 0;
}

std::string with_nulls(const word_list& words) {
    std::string bytes;
    for (const std::string& each : words) bytes.append(each).push_back('\0');
    return bytes;
}

long map_stack(address_space& memory) {
    constexpr rlim_t stack_bytes_min = 4 << 20;
    constexpr rlim_t stack_bytes_max = 1 << 30;
    const long bytes = whole_pages(as<long>(std::clamp(this_process().limits[RLIMIT_STACK].rlim_cur,
                                                       stack_bytes_min, stack_bytes_max)));
    const auto source = std::make_shared<mapping_source>();
    source->name = "[stack]";
    return memory.map({.address = memory.layout().stack_top - bytes,
                       .bytes = bytes,
                       .flags = MAP_PRIVATE | MAP_FIXED | MAP_NORESERVE,
                       .source = source});
}

/// Writes the arguments, the variables and the auxiliary vector. Returns the stack pointer.
long build_stack(address_space& memory, const program_image& image) {
    constexpr long random_bytes = 16;
    constexpr long text_alignment = 64 << 10;  // so that addresses do not depend on PATH's length
    constexpr long stack_alignment = 16;
    const program_request& request = image.request;
    memory.arguments = with_nulls(request.arguments);
    memory.environment = with_nulls(request.environment);
    const long random = (memory.layout().stack_top - std::ssize(memory.arguments) -
                         std::ssize(memory.environment) - 2 * page_bytes) &
                        -text_alignment;
    fill_random({as<char*>(random), random_bytes});
    char* text = as<char*>(random + random_bytes);
    const auto push = [&](const std::string& word) {
        return as<long>(std::exchange(text, std::copy_n(word.c_str(), word.size() + 1, text)));
    };
    std::vector<long> words{std::ssize(request.arguments)};
    for (const word_list* list : {&request.arguments, &request.environment}) {
        for (const std::string& each : *list) words.push_back(push(each));
        words.push_back(0);
    }
    const elf_file& program = image.program;
    const credentials& owner = this_process().credentials;
    std::vector<std::array<long, 2>> auxiliary{
        {AT_PHDR, program.segment_table},
        {AT_PHENT, sizeof(Elf64_Phdr)},
        {AT_PHNUM, program.header.e_phnum},
        {AT_PAGESZ, page_bytes},
        {AT_BASE, image.interpreter.base},
        {AT_ENTRY, program.base + as<long>(program.header.e_entry)},
        {AT_UID, owner.user.real},
        {AT_EUID, owner.user.effective},
        {AT_GID, owner.group.real},
        {AT_EGID, owner.group.effective},
        {AT_SECURE, owner.is_set_id() ? 1 : 0},
        {AT_CLKTCK, second / clock_tick},
        {AT_RANDOM, random},
        {AT_EXECFN, push(request.path)},
        {AT_PLATFORM, push(std::string(processor::linux_name))},
        {AT_SYSINFO_EHDR, build_vdso()}};
    if (const long features = offered_capabilities()) auxiliary.push_back({AT_HWCAP, features});
    auxiliary.push_back({AT_NULL, 0});
    memory.auxiliary_vector.assign(as<const char*>(auxiliary.data()),
                                   std::span(auxiliary).size_bytes());
    for (const auto& [key, value] : auxiliary) words.insert(words.end(), {key, value});
    memory.first_stack_pointer =
        (random - std::ssize(words) * long{sizeof(long)}) & -stack_alignment;
    std::ranges::copy(words, as<long*>(memory.first_stack_pointer));
    return memory.first_stack_pointer;
}

long map_program(thread& self, program_image& image) {
    address_space& memory = *self.owner->memory;
    const real_file& executable = *image.program.content->content;
    if (checks_undefined_behaviour(executable, image.program.segments))
        halt_at_undefined_behaviour(image.request.environment);
    if (const sanitizer* const runtime =
            find_sanitizer(executable, image.program.segments, image.request.environment)) {
        if (!processor::has_sanitizers)
            reach_limit("unsupported program: " + self.owner->name +
                        " has a sanitizer, which Partita cannot run on " +
                        std::string(processor::name));
        memory.set_layout(sanitizer_layout);
        memory.has_sanitizer_thread = runtime->has_own_thread;
        add_sanitizer_options(*runtime, image.request.environment);
    }
    TRY(map_elf(memory, image.program));
    if (image.interpreter.content) TRY(map_elf(memory, image.interpreter));
    TRY(map_stack(memory));
    const elf_file& first = image.interpreter.content ? image.interpreter : image.program;
    self.registers = {};
    self.registers[processor::instruction_register] = first.base + as<long>(first.header.e_entry);
    self.registers[processor::stack_register] = build_stack(memory, image);
    self.vector_registers = *first_vector_registers;
    self.thread_pointer = 0;
    self.handled_fault = 0;
    return 0;
}

/// Ends the first process of a job as a shell would.
void fail_to_start(const std::string& path, int error) {
    constexpr int not_found_code = 127;
    std::string line = path + (error == -ENOENT    ? ": it or its interpreter does not exist\n"
                               : error == -ENOEXEC ? ": not a script with #! or an executable\n"
                                                   : ": cannot be executed\n");
    io_buffer buffer = io_buffer::of_kernel(line);
    this_process().descriptors->find(2)->target->write(buffer);
    exit_process(W_EXITCODE(not_found_code, 0));
}

}  // namespace

void set_first_vector_registers(std::span<const char> bytes) {
    first_vector_registers->assign(bytes);
}

std::shared_ptr<program_image> unprepared_program(program_request request) {
    const auto image = std::make_shared<program_image>();
    image->request = std::move(request);
    return image;
}

result<std::shared_ptr<program_image>> prepare_program(program_request request) {
    const auto image = unprepared_program(std::move(request));
    image->program = TRY(open_program(image->request));
    if (image->program.interpreter.empty()) return image;
    image->interpreter =
        TRY(read_elf(*TRY(open_executable(AT_FDCWD, image->program.interpreter, 0))));
    return image;
}

void load_program(thread& self) {
    constexpr std::size_t thread_name_max = 15;
    std::shared_ptr<program_image> image = std::move(self.next_image);
    const std::string path = image->request.path;
    process& owner = *self.owner;
    owner.name = path.substr(path.rfind('/') + 1);
    self.name = owner.name.substr(0, thread_name_max);
    if (!image->program.content) {
        auto prepared = prepare_program(image->request);
        if (!prepared.ok()) return fail_to_start(path, prepared.error());
        image = *prepared;
    }
    owner.executable = image->program.content->path;
    // The bits of a script have no effect, but those of its interpreter do.
    owner.credentials.start_program(image->program.content->status, owner.has_no_new_privileges);
    owner.is_dumpable = !owner.credentials.is_set_id();
    if (owner.credentials.is_set_id()) owner.parent_death_signal = 0;
    // The real vDSO is usually above the areas of both layouts, and the real kernel may seal it.
    if (real(SYS_munmap, 0, kernel_address) != 0) real(SYS_munmap, 0, sanitizer_layout.mapping_end);
    // As on Linux, a failure after this point of no return kills the process.
    if (map_program(self, *image) < 0) exit_process(SIGSEGV);
}

}  // namespace partita::guest
