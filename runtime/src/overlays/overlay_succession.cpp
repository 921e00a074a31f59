#include "overlays/overlay_succession.hpp"

#include <algorithm>
#include <iterator>

namespace partita::detail {
namespace {

std::vector<node_id> joined_lists(const std::vector<std::unique_ptr<overlay>>& all,
                                  std::vector<node_id> (*list_of)(const overlay&)) {
    std::vector<node_id> result;
    for (const auto& each : all) {
        const std::vector<node_id> part = list_of(*each);
        result.insert(result.end(), part.begin(), part.end());
    }
    std::sort(result.begin(), result.end());
    result.erase(std::unique(result.begin(), result.end()), result.end());
    return result;
}

}  // namespace

void report_difference(const std::vector<node_id>& before, const std::vector<node_id>& now,
                       overlay_actions& out) {
    out.joined.clear();
    out.left.clear();
    std::set_difference(now.begin(), now.end(), before.begin(), before.end(),
                        std::back_inserter(out.joined));
    std::set_difference(before.begin(), before.end(), now.begin(), now.end(),
                        std::back_inserter(out.left));
}

void overlay_succession::refresh(overlay_actions& out) {
    std::vector<node_id> now =
        joined_lists(all_, [](const overlay& each) { return each.members(); });
    report_difference(members_, now, out);
    members_ = std::move(now);
}

std::vector<node_id> overlay_succession::neighbours() const {
    return joined_lists(all_, [](const overlay& each) { return each.neighbours(); });
}

std::optional<node_id> overlay_succession::next_hop(node_id destination) const {
    if (connected_.contains(destination)) return destination;
    std::optional<node_id> fallback;
    for (auto each = all_.rbegin(); each != all_.rend(); ++each) {
        const auto hop = (*each)->next_hop(destination);
        if (hop && connected_.contains(*hop)) return hop;
        if (!fallback) fallback = hop;
    }
    return fallback;
}

bool overlay_succession::knows_all() const {
    return std::all_of(all_.begin(), all_.end(),
                       [](const auto& each) { return each->knows_all(); });
}

std::size_t overlay_succession::relays_most() const {
    std::size_t limit = 0;
    for (const auto& each : all_) limit = std::max(limit, each->relays_most());
    return limit;
}

bool overlay_succession::writes_letters() const {
    return std::any_of(all_.begin(), all_.end(),
                       [](const auto& each) { return each->writes_letters(); });
}

}  // namespace partita::detail
