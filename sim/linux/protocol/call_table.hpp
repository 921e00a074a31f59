#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

#include "../processor/facts.hpp"

/// The table of everything that a program can ask of the guest kernel, with its level of support.
/// The guest kernel dispatches by it; `doctor` and the manual print it. Anything without a row is
/// refused, and is a gap if Linux 5.10 knows it.
namespace partita::protocol {

enum class row_family : std::uint8_t {
    call,           ///< key: the number of the system call
    ioctl,          ///< key: the request
    fcntl,          ///< key: the command
    prctl,          ///< key: the option
    socket_option,  ///< key: option_key()
    socket_family,  ///< key: AF_INET and so on
    file,           ///< a path in /proc, /sys or /dev; the key is not used
};

enum class support : std::uint8_t {
    complete,  ///< as on Linux
    partial,   ///< the note names the missing part; a program that uses it meets a gap
    ignored,   ///< succeeds without an effect; the note says why that is harmless
    refused,   ///< fails with `error`; a gap unless `is_optional`
};

struct table_row {
    row_family family = row_family::call;
    std::int64_t key = 0;
    std::string_view name;
    support level = support::complete;
    std::string_view note{};
    int error = 0;
    /// A real Linux may fail in the same way, for example without a configuration option.
    bool is_optional = false;

    /// On this processor.
    [[nodiscard]] constexpr bool exists() const {
        return family != row_family::call || processor::has_call(key);
    }

    // These make a row from one of the macros below: PARTITA_CALL(mount).refused(EPERM, "...").
    [[nodiscard]] constexpr table_row partial(std::string_view missing_part) const {
        return {family, key, name, support::partial, missing_part};
    }
    [[nodiscard]] constexpr table_row ignored(std::string_view reason) const {
        return {family, key, name, support::ignored, reason};
    }
    [[nodiscard]] constexpr table_row refused(int code, std::string_view missing_part) const {
        return {family, key, name, support::refused, missing_part, code};
    }
    [[nodiscard]] constexpr table_row absent(int code, std::string_view reason) const {
        return {family, key, name, support::refused, reason, code, true};
    }
};

constexpr std::int64_t option_key(int level, int option) {
    return std::int64_t{level} << 32 | static_cast<std::uint32_t>(option);
}

// Each of these is a complete row.
#define PARTITA_ROW(family, key, name) \
    table_row { row_family::family, static_cast<std::int64_t>(key), name }
#define PARTITA_CALL(name) PARTITA_ROW(call, SYS_##name, #name)
#define PARTITA_IOCTL(name) PARTITA_ROW(ioctl, name, "ioctl " #name)
#define PARTITA_FCNTL(name) PARTITA_ROW(fcntl, name, "fcntl " #name)
#define PARTITA_PRCTL(name) PARTITA_ROW(prctl, name, "prctl " #name)
#define PARTITA_OPTION(level, name) \
    PARTITA_ROW(socket_option, option_key(level, name), "socket option " #name)
#define PARTITA_FAMILY(name) PARTITA_ROW(socket_family, name, "socket " #name)
#define PARTITA_FILE(path) PARTITA_ROW(file, 0, path)

struct table_section {
    std::string_view title;
    std::span<const table_row> rows;
};

// Each is defined in rows_NAME.cpp.
extern const table_section process_section;
extern const table_section memory_section;
extern const table_section descriptor_section;
extern const table_section file_section;
extern const table_section socket_section;
extern const table_section machine_section;

inline constexpr std::array call_table{&process_section, &memory_section, &descriptor_section,
                                       &file_section,    &socket_section, &machine_section};

}  // namespace partita::protocol
