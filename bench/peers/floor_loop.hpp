#pragma once

#include <sys/epoll.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <utility>

#include "floor_connection.hpp"
#include "measured.hpp"

namespace partita::bench {

/// A single-threaded epoll loop for a few connections. In spin mode it reads the connections
/// directly without waiting, and polls the other descriptors only occasionally.
class floor_loop {
   public:
    using frame_handler = std::function<void(floor_connection&, floor_connection::received_frame)>;

    floor_loop(std::size_t turn_bytes, bool spin)
        : turn_bytes_(turn_bytes), spin_(spin), poll_(epoll_create1(EPOLL_CLOEXEC)) {
        if (poll_ < 0) throw std::runtime_error("epoll_create1 failed");
    }
    ~floor_loop() {
        connections_.clear();
        close(poll_);
    }
    floor_loop(const floor_loop&) = delete;
    floor_loop& operator=(const floor_loop&) = delete;

    void on_frame(frame_handler handler) { handler_ = std::move(handler); }

    floor_connection& add(int descriptor) {
        if (!control(EPOLL_CTL_ADD, descriptor, EPOLLIN)) {
            throw std::runtime_error("a socket cannot be watched");
        }
        auto& connection = connections_[descriptor];
        connection.io = std::make_unique<floor_connection>(descriptor, turn_bytes_, pool_);
        return *connection.io;
    }

    /// Calls `on_readable` whenever the descriptor is readable. Returns false if epoll rejects the
    /// descriptor.
    bool watch(int descriptor, std::function<void()> on_readable) {
        callbacks_[descriptor] = std::move(on_readable);
        return control(EPOLL_CTL_ADD, descriptor, EPOLLIN);
    }

    /// Flushes queued output, waits at most `wait_max` for input, and handles it. Returns the
    /// number of connections that were closed.
    std::size_t turn(std::optional<nanoseconds> wait_max = std::nullopt) {
        closed_count_ = 0;
        for_each_connection([](open_connection& connection) {
            return connection.blocked || connection.io->flush();
        });
        for (auto& [descriptor, connection] : connections_) watch_output(descriptor, connection);
        if (!spin_ || ++turns_ % turns_between_polls == 0 || connections_.empty()) poll(wait_max);
        if (spin_) {
            for_each_connection(
                [&](open_connection& connection) { return connection.io->receive(handler_); });
        }
        return closed_count_;
    }

   private:
    static constexpr std::size_t turns_between_polls = 1'024;
    static constexpr int events_max = 64;

    struct open_connection {
        std::unique_ptr<floor_connection> io;
        bool blocked = false;  ///< output is waiting for EPOLLOUT
        bool armed = false;    ///< EPOLLOUT is registered
    };

    bool control(int operation, int descriptor, std::uint32_t events) {
        epoll_event event{};
        event.events = events;
        event.data.fd = descriptor;
        return epoll_ctl(poll_, operation, descriptor, &event) == 0;
    }
    void poll(std::optional<nanoseconds> wait_max) {
        if (spin_ && !connections_.empty()) wait_max = nanoseconds(0);
        timespec timeout{};
        if (wait_max) {
            timeout.tv_sec = static_cast<time_t>(wait_max->count() / 1'000'000'000);
            timeout.tv_nsec = static_cast<long>(wait_max->count() % 1'000'000'000);
        }
        epoll_event events[events_max];
        const int event_count =
            epoll_pwait2(poll_, events, events_max, wait_max ? &timeout : nullptr, nullptr);
        for (int index = 0; index < event_count; ++index) handle(events[index]);
    }
    void handle(const epoll_event& event) {
        if (const auto found = callbacks_.find(event.data.fd); found != callbacks_.end()) {
            found->second();
            return;
        }
        const auto found = connections_.find(event.data.fd);
        if (found == connections_.end()) return;
        if ((event.events & EPOLLOUT) != 0) found->second.blocked = false;
        const bool readable = (event.events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0;
        if (readable && !spin_ && !found->second.io->receive(handler_)) drop(found);
    }
    template <class Step>
    void for_each_connection(Step step) {
        for (auto position = connections_.begin(); position != connections_.end();) {
            const auto current = position++;
            if (!step(current->second)) drop(current);
        }
    }
    void drop(std::map<int, open_connection>::iterator position) {
        connections_.erase(position);
        ++closed_count_;
    }
    void watch_output(int descriptor, open_connection& connection) {
        connection.blocked = connection.io->has_output() && !spin_;
        if (connection.blocked == connection.armed) return;
        connection.armed = connection.blocked;
        control(EPOLL_CTL_MOD, descriptor, EPOLLIN | (connection.armed ? EPOLLOUT : 0u));
    }

    std::size_t turn_bytes_;
    bool spin_;
    int poll_;
    buffer_pool pool_;
    frame_handler handler_;
    std::map<int, open_connection> connections_;
    std::map<int, std::function<void()>> callbacks_;
    std::size_t turns_ = 0;
    std::size_t closed_count_ = 0;
};

}  // namespace partita::bench
