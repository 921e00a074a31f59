#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>
#include <vector>

#include <partita/runtime/wire.hpp>

namespace partita::detail {

/// Two digests for each field. Nodes exchange these, so they must stay the same in all later
/// releases. The lower half covers the name and the type of the field. The upper half covers the
/// names of types that differ in nothing else, such as two enums of a variant. It is 0 if the field
/// has none, or if its sender is of release 0.6.
using message_layout = std::vector<std::uint64_t>;
inline constexpr int layout_digest_bits = 32;

/// Collects the layout of one message.
class field_digester {
   public:
    using describer = void (*)(field_digester&);

    /// Describes a part of the current field, or a whole field if there is no current one.
    void add_part(std::string_view name, describer);
    void add_word(std::string_view word, std::uint64_t number = 0);
    /// Counts only within a part that has no name. Scopes count only where two names need them.
    void add_type_name(std::string_view name);
    /// `signature` is a result of signature_of().
    void add_enum_name(std::string_view signature);
    /// The result is never freed.
    [[nodiscard]] static const message_layout& build(describer);

   private:
    void end_field();

    message_layout fields_;
    std::uint64_t digest_ = 0;
    std::vector<std::string_view> type_names_;  // of the current field
    bool is_unnamed_ = false;                   // only its position identifies the current part
    struct open_part;
    const open_part* open_ = nullptr;  // the innermost
};

template <typename T>
void describe_layout(field_digester&);

/// The compiler's text for this function, which ends in `T = NAME]`.
template <typename T>
[[nodiscard]] constexpr const char* signature_of() {
    return static_cast<const char*>(__PRETTY_FUNCTION__);
}

/// Two alternatives of a variant may differ in nothing else.
template <typename T>
inline constexpr std::string_view part_name{};
template <described T>
inline constexpr std::string_view part_name<T> = description_of<T>.name;

template <template <typename...> typename Template, typename... Parts>
void describe_parts(field_digester& out, const Template<Parts...>*) {
    (out.add_part(part_name<std::remove_cv_t<Parts>>, &describe_layout<std::remove_cv_t<Parts>>),
     ...);
}

template <typename T>
void describe_scalar(field_digester& out) {
    // The sign of char depends on the processor.
    constexpr bool has_sign = std::is_signed_v<T> && !std::is_same_v<T, char>;
    out.add_word(std::is_floating_point_v<T> ? "float"
                 : has_sign                  ? "signed"
                                             : "unsigned",
                 std::is_same_v<T, bool> ? 0 : sizeof(T));
}

template <typename T>
concept has_elements = requires(const T& value) {
    typename T::value_type;
    value.begin();
};

/// Of a type that has the user's own encoding, it sees only what a standard type would show.
template <typename T>
void describe_layout(field_digester& out) {
    if constexpr (described<T> && std::is_default_constructible_v<T>) {
        out.add_type_name(description_of<T>.name);
        T value{};
        for_each_field(value, [&out](std::string_view name, const auto& member) {
            out.add_part(name, &describe_layout<std::remove_cvref_t<decltype(member)>>);
        });
    } else if constexpr (std::is_enum_v<T>) {
        out.add_enum_name(signature_of<T>());
        describe_scalar<std::underlying_type_t<T>>(out);
    } else if constexpr (std::is_arithmetic_v<T>) {
        describe_scalar<T>(out);
    } else if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, blob>) {
        out.add_word("bytes");
    } else if constexpr (is_instance_of<T, std::pair> || is_instance_of<T, std::tuple>) {
        describe_parts(out, static_cast<const T*>(nullptr));
    } else if constexpr (is_instance_of<T, std::variant> || is_instance_of<T, std::optional>) {
        out.add_word(is_instance_of<T, std::variant> ? "variant" : "optional");
        describe_parts(out, static_cast<const T*>(nullptr));
    } else if constexpr (is_instance_of<T, std::chrono::duration>) {
        out.add_word("seconds", T::period::num);
        out.add_word("per", T::period::den);
        describe_scalar<typename T::rep>(out);
    } else if constexpr (has_elements<T>) {
        if constexpr (requires { std::tuple_size<T>::value; })
            out.add_word("array", std::tuple_size_v<T>);
        if constexpr (requires { typename T::key_type; }) out.add_word("sorted");
        out.add_part("list", &describe_layout<typename T::value_type>);
    } else {
        if constexpr (std::is_same_v<T, node_id>) out.add_word("node");
        if constexpr (std::is_same_v<T, actor_id>) out.add_word("actor");
        if constexpr (std::is_same_v<T, time_point>) out.add_word("time");
        out.add_word("other");
    }
}

}  // namespace partita::detail
