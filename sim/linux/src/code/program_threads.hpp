#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/thread_site_port.hpp>
#include <partita/runtime/trial_resources.hpp>

#include "../../protocol/records.hpp"
#include "call_stack.hpp"
#include "instructions.hpp"
#include "machine_coverage.hpp"
#include "program_goroutines.hpp"
#include "requests/loopback_reader.hpp"
#include "watched_points.hpp"

namespace partita::detail {

using record_sink = std::function<void(std::string_view encoded_records)>;

/// Translates between the guest kernel's records about threads and the node's thread_site_port. It
/// lasts for one boot.
class program_threads {
   public:
    /// `sites` may be null. All arguments must outlive this.
    program_threads(const program&, node_id, thread_site_port* sites, trial_resources*);

    /// Adds the records that tell the guest kernel what to watch, once that is known.
    void take_records(std::string& records);
    /// Call for protocol::body_begun, which apply() does not handle.
    void begin_body() { awaits_body_ = false; }
    /// Handles any other record of subject::threads. Emits the reply, if it has one. `uptime` is
    /// the machine's monotonic clock.
    void apply(context&, const protocol::record&, std::int64_t uptime, const record_sink&);
    /// The answers to `list_waits` so far.
    [[nodiscard]] std::vector<thread_wait> take_waits() { return std::exchange(waits_, {}); }
    [[nodiscard]] std::vector<runtime_stack> take_goroutines() { return goroutines_.take_waits(); }
    /// The stack of the position that the guest kernel has sent last.
    [[nodiscard]] std::vector<stack_frame> take_stack();
    /// Null unless a process has crashed.
    [[nodiscard]] const crash_backtrace* last_crash() const { return crash_ ? &*crash_ : nullptr; }

   private:
    struct place_details {
        std::string name;
        place_kind kind = place_kind::call;
        std::uint64_t group = 0;
        bool is_own_code = false;
    };

    /// Returns the number of its place.
    [[nodiscard]] std::uint32_t choose(const chosen_visit&, std::string& records);
    void describe_code(const protocol::record&, const record_sink&);
    [[nodiscard]] const place_details& details_of(const protocol::point_visit&);
    void visit(const protocol::point_visit&, const record_sink&);
    void visit_loopback(const protocol::record&, const record_sink&);
    [[noreturn]] void end_at_dump(context&, const protocol::record&);
    [[noreturn]] void end_at_loop(context&, const protocol::loop_found&);

    const program& program_;
    node_id node_;
    thread_site_port* sites_;     // null once it has answered
    trial_resources* resources_;  // may be null
    thread_site_port* watcher_ = nullptr;
    bool has_sent_settings_ = false;
    bool awaits_body_;
    point_needs needs_;
    std::vector<const code_file*> files_;  // by their number less 1; null: generated code
    std::map<std::tuple<std::uint32_t, std::uint32_t, std::uint32_t>, place_details> details_;
    thread_position position_;  // for the next record of a thread
    thread_stall stall_;        // the last one
    std::vector<thread_wait> waits_;
    std::optional<crash_backtrace> crash_;
    machine_coverage coverage_;
    program_goroutines goroutines_;
    requests::loopback_reader loopback_;
    std::string dump_;
};

}  // namespace partita::detail
