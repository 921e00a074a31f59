#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <partita/processes/inspection.hpp>

/// Finds the thread-local variables of a process on x86-64.
namespace partita::cli {

/// glibc describes its private structures to debuggers. These symbols give the positions of two
/// members of a library's `link_map`.
inline constexpr std::string_view module_number_symbol = "_thread_db_link_map_l_tls_modid";
inline constexpr std::string_view block_distance_symbol = "_thread_db_link_map_l_tls_offset";

/// The addresses of these symbols; 0 where the process has none.
struct loader_symbols {
    std::uint64_t module_number = 0;
    std::uint64_t block_distance = 0;
};

/// Returns the address of the thread's variables of one file. `link_map` is the loader's entry for
/// that file, or 0 in a static executable. Returns nothing if the thread has no such variables yet,
/// or for a library of a process without glibc.
[[nodiscard]] std::optional<std::uint64_t> thread_local_block(const inspected_process&,
                                                              const inspected_thread&,
                                                              std::uint64_t link_map,
                                                              const loader_symbols&);

}  // namespace partita::cli
