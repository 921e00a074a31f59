#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include <partita/runtime/ports.hpp>
#include <partita/sim/crash_states.hpp>

#include "../disk/simulated_volume.hpp"

namespace partita {

/// A request or a moment.
struct log_entry {
    time_point time{};
    std::size_t output_bytes = 0;  ///< printed before it
    std::uint64_t output_digest = 0;
    std::uint64_t memory_changes = 0;  ///< before it
    std::optional<volume_request::any> request{};
    std::string moment{};

    /// The request, if it has this type.
    template <typename Request>
    [[nodiscard]] const Request* as() const {
        return request ? std::get_if<Request>(&*request) : nullptr;
    }
    /// Whether it is a request with a site.
    [[nodiscard]] bool is_operation() const;
    [[nodiscard]] bool is_point() const { return !request || is_operation(); }
};

/// The content of a disk_recording. A point is an index in `entries`.
struct disk_log {
    simulated_volume start;
    const clock_port* clock = nullptr;  ///< of the recorded volume; null once finished
    std::vector<log_entry> entries{};
    std::deque<std::string> buffers{};  ///< to which the requests refer
    std::string output{};
    std::uint64_t output_digest = 0;
    std::uint64_t memory_changes = 0;
    bool has_shared_stores = false;
};

/// The unit in which a kill cuts a write; see faults/src/kinds/kill.cpp.
inline constexpr std::uint64_t kill_page_bytes = 4096;

/// The part of a write that lies in these pages of it, counted from 0 and without `last`.
[[nodiscard]] volume_request::write pages_of(volume_request::write, std::uint64_t first,
                                             std::uint64_t last);

/// The recorded volume just before one entry of its log, which must outlive this.
class log_cursor final : private clock_port {
   public:
    explicit log_cursor(const disk_log&);
    log_cursor(const log_cursor&) = delete;
    log_cursor& operator=(const log_cursor&) = delete;

    /// Going back starts again from the beginning.
    void move_to(std::size_t position);
    [[nodiscard]] const disk_log& log() const { return log_; }
    [[nodiscard]] const simulated_volume& volume() const { return volume_; }
    /// A copy that has this clock, and no watcher.
    [[nodiscard]] simulated_volume branch() const { return volume_.copy_for(nullptr, this); }
    /// The last operation that move_to() has passed.
    [[nodiscard]] const recorded_operation& last_operation() const { return last_operation_; }

   private:
    [[nodiscard]] time_point now() const override { return now_; }
    timer_id start_timer(duration, envelope_ptr) override;
    void cancel_timer(timer_id) override {}

    const disk_log& log_;
    recorded_operation last_operation_;
    disk_watcher watcher_;
    simulated_volume volume_;
    std::size_t position_ = 0;
    time_point now_{};
};

}  // namespace partita
