#include "linear_window.hpp"

#include <set>
#include <tuple>

namespace partita::detail {

std::vector<std::uint32_t> reachable_states(const search_context& context,
                                            const operation_constraints& claims,
                                            std::uint64_t& steps) {
    constexpr std::size_t states_max = 128;
    constexpr std::size_t updates_max = 2'048;
    numbered_object& object = *context.objects[claims.front().object];
    std::set<std::tuple<std::string, history_value, history_value, bool, std::int64_t>> kinds;
    std::vector<std::uint32_t> updates;  // one of each kind
    for (const operation_constraint& each : claims) {
        if (each.object != claims.front().object || updates.size() > updates_max) return {};
        if (object.read_only(each.number)) continue;
        const client_operation& operation = context.history[each.index];
        const std::int64_t process = context.family.looks_at_process ? operation.process : 0;
        if (kinds
                .emplace(operation.function, operation.argument, operation.result, each.required,
                         process)
                .second)
            updates.push_back(each.number);
    }
    std::vector<std::uint32_t> states{numbered_object::initial};
    std::set<std::uint32_t> members{numbered_object::initial, numbered_object::none};
    for (std::size_t index = 0; index < states.size(); ++index) {
        for (const std::uint32_t update : updates) {
            ++steps;
            const std::uint32_t next = object.step(states[index], update);
            if (members.insert(next).second) states.push_back(next);
            if (states.size() > states_max) return {};
        }
    }
    return states;
}

std::uint64_t window_begin(const operation_constraints& claims, const operation_constraint& last,
                           std::size_t size) {
    std::uint64_t begin = last.invoked;
    for (auto it = claims.rbegin(); it != claims.rend() && size > 0; ++it) {
        if (!it->required || it->invoked >= begin) continue;
        begin = it->invoked;
        --size;
    }
    return begin;
}

}  // namespace partita::detail
