#include <engine/wording/layout.hpp>

#include <algorithm>
#include <cstdio>
#include <locale>

#include <partita/text/legible.hpp>
#include <partita/text/secrets.hpp>

namespace partita::engine {

std::string padded(std::string_view text, std::size_t columns) {
    std::string result(text);
    result.resize(std::max(text.size() + 1, columns), ' ');
    return result;
}

std::string with_decimals(double value, int decimals) {
    char text[64];
    (void)std::snprintf(text, sizeof text, "%.*f", decimals, value);
    return text;
}

std::string wrapped(std::string_view text, std::size_t indent) {
    constexpr std::size_t columns = 80;
    // Escapes take columns too, and a line break would hide a secret from its mask.
    const std::string printed = legible_lines(masked(text));
    text = printed;
    std::string lines;
    std::size_t column = 0;
    while (!text.empty()) {
        const std::size_t gap = std::min(text.find_first_not_of(' '), text.size());
        std::string_view word =
            text.substr(0, std::max<std::size_t>(text.find_first_of(" \n", gap), 1));
        text.remove_prefix(word.size());
        if (gap != 0 && column > indent && column + word.size() > columns) {
            lines.append("\n").append(indent, ' ');
            column = indent;
            word.remove_prefix(gap);
        }
        lines += word;
        column = word == "\n" ? 0 : column + word.size();
    }
    return lines + "\n";
}

std::string hanging(const std::string& label, const std::string& text, std::size_t indent) {
    return wrapped(padded(label, indent) + text, indent);
}

std::string fields(const std::string& label, const std::vector<std::string>& lines) {
    constexpr std::size_t indent = 11;
    std::string text;
    for (const std::string& each : lines) {
        if (!each.empty()) text += hanging(text.empty() ? label : "", each, indent);
    }
    return text;
}

std::string as_identifier(std::string text, char allowed) {
    for (char& each : text) {
        if (each != allowed && !std::isalnum(each, std::locale::classic())) each = '_';
    }
    return text;
}

std::string one_line(std::string text) {
    for (char& character : text)
        character = character == '\n' || character == '\r' ? ' ' : character;
    return text.substr(0, text.find_last_not_of(" .") + 1);
}

}  // namespace partita::engine
