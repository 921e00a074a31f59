#include "watched_machine.hpp"

#include <algorithm>
#include <string_view>

#include <partita/text/assert.hpp>

#include "../../protocol/thread_records.hpp"
#include "../../protocol/watch_records.hpp"
#include "guest_process.hpp"
#include "output/job_output.hpp"

namespace partita::detail {
namespace {

/// Those that are up, in the order of their boots.
std::vector<watched_machine*>& watched_machines() {
    static thread_local std::vector<watched_machine*> all;
    return all;
}

machine_watcher& present_watcher() {
    PARTITA_ASSERT(program_watcher != nullptr);
    return *program_watcher;
}

/// Whether the guest kernel answers nothing after this record.
bool is_last_record(const protocol::record& next) {
    return next.is<protocol::limit_reached>() || next.is<protocol::loop_found>();
}

/// `thread 2 (worker) waits in read on a pipe`.
std::string halted_thread_text(thread_wait thread, bool awaits_turn) {
    // Only the threads of the node's program have numbers.
    if (thread.thread != 0)
        thread.program = "thread " + std::to_string(thread.thread) + " (" + thread.name + ")";
    // It need not be in a loop, as it would be after a bound of virtual time.
    if (thread.call.empty())
        return thread.program + (awaits_turn ? " is ready to run" : " runs") +
               stack_text(thread.stack);
    return waits_text({thread});
}

}  // namespace

watched_machine::watched_machine(const watched_parts& parts)
    : watcher_(present_watcher()), parts_(parts), node_(parts.host.id()) {
    watched_machines().push_back(this);
    watcher_.on_boot(node_, parts_.host.incarnation() == 1);
}

watched_machine::~watched_machine() {
    std::erase(watched_machines(), this);
    watcher_.on_shutdown(node_, parts_.volume);
}

protocol::record watched_machine::receive() {
    conversation& guest = parts_.guest.value();
    for (;;) {
        const protocol::record next = guest.receive();
        if (pass_output(next)) continue;
        // The records of one thread belong together.
        if (next.kind.subject != protocol::subject::threads && !is_last_record(next))
            halt_if_requested();
        if (!next.is<protocol::may_halt>()) return next;
        guest.send(protocol::reply{});
    }
}

bool watched_machine::pass_output(const protocol::record& next) {
    if (!next.is<protocol::output_copy>()) return false;
    watcher_.on_output(node_, stream_numbered(next.as<protocol::output_copy>().stream), next.data);
    return true;
}

void watched_machine::halt_if_requested() {
    const std::optional<std::string> reason = watcher_.reason_to_halt();
    if (!reason) return;
    std::string text = "stopped early: " + *reason;
    for (watched_machine* const each : watched_machines()) {
        const std::string place = watched_machines().size() == 1 ? "" : "on " + each->name() + ", ";
        for (const std::string& thread : each->halt()) text += "; " + place + thread;
    }
    cannot_simulate(text);
}

std::vector<std::string> watched_machine::halt() {
    if (!parts_.guest) return {};
    conversation& guest = *parts_.guest;
    guest.send(protocol::halt_machine{});
    // It may be far ahead of the records that have been handled.
    for (auto next = guest.receive(); !next.is<protocol::machine_halting>();
         next = guest.receive()) {
        if (is_last_record(next)) return {};
        (void)pass_output(next);
    }
    // The records of a waiting thread have no reply.
    const auto no_reply = [](std::string_view) {};
    std::vector<std::string> texts;
    for (auto next = guest.receive(); !next.is<protocol::machine_halted>();
         next = guest.receive()) {
        parts_.threads.apply(parts_.self, next, parts_.clock.read(), no_reply);
        if (!next.is<protocol::thread_wait>()) continue;
        texts.push_back(halted_thread_text(parts_.threads.take_waits().back(),
                                           next.as<protocol::thread_wait>().awaits_turn != 0));
    }
    return texts;
}

std::string watched_machine::name() const {
    const std::vector<network_host>& hosts = parts_.target.hosts;
    const auto host = std::ranges::find(hosts, node_, &network_host::node);
    return host != hosts.end() ? host->name : node_.name();
}

}  // namespace partita::detail
