#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <partita/processes/call_log.hpp>

#include "requests/connection_reader.hpp"

namespace partita::detail {

/// Enters the calls of one connection into the log of the trial, at the machine that serves it.
class call_recorder {
   public:
    struct ends {
        node_id caller;
        node_id callee;
        std::uint16_t port = 0;
    };
    call_recorder(std::shared_ptr<call_log>, const ends&);
    call_recorder(const call_recorder&) = delete;
    call_recorder& operator=(const call_recorder&) = delete;
    /// A machine that has lost power handles nothing any longer.
    ~call_recorder();

    /// Call before on_caller_bytes() for the bytes that the fault affects.
    void on_fault(std::uint32_t stream, proxy_fault fault) { faults_[stream] = fault; }
    void on_caller_bytes(std::string_view, time_point now);
    /// As the program has written them.
    void on_program_bytes(std::string_view, time_point now);
    /// The caller has closed its direction.
    void on_caller_end(time_point now);
    /// The program has closed its direction. `is_hidden`: the caller does not learn that.
    void on_program_end(time_point now, bool is_hidden);
    /// A reset is about to take the place of these bytes of the caller.
    void on_lost_bytes(std::string_view bytes) { lost_bytes_ = bytes; }
    /// The connection has ended for both.
    void on_reset(time_point now);

   private:
    struct open_call {
        std::uint32_t stream = 0;
        std::size_t index = 0;  ///< in the log
    };

    void begin_call(const request_part&, time_point now);
    void end_call(logged_call&, time_point now, bool has_failed);
    void forget_finished();

    std::shared_ptr<call_log> log_;
    ends ends_;
    requests::connection_reader reader_;
    requests::name_counts counts_;
    std::string lost_bytes_;
    std::vector<open_call> open_;                   // not yet both handled and ended
    std::size_t newest_ = 0;                        // the index of the last call
    std::vector<std::size_t> last_answered_;        // by the last bytes of the program
    std::map<std::uint32_t, proxy_fault> faults_;   // by stream
    std::map<std::uint32_t, std::size_t> streams_;  // of HTTP/2: the index of the call of each
};

}  // namespace partita::detail
