#include "body.hpp"

#include <algorithm>

#include <protocol/thread_records.hpp>

#include "../base/heap.hpp"
#include "../base/user_memory.hpp"
#include "../host/link.hpp"
#include "../tasks/scheduler.hpp"
#include "../tasks/work_time.hpp"

namespace partita::guest {
namespace {

/// Empty unless the body is awaited.
constinit shared_state<std::string> body_text;

result<io_buffer> written_by(const thread& writer) {
    const long address = writer.call.arguments[1];
    const auto count = as<std::size_t>(writer.call.arguments[2]);
    const long number = writer.call.number;
    if (number == SYS_writev) return io_buffer::of_vector({address}, count);
    if (number == SYS_write || number == SYS_sendto) return io_buffer::of_user({address}, count);
    return -EINVAL;
}

}  // namespace

void await_body(std::string_view text) {
    *body_text = text;
    suspend_work_time(true);
}

void check_body(const thread& self) {
    constexpr std::size_t searched_bytes_max = 16 << 10;
    if (body_text->empty() || self.number == 0) return;
    result<io_buffer> buffer = written_by(self);
    if (!buffer.ok()) return;
    result<std::string> bytes = buffer->take(searched_bytes_max);
    if (!bytes.ok() || bytes->find(*body_text) == std::string::npos) return;
    body_text->clear();
    forget_wakeups();
    suspend_work_time(false);
    ask(protocol::body_begun{});
}

}  // namespace partita::guest
