#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <ratio>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include <partita/runtime/blob.hpp>
#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>
#include <partita/runtime/payload.hpp>

namespace partita {

/// Reads the output of `wire<T>::write`. A read past the end returns false.
class wire_reader {
   public:
    explicit wire_reader(std::span<const std::byte> bytes) : rest_(bytes) {}
    /// Requires: the payload outlives the reader and does not change.
    explicit wire_reader(const payload& bytes)
        : rest_(bytes.unattached()), attached_(bytes.attachments()), source_(&bytes) {}
    [[nodiscard]] bool take(void* target, std::size_t count) {
        if (count > rest_.size() || (!attached_.empty() && count > before_attachment()))
            return false;
        if (count != 0) std::memcpy(target, rest_.data(), count);
        rest_ = rest_.subspan(count);
        return true;
    }
    /// The next bytes as a blob: shared when they are attached or in a block, else copied.
    [[nodiscard]] bool take(blob& target, std::size_t count);
    [[nodiscard]] std::size_t left() const {
        std::size_t bytes = rest_.size();
        for (const payload::attachment& each : attached_) bytes += each.content.size();
        return bytes;
    }

   private:
    [[nodiscard]] std::size_t before_attachment() const {
        // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): attachments imply a source
        const std::byte* const start = source_->unattached().data() + attached_.front().position;
        return static_cast<std::size_t>(start - rest_.data());
    }

    std::span<const std::byte> rest_;
    std::span<const payload::attachment> attached_;  // those not yet reached
    const payload* source_ = nullptr;
};

/// The encoding of a type: fixed-width little-endian scalars, 32-bit lengths, fields in declaration
/// order. `read` returns false for invalid input, never throws, and allocates at most a small
/// multiple of the input size. Specialise it for your own types.
template <typename T>
struct wire {
    static_assert(!std::is_pointer_v<T>,
                  "a pointer means nothing on another node: text travels as std::string");
    static_assert(std::is_pointer_v<T>,
                  "this type cannot travel: a struct needs its PARTITA_MESSAGE, a view is a string "
                  "or vector of its own, and partita::wire may be specialised for any other");
    static void write(payload&, const T&);
    static bool read(wire_reader&, T&);
    static void print(std::string&, const T&);
};

template <typename T>
void encode(payload& out, const T& value) {
    wire<T>::write(out, value);
}

/// Returns false unless `bytes` is exactly one encoded value.
template <typename T>
[[nodiscard]] bool decode(std::span<const std::byte> bytes, T& value) {
    wire_reader reader(bytes);
    return wire<T>::read(reader, value) && reader.left() == 0;
}

/// The same for a payload; blobs share its memory.
template <typename T>
[[nodiscard]] bool decode(const payload& bytes, T& value) {
    wire_reader reader(bytes);
    return wire<T>::read(reader, value) && reader.left() == 0;
}

namespace detail {

template <typename Integer>
[[nodiscard]] constexpr Integer little_endian(Integer value) {
    if constexpr (std::endian::native == std::endian::little || sizeof(Integer) == 1) return value;
    Integer swapped = 0;
    for (std::size_t byte = 0; byte < sizeof(Integer); ++byte) {
        swapped = static_cast<Integer>(swapped << 8) | static_cast<Integer>(value & 0xff);
        value = static_cast<Integer>(value >> 8);
    }
    return swapped;
}

[[nodiscard]] inline bool read_count(wire_reader& reader, std::uint32_t& count) {
    // Every element takes at least one byte, so a count above the remaining size is invalid.
    return reader.take(&count, sizeof count) && (count = little_endian(count)) <= reader.left();
}

void append_scalar(std::string& out, std::int64_t);
void append_scalar(std::string& out, std::uint64_t);
void append_scalar(std::string& out, double);
void append_quoted(std::string& out, std::string_view);

/// Marks the encodings of this file. Any other is opaque, even if it derives from one.
template <typename T>
struct standard_wire {};
template <typename T>
concept has_standard_wire = std::is_base_of_v<standard_wire<T>, wire<T>>;

/// Its bytes in memory are its encoding, and all values of these bytes are valid.
template <typename T, bool = std::is_enum_v<T>>
inline constexpr bool is_plain = std::is_arithmetic_v<T> && !std::is_same_v<T, bool> &&
                                 std::endian::native == std::endian::little;
template <typename T>
inline constexpr bool is_plain<T, true> =
    has_standard_wire<T>&& is_plain<std::underlying_type_t<T>>;

}  // namespace detail

template <typename T>
requires(std::is_integral_v<T> && !std::is_same_v<T, bool>) struct wire<T>
    : detail::standard_wire<T> {
    static void write(payload& out, T value) {
        const auto bits = detail::little_endian(static_cast<std::make_unsigned_t<T>>(value));
        out.append(&bits, sizeof bits);
    }
    static bool read(wire_reader& reader, T& value) {
        std::make_unsigned_t<T> bits{};
        if (!reader.take(&bits, sizeof bits)) return false;
        value = static_cast<T>(detail::little_endian(bits));
        return true;
    }
    static void print(std::string& out, T value) {
        using wide = std::conditional_t<std::is_signed_v<T>, std::int64_t, std::uint64_t>;
        detail::append_scalar(out, static_cast<wide>(value));
    }
};

template <>
struct wire<bool> : detail::standard_wire<bool> {
    static void write(payload& out, bool value) { wire<std::uint8_t>::write(out, value ? 1 : 0); }
    static bool read(wire_reader& reader, bool& value) {
        std::uint8_t byte = 0;
        if (!wire<std::uint8_t>::read(reader, byte) || byte > 1) return false;
        value = byte == 1;
        return true;
    }
    static void print(std::string& out, bool value) { out += value ? "true" : "false"; }
};

template <typename T>
requires std::is_enum_v<T>
struct wire<T> : detail::standard_wire<T> {
    using base = std::underlying_type_t<T>;
    static void write(payload& out, T value) { wire<base>::write(out, static_cast<base>(value)); }
    static bool read(wire_reader& reader, T& value) {
        base bits{};
        if (!wire<base>::read(reader, bits)) return false;
        value = static_cast<T>(bits);
        return true;
    }
    static void print(std::string& out, T value) {
        wire<base>::print(out, static_cast<base>(value));
    }
};

template <typename T>
requires std::is_floating_point_v<T>
struct wire<T> : detail::standard_wire<T> {
    using bits_type = std::conditional_t<sizeof(T) == 4, std::uint32_t, std::uint64_t>;
    static_assert(sizeof(T) == sizeof(bits_type), "float and double travel; long double does not");
    static void write(payload& out, T value) {
        wire<bits_type>::write(out, std::bit_cast<bits_type>(value));
    }
    static bool read(wire_reader& reader, T& value) {
        bits_type bits = 0;
        if (!wire<bits_type>::read(reader, bits)) return false;
        value = std::bit_cast<T>(bits);
        return true;
    }
    static void print(std::string& out, T value) {
        detail::append_scalar(out, static_cast<double>(value));
    }
};

template <>
struct wire<std::string> : detail::standard_wire<std::string> {
    static void write(payload& out, const std::string& value) {
        wire<std::uint32_t>::write(out, static_cast<std::uint32_t>(value.size()));
        out.append(value.data(), value.size());
    }
    static bool read(wire_reader& reader, std::string& value) {
        std::uint32_t count = 0;
        if (!detail::read_count(reader, count)) return false;
        value.resize(count);
        return reader.take(value.data(), count);
    }
    static void print(std::string& out, const std::string& value) {
        detail::append_quoted(out, value);
    }
};

template <>
struct wire<blob> : detail::standard_wire<blob> {
    static void write(payload& out, const blob& value) {
        wire<std::uint32_t>::write(out, static_cast<std::uint32_t>(value.size()));
        out.append(value);
    }
    static bool read(wire_reader& reader, blob& value) {
        std::uint32_t count = 0;
        return detail::read_count(reader, count) && reader.take(value, count);
    }
    /// Prints only size and digest. Use a string to see the contents in a trace.
    static void print(std::string& out, const blob& value);
};

template <typename Rep, typename Period>
struct wire<std::chrono::duration<Rep, Period>>
    : detail::standard_wire<std::chrono::duration<Rep, Period>> {
    using value_type = std::chrono::duration<Rep, Period>;
    static void write(payload& out, value_type value) { wire<Rep>::write(out, value.count()); }
    static bool read(wire_reader& reader, value_type& value) {
        Rep count{};
        if (!wire<Rep>::read(reader, count)) return false;
        value = value_type(count);
        return true;
    }
    static void print(std::string& out, value_type value) {
        // Saturate: a corrupted count of hours may overflow as nanoseconds.
        using in_ns = std::ratio_divide<Period, std::nano>;
        const auto count = static_cast<long double>(value.count()) * in_ns::num / in_ns::den;
        constexpr auto limit = static_cast<long double>(INT64_MAX);
        const bool fits = count < limit && count > -limit;
        wire<std::int64_t>::print(out, fits        ? static_cast<std::int64_t>(count)
                                       : count > 0 ? INT64_MAX
                                                   : INT64_MIN);
        out += "ns";
    }
};

template <>
struct wire<time_point> : detail::standard_wire<time_point> {
    static void write(payload& out, time_point value) {
        wire<duration>::write(out, value.time_since_epoch());
    }
    static bool read(wire_reader& reader, time_point& value) {
        duration elapsed{};
        if (!wire<duration>::read(reader, elapsed)) return false;
        value = time_point(elapsed);
        return true;
    }
    static void print(std::string& out, time_point value) {
        wire<duration>::print(out, value.time_since_epoch());
    }
};

template <>
struct wire<node_id> : detail::standard_wire<node_id> {
    static void write(payload& out, node_id value) {
        wire<std::uint64_t>::write(out, value.bits());
    }
    static bool read(wire_reader& reader, node_id& value) {
        std::uint64_t bits = 0;
        if (!wire<std::uint64_t>::read(reader, bits) || !node_id::is_one(bits)) return false;
        value = node_id::from_bits(bits);
        return true;
    }
    static void print(std::string& out, node_id value) { out += value.name(); }
};

template <>
struct wire<actor_id> : detail::standard_wire<actor_id> {
    static void write(payload& out, const actor_id& value) {
        wire<node_id>::write(out, value.node);
        wire<std::uint64_t>::write(out, value.local);
    }
    static bool read(wire_reader& reader, actor_id& value) {
        return wire<node_id>::read(reader, value.node) &&
               wire<std::uint64_t>::read(reader, value.local);
    }
    static void print(std::string& out, const actor_id& value);
};

namespace detail {

/// Containers: a count, then the elements.
template <typename Container, typename Insert>
[[nodiscard]] bool read_elements(wire_reader& reader, Container& value, Insert insert) {
    std::uint32_t count = 0;
    if (!read_count(reader, count)) return false;
    value.clear();
    for (std::uint32_t index = 0; index < count; ++index) {
        if (!insert(value)) return false;
    }
    return true;
}

template <typename Container>
void write_elements(payload& out, const Container& value) {
    wire<std::uint32_t>::write(out, static_cast<std::uint32_t>(value.size()));
    using element = typename Container::value_type;
    if constexpr (is_plain<element> && requires { value.data(); }) {
        out.append(value.data(), value.size() * sizeof(element));
    } else {
        for (const auto& each : value) wire<element>::write(out, each);
    }
}

template <typename Container>
void print_elements(std::string& out, const Container& value, char open, char close) {
    out += open;
    bool first = true;
    for (const auto& element : value) {
        if (!first) out += ", ";
        first = false;
        wire<std::remove_cvref_t<decltype(element)>>::print(out, element);
    }
    out += close;
}

}  // namespace detail

template <typename First, typename Second>
struct wire<std::pair<First, Second>> : detail::standard_wire<std::pair<First, Second>> {
    using value_type = std::pair<First, Second>;
    static void write(payload& out, const value_type& value) {
        wire<std::remove_const_t<First>>::write(out, value.first);
        wire<Second>::write(out, value.second);
    }
    static bool read(wire_reader& reader, value_type& value) {
        return wire<First>::read(reader, value.first) && wire<Second>::read(reader, value.second);
    }
    static void print(std::string& out, const value_type& value) {
        wire<std::remove_const_t<First>>::print(out, value.first);
        out += ": ";
        wire<Second>::print(out, value.second);
    }
};

template <typename T>
struct wire<std::vector<T>> : detail::standard_wire<std::vector<T>> {
    static void write(payload& out, const std::vector<T>& value) {
        detail::write_elements(out, value);
    }
    static bool read(wire_reader& reader, std::vector<T>& value) requires detail::is_plain<T> {
        std::uint32_t count = 0;
        if (!detail::read_count(reader, count) || count > reader.left() / sizeof(T)) return false;
        value.resize(count);
        return reader.take(value.data(), count * sizeof(T));
    }
    static bool read(wire_reader& reader, std::vector<T>& value) {
        constexpr std::size_t reserve_max = 16;  // the encoded count is untrusted
        return detail::read_elements(reader, value, [&](std::vector<T>& elements) {
            if (elements.capacity() == 0) elements.reserve(std::min(reader.left(), reserve_max));
            T element{};
            if (!wire<T>::read(reader, element)) return false;
            elements.push_back(std::move(element));
            return true;
        });
    }
    static void print(std::string& out, const std::vector<T>& value) {
        detail::print_elements(out, value, '[', ']');
    }
};

template <typename T, std::size_t Count>
struct wire<std::array<T, Count>> : detail::standard_wire<std::array<T, Count>> {
    static void write(payload& out, const std::array<T, Count>& value) {
        if constexpr (detail::is_plain<T>) {
            out.append(value.data(), Count * sizeof(T));
        } else {
            for (const T& element : value) wire<T>::write(out, element);
        }
    }
    static bool read(wire_reader& reader, std::array<T, Count>& value) {
        if constexpr (detail::is_plain<T>) return reader.take(value.data(), Count * sizeof(T));
        for (T& element : value) {
            if (!wire<T>::read(reader, element)) return false;
        }
        return true;
    }
    static void print(std::string& out, const std::array<T, Count>& value) {
        detail::print_elements(out, value, '[', ']');
    }
};

template <typename T>
struct wire<std::set<T>> : detail::standard_wire<std::set<T>> {
    static void write(payload& out, const std::set<T>& value) {
        detail::write_elements(out, value);
    }
    static bool read(wire_reader& reader, std::set<T>& value) {
        return detail::read_elements(reader, value, [&](std::set<T>& elements) {
            T element{};
            if (!wire<T>::read(reader, element)) return false;
            // Only the sorted form is an encoding, so that equal bytes and equal values coincide.
            if (!elements.empty() && !(*elements.rbegin() < element)) return false;
            elements.insert(elements.end(), std::move(element));
            return true;
        });
    }
    static void print(std::string& out, const std::set<T>& value) {
        detail::print_elements(out, value, '{', '}');
    }
};

template <typename Key, typename T>
struct wire<std::map<Key, T>> : detail::standard_wire<std::map<Key, T>> {
    static void write(payload& out, const std::map<Key, T>& value) {
        detail::write_elements(out, value);
    }
    static bool read(wire_reader& reader, std::map<Key, T>& value) {
        return detail::read_elements(reader, value, [&](std::map<Key, T>& elements) {
            std::pair<Key, T> element{};
            if (!wire<std::pair<Key, T>>::read(reader, element)) return false;
            if (!elements.empty() && !(elements.rbegin()->first < element.first)) return false;
            elements.insert(elements.end(), std::move(element));
            return true;
        });
    }
    static void print(std::string& out, const std::map<Key, T>& value) {
        detail::print_elements(out, value, '{', '}');
    }
};

template <typename T>
struct wire<std::optional<T>> : detail::standard_wire<std::optional<T>> {
    static void write(payload& out, const std::optional<T>& value) {
        wire<bool>::write(out, value.has_value());
        if (value) wire<T>::write(out, *value);
    }
    static bool read(wire_reader& reader, std::optional<T>& value) {
        bool present = false;
        if (!wire<bool>::read(reader, present)) return false;
        if (!present) {
            value.reset();
            return true;
        }
        return wire<T>::read(reader, value.emplace());
    }
    static void print(std::string& out, const std::optional<T>& value) {
        if (value) {
            wire<T>::print(out, *value);
        } else {
            out += "none";
        }
    }
};

namespace detail {

template <typename T, template <typename...> typename Template>
inline constexpr bool is_instance_of = false;
template <template <typename...> typename Template, typename... Arguments>
inline constexpr bool is_instance_of<Template<Arguments...>, Template> = true;

/// It is not named, so that other programs need not compile its header.
template <typename T>
concept is_deque = !described<T> && requires(T & value) {
    value.pop_front();
    value.shrink_to_fit();
};

}  // namespace detail

// The next ones are selected by constraints, so that a user's own specialisation comes first.

template <typename T>
requires detail::is_deque<T>
struct wire<T> : detail::standard_wire<T> {
    static void write(payload& out, const T& value) { detail::write_elements(out, value); }
    static bool read(wire_reader& reader, T& value) {
        return detail::read_elements(reader, value, [&](T& elements) {
            return wire<typename T::value_type>::read(reader, elements.emplace_back());
        });
    }
    static void print(std::string& out, const T& value) {
        detail::print_elements(out, value, '[', ']');
    }
};

template <typename T>
requires detail::is_instance_of<T, std::tuple>
struct wire<T> : detail::standard_wire<T> {
    static_assert(std::tuple_size_v<T> != 0, "use std::monostate in place of an empty tuple");
    static void write(payload& out, const T& value) {
        std::apply([&](const auto&... each) { (partita::encode(out, each), ...); }, value);
    }
    static bool read(wire_reader& reader, T& value) {
        const auto read_all = [&]<typename... Each>(Each&... each) {
            return (wire<Each>::read(reader, each) && ...);
        };
        return std::apply(read_all, value);
    }
    static void print(std::string& out, const T& value) {
        const char* separator = "(";
        const auto print_all = [&]<typename... Each>(const Each&... each) {
            (wire<Each>::print(out.append(std::exchange(separator, ", ")), each), ...);
        };
        std::apply(print_all, value);
        out += ')';
    }
};

template <typename T>
requires std::is_same_v<T, std::monostate>
struct wire<T> : detail::standard_wire<T> {
    static void write(payload& out, T) { wire<bool>::write(out, false); }
    static bool read(wire_reader& reader, T&) {
        bool byte = false;
        return wire<bool>::read(reader, byte) && !byte;
    }
    static void print(std::string& out, T) { out += "none"; }
};

template <typename T>
requires detail::is_instance_of<T, std::variant>
struct wire<T> : detail::standard_wire<T> {
    static_assert(std::variant_size_v<T> <= UINT8_MAX, "the index of a variant has one byte");
    static void write(payload& out, const T& value) {
        wire<std::uint8_t>::write(out, static_cast<std::uint8_t>(value.index()));
        std::visit([&](const auto& held) { partita::encode(out, held); }, value);
    }
    static bool read(wire_reader& reader, T& value) {
        std::uint8_t index = 0;
        return wire<std::uint8_t>::read(reader, index) && read_from<0>(reader, index, value);
    }
    static void print(std::string& out, const T& value) {
        const auto print_held = [&]<typename Held>(const Held& held) {
            if constexpr (described<Held>) out += description_of<Held>.name;
            wire<Held>::print(out, held);
        };
        std::visit(print_held, value);
    }

   private:
    template <std::size_t First>
    static bool read_from(wire_reader& reader, std::size_t index, T& value) {
        using held = std::variant_alternative_t<First, T>;
        if (index == First) return wire<held>::read(reader, value.template emplace<First>());
        if constexpr (First + 1 < std::variant_size_v<T>)
            return read_from<First + 1>(reader, index, value);
        return false;
    }
};

template <described T>
struct wire<T> : detail::standard_wire<T> {
    static constexpr bool has_fields = description_of<T>.has_fields;

    static void write(payload& out, const T& value) {
        // A byte for the empty struct keeps the rule that every element takes one.
        if constexpr (!has_fields) wire<std::uint8_t>::write(out, 0);
        for_each_field(value, [&](std::string_view, const auto& member) {
            wire<std::remove_cvref_t<decltype(member)>>::write(out, member);
        });
    }
    static bool read(wire_reader& reader, T& value) {
        bool ok = true;
        if constexpr (!has_fields) {
            std::uint8_t byte = 0;
            ok = wire<std::uint8_t>::read(reader, byte) && byte == 0;
        }
        for_each_field(value, [&](std::string_view, auto& member) {
            ok = ok && wire<std::remove_cvref_t<decltype(member)>>::read(reader, member);
        });
        return ok;
    }
    static void print(std::string& out, const T& value) {
        out += '{';
        bool first = true;
        for_each_field(value, [&](std::string_view name, const auto& member) {
            if (!first) out += ", ";
            first = false;
            out += name;
            out += ": ";
            wire<std::remove_cvref_t<decltype(member)>>::print(out, member);
        });
        out += '}';
    }
};

}  // namespace partita
