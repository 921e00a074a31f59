#pragma once

#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "../../protocol/machine_records.hpp"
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

/// A table of real descriptors that snapshots share with each other and with one running fork.
struct shared_descriptors {
    std::multiset<std::int32_t> needed;  ///< by the snapshots
    bool is_in_use = false;              ///< by a fork
};

/// Owns the real processes of one node and the socket to their guest kernel.
class guest_process {
   public:
    /// Starts the guest kernel, which waits for records up to `run`.
    [[nodiscard]] static std::unique_ptr<guest_process> start();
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

    guest_process();
    /// Returns the guest's end.
    [[nodiscard]] int open_socket();
    /// Returns the next bytes and leaves them unread.
    [[nodiscard]] std::string_view peek(std::size_t size);
    [[nodiscard]] bool was_killed() const;

    // A snapshot has none, because it outlives its trial.
    std::shared_ptr<const shared_processor> processor_ = shared_processor::of_this_thread();
    std::shared_ptr<shared_descriptors> descriptors_;  // null: it has a table of its own
    int parent_;
    int group_ = 0;
    int socket_ = -1;
    std::string incoming_;
    std::size_t position_ = 0;  // in incoming_
};

/// A node that has stopped, and can be forked any number of times.
class guest_snapshot {
   public:
    /// Takes the process, or sets the obstacle, returns null and leaves it as it was. Requires: its
    /// last record was `idle` or `start_ended`.
    [[nodiscard]] static std::unique_ptr<guest_snapshot> take(std::unique_ptr<guest_process>&,
                                                              protocol::fork_obstacle&);
    guest_snapshot(const guest_snapshot&) = delete;
    guest_snapshot& operator=(const guest_snapshot&) = delete;
    ~guest_snapshot();

    [[nodiscard]] bool can_fork() const { return !shares_descriptors_ || !table_->is_in_use; }
    /// The fork waits for the answer to that last record. Requires: can_fork().
    [[nodiscard]] std::unique_ptr<guest_process> fork();
    [[nodiscard]] const std::vector<protocol::frozen_file>& files() const { return files_; }

    // Estimates, known after the first fork.
    /// Its real memory, without that of its files.
    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    /// The real time until a fork can run.
    [[nodiscard]] std::chrono::nanoseconds fork_time() const { return fork_time_; }

   private:
    guest_snapshot() = default;

    std::unique_ptr<guest_process> frozen_;
    std::shared_ptr<shared_descriptors> table_;
    std::vector<protocol::frozen_file> files_;
    bool shares_descriptors_ = false;
    std::vector<int> processes_;
    std::size_t bytes_ = 0;
    std::chrono::nanoseconds fork_time_ = std::chrono::nanoseconds::max();
};

}  // namespace partita::detail
