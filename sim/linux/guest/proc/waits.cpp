#include "waits.hpp"

#include <linux/futex.h>

#include <algorithm>
#include <set>

#include <protocol/thread_records.hpp>
#include <protocol/watch_records.hpp>

#include "../files/descriptor_table.hpp"
#include "../files/epoll.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../memory/sanitizers.hpp"
#include "../net/interfaces.hpp"
#include "../net/socket.hpp"
#include "../sites/go_tests.hpp"
#include "../sites/position.hpp"
#include "../tasks/interval_timer.hpp"
#include "../tasks/scheduler.hpp"

namespace partita::guest {
namespace {

/// `db:5432`, `localhost:80` or `10.0.0.77:80`.
std::string endpoint_text(const ip_endpoint& endpoint) {
    const std::string port = ":" + std::to_string(endpoint.port);
    if (const std::size_t host = host_with(endpoint.address))
        return machine().hosts[host - 1].names.front() + port;
    if (endpoint.address.is_loopback()) return "localhost" + port;
    if (endpoint.address.is_ipv6()) return "an IPv6 address" + port;
    std::string text;
    for (const char byte : endpoint.address.packed())
        text += (text.empty() ? "" : ".") + std::to_string(as<std::uint8_t>(byte));
    return text + port;
}

std::string socket_text(const socket& target) {
    if (target.family == AF_UNIX) return "a Unix socket";
    if (target.family != AF_INET && target.family != AF_INET6) return "a socket";
    auto address = target.peer_name(true);
    if (address.ok()) {
        auto peer = ip_endpoint::parse(*address, target.family);
        // A socket that listens has no port at its other end.
        if (peer->port != 0)
            return (target.type == SOCK_STREAM ? "the connection to " : "datagrams from ") +
                   endpoint_text(*peer);
    }
    auto own = ip_endpoint::parse(target.name(), target.family);
    return "port " + std::to_string(own->port);
}

/// The descriptions that can wake the thread, with the members of an epoll set in its place.
std::vector<description*> awaited_descriptions(const thread& sleeper) {
    std::set<const wait_queue*> queues;  // only looked up, so its order does not matter
    for (const thread_waiter& each : sleeper.waiters) queues.insert(each.queue());
    std::vector<description*> awaited;
    descriptor_table& table = *sleeper.owner->descriptors;
    for (int number = 0; number < table.end() && !queues.empty(); ++number) {
        const descriptor_table::entry* const slot = table.find(number);
        if (slot == nullptr || queues.erase(&slot->target->waiters) == 0) continue;
        if (const epoll_set* const set = as_kind<epoll_set>(*slot->target)) {
            std::ranges::copy(set->targets(), std::back_inserter(awaited));
        } else {
            awaited.push_back(slot->target.get());
        }
    }
    return awaited;
}

/// Network sockets if there are any, because event loops also watch descriptors of their own.
std::string subject_of(const thread& sleeper) {
    constexpr std::size_t names_max = 4;
    const std::vector<description*> awaited = awaited_descriptions(sleeper);
    std::vector<std::string> names;
    for (description* const each : awaited) {
        const socket* const target = as_kind<socket>(*each);
        if (target == nullptr || (target->family == AF_UNIX && awaited.size() > 1)) continue;
        if (names.size() == names_max) {
            names.emplace_back("more");
            break;
        }
        if (std::string name = socket_text(*target); std::ranges::count(names, name) == 0)
            names.push_back(std::move(name));
    }
    if (awaited.size() == 1 && awaited.front()->kind == description::category::pipe)
        return "a pipe";
    std::string text;
    for (const std::string& each : names) text += (text.empty() ? "" : " and ") + each;
    return text;
}

/// The start of a pthread_mutex_t of glibc.
struct mutex_words {
    static constexpr int contended = 2;
    int lock = 0;
    unsigned count = 0;
    int owner = 0;
    unsigned users = 0;
};

/// The thread that holds the mutex for which this one waits without a timeout. Null if it waits for
/// something else, or if its memory is in another real process.
const thread* holder_for(const thread& sleeper) {
    const auto& arguments = sleeper.call.arguments;
    const long operation = arguments[1] & FUTEX_CMD_MASK;
    if (sleeper.state != thread::phase::waiting || !sleeper.call.is_retry ||
        sleeper.call.number != SYS_futex || sleeper.call.deadline != never ||
        (operation != FUTEX_WAIT && operation != FUTEX_WAIT_BITSET) ||
        as<int>(arguments[2]) != mutex_words::contended || !is_carried_here(*sleeper.owner))
        return nullptr;
    auto words = user<mutex_words>{arguments[0]}.read();
    if (!words.ok() || words->lock != mutex_words::contended || words->users == 0) return nullptr;
    return find_thread(words->owner);
}

/// Whether only another thread of the same program can end the call.
bool awaits_own_program(const thread& sleeper) {
    const long number = sleeper.call.number;
    const std::vector<description*> awaited = awaited_descriptions(sleeper);
    // Standard input is a pipe too, but nothing writes to that of a cluster's program.
    if (!awaited.empty()) {
        return std::ranges::all_of(
            awaited, [](auto* it) { return it->kind == description::category::pipe; });
    }
    return number == SYS_futex || number == SYS_wait4 || number == SYS_waitid ||
           number == SYS_flock || number == SYS_fcntl || number == SYS_semop;
}

void report_wait(const thread& sleeper) {
    const call_state& call = sleeper.call;
    const bool is_blocked = call.is_active && call.is_retry;
    const thread* const holder = holder_for(sleeper);
    std::string data = sleeper.owner->name + '\0' + sleeper.name + '\0';
    data += (is_blocked ? subject_of(sleeper) : "") + '\0';
    send_position(sleeper);
    send(protocol::thread_wait{.call = is_blocked ? sleeper.call.number : -1,
                               .since = call.blocked_since,
                               .thread = sleeper.number,
                               .holder = holder == nullptr ? 0 : holder->number,
                               .has_timeout = !is_blocked || call.deadline != never ||
                                              has_timer(*sleeper.owner),
                               .awaits_input = is_blocked && !awaits_own_program(sleeper),
                               .awaits_turn = sleeper.state == thread::phase::runnable &&
                                              &sleeper != current_thread()},
         data);
}

}  // namespace

void report_waits(unsigned job) {
    for (const auto& [id, owner] : all_processes()) {
        if (owner.job != job) continue;
        for (const thread* const each : owner.threads) {
            if (!is_thread_of_sanitizer(*each)) report_wait(*each);
        }
        report_goroutines(owner);
    }
}

void halt_with_waits() {
    discard_outgoing();
    send(protocol::machine_halting{});
    for (const auto& [id, owner] : all_processes()) {
        for (const thread* const each : owner.threads) report_wait(*each);
    }
    send(protocol::machine_halted{});
    halt();
}

void check_mutex_cycle(const thread& self) {
    const thread* next = holder_for(self);
    // The chain may lead into an earlier cycle.
    for (std::size_t left = thread_count(); left > 0 && next != nullptr && next != &self; --left)
        next = holder_for(*next);
    if (next != &self || self.number == 0 || has_timer(*self.owner)) return;
    do {
        report_wait(*next);
        next = holder_for(*next);
    } while (next != &self);
    send(protocol::mutex_cycle{});
}

}  // namespace partita::guest
