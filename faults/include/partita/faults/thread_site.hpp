#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <partita/schedules/site.hpp>

namespace partita {

/// The parts of `db thread 3 at munmap #2`, or of `db at sell+0x1c #1` for the visits of all
/// threads.
struct thread_site {
    std::string node;
    std::uint32_t thread = 0;  ///< 0: any
    std::string place;
    std::uint64_t ordinal = 1;
};

/// Returns nothing for a label of another form.
[[nodiscard]] std::optional<thread_site> thread_site_of(const site_parts&);
[[nodiscard]] std::optional<thread_site> parse_thread_site(std::string_view label);
[[nodiscard]] std::string to_text(const thread_site&);

/// The function of a place such as `sell+0x1c`, or the whole place if it has no offset.
[[nodiscard]] std::string_view function_of_place(std::string_view place);

}  // namespace partita
