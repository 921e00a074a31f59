// Functions, their inlined copies and their lines, from debugging information.

#include <dwarf.h>
#include <elfutils/libdw.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>

#include <partita/runtime/progress.hpp>

#include "source_tables.hpp"

namespace partita::detail {
namespace {

/// Follows the references to the declaration. Empty if there is no such attribute.
std::string attribute_text(Dwarf_Die& entry, unsigned name) {
    Dwarf_Attribute attribute{};
    const char* const text = dwarf_formstring(dwarf_attr_integrate(&entry, name, &attribute));
    return text == nullptr ? "" : text;
}

/// dwarf_decl_file() rejects the index 0, which Clang uses since DWARF 5.
const char* declaring_file(Dwarf_Die& entry) {
    Dwarf_Attribute attribute{};
    Dwarf_Word index = 0;
    Dwarf_Die unit{};
    Dwarf_Files* files = nullptr;
    if (dwarf_formudata(dwarf_attr_integrate(&entry, DW_AT_decl_file, &attribute), &index) != 0 ||
        dwarf_cu_die(attribute.cu, &unit, nullptr, nullptr, nullptr, nullptr, nullptr, nullptr) ==
            nullptr ||
        dwarf_getsrcfiles(&unit, &files, nullptr) != 0)
        return nullptr;
    return dwarf_filesrc(files, index, nullptr, nullptr);
}

bool is_library_source(std::string_view path) {
    constexpr std::array<std::string_view, 4> prefixes{"/usr/include/", "/usr/lib/", "/rustc/",
                                                       "/rust/deps/"};
    return path.find("/include/c++/") != path.npos ||
           std::ranges::any_of(prefixes, [&](std::string_view it) { return path.starts_with(it); });
}

class unit_reader {
   public:
    unit_reader(const code_file& file, Dwarf_Die& unit, source_tables& tables)
        : file_(file), tables_(tables), directory_(attribute_text(unit, DW_AT_comp_dir)) {}

    void read_functions(Dwarf_Die& parent, int depth = 0) {
        constexpr int depth_max = 512;
        Dwarf_Die entry{};
        if (depth == depth_max || dwarf_child(&parent, &entry) != 0) return;
        do {
            const int tag = dwarf_tag(&entry);
            const bool is_inlined = tag == DW_TAG_inlined_subroutine;
            if (is_inlined || tag == DW_TAG_subprogram) add_copy(entry, is_inlined);
            read_functions(entry, depth + 1);
        } while (dwarf_siblingof(&entry, &entry) == 0);
    }

    void read_lines(Dwarf_Die& unit) {
        Dwarf_Lines* rows = nullptr;
        std::size_t count = 0;
        if (dwarf_getsrclines(&unit, &rows, &count) != 0) return;
        for (std::size_t index = 0; index + 1 < count; ++index) {
            Dwarf_Line* const row = dwarf_onesrcline(rows, index);
            address_range range;
            int line = 0;
            bool is_end = false;
            bool is_statement = false;
            dwarf_lineaddr(row, &range.start);
            dwarf_lineaddr(dwarf_onesrcline(rows, index + 1), &range.end);
            dwarf_lineno(row, &line);
            dwarf_lineendsequence(row, &is_end);
            // Other rows are instructions that the compiler has moved out of their statement.
            dwarf_linebeginstatement(row, &is_statement);
            if (is_end || !is_statement || line <= 0 || !is_code(range)) continue;
            const std::string& source = whole_path(dwarf_linesrc(row, nullptr, nullptr));
            if (!source.empty() && !is_library_source(source))
                tables_.lines[source].push_back({static_cast<std::uint32_t>(line), widened(range)});
        }
    }

   private:
    /// The linker leaves the entries of the functions that it discards.
    [[nodiscard]] bool is_code(address_range range) const {
        return file_.function_at(range.start) != nullptr && !file_.is_runtime_code(range.start);
    }

    /// Code without an instruction of its own runs with the next one.
    static address_range widened(address_range range) {
        return {range.start, std::max(range.end, range.start + 1)};
    }

    const std::string& whole_path(const char* path) {
        const auto [entry, is_new] = paths_.try_emplace(path == nullptr ? "" : path);
        if (is_new && path != nullptr) entry->second = (directory_ / path).lexically_normal();
        return entry->second;
    }

    [[nodiscard]] std::vector<address_range> ranges_of(Dwarf_Die& entry) const {
        std::vector<address_range> ranges;
        Dwarf_Addr base = 0;
        address_range range;
        for (auto next = dwarf_ranges(&entry, 0, &base, &range.start, &range.end); next > 0;
             next = dwarf_ranges(&entry, next, &base, &range.start, &range.end)) {
            if (is_code(range)) ranges.push_back(widened(range));
        }
        return ranges;
    }

    void add_copy(Dwarf_Die& entry, bool is_inlined) {
        const std::vector<address_range> ranges = ranges_of(entry);
        if (!is_inlined) {
            if (ranges.empty()) return;
            for (const address_range& each : ranges) tables_.described.insert(each.start);
        }
        const std::string& source = whole_path(declaring_file(entry));
        const std::string name = attribute_text(entry, DW_AT_name);
        if (name.empty() || is_library_source(source)) return;
        int line = 0;
        dwarf_decl_line(&entry, &line);
        // The instances of a template are one function.
        const std::string stem = name.substr(0, name.find('<', 1));
        source_function& function =
            tables_.functions[source + ":" + std::to_string(line) + ":" + stem];
        if (function.name.empty() || function.name == stem) {
            std::string symbol = function_word(attribute_text(entry, DW_AT_linkage_name));
            if (symbol.empty() && !is_inlined) symbol = file_.function_at(ranges[0].start)->name;
            function.name = symbol.empty() ? stem : name_in_source(symbol);
            function.source = source;
            function.line = static_cast<std::uint32_t>(line);
            function.is_dependency = source.find("/.cargo/") != source.npos;
        }
        function.ranges.insert(function.ranges.end(), ranges.begin(), ranges.end());
        if (dwarf_hasattr(&entry, DW_AT_low_pc) == 0 && dwarf_hasattr(&entry, DW_AT_ranges) == 0)
            function.has_unknown_copies = true;
    }

    const code_file& file_;
    source_tables& tables_;
    std::filesystem::path directory_;
    std::map<std::string_view, std::string> paths_;
};

}  // namespace

void read_dwarf_sources(const code_file& file, source_tables& tables) {
    const std::unique_ptr<Dwarf, int (*)(Dwarf*)> dwarf(
        dwarf_begin_elf(file.elf(), DWARF_C_READ, nullptr), dwarf_end);
    Dwarf_Die unit{};
    for (Dwarf_CU* next = nullptr;
         dwarf_get_units(dwarf.get(), next, &next, nullptr, nullptr, &unit, nullptr) == 0;) {
        count_progress();
        if (dwarf_tag(&unit) != DW_TAG_compile_unit || dwarf_srclang(&unit) == DW_LANG_Go) continue;
        unit_reader reader(file, unit, tables);
        reader.read_functions(unit);
        if (tables.has_lines) reader.read_lines(unit);
    }
}

}  // namespace partita::detail
