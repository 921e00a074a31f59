#include "object.hpp"

#include <algorithm>

#include <partita/text/list.hpp>

namespace partita::crdt {
namespace {

/// The value of a register before the first write.
constexpr std::string_view nothing = "nothing";

std::string text_of(const std::set<std::string>& elements) {
    return "{" + joined(elements, " ") + "}";
}

void keep_later(const object_options& options, written& current, const written& other) {
    const bool wins_tie = !options.has("no-tie-break") && other.by > current.by;
    if (other.time > current.time || (other.time == current.time && wins_tie)) current = other;
}

/// Each entry only grows, and only its own node writes it.
void merge_counts(const object_options& options, std::map<node_id, std::int64_t>& local,
                  const std::map<node_id, std::int64_t>& other) {
    for (const auto& [node, count] : other) {
        std::int64_t& own = local[node];
        own = options.has("merge-by-sum") ? (own + count) % 1'000'000 : std::max(own, count);
    }
}

/// A tag on one side only is new if the other side has not seen it; otherwise it was removed.
void merge_tags(contents& local, const contents& other) {
    std::erase_if(local.tagged, [&](const auto& each) {
        return !other.tagged.contains(each.first) && covers(other.seen, each.first);
    });
    for (const auto& [tag, element] : other.tagged) {
        if (!covers(local.seen, tag)) local.tagged[tag] = element;
    }
    common::join(local.seen, other.seen);
}

std::int64_t sum_of(const std::map<node_id, std::int64_t>& counts) {
    std::int64_t sum = 0;
    for (const auto& [node, count] : counts) sum += count;
    return sum;
}

bool supports(object_type type, update_kind kind) {
    switch (kind) {
        case update_kind::increment:
            return type == object_type::g_counter || type == object_type::pn_counter;
        case update_kind::decrement:
            return type == object_type::pn_counter;
        case update_kind::add:
            return type == object_type::g_set || type == object_type::or_set;
        case update_kind::remove:
            return type == object_type::or_set;
        case update_kind::write:
            return type == object_type::lww_register;
    }
    return false;
}

}  // namespace

bool covers(const vector_clock& clock, const dot& one) {
    return one.number <= common::count_of(clock, one.node);
}

effect prepared(const object_options& options, const contents& state, const request& update,
                dot id) {
    effect result{id, update};
    if (update.what == update_kind::remove) {
        for (const auto& [tag, element] : state.tagged) {
            if (element == update.value) result.observed.push_back(tag);
        }
    }
    if (update.what == update_kind::write)
        result.time = options.has("local-clock") ? id.number : state.last.time + 1;
    return result;
}

std::optional<std::string> refusal(object_type type, const effect& effect) {
    if (!supports(type, effect.asked.what)) return "not of this type";
    if (effect.asked.what == update_kind::remove && effect.observed.empty()) return "not there";
    return std::nullopt;
}

void apply(const object_options& options, contents& state, const effect& effect) {
    switch (effect.asked.what) {
        case update_kind::increment:
            state.up[effect.by.node] += effect.asked.amount;
            return;
        case update_kind::decrement:
            if (options.has("one-map")) {
                state.up[effect.by.node] -= effect.asked.amount;
            } else {
                state.down[effect.by.node] += effect.asked.amount;
            }
            return;
        case update_kind::add:
            if (options.type == object_type::g_set) {
                state.elements.insert(effect.asked.value);
                return;
            }
            state.tagged[effect.by] = effect.asked.value;
            common::advance(state.seen, effect.by.node, effect.by.number);
            return;
        case update_kind::remove:
            for (const dot& tag : effect.observed) state.tagged.erase(tag);
            if (options.has("remove-all-tags")) {
                std::erase_if(state.tagged,
                              [&](const auto& each) { return each.second == effect.asked.value; });
            }
            return;
        case update_kind::write:
            keep_later(options, state.last, {effect.time, effect.by.node, effect.asked.value});
            return;
    }
}

void merge(const object_options& options, contents& local, const contents& other) {
    merge_counts(options, local.up, other.up);
    merge_counts(options, local.down, other.down);
    local.elements.insert(other.elements.begin(), other.elements.end());
    merge_tags(local, other);
    keep_later(options, local.last, other.last);
}

std::string value_of(object_type type, const contents& state) {
    switch (type) {
        case object_type::g_counter:
        case object_type::pn_counter:
            return std::to_string(sum_of(state.up) - sum_of(state.down));
        case object_type::g_set:
            return text_of(state.elements);
        case object_type::or_set: {
            std::set<std::string> elements;
            for (const auto& [tag, element] : state.tagged) elements.insert(element);
            return text_of(elements);
        }
        case object_type::lww_register:
            break;
    }
    return state.last.time == 0 ? std::string(nothing) : state.last.value;
}

// ---- the specification -------------------------------------------------------------------------

std::set<std::string> values_of(object_type type, const update_history& all,
                                const update_ids& ids) {
    std::vector<const update_made*> updates;
    for (const update_id& id : ids) {
        if (const auto found = all.find(id); found != all.end()) updates.push_back(&found->second);
    }
    std::int64_t sum = 0;
    std::set<std::string> elements;
    std::set<std::string> latest;
    for (const update_made* const each : updates) {
        const request& update = each->asked;
        const auto undone_by = [&](update_kind kind) {
            return std::ranges::any_of(updates, [&](const update_made* other) {
                return other->asked.what == kind && other->saw.contains(each->id) &&
                       (kind == update_kind::write || other->asked.value == update.value);
            });
        };
        sum += update.what == update_kind::decrement ? -update.amount : update.amount;
        if (update.what == update_kind::add && !undone_by(update_kind::remove))
            elements.insert(update.value);
        if (update.what == update_kind::write && !undone_by(update_kind::write))
            latest.insert(update.value);
    }
    if (type == object_type::g_set || type == object_type::or_set) return {text_of(elements)};
    if (type == object_type::lww_register)
        return latest.empty() ? std::set{std::string(nothing)} : latest;
    return {std::to_string(sum)};
}

}  // namespace partita::crdt
