#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include <partita/runtime/message_layout.hpp>
#include <partita/runtime/wire.hpp>

namespace partita {

/// The name and printer of a message type. One constant per type; compare by `hash`.
struct message_type {
    std::string_view name;
    std::uint64_t hash = 0;
    /// Prints `commit{id: {coordinator: n1, number: 1}}`, or the size if decoding fails.
    std::string (*print)(std::span<const std::byte>) = nullptr;
    /// Null if it is unknown. The receiver then assumes its own.
    const detail::message_layout& (*layout)(const message_type& self) = nullptr;
    [[nodiscard]] friend constexpr bool operator==(const message_type& left,
                                                   const message_type& right) {
        return left.hash == right.hash;
    }
};

namespace detail {

[[nodiscard]] std::string undecodable(std::string_view name, std::size_t size);

template <described T>
[[nodiscard]] std::string print_message(std::span<const std::byte> bytes) {
    constexpr std::string_view name = description_of<T>.name;
    T value{};
    if (!partita::decode(bytes, value)) return undecodable(name, bytes.size());
    std::string text(name);
    if constexpr (description_of<T>.has_fields) wire<T>::print(text, value);
    return text;
}

template <described T>
[[nodiscard]] const message_layout& layout_of(const message_type&) {
    return own_layout<T>();
}

}  // namespace detail

template <described T>
inline constexpr message_type message_type_of{description_of<T>.name,
                                              name_hash(description_of<T>.name),
                                              &detail::print_message<T>, &detail::layout_of<T>};

namespace detail {

/// Decodes a message of another build, or of another struct with the name of `own`.
[[nodiscard]] decoding decode_foreign(const message_type& sent, const message_type& own,
                                      const payload&, value_reader, void* value);

/// Decodes a message that another build may have sent. Requires: both types have one name.
template <described T>
[[nodiscard]] decoding decode_message(const message_type& sent, const payload& bytes, T& value) {
    if (&sent != &message_type_of<T>) [[unlikely]]
        return decode_foreign(sent, message_type_of<T>, bytes, &read_into<T>, &value);
    wire_reader reader(bytes);
    return wire<T>::read(reader, value) && reader.left() == 0 ? decoding::done : decoding::damaged;
}

}  // namespace detail

/// Returns the type with this hash, or null if no actor of the program sends or accepts it. If
/// several types have the same name, the result represents all of them; see print_payload().
[[nodiscard]] const message_type* find_message_type(std::uint64_t hash);
/// The same for a type that also has this layout.
[[nodiscard]] const message_type* find_message_type(std::uint64_t hash,
                                                    const detail::message_layout&);

/// Like `type.print`. For a type that represents several, prints each distinct way in which the
/// bytes decode, joined by ` or `.
[[nodiscard]] std::string print_payload(const message_type& type, std::span<const std::byte>);

namespace detail {

bool register_message_type(const message_type&);

/// Referring to `done` registers the type for find_message_type at program start.
template <described T>
struct registered_type {
    static inline const bool done = register_message_type(message_type_of<T>);
};

}  // namespace detail

/// A described value as text: `commit{id: {coordinator: n1, number: 1}}`.
template <described T>
[[nodiscard]] std::string to_text(const T& value) {
    std::string text(description_of<T>.name);
    if constexpr (description_of<T>.has_fields) wire<T>::print(text, value);
    return text;
}

/// The message types an actor takes: `using accepts = messages<prepare, commit, abort>;`.
template <described... Types>
struct messages {};

}  // namespace partita
