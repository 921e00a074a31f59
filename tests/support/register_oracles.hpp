#pragma once

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <numeric>
#include <set>

#include <client_histories.hpp>

namespace partita::test {

/// One step of a generated register history.
struct register_step {
    std::size_t process = 0;
    std::size_t key = 0;
    std::size_t kind = 0;
    std::size_t pick = 0;
};

/// A history with unique values. A read returns nothing or the value of any write to its key,
/// usually an earlier one.
inline client_history register_history(const std::vector<register_step>& steps,
                                       std::size_t processes) {
    history_writer writer;
    constexpr std::array<const char*, 2> keys{"x", "y"};
    const auto is_write = [](const register_step& step) { return step.kind % 5 < 2; };
    for (std::size_t index = 0; index < steps.size(); ++index) {
        const register_step& step = steps[index];
        const auto process = static_cast<std::int64_t>(step.process % processes);
        const char* key = keys[step.key % 2];
        if (is_write(step)) {
            const bool unknown = step.kind % 25 == 0;
            writer.write(process, key, static_cast<std::int64_t>(index),
                         unknown ? response_kind::unknown : response_kind::ok);
            continue;
        }
        std::vector<std::int64_t> written;
        for (std::size_t other = 0; other < steps.size(); ++other) {
            const bool may = other < index || step.pick % 16 == 0;
            if (may && is_write(steps[other]) && steps[other].key % 2 == step.key % 2) {
                written.push_back(static_cast<std::int64_t>(other));
            }
        }
        const std::size_t pick = step.pick / 16 % (written.size() + 1);
        writer.read(process, key, pick == written.size() ? nothing : value(written[pick]));
    }
    return writer.done();
}
/// `below(n)` gives a number below n.
inline std::vector<register_step> register_steps(
    const std::function<std::size_t(std::size_t)>& below, std::size_t length) {
    std::vector<register_step> steps(length);
    for (register_step& step : steps) {
        step.process = below(256);
        step.key = below(256);
        step.kind = below(250);
        step.pick = below(256);
    }
    return steps;
}

/// The relations of a register history, computed directly from their definitions. Operations keep
/// their numbers; `real` lists those that happened.
struct register_relations {
    explicit register_relations(const client_history& operations)
        : history(operations), source(operations.size()) {
        const std::size_t size = operations.size();
        before.assign(size, std::vector<bool>(size, false));
        std::set<std::size_t> read;
        for (std::size_t index = 0; index < size; ++index) {
            source[index] = size;
            for (std::size_t other = 0; other < size; ++other) {
                const bool wrote = is_read(index) && writes(other) &&
                                   operations[other].key == operations[index].key &&
                                   operations[other].argument == operations[index].result;
                if (wrote) source[index] = other;
            }
            if (is_read(index) && source[index] < size) read.insert(source[index]);
        }
        for (std::size_t index = 0; index < size; ++index) {
            if (operations[index].outcome == response_kind::ok || read.count(index) > 0)
                real.push_back(index);
        }
        for (const std::size_t index : real) {
            if (source[index] < size) before[source[index]][index] = true;
            for (const std::size_t later : real) {
                if (in_session(index, later)) before[index][later] = true;
            }
        }
        close(before);
    }

    [[nodiscard]] bool writes(std::size_t index) const {
        return history[index].function == "write";
    }
    [[nodiscard]] bool is_read(std::size_t index) const { return !writes(index); }
    [[nodiscard]] bool same_key(std::size_t a, std::size_t b) const {
        return history[a].key == history[b].key;
    }
    /// An unknown write follows the earlier operations of its process, but precedes none.
    [[nodiscard]] bool in_session(std::size_t first, std::size_t second) const {
        return first < second && history[first].process == history[second].process &&
               history[first].outcome == response_kind::ok;
    }
    [[nodiscard]] bool cyclic() const {
        return std::any_of(real.begin(), real.end(),
                           [&](std::size_t index) { return before[index][index]; });
    }
    static void close(std::vector<std::vector<bool>>& relation) {
        const std::size_t size = relation.size();
        for (std::size_t via = 0; via < size; ++via) {
            for (std::size_t from = 0; from < size; ++from) {
                for (std::size_t to = 0; to < size; ++to) {
                    if (relation[from][via] && relation[via][to]) relation[from][to] = true;
                }
            }
        }
    }

    const client_history& history;
    std::vector<std::size_t> source;  // of a read: its write, or as many as there are operations
    std::vector<std::size_t> real;
    std::vector<std::vector<bool>> before;
};

/// Whether some sequence of the operations keeps `before` and is legal for those that `answers`.
inline bool sequence_exists(const register_relations& relations,
                            const std::vector<std::size_t>& all,
                            const std::function<bool(std::size_t)>& answers) {
    std::vector<std::size_t> placed;
    std::map<history_value, std::size_t> last;
    const std::function<bool()> place = [&] {
        if (placed.size() == all.size()) return true;
        for (const std::size_t next : all) {
            const auto is_placed = [&](std::size_t index) {
                return std::find(placed.begin(), placed.end(), index) != placed.end();
            };
            if (is_placed(next)) continue;
            if (!std::all_of(all.begin(), all.end(), [&](std::size_t index) {
                    return !relations.before[index][next] || is_placed(index);
                })) {
                continue;
            }
            const auto current =
                last.try_emplace(relations.history[next].key, relations.history.size()).first;
            const std::size_t saved = current->second;
            if (relations.is_read(next) && answers(next) && saved != relations.source[next])
                continue;
            if (relations.writes(next)) current->second = next;
            placed.push_back(next);
            if (place()) return true;
            placed.pop_back();
            last[relations.history[next].key] = saved;
        }
        return false;
    };
    return place();
}

}  // namespace partita::test
