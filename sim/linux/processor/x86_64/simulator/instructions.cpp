#include <Zydis/Zydis.h>

#include <algorithm>
#include <array>
#include <climits>

#include "../../simulator.hpp"
#include "code/go_names.hpp"
#include "code/instructions.hpp"
#include "code/uncontrolled.hpp"

namespace partita::detail {
namespace {

struct instruction {
    std::uint64_t address = 0;
    ZydisDecodedInstruction decoded{};
    /// Only decoded for a call and for an instruction with a memory operand.
    std::array<ZydisDecodedOperand, ZYDIS_MAX_OPERAND_COUNT_VISIBLE> operands{};
    std::size_t operand_count = 0;

    [[nodiscard]] std::span<const ZydisDecodedOperand> visible() const {
        return {operands.data(), operand_count};
    }
    [[nodiscard]] const ZydisDecodedOperand* memory() const {
        const auto it =
            std::ranges::find(visible(), ZYDIS_OPERAND_TYPE_MEMORY, &ZydisDecodedOperand::type);
        return it == visible().end() ? nullptr : &*it;
    }
    /// The target of a direct call or jump, or the address of an operand that is relative to it.
    [[nodiscard]] std::optional<std::uint64_t> target(const ZydisDecodedOperand& operand) const {
        ZyanU64 result = 0;
        if (ZYAN_FAILED(ZydisCalcAbsoluteAddress(&decoded, &operand, address, &result)))
            return std::nullopt;
        return result;
    }
};

bool decode(std::string_view bytes, instruction& next) {
    static const ZydisDecoder decoder = [] {
        ZydisDecoder fresh{};
        ZydisDecoderInit(&fresh, ZYDIS_MACHINE_MODE_LONG_64, ZYDIS_STACK_WIDTH_64);
        return fresh;
    }();
    constexpr unsigned register_form = 3;
    ZydisDecoderContext context;
    if (ZYAN_FAILED(ZydisDecoderDecodeInstruction(&decoder, &context, bytes.data(), bytes.size(),
                                                  &next.decoded)))
        return false;
    const ZydisDecodedInstruction& decoded = next.decoded;
    const bool has_memory = (decoded.attributes & ZYDIS_ATTRIB_HAS_MODRM) != 0 &&
                            decoded.raw.modrm.mod != register_form;
    const bool matters = has_memory || decoded.mnemonic == ZYDIS_MNEMONIC_CALL;
    next.operand_count = matters ? decoded.operand_count_visible : 0;
    return !matters ||
           ZYAN_SUCCESS(ZydisDecoderDecodeOperands(
               &decoder, &context, &decoded, next.operands.data(), decoded.operand_count_visible));
}

// ---- calls ----

bool is_lock_function(std::string_view name) {
    constexpr std::array<std::string_view, 12> prefixes{"pthread_mutex_",
                                                        "pthread_rwlock_",
                                                        "pthread_cond_",
                                                        "pthread_spin_",
                                                        "pthread_barrier_",
                                                        "pthread_once",
                                                        "sem_",
                                                        "mtx_",
                                                        "cnd_",
                                                        "call_once",
                                                        "std::condition_variable::",
                                                        "std::__atomic_futex"};
    name.remove_prefix(std::min(name.size(), name.find_first_not_of('_')));
    return !name.ends_with("_init") && !name.ends_with("_destroy") &&
           std::ranges::any_of(prefixes, [&](std::string_view it) { return name.starts_with(it); });
}

/// For a function of another library. ThreadSanitizer replaces each atomic instruction with a call.
/// The other calls that a sanitizer adds are next to an access, which is a place itself.
std::optional<place_kind> kind_of_library_call(std::string_view name) {
    if (name.starts_with("__tsan_atomic")) return place_kind::atomic;
    const bool is_added =
        name.starts_with("__tsan_") || name.starts_with("__asan_") || name.starts_with("__msan_");
    if (is_added && name.find("san_mem") == std::string_view::npos) return std::nullopt;
    return is_lock_function(name) ? place_kind::lock : place_kind::access;
}

/// The symbol that an indirect call or jump reaches through a slot of the loader.
std::string_view import_of(const code_file& file, const instruction& branch) {
    const ZydisDecodedOperand* const operand = branch.memory();
    const auto slot = operand == nullptr ? std::nullopt : branch.target(*operand);
    return slot ? file.import_at(*slot) : std::string_view{};
}

std::optional<place_kind> kind_of_call(const code_file& file, const instruction& call) {
    constexpr std::string_view endbr64 = "\xf3\x0f\x1e\xfa";
    std::string_view import = import_of(file, call);
    if (const auto target =
            call.memory() == nullptr ? call.target(call.operands[0]) : std::nullopt) {
        const code_file::function* const callee = file.function_at(*target);
        if (callee != nullptr && callee->is_of_sanitizer) return kind_of_library_call(callee->name);
        // The places inside these functions are shared by all their callers, so none of them can
        // hold one goroutine at one step.
        if (callee != nullptr && is_go_synchronisation(callee->name) &&
            file.is_own_code(call.address))
            return place_kind::lock;
        if (callee != nullptr && !callee->name.empty())
            return is_lock_function(callee->name) ? std::optional(place_kind::lock) : std::nullopt;
        instruction stub{*target};
        if (file.bytes_at(*target).starts_with(endbr64)) stub.address += endbr64.size();
        if (decode(file.bytes_at(stub.address), stub) &&
            stub.decoded.mnemonic == ZYDIS_MNEMONIC_JMP)
            import = import_of(file, stub);
    }
    if (import.empty()) return std::nullopt;
    return kind_of_library_call(function_word(import));
}

// ---- accesses ----

/// The index in ucontext_t.
std::uint8_t register_index(ZydisRegister name) {
    constexpr std::array<ZydisRegister, protocol::position_registers> order{
        ZYDIS_REGISTER_R8,  ZYDIS_REGISTER_R9,  ZYDIS_REGISTER_R10, ZYDIS_REGISTER_R11,
        ZYDIS_REGISTER_R12, ZYDIS_REGISTER_R13, ZYDIS_REGISTER_R14, ZYDIS_REGISTER_R15,
        ZYDIS_REGISTER_RDI, ZYDIS_REGISTER_RSI, ZYDIS_REGISTER_RBP, ZYDIS_REGISTER_RBX,
        ZYDIS_REGISTER_RDX, ZYDIS_REGISTER_RAX, ZYDIS_REGISTER_RCX, ZYDIS_REGISTER_RSP,
        ZYDIS_REGISTER_RIP};
    const auto it = std::ranges::find(order, name);
    return it == order.end() ? protocol::no_register
                             : static_cast<std::uint8_t>(it - order.begin());
}

bool is_thread_local(const ZydisDecodedOperand& operand) {
    return operand.mem.segment == ZYDIS_REGISTER_FS || operand.mem.segment == ZYDIS_REGISTER_GS;
}

bool is_atomic(const instruction& next) {
    return (next.decoded.attributes & ZYDIS_ATTRIB_HAS_LOCK) != 0 ||
           (next.decoded.mnemonic == ZYDIS_MNEMONIC_XCHG && next.memory() != nullptr);
}

/// Describes the operand if the instruction reads it and then writes it, without a lock.
void describe_operand(const instruction& next, protocol::code_point& point) {
    constexpr std::array updates{ZYDIS_MNEMONIC_ADD, ZYDIS_MNEMONIC_SUB, ZYDIS_MNEMONIC_INC,
                                 ZYDIS_MNEMONIC_DEC, ZYDIS_MNEMONIC_OR,  ZYDIS_MNEMONIC_AND,
                                 ZYDIS_MNEMONIC_XOR, ZYDIS_MNEMONIC_NEG, ZYDIS_MNEMONIC_NOT};
    constexpr unsigned address_bits = 64;
    const ZydisDecodedOperand* const operand = next.memory();
    if (operand != next.operands.data() || is_atomic(next) || is_thread_local(*operand) ||
        next.decoded.address_width != address_bits ||
        std::ranges::count(updates, next.decoded.mnemonic) == 0)
        return;
    const bool is_relative = operand->mem.base == ZYDIS_REGISTER_RIP;
    point.displacement = static_cast<std::int32_t>(operand->mem.disp.value +
                                                   (is_relative ? next.decoded.length : 0));
    point.operand_bytes = static_cast<std::uint8_t>(operand->size / CHAR_BIT);
    point.base = register_index(operand->mem.base);
    point.index = register_index(operand->mem.index);
    point.scale = operand->mem.scale;
}

std::optional<place_kind> kind_of(const code_file& file, const instruction& next,
                                  bool has_frame_pointer) {
    const ZydisMnemonic mnemonic = next.decoded.mnemonic;
    if (mnemonic == ZYDIS_MNEMONIC_CALL) return kind_of_call(file, next);
    const ZydisDecodedOperand* const operand = next.memory();
    if (operand == nullptr || operand->mem.type != ZYDIS_MEMOP_TYPE_MEM ||
        mnemonic == ZYDIS_MNEMONIC_NOP || mnemonic == ZYDIS_MNEMONIC_JMP ||
        is_thread_local(*operand))
        return std::nullopt;
    // Go compares the stack pointer with a limit in memory at the start of most functions.
    const bool uses_stack_pointer = std::ranges::any_of(next.visible(), [](const auto& it) {
        return it.type == ZYDIS_OPERAND_TYPE_REGISTER && it.reg.value == ZYDIS_REGISTER_RSP;
    });
    if (uses_stack_pointer || operand->mem.base == ZYDIS_REGISTER_RSP ||
        (has_frame_pointer && operand->mem.base == ZYDIS_REGISTER_RBP))
        return std::nullopt;
    if (const auto address = next.target(*operand); address && !file.is_writable(*address))
        return std::nullopt;
    return is_atomic(next) ? place_kind::atomic : place_kind::access;
}

instruction_site site_of(const code_file& file, const instruction& next, place_kind kind) {
    instruction_site site{
        .point = {.offset = static_cast<std::uint32_t>(*file.offset_of(next.address)),
                  .first_byte = static_cast<std::uint8_t>(file.bytes_at(next.address).front())},
        .kind = kind};
    describe_operand(next, site.point);
    return site;
}

/// Calls `visit(instruction, has_frame_pointer)` for each instruction. Code in assembly may keep
/// constants inside its function, which no breakpoint must change. So this ends at the first
/// address that the function uses as data, and returns false if the bytes are not instructions.
bool for_each_instruction(const code_file& file, const code_file::function& owner,
                          const auto& visit) {
    constexpr std::string_view sets_frame_pointer = "\x48\x89\xe5";  // mov %rsp, %rbp
    const std::string_view code = file.bytes_at(owner.start);
    std::uint64_t end = owner.end;
    bool has_frame_pointer = false;
    for (instruction next{owner.start}; next.address < end; next.address += next.decoded.length) {
        const std::string_view bytes = code.substr(next.address - owner.start, end - next.address);
        if (!decode(bytes, next)) return false;
        has_frame_pointer = has_frame_pointer || bytes.starts_with(sets_frame_pointer);
        const ZydisDecodedOperand* const operand = next.memory();
        if (const auto data = operand == nullptr ? std::nullopt : next.target(*operand);
            data && *data > next.address)
            end = std::min(end, *data);
        visit(next, has_frame_pointer);
    }
    return true;
}

/// The step over a breakpoint would show in the flags, or would be only a part of the instruction.
bool can_be_stepped(const ZydisDecodedInstruction& decoded) {
    constexpr auto repeats = ZYDIS_ATTRIB_HAS_REP | ZYDIS_ATTRIB_HAS_REPE | ZYDIS_ATTRIB_HAS_REPNE;
    return (decoded.attributes & repeats) == 0 && decoded.mnemonic != ZYDIS_MNEMONIC_SYSCALL &&
           decoded.mnemonic != ZYDIS_MNEMONIC_PUSHFQ && decoded.mnemonic != ZYDIS_MNEMONIC_INT3;
}

// ---- instructions whose result depends on the computer ----

/// Decodes from the start of the bytes up to the instruction that contains the one at `offset`, and
/// returns whether that is its operation. `skips_errors`: the start may be inside an instruction.
bool is_uncontrolled_at(std::string_view bytes, std::size_t offset, bool skips_errors) {
    constexpr std::array mnemonics{ZYDIS_MNEMONIC_RDRAND, ZYDIS_MNEMONIC_RDSEED,
                                   ZYDIS_MNEMONIC_RDPID};
    for (instruction next; next.address <= offset;) {
        const bool is_valid = decode(bytes.substr(next.address), next);
        if (!is_valid && !skips_errors) return false;
        next.address += is_valid ? next.decoded.length : 1;
        // Only the byte with the register follows the operation.
        if (is_valid && next.address == offset + 2)
            return std::ranges::count(mnemonics, next.decoded.mnemonic) != 0;
    }
    return false;
}

/// Decoding from any address soon finds the real instructions, so this excludes nearly all bytes
/// that only look like one.
bool may_be_uncontrolled_at(std::string_view code, std::size_t offset) {
    return std::ranges::any_of(std::array<std::size_t, 2>{63, 96}, [&](std::size_t distance) {
        const std::size_t start = offset - std::min(offset, distance);
        return is_uncontrolled_at(code.substr(start), offset - start, true);
    });
}

}  // namespace

// Data between the functions can have the same bytes, so each match must decode from a known start.
std::vector<std::uint32_t> find_uncontrolled(Elf* elf, const std::string& real_file) {
    constexpr auto operation = static_cast<char>(processor::uncontrolled_byte);
    const unwind_tables tables(elf);
    std::vector<std::uint32_t> offsets;
    for (const code_segment& segment : code_segments_of(elf)) {
        const std::string_view code = segment.bytes;
        for (std::size_t offset = code.find(operation, 1); offset < code.size() - 1;
             offset = code.find(operation, offset + 1)) {
            if (code[offset - 1] != '\x0f' || (code[offset + 1] & 0xf0) != 0xf0) continue;
            auto start = tables.start_before(segment.address + offset);
            if (!start && may_be_uncontrolled_at(code, offset))
                start = function_start_before(real_file, segment.address + offset);
            if (!start || *start < segment.address) continue;
            const std::size_t first = *start - segment.address;
            if (is_uncontrolled_at(code.substr(first), offset - first, false))
                offsets.push_back(static_cast<std::uint32_t>(segment.offset + offset));
        }
    }
    return offsets;
}

std::vector<instruction_site> sites_in(const code_file& file, const code_file::function& owner) {
    std::vector<instruction_site> sites;
    const bool is_code =
        for_each_instruction(file, owner, [&](const instruction& next, bool has_frame_pointer) {
            if (const auto kind = kind_of(file, next, has_frame_pointer))
                sites.push_back(site_of(file, next, *kind));
        });
    if (!is_code) sites.clear();
    return sites;
}

std::optional<instruction_site> site_at(const code_file& file, std::uint64_t address) {
    std::optional<instruction_site> site;
    const auto match = [&](const instruction& next, bool has_frame_pointer) {
        if (next.address == address && can_be_stepped(next.decoded))
            site = site_of(file, next,
                           kind_of(file, next, has_frame_pointer).value_or(place_kind::access));
    };
    const code_file::function* const owner = file.function_at(address);
    if (owner != nullptr) for_each_instruction(file, *owner, match);
    // Without a symbol, the name of the place has shown that the file is the same.
    if (instruction next{address};
        !site && (owner == nullptr || owner->name.empty()) && decode(file.bytes_at(address), next))
        match(next, false);
    return site;
}

void add_control_flow(const code_file& file, const code_file::function& owner, control_flow& flow) {
    const std::size_t old_instructions = flow.instructions.size();
    // What follows a jump or a return without being a direct target is a case of a switch or a
    // handler of exceptions. In a function that can have neither, it may be data.
    std::vector<std::uint64_t> detached;
    bool has_hidden_targets = false;
    bool is_detached = false;
    flow.blocks.push_back(owner.start);
    const bool is_code = for_each_instruction(file, owner, [&](const instruction& next, bool) {
        const ZydisDecodedInstruction& decoded = next.decoded;
        if (decoded.mnemonic == ZYDIS_MNEMONIC_INT3) return;
        flow.instructions.push_back(next.address);
        if (decoded.mnemonic == ZYDIS_MNEMONIC_NOP) return;
        if (is_detached) detached.push_back(next.address);
        const ZydisInstructionCategory category = decoded.meta.category;
        const bool is_call = category == ZYDIS_CATEGORY_CALL;
        const bool is_jump = category == ZYDIS_CATEGORY_UNCOND_BR;
        const bool is_direct = decoded.raw.imm[0].is_relative != 0;
        is_detached = is_jump || category == ZYDIS_CATEGORY_RET;
        has_hidden_targets = has_hidden_targets || is_call || (is_jump && !is_direct);
        if (!is_direct) return;
        const std::uint64_t end = next.address + decoded.length;
        const std::uint64_t target = end + static_cast<std::uint64_t>(decoded.raw.imm[0].value.s);
        if (!is_call) flow.blocks.push_back(target);
        if (category == ZYDIS_CATEGORY_COND_BR) flow.blocks.push_back(end);
        if (target < owner.start || target >= owner.end)
            flow.calls.push_back({target, owner.start});
    });
    if (has_hidden_targets) flow.blocks.insert(flow.blocks.end(), detached.begin(), detached.end());
    if (!is_code) flow.instructions.resize(old_instructions);
}

}  // namespace partita::detail
