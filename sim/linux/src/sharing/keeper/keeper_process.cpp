// The process of a machine_keeper. It is the parent of all machines that trials share, because a
// machine dies with its parent, and a snapshot must outlive the worker that has taken it.

#include <poll.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <map>
#include <utility>

#include "keeper_requests.hpp"
#include "machine/cycle_counter.hpp"
#include "machine/descriptor_passing.hpp"
#include "machine/guest_start.hpp"

namespace partita::detail {
namespace {

/// How often the keeper looks for processes that have ended, unless a request comes earlier.
constexpr std::chrono::milliseconds keeper_period(100);
/// The owner of a machine that is on the shelf, or that has been killed.
constexpr int no_owner = 0;

class keeper_process {
   public:
    keeper_process(int socket, shelf_index& index, const shelf_limits& limits)
        : socket_(socket), index_(index), shelf_(index, limits) {}

    void serve() {
        while (!is_done_) {
            pollfd ready{socket_, POLLIN, 0};
            poll(&ready, 1, static_cast<int>(keeper_period.count()));
            take_requests();
            reap_children();
            end_machines_without_owner();
        }
        for (const auto& [group, state] : machines_) kill(-group, SIGKILL);
        // Their processor time then counts as that of the command.
        for (const auto& [group, state] : machines_) {
            while (waitpid(-group, nullptr, 0) > 0) continue;
        }
    }

   private:
    /// It is listed for as long as its group has a process, so that no other group has its number.
    struct machine {
        int owner = no_owner;
        shelf_key key = 0;  ///< of a snapshot
    };
    struct stored_item {
        owned_descriptor descriptor;
        int group = 0;  ///< 0 for a file
        std::uint64_t bytes = 0;
        std::string note;
    };

    void take_requests() {
        for (;;) {
            passed_message message = receive_descriptors(socket_, MSG_DONTWAIT);
            is_done_ = is_done_ || message.is_closed;
            if (message.bytes.empty()) return;
            std::string_view data = message.bytes;
            const keeper_request request = take_keeper_request(data);
            handle(request, data, message.descriptors);
        }
    }

    /// Descriptors are missing if the keeper has no room for them. A reply then is too.
    void handle(const keeper_request& request, std::string_view data,
                std::vector<owned_descriptor>& descriptors) {
        switch (request.verb) {
            case keeper_verb::start:
                if (descriptors.size() == 2) start(request, *descriptors[0], *descriptors[1]);
                return;
            case keeper_verb::adopt:
                for (const int each : items_in<int>(data)) setpgid(each, request.group);
                machines_[request.group] = {request.sender};
                return;
            case keeper_verb::end:
                return end_own_machine(request);
            case keeper_verb::put:
                if (descriptors.empty()) return refuse(request);
                return put(request, data, std::move(descriptors[0]));
            case keeper_verb::get:
                if (!descriptors.empty()) get(request.key, *descriptors[0]);
                return;
            case keeper_verb::end_setup:
                for (const shelf_key each : shelf_.end_setup(request.time)) discard(each);
                return;
            case keeper_verb::quit:
                is_done_ = true;
        }
    }

    static void reply(int socket, int group, std::string_view data, std::span<const int> passed) {
        const keeper_request header{.group = group};
        pass_descriptors(socket, bytes_of_items<keeper_request>({&header, 1}).append(data), passed);
    }

    void start(const keeper_request& request, int guest_socket, int reply_socket) {
        const result<int> child = spawn_guest(guest_socket);
        if (!child) return reply(reply_socket, 0, child.error().message, {});
        machines_[*child] = {request.sender};
        reply(reply_socket, *child, "", {});
    }

    void end_own_machine(const keeper_request& request) {
        const auto match = machines_.find(request.group);
        if (match != machines_.end() && match->second.owner == request.sender)
            end_machine(request.group);
    }

    void end_machine(int group) {
        const auto match = machines_.find(group);
        if (match == machines_.end()) return;
        kill(-group, SIGKILL);
        const shelf_key key = std::exchange(match->second, {}).key;
        if (key != 0) discard(key);
    }

    void refuse(const keeper_request& request) {
        if (!items_.contains(request.key)) index_.erase(request.key);
        end_own_machine(request);
    }

    void put(const keeper_request& request, std::string_view data, owned_descriptor descriptor) {
        const bool is_snapshot = request.group != 0;
        if (items_.contains(request.key) || (is_snapshot && !machines_.contains(request.group))) {
            if (is_snapshot) shutdown(*descriptor, SHUT_RDWR);
            return refuse(request);
        }
        if (is_snapshot) machines_[request.group] = {no_owner, request.key};
        const std::size_t file_bytes = data.size() - request.note_bytes;
        items_[request.key] = {std::move(descriptor), request.group, request.bytes,
                               std::string(data.substr(file_bytes))};
        const shelf_item item{is_snapshot, request.bytes,
                              items_in<protocol::frozen_file>(data.substr(0, file_bytes))};
        for (const shelf_key each : shelf_.add(request.key, item)) discard(each);
    }

    void get(shelf_key key, int reply_socket) {
        const auto match = items_.find(key);
        if (match == items_.end()) return;  // discarded, or still on its way
        const int descriptor = *match->second.descriptor;
        reply(reply_socket, match->second.group, match->second.note, {&descriptor, 1});
    }

    void discard(shelf_key key) {
        const auto entry = items_.extract(key);
        if (entry.empty()) return;
        index_.erase(key);
        shelf_.remove(key);
        const stored_item& item = entry.mapped();
        if (item.group == 0) {
            index_.discarded_file_bytes += item.bytes;
            return;
        }
        // Its end may stay open in a shared table, but all copies of ours must fail from now on.
        shutdown(*item.descriptor, SHUT_RDWR);
        end_machine(item.group);
    }

    void reap_children() {
        for (;;) {
            siginfo_t end{};
            if (waitid(P_ALL, 0, &end, WEXITED | WNOHANG | WNOWAIT) != 0 || end.si_pid == 0) return;
            // Its adoption may be on the way, and needs the group that it leads.
            take_requests();
            const int group = getpgid(end.si_pid);
            // The other processes of its machine would wait for it indefinitely. A fork that has
            // not been adopted may still have the group of its snapshot, which is then lost too.
            const auto match = machines_.find(group);
            const bool is_listed = match != machines_.end();
            if (is_listed && (end.si_code != CLD_EXITED || end.si_status != 0)) end_machine(group);
            waitpid(end.si_pid, nullptr, 0);
            if (!is_listed || kill(-group, 0) == 0) continue;
            const shelf_key key = match->second.key;
            machines_.erase(match);
            discard(key);
        }
    }

    /// A worker is killed when it hangs, or when its trial is no longer needed.
    void end_machines_without_owner() {
        const std::chrono::nanoseconds now = real_time();
        if (now - last_check_ < keeper_period) return;
        last_check_ = now;
        for (const auto& [group, state] : machines_) {
            if (state.owner != no_owner && kill(state.owner, 0) != 0 && errno == ESRCH)
                end_machine(group);
        }
    }

    int socket_;
    shelf_index& index_;
    shelf shelf_;
    std::map<int, machine> machines_;  // by group
    std::map<shelf_key, stored_item> items_;
    std::chrono::nanoseconds last_check_{0};
    bool is_done_ = false;
};

/// Returns the new number of the socket. The keeper must not hold the pipes of its command open.
int leave_command(int socket) {
    constexpr int own_socket = 3;
    // A terminal signals the group of the command, which ends the keeper after its own work.
    setpgid(0, 0);
    for (int number = 1; number < NSIG; ++number) signal(number, SIG_DFL);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
    dup2(socket, own_socket);
    closefrom(own_socket + 1);
    // These three stay taken, so that no passed descriptor gets a number that a guest closes.
    for (int number = 0; number < own_socket; ++number) dup2(own_socket, number);
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    return own_socket;
}

}  // namespace

void serve_as_keeper(int socket, shelf_index& index, const shelf_limits& limits) {
    try {
        keeper_process(leave_command(socket), index, limits).serve();
    } catch (...) {
        _exit(EXIT_FAILURE);  // the stack above belongs to the command
    }
    _exit(0);
}

}  // namespace partita::detail
