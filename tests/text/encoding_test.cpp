#include <gtest/gtest.h>
#include <iconv.h>
#include <rapidcheck/gtest.h>

#include <array>
#include <optional>
#include <string>

#include <partita/text/encoding.hpp>

namespace encoding_test {

using namespace std::string_literals;

/// The C library's conversion to UTF-8; nullopt if it refuses the input.
std::optional<std::string> converted(std::string bytes, const char* encoding) {
    constexpr std::size_t growth_max = 3;
    iconv_t converter = ::iconv_open("UTF-8", encoding);
    std::string text(bytes.size() * growth_max, '\0');
    char* input = bytes.data();
    char* output = text.data();
    std::size_t input_left = bytes.size();
    std::size_t output_left = text.size();
    ::iconv(converter, &input, &input_left, &output, &output_left);
    ::iconv_close(converter);
    text.resize(text.size() - output_left);
    return input_left == 0 ? std::optional(text) : std::nullopt;
}

std::optional<std::string> decoded(const std::string& bytes) {
    const auto result = partita::decode_text(bytes);
    return result ? std::optional(result->text) : std::nullopt;
}

TEST(encoding, each_byte_of_windows_1252_is_read_as_by_iconv) {
    for (int byte = 0x80; byte <= 0xff; ++byte) {
        const std::string bytes = "a "s + static_cast<char>(byte) + "\n";
        EXPECT_EQ(decoded(bytes), converted(bytes, "Windows-1252")) << byte;
    }
}

RC_GTEST_PROP(encoding, utf_16_and_utf_32_are_read_as_by_iconv, ()) {
    // The bytes of surrogates, and of the code points at the limits.
    const auto byte = rc::gen::elementOf("\0\0\0\x01\x10\x11\xd7\xd8\xdb\xdc\xdf\xe0\xff"s);
    constexpr std::size_t size_max = 9;
    const auto tail =
        *rc::gen::container<std::string>(*rc::gen::inRange<std::size_t>(0, size_max), byte);
    for (const auto& [encoding, head] :
         std::array{std::pair{"UTF-16LE", "a\0\n\0"s}, std::pair{"UTF-16BE", "\0a\0\n"s},
                    std::pair{"UTF-32LE", "\n\0\0\0"s}, std::pair{"UTF-32BE", "\0\0\0\n"s}}) {
        RC_ASSERT(decoded(head + tail) == converted(head + tail, encoding));
    }
}

TEST(encoding, a_pair_of_surrogates_is_one_character) {
    EXPECT_EQ(decoded("\xff\xfe\x3d\xd8\x00\xde"s), "\xf0\x9f\x98\x80");
}

}  // namespace encoding_test
