#include "call_table.hpp"

#include <asm/ioctls.h>
#include <errno.h>
#include <fcntl.h>

namespace partita::protocol {
namespace {

constexpr std::string_view no_terminal = "no descriptor is a terminal";
/// TCGETS2, whose macro needs a structure that conflicts with those of the C library.
constexpr unsigned wide_terminal_request = 0x802c542a;

constexpr table_row descriptor_rows[] = {
    PARTITA_CALL(read),
    PARTITA_CALL(write),
    PARTITA_CALL(readv),
    PARTITA_CALL(writev),
    PARTITA_CALL(pread64),
    PARTITA_CALL(pwrite64),
    PARTITA_CALL(preadv),
    PARTITA_CALL(pwritev),
    PARTITA_CALL(preadv2),
    PARTITA_CALL(pwritev2),
    PARTITA_CALL(sendfile),
    PARTITA_CALL(splice),
    PARTITA_CALL(tee),
    PARTITA_CALL(vmsplice),
    PARTITA_CALL(copy_file_range),
    PARTITA_CALL(close),
    PARTITA_CALL(close_range),
    PARTITA_CALL(dup),
    PARTITA_CALL(dup2),
    PARTITA_CALL(dup3),
    PARTITA_CALL(fcntl),
    PARTITA_CALL(ioctl),
    PARTITA_CALL(pipe),
    PARTITA_CALL(pipe2).partial("a pipe of packets (O_DIRECT)"),
    PARTITA_CALL(poll),
    PARTITA_CALL(ppoll),
    PARTITA_CALL(select),
    PARTITA_CALL(pselect6),
    PARTITA_CALL(epoll_create),
    PARTITA_CALL(epoll_create1),
    PARTITA_CALL(epoll_ctl),
    PARTITA_CALL(epoll_wait),
    PARTITA_CALL(epoll_pwait),
    PARTITA_CALL(eventfd),
    PARTITA_CALL(eventfd2),
    PARTITA_CALL(timerfd_create),
    PARTITA_CALL(timerfd_settime),
    PARTITA_CALL(timerfd_gettime),
    PARTITA_CALL(signalfd),
    PARTITA_CALL(signalfd4),
    PARTITA_CALL(epoll_pwait2).absent(ENOSYS, "newer than Linux 5.10"),
    PARTITA_CALL(io_uring_setup)
        .partial("a ring that starts disabled, and the flags of Linux 5.19 or later, such as "
                 "SINGLE_ISSUER"),
    PARTITA_CALL(io_uring_enter),
    PARTITA_CALL(io_uring_register).partial("personalities and restrictions"),
    PARTITA_CALL(io_setup),
    PARTITA_CALL(io_destroy),
    PARTITA_CALL(io_submit),
    PARTITA_CALL(io_cancel),
    PARTITA_CALL(io_getevents),
    PARTITA_CALL(io_pgetevents),
    PARTITA_FCNTL(F_DUPFD),
    PARTITA_FCNTL(F_DUPFD_CLOEXEC),
    PARTITA_FCNTL(F_GETFD),
    PARTITA_FCNTL(F_SETFD),
    PARTITA_FCNTL(F_GETFL),
    PARTITA_FCNTL(F_SETFL),
    PARTITA_FCNTL(F_GETOWN),
    PARTITA_FCNTL(F_SETOWN),
    PARTITA_FCNTL(F_GETOWN_EX),
    PARTITA_FCNTL(F_SETOWN_EX),
    PARTITA_FCNTL(F_GETSIG),
    PARTITA_FCNTL(F_SETSIG),
    PARTITA_FCNTL(F_GETPIPE_SZ),
    PARTITA_FCNTL(F_SETPIPE_SZ),
    PARTITA_FCNTL(F_GET_RW_HINT).absent(EINVAL, "a hint for solid-state disks"),
    PARTITA_FCNTL(F_SET_RW_HINT).absent(EINVAL, "a hint for solid-state disks"),
    PARTITA_IOCTL(FIOCLEX),
    PARTITA_IOCTL(FIONCLEX),
    PARTITA_IOCTL(FIONBIO),
    PARTITA_IOCTL(FIOASYNC),
    PARTITA_IOCTL(FIONREAD),
    PARTITA_IOCTL(TCGETS).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TCSETS).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TCSETSW).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TCSETSF).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TCFLSH).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TCSBRK).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TCXONC).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TIOCGWINSZ).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TIOCSWINSZ).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TIOCGPGRP).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TIOCSPGRP).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TIOCGSID).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TIOCSCTTY).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TIOCNOTTY).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TIOCGPTN).absent(ENOTTY, no_terminal),
    PARTITA_IOCTL(TIOCSPTLCK).absent(ENOTTY, no_terminal),
    PARTITA_ROW(ioctl, wide_terminal_request, "ioctl TCGETS2").absent(ENOTTY, no_terminal),
};

}  // namespace

constinit const table_section descriptor_section{"Descriptors", descriptor_rows};

}  // namespace partita::protocol
