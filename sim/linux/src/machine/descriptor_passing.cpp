#include "descriptor_passing.hpp"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include <partita/text/assert.hpp>

namespace partita::detail {
namespace {

struct descriptor_room {
    alignas(cmsghdr) std::array<char, CMSG_SPACE(passed_descriptors_max * sizeof(int))> bytes{};
};

}  // namespace

owned_descriptor::~owned_descriptor() {
    if (number_ >= 0) close(number_);
}

std::pair<owned_descriptor, owned_descriptor> open_socket_pair(int type) {
    std::array<int, 2> ends{};
    if (socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ends.data()) != 0) return {};
    return {owned_descriptor(ends[0]), owned_descriptor(ends[1])};
}

bool pass_descriptors(int socket, std::string_view bytes, std::span<const int> descriptors) {
    PARTITA_ASSERT(!bytes.empty() && bytes.size() <= passed_bytes_max &&
                   descriptors.size() <= passed_descriptors_max);
    iovec part{const_cast<char*>(bytes.data()), bytes.size()};
    descriptor_room control;
    msghdr message{};
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    if (!descriptors.empty()) {
        message.msg_control = control.bytes.data();
        message.msg_controllen = CMSG_SPACE(descriptors.size_bytes());
        cmsghdr* const header = CMSG_FIRSTHDR(&message);
        header->cmsg_len = CMSG_LEN(descriptors.size_bytes());
        header->cmsg_level = SOL_SOCKET;
        header->cmsg_type = SCM_RIGHTS;
        std::memcpy(CMSG_DATA(header), descriptors.data(), descriptors.size_bytes());
    }
    return TEMP_FAILURE_RETRY(sendmsg(socket, &message, MSG_NOSIGNAL)) > 0;
}

passed_message receive_descriptors(int socket, int flags) {
    std::array<char, passed_bytes_max> buffer;
    iovec part{buffer.data(), buffer.size()};
    descriptor_room control;
    msghdr message{};
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    message.msg_control = control.bytes.data();
    message.msg_controllen = control.bytes.size();
    const ssize_t count = TEMP_FAILURE_RETRY(recvmsg(socket, &message, flags | MSG_CMSG_CLOEXEC));
    passed_message result;
    result.is_closed = count == 0 || (count < 0 && errno != EAGAIN);
    if (count <= 0) return result;
    result.bytes.assign(buffer.data(), static_cast<std::size_t>(count));
    const cmsghdr* const header = CMSG_FIRSTHDR(&message);
    for (std::size_t end = sizeof(int); header != nullptr && CMSG_LEN(end) <= header->cmsg_len;
         end += sizeof(int)) {
        int number = -1;
        std::memcpy(&number, CMSG_DATA(header) + end - sizeof number, sizeof number);
        result.descriptors.emplace_back(number);
    }
    return result;
}

}  // namespace partita::detail
