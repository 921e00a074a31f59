#include <linux/aio_abi.h>

#include <array>

#include "ring_support.hpp"
#include "support.hpp"

namespace conformance {
namespace {

aio_context_t new_aio_context() {
    aio_context_t context = 0;
    OK(SYS(io_setup, 8, &context));
    return context;
}

iocb aio_block(std::uint16_t opcode, int file, const void* buffer = nullptr, std::size_t size = 0) {
    iocb block{};
    block.aio_lio_opcode = opcode;
    block.aio_fildes = static_cast<unsigned>(file);
    block.aio_buf = address_of(buffer);
    block.aio_nbytes = size;
    return block;
}

iocb aio_poll_block(int file) {
    iocb block = aio_block(IOCB_CMD_POLL, file);
    block.aio_buf = POLLIN;
    return block;
}

long submit_block(aio_context_t context, iocb& block) {
    iocb* list = &block;
    return SYS(io_submit, context, 1L, &list);
}

io_event next_aio_event(aio_context_t context) {
    io_event event{};
    EQ(SYS(io_getevents, context, 1L, 1L, &event, nullptr), 1);
    return event;
}

long run_block(aio_context_t context, iocb block) {
    OK(submit_block(context, block));
    return next_aio_event(context).res;
}

TEST(native_aio, transfers_and_syncs_report_their_results) {
    const aio_context_t context = new_aio_context();
    const int file = create("file", "......");
    iocb write = aio_block(IOCB_CMD_PWRITE, file, "abc", 3);
    write.aio_offset = 2;
    write.aio_data = 77;
    EQ(submit_block(context, write), 1);
    EQ(contents("file"), "..abc.");  // without O_DIRECT, it is complete already
    const io_event event = next_aio_event(context);
    EQ(event.data, 77);
    EQ(event.obj, address_of(&write));
    EQ(event.res, 3);
    const std::string text = "xy";
    const std::array parts{buffer_of(text), buffer_of(text)};
    EQ(run_block(context, aio_block(IOCB_CMD_PWRITEV, file, parts.data(), 2)), 4);
    EQ(run_block(context, aio_block(IOCB_CMD_FSYNC, file)), 0);
    EQ(run_block(context, aio_block(IOCB_CMD_FDSYNC, file)), 0);
    std::string bytes(8, '-');
    EQ(run_block(context, aio_block(IOCB_CMD_PREAD, file, bytes.data(), 8)), 6);
    EQ(bytes, "xyxyc.--");
    const iovec whole = buffer_of(bytes);
    EQ(run_block(context, aio_block(IOCB_CMD_PREADV, file, &whole, 1)), 6);
    EQ(run_block(context, aio_block(IOCB_CMD_PREAD, file, bad_address(), 8)), -EFAULT);
    OK(SYS(io_destroy, context));
    FAILS(SYS(io_destroy, context), EINVAL);
}

TEST(native_aio, malformed_requests_fail_at_their_submission) {
    aio_context_t context = 0;
    FAILS(SYS(io_setup, 0, &context), EINVAL);
    FAILS(SYS(io_setup, 8, bad_address()), EFAULT);
    context = new_aio_context();
    FAILS(SYS(io_setup, 8, &context), EINVAL);
    const int file = create("file");
    const auto submit = [&](iocb block) { return submit_block(context, block); };
    FAILS(submit(aio_block(IOCB_CMD_PREAD, closed_descriptor)), EBADF);
    FAILS(submit(aio_block(IOCB_CMD_PWRITE, open("file", O_RDONLY), "a", 1)), EBADF);
    FAILS(submit(aio_block(IOCB_CMD_NOOP, file)), EINVAL);
    FAILS(submit(aio_block(IOCB_CMD_FSYNC, file, nullptr, 1)), EINVAL);
    FAILS(submit(aio_block(IOCB_CMD_FSYNC, make_pipe().writer)), EINVAL);
    FAILS(submit(aio_block(IOCB_CMD_PREADV, file, bad_address(), 1)), EFAULT);
    iocb sync = aio_block(IOCB_CMD_FSYNC, file);
    FAILS(submit_block(context + page, sync), EINVAL);
    std::array<void*, 2> list{&sync, bad_address()};
    EQ(SYS(io_submit, context, 2L, list.data()), 1);
    FAILS(SYS(io_getevents, context, 2L, 1L, nullptr, nullptr), EINVAL);
    EQ(run_child([&] { FAILS(submit_block(context, sync), EINVAL); }), 0);
}

TEST(native_aio, a_poll_completes_later_and_notifies_an_eventfd) {
    const aio_context_t context = new_aio_context();
    const auto [reader, writer] = make_pipe();
    const int counter = OK(eventfd(0, 0));
    iocb poll = aio_poll_block(reader);
    poll.aio_flags = IOCB_FLAG_RESFD;
    poll.aio_resfd = static_cast<unsigned>(counter);
    OK(submit_block(context, poll));
    io_event event{};
    EQ(SYS(io_getevents, context, 1L, 1L, &event, &short_time), 0);
    EQ(ready(counter, POLLIN), 0);
    put(writer, "a");
    EQ(await(counter), POLLIN);
    CHECK((next_aio_event(context).res & POLLIN) != 0);
    FAILS(SYS(io_cancel, context, &poll, &event), EINVAL);
}

TEST(native_aio, a_cancelled_poll_has_an_event) {
    const aio_context_t context = new_aio_context();
    iocb poll = aio_poll_block(make_pipe().reader);
    OK(submit_block(context, poll));
    io_event event{};
    FAILS(SYS(io_cancel, context, &poll, &event), EINPROGRESS);
    EQ(next_aio_event(context).res, 0);
    OK(submit_block(context, poll));
    OK(SYS(io_destroy, context));
}

TEST(native_aio, a_program_can_take_events_from_the_ring) {
    enum { slots = 1, head, tail, magic, header_words = 8 };
    const aio_context_t context = new_aio_context();
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the id of a context is its address
    auto* const words = reinterpret_cast<std::atomic<unsigned>*>(context);
    EQ(words[magic].load(), 0xa10a10a1);
    const int file = create("file", "abc");
    std::string bytes(8, '-');
    iocb read = aio_block(IOCB_CMD_PREAD, file, bytes.data(), 8);
    for (unsigned round = 0; round < 2 * words[slots]; ++round) {
        read.aio_data = round;
        OK(submit_block(context, read));
        EQ(words[tail].load(), (words[head] + 1) % words[slots]);
        EQ(reinterpret_cast<io_event*>(words + header_words)[words[head]].data, round);
        words[head] = words[tail].load();
    }
    unsigned accepted = 0;
    while (submit_block(context, read) == 1) ++accepted;
    EQ(errno, EAGAIN);
    CHECK(accepted >= 8 && accepted < words[slots]);
    words[head] = UINT_MAX;
    io_event event{};
    OK(SYS(io_getevents, context, 0L, 1L, &event, &no_time));
}

TEST(native_aio, a_signal_that_the_mask_allows_ends_the_wait) {
    const aio_context_t context = new_aio_context();
    catch_signal(SIGUSR1);
    block_signal(SIGUSR1);
    OK(raise(SIGUSR1));
    const sigset_t none = signal_set({});
    const std::array mask{address_of(&none), mask_size};
    io_event event{};
    FAILS(SYS(io_pgetevents, context, 1L, 1L, &event, nullptr, mask.data()), EINTR);
    EQ(caught(SIGUSR1), 1);
    CHECK(is_blocked(SIGUSR1));
}

TEST(native_aio, a_direct_write_survives_the_exit_of_its_process) {
    create("file", std::string(page, '.'));
    EQ(run_child([] {
           alignas(page) static std::array<char, page> data;
           data.fill('a');
           // A file system without O_DIRECT writes at once.
           const int direct = open("file", O_WRONLY | O_DIRECT);
           const int file = direct >= 0 ? direct : OK(open("file", O_WRONLY));
           iocb write = aio_block(IOCB_CMD_PWRITE, file, data.data(), page);
           OK(submit_block(new_aio_context(), write));
       }),
       0);
    EQ(contents("file"), std::string(page, 'a'));
}

}  // namespace
}  // namespace conformance
