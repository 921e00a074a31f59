#pragma once

#include <vector>

#include <protocol/records.hpp>

#include "../base/abi.hpp"

// The guest kernel's side of its socket to the simulator.
namespace partita::guest {

/// Handles the simulator's records of one subject. It is called inside ask() or while all threads
/// wait, in any process of the node. It may send() and wake threads, but must neither ask() nor
/// touch the memory or the state of the current thread.
using record_receiver = void (*)(const protocol::record&);
/// Call during the boot.
void set_receiver(protocol::subject, record_receiver);

/// The records that have not been written yet. Call after_append() after adding one.
std::string& outgoing_records();
void after_append();

/// Sends a record without waiting. It may be buffered until the next ask().
template <protocol::record_body Body>
void send(const Body& body, std::string_view data = {}) {
    protocol::append_record(outgoing_records(), body, data);
    after_append();
}

/// Writes the buffered records, and receives records up to `reply` or `run`. Returns the result of
/// a reply.
long exchange_records();

/// Sends a request and returns the result of its reply. No thread runs in the meantime.
template <protocol::record_body Body>
long ask(const Body& body, std::string_view data = {}) {
    send(body, data);
    return exchange_records();
}

/// Like exchange_records(), but does not call end_start(), so that the program cannot notice it.
long exchange_records_unnoticed();

/// Sends a `still_computing` record at once. Changes no state, so a nested signal may call it.
void report_computing();
/// Writes the buffered records, and waits until the simulator ends this machine.
[[noreturn]] void halt();

/// Receives records up to the first `run`. Call once, during the boot.
void receive_configuration();

/// Ends the part of the start that does not depend on the world's seed. Call before using a file
/// that can change, or shared memory. ask() calls it too.
void end_start();

/// Forks the real process as a child of its own parent, with which it dies. Returns the child's id,
/// or 0 in the child.
long fork_real_process(bool shares_descriptors);
/// Starts the real SIGPROF that finds loops. It continues in every fork.
void start_ticks(long interval);
/// Call just before this real process exits.
void announce_carrier_end();

// ---- for snapshots and coverage ----

/// Writes an encoded record ahead of the buffered ones.
void write_at_once(std::string_view record);
/// Sends a record in that way, so that the buffered ones keep their place in the trace. Appends the
/// protocol::file_offsets that answer it, and returns the reply.
long ask_for_offsets(std::string_view question, std::vector<std::uint32_t>& offsets);
/// Waits for a socket, and returns its real descriptor, or -1 if no number was free.
long receive_socket();
/// The record is valid until the next one is received.
protocol::record receive_record();
/// The real descriptor of the socket to the simulator.
long& simulator_socket();

// ---- a watched machine; see protocol/watch_records.hpp ----

void start_watching();
/// Call for all that a job prints.
void copy_output(std::uint32_t stream, std::string_view bytes);
/// Call at each tick. Asks the simulator, if the machine is watched.
[[nodiscard]] bool is_halt_requested();
/// Forgets the buffered records, and that the start has not ended. The machine must then halt.
void discard_outgoing();

}  // namespace partita::guest
