#include "inotify.hpp"

#include <sys/ioctl.h>

#include "../base/heap.hpp"
#include "file_system.hpp"
#include "shared_volumes.hpp"

namespace partita::guest::tree {
namespace {

constexpr std::size_t queued_events_max = 16'384;  // the default of Linux

constinit shared_state<unsigned> last_move_cookie;

struct file_event {
    unsigned mask = 0;
    unsigned cookie = 0;
    std::string_view name{};
    bool is_of_removed = false;  ///< IN_EXCL_UNLINK leaves it out
};

void deliver_event(const inode& watched, const file_event& event) {
    if (watched.watches.empty()) return;
    // A watch with IN_ONESHOT removes itself from the original.
    const std::vector<inotify_watch*> watches = watched.watches;
    for (const inotify_watch* const watch : watches) {
        if (!has(watch->mask & IN_ALL_EVENTS, event.mask)) continue;
        if (event.is_of_removed && has(watch->mask, IN_EXCL_UNLINK)) continue;
        watch->instance->add_event(watch->id, event.mask, event.cookie, event.name);
        if (has(watch->mask, IN_ONESHOT)) watch->instance->remove_watch(watch->id);
    }
}

unsigned with_type(const inode& node, unsigned event) {
    const bool has_type = !has(event, IN_MOVE_SELF | IN_DELETE_SELF);
    return node.is_directory() && has_type ? event | IN_ISDIR : event;
}

std::string encode_event(int id, unsigned mask, unsigned cookie, std::string_view name) {
    constexpr std::size_t unit = sizeof(inotify_event);
    const std::size_t name_bytes = name.empty() ? 0 : (name.size() / unit + 1) * unit;
    const std::uint32_t header[] = {as<std::uint32_t>(id), mask, cookie,
                                    as<std::uint32_t>(name_bytes)};
    static_assert(sizeof header == unit);
    std::string record(as<const char*>(&header), unit);
    record.append(name).resize(unit + name_bytes);
    return record;
}

}  // namespace

inotify_instance::~inotify_instance() {
    for (auto& [id, watch] : watches_) std::erase(watch.node->watches, &watch);
}

long inotify_instance::read(io_buffer& buffer) {
    if (queue_.empty()) return -EAGAIN;
    long total = 0;
    while (!queue_.empty() && queue_.front().size() <= buffer.remaining()) {
        total += TRY(buffer.fill(queue_.front()));
        queued_bytes_ -= queue_.front().size();
        queue_.pop_front();
    }
    return total > 0 ? total : -EINVAL;
}

long inotify_instance::control(unsigned request, long argument) {
    return request == FIONREAD ? user<int>{argument}.write(as<int>(queued_bytes_)) : -ENOTTY;
}

long inotify_instance::add_watch(inode& node, unsigned mask) {
    for (inotify_watch* const watch : node.watches) {
        if (watch->instance != this) continue;
        if (has(mask, IN_MASK_CREATE)) return -EEXIST;
        watch->mask = has(mask, IN_MASK_ADD) ? watch->mask | mask : mask;
        return watch->id;
    }
    const int id = ++last_id_;
    inotify_watch& watch = watches_[id] = {.instance = this, .node = &node, .id = id, .mask = mask};
    if (!node.system.accepts_changes()) watch.generated = node.shared_from_this();
    node.watches.push_back(&watch);
    if (is_shared(node)) await_shared_changes();
    return id;
}

long inotify_instance::remove_watch(int id) {
    const auto it = watches_.find(id);
    if (it == watches_.end()) return -EINVAL;
    std::erase(it->second.node->watches, &it->second);
    watches_.erase(it);
    add_event(id, IN_IGNORED, 0, "");
    return 0;
}

void inotify_instance::add_event(int id, unsigned mask, unsigned cookie, std::string_view name) {
    std::string record = queue_.size() < queued_events_max ? encode_event(id, mask, cookie, name)
                                                           : encode_event(-1, IN_Q_OVERFLOW, 0, "");
    if (!queue_.empty() && queue_.back() == record) return;
    queued_bytes_ += record.size();
    queue_.push_back(std::move(record));
    notify(readable);
}

void report_own_event(inode& node, unsigned event) {
    deliver_event(node, {.mask = with_type(node, event)});
}

void report_name_event(const directory_entry& entry, unsigned event, unsigned cookie) {
    if (!entry.parent) return;
    deliver_event(*entry.parent->node, {.mask = with_type(*entry.node, event),
                                        .cookie = cookie,
                                        .name = entry.name,
                                        .is_of_removed = entry.is_removed && event != IN_DELETE});
}

void report_event(const directory_entry& entry, unsigned event) {
    report_name_event(entry, event);
    report_own_event(*entry.node, event);
}

unsigned next_move_cookie() { return ++*last_move_cookie; }

void end_watches(inode& node) {
    report_own_event(node, IN_DELETE_SELF);
    while (!node.watches.empty())
        node.watches.back()->instance->remove_watch(node.watches.back()->id);
}

}  // namespace partita::guest::tree
