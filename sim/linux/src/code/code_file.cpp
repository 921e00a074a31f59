#include "code_file.hpp"

#include <elfutils/libdw.h>
#include <fcntl.h>
#include <gelf.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>
#include <set>
#include <tuple>

#include <partita/runtime/progress.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/number.hpp>

#include "../../processor/facts.hpp"
#include "go_names.hpp"
#include "machine/machine_files.hpp"

namespace partita::detail {
namespace {

using function_list = std::vector<code_file::function>;

struct elf_section {
    Elf* elf = nullptr;
    GElf_Shdr header{};
    Elf_Data* data = nullptr;

    [[nodiscard]] std::string_view bytes() const {
        return {static_cast<const char*>(data->d_buf), data->d_size};
    }
    [[nodiscard]] int entries() const {
        return header.sh_entsize == 0 ? 0 : static_cast<int>(data->d_size / header.sh_entsize);
    }
};

/// Returns nothing if it has no content.
std::optional<elf_section> section_at(Elf* elf, std::size_t index) {
    elf_section section{elf};
    Elf_Scn* const handle = elf_getscn(elf, index);
    if (handle == nullptr || gelf_getshdr(handle, &section.header) == nullptr) return std::nullopt;
    section.data = elf_getdata(handle, nullptr);
    if (section.data == nullptr || section.data->d_buf == nullptr) return std::nullopt;
    return section;
}

std::string_view string_at(Elf* elf, std::size_t table, std::size_t offset) {
    const char* const text = elf_strptr(elf, table, offset);
    return text == nullptr ? "" : text;
}

/// Each function that replaces one of the C library has such a name too.
bool is_sanitizer_symbol(std::string_view symbol) {
    constexpr std::array<std::string_view, 8> marks{
        "__sanitizer", "__interception", "__interceptor_", "__asan",
        "__tsan",      "__msan",         "__lsan",         "__ubsan"};
    return std::ranges::any_of(
        marks, [&](std::string_view it) { return symbol.find(it) != std::string_view::npos; });
}

void add_symbols(const elf_section& table, function_list& functions) {
    for (int index = 0; index < table.entries(); ++index) {
        count_progress();
        GElf_Sym symbol{};
        if (gelf_getsym(table.data, index, &symbol) == nullptr ||
            GELF_ST_TYPE(symbol.st_info) != STT_FUNC || symbol.st_shndx == SHN_UNDEF)
            continue;
        const std::string_view name = string_at(table.elf, table.header.sh_link, symbol.st_name);
        functions.push_back({.start = symbol.st_value,
                             .end = symbol.st_value + symbol.st_size,
                             .name = function_word(name),
                             .is_of_sanitizer = is_sanitizer_symbol(name)});
    }
}

/// Stripped files keep the tables for exceptions, which have an entry for each function. Compilers
/// write its start as a 32-bit distance, followed by its length.
///
/// The entry of a signal frame is left out. Unwinders look up the byte before a return address, so
/// C libraries begin the entry of the code to which handlers return one byte early. Decoding from
/// there would find instructions inside the real ones.
void add_unwind_entries(const elf_section& frames, function_list& functions) {
    const auto* const identity =
        reinterpret_cast<unsigned char*>(elf_getident(frames.elf, nullptr));
    Dwarf_CFI_Entry entry{};
    std::set<Dwarf_Off> signal_frames;  // the offsets of common entries, which precede their users
    for (Dwarf_Off offset = 0, next = 0;
         dwarf_next_cfi(identity, frames.data, true, offset, &next, &entry) == 0; offset = next) {
        if (dwarf_cfi_cie_p(&entry)) {
            if (std::strchr(entry.cie.augmentation, 'S') != nullptr) signal_frames.insert(offset);
            continue;
        }
        std::array<std::int32_t, 2> range{};
        if (signal_frames.contains(entry.fde.CIE_pointer) ||
            entry.fde.end - entry.fde.start < std::ssize(range) * 4)
            continue;
        std::memcpy(range.data(), entry.fde.start, sizeof range);
        const auto position =
            entry.fde.start - static_cast<const std::uint8_t*>(frames.data->d_buf);
        const std::uint64_t start =
            frames.header.sh_addr + static_cast<std::uint64_t>(position + range[0]);
        functions.push_back({start, start + static_cast<std::uint32_t>(range[1]), {}});
    }
}

void add_imports(const elf_section& relocations,
                 std::map<std::uint64_t, std::string_view>& imports) {
    const auto symbols = section_at(relocations.elf, relocations.header.sh_link);
    for (int index = 0; symbols && index < relocations.entries(); ++index) {
        GElf_Rela entry{};
        GElf_Sym symbol{};
        if (gelf_getrela(relocations.data, index, &entry) == nullptr) continue;
        const auto type = GELF_R_TYPE(entry.r_info);
        if (std::ranges::count(processor::import_relocations, type) != 0 &&
            gelf_getsym(symbols->data, static_cast<int>(GELF_R_SYM(entry.r_info)), &symbol) !=
                nullptr)
            imports[entry.r_offset] =
                string_at(symbols->elf, symbols->header.sh_link, symbol.st_name);
    }
}

}  // namespace

Elf* map_elf(const std::string& path) {
    const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) return nullptr;
    elf_version(EV_CURRENT);
    Elf* const elf = elf_begin(file, ELF_C_READ_MMAP, nullptr);
    GElf_Ehdr header{};
    const bool is_valid = elf != nullptr && elf_cntl(elf, ELF_C_FDREAD) == 0 &&
                          gelf_getehdr(elf, &header) != nullptr &&
                          header.e_machine == processor::elf_machine;
    ::close(file);
    if (is_valid) return elf;
    elf_end(elf);
    return nullptr;
}

const code_file* code_file::open(const std::string& real_file, std::int64_t bytes) {
    using identity = std::tuple<std::string, std::int64_t, std::int64_t, std::int64_t>;
    static thread_local std::map<identity, std::unique_ptr<code_file>> files;
    struct stat status {};
    if (::stat(real_file.c_str(), &status) != 0 || status.st_size != bytes) return nullptr;
    const auto [entry, is_new] =
        files.try_emplace({real_file, bytes, status.st_mtim.tv_sec, status.st_mtim.tv_nsec});
    if (Elf* const elf = is_new ? map_elf(real_file) : nullptr)
        entry->second.reset(new code_file(elf, path_of(real_file)));
    return entry->second.get();
}

const code_file* code_file::open(const std::string& path) {
    std::error_code error;
    const std::filesystem::path real = std::filesystem::canonical(path, error);
    const auto bytes = static_cast<std::int64_t>(std::filesystem::file_size(real, error));
    return error ? nullptr : open(real, bytes);
}

code_file::code_file(Elf* elf, const std::string& path)
    : elf_(elf),
      name_(function_word(path.substr(path.rfind('/') + 1))),
      is_of_system_(path.starts_with("/usr/lib") || path.starts_with("/lib")) {
    std::size_t bytes = 0;
    const char* const image = elf_rawfile(elf_, &bytes);
    image_ = {image, bytes};
    read_segments();
    read_sections();
    arrange_functions();
}

code_file::~code_file() { elf_end(elf_); }

void code_file::read_segments() {
    GElf_Phdr header{};
    for (int index = 0; gelf_getphdr(elf_, index, &header) != nullptr; ++index) {
        if (header.p_offset > image_.size() || header.p_filesz > image_.size() - header.p_offset)
            continue;
        const segment part{.address = header.p_vaddr,
                           .offset = header.p_offset,
                           .file_bytes = header.p_filesz,
                           .memory_bytes = header.p_memsz,
                           .is_writable = (header.p_flags & PF_W) != 0,
                           .is_code = (header.p_flags & PF_X) != 0};
        if (header.p_type == PT_LOAD) segments_.push_back(part);
        if (header.p_type == PT_GNU_RELRO) relocated_ = part;
    }
}

void code_file::read_sections() {
    std::size_t names = 0;
    std::size_t count = 0;
    if (elf_getshdrstrndx(elf_, &names) != 0 || elf_getshdrnum(elf_, &count) != 0) return;
    std::optional<elf_section> go_section;
    std::uint64_t go_text = 0;
    for (std::size_t index = 1; index < count; ++index) {
        const auto section = section_at(elf_, index);
        if (!section) continue;
        const std::string_view name = string_at(elf_, names, section->header.sh_name);
        const auto type = section->header.sh_type;
        if (type == SHT_SYMTAB || type == SHT_DYNSYM) add_symbols(*section, functions_);
        if (type == SHT_RELA) add_imports(*section, imports_);
        if (name == ".eh_frame") add_unwind_entries(*section, functions_);
        if (name == ".text") go_text = section->header.sh_addr;
        if (name.ends_with(".gopclntab")) go_section = section;
        if (name == ".go.buildinfo") go_build_information_ = section->bytes();
    }
    if (!go_section) return;
    is_go_ = true;
    std::vector<std::string_view> data;
    for (const segment& each : segments_) {
        if (each.is_writable) data.push_back(bytes_at(each.address));
    }
    go_ = go_table(go_section->bytes(), go_section->header.sh_addr, data, go_text);
    const std::string_view project = go_project_in(go_build_information_);
    for (const go_table::function& each : go_.functions()) {
        functions_.push_back({each.start, each.end, function_word(each.name)});
        if (!is_of_go_library(each.name, project)) own_go_starts_.push_back(each.start);
    }
    std::ranges::sort(own_go_starts_);
}

/// Of several entries for one address, keeps the one with the plainest name.
void code_file::arrange_functions() {
    std::ranges::sort(functions_, {}, [](const function& it) {
        return std::tuple(it.start, it.name.empty(), it.name.starts_with('_'), it.name.size(),
                          std::string_view(it.name), it.end);
    });
    function_list disjoint;
    for (function& each : functions_) {
        // Go calls its race detector on another stack, from which no caller can be found.
        each.is_of_sanitizer = each.is_of_sanitizer && !is_go_;
        if (each.is_of_sanitizer && !disjoint.empty() && disjoint.back().start == each.start)
            disjoint.back().is_of_sanitizer = true;
        const segment* const part = segment_at(each.start);
        if (each.end > each.start && part != nullptr && part->is_code &&
            each.end - part->address <= part->file_bytes &&
            (disjoint.empty() || each.start >= disjoint.back().end))
            disjoint.push_back(std::move(each));
    }
    functions_ = std::move(disjoint);
    std::map<std::string, int> uses;
    for (function& each : functions_) {
        count_progress();
        if (each.name.empty()) continue;
        if (const int count = ++uses[each.name]; count > 1)
            each.name += "~" + std::to_string(count);
        by_name_.emplace(each.name, &each);
    }
}

bool code_file::is_runtime_library() const {
    constexpr std::array<std::string_view, 15> prefixes{
        "ld-linux", "libc.so",   "libc-2.",  "libpthread", "libm.so",
        "libgcc_s", "libstdc__", "libc__",   "libunwind",  "libdl.",
        "librt.",   "libasan.",  "libtsan.", "liblsan.",   "libclang_rt."};
    return std::ranges::any_of(prefixes,
                               [&](std::string_view it) { return name_.starts_with(it); });
}

bool code_file::is_runtime_code(std::uint64_t address) const {
    const function* const owner = function_at(address);
    return is_runtime_library() || (owner != nullptr && owner->is_of_sanitizer);
}

const code_file::function* code_file::function_at(std::uint64_t address) const {
    const auto next = std::ranges::upper_bound(functions_, address, {}, &function::start);
    return next != functions_.begin() && address < std::prev(next)->end ? &*std::prev(next)
                                                                        : nullptr;
}

std::string_view code_file::import_at(std::uint64_t slot) const {
    const auto it = imports_.find(slot);
    return it == imports_.end() ? std::string_view{} : it->second;
}

std::uint64_t code_file::group_of(std::uint64_t address) const {
    const function* const owner = function_at(address);
    const std::string_view name = owner == nullptr ? std::string_view{} : owner->name;
    const std::size_t end = is_go_ ? name.find('.', name.rfind('/') + 1) : name.find("::");
    return mix_bits(name_hash(name_)) ^ name_hash(end == name.npos ? "" : name.substr(0, end));
}

bool code_file::is_own_code(std::uint64_t address) const {
    const function* const owner = function_at(address);
    const std::string_view name = owner == nullptr ? std::string_view{} : owner->name;
    if (!is_go_) return !is_of_system_ && !is_runtime_code(address) && !name.starts_with("std::");
    return owner != nullptr && std::ranges::binary_search(own_go_starts_, owner->start);
}

const std::vector<const code_file::function*>& code_file::own_functions() const {
    if (own_functions_) return *own_functions_;
    std::vector<const function*>& own = own_functions_.emplace();
    for (const function& each : functions_) {
        if (is_own_code(each.start)) own.push_back(&each);
    }
    return own;
}

// ---- addresses ----

const code_file::segment* code_file::segment_at(std::uint64_t address) const {
    const auto it = std::ranges::find_if(
        segments_, [&](const segment& each) { return address - each.address < each.memory_bytes; });
    return it == segments_.end() ? nullptr : &*it;
}

std::optional<std::uint64_t> code_file::address_of(std::uint64_t offset) const {
    for (const segment& each : segments_) {
        if (each.is_code && offset - each.offset < each.file_bytes)
            return each.address + (offset - each.offset);
    }
    return std::nullopt;
}

std::optional<std::uint64_t> code_file::offset_of(std::uint64_t address) const {
    const segment* const part = segment_at(address);
    if (part == nullptr || address - part->address >= part->file_bytes) return std::nullopt;
    return part->offset + (address - part->address);
}

std::string_view code_file::bytes_at(std::uint64_t address) const {
    const auto offset = offset_of(address);
    if (!offset) return {};
    const segment& part = *segment_at(address);
    return image_.substr(*offset, part.offset + part.file_bytes - *offset);
}

bool code_file::is_writable(std::uint64_t address) const {
    const segment* const part = segment_at(address);
    return part != nullptr && part->is_writable &&
           address - relocated_.address >= relocated_.memory_bytes;
}

// ---- places ----

const std::string& code_file::build_name() const {
    constexpr std::size_t digits = 6;
    if (!build_name_.empty()) return build_name_;
    std::uint64_t digest = 0;
    for (const segment& each : segments_) {
        if (each.is_code)
            digest = mix_bits(digest ^ name_hash(image_.substr(each.offset, each.file_bytes)));
    }
    return build_name_ = name_ + "@" + to_hex(digest).substr(0, digits);
}

std::string code_file::place_of(std::uint64_t address) const {
    const function* const owner = function_at(address);
    if (owner == nullptr || owner->name.empty()) return build_name() + "+" + offset_text(address);
    return owner->name + "+" + offset_text(address - owner->start);
}

std::optional<std::uint64_t> code_file::address_named(std::string_view place) const {
    const auto parts = split_place(place);
    if (!parts) return std::nullopt;
    const auto& [name, offset] = *parts;
    if (name.starts_with(name_ + "@"))
        return name == build_name() ? std::optional(offset) : std::nullopt;
    const auto it = by_name_.find(name);
    if (it == by_name_.end() || offset >= it->second->end - it->second->start) return std::nullopt;
    return it->second->start + offset;
}

const code_file::function* code_file::function_named(std::string_view place) const {
    if (const auto address = address_named(place)) return function_at(*address);
    const auto parts = split_place(place);
    const auto it = parts ? by_name_.find(parts->first) : by_name_.end();
    return it == by_name_.end() ? nullptr : it->second;
}

}  // namespace partita::detail
