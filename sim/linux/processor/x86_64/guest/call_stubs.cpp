// `syscall` has two bytes, and a jump to a stub has five. The jump therefore replaces the `mov`
// that sets the call's number, or else lies in nearby padding that a jump of two bytes reaches.
// Either way all instructions keep their addresses, so the program and its signal frames see no
// difference.

#include <guest/memory/call_stubs.hpp>

#include <algorithm>
#include <optional>

#include <guest/base/user_memory.hpp>
#include <guest/memory/address_space.hpp>
#include <guest/memory/code_changes.hpp>

namespace partita::guest {
namespace {

using namespace std::string_view_literals;

constexpr long area_bytes = 16 << 10;
constexpr long stub_bytes = 32;
constexpr long call_bytes = 2;
constexpr long jump_bytes = 5;
/// A patch costs as much as a few traps.
constexpr int traps_before_patch = 8;

std::string with_word(std::string_view operation, long value) {
    const auto word = as<std::int32_t>(value);
    return std::string(operation).append(as<const char*>(&word), sizeof word);
}

/// An instruction at `address` whose last four bytes refer to `target`.
std::string relative(std::string_view operation, long address, long target) {
    return with_word(operation, target - address - std::ssize(operation) - long{sizeof(int)});
}

std::string load_number(long number) { return with_word("\xb8", number); }

/// Whether `mov $NUMBER, %eax` ends at this offset. With a prefix it would set another register.
bool sets_number(std::string_view page, std::size_t end, long number) {
    constexpr std::size_t size = jump_bytes;
    return end > size && page.substr(end - size, size) == load_number(number) &&
           (page[end - size - 1] & 0xf1) != 0x41;
}

/// Unused bytes, and what must precede a jump in them so that code can still run through them.
struct padding {
    std::size_t offset = 0;
    std::string_view prefix;
};

std::optional<padding> padding_at(std::string_view page, std::size_t offset) {
    constexpr std::size_t function_alignment = 16;
    const std::string_view rest = page.substr(offset);
    // The jump becomes the address in an instruction that ignores its address.
    if (rest.starts_with("\x0f\x1f\x84\0\0\0\0\0"sv)) return padding{offset, "\x0f\x1f\x84"};
    if (rest.starts_with("\x0f\x1f\x80\0\0\0\0"sv) && page[offset - 1] != '\x66')
        return padding{offset, "\xeb\x05"};
    // Breakpoints fill the gap between a return and the next function.
    if (!rest.starts_with("\xc3\xcc\xcc\xcc\xcc\xcc")) return std::nullopt;
    const std::size_t end = std::min(page.find_first_not_of('\xcc', offset + 1), page.size());
    if (end % function_alignment != 0) return std::nullopt;
    return padding{offset + 1, ""};
}

std::optional<padding> padding_near(std::string_view page, std::size_t call) {
    constexpr std::size_t reach = 120;  // of a short jump, less a prefix
    for (std::size_t offset = std::max(call, reach + 1) - reach;
         offset < std::min(call + reach, page.size()); ++offset) {
        if (const auto match = padding_at(page, offset)) return match;
    }
    return std::nullopt;
}

/// Below an executable at a fixed address, and below the largest stack, above which mmap begins.
std::array<long, 2> area_addresses(const memory_layout& layout) {
    return {0x10'0000, layout.stack_top - (1L << 30) - (1L << 20)};
}

bool overlaps_area(long area, long address, long bytes) {
    return address < area + area_bytes && area - address < bytes;
}

}  // namespace

void call_stubs::count_trap(const address_space& memory, long instruction, long number,
                            long entry) {
    if (is_removed_ || number == SYS_rt_sigreturn || instruction >= kernel_address) return;
    std::uint8_t& traps = traps_[as<std::size_t>(instruction ^ instruction >> 8) % traps_.size()];
    // The count wraps around, so an instruction that shares it with another gets its turn too.
    if (++traps != traps_before_patch) return;
    const auto it = memory.find(instruction);
    if (it == memory.ranges().end()) return;
    const mapping& range = it->second;
    // Generated code may change or move.
    if (!range.source || range.is_shared() || range.protection != (PROT_READ | PROT_EXEC)) return;
    const long page_start = instruction & -page_bytes;
    const std::string_view page(as<const char*>(page_start), page_bytes);
    const auto offset = as<std::size_t>(instruction - page_start);
    if (!page.substr(offset).starts_with("\x0f\x05")) return;
    const bool replaces_mov = sets_number(page, offset, number);
    const std::optional<padding> space = replaces_mov ? std::nullopt : padding_near(page, offset);
    if (!replaces_mov && !space) return;
    const long stub = add_stub(memory, instruction, number, entry);
    if (stub == 0) return;
    traps = 0;
    if (replaces_mov) {
        const long address = instruction - jump_bytes;
        return add_patch(address, relative("\xe9", address, stub), range.protection);
    }
    const long start = page_start + as<long>(space->offset);
    const long jump = start + std::ssize(space->prefix);
    add_patch(start, std::string(space->prefix) + relative("\xe9", jump, stub + jump_bytes),
              range.protection);
    add_patch(instruction, std::string{'\xeb', as<char>(jump - instruction - call_bytes)},
              range.protection);
}

/// A stub begins with the `mov`, which the jump from padding skips.
long call_stubs::add_stub(const address_space& memory, long instruction, long number, long entry) {
    constexpr long reach = INT32_MAX - 2 * area_bytes;
    areas_ = area_addresses(memory.layout());
    const std::size_t index = instruction < areas_.back() ? 0 : 1;
    const long area = areas_[index];
    long& used = used_bytes_[index];
    if (std::abs(instruction - area) > reach || used == area_bytes) return 0;
    if (used == 0) {
        const auto above = memory.ranges().lower_bound(area);
        if (memory.find(area) != memory.ranges().end() ||
            (above != memory.ranges().end() && above->first < area + area_bytes) ||
            real(SYS_mmap, area, area_bytes, PROT_READ | PROT_WRITE | PROT_EXEC,
                 MAP_PRIVATE | MAP_FIXED | MAP_ANONYMOUS, -1) != area)
            return 0;
        *as<long*>(area) = entry;
        used = stub_bytes;
    }
    const long stub = area + std::exchange(used, used + stub_bytes);
    std::string code = load_number(number);
    code += relative("\x48\x8d\x0d", stub + std::ssize(code), instruction + call_bytes);  // lea rcx
    code += relative("\xff\x25", stub + std::ssize(code), area);  // jmp through the first word
    std::ranges::copy(code, as<char*>(stub));
    return stub;
}

void call_stubs::add_patch(long address, std::string_view bytes, int protection) {
    patch& added = patches_.emplace_back(patch{address, bytes.size(), protection});
    std::copy_n(as<const char*>(address), bytes.size(), added.original.begin());
    std::ranges::copy(bytes, added.replacement.begin());
    write_code_bytes(address, bytes, protection);
}

void call_stubs::give_way(long address, long bytes) {
    for (std::size_t index = 0; index < areas_.size(); ++index) {
        if (used_bytes_[index] != 0 && overlaps_area(areas_[index], address, bytes)) remove();
    }
}

void call_stubs::remove() {
    is_removed_ = true;
    for (const patch& each : std::exchange(patches_, {})) {
        patch_bytes present{};
        // Its file may have been unmapped.
        if (copy_from_user(present.data(), each.address, each.size) == 0 &&
            present == each.replacement)
            write_code_bytes(each.address, {each.original.data(), each.size}, each.protection);
    }
    for (std::size_t index = 0; index < areas_.size(); ++index) {
        if (std::exchange(used_bytes_[index], 0) != 0) real(SYS_munmap, areas_[index], area_bytes);
    }
}

bool call_stubs::contains(long address) const {
    return !patches_.empty() &&
           std::ranges::any_of(areas_, [&](long area) { return overlaps_area(area, address, 1); });
}

}  // namespace partita::guest
