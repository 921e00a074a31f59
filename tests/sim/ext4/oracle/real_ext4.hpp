#pragma once

#include <random>
#include <set>
#include <string>
#include <vector>

#include "../listed_states.hpp"
#include "recording_device.hpp"

namespace partita::test {

struct real_run {
    std::vector<int> errors;  ///< of each call
    std::set<crash_picture> states;
};

/// Runs programs on ext4, and finds states that a power loss could have left. Needs root.
class real_ext4 {
   public:
    /// `image` is an empty file system. It makes its files and mounts in `directory`.
    real_ext4(std::string image, const std::string& directory);

    /// Each run can find other states: Linux has its own timing, and the lost writes are drawn.
    [[nodiscard]] real_run run(const file_program&);

   private:
    /// A part of a write that reaches the medium as a whole.
    using write_part = device_request;

    void add_states(const std::vector<device_request>&, std::size_t calls, real_run&);
    [[nodiscard]] std::vector<write_part> parts_of(const device_request&) const;
    /// Lets Linux recover `durable_` with these writes.
    [[nodiscard]] std::string files_after(const std::vector<write_part>&);

    std::string empty_image_;
    std::string mount_point_;
    recording_file file_;
    loop_device device_;
    int copy_;  ///< a file in memory
    loop_device copy_device_;
    std::string durable_;  ///< the image at the last flush
    std::mt19937 random_{std::random_device{}()};
};

}  // namespace partita::test
