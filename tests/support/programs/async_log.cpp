// A log of numbers, one in each block of a preallocated file:
//
//     async_log aio|uring|uring-buffered ORDER NUMBER     appends and prints it
//     async_log                                           prints all numbers
//
// The order `together` has a planted bug: it submits the write and the sync at once, and waits for
// both. `waits` and `linked` are its fixes. Rings have further orders:
//
//     position    like `together`, but writes at the descriptor's position
//     sleeps      sleeps between the write and the sync, which is usually long enough
//     range       like `linked`, but syncs only the first byte of the file
//     spins       like `waits`, but looks for the completion in a loop without calls

#include <fcntl.h>
#include <linux/aio_abi.h>

#include <array>
#include <string>
#include <string_view>

#include "../../sim/linux/calls/ring_support.hpp"

namespace {

constexpr long block_bytes = 4096;
constexpr long blocks = 512;

alignas(block_bytes) std::array<char, block_bytes> block;

void require(bool condition) {
    if (!condition) std::exit(1);
}

void create_log() {
    if (access("log", F_OK) != 0) {
        const int file = open("log.new", O_WRONLY | O_CREAT | O_TRUNC, S_IRUSR | S_IWUSR);
        static const std::array<char, blocks * block_bytes> zeros{};
        require(write(file, zeros.data(), zeros.size()) == std::ssize(zeros));
        require(fsync(file) == 0 && rename("log.new", "log") == 0);
    }
    require(fsync(open(".", O_RDONLY)) == 0);
}

/// Returns the offset after the last number.
long scan_log(bool prints) {
    const int file = open("log", O_RDONLY);
    long end = 0;
    for (long offset = 0; file >= 0 && offset < blocks * block_bytes; offset += block_bytes) {
        require(pread(file, block.data(), block_bytes, offset) == block_bytes);
        if (block.front() == '\0') continue;
        if (prints) std::puts(block.data());
        end = offset + block_bytes;
    }
    return end;
}

void commit_with_aio(int file, long offset, std::string_view order) {
    aio_context_t context = 0;
    require(syscall(SYS_io_setup, 2, &context) == 0);
    std::array<iocb, 2> requests{};
    auto& [write, sync] = requests;
    write.aio_fildes = sync.aio_fildes = file;
    write.aio_lio_opcode = IOCB_CMD_PWRITE;
    write.aio_buf = conformance::address_of(block.data());
    write.aio_data = write.aio_nbytes = block_bytes;  // the data is the expected result
    write.aio_offset = offset;
    sync.aio_lio_opcode = IOCB_CMD_FDSYNC;
    std::array list{&write, &sync};
    const long batch = order == "together" ? 2 : 1;
    for (long first = 0; first < std::ssize(list); first += batch) {
        std::array<io_event, 2> events{};
        require(syscall(SYS_io_submit, context, batch, list.data() + first) == batch);
        require(syscall(SYS_io_getevents, context, batch, batch, events.data(), nullptr) == batch);
        for (const io_event& each : events) require(each.res == static_cast<long>(each.data));
    }
}

void commit_with_ring(int file, long offset, std::string_view order) {
    conformance::ring queue;
    const auto await = [&] {
        const auto [id, result, flags] = queue.next();
        require(result == (id == 1 ? block_bytes : 0));
    };
    constexpr useconds_t longer_than_most_writes = 100;
    const bool waits = order == "waits" || order == "spins";
    require(lseek(file, offset, SEEK_SET) == offset);
    queue
        .add(IORING_OP_WRITE, {file, block.data(), block_bytes,
                               static_cast<std::uint64_t>(order == "position" ? -1 : offset)})
        .flags = order == "linked" || order == "range" ? IOSQE_IO_LINK : 0;
    if (waits || order == "sleeps") queue.submit();
    if (order == "sleeps") usleep(longer_than_most_writes);
    while (order == "spins" && queue.completions() == 0) {
    }
    if (waits) await();
    queue.add(IORING_OP_FSYNC, {file, nullptr, order == "range" ? 1U : 0U}).fsync_flags =
        IORING_FSYNC_DATASYNC;
    queue.submit();
    if (!waits) await();
    await();
}

}  // namespace

int main(int count, char** words) {
    if (count != 4) return scan_log(true) < 0;
    const std::string_view interface = words[1];
    create_log();
    const long offset = scan_log(false);
    require(offset < blocks * block_bytes);
    block = {};
    std::string_view(words[3]).copy(block.data(), block_bytes - 1);
    const int file = open("log", O_WRONLY | (interface == "uring-buffered" ? 0 : O_DIRECT));
    (interface == "aio" ? commit_with_aio : commit_with_ring)(file, offset, words[2]);
    const std::string line = std::string(words[3]) + '\n';
    if (interface == "aio") return write(STDOUT_FILENO, line.data(), line.size()) < 0;
    return conformance::ring().run(IORING_OP_WRITE, {STDOUT_FILENO, line.data(), line.size()}) < 0;
}
