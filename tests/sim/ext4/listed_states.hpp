#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "file_calls.hpp"

namespace partita::test {

struct file_picture {
    std::uint32_t mode = 0;
    std::string content{};  ///< or the target of a link
    std::string mark{};     ///< the value of its extended attribute
};
/// `a=5000,0o,4999o d/ l->a`: each path with its size and its bytes other than zero. A mode that a
/// call has changed follows after `:`, and an extended attribute after `+`.
[[nodiscard]] std::string to_text(const std::map<std::string, file_picture>& by_path);

/// The files after a power loss, and how many calls had ended before it.
struct crash_picture {
    std::size_t ended_calls = 0;
    std::string files;
    auto operator<=>(const crash_picture&) const = default;
};

struct listing_check {
    std::vector<int> errors;        ///< of each call
    std::set<crash_picture> lacks;  ///< the wanted states that a crash test does not list
    bool is_complete = true;        ///< no bound has cut the listing
};
/// Runs the program in a crash test, and looks for the states among those that it lists.
[[nodiscard]] listing_check look_for_states(const file_program&, std::set<crash_picture> wanted);

}  // namespace partita::test
