#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "../common/members.hpp"
#include "database.hpp"

namespace partita::gossip {

inline constexpr std::string_view gossiper_name = "gossip";

// Between a client and its node.
struct client_put {
    std::string key;
    std::string value;
    bool deletes = false;
};
PARTITA_MESSAGE(client_put, key, value, deletes)
struct client_broadcast {
    std::string value;
};
PARTITA_MESSAGE(client_broadcast, value)
struct client_read {
    std::string key;
};
PARTITA_MESSAGE(client_read, key)
struct client_done {};
PARTITA_MESSAGE(client_done)
struct client_value {
    std::string value;
};
PARTITA_MESSAGE(client_value, value)

// Direct mail.
struct letter {
    std::string key;
    item content;
};
PARTITA_MESSAGE(letter, key, content)
struct letter_received {
    std::string key;
    timestamp when;
};
PARTITA_MESSAGE(letter_received, key, when)

// Rumors.
struct rumor {
    items told;
};
PARTITA_MESSAGE(rumor, told)
/// Reply to a rumor: the keys that were new.
struct rumor_heard {
    std::vector<std::string> news;
};
PARTITA_MESSAGE(rumor_heard, news)

// Anti-entropy.
struct compare {
    std::uint64_t digest = 0;
};
PARTITA_MESSAGE(compare, digest)
/// Ends a comparison with the sender's resulting digest.
struct equal {
    std::uint64_t digest = 0;
};
PARTITA_MESSAGE(equal, digest)
struct database_is {
    items held;
    bool answer_wanted = false;
};
PARTITA_MESSAGE(database_is, held, answer_wanted)

// Timers.
struct mail_again {};
PARTITA_MESSAGE(mail_again)
struct next_rumor_round {};
PARTITA_MESSAGE(next_rumor_round)
struct next_comparison {};
PARTITA_MESSAGE(next_comparison)

// Notes.
struct node_started {};
PARTITA_MESSAGE(node_started)
struct update_made {
    std::string key;
    item content;
    bool message = false;
};
PARTITA_MESSAGE(update_made, key, content, message)
struct node_holds {
    std::string key;
    item content;  ///< empty if the key was erased
};
PARTITA_MESSAGE(node_holds, key, content)
struct message_delivered {
    update_id id;
    std::string value;
};
PARTITA_MESSAGE(message_delivered, id, value)

/// One node: accepts updates and propagates them with the configured protocol.
class gossiper {
   public:
    using accepts = messages<client_put, client_broadcast, client_read, letter, letter_received,
                             rumor, rumor_heard, compare, equal, database_is, mail_again,
                             next_rumor_round, next_comparison, common::others_are>;

    gossiper(const gossip_options& options, node_id self, std::uint64_t incarnation)
        : options_(options),
          neighbours_(common::neighbours_of(self, *options.nodes)),
          incarnation_(incarnation),
          held_(options, self) {}

    void on_start(context&);
    void on_message(context&, const client_put&);
    void on_message(context&, const client_broadcast&);
    void on_message(context&, const client_read&);

    void on_message(context&, const letter&);
    void on_message(context&, const letter_received&);
    void on_message(context&, const mail_again&);

    void on_message(context&, const rumor&);
    void on_message(context&, const rumor_heard&);
    void on_message(context&, const next_rumor_round&);

    void on_message(context&, const compare&);
    void on_message(context&, const equal&);
    void on_message(context&, const database_is&);
    void on_message(context&, const next_comparison&);
    void on_message(context&, const common::others_are&);

   private:
    void update(context&, const std::string& key, const std::string& value, bool deleted);
    bool learn(context&, const std::string& key, const item&);
    void say(context&, const std::string& key, bool was_there);
    void spread(context&, const std::string& key, node_id source);
    /// Marks the key as unacknowledged by all peers. Durable after the next sync.
    void owe_to_all(context&, const std::string& key);
    void mail(context&, const std::string& key);
    void forget_messages_to(context&, node_id);
    void tend(context&);
    void compare_with(context&, const std::vector<node_id>&, node_id source);

    gossip_options options_;
    std::vector<node_id> neighbours_;  // not members(): see common::others_of
    std::uint64_t incarnation_;
    std::uint64_t updates_made_ = 0;  // in this incarnation
    database held_;
    std::uint64_t messages_ = 0;  // broadcast here so far; on disk

    std::set<std::pair<node_id, std::string>> owed_;  // unacknowledged mail; on disk
    common::slowing_timer<mail_again> mail_timer_{std::chrono::milliseconds(500)};

    std::map<std::string, int> hot_;  // consecutive useless contacts per rumor
    bool rumor_armed_ = false;

    std::vector<node_id> to_compare_;  // in this order
    common::slowing_timer<next_comparison> comparison_timer_{std::chrono::milliseconds(250)};
};

}  // namespace partita::gossip
