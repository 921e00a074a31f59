#pragma once

namespace partita::guest {

/// Returns the address of the shared object through which programs read clocks without a trap.
long build_vdso();
/// It has one page.
long vdso_address();

}  // namespace partita::guest
