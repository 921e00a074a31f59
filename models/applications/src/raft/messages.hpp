#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <partita/runtime/message.hpp>

#include "log.hpp"

namespace partita::raft {

// Between servers (paper, figure 2). Each may be lost, late, out of order or repeated.
struct request_vote {
    term_number term = 0;
    log_end end;
};
PARTITA_MESSAGE(request_vote, term, end)
struct vote {
    term_number term = 0;
    bool granted = false;
};
PARTITA_MESSAGE(vote, term, granted)
/// At most one entry each, so that losing one is one fault.
struct append {
    term_number term = 0;
    log_end previous;
    std::vector<entry> entries;
    log_index commit = 0;
};
PARTITA_MESSAGE(append, term, previous, entries, commit)
struct appended {
    term_number term = 0;
    bool accepted = false;
    log_index match = 0;  ///< last matching index; if refused, the next index to try
    log_index commit = 0;
};
PARTITA_MESSAGE(appended, term, accepted, match, commit)
/// Confirms leadership before a read (thesis, 6.4).
struct confirm {
    term_number term = 0;
    std::uint64_t round = 0;
};
PARTITA_MESSAGE(confirm, term, round)
struct confirmed {
    term_number term = 0;
    std::uint64_t round = 0;
};
PARTITA_MESSAGE(confirmed, term, round)
/// Stops a removed server from campaigning.
struct not_a_member {};
PARTITA_MESSAGE(not_a_member)

// Between clients and servers.
struct client_request {
    raft::request request;
};
PARTITA_MESSAGE(client_request, request)
struct change_members {
    node_id server;
    bool joins = false;
};
PARTITA_MESSAGE(change_members, server, joins)
enum class answer_kind : std::uint8_t { done, refused, elsewhere };
struct client_answer {
    answer_kind kind = answer_kind::done;
    std::string text;  ///< the result or the error
    node_id leader;    ///< hint for `elsewhere`; empty if unknown
};
PARTITA_MESSAGE(client_answer, kind, text, leader)
/// From a client that got no answer, to the server on its own node.
struct leader_silent {
    node_id leader;
};
PARTITA_MESSAGE(leader_silent, leader)
struct campaign_now {};
PARTITA_MESSAGE(campaign_now)
struct ask_leader {};
PARTITA_MESSAGE(ask_leader)
struct leader_is {
    node_id leader;
};
PARTITA_MESSAGE(leader_is, leader)

/// The election or heartbeat timer.
struct time_out {};
PARTITA_MESSAGE(time_out)
/// Lease timers: for the leader's lease and for a follower's promise.
struct lease_over {
    std::uint64_t round = 0;
};
PARTITA_MESSAGE(lease_over, round)
struct promise_over {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(promise_over, number)

// Notes, for properties.
struct elected {
    term_number term = 0;
    std::vector<term_number> log;  ///< the terms of its entries
};
PARTITA_MESSAGE(elected, term, log)
struct applied {
    log_index index = 0;
    term_number during = 0;  ///< the server's current term
    entry what;
};
PARTITA_MESSAGE(applied, index, during, what)
struct log_cut {
    log_index from = 0;
};
PARTITA_MESSAGE(log_cut, from)
/// The server's configuration changed.
struct configured {
    configuration members;
};
PARTITA_MESSAGE(configured, members)

}  // namespace partita::raft
