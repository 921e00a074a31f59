// Rewrites bytes of another layout into the encoding of this program's type, which is then decoded
// as usual. A message of the same build therefore pays nothing for versions.

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include <partita/runtime/message_layout.hpp>

namespace partita::detail {
namespace {

const layout_node& resolved(const message_layout& layout, std::uint32_t index) {
    const layout_node& node = layout.nodes[index];
    return node.kind == layout_kind::repeated ? layout.nodes[node.number] : node;
}

/// Whether they differ in nothing but the trailing fields of structs.
bool are_versions(const message_layout& one, const message_layout& other) {
    std::vector<std::pair<std::uint32_t, std::uint32_t>> pending{{0, 0}};
    std::set<std::pair<std::uint32_t, std::uint32_t>> repetitions;
    while (!pending.empty()) {
        const auto [left_index, right_index] = pending.back();
        pending.pop_back();
        const layout_node& left = resolved(one, left_index);
        const layout_node& right = resolved(other, right_index);
        if (one.nodes[left_index].label != other.nodes[right_index].label ||
            left.kind != right.kind ||
            (left.kind != layout_kind::structure && left.number != right.number))
            return false;
        const bool repeats = &left != &one.nodes[left_index] || &right != &other.nodes[right_index];
        if (repeats && !repetitions.emplace(left_index, right_index).second) continue;
        for (std::size_t part = 0; part < std::min(left.parts.size(), right.parts.size()); ++part)
            pending.emplace_back(left.parts[part], right.parts[part]);
    }
    return true;
}

/// Walks over bytes by the layout of their writer. Where `own` is a node of the reader's layout, it
/// appends them to the output; where that is null, it skips them. Requires: are_versions().
class layout_converter {
   public:
    struct layout_pair {
        const message_layout& written;
        const message_layout& own;
    };
    layout_converter(layout_pair layouts, std::span<const std::byte> bytes, payload& out)
        : layouts_(layouts),
          rest_(bytes),
          out_(out),
          output_bytes_max_(std::max<std::size_t>(256 << 20, 16 * bytes.size())) {}

    [[nodiscard]] decoding convert_all() {
        const layout_node& written = layouts_.written.nodes.front();
        const bool is_read = convert(written, &layouts_.own.nodes.front(), 0);
        if (!is_read) return is_blocked_ ? decoding::other_layout : decoding::damaged;
        return rest_.empty() ? decoding::done : decoding::damaged;
    }

    /// Converts fields until the bytes end. Requires: both layouts are that of one struct.
    [[nodiscard]] bool convert_first_fields() {
        const layout_node& own = layouts_.own.nodes.front();
        std::size_t count = 0;
        for (; count < own.parts.size() && !rest_.empty(); ++count) {
            if (!convert_part(own, &own, count, 0)) return false;
        }
        return count != 0 && rest_.empty() && append_defaults(own, count, 0);
    }

   private:
    /// Keeps the recursion on untrusted bytes within half of a fiber's stack.
    static constexpr std::size_t depth_max = 100;

    [[nodiscard]] bool pass(std::uint64_t count, const layout_node* own) {
        if (count > rest_.size()) return false;
        if (own != nullptr) out_.append(rest_.data(), count);
        rest_ = rest_.subspan(count);
        return true;
    }

    [[nodiscard]] std::optional<std::uint64_t> pass_number(std::size_t width,
                                                           const layout_node* own) {
        std::uint64_t number = 0;
        for (std::size_t byte = std::min(width, rest_.size()); byte-- > 0;)
            number = number << 8 | std::to_integer<std::uint64_t>(rest_[byte]);
        return pass(width, own) ? std::optional(number) : std::nullopt;
    }

    [[nodiscard]] bool convert(const layout_node& written, const layout_node* own,
                               std::size_t depth) {
        switch (written.kind) {
            case layout_kind::fixed:
                return pass(written.number, own);
            case layout_kind::bytes: {
                const auto length = pass_number(written.number, own);
                return length && pass(*length, own);
            }
            case layout_kind::list: {
                const auto count = pass_number(written.number, own);
                return count && convert_elements(written, own, *count, depth);
            }
            case layout_kind::array:
                return convert_elements(written, own, written.number, depth);
            case layout_kind::variant: {
                const auto index = pass_number(1, own);
                return index && *index < written.parts.size() &&
                       convert_part(written, own, *index, depth);
            }
            case layout_kind::tuple:
            case layout_kind::structure:
                return convert_fields(written, own, depth);
            default:
                return convert_opaque(own);
        }
    }

    [[nodiscard]] bool convert_part(const layout_node& written, const layout_node* own,
                                    std::size_t part, std::size_t depth) {
        const bool is_needed = own != nullptr && part < own->parts.size();
        return depth < depth_max &&
               convert(resolved(layouts_.written, written.parts[part]),
                       is_needed ? &resolved(layouts_.own, own->parts[part]) : nullptr, depth + 1);
    }

    [[nodiscard]] bool convert_elements(const layout_node& written, const layout_node* own,
                                        std::uint64_t count, std::size_t depth) {
        const layout_node& element = resolved(layouts_.written, written.parts.front());
        if (element.kind == layout_kind::fixed) return pass(count * element.number, own);
        if (written.kind == layout_kind::list && count > rest_.size()) return false;
        for (; count > 0; --count) {
            if (!convert_part(written, own, 0, depth)) return false;
        }
        return true;
    }

    [[nodiscard]] bool convert_fields(const layout_node& written, const layout_node* own,
                                      std::size_t depth) {
        if (written.parts.empty() && pass_number(1, nullptr) != 0) return false;
        if (own != nullptr && own->parts.empty()) encode(out_, std::uint8_t{0});
        for (std::size_t part = 0; part < written.parts.size(); ++part) {
            if (convert_part(written, own, part, depth)) continue;
            // Nothing follows the unknown fields of the outermost struct, so they need no end.
            const bool is_tail = depth == 0 && own != nullptr && part >= own->parts.size();
            if (!is_blocked_ || !is_tail) return false;
            rest_ = {};
            return true;
        }
        return own == nullptr || append_defaults(*own, written.parts.size(), depth);
    }

    [[nodiscard]] bool convert_opaque(const layout_node* own) {
        is_blocked_ = own == nullptr;
        wire_reader reader(rest_);
        return own != nullptr && own->skip(reader) && pass(rest_.size() - reader.left(), own);
    }

    /// Appends the default values of the fields from `first` on.
    [[nodiscard]] bool append_defaults(const layout_node& own, std::size_t first,
                                       std::size_t depth) {
        if (first >= own.parts.size()) return true;
        if (out_.size() > output_bytes_max_) return false;
        payload defaults;
        own.write_default(defaults);
        payload skipped;
        layout_converter fields({layouts_.own, layouts_.own}, defaults.bytes(), skipped);
        for (std::size_t part = 0; part < first; ++part) {
            if (!fields.convert_part(own, &own, part, depth)) return false;
        }
        out_.append(fields.rest_.data(), fields.rest_.size());
        return true;
    }

    layout_pair layouts_;
    std::span<const std::byte> rest_;
    payload& out_;
    std::size_t output_bytes_max_;  // default values can be much larger than their input
    bool is_blocked_ = false;       // by an unknown field whose encoding is opaque
};

decoding read_target(wire_reader reader, const decoding_target& target) {
    return target.read(reader, target.value) && reader.left() == 0 ? decoding::done
                                                                   : decoding::damaged;
}

}  // namespace

decoding decode_across(const message_layout& written, const payload& bytes,
                       const decoding_target& target) {
    if (written.encoding == target.layout.encoding) return read_target(wire_reader(bytes), target);
    if (!are_versions(written, target.layout)) return decoding::other_layout;
    payload converted;
    const decoding status =
        layout_converter({written, target.layout}, bytes.bytes(), converted).convert_all();
    return status == decoding::done ? read_target(wire_reader(converted), target) : status;
}

decoding decode_bare(std::span<const std::byte> bytes, const decoding_target& target) {
    const decoding status = read_target(wire_reader(bytes), target);
    if (status == decoding::done || target.layout.nodes.front().kind != layout_kind::structure)
        return status;
    payload converted;
    if (!layout_converter({target.layout, target.layout}, bytes, converted).convert_first_fields())
        return decoding::damaged;
    return read_target(wire_reader(converted), target);
}

}  // namespace partita::detail
