#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "call_filter.hpp"
#include "call_recorder.hpp"

namespace partita::detail {

/// What a machine knows of the calls on one connection that it has accepted. It selects the filter
/// for the protocol, and tells the recorder what that does.
class served_connection {
   public:
    [[nodiscard]] bool can_fail(proxy_fault, std::string_view next_bytes) const;
    /// Applies to the next request.
    void fail_next(call_failure failure) { once_ = failure; }

    // As in call_filter. Once one of these has returned something, both always do.
    [[nodiscard]] std::optional<relayed_bytes> from_caller(std::string_view bytes,
                                                           std::optional<call_failure> lasting,
                                                           time_point now);
    [[nodiscard]] std::optional<relayed_bytes> from_program(std::string_view bytes, time_point now);

    [[nodiscard]] bool hides_end() const { return filter_ && filter_->hides_end(); }
    [[nodiscard]] bool has_hang() const { return filter_ && filter_->has_hang(); }

    std::optional<call_recorder> recorder;

    // The network keeps these.
    std::uint64_t unacknowledged_bytes = 0;  ///< that the program has written
    /// The program's bytes no longer are those of the connection, so it has no flow control.
    bool is_relayed = false;
    bool is_cut_from_program = false;  ///< that gets no further records
    bool has_program_closed = false;
    bool has_caller_finished = false;

   private:
    std::unique_ptr<call_filter> filter_;  // null until the caller has sent something
    std::string greeting_;                 // what the program has sent until then
    std::optional<call_failure> once_;
};

}  // namespace partita::detail
