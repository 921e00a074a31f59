// The layouts are those of pcHeader, moduledata, functab, _func and inlinedCall in Go's runtime.

#include "go_table.hpp"

#include <algorithm>
#include <array>
#include <cstring>

namespace partita::detail {
namespace {

namespace go_layout {

constexpr std::uint32_t version_1_18 = 0xfffffff0;
constexpr std::uint32_t version_1_20 = 0xfffffff1;
constexpr std::uint64_t word = 8;
constexpr std::uint64_t field = 4;
constexpr std::uint64_t length_unit_byte = 6;  // of the header

enum header_word : std::uint8_t { count = 1, text = 3, names, units, files, values, entries };
enum module_word : std::uint8_t { module_text = 22, trees_min = 38, trees_max = 48 };
enum function_field : std::uint8_t { name = 1, file_table = 5, line_table, table_count, unit };
constexpr std::uint64_t inlining_table = 2;
constexpr std::uint64_t inlining_data = 3;

/// In fields.
struct sizes {
    std::uint64_t function = 0;
    std::uint64_t call = 0;
    std::uint64_t call_name = 0;  ///< the caller follows it
};
constexpr sizes sizes_of(bool is_before_1_20) {
    return is_before_1_20 ? sizes{10, 5, 3} : sizes{11, 4, 1};
}

std::string_view rest(std::string_view bytes, std::uint64_t offset) {
    return bytes.substr(std::min(offset, bytes.size()));
}

/// Returns 0 beyond the end.
template <typename Number>
std::uint64_t number_at(std::string_view bytes, std::uint64_t index) {
    Number value = 0;
    if (index < bytes.size() / sizeof value)
        std::memcpy(&value, bytes.data() + index * sizeof value, sizeof value);
    return value;
}
constexpr auto word_at = number_at<std::uint64_t>;
constexpr auto field_at = number_at<std::uint32_t>;

std::string_view text_at(std::string_view bytes, std::uint64_t offset) {
    bytes = rest(bytes, offset);
    return bytes.substr(0, bytes.find('\0'));
}

std::uint32_t take_number(std::string_view& bytes) {
    constexpr unsigned digit_bits = 7;
    constexpr unsigned has_more = 1U << digit_bits;
    constexpr unsigned number_bits = 32;
    std::uint32_t value = 0;
    for (unsigned shift = 0; shift < number_bits && !bytes.empty(); shift += digit_bits) {
        const auto digit = static_cast<std::uint8_t>(bytes.front());
        bytes.remove_prefix(1);
        value |= (digit % has_more) << shift;
        if (digit < has_more) break;
    }
    return value;
}

}  // namespace go_layout
}  // namespace

go_table::go_table(std::string_view section, std::uint64_t address,
                   const std::vector<std::string_view>& data, std::uint64_t text) {
    const std::uint64_t version = go_layout::field_at(section, 0);
    is_before_1_20_ = version == go_layout::version_1_18;
    if (!is_before_1_20_ && version != go_layout::version_1_20) return;
    section_ = section;
    const std::array first_words{address, address + go_layout::word_at(section, go_layout::names)};
    const std::string_view mark(reinterpret_cast<const char*>(&first_words), sizeof first_words);
    for (const std::string_view each : data) {
        if (module_.empty()) module_ = go_layout::rest(each, each.find(mark));
    }
    text_ = go_layout::word_at(section, go_layout::text);
    if (text_ == 0) text_ = go_layout::word_at(module_, go_layout::module_text);
    // A position-independent executable may leave it to the loader. Without C code, it is `.text`.
    if (text_ == 0) text_ = text;
}

std::string_view go_table::part(std::uint64_t header_word) const {
    return go_layout::rest(section_, go_layout::word_at(section_, header_word));
}

std::vector<go_table::function> go_table::functions() const {
    using go_layout::field_at;
    const std::string_view entries = part(go_layout::entries);
    const std::uint64_t count =
        std::min(go_layout::word_at(section_, go_layout::count), entries.size() / go_layout::word);
    std::vector<function> all;
    for (std::uint64_t index = 0; text_ != 0 && index < count; ++index) {
        const std::string_view details = go_layout::rest(entries, field_at(entries, 2 * index + 1));
        all.push_back(
            {.start = text_ + field_at(entries, 2 * index),
             .end = text_ + field_at(entries, 2 * index + 2),
             .name = go_layout::text_at(part(go_layout::names), field_at(details, go_layout::name)),
             .details = details});
    }
    return all;
}

/// A table has pairs of a change of the value, with its sign in the lowest bit, and a length.
std::vector<go_table::run> go_table::runs_at(const function& owner, std::uint64_t field) const {
    const std::uint64_t offset = go_layout::field_at(owner.details, field);
    std::string_view bytes = go_layout::rest(part(go_layout::values), offset);
    const std::uint64_t unit =
        go_layout::number_at<std::uint8_t>(section_, go_layout::length_unit_byte);
    std::vector<run> runs;
    std::uint32_t value = UINT32_MAX;
    for (std::uint64_t start = owner.start; offset != 0 && start < owner.end;
         start = runs.back().end) {
        const std::uint32_t change = go_layout::take_number(bytes);
        if (change == 0 && !runs.empty()) break;
        value += change % 2 != 0 ? ~(change / 2) : change / 2;
        runs.push_back({start, start + unit * go_layout::take_number(bytes),
                        static_cast<std::int32_t>(value)});
    }
    return runs;
}

std::vector<go_table::run> go_table::lines_of(const function& owner) const {
    return runs_at(owner, go_layout::line_table);
}

std::vector<go_table::run> go_table::files_of(const function& owner) const {
    return runs_at(owner, go_layout::file_table);
}

std::string_view go_table::file_name(const function& owner, std::int32_t index) const {
    if (index < 0) return {};
    const std::uint64_t entry =
        go_layout::field_at(owner.details, go_layout::unit) + static_cast<std::uint64_t>(index);
    return go_layout::text_at(part(go_layout::files),
                              go_layout::field_at(part(go_layout::units), entry));
}

std::vector<go_table::run> go_table::inlined_runs_of(const function& owner) const {
    if (go_layout::field_at(owner.details, go_layout::table_count) <= go_layout::inlining_table)
        return {};
    return runs_at(owner,
                   go_layout::sizes_of(is_before_1_20_).function + go_layout::inlining_table);
}

std::vector<std::uint64_t> go_table::possible_trees() const {
    std::vector<std::uint64_t> addresses;
    for (std::uint64_t index = go_layout::trees_min; index <= go_layout::trees_max; ++index)
        addresses.push_back(go_layout::word_at(module_, index));
    return addresses;
}

go_table::inlined_call go_table::call_at(const function& owner, std::string_view trees,
                                         std::int32_t index) const {
    using go_layout::field_at;
    const go_layout::sizes sizes = go_layout::sizes_of(is_before_1_20_);
    const std::uint64_t data = sizes.function + field_at(owner.details, go_layout::table_count);
    const std::string_view call = go_layout::rest(
        trees, field_at(owner.details, data + go_layout::inlining_data) +
                   static_cast<std::uint64_t>(index) * sizes.call * go_layout::field);
    const std::string_view names = part(go_layout::names);
    const std::uint64_t name = field_at(call, sizes.call_name);
    const std::uint64_t caller = owner.start + field_at(call, sizes.call_name + 1);
    if (call.empty() || caller >= owner.end || name >= names.size() ||
        (name != 0 && names[name - 1] != '\0'))
        return {};
    return {go_layout::text_at(names, name), caller};
}

}  // namespace partita::detail
