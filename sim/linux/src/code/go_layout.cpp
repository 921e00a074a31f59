// Finds the variables and members of Go's runtime in the debugging information of a program.

#include "go_layout.hpp"

#include <dwarf.h>
#include <elfutils/libdw.h>
#include <gelf.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <map>
#include <memory>

namespace partita::detail {
namespace {

namespace go_runtime {

using protocol::go_layout;

/// A later release may keep the names, and change how a goroutine is woken.
constexpr int oldest_release = 18;
constexpr int latest_release = 26;
constexpr std::string_view test_runner = "testing.tRunner";
constexpr std::string_view prefix = "runtime.";

struct entry {
    std::int64_t go_layout::*field;
    std::string_view name;  ///< a variable, or a type and its member
};

constexpr std::array variables{
    entry{&go_layout::goroutines, "allgs"}, entry{&go_layout::heap, "mheap_"},
    entry{&go_layout::wait_reasons, "waitReasonStrings"}, entry{&go_layout::finalizers, "allfin"},
    entry{&go_layout::module, "firstmoduledata"}};

constexpr std::array members{entry{&go_layout::heap_spans, "mheap.allspans"},
                             entry{&go_layout::module_next, "moduledata.next"},
                             entry{&go_layout::goroutine_id, "g.goid"},
                             entry{&go_layout::goroutine_thread, "g.m"},
                             entry{&go_layout::goroutine_status, "g.atomicstatus"},
                             entry{&go_layout::goroutine_reason, "g.waitreason"},
                             entry{&go_layout::goroutine_stack, "g.stack"},
                             entry{&go_layout::goroutine_context, "g.sched"},
                             entry{&go_layout::goroutine_waiters, "g.waiting"},
                             entry{&go_layout::context_stack, "gobuf.sp"},
                             entry{&go_layout::context_instruction, "gobuf.pc"},
                             entry{&go_layout::context_frame, "gobuf.bp"},
                             entry{&go_layout::waiter_goroutine, "sudog.g"},
                             entry{&go_layout::waiter_element, "sudog.elem"},
                             entry{&go_layout::waiter_channel, "sudog.c"},
                             entry{&go_layout::waiter_next_in_queue, "sudog.next"},
                             entry{&go_layout::waiter_next_of_goroutine, "sudog.waitlink"},
                             entry{&go_layout::span_start, "mspan.startAddr"},
                             entry{&go_layout::span_pages, "mspan.npages"},
                             entry{&go_layout::span_object_bytes, "mspan.elemsize"},
                             entry{&go_layout::span_state, "mspan.state"},
                             entry{&go_layout::span_class, "mspan.spanclass"},
                             entry{&go_layout::span_specials, "mspan.specials"},
                             entry{&go_layout::special_next, "special.next"},
                             entry{&go_layout::special_offset, "special.offset"},
                             entry{&go_layout::special_kind, "special.kind"}};

/// By entry::name.
using value_map = std::map<std::string, std::int64_t, std::less<>>;

std::string_view name_of(Dwarf_Die& entry) {
    const char* const name = dwarf_diename(&entry);
    return name == nullptr ? "" : name;
}

void for_each_child(Dwarf_Die& parent, const auto& visit) {
    Dwarf_Die child{};
    for (int end = dwarf_child(&parent, &child); end == 0; end = dwarf_siblingof(&child, &child))
        visit(child);
}

void add_members(Dwarf_Die& type, const std::string& name, value_map& values) {
    for_each_child(type, [&](Dwarf_Die& member) {
        Dwarf_Attribute attribute{};
        Dwarf_Word offset = 0;
        if (dwarf_formudata(dwarf_attr(&member, DW_AT_data_member_location, &attribute), &offset) ==
            0)
            values[name + "." + std::string(name_of(member))] = static_cast<std::int64_t>(offset);
    });
}

/// dwarf_getlocation() refuses the form in which Go writes a location.
void add_variable(Dwarf_Die& variable, const std::string& name, value_map& values) {
    Dwarf_Attribute attribute{};
    Dwarf_Block location{};
    std::int64_t address = 0;
    if (dwarf_formblock(dwarf_attr(&variable, DW_AT_location, &attribute), &location) != 0 ||
        location.length != 1 + sizeof address || location.data[0] != DW_OP_addr)
        return;
    std::memcpy(&address, location.data + 1, sizeof address);
    values[name] = address;
}

value_map read_values(const code_file& file) {
    const std::unique_ptr<Dwarf, int (*)(Dwarf*)> dwarf(
        dwarf_begin_elf(file.elf(), DWARF_C_READ, nullptr), dwarf_end);
    value_map values;
    Dwarf_Die unit{};
    for (Dwarf_CU* next = nullptr;
         dwarf_get_units(dwarf.get(), next, &next, nullptr, nullptr, &unit, nullptr) == 0;) {
        if (name_of(unit) != "runtime") continue;
        for_each_child(unit, [&](Dwarf_Die& entry) {
            const int tag = dwarf_tag(&entry);
            if ((tag != DW_TAG_variable && tag != DW_TAG_structure_type) ||
                !name_of(entry).starts_with(prefix))
                return;
            const std::string name(name_of(entry).substr(prefix.size()));
            if (tag == DW_TAG_variable) add_variable(entry, name, values);
            if (tag == DW_TAG_structure_type) add_members(entry, name, values);
        });
    }
    return values;
}

/// Both are 0 if there is no such section.
std::pair<std::int64_t, std::int64_t> bounds_of_section(Elf* elf, std::string_view name) {
    std::size_t names = 0;
    GElf_Shdr header{};
    for (Elf_Scn* each = elf_getshdrstrndx(elf, &names) == 0 ? elf_nextscn(elf, nullptr) : nullptr;
         each != nullptr && gelf_getshdr(each, &header) != nullptr; each = elf_nextscn(elf, each)) {
        const char* const own = elf_strptr(elf, names, header.sh_name);
        if (own != nullptr && own == name) return {header.sh_addr, header.sh_addr + header.sh_size};
    }
    return {};
}

std::optional<go_layout> read_layout(const code_file& file) {
    const value_map values = read_values(file);
    // notifyList.head. A program without sync.Cond does not describe that type.
    constexpr std::int64_t condition_waiters = 16;
    go_layout layout{.condition_waiters = condition_waiters};
    const auto fill = [&](const entry& it) {
        const auto value = values.find(it.name);
        if (value != values.end()) layout.*it.field = value->second;
        return value != values.end();
    };
    std::tie(layout.data, layout.data_end) = bounds_of_section(file.elf(), ".data");
    std::tie(layout.bss, layout.bss_end) = bounds_of_section(file.elf(), ".bss");
    const code_file::function* const runner =
        file.function_named(std::string(test_runner) + "+0x0");
    if (!std::ranges::all_of(variables, fill) || !std::ranges::all_of(members, fill) ||
        layout.data == 0 || layout.bss == 0 || runner == nullptr)
        return std::nullopt;
    if (values.contains("gcCleanups")) {
        const auto first = values.find("cleanupQueue.all");
        if (first == values.end() ||
            !fill({&go_layout::cleanups_next, "cleanupBlockHeader.alllink"}))
            return std::nullopt;
        layout.cleanups = values.at("gcCleanups") + first->second;
    }
    layout.test_runner = static_cast<std::int64_t>(runner->start);
    layout.test_runner_end = static_cast<std::int64_t>(runner->end);
    return layout;
}

/// 19 for `go1.19.8`, or 0.
int release_of(const code_file& file) {
    constexpr std::string_view mark = "go1.";
    std::string_view text = file.go_build_information();
    const std::size_t start = text.find(mark);
    if (start == std::string_view::npos) return 0;
    text.remove_prefix(start + mark.size());
    int release = 0;
    std::from_chars(text.data(), text.data() + text.size(), release);
    return release;
}

bool has_known_release(const code_file& file) {
    return release_of(file) >= oldest_release && release_of(file) <= latest_release;
}

}  // namespace go_runtime
}  // namespace

std::optional<protocol::go_layout> go_layout_of(const code_file& file, std::int64_t bias) {
    using protocol::go_layout;
    static thread_local std::vector<std::pair<const code_file*, std::optional<go_layout>>> cache;
    if (!file.defines(go_runtime::test_runner) || !go_runtime::has_known_release(file))
        return std::nullopt;
    auto entry = std::ranges::find_if(cache, [&](const auto& it) { return it.first == &file; });
    if (entry == cache.end()) entry = cache.emplace(entry, &file, go_runtime::read_layout(file));
    std::optional<go_layout> layout = entry->second;
    if (!layout) return std::nullopt;
    for (const go_runtime::entry& each : go_runtime::variables) *layout.*each.field += bias;
    for (const auto each :
         {&go_layout::data, &go_layout::data_end, &go_layout::bss, &go_layout::bss_end,
          &go_layout::test_runner, &go_layout::test_runner_end})
        *layout.*each += bias;
    if (layout->cleanups != 0) layout->cleanups += bias;
    return layout;
}

std::string unread_goroutines_in(const code_file& file) {
    if (file.go_build_information().empty()) return "";
    if (!go_runtime::has_known_release(file)) {
        return "Partita knows only Go 1." + std::to_string(go_runtime::oldest_release) + " to 1." +
               std::to_string(go_runtime::latest_release);
    }
    if (!file.defines(go_runtime::test_runner) || go_layout_of(file, 0)) return "";
    return "the program has no debugging information";
}

}  // namespace partita::detail
