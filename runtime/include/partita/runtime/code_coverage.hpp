#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

/// Which machine code the programs of a trial enter. This is no part of a schedule, and changes
/// neither the trace nor the counted work. Addresses are those of the file.
namespace partita::detail {

struct coverage_options {
    /// The beginnings of file names. Empty: executables, and libraries outside the system.
    std::vector<std::string> files;
    bool has_lines = false;
};

/// If set, each trial with a tally records its code. Set it once, before workers are forked.
inline std::optional<coverage_options> recorded_coverage;

/// The entered points of each file that was loaded, by its real path. A file that was written in
/// the trial has only its name, without a directory.
using entered_points = std::map<std::string, std::vector<std::uint64_t>>;
/// Null unless the running trial records its code.
inline thread_local entered_points* points_of_trial = nullptr;

struct address_range {
    std::uint64_t start = 0;
    std::uint64_t end = 0;
};

/// A function of the source, with all its copies: inlined, specialised, and cold parts.
struct source_function {
    std::string name;
    std::string source{};  ///< empty if unknown
    std::uint32_t line = 0;
    std::vector<address_range> ranges{};
    std::vector<std::uint64_t> callers{};  ///< the starts of functions that call or contain it
    bool has_unknown_copies = false;       ///< it may run without entering a point of `ranges`
    bool is_dependency = false;            ///< of another project than the program
};

struct line_range {
    std::uint32_t line = 0;
    address_range range;
};

/// Why a file has no points.
enum class code_omission : std::uint8_t { interpreter, system_library, unselected, unreadable };

/// The points of an executable or a library, and what they stand for.
struct code_map {
    std::optional<code_omission> omission;
    /// Ascending: the blocks, and the starts of the ranges of functions and lines.
    std::vector<std::uint64_t> points{};
    std::vector<std::uint64_t> blocks{};  ///< ascending
    std::vector<source_function> functions{};
    std::map<std::string, std::vector<line_range>> lines{};  ///< by source file
};

using code_mapper = code_map (*)(const std::string& real_file, const coverage_options&);

}  // namespace partita::detail
