// An IP link with a fixed delay. It replaces netem, which some kernels lack.
//     delay_link ONE_WAY_US ADDRESS ADDRESS...
// Creates a network namespace with a TUN device (/24, MTU 1500) for each address. Forwards whole
// packets between them after a fixed time, so that the delay affects TCP's windows and congestion
// control. With segmentation offload, packets can exceed the MTU. Prints
//     up /proc/PID/fd/A /proc/PID/fd/B...
// Pass these paths to nsenter --net=PATH. The namespaces are removed when this process exits, on
// SIGTERM or when stdin closes. Needs root.
#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <deque>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace partita::bench {
namespace {

using link_clock = std::chrono::steady_clock;

constexpr std::size_t packet_bytes_max = 70'000;
constexpr std::size_t reads_per_turn = 64;
constexpr std::size_t queued_bytes_max = 256u << 20;  // excess packets are dropped
constexpr int mtu = 1'500;
constexpr int device_queue_packets = 10'000;

int checked(int result, const char* operation) {
    if (result < 0) throw std::runtime_error(std::string(operation) + ": " + std::strerror(errno));
    return result;
}

/// Configures a network device through a socket in the current namespace.
class interface_settings {
   public:
    explicit interface_settings(const char* name)
        : socket_(checked(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), "socket")), name_(name) {}
    ~interface_settings() { close(socket_); }
    interface_settings(const interface_settings&) = delete;
    interface_settings& operator=(const interface_settings&) = delete;

    void set_address(unsigned long request_code, const std::string& text) {
        sockaddr_in value{};
        value.sin_family = AF_INET;
        if (inet_pton(AF_INET, text.c_str(), &value.sin_addr) != 1) {
            throw std::runtime_error("'" + text + "': expected an IPv4 address");
        }
        ifreq request = new_request();
        std::memcpy(&request.ifr_addr, &value, sizeof value);
        set(request_code, request);
    }
    void set_number(unsigned long request_code, int value) {
        ifreq request = new_request();
        request.ifr_ifru.ifru_ivalue = value;
        set(request_code, request);
    }
    void bring_up() {
        ifreq request = new_request();
        request.ifr_flags = IFF_UP | IFF_RUNNING;
        set(SIOCSIFFLAGS, request);
    }

   private:
    [[nodiscard]] ifreq new_request() const {
        ifreq request{};
        std::snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name_);
        return request;
    }
    void set(unsigned long request_code, ifreq& request) {
        checked(ioctl(socket_, request_code, &request), name_);
    }

    int socket_;
    const char* name_;
};

/// One end of the link: a network namespace with a TUN device and a loopback device.
struct link_end {
    in_addr_t address = 0;
    int name_space = -1;
    int device = -1;
};

constexpr const char* device_name = "delay0";

int new_tun() {
    const int device =
        checked(open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC), "/dev/net/tun");
    ifreq request{};
    request.ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR;
    std::snprintf(request.ifr_name, sizeof request.ifr_name, "%s", device_name);
    checked(ioctl(device, TUNSETIFF, &request), "TUNSETIFF");
    checked(ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4 | TUN_F_TSO6), "TUNSETOFFLOAD");
    return device;
}

/// Leaves the process in the new namespace. This is harmless because it opens no sockets later.
link_end new_end(const std::string& address) {
    checked(unshare(CLONE_NEWNET), "a network namespace (root?)");
    link_end result;
    result.address = inet_addr(address.c_str());
    result.name_space =
        checked(open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC), "/proc/self/ns/net");
    result.device = new_tun();
    interface_settings tun(device_name);
    tun.set_address(SIOCSIFADDR, address);
    tun.set_address(SIOCSIFNETMASK, "255.255.255.0");
    tun.set_number(SIOCSIFMTU, mtu);
    tun.set_number(SIOCSIFTXQLEN, device_queue_packets);
    tun.bring_up();
    interface_settings("lo").bring_up();
    return result;
}

/// A reusable buffer for one packet. Copying large packets would take a third of the time.
using packet_buffer = std::unique_ptr<char[]>;

struct packet {
    packet_buffer buffer;
    std::size_t bytes = 0;
    link_clock::time_point due{};
};

/// Packets in transit to one end. All have the same delay, so the oldest is due first.
class delay_queue {
   public:
    [[nodiscard]] std::optional<link_clock::time_point> next_due() const {
        if (queue_.empty()) return std::nullopt;
        return queue_.front().due;
    }
    [[nodiscard]] bool has_capacity(std::size_t bytes) const {
        return queued_bytes_ + bytes <= queued_bytes_max;
    }
    void push(packet delayed) {
        queued_bytes_ += delayed.bytes;
        queue_.push_back(std::move(delayed));
    }
    void deliver_due(int device, link_clock::time_point now,
                     std::vector<packet_buffer>& free_buffers) {
        while (!queue_.empty() && queue_.front().due <= now) {
            packet& first = queue_.front();
            if (write(device, first.buffer.get(), first.bytes) < 0 && errno == EAGAIN) return;
            queued_bytes_ -= first.bytes;
            free_buffers.push_back(std::move(first.buffer));
            queue_.pop_front();
        }
    }

   private:
    std::deque<packet> queue_;
    std::size_t queued_bytes_ = 0;
};

class delayed_link {
   public:
    delayed_link(const std::vector<link_end>& ends, std::chrono::microseconds one_way)
        : one_way_(one_way), poll_(checked(epoll_create1(EPOLL_CLOEXEC), "epoll_create1")) {
        for (const link_end& endpoint : ends) {
            ends_.push_back({endpoint, {}});
            watch(endpoint.device);
        }
        watch(STDIN_FILENO);
    }

    void forward_packets() {
        while (!stdin_closed_) {
            wait();
            const auto now = link_clock::now();
            for (attached_end& endpoint : ends_) {
                endpoint.incoming.deliver_due(endpoint.link.device, now, free_buffers_);
            }
        }
    }

   private:
    struct attached_end {
        link_end link;
        delay_queue incoming;
    };

    void watch(int descriptor) {
        epoll_event event{};
        event.events = EPOLLIN;
        event.data.fd = descriptor;
        checked(epoll_ctl(poll_, EPOLL_CTL_ADD, descriptor, &event), "stdin is not a pipe");
    }
    void wait() {
        std::optional<link_clock::time_point> due;
        for (const attached_end& endpoint : ends_) {
            const auto next = endpoint.incoming.next_due();
            if (next && (!due || *next < *due)) due = next;
        }
        timespec timeout{};
        if (due) {
            const auto remaining_ns = std::chrono::nanoseconds(*due - link_clock::now()).count();
            timeout.tv_nsec =
                remaining_ns > 0 ? static_cast<long>(remaining_ns % 1'000'000'000) : 0;
            timeout.tv_sec =
                remaining_ns > 0 ? static_cast<time_t>(remaining_ns / 1'000'000'000) : 0;
        }
        std::array<epoll_event, 8> events;
        const int event_count = epoll_pwait2(poll_, events.data(), static_cast<int>(events.size()),
                                             due ? &timeout : nullptr, nullptr);
        for (int index = 0; index < event_count; ++index)
            handle(events[static_cast<std::size_t>(index)].data.fd);
    }
    void handle(int descriptor) {
        if (descriptor != STDIN_FILENO) return read_packets(descriptor);
        char ignored[256];
        stdin_closed_ = read(STDIN_FILENO, ignored, sizeof ignored) <= 0;
    }
    void read_packets(int device) {
        for (std::size_t read_count = 0; read_count < reads_per_turn; ++read_count) {
            if (free_buffers_.empty()) {
                free_buffers_.push_back(std::make_unique_for_overwrite<char[]>(packet_bytes_max));
            }
            const ssize_t bytes_read = read(device, free_buffers_.back().get(), packet_bytes_max);
            if (bytes_read <= 0) return;
            route(static_cast<std::size_t>(bytes_read));
        }
    }
    /// Queues the packet in the last free buffer for the destination in its IPv4 header. Drops it
    /// if the destination is unknown or its queue is full.
    void route(std::size_t bytes) {
        // The size of virtio_net_hdr. Its header file does not compile as C++.
        constexpr std::size_t ip_header_offset = 10;
        if (bytes < ip_header_offset + sizeof(iphdr)) return;
        in_addr_t destination = 0;
        std::memcpy(&destination,
                    free_buffers_.back().get() + ip_header_offset + offsetof(iphdr, daddr),
                    sizeof destination);
        for (attached_end& endpoint : ends_) {
            if (endpoint.link.address != destination || !endpoint.incoming.has_capacity(bytes))
                continue;
            endpoint.incoming.push(
                {std::move(free_buffers_.back()), bytes, link_clock::now() + one_way_});
            free_buffers_.pop_back();
            return;
        }
    }

    std::chrono::microseconds one_way_;
    std::deque<attached_end> ends_;  // a deque never moves its elements
    int poll_;
    bool stdin_closed_ = false;
    std::vector<packet_buffer> free_buffers_;
};

std::chrono::microseconds parse_delay(const std::string& argument) {
    std::int64_t value = 0;
    const auto [end, error] =
        std::from_chars(argument.data(), argument.data() + argument.size(), value);
    if (error != std::errc() || end != argument.data() + argument.size() || value < 0) {
        throw std::runtime_error("'" + argument + "': expected microseconds");
    }
    return std::chrono::microseconds(value);
}

void run(const std::string& delay, const std::vector<std::string>& addresses) {
    const std::chrono::microseconds one_way = parse_delay(delay);
    std::vector<link_end> ends;
    std::string paths;
    for (const std::string& address : addresses) {
        ends.push_back(new_end(address));
        paths +=
            " /proc/" + std::to_string(getpid()) + "/fd/" + std::to_string(ends.back().name_space);
    }
    delayed_link link(ends, one_way);
    std::printf("up%s\n", paths.c_str());
    std::fflush(stdout);
    link.forward_packets();
}

}  // namespace
}  // namespace partita::bench

int main(int argc, char** argv) {
    if (argc < 4) {
        std::fputs("usage: delay_link ONE_WAY_US ADDRESS ADDRESS...\n", stderr);
        return 2;
    }
    try {
        partita::bench::run(argv[1], {argv + 2, argv + argc});
        return 0;
    } catch (const std::exception& failure) {
        std::fprintf(stderr, "delay_link: %s\n", failure.what());
        return 1;
    }
}
