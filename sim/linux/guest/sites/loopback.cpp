#include "loopback.hpp"

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../net/tcp_socket.hpp"
#include "visits.hpp"

namespace partita::guest {
namespace {

/// Later writes are no sites, and longer ones are named without their content.
constexpr std::uint64_t loopback_writes_max = 200'000;
constexpr std::uint64_t loopback_bytes_max = 32 << 20;

struct loopback_state {
    protocol::loopback_fault answer;
    std::uint64_t writes = 0;
    std::uint64_t bytes = 0;
};
constinit shared_state<loopback_state> loopback;

protocol::loopback_fault report_write(protocol::loopback_write write, std::string_view bytes) {
    if (watching().mode.reads_loopback == 0) return {};
    thread& self = this_thread();
    if (self.number == 0 || ++loopback->writes > loopback_writes_max) return {};
    write.thread = self.number;
    if (bytes.size() > protocol::data_bytes_max || loopback->bytes > loopback_bytes_max) bytes = {};
    loopback->bytes += bytes.size();
    send(write, bytes);
    if (const long time = exchange_records_unnoticed(); time > 0) stall(self, time);
    return std::exchange(loopback->answer, {});
}

}  // namespace

void start_loopback() { set_loopback_observer(report_write); }

void receive_loopback_fault(const protocol::loopback_fault& fault) { loopback->answer = fault; }

}  // namespace partita::guest
