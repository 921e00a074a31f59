#include "uncontrolled.hpp"

#include <gelf.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <memory>
#include <tuple>

#include "../../processor/simulator.hpp"
#include "../../protocol/thread_records.hpp"
#include "code_file.hpp"

namespace partita::detail {

const std::string& uncontrolled_records(const std::string& real_file, std::int64_t bytes) {
    using identity = std::tuple<std::string, std::int64_t, std::int64_t, std::int64_t>;
    static thread_local std::map<identity, std::string> files;
    struct stat status {};
    const bool is_same_file = ::stat(real_file.c_str(), &status) == 0 && status.st_size == bytes;
    std::string& records = files[{real_file, bytes, status.st_mtim.tv_sec, status.st_mtim.tv_nsec}];
    if (!records.empty()) return records;
    const std::unique_ptr<Elf, int (*)(Elf*)> elf(is_same_file ? map_elf(real_file) : nullptr,
                                                  elf_end);
    if (elf) records = offset_records(find_uncontrolled(elf.get(), real_file));
    protocol::append_record(records, protocol::reply{});
    return records;
}

std::string offset_records(const std::vector<std::uint32_t>& offsets) {
    const std::string_view bytes(reinterpret_cast<const char*>(offsets.data()),
                                 offsets.size() * sizeof(std::uint32_t));
    std::string records;
    for (std::size_t done = 0; done < bytes.size(); done += protocol::data_bytes_max) {
        protocol::append_record(records, protocol::file_offsets{},
                                bytes.substr(done, protocol::data_bytes_max));
    }
    return records;
}

std::optional<std::uint64_t> unwind_tables::start_before(std::uint64_t address) const {
    Dwarf_Frame* frame = nullptr;
    if (dwarf_cfi_addrframe(tables_.get(), address, &frame) != 0) return std::nullopt;
    Dwarf_Addr start = 0;
    bool is_signal_frame = false;  // these begin inside an instruction
    dwarf_frame_info(frame, &start, nullptr, &is_signal_frame);
    std::free(frame);
    return is_signal_frame ? std::nullopt : std::optional(start);
}

std::optional<std::uint64_t> function_start_before(const std::string& real_file,
                                                   std::uint64_t address) {
    const code_file* const file = code_file::open(real_file);
    const code_file::function* const owner = file == nullptr ? nullptr : file->function_at(address);
    return owner == nullptr ? std::nullopt : std::optional(owner->start);
}

std::vector<code_segment> code_segments_of(Elf* elf) {
    std::size_t file_bytes = 0;
    const char* const image = elf_rawfile(elf, &file_bytes);
    std::vector<code_segment> segments;
    const auto add = [&](std::uint64_t address, std::uint64_t offset, std::uint64_t bytes) {
        if (bytes != 0 && offset <= file_bytes && bytes <= file_bytes - offset)
            segments.push_back({address, offset, {image + offset, bytes}});
    };
    for (Elf_Scn* section = elf_nextscn(elf, nullptr); section != nullptr;
         section = elf_nextscn(elf, section)) {
        GElf_Shdr header{};
        if (gelf_getshdr(section, &header) != nullptr && header.sh_type == SHT_PROGBITS &&
            (header.sh_flags & SHF_EXECINSTR) != 0)
            add(header.sh_addr, header.sh_offset, header.sh_size);
    }
    const bool has_sections = !segments.empty();
    GElf_Phdr header{};
    for (int index = 0; !has_sections && gelf_getphdr(elf, index, &header) != nullptr; ++index) {
        if (header.p_type == PT_LOAD && (header.p_flags & PF_X) != 0)
            add(header.p_vaddr, header.p_offset, header.p_filesz);
    }
    std::ranges::sort(segments, {}, &code_segment::offset);
    return segments;
}

}  // namespace partita::detail
