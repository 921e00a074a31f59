#pragma once

extern "C" {
#include <raft.h>
}

#include <cstdint>
#include <cstring>
#include <span>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <partita/runtime/foreign.hpp>

// Pointer-free library structs are encoded field by field, without padding.
PARTITA_MESSAGE(raft_request_vote, term, candidate_id, last_log_index, last_log_term,
                disrupt_leader, pre_vote)
PARTITA_MESSAGE(raft_request_vote_result, term, vote_granted, pre_vote)
PARTITA_MESSAGE(raft_append_entries_result, term, rejected, last_log_index)
PARTITA_MESSAGE(raft_timeout_now, term, last_log_index, last_log_term)

namespace partita::libraft {

struct log_entry {
    raft_term term = 0;
    std::uint16_t type = 0;
    std::string data;
};
PARTITA_MESSAGE(log_entry, term, type, data)
struct append_entries {
    raft_term term = 0;
    raft_index prev_log_index = 0;
    raft_term prev_log_term = 0;
    raft_index leader_commit = 0;
    std::vector<log_entry> entries;
};
PARTITA_MESSAGE(append_entries, term, prev_log_index, prev_log_term, leader_commit, entries)
using member_list = std::vector<std::pair<node_id, int>>;  // with their roles
struct snapshot {
    raft_index index = 0;
    raft_term term = 0;
    member_list members;
    raft_index members_index = 0;
    std::string data;
};
PARTITA_MESSAGE(snapshot, index, term, members, members_index, data)
struct install_snapshot {
    raft_term term = 0;
    libraft::snapshot snapshot;
};
PARTITA_MESSAGE(install_snapshot, term, snapshot)
/// Persistent state: `ballot` is written synchronously, `stored_log` asynchronously.
struct ballot {
    raft_term term = 0;
    raft_id vote = 0;
};
PARTITA_MESSAGE(ballot, term, vote)
struct stored_log {
    raft_index first = 1;
    std::vector<log_entry> entries;
    libraft::snapshot snapshot;
};
PARTITA_MESSAGE(stored_log, first, entries, snapshot)
/// Note: the library sent a message of this type to a null address.
struct sent_to_nobody {
    int type = 0;
};
PARTITA_MESSAGE(sent_to_nobody, type)

/// An RPC that needs no conversion, and its member of raft_message.
template <typename Message>
struct plain_rpc {
    unsigned short type;
    Message raft_message::*member;
};
inline constexpr std::tuple plain_rpcs{
    plain_rpc<raft_request_vote>{RAFT_IO_REQUEST_VOTE, &raft_message::request_vote},
    plain_rpc<raft_request_vote_result>{RAFT_IO_REQUEST_VOTE_RESULT,
                                        &raft_message::request_vote_result},
    plain_rpc<raft_append_entries_result>{RAFT_IO_APPEND_ENTRIES_RESULT,
                                          &raft_message::append_entries_result},
    plain_rpc<raft_timeout_now>{RAFT_IO_TIMEOUT_NOW, &raft_message::timeout_now}};

// ---- conversions; the library frees the memory that it receives --------------------------------

inline void check(int error) {
    if (error != 0) throw std::runtime_error(raft_strerror(error));
}
inline std::string text_of(const raft_buffer& buffer) {
    return {static_cast<const char*>(buffer.base), buffer.len};
}
inline member_list members_in(const raft_configuration& config) {
    member_list result;
    for (const raft_server& each : std::span(config.servers, config.n))
        result.emplace_back(node_id(each.address), each.role);
    return result;
}
/// Returns a copy that the library frees.
inline raft_buffer buffer_of(const std::string& text) {
    return {std::memcpy(foreign_actor::allocate(text.size()), text.data(), text.size()),
            text.size()};
}

inline std::vector<log_entry> entries_of(const raft_entry* entries, std::size_t count) {
    std::vector<log_entry> result;
    for (const raft_entry& each : std::span(entries, count))
        result.push_back({each.term, each.type, text_of(each.buf)});
    return result;
}
/// Copies all data into one block (the batch), which is freed with the last entry.
inline raft_entry* entries_of(const std::vector<log_entry>& entries) {
    if (entries.empty()) return nullptr;
    std::string all;
    for (const log_entry& each : entries) all += each.data;
    auto* data = static_cast<char*>(buffer_of(all).base);
    auto* const result =
        static_cast<raft_entry*>(foreign_actor::allocate(entries.size() * sizeof(raft_entry)));
    for (std::size_t i = 0; i < entries.size(); data += entries[i++].data.size())
        result[i] = {entries[i].term,
                     entries[i].type,
                     {data, entries[i].data.size()},
                     i == 0 ? data : result->batch};
    return result;
}

inline append_entries message_of(const raft_append_entries& rpc) {
    return {rpc.term, rpc.prev_log_index, rpc.prev_log_term, rpc.leader_commit,
            entries_of(rpc.entries, rpc.n_entries)};
}
inline install_snapshot message_of(const raft_install_snapshot& rpc) {
    return {
        rpc.term,
        {rpc.last_index, rpc.last_term, members_in(rpc.conf), rpc.conf_index, text_of(rpc.data)}};
}

}  // namespace partita::libraft
