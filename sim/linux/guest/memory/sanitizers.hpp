#pragma once

#include <elf.h>

#include <array>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "../base/real_file.hpp"
#include "../base/user_memory.hpp"
#include "../tasks/process.hpp"

// Programs with the runtime of a sanitizer.
namespace partita::guest {

struct sanitizer {
    /// For the dynamic loader: its shared runtimes, or a symbol that only its runtime has.
    std::array<std::string_view, 2> names;
    std::string_view variable;  ///< from which it reads its options
    std::string_view default_option{};
    bool has_own_thread = false;
};

/// Returns the sanitizer that the executable contains or needs, or that the variables preload.
/// Returns null if there is none, or only UndefinedBehaviorSanitizer, which claims no addresses.
const sanitizer* find_sanitizer(const real_file& executable, std::span<const Elf64_Phdr> segments,
                                const std::vector<std::string>& environment);

/// Adds the options that it needs in a simulation.
void add_sanitizer_options(const sanitizer&, std::vector<std::string>& environment);

/// Whether the executable contains or needs the runtime of UndefinedBehaviorSanitizer.
bool checks_undefined_behaviour(const real_file& executable, std::span<const Elf64_Phdr> segments);

/// Makes that sanitizer end the program at a finding, unless the variables have another choice.
void halt_at_undefined_behaviour(std::vector<std::string>& environment);

/// Call at each `write`. Sends the bytes as protocol::sanitizer_output if they belong to a report.
void copy_sanitizer_report(int descriptor, user<char> bytes, std::size_t count);

/// `ptrace`, as far as a leak check needs it: a process that shares the program's memory stops its
/// threads, reads their registers and lets them continue.
long trace_for_leak_check(long request, int thread_id, long address, long data);

/// Whether it is the thread that ThreadSanitizer adds, which ends no wait of the program.
bool is_thread_of_sanitizer(const thread&);

}  // namespace partita::guest
