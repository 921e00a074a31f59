#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "../../simulator.hpp"
#include "code/instructions.hpp"
#include "code/uncontrolled.hpp"

namespace partita::detail {
namespace {

constexpr std::size_t instruction_bytes = processor::instruction_bytes;

std::uint32_t instruction_at(std::string_view code, std::size_t offset) {
    std::uint32_t word = 0;
    std::memcpy(&word, &code[offset], sizeof word);
    return word;
}

enum class branch_kind : std::uint8_t { call, jump, condition, indirect_jump, leave };

/// An instruction with these bits. Its signed distance, if any, counts instructions.
struct branch_form {
    std::uint32_t mask = 0;
    std::uint32_t bits = 0;
    branch_kind kind = branch_kind::jump;
    int distance_bits = 0;
    int distance_shift = 0;

    [[nodiscard]] std::uint64_t target_of(std::uint32_t word, std::uint64_t address) const {
        constexpr int word_bits = 32;
        const auto distance =
            static_cast<std::int32_t>(word << (word_bits - distance_bits - distance_shift)) >>
            (word_bits - distance_bits);
        return address + static_cast<std::uint64_t>(distance * processor::instruction_bytes);
    }
};

constexpr std::array branch_forms{
    branch_form{0xfc000000, 0x94000000, branch_kind::call, 26},          // bl
    branch_form{0xfc000000, 0x14000000, branch_kind::jump, 26},          // b
    branch_form{0xff000000, 0x54000000, branch_kind::condition, 19, 5},  // b.eq
    branch_form{0x7e000000, 0x34000000, branch_kind::condition, 19, 5},  // cbz
    branch_form{0x7e000000, 0x36000000, branch_kind::condition, 14, 5},  // tbz
    branch_form{0xfeff0000, 0xd61f0000, branch_kind::indirect_jump},     // br
    branch_form{0xfeff0000, 0xd63f0000, branch_kind::call},              // blr
    branch_form{0xfeff0000, 0xd65f0000, branch_kind::leave}};            // ret

/// The address of the constant that the instruction loads from the code, if it does.
std::optional<std::uint64_t> constant_of(std::uint32_t word, std::uint64_t address) {
    constexpr branch_form load{0x3b000000, 0x18000000, {}, 19, 5};
    if ((word & load.mask) != load.bits) return std::nullopt;
    return load.target_of(word, address);
}

/// Whether an instruction from `start` on loads a constant that covers `offset`.
bool is_in_constants(std::string_view code, std::size_t start, std::size_t offset) {
    constexpr std::size_t constant_bytes_max = 16;
    for (std::size_t index = start; index < offset; index += instruction_bytes) {
        const auto data = constant_of(instruction_at(code, index), index);
        if (data && *data <= offset && offset < *data + constant_bytes_max) return true;
    }
    return false;
}

}  // namespace

std::vector<instruction_site> sites_in(const code_file&, const code_file::function&) { return {}; }

std::optional<instruction_site> site_at(const code_file&, std::uint64_t) { return std::nullopt; }

void add_control_flow(const code_file& file, const code_file::function& owner, control_flow& flow) {
    constexpr std::uint32_t no_operation = 0xd503201f;
    const std::string_view code = file.bytes_at(owner.start);
    // What follows a jump or a return without being a direct target is a case of a switch or a
    // handler of exceptions. In a function that can have neither, it may be data.
    std::vector<std::uint64_t> detached;
    bool has_hidden_targets = false;
    bool is_detached = false;
    flow.blocks.push_back(owner.start);
    for (std::uint64_t address = owner.start, end = owner.end; address + instruction_bytes <= end;
         address += instruction_bytes) {
        const std::uint32_t word = instruction_at(code, address - owner.start);
        // Go keeps constants at the end of a function, and no breakpoint must change one.
        if (const auto data = constant_of(word, address); data && *data > address)
            end = std::min(end, *data);
        if (word == 0) continue;  // padding
        flow.instructions.push_back(address);
        if (word == no_operation) continue;
        if (std::exchange(is_detached, false)) detached.push_back(address);
        const auto* const form = std::ranges::find_if(
            branch_forms, [&](const branch_form& it) { return (word & it.mask) == it.bits; });
        if (form == branch_forms.end()) continue;
        const bool is_call = form->kind == branch_kind::call;
        is_detached = !is_call && form->kind != branch_kind::condition;
        if (is_call || form->kind == branch_kind::indirect_jump) has_hidden_targets = true;
        if (form->distance_bits == 0) continue;
        const std::uint64_t target = form->target_of(word, address);
        if (!is_call) flow.blocks.push_back(target);
        if (form->kind == branch_kind::condition)
            flow.blocks.push_back(address + instruction_bytes);
        if (target < owner.start || target >= owner.end)
            flow.calls.push_back({target, owner.start});
    }
    if (has_hidden_targets) flow.blocks.insert(flow.blocks.end(), detached.begin(), detached.end());
}

// Constants between the functions, and at their ends, can have the same bytes.
std::vector<std::uint32_t> find_uncontrolled(Elf* elf, const std::string& real_file) {
    const unwind_tables tables(elf);
    std::vector<std::uint32_t> offsets;
    for (const code_segment& segment : code_segments_of(elf)) {
        for (std::size_t offset = 0; offset + instruction_bytes <= segment.bytes.size();
             offset += instruction_bytes) {
            if (processor::system_register_in(instruction_at(segment.bytes, offset)) ==
                processor::system_register::none)
                continue;
            auto start = tables.start_before(segment.address + offset);
            if (!start) start = function_start_before(real_file, segment.address + offset);
            if (start && *start >= segment.address &&
                !is_in_constants(segment.bytes, *start - segment.address, offset))
                offsets.push_back(static_cast<std::uint32_t>(segment.offset + offset +
                                                             processor::breakpoint_offset));
        }
    }
    return offsets;
}

}  // namespace partita::detail
