#include <sys/inotify.h>

#include "support.hpp"

namespace conformance {
namespace {

/// The queued events as "MASK NAME" with a hexadecimal mask, separated by commas.
std::string changes(int watcher) {
    alignas(inotify_event) char buffer[page];
    const long size = read(watcher, buffer, sizeof buffer);
    std::string text;
    for (long offset = 0; offset < size;) {
        const auto* event = reinterpret_cast<const inotify_event*>(buffer + offset);
        char mask[16];
        std::snprintf(mask, sizeof mask, "%x", event->mask);
        text += (text.empty() ? "" : ", ") + std::string(mask);
        if (event->len > 0) text += std::string(" ") + event->name;
        offset += static_cast<long>(sizeof *event + event->len);
    }
    return text;
}

int watch_path(const char* path, std::uint32_t mask) {
    const int watcher = OK(inotify_init1(IN_NONBLOCK));
    EQ(inotify_add_watch(watcher, path, mask), 1);
    return watcher;
}

TEST(inotify, a_directory_reports_changes_of_its_files) {
    const int watcher = watch_path(".", IN_ALL_EVENTS);
    close(create("a", "abc"));
    EQ(changes(watcher), "100 a, 20 a, 2 a, 8 a");
    contents("a");
    EQ(changes(watcher), "20 a, 1 a, 10 a");
    OK(chmod("a", 0600));
    OK(unlink("a"));
    OK(mkdir("b", 0777));
    EQ(changes(watcher), "4 a, 200 a, 40000100 b");
}

TEST(inotify, both_halves_of_a_rename_share_a_cookie) {
    create("a");
    const int watcher = watch_path(".", IN_MOVE);
    OK(rename("a", "b"));
    constexpr std::size_t event_size = 2 * sizeof(inotify_event);  // with the padded name
    EQ(query(watcher, FIONREAD), 2 * event_size);
    EQ(take(watcher, sizeof(inotify_event)), "EINVAL");
    inotify_event from{};
    inotify_event to{};
    std::memcpy(&from, take(watcher, event_size).data(), sizeof from);
    std::memcpy(&to, take(watcher, event_size).data(), sizeof to);
    EQ(from.mask, IN_MOVED_FROM);
    EQ(to.mask, IN_MOVED_TO);
    CHECK(from.cookie != 0 && from.cookie == to.cookie);
}

TEST(inotify, a_watch_follows_its_file_and_ends_with_it) {
    const int file = create("a");
    const int watcher = watch_path("a", IN_MODIFY | IN_MOVE_SELF | IN_DELETE_SELF);
    OK(rename("a", "b"));
    put(file, "equal events");
    put(file, "are merged");
    close(file);
    OK(unlink("b"));
    EQ(changes(watcher), "800, 2, 400, 8000");
}

TEST(inotify, watches_can_be_changed_and_removed) {
    const int watcher = watch_path(".", IN_CREATE);
    EQ(inotify_add_watch(watcher, ".", IN_DELETE | IN_MASK_ADD), 1);
    create("a");
    FAILS(inotify_add_watch(watcher, "a", IN_MODIFY | IN_ONLYDIR), ENOTDIR);
    OK(unlink("a"));
    OK(inotify_rm_watch(watcher, 1));
    create("b");
    EQ(changes(watcher), "100 a, 200 a, 8000");
    FAILS(inotify_rm_watch(watcher, 1), EINVAL);
    FAILS(inotify_add_watch(watcher, "missing", IN_MODIFY), ENOENT);
    FAILS(inotify_add_watch(watcher, ".", 0), EINVAL);
}

TEST(inotify, a_reader_waits_for_a_single_shot) {
    const int watcher = OK(OLD_SYS(inotify_init));
    OK(inotify_add_watch(watcher, ".", IN_CREATE | IN_ONESHOT));
    EQ(ready(watcher), 0);
    auto creator = later([] {
        create("a");
        create("b");
    });
    EQ(await(watcher), POLLIN);
    creator.join();
    EQ(changes(watcher), "100 a, 8000");
}

TEST(inotify, only_a_directory_takes_the_older_notifications) {
    OK(fcntl(open(".", O_RDONLY), F_NOTIFY, 0));
    FAILS(fcntl(create("a"), F_NOTIFY, DN_MODIFY), ENOTDIR);
}

}  // namespace
}  // namespace conformance
