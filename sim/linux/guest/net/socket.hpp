#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "../files/description.hpp"
#include "socket_address.hpp"
#include "socket_options.hpp"

namespace partita::guest {

/// Ancillary data other than descriptors.
struct control_message {
    int level = 0;
    int type = 0;
    std::string data;
};

using passed_descriptions = std::vector<std::shared_ptr<description>>;

/// Everything about one send or receive except its bytes.
struct socket_message {
    int flags = 0;         ///< of the call
    int result_flags = 0;  ///< of a receive, such as MSG_TRUNC
    socket_address address{};
    std::vector<control_message> controls{};
    passed_descriptions rights{};

    template <typename Value>
    void add_control(int level, int type, const Value& value) {
        controls.push_back({level, type, std::string(raw_bytes(value))});
    }
};

struct socket_kind {
    int family = 0;
    int type = 0;
    int protocol_number = 0;
};

/// What all kinds of sockets have in common. No function waits; see `description`.
///
/// It has more virtual functions than the style allows, because each stands for a system call.
class socket : public description {
   public:
    static constexpr category own_kind = category::socket;
    /// net.core.somaxconn.
    static constexpr unsigned backlog_max = 4096;
    /// What Linux charges to a buffer for each datagram, in addition to its payload.
    static constexpr std::size_t datagram_overhead = 768;

    socket(const socket_kind&, unsigned owner);
    ~socket() override;

    long read(io_buffer&) final;
    long write(io_buffer&) final;
    long control(unsigned request, long argument) override;
    struct stat status() final;
    std::string link_text() final;

    virtual long bind(const socket_address&) = 0;
    /// A call that may block repeats this after -EAGAIN, -EINPROGRESS and -EALREADY.
    virtual long connect(const socket_address&) = 0;
    /// `queue_max` connections may wait for accept().
    virtual long listen(std::size_t /*queue_max*/) { return -EOPNOTSUPP; }
    virtual result<std::shared_ptr<socket>> accept() { return -EOPNOTSUPP; }
    /// Requires: `direction` is SHUT_RD, SHUT_WR or SHUT_RDWR.
    virtual long shutdown(int /*direction*/) { return -EOPNOTSUPP; }
    [[nodiscard]] virtual socket_address name() const = 0;
    /// With `even_if_ended`, a connection that has ended still has a peer.
    [[nodiscard]] virtual result<socket_address> peer_name(bool even_if_ended) const = 0;

    /// If the buffer's position is not 0, these continue a transfer on a stream.
    virtual long send_message(io_buffer&, const socket_message&) = 0;
    virtual long receive_message(io_buffer&, socket_message&) = 0;

    /// setsockopt and getsockopt. The caller has entered the option's row. These two handle what
    /// is common; a kind of socket overrides them for options that act on its own state.
    virtual long set_option(option_name, std::string_view value);
    virtual result<std::string> option(option_name);
    /// Returns 0 if options of that level apply, and otherwise the error of setsockopt.
    [[nodiscard]] long check_level(int level) const;

    [[nodiscard]] virtual bool is_listening() const { return false; }
    /// FIONREAD and SIOCOUTQ.
    [[nodiscard]] virtual long unread_bytes() const = 0;
    [[nodiscard]] virtual long unsent_bytes() const { return 0; }

    [[nodiscard]] bool may_block(int call_flags = 0) const {
        return !has(flags, O_NONBLOCK) && !has(call_flags, MSG_DONTWAIT);
    }

    const int family;
    const int type;
    const int protocol_number;
    const unsigned creator;  ///< a user

   protected:
    /// Returns the pending error as a negative errno, or 0, and clears it.
    long take_error() { return -std::exchange(error_, 0); }
    /// Sets the flags below and wakes all waiters.
    void shut(int direction);
    /// The bits of poll() that follow from the error and the flags below.
    [[nodiscard]] unsigned ending_events() const;
    /// Returns -EPIPE, after raising SIGPIPE unless the message forbids that.
    static long broken_pipe(const socket_message&);
    /// Copies a datagram into the buffer, and returns the result of the receive.
    static long copy_datagram(std::string_view payload, io_buffer&, socket_message&);
    /// Adds the control message of SO_TIMESTAMP or SO_TIMESTAMPNS. `arrival` is a wall time.
    void add_timestamp(socket_message&, long arrival) const;

    socket_options options_;
    int error_ = 0;  ///< SO_ERROR
    bool is_receive_shut_ = false;
    bool is_send_shut_ = false;
};

/// The node's sockets, by age.
std::map<ino_t, socket*>& all_sockets();

}  // namespace partita::guest
