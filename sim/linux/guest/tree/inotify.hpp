#pragma once

#include <sys/inotify.h>

#include <deque>

#include "inode.hpp"

namespace partita::guest::tree {

class inotify_instance;

struct inotify_watch {
    inotify_instance* instance = nullptr;
    inode* node = nullptr;
    int id = 0;
    unsigned mask = 0;
    inode_pointer generated{};  ///< keeps an inode that no directory keeps
};

class inotify_instance final : public description {
   public:
    static constexpr category own_kind = category::inotify;
    inotify_instance() : description(own_kind, O_RDONLY) {}
    ~inotify_instance() override;

    long read(io_buffer&) override;
    unsigned events() override { return queue_.empty() ? 0 : readable; }
    long control(unsigned request, long argument) override;
    std::string link_text() override { return "anon_inode:inotify"; }

    /// Returns the id of the watch.
    long add_watch(inode&, unsigned mask);
    long remove_watch(int id);
    void add_event(int id, unsigned mask, unsigned cookie, std::string_view name);

   private:
    std::map<int, inotify_watch> watches_;
    std::deque<std::string> queue_;  // each is a struct inotify_event with its name
    std::size_t queued_bytes_ = 0;
    int last_id_ = 0;
};

/// Reports an event to the watches of the inode.
void report_own_event(inode&, unsigned event);
/// Reports an event, with the entry's name, to the watches of its directory.
void report_name_event(const directory_entry&, unsigned event, unsigned cookie = 0);
/// Both of the above.
void report_event(const directory_entry&, unsigned event);
/// Connects the two events of a rename.
unsigned next_move_cookie();
/// Call when the inode ends.
void end_watches(inode&);

}  // namespace partita::guest::tree
