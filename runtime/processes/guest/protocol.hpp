#pragma once

#include <cstdint>
#include <string>
#include <string_view>

/// The records that the simulator and the guest kernel exchange over their socket. Only one side
/// runs at a time.
namespace partita::guest {

inline constexpr int control_descriptor = 3;
inline constexpr std::int64_t never = INT64_MAX;
inline constexpr std::uint32_t record_bytes_max = 1 << 20;
inline constexpr std::uint32_t first_address = 0x0a000001;  ///< 10.0.0.1

enum class record_kind : std::uint64_t {
    // To the guest.
    configure,  ///< data: working directory; number: traces calls; value: is a snapshot
    host,       ///< data: the next host name; number: whether it is this node
    file,       ///< data: a name on the disk; number: its file number
    content,    ///< data at offset `value` of the last file
    input,      ///< data for standard input
    seed,       ///< number: the seed of random bytes
    run,        ///< number: monotonic time; value: wall time; both in nanoseconds
    reply,      ///< to a disk request; number: a file number, 0 or -errno

    // To the simulator.
    snapshot,  ///< number: whether the process can be forked
    forked,    ///< number: the process id
    output,    ///< data written to descriptor `number`
    limit,     ///< data: see program_limit
    call,      ///< number: the call; value: its result; data: its path
    idle,      ///< all threads wait; number: the first deadline
    exit,      ///< number: a status as from wait()
    refused,   ///< data: the reason; number: a system call, or -1

    // Disk requests. A name is relative to the working directory; a directory's ends in `/`.
    create,  ///< data: name
    write,   ///< data at offset `value` of file `number`
    resize,  ///< file `number` to `value` bytes
    sync,    ///< file `number`, or all names if 0
    rename,  ///< data: two names, of which the first has `value` bytes
    remove,  ///< data: name

    // Packets, in both directions.
    connect,
    accept,
    data,
    finish,
    reset,  ///< number: errno
    datagram,
};

/// Identifies a connection at one of its ends.
struct route {
    std::uint32_t peer_address = 0;
    std::uint32_t peer_port = 0;
    std::uint32_t port = 0;
    auto operator<=>(const route&) const = default;
};

/// Followed by `size` bytes of data. Has no padding, so equal records have equal bytes.
struct record {
    record_kind kind{};
    std::int64_t number = 0;
    std::int64_t value = 0;
    guest::route route{};
    std::uint32_t thread = 0;
    std::uint32_t digest = 0;
    std::uint32_t size = 0;
};

inline void append_record(std::string& buffer, record header, std::string_view data) {
    header.size = static_cast<std::uint32_t>(data.size());
    buffer.append(reinterpret_cast<const char*>(&header), sizeof header).append(data);
}

}  // namespace partita::guest
