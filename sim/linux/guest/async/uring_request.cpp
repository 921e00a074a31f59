#include "uring_request.hpp"

#include <climits>

#include "../files/descriptor_table.hpp"

namespace partita::guest::async {
namespace {

/// As on a kernel that is older than the operation.
class unknown_request final : public uring_request {
   public:
    using uring_request::uring_request;

   private:
    long check() override { return -EINVAL; }
};

bool is_transfer_operation(unsigned opcode) {
    return opcode == IORING_OP_READ || opcode == IORING_OP_READV ||
           opcode == IORING_OP_READ_FIXED || opcode == IORING_OP_WRITE ||
           opcode == IORING_OP_WRITEV || opcode == IORING_OP_WRITE_FIXED;
}

bool can_select_buffer(unsigned opcode) {
    return opcode == IORING_OP_READ || opcode == IORING_OP_READV || opcode == IORING_OP_RECV ||
           opcode == IORING_OP_RECVMSG;
}

/// Whether a ring with IORING_SETUP_IOPOLL accepts it.
bool can_be_polled(unsigned opcode) {
    return is_transfer_operation(opcode) || opcode == IORING_OP_NOP ||
           opcode == IORING_OP_FILES_UPDATE || opcode == IORING_OP_PROVIDE_BUFFERS ||
           opcode == IORING_OP_REMOVE_BUFFERS || opcode == IORING_OP_MSG_RING;
}

}  // namespace

bool is_supported_operation(unsigned opcode) {
    return is_call_operation(opcode) || is_control_operation(opcode);
}

std::shared_ptr<uring_request> make_request(const submission& source,
                                            const uring_request* previous) {
    std::shared_ptr<uring_request> request = make_call_request(source);
    if (!request) request = make_control_request(source);
    if (!request) request = std::make_shared<unknown_request>(source);
    request->enlist();
    request->accept(previous);
    return request;
}

uring_request::uring_request(const submission& source)
    : entry(source.entry),
      sequence(source.sequence),
      ring_(std::static_pointer_cast<uring>(source.ring.shared_from_this())) {}

long uring_request::check_flags(const uring_request* previous) const {
    constexpr unsigned known_flags = IOSQE_FIXED_FILE | IOSQE_IO_DRAIN | IOSQE_IO_LINK |
                                     IOSQE_IO_HARDLINK | IOSQE_ASYNC | IOSQE_BUFFER_SELECT |
                                     IOSQE_CQE_SKIP_SUCCESS;
    const unsigned opcode = entry.opcode;
    if (has(entry.flags, ~known_flags) || entry.personality != 0 || !is_supported_operation(opcode))
        return -EINVAL;
    if (has(entry.flags, IOSQE_BUFFER_SELECT) && !can_select_buffer(opcode)) return -EOPNOTSUPP;
    if (has(entry.flags, IOSQE_IO_DRAIN) && has(entry.flags, IOSQE_CQE_SKIP_SUCCESS))
        return -EOPNOTSUPP;
    if (has(ring().setup_flags, IORING_SETUP_IOPOLL) && !can_be_polled(opcode)) return -EINVAL;
    const bool can_guard = previous != nullptr && previous->entry.opcode != IORING_OP_LINK_TIMEOUT;
    return opcode == IORING_OP_LINK_TIMEOUT && !can_guard ? -EINVAL : 0;
}

void uring_request::accept(const uring_request* previous) {
    error_ = check_flags(previous);
    if (error_ == 0) error_ = check();
}

void uring_request::link(const std::vector<std::shared_ptr<uring_request>>& chain) {
    for (std::size_t index = 1; index < chain.size(); ++index) {
        if (chain[index]->entry.opcode == IORING_OP_LINK_TIMEOUT) {
            chain[index - 1]->guard_ = chain[index];
            chain[index]->guarded_ = chain[index - 1];
        } else {
            successors_.push_back(chain[index]);
        }
    }
}

long uring_request::hold_file(int number, bool is_registered) {
    if (!is_registered) {
        TRY(description_of(number));
        return number;
    }
    // No descriptor has such a number.
    const int alias = INT_MAX - as<int>(call().descriptors.size());
    bind(alias, TRY(ring().files.find(as<unsigned>(number))));
    return alias;
}

long uring_request::hold_own_file() {
    const long number = TRY(hold_file(entry.fd, has(entry.flags, IOSQE_FIXED_FILE)));
    file_ = TRY(description_of(as<int>(number)));
    return number;
}

void uring_request::advance() {
    // A step may close the last description that holds the ring.
    const std::shared_ptr<uring> owner = ring_.lock();
    operation::advance();
}

result<pace> uring_request::prepare() {
    if (guard_ && !guard_->has_started()) guard_->start_soon();
    return begin();
}

bool uring_request::post_more(long result) {
    uring& target = ring();
    if (target.has_overflow() || target.unread_completions() == target.completion_entries)
        return false;
    target.post({entry.user_data, as<int>(result),
                 std::exchange(completion_flags_, 0) | IORING_CQE_F_MORE});
    return true;
}

void uring_request::on_end(long result) {
    const bool has_failed = is_failure(result);
    const bool skips_success = has(entry.flags, IOSQE_CQE_SKIP_SUCCESS);
    file_ = nullptr;
    const std::shared_ptr<uring> owner = ring_.lock();
    if (owner && !is_silent_ && (has_failed || !skips_success)) {
        if (entry.opcode == IORING_OP_TIMEOUT) ++owner->timeouts;
        owner->post({entry.user_data, as<int>(result), completion_flags_});
    }
    const bool breaks_chain = has_failed && !has(entry.flags, IOSQE_IO_HARDLINK);
    if (const std::shared_ptr<uring_request> guard = std::move(guard_)) guard->cancel();
    std::list<std::shared_ptr<uring_request>> rest = std::move(successors_);
    // They have ended if their process or their ring has.
    while (!rest.empty() && rest.front()->has_ended()) rest.pop_front();
    if (breaks_chain || !owner) {
        for (const std::shared_ptr<uring_request>& each : rest) {
            // If a request that skips its success fails, its completion stands for the chain.
            each->is_silent_ = skips_success;
            each->end(-ECANCELED);
        }
    } else if (!rest.empty()) {
        const std::shared_ptr<uring_request> next = std::move(rest.front());
        rest.pop_front();
        next->successors_ = std::move(rest);
        next->start_soon();
    }
    if (owner) owner->remove(*this);
}

}  // namespace partita::guest::async
