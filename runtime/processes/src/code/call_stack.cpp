#include "call_stack.hpp"

#include <dwarf.h>
#include <elfutils/libdw.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <memory>

namespace partita::detail {
namespace {

// Indices in protocol::thread_position, and the numbers that DWARF has for the same registers.
constexpr std::size_t frame_pointer_index = 10;
constexpr std::size_t stack_pointer_index = 15;
constexpr std::size_t instruction_index = 16;
constexpr int dwarf_frame_pointer = 6;
constexpr int dwarf_stack_pointer = 7;

/// How to find the caller's frame. The return address is the last word of that frame.
struct unwind_rule {
    bool uses_frame_pointer = false;
    std::uint64_t frame_offset = 0;
    std::optional<std::uint64_t> saved_frame_pointer;  ///< relative to the caller's stack pointer
};

template <typename Value>
using allocated = std::unique_ptr<Value, void (*)(void*)>;

/// The libraries of the system and of compilers are not the user's code.
bool is_system_source(std::string_view path) {
    return path.starts_with("/usr/") || path.starts_with("/rustc/");
}

std::string line_text(std::string_view path, std::uint64_t line) {
    return std::string(path.substr(path.rfind('/') + 1)) + ":" + std::to_string(line);
}

/// The optional tables of one file.
class debug_tables {
   public:
    explicit debug_tables(const code_file& file)
        : dwarf_(dwarf_begin_elf(file.elf(), DWARF_C_READ, nullptr), dwarf_end),
          exceptions_(dwarf_getcfi_elf(file.elf()), dwarf_cfi_end) {}

    [[nodiscard]] std::optional<unwind_rule> rule_at(std::uint64_t address) const {
        Dwarf_Frame* raw = nullptr;
        if (dwarf_cfi_addrframe(exceptions_.get(), address, &raw) != 0 &&
            dwarf_cfi_addrframe(dwarf_getcfi(dwarf_.get()), address, &raw) != 0)
            return std::nullopt;
        const allocated<Dwarf_Frame> frame(raw, std::free);
        Dwarf_Op* steps = nullptr;
        std::size_t count = 0;
        if (dwarf_frame_cfa(raw, &steps, &count) != 0 || count != 1 || steps->atom != DW_OP_bregx ||
            (steps->number != dwarf_frame_pointer && steps->number != dwarf_stack_pointer))
            return std::nullopt;
        unwind_rule rule{steps->number == dwarf_frame_pointer, steps->number2, std::nullopt};
        std::array<Dwarf_Op, 3> buffer{};
        if (dwarf_frame_register(raw, dwarf_frame_pointer, buffer.data(), &steps, &count) == 0 &&
            count == 2 && steps[1].atom == DW_OP_plus_uconst)
            rule.saved_frame_pointer = steps[1].number;
        return rule;
    }

    /// `shop.cpp:12`; empty without debugging information, or outside the user's code.
    [[nodiscard]] const std::string& line_at(std::uint64_t address) {
        const auto [entry, is_new] = lines_.try_emplace(address);
        Dwarf_Die unit{};
        for (Dwarf_CU* next = nullptr; is_new && dwarf_get_units(dwarf_.get(), next, &next, nullptr,
                                                                 nullptr, &unit, nullptr) == 0;) {
            if (dwarf_haspc(&unit, address) != 1) continue;
            entry->second = line_in(unit, address);
            break;
        }
        return entry->second;
    }

   private:
    static std::string line_in(Dwarf_Die& unit, std::uint64_t address) {
        Dwarf_Line* const row = dwarf_getsrc_die(&unit, address);
        const char* const path = dwarf_linesrc(row, nullptr, nullptr);
        int number = 0;
        if (path == nullptr || dwarf_lineno(row, &number) != 0) return {};
        if (!is_system_source(path)) return line_text(path, static_cast<std::uint64_t>(number));
        return inlining_line(unit, address);
    }

    /// The innermost line of the user's code into which the code at the address was inlined.
    static std::string inlining_line(Dwarf_Die& unit, std::uint64_t address) {
        Dwarf_Files* files = nullptr;
        Dwarf_Die* raw = nullptr;
        if (dwarf_getsrcfiles(&unit, &files, nullptr) != 0 ||
            dwarf_getscopes(&unit, address, &raw) <= 0)
            return {};
        const allocated<Dwarf_Die> innermost(raw, std::free);
        const int count = dwarf_getscopes_die(innermost.get(), &raw);
        if (count <= 0) return {};
        const allocated<Dwarf_Die> scopes(raw, std::free);
        for (Dwarf_Die& each : std::span(raw, static_cast<std::size_t>(count))) {
            Dwarf_Attribute attribute{};
            Dwarf_Word file = 0;
            Dwarf_Word line = 0;
            if (dwarf_formudata(dwarf_attr(&each, DW_AT_call_file, &attribute), &file) != 0 ||
                dwarf_formudata(dwarf_attr(&each, DW_AT_call_line, &attribute), &line) != 0)
                continue;
            const char* const path = dwarf_filesrc(files, file, nullptr, nullptr);
            if (path != nullptr && !is_system_source(path)) return line_text(path, line);
        }
        return {};
    }

    std::unique_ptr<Dwarf, int (*)(Dwarf*)> dwarf_;  // null without debugging information
    std::unique_ptr<Dwarf_CFI, int (*)(Dwarf_CFI*)> exceptions_;
    std::map<std::uint64_t, std::string> lines_;
};

debug_tables& tables_of(const code_file& file) {
    static thread_local std::vector<std::pair<const code_file*, std::unique_ptr<debug_tables>>>
        cache;
    for (const auto& [key, tables] : cache) {
        if (key == &file) return *tables;
    }
    return *cache.emplace_back(&file, std::make_unique<debug_tables>(file)).second;
}

/// Returns the file and the address in it, or a null file.
std::pair<const code_file*, std::uint64_t> locate(const thread_position& position,
                                                  std::uint64_t address) {
    const thread_position::range* const range = position.range_at(address);
    const code_file* const file =
        range == nullptr ? nullptr : code_file::open(range->path, range->bounds.file_bytes);
    const auto own = file == nullptr
                         ? std::nullopt
                         : file->address_of(address - range->bounds.start + range->bounds.offset);
    return {own ? file : nullptr, own.value_or(0)};
}

stack_frame frame_at(const code_file& file, std::uint64_t address) {
    const code_file::function* const owner = file.function_at(address);
    return {.function = owner == nullptr ? "" : owner->name.substr(0, owner->name.find('~')),
            .file = file.name(),
            .line = tables_of(file).line_at(address),
            .is_runtime = file.is_runtime_code(address)};
}

}  // namespace

std::uint64_t thread_position::instruction() const { return header.registers[instruction_index]; }

const thread_position::range* thread_position::range_at(std::uint64_t address) const {
    const auto it = std::ranges::find_if(ranges, [&](const range& each) {
        return address >= each.bounds.start && address < each.bounds.end;
    });
    return it == ranges.end() ? nullptr : &*it;
}

std::string generated_place(std::uint32_t first_bytes, std::uint64_t offset) {
    return std::string(generated_prefix) + offset_text(first_bytes).substr(2) + "+" +
           offset_text(offset);
}

std::string place_at(const thread_position& position, std::uint32_t first_bytes) {
    const thread_position::range* const range = position.range_at(position.instruction());
    if (range != nullptr && range->path.empty())
        return generated_place(first_bytes, position.instruction() - range->bounds.start);
    const auto [file, address] = locate(position, position.instruction());
    return file == nullptr ? "" : file->place_of(address);
}

std::vector<stack_frame> call_stack(const thread_position& position) {
    constexpr std::size_t frames_max = 24;
    const std::uint64_t top = position.header.registers[stack_pointer_index];
    const auto word_at = [&](std::uint64_t address) {
        std::uint64_t word = 0;
        if (position.stack.size() >= sizeof word &&
            address - top <= position.stack.size() - sizeof word)
            std::memcpy(&word, &position.stack[address - top], sizeof word);
        return word;
    };
    std::uint64_t next = position.instruction();
    std::uint64_t stack_pointer = top;
    std::uint64_t frame_pointer = position.header.registers[frame_pointer_index];
    std::vector<stack_frame> frames;
    while (frames.size() < frames_max) {
        const auto [file, address] = locate(position, next);
        if (file == nullptr) {
            const thread_position::range* const range = position.range_at(next);
            if (range != nullptr && range->path.empty())
                frames.push_back({.file = "generated code"});
            break;
        }
        frames.push_back(frame_at(*file, address));
        const auto rule = tables_of(*file).rule_at(address);
        if (!rule) break;
        stack_pointer =
            (rule->uses_frame_pointer ? frame_pointer : stack_pointer) + rule->frame_offset;
        if (rule->saved_frame_pointer)
            frame_pointer = word_at(stack_pointer + *rule->saved_frame_pointer);
        next = word_at(stack_pointer - sizeof next) - 1;  // inside the call instruction
    }
    return frames;
}

}  // namespace partita::detail
