#pragma once

#include <cstdint>
#include <string>
#include <vector>

struct Elf;

// What the simulator needs of a processor. Its folder `simulator` also has the functions of
// src/code/instructions.hpp and src/machine/cycle_counter.hpp.
namespace partita::detail {

/// The features of this computer by which programs select their code. The first may be a vendor.
[[nodiscard]] std::vector<std::string> real_features();

/// The offsets in the real file of the processor::uncontrolled_byte of each such instruction, in
/// ascending order.
[[nodiscard]] std::vector<std::uint32_t> find_uncontrolled(Elf*, const std::string& real_file);

}  // namespace partita::detail
