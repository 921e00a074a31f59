#pragma once

#include <string>
#include <vector>

#include "../files/description.hpp"

// execve in two steps. The first can fail and changes nothing. The second replaces the program but
// keeps the guest kernel, so static executables need nothing else.
namespace partita::guest {

struct program_request {
    int directory = AT_FDCWD;
    std::string path;
    int flags = 0;  ///< of execveat
    std::vector<std::string> arguments;
    std::vector<std::string> environment;
};

/// Opens and checks the executable and its interpreters, for the calling process.
result<std::shared_ptr<program_image>> prepare_program(program_request);
/// For the first process of a job: load_program() prepares it, and exits with 127 if that fails.
std::shared_ptr<program_image> unprepared_program(program_request);

/// Replaces the memory of this real process with the current thread's `next_image`.
void load_program(thread&);

/// Sets the floating-point and vector registers with which programs start.
void set_first_vector_registers(std::span<const char>);

}  // namespace partita::guest
