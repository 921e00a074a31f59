#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <functional>
#include <memory>
#include <ranges>
#include <string>
#include <string_view>
#include <type_traits>

#include <partita/checkers/sequential_model.hpp>
#include <partita/text/hash.hpp>

namespace partita::detail {

/// A type-erased object of a history. States and operations are interned as numbers, so the search
/// is compiled once and states are compared once. Numbers stay valid while the object exists.
class numbered_object {
   public:
    static constexpr std::uint32_t none = UINT32_MAX;
    static constexpr std::uint32_t initial = 0;

    /// An observation with interned states.
    struct observed {
        std::uint32_t before = none;
        std::uint32_t after = none;
        bool leads_anywhere = true;
        std::vector<std::uint32_t> perhaps;
        bool unseen = false;
    };

    virtual ~numbered_object() = default;

    /// Adds an operation and returns its number.
    virtual std::uint32_t add(const client_operation&) = 0;
    /// Returns the next state, or none if the operation is illegal in `state`.
    virtual std::uint32_t step(std::uint32_t state, std::uint32_t operation) = 0;
    [[nodiscard]] virtual bool read_only(std::uint32_t operation) const = 0;
    /// Returns one entry per operation, or none at all if the model has no `observe`.
    virtual std::vector<observed> observe(const std::vector<std::uint32_t>& operations) = 0;
    [[nodiscard]] virtual std::optional<history_value> answer(std::uint32_t state,
                                                              std::uint32_t operation) const = 0;
    /// Empty if the model has no `describe`.
    [[nodiscard]] virtual std::string describe(std::uint32_t state) const = 0;

    /// Approximate memory used by the states.
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

   protected:
    void grow(std::size_t bytes) { bytes_ += bytes; }

   private:
    std::size_t bytes_ = 0;
};

/// The finalizer of SplitMix64: spreads every bit over the result.
[[nodiscard]] constexpr std::uint64_t mixed(std::uint64_t bits) { return mix_bits(bits); }

/// Unlike std::hash, equal on all machines with the same byte order.
[[nodiscard]] inline std::uint64_t hash_of_state(std::string_view text) {
    std::uint64_t hash = mixed(text.size());
    for (; text.size() >= sizeof hash; text.remove_prefix(sizeof hash)) {
        std::uint64_t word = 0;
        std::memcpy(&word, text.data(), sizeof word);
        hash = (std::rotl(hash, 27) ^ word) * golden_step;
    }
    std::uint64_t rest = 0;
    if (!text.empty()) std::memcpy(&rest, text.data(), text.size());
    return mixed(hash ^ rest);
}
[[nodiscard]] std::uint64_t hash_of_state(const history_value&);
template <typename State>
[[nodiscard]] std::uint64_t hash_of_state(const State& state) {
    if constexpr (std::is_integral_v<State> || std::is_enum_v<State>) {
        return mixed(static_cast<std::uint64_t>(state));
    } else if constexpr (std::is_convertible_v<const State&, std::string_view>) {
        return hash_of_state(std::string_view(state));
    } else if constexpr (requires { std::hash<State>{}(state); }) {
        return mixed(std::hash<State>{}(state));
    } else {
        static_assert(std::ranges::input_range<const State>,
                      "a model whose state is no number, text or range of these needs "
                      "std::uint64_t hash(const state&) const");
        std::uint64_t hash = 0;
        for (const auto& each : state) hash = mixed(hash ^ hash_of_state(each));
        return hash;
    }
}

template <typename State>
[[nodiscard]] std::size_t bytes_of_state(const State& state) {
    if constexpr (std::ranges::sized_range<const State>) {
        using element = std::ranges::range_value_t<const State>;
        return sizeof(State) + std::ranges::size(state) * sizeof(element);
    } else {
        return sizeof(State);
    }
}

/// Assigns a number to each distinct state.
template <typename State>
class state_table {
   public:
    [[nodiscard]] const State& operator[](std::uint32_t number) const { return states_[number]; }
    [[nodiscard]] std::size_t size() const { return states_.size(); }

    std::uint32_t number(State state, std::uint64_t hash) {
        if (states_.size() * 2 >= slots_.size()) widen();
        std::size_t slot = hash & (slots_.size() - 1);
        for (; slots_[slot] != numbered_object::none; slot = next_slot(slot)) {
            const std::uint32_t candidate = slots_[slot];
            if (hashes_[candidate] == hash && states_[candidate] == state) return candidate;
        }
        slots_[slot] = static_cast<std::uint32_t>(states_.size());
        states_.push_back(std::move(state));
        hashes_.push_back(hash);
        return slots_[slot];
    }

   private:
    [[nodiscard]] std::size_t next_slot(std::size_t slot) const {
        return (slot + 1) & (slots_.size() - 1);
    }
    void widen() {
        slots_.assign(std::max<std::size_t>(16, slots_.size() * 2), numbered_object::none);
        for (std::uint32_t each = 0; each < hashes_.size(); ++each) {
            std::size_t slot = hashes_[each] & (slots_.size() - 1);
            while (slots_[slot] != numbered_object::none) slot = next_slot(slot);
            slots_[slot] = each;
        }
    }

    std::vector<State> states_;
    std::vector<std::uint64_t> hashes_;
    std::vector<std::uint32_t> slots_;  // open addressing, a power of two, at most half full
};

template <sequential_model Model>
class object_of final : public numbered_object {
   public:
    using state = typename Model::state;
    using operation = operation_of<Model>;

    explicit object_of(const Model& model) : model_(model) { number(model_.initial()); }

    std::uint32_t add(const client_operation& entry) override {
        if constexpr (requires { model_.prepare(entry); }) {
            operations_.push_back(model_.prepare(entry));
        } else {
            operations_.push_back(entry);
        }
        return static_cast<std::uint32_t>(operations_.size() - 1);
    }

    std::uint32_t step(std::uint32_t current, std::uint32_t next) override {
        if constexpr (std::is_trivially_copyable_v<state> && sizeof(state) <= 16) {
            return compute_step(current, next);
        } else {
            if (cache_.empty()) cache_.resize(cache_size);
            transition& slot = cache_[mixed(std::uint64_t{current} << 32U | next) % cache_size];
            if (slot.state != current || slot.operation != next)
                slot = {current, next, compute_step(current, next)};
            return slot.successor;
        }
    }

    [[nodiscard]] bool read_only(std::uint32_t number) const override {
        if constexpr (requires { model_.read_only(operations_[number]); }) {
            return model_.read_only(operations_[number]);
        } else {
            return false;
        }
    }

    std::vector<observed> observe(const std::vector<std::uint32_t>& numbers) override {
        std::vector<observed> results;
        if constexpr (requires(const std::vector<operation>& subset) { model_.observe(subset); }) {
            results.reserve(numbers.size());
            if (numbers.size() == operations_.size()) {  // all operations: avoid the copy
                auto observations = model_.observe(operations_);
                for (const std::uint32_t each : numbers)
                    results.push_back(interned(observations[each]));
            } else {
                std::vector<operation> subset;
                subset.reserve(numbers.size());
                for (const std::uint32_t each : numbers) subset.push_back(operations_[each]);
                for (auto& each : model_.observe(subset)) results.push_back(interned(each));
            }
        }
        return results;
    }

    [[nodiscard]] std::optional<history_value> answer(std::uint32_t current,
                                                      std::uint32_t next) const override {
        if constexpr (requires { model_.answer(states_[current], operations_[next]); }) {
            return model_.answer(states_[current], operations_[next]);
        } else {
            return std::nullopt;
        }
    }

    [[nodiscard]] std::string describe(std::uint32_t current) const override {
        if constexpr (requires { model_.describe(states_[current]); }) {
            return model_.describe(states_[current]);
        } else {
            return {};
        }
    }

   private:
    static constexpr std::size_t cache_size = 1'024;
    /// A cached transition, which avoids copying a large state again.
    struct transition {
        std::uint32_t state = none;
        std::uint32_t operation = none;
        std::uint32_t successor = none;
    };

    std::uint32_t compute_step(std::uint32_t current, std::uint32_t next) {
        auto successor = model_.step(states_[current], operations_[next]);
        return successor ? number(*std::move(successor)) : none;
    }
    std::uint32_t number(state value) {
        const std::uint64_t hash = hash_of(value);
        const std::size_t old_size = states_.size();
        const std::uint32_t index = states_.number(std::move(value), hash);
        if (states_.size() > old_size) grow(bytes_of_state(states_[index]) + 4 * sizeof(hash));
        return index;
    }
    [[nodiscard]] std::uint64_t hash_of(const state& value) const {
        if constexpr (requires { model_.hash(value); }) {
            return mixed(model_.hash(value));
        } else {
            return hash_of_state(value);
        }
    }
    observed interned(observation<state>& source) {
        observed numbers;
        if (source.before) numbers.before = number(*std::move(source.before));
        if (source.after) numbers.after = number(*std::move(source.after));
        numbers.leads_anywhere = source.leads_anywhere;
        numbers.unseen = source.unseen;
        for (state& each : source.perhaps) numbers.perhaps.push_back(number(std::move(each)));
        return numbers;
    }

    Model model_;
    std::vector<operation> operations_;
    state_table<state> states_;
    std::vector<transition> cache_;
};

/// A type-erased model.
struct model_family {
    std::function<std::unique_ptr<numbered_object>()> make;
    /// Empty: all operations are on one object.
    std::function<history_value(const client_operation&)> partition;
    bool looks_at_process = false;
    /// Names an object without a key in explanations: "the queue".
    std::string noun = "the object";
};

template <sequential_model Model>
[[nodiscard]] model_family family_of(const Model& model) {
    model_family family;
    family.make = [model] { return std::make_unique<object_of<Model>>(model); };
    if constexpr (requires(const client_operation& each) { model.partition(each); }) {
        family.partition = [model](const client_operation& each) { return model.partition(each); };
    }
    if constexpr (requires { Model::looks_at_process; }) {
        family.looks_at_process = Model::looks_at_process;
    }
    if constexpr (requires { Model::noun; }) family.noun = Model::noun;
    return family;
}

}  // namespace partita::detail
