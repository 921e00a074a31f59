#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/message.hpp>
#include <partita/runtime/payload.hpp>

namespace wire_test {

using partita::decode;
using partita::encode;
using partita::payload;
using partita::to_text;

struct inner {
    std::int32_t x = 0;
    std::string y;
    bool operator==(const inner&) const = default;
    auto operator<=>(const inner&) const = default;
};
PARTITA_MESSAGE(inner, x, y)

enum class colour : std::uint16_t { red, green, blue };

struct nothing {
    bool operator==(const nothing&) const = default;
};
PARTITA_MESSAGE(nothing)

struct everything {
    bool flag = false;
    char character = 'a';
    std::int8_t i8 = 0;
    std::uint16_t u16 = 0;
    std::int32_t i32 = 0;
    std::uint64_t u64 = 0;
    float f = 0;
    double d = 0;
    colour c = colour::red;
    std::string text;
    std::vector<std::string> list;
    std::vector<bool> bits;
    std::array<std::uint8_t, 3> raw{};
    std::array<std::int32_t, 2> pair_of{};
    std::map<std::string, std::vector<inner>> table;
    std::set<std::int64_t> numbers;
    std::optional<inner> maybe;
    std::pair<std::int32_t, std::string> both;
    std::vector<nothing> empties;
    partita::node_id node;
    partita::actor_id actor;
    partita::duration time{};
    bool operator==(const everything&) const = default;
};
PARTITA_MESSAGE(everything, flag, character, i8, u16, i32, u64, f, d, c, text, list, bits, raw,
                pair_of, table, numbers, maybe, both, empties, node, actor, time)

/// One field is not encoded.
struct half {
    std::int32_t sent = 0;
    std::int32_t unlisted = 7;
};
PARTITA_PARTIAL_MESSAGE(half, sent)

struct far {
    std::chrono::hours wait{};
};
PARTITA_MESSAGE(far, wait)

template <typename T>
payload bytes_of(const T& value) {
    payload result;
    encode(result, value);
    return result;
}

template <typename T>
void expect_round_trip(const T& value) {
    const payload bytes = bytes_of(value);
    T back{};
    RC_ASSERT(decode(bytes.bytes(), back));
    const payload again = bytes_of(back);
    RC_ASSERT(std::equal(bytes.bytes().begin(), bytes.bytes().end(), again.bytes().begin(),
                         again.bytes().end()));
}

/// Decoding must terminate, and an accepted value must encode to exactly the same bytes.
template <typename T>
void expect_canonical(std::span<const std::byte> bytes) {
    T value{};
    const std::string printed = partita::message_type_of<T>.print(bytes);
    RC_ASSERT(!printed.empty());
    if (!decode(bytes, value)) return;
    const payload again = bytes_of(value);
    RC_ASSERT(std::equal(bytes.begin(), bytes.end(), again.bytes().begin(), again.bytes().end()));
}

everything drawn() {
    everything result;
    result.flag = *rc::gen::arbitrary<bool>();
    result.character = *rc::gen::arbitrary<char>();
    result.i8 = *rc::gen::arbitrary<std::int8_t>();
    result.u16 = *rc::gen::arbitrary<std::uint16_t>();
    result.i32 = *rc::gen::arbitrary<std::int32_t>();
    result.u64 = *rc::gen::arbitrary<std::uint64_t>();
    result.f = *rc::gen::arbitrary<float>();
    result.d = *rc::gen::arbitrary<double>();
    result.c = *rc::gen::element(colour::red, colour::green, colour::blue);
    result.text = *rc::gen::string<std::string>();
    result.list = *rc::gen::arbitrary<std::vector<std::string>>();
    result.bits = *rc::gen::arbitrary<std::vector<bool>>();
    result.raw = *rc::gen::arbitrary<std::array<std::uint8_t, 3>>();
    result.pair_of = *rc::gen::arbitrary<std::array<std::int32_t, 2>>();
    for (const auto& key : *rc::gen::arbitrary<std::vector<std::string>>()) {
        result.table[key] = {{1, key}, {2, ""}};
    }
    result.numbers = *rc::gen::arbitrary<std::set<std::int64_t>>();
    if (*rc::gen::arbitrary<bool>()) result.maybe = inner{7, "seven"};
    result.both = {*rc::gen::arbitrary<std::int32_t>(), *rc::gen::string<std::string>()};
    result.empties.resize(*rc::gen::inRange<std::size_t>(0, 5));
    result.node = partita::node_id(*rc::gen::string<std::string>());
    result.actor = {result.node, *rc::gen::arbitrary<std::uint64_t>()};
    result.time = partita::duration(*rc::gen::arbitrary<std::int64_t>());
    return result;
}

RC_GTEST_PROP(wire, every_field_type_round_trips, ()) {
    const everything value = drawn();
    expect_round_trip(value);
    everything back;
    RC_ASSERT(decode(bytes_of(value).bytes(), back));
    RC_ASSERT(back == value);
}

RC_GTEST_PROP(wire, flipped_bits_never_crash, ()) {
    payload bytes = bytes_of(drawn());
    for (const auto flip : *rc::gen::container<std::vector<std::size_t>>(
             3, rc::gen::inRange<std::size_t>(0, bytes.size() * 8))) {
        bytes.bytes()[flip / 8] ^= static_cast<std::byte>(1u << (flip % 8));
    }
    expect_canonical<everything>(bytes.bytes());
}

RC_GTEST_PROP(wire, truncated_bytes_are_refused, ()) {
    const payload bytes = bytes_of(drawn());
    const auto length = *rc::gen::inRange<std::size_t>(0, bytes.size());
    everything value;
    RC_ASSERT(!decode(std::span(bytes.bytes()).first(length), value));
}

RC_GTEST_PROP(wire, random_bytes_never_crash, (const std::vector<std::uint8_t>& drawn_bytes)) {
    const auto bytes = std::as_bytes(std::span(drawn_bytes));
    expect_canonical<everything>(bytes);
    expect_canonical<inner>(bytes);
    expect_canonical<nothing>(bytes);
    expect_canonical<far>(bytes);
}

TEST(wire, an_oversized_count_allocates_nothing) {
    payload bytes;
    encode(bytes, std::uint32_t{0xffffffff});
    std::vector<std::uint64_t> many;
    EXPECT_FALSE(decode(bytes.bytes(), many));
    EXPECT_LE(many.capacity(), 4U);
    std::string text;
    EXPECT_FALSE(decode(bytes.bytes(), text));
    EXPECT_LE(text.capacity(), 64U);
}

TEST(wire, trailing_bytes_are_refused) {
    payload bytes = bytes_of(inner{1, "a"});
    const std::byte more{};
    bytes.append(&more, 1);
    inner value;
    EXPECT_FALSE(decode(bytes.bytes(), value));
}

TEST(wire, only_the_sorted_form_of_a_set_is_an_encoding) {
    payload bytes;
    encode(bytes, std::vector<std::int32_t>{2, 1});
    std::set<std::int32_t> value;
    EXPECT_FALSE(decode(bytes.bytes(), value));
    payload twice;
    encode(twice, std::vector<std::int32_t>{1, 1});
    EXPECT_FALSE(decode(twice.bytes(), value));
}

TEST(wire, a_bool_is_zero_or_one) {
    payload bytes;
    encode(bytes, std::uint8_t{2});
    bool value = false;
    EXPECT_FALSE(decode(bytes.bytes(), value));
}

TEST(wire, layout_is_little_endian_in_order_of_declaration) {
    const payload bytes = bytes_of(inner{0x01020304, "A"});
    const std::vector<std::uint8_t> wanted{4, 3, 2, 1, 1, 0, 0, 0, 'A'};
    ASSERT_EQ(bytes.size(), wanted.size());
    for (std::size_t index = 0; index < wanted.size(); ++index) {
        EXPECT_EQ(std::to_integer<std::uint8_t>(bytes.bytes()[index]), wanted[index]) << index;
    }
}

TEST(message, prints_its_field_names) {
    EXPECT_EQ(to_text(inner{3, "a\"b\n"}), "inner{x: 3, y: \"a\\\"b\\x0a\"}");
    EXPECT_EQ(to_text(nothing{}), "nothing");
    everything value;
    value.table["k"] = {{1, "v"}};
    value.node = partita::node_id("n1");
    value.actor = {partita::node_id("n2"), (1ULL << 40) + 7};
    value.time = partita::duration(5);
    EXPECT_EQ(
        to_text(value),
        "everything{flag: false, character: 97, i8: 0, u16: 0, i32: 0, u64: 0, f: 0, d: 0, c: 0, "
        "text: \"\", list: [], bits: [], raw: [0, 0, 0], pair_of: [0, 0], "
        "table: {\"k\": [{x: 1, y: \"v\"}]}, numbers: {}, maybe: none, both: 0: \"\", "
        "empties: [], node: n1, actor: n2/7, time: 5ns}");
}

TEST(message, bytes_that_do_not_decode_print_as_their_size) {
    const std::vector<std::byte> bytes(3);
    EXPECT_EQ(partita::message_type_of<inner>.print(bytes), "inner<3 bytes that do not decode>");
}

TEST(message, unlisted_fields_are_not_encoded_or_overwritten) {
    half back{3, 4};
    ASSERT_TRUE(decode(bytes_of(half{1, 2}).bytes(), back));
    EXPECT_EQ(back.sent, 1);
    EXPECT_EQ(back.unlisted, 4) << "an unlisted field keeps its value";
    EXPECT_EQ(to_text(half{1, 2}), "half{sent: 1}");
}

TEST(message, a_time_too_long_to_print_saturates) {
    EXPECT_EQ(to_text(far{std::chrono::hours(1)}), "far{wait: 3600000000000ns}");
    EXPECT_EQ(to_text(far{std::chrono::hours::max()}), "far{wait: 9223372036854775807ns}");
    EXPECT_EQ(to_text(far{std::chrono::hours::min()}), "far{wait: -9223372036854775808ns}");
}

RC_GTEST_PROP(payload, grows_and_copies_like_a_vector, (const std::vector<std::uint8_t>& bytes)) {
    payload result;
    for (const std::uint8_t byte : bytes) result.append(&byte, 1);
    result.append(bytes.data(), bytes.size());
    const payload copy = result;
    RC_ASSERT(copy.size() == bytes.size() * 2);
    const auto first = std::as_bytes(std::span(bytes));
    RC_ASSERT(std::equal(first.begin(), first.end(), copy.bytes().begin()));
    RC_ASSERT(std::equal(first.begin(), first.end(), copy.bytes().begin() + std::ssize(bytes)));
    RC_ASSERT(partita::digest_of(copy.bytes()) == partita::digest_of(result.bytes()));
}

TEST(payload, digest_is_the_same_in_every_build) {
    const std::string text = "a text of more than eight bytes";
    EXPECT_EQ(partita::digest_of(std::as_bytes(std::span(text))),
              partita::digest_of(std::as_bytes(std::span(text))));
    std::string other = text;
    other.back() = 'z';
    EXPECT_NE(partita::digest_of(std::as_bytes(std::span(text))),
              partita::digest_of(std::as_bytes(std::span(other))));
}

TEST(envelope_pool, a_reused_envelope_is_reset) {
    partita::envelope_pool pool;
    {
        auto used = pool.make();
        used->source = partita::actor_id::named(partita::node_id("n1"), "a");
        used->ordinal = 7;
        used->correlation = 8;
        used->is_timer = true;
        used->cause = partita::event_id{9};
        used->channel = partita::channel("gossip");
        used->payload.append("abc", 3);
        EXPECT_EQ(pool.in_use(), 1U);
    }
    EXPECT_EQ(pool.in_use(), 0U);
    const auto fresh = pool.make();
    EXPECT_FALSE(fresh->source.valid());
    EXPECT_EQ(fresh->ordinal + fresh->correlation + fresh->cause.value + fresh->channel.hash, 0U);
    EXPECT_FALSE(fresh->is_timer);
    EXPECT_EQ(fresh->payload.size(), 0U);
}

TEST(envelope_pool, a_copy_has_its_own_payload) {
    partita::envelope_pool pool;
    auto first = pool.make();
    first->payload.append("abc", 3);
    first->ordinal = 4;
    const auto twin = pool.copy(*first);
    first->payload.bytes()[0] = std::byte{'x'};
    EXPECT_EQ(twin->payload.bytes()[0], std::byte{'a'});
    EXPECT_EQ(twin->ordinal, 4U);
    EXPECT_TRUE(twin->is_copy);
    EXPECT_FALSE(first->is_copy);
    EXPECT_EQ(pool.in_use(), 2U);
}

namespace first {
struct homonym {
    std::uint64_t term = 0;
};
PARTITA_MESSAGE(homonym, term)
}  // namespace first
namespace second {
struct homonym {
    std::uint64_t epoch = 0;
};
PARTITA_MESSAGE(homonym, epoch)
}  // namespace second
namespace third {
struct homonym {
    std::string key;
};
PARTITA_MESSAGE(homonym, key)
}  // namespace third

TEST(message_type, that_is_known_only_by_a_shared_name_prints_each_way_that_decodes) {
    using partita::detail::registered_type;
    ASSERT_TRUE(registered_type<first::homonym>::done && registered_type<second::homonym>::done &&
                registered_type<third::homonym>::done);
    const partita::message_type& exact = partita::message_type_of<second::homonym>;
    const partita::message_type& by_name = *partita::find_message_type(exact.hash);
    payload number;
    encode(number, second::homonym{7});
    payload text;
    encode(text, third::homonym{"x"});
    EXPECT_EQ(print_payload(by_name, text.bytes()), R"(homonym{key: "x"})");
    EXPECT_EQ(print_payload(by_name, number.bytes()), "homonym{epoch: 7} or homonym{term: 7}");
    EXPECT_EQ(print_payload(by_name, {}), "homonym<0 bytes that do not decode>");
    EXPECT_EQ(print_payload(exact, number.bytes()), "homonym{epoch: 7}");
}

}  // namespace wire_test
