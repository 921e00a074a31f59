#include "actor_ties.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace partita::detail {

struct tie_key {
    actor_id own;
    actor_id other;
    std::uint64_t number = 0;
    std::uint64_t serial = 0;  // counts the calls of add()
    auto operator<=>(const tie_key&) const = default;
};
using tie_map = std::map<tie_key, actor_tie>;

namespace {

/// Returns them in the order of their addition.
std::vector<tie_map::const_iterator> selected_ties(const tie_map& all,
                                                   const actor_ties::selection& wanted) {
    std::vector<tie_map::const_iterator> result;
    const tie_key first{.own = wanted.own,
                        .other = wanted.other.value_or(actor_id{}),
                        .number = wanted.number.value_or(0)};
    for (auto it = all.lower_bound(first); it != all.end(); ++it) {
        const tie_key& key = it->first;
        if (key.own != wanted.own || key.other != wanted.other.value_or(key.other) ||
            key.number != wanted.number.value_or(key.number))
            break;
        result.push_back(it);
    }
    if (result.size() > 1) std::ranges::sort(result, {}, [](auto it) { return it->first.serial; });
    return result;
}

}  // namespace

struct actor_ties::tables {
    using remote_key = std::tuple<node_id, actor_id, std::uint64_t>;  // node of other, own, serial
    [[nodiscard]] static remote_key remote_key_of(const tie_key& key) {
        return {key.other.node, key.own, key.serial};
    }

    tie_map all;
    std::map<remote_key, const actor_tie*> remote;  // those between two nodes
    std::uint64_t last_serial = 0;
};

actor_ties::actor_ties() = default;
actor_ties::~actor_ties() = default;

void actor_ties::add(const actor_tie& tie) {
    if (!tables_) tables_ = std::make_unique<tables>();
    const tie_key key{
        .own = tie.own, .other = tie.other, .number = tie.number, .serial = ++tables_->last_serial};
    const actor_tie& entry = tables_->all.emplace(key, tie).first->second;
    if (tie.other.node != tie.own.node) tables_->remote.emplace(tables::remote_key_of(key), &entry);
}

std::vector<actor_tie> actor_ties::find(const selection& wanted) const {
    std::vector<actor_tie> result;
    if (!tables_) return result;
    for (const auto it : selected_ties(tables_->all, wanted)) result.push_back(it->second);
    return result;
}

std::vector<actor_tie> actor_ties::extract(const selection& wanted) {
    std::vector<actor_tie> result;
    if (!tables_) return result;
    for (const auto it : selected_ties(tables_->all, wanted)) {
        result.push_back(it->second);
        tables_->remote.erase(tables::remote_key_of(it->first));
        tables_->all.erase(it);
    }
    return result;
}

std::vector<actor_tie> actor_ties::find_on(node_id peer) const {
    std::vector<actor_tie> result;
    if (!tables_) return result;
    for (auto it = tables_->remote.lower_bound({peer, actor_id{}, 0});
         it != tables_->remote.end() && it->second->other.node == peer; ++it)
        result.push_back(*it->second);
    return result;
}

bool actor_ties::involves(node_id peer) const {
    if (!tables_) return false;
    const auto it = tables_->remote.lower_bound({peer, actor_id{}, 0});
    return it != tables_->remote.end() && it->second->other.node == peer;
}

}  // namespace partita::detail
