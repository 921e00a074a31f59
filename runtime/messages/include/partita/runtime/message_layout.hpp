#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include <partita/runtime/wire.hpp>

/// A layout describes the encoding of a type as a tree, by which another build skips the trailing
/// fields that it lacks and supplies those that it has gained. Layouts are stored with values, so
/// the numbers of the kinds, the labels and their encoding must stay the same in all releases.
namespace partita::detail {

/// The comments give the meaning of layout_node::number.
enum class layout_kind : std::uint8_t {
    fixed,      ///< this many bytes
    bytes,      ///< a length of this many bytes, and then the content
    list,       ///< a count of this many bytes, and then the elements; also an optional
    array,      ///< this many elements
    tuple,      ///< this many parts
    variant,    ///< an index, and then one of this many parts
    structure,  ///< this many fields, or one byte if there is none
    repeated,   ///< the structure with this index
    opaque,     ///< the user's own encoding, whose end only its reader finds
};

struct layout_node {
    layout_kind kind = layout_kind::opaque;
    std::uint32_t number = 0;
    /// A digest of the name of the field, and of what distinguishes its type from others of this
    /// kind and number. Where only a position identifies an enum or a struct, also of its name.
    std::uint32_t label = 0;
    std::vector<std::uint32_t> parts{};  ///< indexes of nodes
    // Only the types of this program have these two.
    void (*write_default)(payload&) = nullptr;  ///< of a structure
    bool (*skip)(wire_reader&) = nullptr;       ///< of an opaque type
};

struct message_layout {
    std::vector<layout_node> nodes;  ///< each before its parts
    std::string encoding;            ///< about five bytes for each node; equal for equal layouts
};

/// Reads the layout at the beginning of untrusted bytes. Returns nullopt if they have none.
[[nodiscard]] std::optional<message_layout> parse_layout(std::string_view);

// ---- decoding ----------------------------------------------------------------------------------

enum class decoding : std::uint8_t { done, damaged, other_layout };

using value_reader = bool (*)(wire_reader&, void* value);
template <typename T>
[[nodiscard]] bool read_into(wire_reader& reader, void* value) {
    return wire<T>::read(reader, *static_cast<T*>(value));
}

/// A value of this program that is to be decoded.
struct decoding_target {
    const message_layout& layout;
    value_reader read;
    void* value;
};

/// Decodes bytes whose structs may have more or fewer trailing fields than those of the target.
[[nodiscard]] decoding decode_across(const message_layout& written, const payload&,
                                     const decoding_target&);
/// Decodes bytes without a layout. They may end after any field of the outermost struct.
[[nodiscard]] decoding decode_bare(std::span<const std::byte>, const decoding_target&);

// ---- describing --------------------------------------------------------------------------------

/// Collects the layout of one type. A describer sets the kind of the current node, and then adds
/// its words and parts.
class layout_describer {
   public:
    using describer = void (*)(layout_describer&);

    /// The result is never freed.
    [[nodiscard]] static const message_layout& build(describer);

    /// A tuple or a variant needs no number: add_part() counts its parts.
    void set_kind(layout_kind, std::size_t number = 0);
    void set_opaque(bool (*skip)(wire_reader&));
    /// Returns false if the struct has been described already.
    [[nodiscard]] bool set_structure(std::string_view name, void (*write_default)(payload&));
    void add_word(std::string_view word, std::uint64_t number = 0);
    /// `signature` is a result of signature_of().
    void add_enum_name(std::string_view signature);
    /// The name is empty if only its position identifies the part.
    void add_part(std::string_view name, describer);

   private:
    layout_describer() = default;
    struct state;
    state* state_ = nullptr;
};

template <typename T>
void describe_layout(layout_describer&);

/// The compiler's text for this function, which ends in `T = NAME]`.
template <typename T>
[[nodiscard]] constexpr const char* signature_of() {
    return static_cast<const char*>(__PRETTY_FUNCTION__);
}

template <template <typename...> typename Template, typename... Parts>
void describe_parts(layout_describer& out, const Template<Parts...>*) {
    (out.add_part({}, &describe_layout<std::remove_cv_t<Parts>>), ...);
}

template <typename T>
void describe_scalar(layout_describer& out) {
    // The sign of char depends on the processor.
    constexpr bool has_sign = std::is_signed_v<T> && !std::is_same_v<T, char>;
    out.set_kind(layout_kind::fixed, sizeof(T));
    out.add_word(std::is_same_v<T, bool>       ? "bool"
                 : std::is_floating_point_v<T> ? "float"
                 : has_sign                    ? "signed"
                                               : "unsigned");
}

template <typename T>
void write_default_of(payload& out) {
    wire<T>::write(out, T{});
}

template <typename T>
[[nodiscard]] bool skip_value(wire_reader& reader) {
    if constexpr (std::is_default_constructible_v<T>) {
        T value{};
        return wire<T>::read(reader, value);
    }
    return false;
}

template <typename T>
concept has_elements = requires(const T& value) {
    typename T::value_type;
    value.begin();
};

template <typename T>
void describe_container(layout_describer& out) {
    if constexpr (requires { std::tuple_size<T>::value; }) {
        // Every other node takes at least one byte, which bounds the work on untrusted layouts.
        if (std::tuple_size_v<T> == 0) return out.set_opaque(&skip_value<T>);
        out.set_kind(layout_kind::array, std::tuple_size_v<T>);
    } else {
        out.set_kind(layout_kind::list, sizeof(std::uint32_t));
    }
    if constexpr (requires { typename T::key_type; }) out.add_word("sorted");
    out.add_part("element", &describe_layout<typename T::value_type>);
}

template <typename T>
void describe_layout(layout_describer& out) {
    // NOLINTBEGIN(bugprone-branch-clone): it compares the discarded branches, which are empty
    if constexpr (!has_standard_wire<T> || !std::is_default_constructible_v<T>) {
        out.set_opaque(&skip_value<T>);
    } else if constexpr (described<T>) {
        if (!out.set_structure(description_of<T>.name, &write_default_of<T>)) return;
        T value{};
        for_each_field(value, [&out](std::string_view name, const auto& member) {
            out.add_part(name, &describe_layout<std::remove_cvref_t<decltype(member)>>);
        });
    } else if constexpr (std::is_enum_v<T>) {
        describe_scalar<std::underlying_type_t<T>>(out);
        out.add_enum_name(signature_of<T>());
    } else if constexpr (std::is_arithmetic_v<T>) {
        describe_scalar<T>(out);
    } else if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, blob>) {
        out.set_kind(layout_kind::bytes, sizeof(std::uint32_t));
    } else if constexpr (is_instance_of<T, std::pair> || is_instance_of<T, std::tuple> ||
                         is_instance_of<T, std::variant>) {
        out.set_kind(is_instance_of<T, std::variant> ? layout_kind::variant : layout_kind::tuple);
        describe_parts(out, static_cast<const T*>(nullptr));
    } else if constexpr (is_instance_of<T, std::optional>) {
        out.set_kind(layout_kind::list, 1);
        describe_parts(out, static_cast<const T*>(nullptr));
    } else if constexpr (is_instance_of<T, std::chrono::duration>) {
        describe_scalar<typename T::rep>(out);
        out.add_word("seconds", T::period::num);
        out.add_word("per", T::period::den);
    } else if constexpr (std::is_same_v<T, node_id> || std::is_same_v<T, time_point>) {
        out.set_kind(layout_kind::fixed, sizeof(std::uint64_t));
        out.add_word(std::is_same_v<T, node_id> ? "node" : "time");
    } else if constexpr (std::is_same_v<T, actor_id>) {
        out.set_kind(layout_kind::fixed, 2 * sizeof(std::uint64_t));
    } else if constexpr (std::is_same_v<T, std::monostate>) {
        out.set_kind(layout_kind::fixed, 1);
    } else if constexpr (has_elements<T>) {
        describe_container<T>(out);
    } else {
        out.set_opaque(&skip_value<T>);
    }  // NOLINTEND(bugprone-branch-clone)
}

template <typename T>
[[nodiscard]] const message_layout& own_layout() {
    static const message_layout& layout = layout_describer::build(&describe_layout<T>);
    return layout;
}

}  // namespace partita::detail
