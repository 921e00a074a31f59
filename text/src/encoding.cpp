#include <partita/text/encoding.hpp>

#include <iconv.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>

#include <partita/text/utf8.hpp>

namespace partita {
namespace {

/// True if there are bytes above 127, and most of them are not UTF-8.
bool is_windows_1252(std::string_view bytes) {
    std::size_t valid = 0;
    std::size_t invalid = 0;
    while (!bytes.empty()) {
        if (bytes.front() == '\0') return false;
        const std::size_t size = first_letter(bytes).size;
        valid += size > 1 ? 1 : 0;
        invalid += size == 0 ? 1 : 0;
        bytes.remove_prefix(std::max<std::size_t>(size, 1));
    }
    return invalid > valid;
}

const char* detect_encoding(std::string_view bytes) {
    std::string shape(bytes.substr(0, 4));  // `0` for a zero byte, `a` for ASCII
    for (char& each : shape) {
        if (static_cast<unsigned char>(each) < 0x80) each = each == '\0' ? '0' : 'a';
    }
    const bool little_endian_mark = shape.starts_with("\xff\xfe");
    if (shape == "a000" || (little_endian_mark && shape.ends_with("00"))) return "UTF-32LE";
    if (shape == "000a" || shape == "00\xfe\xff") return "UTF-32BE";
    if (shape == "a0a0" || little_endian_mark) return "UTF-16LE";
    if (shape == "0a0a" || shape.starts_with("\xfe\xff")) return "UTF-16BE";
    return !bytes.starts_with(byte_order_mark) && is_windows_1252(bytes) ? "Windows-1252" : "UTF-8";
}

result<std::string> to_utf8(std::string bytes, const std::string& encoding) {
    iconv_t converter = ::iconv_open("UTF-8", encoding.c_str());
    if (reinterpret_cast<std::intptr_t>(converter) == -1)
        return fail(error_code::unsupported, "this system cannot convert " + encoding);
    std::string text;
    char* input = bytes.data();
    std::size_t input_left = bytes.size();
    for (bool is_full = true; is_full;) {
        std::array<char, 4096> block{};
        char* output = block.data();
        std::size_t output_left = block.size();
        is_full = ::iconv(converter, &input, &input_left, &output, &output_left) == SIZE_MAX &&
                  errno == E2BIG;
        text.append(block.data(), output);
    }
    ::iconv_close(converter);
    if (input_left == 0) return text;
    return fail(error_code::bad_input, "line " +
                                           std::to_string(std::ranges::count(text, '\n') + 1) +
                                           " is neither UTF-8 nor " + encoding);
}

}  // namespace

result<decoded_text> decode_text(std::string bytes) {
    const std::string_view encoding = detect_encoding(bytes);
    if (encoding != "UTF-8") {
        auto text = to_utf8(std::move(bytes), std::string(encoding));
        if (!text) return tl::unexpected(text.error());
        bytes = std::move(*text);
    }
    bytes.erase(0, bytes.size() - without_mark(bytes).size());
    if (bytes.find('\n') == std::string::npos) std::ranges::replace(bytes, '\r', '\n');
    return decoded_text{std::move(bytes), encoding};
}

std::string lower_case(std::string_view text) {
    std::string lower(text);
    for (char& each : lower) {
        if (each >= 'A' && each <= 'Z') each = static_cast<char>(each - 'A' + 'a');
    }
    return lower;
}

}  // namespace partita
