#include <partita/discovery/discovery.hpp>

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <thread>
#include <utility>

#include "lookup.hpp"

namespace partita {
namespace {

using addresses = std::vector<std::string>;

constexpr duration interval_min = std::chrono::milliseconds(1);

result<addresses> discover_until(const discovery_options& options,
                                 const detail::stop_signal* stop) {
    if (const auto status = detail::check_source(options.source); !status)
        return fail(error_code::bad_input,
                    "discovery " + to_text(options) + ": " + status.error().message);
    const duration timeout = std::max(options.lookup_timeout, interval_min);
    const auto look_up = [&](const auto& source) { return detail::look_up(source, timeout, stop); };
    return std::visit(look_up, options.source).map([](addresses list) {
        std::sort(list.begin(), list.end());
        list.erase(std::unique(list.begin(), list.end()), list.end());
        return list;
    });
}

}  // namespace

detail::stop_signal::stop_signal() : descriptor_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    if (descriptor_ < 0) throw std::system_error(errno, std::generic_category(), "eventfd");
}

detail::stop_signal::~stop_signal() { close(descriptor_); }

void detail::stop_signal::set() const { eventfd_write(descriptor_, 1); }

bool detail::stop_signal::wait_for(duration time) const {
    const deadline end(time);
    do {
        pollfd entry{descriptor_, POLLIN, 0};
        if (poll(&entry, 1, end.milliseconds_left()) > 0) return true;
    } while (!end.passed());
    return false;
}

tl::expected<std::vector<std::string>, std::string> discover(const discovery_options& options) {
    return discover_until(options, nullptr).map_error([](const error& it) { return it.message; });
}

class discovery_agent::poller {
   public:
    poller(discovery_options options, discovery_callbacks callbacks)
        : options_(std::move(options)),
          callbacks_(std::move(callbacks)),
          thread_([this] { run(); }) {}
    ~poller() {
        stop_.set();
        thread_.join();
    }

   private:
    void run() const {
        addresses last;
        const duration interval = std::max(options_.polling_interval, interval_min);
        for (duration pause = options_.initial_delay; !stop_.wait_for(pause); pause = interval) {
            auto current = discover_until(options_, &stop_);
            if (stop_.wait_for(duration::zero())) return;
            if (!current) {
                if (callbacks_.failed) callbacks_.failed(current.error().message);
            } else if (*current != last) {
                last = std::move(*current);
                if (callbacks_.found) callbacks_.found(last);
            }
            if (std::holds_alternative<static_discovery>(options_.source)) return;
        }
    }

    const discovery_options options_;
    const discovery_callbacks callbacks_;
    const detail::stop_signal stop_;
    std::thread thread_;  // last: it uses the others
};

discovery_agent::discovery_agent(discovery_options options, discovery_callbacks callbacks)
    : poller_(std::make_unique<poller>(std::move(options), std::move(callbacks))) {}

discovery_agent::~discovery_agent() = default;

}  // namespace partita
