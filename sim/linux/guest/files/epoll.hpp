#pragma once

#include <sys/epoll.h>

#include <list>
#include <map>

#include "description.hpp"

namespace partita::guest {

/// A set of interests. Each waits on its description, and joins a list of candidates when that
/// changes, so that a wait costs only as much as it reports.
class epoll_set final : public description {
   public:
    static constexpr category own_kind = category::epoll;
    epoll_set() : description(own_kind) {}

    unsigned events() override;
    std::string link_text() override { return "anon_inode:[eventpoll]"; }

    // An interest is identified by the description and the number under which it was added.
    long add(description&, int number, const epoll_event&);
    long modify(description&, int number, const epoll_event&);
    long remove(description&, int number);
    /// Writes the ready events. Returns their number.
    long collect(user<epoll_event>, int capacity);
    /// The descriptions of all interests, by age.
    [[nodiscard]] std::vector<description*> targets() const;

   private:
    using interest_key = std::pair<ino_t, int>;
    struct interest final : waiter {
        interest(epoll_set& parent, description& source, interest_key name,
                 const epoll_event& wanted)
            : set(parent), target(source), key(name), request(wanted) {}
        ~interest() override { withdraw(); }
        void on_wake(unsigned changed) override;
        void on_close() override;
        [[nodiscard]] unsigned ready_events() const;
        void nominate();
        void withdraw();

        epoll_set& set;
        description& target;
        interest_key key;
        epoll_event request;
        bool is_armed = true;  ///< false after a report with EPOLLONESHOT
        std::optional<std::list<interest*>::iterator> candidacy;
    };

    /// Whether the set is this one or is nested in it, or the nesting is too deep.
    [[nodiscard]] bool reaches(const epoll_set&, int depth) const;

    std::list<interest*> candidates_;  // that may be ready; destroyed after the interests
    std::map<interest_key, interest> interests_;
};

}  // namespace partita::guest
