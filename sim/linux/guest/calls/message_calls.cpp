#include <algorithm>

#include "../files/descriptor_table.hpp"
#include "dispatch.hpp"
#include "socket_arguments.hpp"

// The calls that send and receive on sockets.
namespace partita::guest {
namespace {

constexpr std::size_t control_bytes_max = 20'480;  // net.core.optmem_max
constexpr std::size_t passed_descriptors_max = 253;

/// Both return -EAGAIN as `blocked` if the call may block. Unless `is_single`, a transfer on a
/// stream continues where Linux does so; it then uses call_state::progress.
long send_on(socket& target, io_buffer& buffer, const socket_message& message, bool is_single) {
    const bool nonblocking = has(message.flags, MSG_DONTWAIT);
    const auto attempt = [&](io_buffer& rest) { return target.send_message(rest, message); };
    const long outcome = target.type == SOCK_STREAM && !is_single
                             ? transfer_all(target, buffer, POLLOUT, nonblocking, attempt)
                             : or_wait(target, attempt(buffer), POLLOUT, nonblocking);
    if (outcome > 0) count_activity();
    return traced(buffer, outcome);
}

long receive_on(socket& target, io_buffer& buffer, socket_message& message, bool is_single) {
    const bool nonblocking = has(message.flags, MSG_DONTWAIT) ||
                             (has(message.flags, MSG_ERRQUEUE) && target.family != AF_UNIX);
    const auto attempt = [&](io_buffer& rest) {
        return message.rights.empty() ? target.receive_message(rest, message) : 0;
    };
    const bool fills = target.type == SOCK_STREAM && !is_single &&
                       has(message.flags, MSG_WAITALL) && !has(message.flags, MSG_PEEK | MSG_OOB);
    const long outcome = fills ? transfer_all(target, buffer, POLLIN, nonblocking, attempt)
                               : or_wait(target, attempt(buffer), POLLIN, nonblocking);
    if (outcome > 0 && !has(message.flags, MSG_PEEK)) count_activity();
    // With MSG_TRUNC, TCP leaves the buffer as it is.
    return has(message.flags, MSG_TRUNC) ? outcome : traced(buffer, outcome);
}

// ---- ancillary data ----

long read_passed_descriptors(std::string_view numbers, passed_descriptions& rights) {
    if (rights.size() + numbers.size() / sizeof(int) > passed_descriptors_max) return -EINVAL;
    for (; numbers.size() >= sizeof(int); numbers.remove_prefix(sizeof(int))) {
        rights.push_back(
            TRY(description_of(from_raw_bytes<int>(numbers), true))->shared_from_this());
    }
    return 0;
}

long read_controls(const msghdr& header, socket_message& message) {
    if (header.msg_controllen > control_bytes_max) return -ENOBUFS;
    const std::string bytes =
        TRY(read_bytes({as<long>(header.msg_control)}, header.msg_controllen));
    for (std::size_t start = 0; start + sizeof(cmsghdr) <= bytes.size();) {
        const std::string_view rest = std::string_view(bytes).substr(start);
        const auto control = from_raw_bytes<cmsghdr>(rest);
        if (control.cmsg_len < sizeof control || control.cmsg_len > rest.size()) return -EINVAL;
        const std::string_view data =
            rest.substr(sizeof control, control.cmsg_len - sizeof control);
        if (control.cmsg_level == SOL_SOCKET && control.cmsg_type == SCM_RIGHTS) {
            TRY(read_passed_descriptors(data, message.rights));
        } else {
            message.controls.push_back({control.cmsg_level, control.cmsg_type, std::string(data)});
        }
        start += CMSG_ALIGN(control.cmsg_len);
    }
    return 0;
}

/// Appends as much of a control message as fits. Returns false if that is not all.
bool append_control(std::string& bytes, std::size_t capacity, const control_message& control) {
    const std::size_t space = capacity - bytes.size();
    if (space < sizeof(cmsghdr)) return false;
    const std::string_view data = std::string_view(control.data).substr(0, space - sizeof(cmsghdr));
    cmsghdr header{};
    header.cmsg_len = sizeof header + data.size();
    header.cmsg_level = control.level;
    header.cmsg_type = control.type;
    bytes.append(raw_bytes(header)).append(data);
    bytes.resize(std::min(CMSG_ALIGN(bytes.size()), capacity));
    return data.size() == control.data.size();
}

/// Encodes the ancillary data of a received message, and opens the descriptors that fit.
std::string encode_controls(socket_message& message, std::size_t capacity) {
    std::string bytes;
    for (const control_message& control : message.controls) {
        if (!append_control(bytes, capacity, control)) message.result_flags |= MSG_CTRUNC;
    }
    const int open_flags = has(message.flags, MSG_CMSG_CLOEXEC) ? O_CLOEXEC : 0;
    control_message numbers{SOL_SOCKET, SCM_RIGHTS, {}};
    for (const std::shared_ptr<description>& passed : message.rights) {
        const bool fits = bytes.size() + CMSG_LEN(numbers.data.size() + sizeof(int)) <= capacity;
        const long number = fits ? add_descriptor(passed, open_flags) : -EMFILE;
        if (number < 0) {
            message.result_flags |= MSG_CTRUNC;
            break;
        }
        numbers.data += raw_bytes(as<int>(number));
    }
    if (!numbers.data.empty()) append_control(bytes, capacity, numbers);
    return bytes;
}

// ---- the calls ----

long send_to(int number, user<char> bytes, std::size_t size, int flags, user<char> address,
             int address_size) {
    socket* const target = TRY(socket_of(number));
    io_buffer buffer = TRY(io_buffer::of_user(bytes, size));
    socket_message message{.flags = flags};
    if (!address.is_null()) message.address = TRY(read_socket_address(address, address_size));
    return send_on(*target, buffer, message, false);
}

long receive_from(int number, user<char> bytes, std::size_t size, int flags, user<char> address,
                  user<int> address_size) {
    socket* const target = TRY(socket_of(number));
    io_buffer buffer = TRY(io_buffer::of_user(bytes, size));
    socket_message message{.flags = flags};
    const long count = TRY(receive_on(*target, buffer, message, false));
    if (!address.is_null()) TRY(write_socket_address(message.address, address, address_size));
    return count;
}

result<io_buffer> buffer_of_header(const msghdr& header) {
    if (header.msg_iovlen > UIO_MAXIOV) return -EMSGSIZE;
    return io_buffer::of_vector({as<long>(header.msg_iov)}, header.msg_iovlen);
}

long send_with_header(socket& target, user<msghdr> pointer, int flags, bool is_single) {
    const msghdr header = TRY(pointer.read());
    io_buffer buffer = TRY(buffer_of_header(header));
    socket_message message{.flags = flags};
    if (header.msg_name != nullptr) {
        const int size = std::min(as<int>(header.msg_namelen), as<int>(socket_address::bytes_max));
        message.address = TRY(read_socket_address({as<long>(header.msg_name)}, size));
    }
    if (header.msg_controllen != 0) TRY(read_controls(header, message));
    return send_on(target, buffer, message, is_single);
}

long receive_with_header(socket& target, user<msghdr> pointer, int flags, bool is_single) {
    const msghdr header = TRY(pointer.read());
    io_buffer buffer = TRY(buffer_of_header(header));
    if (header.msg_name != nullptr && as<int>(header.msg_namelen) < 0) return -EINVAL;
    socket_message message{.flags = flags, .result_flags = flags & MSG_CMSG_CLOEXEC};
    const long count = TRY(receive_on(target, buffer, message, is_single));
    const auto field = [&](std::size_t offset) { return pointer.address + as<long>(offset); };
    if (header.msg_name != nullptr) {
        TRY(write_socket_address(message.address, {as<long>(header.msg_name)},
                                 {field(offsetof(msghdr, msg_namelen))}));
    }
    const std::string controls =
        encode_controls(message, header.msg_control == nullptr ? 0 : header.msg_controllen);
    TRY(copy_to_user(as<long>(header.msg_control), controls.data(), controls.size()));
    TRY(user<std::size_t>{field(offsetof(msghdr, msg_controllen))}.write(controls.size()));
    TRY(user<int>{field(offsetof(msghdr, msg_flags))}.write(message.result_flags));
    return count;
}

/// Calls `transfer(header)` for each message until it fails or `is_done()`. Returns the number of
/// messages, or the error if there are none.
long transfer_messages(user<mmsghdr> headers, unsigned count, const auto& transfer,
                       const auto& is_done) {
    long& total = this_thread().call.progress;
    while (total < std::min<long>(count, UIO_MAXIOV)) {
        const long address = (headers + as<std::size_t>(total)).address;
        const long size = transfer(user<msghdr>{address});
        if (size < 0) return size == blocked || total == 0 ? size : total;
        TRY(user<int>{address + as<long>(offsetof(mmsghdr, msg_len))}.write(as<int>(size)));
        ++total;
        if (is_done()) break;
    }
    return total;
}

long send_messages(int number, user<mmsghdr> headers, unsigned count, int flags) {
    socket* const target = TRY(socket_of(number));
    // No message may follow a part of one.
    const auto is_full = [&] {
        return target->type == SOCK_STREAM && !has(target->events(), POLLOUT);
    };
    return transfer_messages(
        headers, count,
        [&](user<msghdr> header) { return send_with_header(*target, header, flags, true); },
        is_full);
}

/// As on Linux, the timeout is checked only after each message.
long receive_messages(int number, user<mmsghdr> headers, unsigned count, int flags,
                      user<timespec> timeout) {
    socket* const target = TRY(socket_of(number));
    call_state& call = this_thread().call;
    if (call.scratch == nullptr) {
        const long duration = timeout.is_null() ? never : TRY(nanoseconds(TRY(timeout.read())));
        call.scratch = std::make_shared<long>(deadline_after(duration));
    }
    const long deadline = *static_cast<long*>(call.scratch.get());
    const auto receive = [&](user<msghdr> header) {
        const bool has_enough = call.progress > 0 && has(flags, MSG_WAITFORONE);
        return receive_with_header(*target, header, has_enough ? flags | MSG_DONTWAIT : flags,
                                   true);
    };
    const long total =
        TRY(transfer_messages(headers, count, receive, [&] { return now() >= deadline; }));
    if (deadline != never) TRY(timeout.write(to_timespec(std::max(0L, deadline - now()))));
    return total;
}

}  // namespace

void add_message_calls() {
    on(SYS_sendto, send_to);
    on(SYS_recvfrom, receive_from);
    on(SYS_sendmsg, [](int number, user<msghdr> header, int flags) -> long {
        return send_with_header(*TRY(socket_of(number)), header, flags, false);
    });
    on(SYS_recvmsg, [](int number, user<msghdr> header, int flags) -> long {
        return receive_with_header(*TRY(socket_of(number)), header, flags, false);
    });
    on(SYS_sendmmsg, send_messages);
    on(SYS_recvmmsg, receive_messages);
}

}  // namespace partita::guest
