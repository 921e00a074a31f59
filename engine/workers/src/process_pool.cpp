#include <partita/workers/process_pool.hpp>

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>

#include <span>
#include <utility>
#include <vector>

namespace partita::engine {

void process_pool::member::set_awaited(bool is_awaited) {
    if (is_awaited && !is_awaited_) process_.expect();
    is_awaited_ = is_awaited;
}

void process_pool::member::signal(int number) const {
    // After its end the number is -1, which would mean all processes of the user.
    if (process_.process() > 0) ::kill(process_.process(), number);
}

void process_pool::member::flush() {
    const std::span<const std::byte> all = outgoing_.bytes();
    std::size_t written = 0;
    // read() detects a dead worker.
    if (process_.pipe().write_some(all.subspan(written_), written) == pipe_end::passage::closed)
        return;
    written_ += written;
    if (written_ < all.size()) return;
    outgoing_.clear();
    written_ = 0;
}

void process_pool::member::take_frames() {
    while (const auto frame = incoming_.next()) listener_.on_frame(frame_reader(*frame));
}

std::optional<worker_end> process_pool::member::read() {
    if (process_.pipe().read_some(incoming_.incoming()) == pipe_end::passage::closed)
        return process_.collect();
    try {
        take_frames();
    } catch (const garbled_frame& garbled) {
        incoming_.clear();
        return process_.kill_for({garbled.what()});
    }
    return std::nullopt;
}

process_pool::member& process_pool::start(const worker::life& body, worker_role role,
                                          listener callbacks) {
    return members_.emplace_back(body, role, std::move(callbacks));
}

void process_pool::wait() {
    constexpr int unwatched_slice_ms = 100;
    wait_for(watchdog_ ? worker::slice_ms(*watchdog_) : unwatched_slice_ms);
}

void process_pool::dismiss(member& idle) {
    ::shutdown(idle.process_.pipe().descriptor(), SHUT_WR);
    (void)idle.process_.collect();
    members_.remove_if([&](const member& it) { return &it == &idle; });
}

void process_pool::wait_for(int milliseconds) {
    std::vector<pollfd> descriptors;
    std::vector<position> awaited;
    for (auto it = members_.begin(); it != members_.end(); ++it) {
        if (!it->is_awaited_) continue;
        const short events = it->outgoing_.size() == 0 ? POLLIN : POLLIN | POLLOUT;
        descriptors.push_back({it->process_.pipe().descriptor(), events, 0});
        awaited.push_back(it);
    }
    if (::poll(descriptors.data(), descriptors.size(), milliseconds) < 0) return;
    for (std::size_t index = 0; index < descriptors.size(); ++index) {
        member& each = *awaited[index];
        std::optional<worker_end> end;
        if ((descriptors[index].revents & POLLOUT) != 0) each.flush();
        if ((descriptors[index].revents & (POLLIN | POLLHUP | POLLERR)) != 0) end = each.read();
        if (!end && watchdog_ && each.is_awaited_) {
            if (auto reason = each.process_.overdue(*watchdog_))
                end = each.process_.kill_for(std::move(*reason));
        }
        if (end) finish(awaited[index], *end);
    }
}

void process_pool::finish(position place, const worker_end& end) {
    std::list<member> ended;
    ended.splice(ended.end(), members_, place);
    member& last = ended.front();
    // Its last frames may still be in the pipe.
    try {
        while (last.process_.pipe().read_some(last.incoming_.incoming()) ==
               pipe_end::passage::some) {
        }
        last.take_frames();
    } catch (const garbled_frame&) {
        // The rest counts as lost.
    }
    last.listener_.on_end(end, last.process_.pulse());
}

}  // namespace partita::engine
