#include "machine_keeper.hpp"

#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <functional>
#include <tuple>
#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/computer.hpp>
#include <partita/text/shortage.hpp>

#include "machine/cycle_counter.hpp"

namespace partita {

std::shared_ptr<void> share_machines(std::size_t jobs) {
    return detail::machine_keeper::join(jobs);
}

namespace detail {

std::shared_ptr<machine_keeper> machine_keeper::join(std::size_t jobs) {
    static thread_local std::weak_ptr<machine_keeper> current;
    if (std::shared_ptr<machine_keeper> running = current.lock()) return running;
    std::shared_ptr<machine_keeper> keeper(new machine_keeper);
    keeper->limits_ = shelf_limits::within(read_memory_figures().limit_bytes, jobs);
    void* const memory = mmap(nullptr, sizeof(shelf_index), PROT_READ | PROT_WRITE,
                              MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) return nullptr;
    keeper->index_ = static_cast<shelf_index*>(memory);
    owned_descriptor own_end;
    owned_descriptor other_end;
    std::tie(own_end, other_end) = open_socket_pair(SOCK_SEQPACKET);
    if (!own_end) return nullptr;
    keeper->process_ = fork();
    if (keeper->process_ < 0) return nullptr;
    if (keeper->process_ == 0) serve_as_keeper(*other_end, *keeper->index_, keeper->limits_);
    keeper->socket_ = std::move(own_end);
    keeper->parent_ = getpid();
    current = keeper;
    return keeper;
}

machine_keeper::~machine_keeper() {
    if (parent_ == getpid()) {
        send({.verb = keeper_verb::quit});
        while (waitpid(process_, nullptr, 0) < 0 && errno == EINTR) continue;
    }
    if (index_ != nullptr) munmap(index_, sizeof(shelf_index));
}

bool machine_keeper::send(keeper_request request, std::string_view data,
                          std::span<const int> passed) const {
    request.sender = getpid();
    expect_process(process_);
    return pass_descriptors(*socket_, bytes_of_items<keeper_request>({&request, 1}).append(data),
                            passed);
}

passed_message machine_keeper::ask(const keeper_request& request, int passed) const {
    owned_descriptor own_end;
    owned_descriptor other_end;
    std::tie(own_end, other_end) = open_socket_pair(SOCK_SEQPACKET);
    const std::array descriptors{passed, *other_end};
    if (!own_end || !send(request, {}, std::span(descriptors).subspan(passed < 0 ? 1 : 0)))
        return {};
    // Without this copy, the socket closes when the keeper is done with the request.
    (void)owned_descriptor(std::move(other_end));
    return receive_descriptors(*own_end);
}

// ---- machines ----

result<int> machine_keeper::start(int guest_socket) const {
    const passed_message reply = ask({.verb = keeper_verb::start}, guest_socket);
    if (reply.bytes.empty())
        return fail(error_code::unsupported,
                    "this system refuses a descriptor, or has ended the keeper of the machines; "
                    "raise `ulimit -n`");
    std::string_view text = reply.bytes;
    const int group = take_keeper_request(text).group;
    if (group == 0) return fail(error_code::unsupported, std::string(text));
    return group;
}

void machine_keeper::adopt(std::span<const int> processes) const {
    send({.verb = keeper_verb::adopt, .group = processes.front()}, bytes_of_items(processes));
}

void machine_keeper::end(int group) const { send({.verb = keeper_verb::end, .group = group}); }

// ---- the shelf ----

void machine_keeper::put(shelf_key key, const item& added, bool is_of_setup) const {
    // Only the largest files are listed. The others count again for each snapshot that has them.
    constexpr std::size_t listed_max = passed_bytes_max / 2 / sizeof(protocol::frozen_file);
    std::vector<protocol::frozen_file> files(added.files.begin(), added.files.end());
    std::ranges::sort(files, std::greater{}, &protocol::frozen_file::bytes);
    std::uint64_t bytes = added.bytes;
    for (; files.size() > listed_max; files.pop_back()) bytes += files.back().bytes;
    // The keeper reads from the index whether the item is one of a set-up.
    index_->insert(key, {real_time().count(), is_of_setup});
    send({.verb = keeper_verb::put,
          .group = added.group,
          .note_bytes = static_cast<std::uint32_t>(added.note.size()),
          .key = key,
          .bytes = bytes},
         bytes_of_items<protocol::frozen_file>(files) + added.note, {&added.descriptor, 1});
}

std::optional<machine_keeper::borrowed_item> machine_keeper::get(shelf_key key) const {
    if (!has(key)) return std::nullopt;
    passed_message reply = ask({.verb = keeper_verb::get, .key = key}, -1);
    if (reply.descriptors.empty()) return std::nullopt;
    touch(key);
    std::string_view note = reply.bytes;
    const int group = take_keeper_request(note).group;
    return borrowed_item{std::move(reply.descriptors.front()), group, std::string(note)};
}

void machine_keeper::touch(shelf_key key) const { index_->touch(key, {real_time().count()}); }

void machine_keeper::touch_setup(std::span<const shelf_key> keys, bool is_new) const {
    const std::int64_t now = real_time().count();
    for (const shelf_key each : keys) index_->touch(each, {now, true});
    if (is_new) send({.verb = keeper_verb::end_setup, .time = now});
}

}  // namespace detail
}  // namespace partita
