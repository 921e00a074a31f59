#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "../protocol/records.hpp"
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

/// Owns the real processes of one node and the socket to their guest kernel.
class guest_process {
   public:
    /// Starts the guest kernel, which waits for records up to `run`.
    [[nodiscard]] static std::unique_ptr<guest_process> start();
    /// Returns a process that has received `setup`, has run until it first needs the simulator, and
    /// waits for another `run`. Where possible it is a fork of an earlier one with the same setup.
    [[nodiscard]] static std::unique_ptr<guest_process> from_snapshot(const std::string& setup);
    guest_process(const guest_process&) = delete;
    guest_process& operator=(const guest_process&) = delete;
    ~guest_process();

    // These may buffer until the next receive(). Requires: the guest kernel waits for records.
    template <protocol::record_body Body>
    void send(const Body& body) {
        protocol::append_record(outgoing_, body);
    }
    void send_encoded(std::string_view records);
    /// The record is valid until the next call. Reaps the real processes that have ended.
    [[nodiscard]] protocol::record receive();

   private:
    guest_process();
    [[nodiscard]] std::unique_ptr<guest_process> fork() const;
    /// Returns the guest's end.
    [[nodiscard]] int open_socket();
    void write_outgoing();
    [[nodiscard]] std::string_view take(std::size_t size);

    // A snapshot has none, because it outlives its trial.
    std::shared_ptr<const shared_processor> processor_ = shared_processor::of_this_thread();
    int parent_;
    int group_ = 0;
    int socket_ = -1;
    std::string outgoing_;
    std::string incoming_;
    std::size_t position_ = 0;  // in incoming_
};

}  // namespace partita::detail
