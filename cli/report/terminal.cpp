#include <cli/report/terminal.hpp>

#include <sys/ioctl.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cstdlib>
#include <iostream>

#include <cli/report/failure.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/secrets.hpp>

namespace partita::cli {
namespace {

constexpr std::size_t columns_usual = 160;
constexpr std::size_t columns_least = 40;
/// What to_table() writes around a fault: red, and back to normal.
constexpr std::array<std::string_view, 2> table_colours{"\x1b[31m", "\x1b[0m"};

}  // namespace

void print(const std::string& text) { std::cout << legible_lines(masked(text)); }

void print_with_table(const std::string& text) {
    if (!output_on_terminal()) return print(text);
    const std::string safe = masked(text);
    std::string_view rest = safe;
    for (std::size_t escape = rest.find('\x1b'); escape != rest.npos; escape = rest.find('\x1b')) {
        std::size_t colour_size = 0;
        for (const std::string_view colour : table_colours) {
            if (rest.substr(escape).starts_with(colour)) colour_size = colour.size();
        }
        const std::size_t plain_size = colour_size == 0 ? escape + 1 : escape;
        std::cout << legible_lines(rest.substr(0, plain_size)) << rest.substr(escape, colour_size);
        rest.remove_prefix(plain_size + colour_size);
    }
    std::cout << legible_lines(rest);
}

void finish_output() {
    std::cout.flush();
    if (!std::cout) throw failure("standard output: cannot be written");
}

void complain(const std::string& line) {
    const std::string whole = legible_lines(masked(line)) + "\n";
    // A write error on standard error cannot be reported.
    [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, whole.data(), whole.size());
}

time_point steady_now() {
    return time_point(
        std::chrono::duration_cast<duration>(std::chrono::steady_clock::now().time_since_epoch()));
}

static bool colour_wanted(bool no_colour) {
    // https://no-color.org: any value but an empty one.
    const char* const value = std::getenv("NO_COLOR");
    return !no_colour && (value == nullptr || *value == '\0') && output_on_terminal();
}

std::size_t columns_of(int descriptor, std::size_t usual) {
    winsize size{};
    if (::ioctl(descriptor, TIOCGWINSZ, &size) != 0 || size.ws_col == 0) return usual;
    return std::max<std::size_t>(size.ws_col, columns_least);
}

table_options table_for_output(bool no_colour) {
    table_options options;
    options.columns_max = columns_of(STDOUT_FILENO, columns_usual);
    options.colour = colour_wanted(no_colour);
    return options;
}

bool output_on_terminal() { return ::isatty(STDOUT_FILENO) == 1; }
bool errors_on_terminal() { return ::isatty(STDERR_FILENO) == 1; }

}  // namespace partita::cli
