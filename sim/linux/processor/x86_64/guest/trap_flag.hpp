#pragma once

namespace partita::guest {

/// In the register of flags. It makes the processor trap after each instruction.
inline constexpr long trap_flag = 0x100;

}  // namespace partita::guest
