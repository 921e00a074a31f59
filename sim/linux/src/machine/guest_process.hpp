#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "../../protocol/machine_records.hpp"
#include "descriptor_passing.hpp"
#include "shared_processor.hpp"

namespace partita::detail {

/// The guest kernel's executable. Defined in a generated source.
[[nodiscard]] std::string_view guest_image();
/// The name of the call's row in the table, or `system call N`.
[[nodiscard]] std::string system_call_name(long number);

/// Removes the next text of a record's data and the null byte after it.
[[nodiscard]] std::string take_text(std::string_view& data);

/// Ends the trial as inconclusive, or for the kind `hang` as violated. `reason` is `KIND: DETAILS`.
[[noreturn]] void cannot_simulate(std::string reason);

/// The same, because the real processes of a node have ended. For a guest_process, a
/// bound_reached always has a cause outside the trial; see report_shortage().
[[noreturn]] void lose_process();

class machine_keeper;

/// Owns the real processes of one node and the socket to their guest kernel.
class guest_process {
   public:
    /// Starts the guest kernel, which waits for records up to `run`. Only a child of a keeper can
    /// become a snapshot.
    [[nodiscard]] static std::unique_ptr<guest_process> start(
        std::shared_ptr<machine_keeper> = nullptr);
    guest_process(const guest_process&) = delete;
    guest_process& operator=(const guest_process&) = delete;
    ~guest_process();

    /// Requires: the guest kernel waits for records, or they fit into the socket's buffer.
    void write(std::string_view records);
    /// Returns one encoded record, valid until the next call. Reaps the real processes that have
    /// ended.
    [[nodiscard]] std::string_view receive();

   private:
    friend class guest_snapshot;

    explicit guest_process(std::shared_ptr<machine_keeper>);
    /// Returns the guest's end.
    [[nodiscard]] owned_descriptor open_socket();
    /// Returns the next bytes and leaves them unread.
    [[nodiscard]] std::string_view peek(std::size_t size);
    [[nodiscard]] bool was_killed() const;

    std::shared_ptr<const shared_processor> processor_ = shared_processor::of_this_thread();
    std::shared_ptr<machine_keeper> keeper_;  // null: this process is the parent
    int owner_;                               // not a later fork of this process
    int group_ = 0;
    int watched_group_ = 0;  // from which the next record comes
    owned_descriptor socket_;
    std::string incoming_;
    std::size_t position_ = 0;  // in incoming_
};

}  // namespace partita::detail
