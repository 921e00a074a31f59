#include <partita/discovery/discovery.hpp>

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <thread>
#include <utility>

#include "discovery_dns.hpp"
#include "discovery_http.hpp"
#include "discovery_text.hpp"
#include "discovery_wait.hpp"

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
    const auto look_up = [&](const auto& source) -> result<addresses> {
        using kind = std::decay_t<decltype(source)>;
        if constexpr (std::is_same_v<kind, static_discovery>) {
            return source.addresses;
        } else if constexpr (std::is_same_v<kind, dns_discovery>) {
            return detail::discover_by_dns(source, timeout, stop);
        } else {
            return detail::discover_by_http(source, timeout, stop);
        }
    };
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
    poller(const poller&) = delete;
    poller& operator=(const poller&) = delete;

   private:
    void run() {
        const bool once = std::holds_alternative<static_discovery>(options_.source);
        bool stopped = stop_.wait_for(options_.initial_delay);
        while (!stopped) {
            look_up();
            if (once) return;
            stopped = stop_.wait_for(std::max(options_.polling_interval, interval_min));
        }
    }

    void look_up() {
        auto current = discover_until(options_, &stop_);
        if (stop_.wait_for(duration::zero())) return;
        if (!current) {
            if (callbacks_.failed) callbacks_.failed(current.error().message);
        } else if (*current != last_) {
            last_ = std::move(*current);
            if (callbacks_.found) callbacks_.found(last_);
        }
    }

    discovery_options options_;
    discovery_callbacks callbacks_;
    addresses last_;
    detail::stop_signal stop_;
    std::thread thread_;  // last: it uses all the others
};

discovery_agent::discovery_agent(discovery_options options, discovery_callbacks callbacks)
    : poller_(std::make_unique<poller>(std::move(options), std::move(callbacks))) {}

discovery_agent::~discovery_agent() = default;

}  // namespace partita
