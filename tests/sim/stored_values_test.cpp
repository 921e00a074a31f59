// Structs in the storage of a node, as several builds would define them.

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <variant>
#include <vector>

#include <partita/runtime/message.hpp>
#include <partita/text/number.hpp>

#include <simulated_storage.hpp>
#include <small_world.hpp>

namespace stored_values_test {

/// Has an encoding of its own.
struct colour {
    std::string name = "red";
};
/// Has one too, which is derived from that of a number.
enum class shade : std::int32_t { light, dark };

}  // namespace stored_values_test

template <>
struct partita::wire<stored_values_test::colour> {
    using colour = stored_values_test::colour;
    static void write(payload& out, const colour& value) { encode(out, value.name); }
    static bool read(wire_reader& reader, colour& value) {
        return wire<std::string>::read(reader, value.name);
    }
    static void print(std::string& out, const colour& value) { out += value.name; }
};

template <>
struct partita::wire<stored_values_test::shade> : wire<std::uint8_t> {
    static void write(payload& out, stored_values_test::shade value) {
        encode(out, static_cast<std::uint8_t>(value));
    }
};

namespace stored_values_test {

using namespace partita;
using namespace partita::test;

namespace older {
struct mark {};
PARTITA_MESSAGE(mark)
struct post {
    std::string text;
    colour ink{};
};
PARTITA_MESSAGE(post, text, ink)
struct topic {
    std::map<int, std::optional<post>> posts;
    std::variant<mark, post> pinned;
    std::vector<topic> replies;
};
PARTITA_MESSAGE(topic, posts, pinned, replies)
}  // namespace older

namespace newer {
struct mark {
    bool is_set = true;
};
PARTITA_MESSAGE(mark, is_set)
struct post {
    std::string text;
    colour ink{};
    std::vector<std::uint16_t> likes{1, 2};
    mark seen{};
};
PARTITA_MESSAGE(post, text, ink, likes, seen)
struct topic {
    std::map<int, std::optional<post>> posts;
    std::variant<mark, post> pinned;
    std::vector<topic> replies;
    duration age{5};
};
PARTITA_MESSAGE(topic, posts, pinned, replies, age)
}  // namespace newer

struct renamed_post {
    std::string body;
};
PARTITA_MESSAGE(renamed_post, body)
struct painted_post {
    std::string text;
    colour ink{};
    colour paper{};
};
PARTITA_MESSAGE(painted_post, text, ink, paper)

class stored_values : public testing::Test {
   protected:
    template <typename T>
    std::string loaded() {
        return to_text(disk.load<T>("key").value());
    }
    template <typename T>
    void put_encoded(const T& value) {
        payload bytes;
        encode(bytes, value);
        disk.put("key", {reinterpret_cast<const char*>(bytes.bytes().data()), bytes.size()});
    }

    disk_watcher watcher;
    simulated_storage disk{node_id("n1"), watcher};
};

TEST_F(stored_values, are_loaded_as_they_were_stored) {
    EXPECT_EQ(disk.load<int>("key"), std::nullopt);
    disk.store("key", std::vector<double>{0.5, -2});
    EXPECT_EQ(disk.load<std::vector<double>>("key"), (std::vector<double>{0.5, -2}));
}

TEST_F(stored_values, gain_trailing_fields_at_any_depth) {
    disk.store("key",
               older::topic{{{1, older::post{"a"}}, {2, {}}}, {}, {{{}, older::post{"b"}, {}}}});
    EXPECT_EQ(loaded<newer::topic>(),
              "topic{posts: {1: {text: \"a\", ink: red, likes: [1, 2], seen: {is_set: true}}, 2: "
              "none}, pinned: mark{is_set: true}, replies: [{posts: {}, pinned: post{text: \"b\", "
              "ink: red, likes: [1, 2], seen: {is_set: true}}, replies: [], age: 5ns}], age: 5ns}");
}

TEST_F(stored_values, lose_the_fields_that_an_older_reader_lacks) {
    disk.store("key", newer::topic{{{1, newer::post{"a"}}}, {}, {{{}, newer::post{"b"}, {}}}});
    EXPECT_EQ(loaded<older::topic>(),
              "topic{posts: {1: {text: \"a\", ink: red}}, pinned: mark{}, replies: [{posts: {}, "
              "pinned: post{text: \"b\", ink: red}, replies: []}]}");
}

TEST_F(stored_values, skip_an_unknown_encoding_only_at_the_very_end) {
    disk.store("key", painted_post{"a"});
    EXPECT_EQ(loaded<older::post>(), "post{text: \"a\", ink: red}");
    disk.store("key", std::vector{painted_post{"a"}});
    EXPECT_THROW((void)disk.load<std::vector<older::post>>("key"), std::runtime_error);
}

TEST_F(stored_values, may_be_the_bare_encoding_of_an_older_struct) {
    put_encoded(older::post{"a", {"blue"}});
    EXPECT_EQ(loaded<older::post>(), "post{text: \"a\", ink: blue}");
    EXPECT_EQ(loaded<newer::post>(),
              "post{text: \"a\", ink: blue, likes: [1, 2], seen: {is_set: true}}");
    put_encoded(std::pair(std::string("a"), 'x'));
    EXPECT_THROW(loaded<newer::post>(), std::runtime_error);
}

TEST_F(stored_values, of_another_layout_are_an_error) {
    disk.store("key", older::post{"a"});
    EXPECT_THROW(loaded<renamed_post>(), std::runtime_error);
    disk.store("key", 1);
    EXPECT_THROW((void)disk.load<unsigned>("key"), std::runtime_error);
}

TEST_F(stored_values, with_any_damaged_or_missing_byte_are_an_error) {
    disk.store("key", newer::post{"some text"});
    const std::string intact = disk.value_of("key").value();
    for (std::size_t index = 0; index < intact.size(); ++index) {
        std::string damaged = intact;
        damaged[index] = static_cast<char>(damaged[index] ^ 1);
        for (const std::string& each : {damaged, intact.substr(0, index)}) {
            disk.put("key", each);
            EXPECT_THROW(loaded<newer::post>(), std::runtime_error) << index;
        }
    }
}

TEST_F(stored_values, keep_their_format) {
    disk.store("key", older::topic{});
    const std::string bytes = disk.value_of("key").value();
    EXPECT_EQ(bytes.size(), 85U);
    EXPECT_EQ(to_hex(digest_of(std::as_bytes(std::span(bytes)))), "ab253697c2e6e63a");
}

TEST_F(stored_values, are_as_at_the_last_sync_after_a_crash) {
    for (const char* key : {"changed", "erased"}) disk.store(key, 1);
    disk.sync();
    for (const int value : {2, 3}) disk.store("changed", value);
    disk.erase("erased");
    disk.store("added", 4);
    const auto survivor = disk.after_crash();
    EXPECT_EQ(survivor->keys(), (std::vector<std::string>{"changed", "erased"}));
    EXPECT_EQ(survivor->load<int>("changed"), 1);
}

TEST(stored_values_of_a_batch, are_loaded_like_any_other) {
    small_world it(1, [](node& here) {
        here.spawn_fiber("", [](fiber_context& self) {
            (void)self.sync_write({storage_change::store("key", number{7}), {"other", "text"}});
            self.note(self.storage().load<number>("key").value());
        });
    });
    it.finish();
    EXPECT_EQ(it.numbers("n1"), std::vector<std::int64_t>{7});
}

TEST(layouts, that_are_damaged_do_not_crash_their_reader) {
    const detail::message_layout& own = detail::own_layout<newer::topic>();
    payload bytes;
    encode(bytes, newer::topic{{{1, newer::post{"a"}}}, {}, {{}}});
    std::size_t refusals = 0;
    for (std::size_t bit = 0; bit < own.encoding.size() * 8; ++bit) {
        std::string damaged = own.encoding;
        damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ 1 << bit % 8);
        const auto layout = detail::parse_layout(damaged);
        newer::topic value;
        refusals += !layout || detail::decode_across(*layout, bytes,
                                                     {own, &detail::read_into<newer::topic>,
                                                      &value}) != detail::decoding::done;
    }
    EXPECT_GT(refusals, own.encoding.size() * 7);
}

TEST(vectors_of_numbers, do_not_bypass_the_encoding_of_an_enumeration) {
    payload shades;
    payload numbers;
    encode(shades, std::vector{shade::light, shade::dark});
    encode(numbers, std::vector<std::uint8_t>{0, 1});
    EXPECT_TRUE(std::ranges::equal(shades.bytes(), numbers.bytes()));
}

TEST(vectors_of_numbers, have_the_encoding_of_their_elements) {
    payload bulk;
    encode(bulk, std::vector<std::int16_t>{1, -2});
    payload single;
    encode(single, std::tuple<std::uint32_t, std::int16_t, std::int16_t>{2, 1, -2});
    EXPECT_TRUE(std::ranges::equal(bulk.bytes(), single.bytes()));
    std::vector<std::int32_t> wider;
    EXPECT_FALSE(decode(bulk, wider));
}

}  // namespace stored_values_test
