#include "versions.hpp"

#include <algorithm>
#include <limits>
#include <set>
#include <tuple>
#include <utility>

#include <partita/text/list.hpp>

#include "../common/clients.hpp"

namespace partita::kv {
namespace {

/// Like common::includes, but `newer` must also have each node whose count is 0.
bool includes(const version_vector& newer, const version_vector& older) {
    return std::ranges::all_of(older, [&](const auto& each) {
        const auto found = newer.find(each.first);
        return found != newer.end() && found->second >= each.second;
    });
}

/// A node-independent order, so that equal sets of versions are equal objects.
bool in_order(const version& one, const version& other) {
    return std::tie(one.written, one.value, one.deleted, one.past, one.check) <
           std::tie(other.written, other.value, other.deleted, other.past, other.check);
}

object last_written(const object& one, const object& other) {
    if (one.absent()) return other;
    if (other.absent()) return one;
    return in_order(one.siblings.front(), other.siblings.front()) ? other : one;
}

/// Drops dominated versions. Two with equal vectors are one write, of which one may be corrupt.
object maximal(std::vector<version> all) {
    std::sort(all.begin(), all.end(), in_order);
    object result;
    for (std::size_t i = 0; i < all.size(); ++i) {
        bool is_obsolete = false;
        for (std::size_t other = 0; other < all.size() && !is_obsolete; ++other) {
            is_obsolete = other != i && includes(all[other].past, all[i].past) &&
                          (other > i || all[other].past != all[i].past);
        }
        if (!is_obsolete) result.siblings.push_back(all[i]);
    }
    return result;
}

std::uint64_t checksum_of(version value, std::string_view key) {
    value.check = 0;
    return name_hash(common::to_bytes(std::string(key)) + common::to_bytes(value)) | 1U;  // never 0
}

}  // namespace

object merged(versioning mode, const object& one, const object& other) {
    if (mode == versioning::timestamps) return last_written(one, other);
    std::vector<version> all = one.siblings;
    all.insert(all.end(), other.siblings.begin(), other.siblings.end());
    return maximal(std::move(all));
}

object folded(versioning mode, const object& before, const object& next) {
    if (before.absent() || next.absent()) return merged(mode, before, next);
    if (written_last(before).none() || written_last(next).none()) return next;
    return merged(mode, before, next);
}

bool covers(versioning mode, const object& holder, const object& other) {
    return merged(mode, holder, other) == holder;
}

version_vector past_of(const object& content) {
    version_vector past;
    for (const version& each : content.siblings) common::join(past, each.past);
    return past;
}

timestamp written_last(const object& content) {
    timestamp last;
    for (const version& each : content.siblings) last = std::max(last, each.written);
    return last;
}

std::string text_of(const object& content) {
    std::set<std::string> values;
    for (const version& each : content.siblings) {
        if (!each.deleted) values.insert(each.value);
    }
    return values.empty() ? std::string(common::not_found) : joined(values, " | ");
}

void write_clock::observe(const object& content) {
    last_ = std::max(last_, written_last(content).time);
    for (const auto& [node, count] : past_of(content)) {
        if (std::in_range<std::int64_t>(count)) last_ = std::max(last_, std::int64_t(count));
    }
}

std::int64_t after(std::int64_t time) {
    return time == std::numeric_limits<std::int64_t>::max() ? time : time + 1;
}

std::int64_t write_clock::next(time_point now) {
    return last_ = std::max<std::int64_t>(after(last_), now.time_since_epoch().count());
}

void seal(version& value, std::string_view key) { value.check = checksum_of(value, key); }

object intact(object content, std::string_view key) {
    std::erase_if(content.siblings,
                  [&](const version& it) { return it.check != checksum_of(it, key); });
    return content;
}

}  // namespace partita::kv
