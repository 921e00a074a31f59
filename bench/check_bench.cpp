#include <array>
#include <memory>
#include <random>
#include <string>
#include <unordered_map>
#include <vector>

#include <partita/checkers/linearizability.hpp>

// A private header, so that both searches use the same models.
#include "../models/checkers/src/stock_models.hpp"
#include "report.hpp"

// Checks the linearizability of histories shaped like those in Porcupine's tests. Compares Partita
// with the plain search, which follows Porcupine's order: candidates are tried in invocation order,
// operations with an unknown outcome return last, and keys take turns. One iteration checks all
// histories of a shape.

namespace partita::bench {
namespace {

/// A set of operations.
class operation_set {
   public:
    explicit operation_set(std::size_t count) : words_((count + 63) / 64) {}
    void set(std::size_t index) { words_[index / 64] |= std::uint64_t{1} << (index % 64); }
    void clear(std::size_t index) { words_[index / 64] &= ~(std::uint64_t{1} << (index % 64)); }
    [[nodiscard]] std::uint64_t hash() const {
        std::uint64_t hash = 0;
        for (const std::uint64_t word : words_) hash = partita::detail::mixed(hash ^ word);
        return hash;
    }
    friend bool operator==(const operation_set&, const operation_set&) = default;

   private:
    std::vector<std::uint64_t> words_;
};

/// A port of checkSingle in Porcupine's checker.go.
template <typename Model>
class plain_search {
   public:
    enum class search_status : std::uint8_t { running, found, impossible };

    explicit plain_search(const client_history& history)
        : linearized_(history.size()), state_(model_.initial()) {
        for (const client_operation& operation : history)
            operations_.push_back(model_.prepare(operation));
        link(history);
        cursor_ = entries_[0].next;
    }

    search_status run(std::uint64_t steps) {
        for (const std::uint64_t last = steps_ + steps; steps_ < last;) {
            if (entries_[0].next == 0) return search_status::found;
            const entry& current = entries_[cursor_];
            if (!current.call) {
                if (calls_.empty()) return search_status::impossible;
                backtrack();
            } else if (!try_linearize()) {
                cursor_ = current.next;
            }
        }
        return search_status::running;
    }
    [[nodiscard]] std::uint64_t entries() const { return cache_size_; }

   private:
    struct entry {
        std::size_t operation = 0;
        bool call = false;
        std::size_t match = 0;  // for a call, the index of its return entry
        std::size_t next = 0;
        std::size_t previous = 0;
    };
    struct call_frame {
        std::size_t entry = 0;
        typename Model::state state;
    };
    struct cache_entry {
        operation_set linearized;
        typename Model::state state;
    };

    void link(const client_history& history) {
        struct event {
            std::uint64_t position;
            bool call;
            std::size_t operation;
        };
        std::vector<event> events;
        for (std::size_t i = 0; i < history.size(); ++i) {
            const bool has_response = history[i].outcome == response_kind::ok;
            events.push_back({history[i].invoked, true, i});
            events.push_back(
                {has_response ? history[i].responded : client_operation::never, false, i});
        }
        std::stable_sort(events.begin(), events.end(), [](const auto& left, const auto& right) {
            return left.position < right.position;
        });
        entries_.resize(events.size() + 1);  // a circular list with its head at index 0
        std::vector<std::size_t> calls(history.size());
        for (std::size_t i = 0; i < events.size(); ++i) {
            entry& current = entries_[i + 1];
            current.operation = events[i].operation;
            current.call = events[i].call;
            if (current.call) calls[current.operation] = i + 1;
            if (!current.call) entries_[calls[current.operation]].match = i + 1;
        }
        for (std::size_t i = 0; i < entries_.size(); ++i) {
            entries_[i].next = (i + 1) % entries_.size();
            entries_[i].previous = (i + entries_.size() - 1) % entries_.size();
        }
    }

    bool try_linearize() {
        const entry& current = entries_[cursor_];
        ++steps_;
        auto next = model_.step(state_, operations_[current.operation]);
        if (!next) return false;
        operation_set linearized = linearized_;
        linearized.set(current.operation);
        if (!insert_if_new(linearized, *next)) return false;
        calls_.push_back({cursor_, std::move(state_)});
        state_ = *std::move(next);
        linearized_ = std::move(linearized);
        lift(cursor_);
        cursor_ = entries_[0].next;
        return true;
    }

    bool insert_if_new(const operation_set& linearized, const typename Model::state& state) {
        auto& bucket = cache_[linearized.hash() ^ partita::detail::hash_of_state(state)];
        for (const cache_entry& candidate : bucket) {
            if (candidate.linearized == linearized && candidate.state == state) return false;
        }
        bucket.push_back({linearized, state});
        ++cache_size_;
        return true;
    }

    void backtrack() {
        state_ = std::move(calls_.back().state);
        cursor_ = calls_.back().entry;
        calls_.pop_back();
        linearized_.clear(entries_[cursor_].operation);
        unlift(cursor_);
        cursor_ = entries_[cursor_].next;
    }

    void lift(std::size_t call) {
        for (const std::size_t index : {call, entries_[call].match}) {
            entries_[entries_[index].previous].next = entries_[index].next;
            entries_[entries_[index].next].previous = entries_[index].previous;
        }
    }
    void unlift(std::size_t call) {
        for (const std::size_t index : {entries_[call].match, call}) {
            entries_[entries_[index].previous].next = index;
            entries_[entries_[index].next].previous = index;
        }
    }

    Model model_;
    std::vector<typename Model::operation> operations_;
    std::vector<entry> entries_;
    std::size_t cursor_ = 0;
    operation_set linearized_;
    typename Model::state state_;
    std::vector<call_frame> calls_;
    std::unordered_map<std::uint64_t, std::vector<cache_entry>> cache_;
    std::uint64_t steps_ = 0;
    std::uint64_t cache_size_ = 0;
};

struct check_result {
    verdict answer = verdict::holds;
    std::uint64_t effort = 0;
};

/// Splits the history by key and searches the parts in turn, like Porcupine's goroutines.
template <typename Model>
check_result plain_check(const client_history& history, std::uint64_t entries_max) {
    std::map<history_value, client_history> parts;
    for (const client_operation& operation : history)
        parts[Model::partition(operation)].push_back(operation);
    using search = plain_search<Model>;
    std::vector<std::unique_ptr<search>> searches;
    for (const auto& [key, part] : parts) searches.push_back(std::make_unique<search>(part));
    check_result result;
    while (!searches.empty()) {
        std::uint64_t effort_total = result.effort;
        for (auto& part_search : searches) {
            const auto status = part_search->run(4'096);
            effort_total += part_search->entries();
            if (status == search::search_status::impossible)
                return {verdict::violated, effort_total};
            if (status != search::search_status::found) continue;
            result.effort += part_search->entries();
            part_search.reset();
        }
        std::erase(searches, nullptr);
        if (effort_total > entries_max) return {verdict::inconclusive, effort_total};
    }
    return result;
}

struct shape {
    const char* model = "cas-register";
    int histories = 1;
    int operations = 80;
    int clients = 5;
    int keys = 1;
    int values = 5;
    int unknown_percent = 0;
    int stale_permille = 0;    // share of reads that return an earlier value
    int repeated_percent = 0;  // share of appends that reuse the previous text number
};

/// Generates a history by interleaving the steps of clients of one server at random.
class history_generator {
   public:
    history_generator(const shape& parameters, std::uint64_t seed)
        : shape_(parameters),
          random_(seed),
          clients_(static_cast<std::size_t>(parameters.clients)) {}

    client_history make() {
        while (history_.size() < static_cast<std::size_t>(shape_.operations)) {
            advance(clients_[below(shape_.clients)]);
        }
        return std::move(history_);
    }

   private:
    struct client {
        std::size_t operation = SIZE_MAX;
        bool executed = false;
        std::int64_t process = -1;
    };

    std::size_t below(int count) { return random_() % static_cast<std::size_t>(count); }
    bool chance(int percent) { return below(100) < static_cast<std::size_t>(percent); }

    void advance(client& caller) {
        if (caller.operation == SIZE_MAX) {
            if (caller.process < 0) caller.process = ++processes_;
            caller.operation = history_.size();
            caller.executed = false;
            history_.push_back(invoke(caller.process));
        } else if (!caller.executed) {
            caller.executed = true;
            lost_ = chance(shape_.unknown_percent);
            if (!lost_ || chance(50)) apply(history_[caller.operation]);
            if (lost_) caller = {};
        } else {
            history_[caller.operation].outcome = response_kind::ok;
            history_[caller.operation].responded = ++position_;
            caller.operation = SIZE_MAX;
        }
    }

    client_operation invoke(std::int64_t process) {
        client_operation operation;
        operation.process = process;
        operation.invoked = ++position_;
        operation.key = {std::to_string(below(shape_.keys))};
        const std::string kind = shape_.model;
        if (kind == "kv") {
            operation.function = chance(50) ? "get" : "append";
            if (operation.function == "append") operation.argument = {text(process)};
            return operation;
        }
        operation.function = std::array<const char*, 3>{"read", "write", "cas"}[below(3)];
        if (operation.function == "write") operation.argument = value();
        if (operation.function == "cas") operation.argument = {history_values{value(), value()}};
        return operation;
    }
    history_value value() { return {static_cast<std::int64_t>(below(shape_.values))}; }
    std::string text(std::int64_t process) {
        if (!chance(shape_.repeated_percent)) ++texts_;
        return "x " + std::to_string(process) + " " + std::to_string(texts_) + " y";
    }

    void apply(client_operation& operation) {
        auto& versions = versions_[operation.key];
        if (versions.empty()) versions.emplace_back();
        history_value current = versions.back();
        if (operation.function == "read" || operation.function == "get") {
            const bool stale = below(1'000) < static_cast<std::size_t>(shape_.stale_permille) &&
                               versions.size() > 3;
            operation.result = stale ? versions[versions.size() - 3] : current;
            return;
        }
        if (operation.function == "write") current = operation.argument;
        if (operation.function == "append") {
            current = {(current.nothing() ? "" : *current.text()) + *operation.argument.text()};
        }
        if (operation.function == "cas") {
            const history_values& pair = *operation.argument.list();
            operation.result = {current == pair[0]};
            if (current == pair[0]) current = pair[1];
        }
        versions.push_back(current);
    }

    shape shape_;
    std::mt19937_64 random_;
    std::vector<client> clients_;
    client_history history_;
    std::map<history_value, history_values> versions_;
    std::uint64_t position_ = 0;
    std::int64_t processes_ = 0;
    int texts_ = 0;
    bool lost_ = false;
};

std::vector<client_history> generate_histories(const shape& parameters) {
    std::vector<client_history> histories;
    for (int seed = 0; seed < parameters.histories; ++seed) {
        histories.push_back(history_generator(parameters, static_cast<std::uint64_t>(seed)).make());
    }
    return histories;
}

/// The plain search gives up on a history after this many cache entries. Its measured time is then
/// a lower bound.
constexpr std::uint64_t plain_entries_max = 500'000;

check_result check_plain(const shape& parameters, const client_history& history) {
    return std::string(parameters.model) == "kv"
               ? plain_check<partita::detail::kv_model>(history, plain_entries_max)
               : plain_check<partita::detail::register_model>(history, plain_entries_max);
}

check_result check_partita(const shape& parameters, const client_history& history, bool explain) {
    const auto result =
        check_stock_model(parameters.model, kept_order::real_time, history, {}, {{}, explain});
    return {result->verdict, result->steps};
}

/// Returns true if Partita decides every history and agrees with the plain search wherever that is
/// conclusive.
bool checkers_agree(const shape& parameters, const std::vector<client_history>& histories) {
    for (const client_history& history : histories) {
        const check_result plain = check_plain(parameters, history);
        const check_result partita_result = check_partita(parameters, history, false);
        if (partita_result.answer == verdict::inconclusive) return false;
        if (plain.answer != verdict::inconclusive && plain.answer != partita_result.answer)
            return false;
    }
    return true;
}

enum class checker { partita, explaining, plain };

void check_all(benchmark::State& state, const shape& parameters, checker checker_kind) {
    const std::vector<client_history> histories = generate_histories(parameters);
    if (checker_kind == checker::partita && !checkers_agree(parameters, histories)) {
        state.SkipWithError("the two searches disagree");
        return;
    }
    check_result last;
    std::uint64_t effort = 0;
    int violated = 0;
    int gave_up = 0;
    for (auto iteration : state) {
        effort = 0;
        violated = gave_up = 0;
        for (const client_history& history : histories) {
            last = checker_kind == checker::plain
                       ? check_plain(parameters, history)
                       : check_partita(parameters, history, checker_kind == checker::explaining);
            effort += last.effort;
            violated += last.answer == verdict::violated ? 1 : 0;
            gave_up += last.answer == verdict::inconclusive ? 1 : 0;
        }
    }
    state.SetItemsProcessed(state.iterations() * parameters.histories * parameters.operations);
    state.counters["violated"] = violated;
    state.counters["gave_up"] = gave_up;
    state.counters[checker_kind == checker::plain ? "entries" : "steps"] =
        static_cast<double>(effort);
}

struct named_shape {
    const char* name;
    shape parameters;
};

const std::array<named_shape, 8> shapes{{
    {"etcd",
     {.histories = 100,
      .operations = 80,
      .clients = 5,
      .unknown_percent = 12,
      .stale_permille = 100}},
    {"etcd_many_unknown",
     {.histories = 20,
      .operations = 80,
      .clients = 5,
      .unknown_percent = 25,
      .stale_permille = 100}},
    {"kv_c10_ok",
     {.model = "kv", .operations = 337, .clients = 10, .keys = 10, .repeated_percent = 7}},
    {"kv_c10_bad",
     {.model = "kv",
      .operations = 405,
      .clients = 10,
      .keys = 10,
      .stale_permille = 50,
      .repeated_percent = 7}},
    {"kv_c50_ok",
     {.model = "kv",
      .histories = 4,
      .operations = 1'712,
      .clients = 50,
      .keys = 10,
      .repeated_percent = 7}},
    {"kv_c50_bad",
     {.model = "kv",
      .histories = 4,
      .operations = 2'024,
      .clients = 50,
      .keys = 10,
      .stale_permille = 5,
      .repeated_percent = 7}},
    {"keys_50", {.operations = 10'000, .clients = 20, .keys = 50}},
    {"one_key", {.operations = 2'000, .clients = 5, .values = 1'000}},
}};

const bool registered = [] {
    for (const named_shape& entry : shapes) {
        const auto add = [&](const char* suffix, checker checker_kind) {
            benchmark::RegisterBenchmark(
                (std::string(entry.name) + "/" + suffix).c_str(),
                [parameters = entry.parameters, checker_kind](benchmark::State& state) {
                    check_all(state, parameters, checker_kind);
                })
                ->Unit(benchmark::kMillisecond);
        };
        add("partita", checker::partita);
        add("explained", checker::explaining);
        add("plain", checker::plain);
    }
    return true;
}();

std::vector<performance_target> make_targets(const measurements& results) {
    std::vector<performance_target> targets;
    for (const named_shape& entry : shapes) {
        const std::string name = entry.name;
        const bool unknown = entry.parameters.unknown_percent > 0;
        targets.push_back({name + ": speed of Partita's search / of the plain one",
                           results.ratio(name + "/partita", name + "/plain"), unknown ? 10.0 : 1.0,
                           false, "x"});
    }
    const auto rate = results.median("keys_50/partita");
    targets.push_back({"10,000 operations on 50 keys: a check",
                       rate ? std::optional(1e7 / *rate) : std::nullopt, 1'000, true, "ms"});
    return targets;
}

}  // namespace
}  // namespace partita::bench

int main(int argc, char** argv) {
    return partita::bench::run_suite(argc, argv, partita::bench::make_targets);
}
