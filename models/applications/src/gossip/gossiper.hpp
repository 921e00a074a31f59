#pragma once

#include <string>
#include <vector>

#include "../common/clients.hpp"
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

/// Spawns the actors of one node.
void start_node(node&, const settings&, gossip_options);

}  // namespace partita::gossip
