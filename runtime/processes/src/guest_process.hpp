#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <partita/processes/process_actor.hpp>

#include "../guest/protocol.hpp"

namespace partita::detail {

/// Defined in a generated source. The name is empty for an unknown number.
[[nodiscard]] std::string_view guest_image();
[[nodiscard]] std::string_view system_call_name(long number);

/// Ends the trial as inconclusive. `reason` is `KIND: DETAILS`.
[[noreturn]] void cannot_simulate(std::string reason);

/// The absolute working directory of a program.
[[nodiscard]] std::string directory_of(const program&);

/// Owns the real processes of one node and the socket to their guest kernel.
class guest_process {
   public:
    /// Starts the guest kernel, which waits for records up to `run` before it loads the program.
    explicit guest_process(const program&);
    /// Returns a process that has received `setup` and has run until it first needs the simulator.
    /// Where possible it is a fork of an earlier process with the same program and setup.
    [[nodiscard]] static std::unique_ptr<guest_process> from_snapshot(const program&,
                                                                      const std::string& setup);
    guest_process(const guest_process&) = delete;
    guest_process& operator=(const guest_process&) = delete;
    ~guest_process();

    /// Buffered until the next receive().
    void send(const guest::record& header, std::string_view data = {}) {
        guest::append_record(outgoing_, header, data);
    }
    void send_encoded(std::string_view records) { outgoing_ += records; }
    [[nodiscard]] guest::record receive(std::string& data);

    /// Collects the node's child processes that have exited.
    void reap() const;

   private:
    guest_process();
    [[nodiscard]] std::unique_ptr<guest_process> fork() const;
    /// Returns the guest's end.
    [[nodiscard]] int open_socket();
    [[nodiscard]] std::string_view take(std::size_t size);

    int parent_;
    int group_ = 0;
    int socket_ = -1;
    std::string outgoing_;
    std::string incoming_;
    std::size_t position_ = 0;  // in incoming_
};

}  // namespace partita::detail
