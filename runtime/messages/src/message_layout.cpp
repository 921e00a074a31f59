#include <partita/runtime/message_layout.hpp>

#include <algorithm>
#include <utility>

#include <partita/text/hash.hpp>

namespace partita::detail {
namespace {

/// Returns `name` with as few of its scopes as distinguish it from the others. Two builds may
/// declare one type in different namespaces.
std::string_view shortened(std::string_view name, const std::vector<std::string_view>& all) {
    constexpr std::string_view separator = "::";
    std::size_t start = name.rfind(separator);
    for (; start != std::string_view::npos && start != 0;
         start = name.rfind(separator, start - 1)) {
        const std::string_view ending = name.substr(start);
        const auto is_alike = [&](std::string_view other) {
            return other != name &&
                   (other.ends_with(ending) || other == ending.substr(separator.size()));
        };
        if (std::ranges::none_of(all, is_alike)) return ending.substr(separator.size());
    }
    return name;
}

void add_to_label(layout_node& node, std::string_view word, std::uint64_t number = 0) {
    node.label =
        static_cast<std::uint32_t>(mix_bits(mix_bits(node.label ^ name_hash(word)) + number));
}

bool counts_parts(layout_kind kind) {
    return kind == layout_kind::tuple || kind == layout_kind::variant ||
           kind == layout_kind::structure;
}

std::size_t part_count(const layout_node& node) {
    if (counts_parts(node.kind)) return node.number;
    return node.kind == layout_kind::list || node.kind == layout_kind::array ? 1 : 0;
}

// ---- encoding ----------------------------------------------------------------------------------

// A node is `number * kind_count + kind` in groups of seven bits, the lowest first, and then its
// label in four bytes.
constexpr std::uint64_t kind_count = 9;
constexpr unsigned group_bits = 7;
constexpr unsigned continuation_bit = 1U << group_bits;

void append_node(payload& out, const layout_node& node) {
    std::uint64_t shape = node.number * kind_count + static_cast<std::uint64_t>(node.kind);
    for (; shape >= continuation_bit; shape >>= group_bits)
        encode(out, static_cast<std::uint8_t>(shape | continuation_bit));
    encode(out, static_cast<std::uint8_t>(shape));
    encode(out, node.label);
}

bool read_node(wire_reader& reader, layout_node& node) {
    constexpr unsigned shape_bits_max = 42;
    std::uint64_t shape = 0;
    std::uint8_t group = continuation_bit;
    for (unsigned shift = 0; group >= continuation_bit; shift += group_bits) {
        if (shift == shape_bits_max || !wire<std::uint8_t>::read(reader, group)) return false;
        shape |= std::uint64_t{group % continuation_bit} << shift;
    }
    node.kind = static_cast<layout_kind>(shape % kind_count);
    node.number = static_cast<std::uint32_t>(shape / kind_count);
    return shape / kind_count <= UINT32_MAX && wire<std::uint32_t>::read(reader, node.label);
}

bool is_valid_node(const layout_node& node, const std::vector<layout_node>& earlier) {
    if (node.kind == layout_kind::repeated)
        return node.number < earlier.size() && earlier[node.number].kind == layout_kind::structure;
    if (node.kind == layout_kind::bytes || node.kind == layout_kind::list)
        return node.number == 1 || node.number == sizeof(std::uint32_t);
    return node.number != 0 || node.kind == layout_kind::structure ||
           node.kind == layout_kind::opaque;
}

}  // namespace

std::optional<message_layout> parse_layout(std::string_view bytes) {
    wire_reader reader(std::as_bytes(std::span(bytes)));
    message_layout layout;
    std::vector<std::uint32_t> open;  // the nodes that lack parts, the innermost last
    while (layout.nodes.empty() || !open.empty()) {
        layout_node node;
        if (!read_node(reader, node) || !is_valid_node(node, layout.nodes)) return std::nullopt;
        const auto index = static_cast<std::uint32_t>(layout.nodes.size());
        if (!open.empty()) {
            layout_node& parent = layout.nodes[open.back()];
            parent.parts.push_back(index);
            if (parent.parts.size() == part_count(parent)) open.pop_back();
        }
        if (part_count(node) != 0) open.push_back(index);
        layout.nodes.push_back(std::move(node));
    }
    layout.encoding = bytes.substr(0, bytes.size() - reader.left());
    return layout;
}

// ---- describing --------------------------------------------------------------------------------

struct layout_describer::state {
    /// The enums and structs of one field that only their position identifies.
    struct positional_types {
        std::vector<std::uint32_t> nodes;
        std::vector<std::string_view> names;
    };

    [[nodiscard]] layout_node& node() { return nodes[current]; }
    void add_type_name(std::string_view name) {
        if (!is_positional) return;
        field.nodes.push_back(current);
        field.names.push_back(name);
    }
    /// Names are shortened within their field, so that a new field changes no label.
    void end_field() {
        for (std::size_t index = 0; index < field.nodes.size(); ++index)
            add_to_label(nodes[field.nodes[index]], shortened(field.names[index], field.names));
    }

    std::vector<layout_node> nodes{layout_node{}};
    std::vector<std::pair<describer, std::uint32_t>> structures{};
    positional_types field{};
    std::uint32_t current = 0;
    describer describe = nullptr;  // of the current node
    bool is_positional = false;    // it is within a part of its field that has no name
};

void layout_describer::set_kind(layout_kind kind, std::size_t number) {
    state_->node().kind = kind;
    state_->node().number = static_cast<std::uint32_t>(number);
}

void layout_describer::set_opaque(bool (*skip)(wire_reader&)) { state_->node().skip = skip; }

bool layout_describer::set_structure(std::string_view name, void (*write_default)(payload&)) {
    state_->add_type_name(name);
    for (const auto& [describe, index] : state_->structures) {
        if (describe != state_->describe) continue;
        set_kind(layout_kind::repeated, index);
        return false;
    }
    state_->structures.emplace_back(state_->describe, state_->current);
    set_kind(layout_kind::structure);
    state_->node().write_default = write_default;
    return true;
}

void layout_describer::add_word(std::string_view word, std::uint64_t number) {
    add_to_label(state_->node(), word, number);
}

void layout_describer::add_enum_name(std::string_view signature) {
    constexpr std::string_view prefix = "T = ";
    signature.remove_prefix(signature.find(prefix) + prefix.size());
    signature.remove_suffix(1);
    // Each compiler has another text for an enum without a name.
    state_->add_type_name(signature.ends_with('>') || signature.ends_with(')') ? "" : signature);
}

void layout_describer::add_part(std::string_view name, describer describe) {
    state& now = *state_;
    const auto index = static_cast<std::uint32_t>(now.nodes.size());
    const bool is_field = now.node().kind == layout_kind::structure;
    now.node().parts.push_back(index);
    if (counts_parts(now.node().kind)) ++now.node().number;
    add_to_label(now.nodes.emplace_back(), name);

    const std::uint32_t parent = std::exchange(now.current, index);
    const bool was_positional =
        std::exchange(now.is_positional, !is_field && (now.is_positional || name.empty()));
    state::positional_types outer;
    if (is_field) std::swap(now.field, outer);
    now.describe = describe;
    describe(*this);
    if (is_field) {
        now.end_field();
        std::swap(now.field, outer);
    }
    now.is_positional = was_positional;
    now.current = parent;
}

const message_layout& layout_describer::build(describer describe) {
    state progress{.describe = describe};
    layout_describer builder;
    builder.state_ = &progress;
    describe(builder);
    progress.end_field();
    payload bytes;
    for (const layout_node& each : progress.nodes) append_node(bytes, each);
    return *new message_layout{
        std::move(progress.nodes),
        std::string(reinterpret_cast<const char*>(bytes.bytes().data()), bytes.size())};
}

}  // namespace partita::detail
