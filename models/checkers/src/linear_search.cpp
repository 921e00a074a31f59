#include "linear_search.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <numeric>
#include <span>
#include <tuple>

#include <partita/text/progress.hpp>

namespace partita::detail {
namespace {

/// Prepares claims for a search.
class problem_builder {
   public:
    problem_builder(const search_context& context, const search_reductions& reductions)
        : context_(context), reductions_(reductions) {}

    search_problem make(const operation_constraints& claims) {
        for (const operation_constraint& each : claims) add(each);
        sort_operations();
        if (reductions_.observations) observe();
        std::erase_if(problem_.operations, [](const search_operation& it) { return it.unseen; });
        number_groups();
        return std::move(problem_);
    }

   private:
    void add(const operation_constraint& claim) {
        if (claim.failed) return;
        search_operation operation;
        operation.claim = claim;
        any_blocked_ = any_blocked_ || claim.blocked || claim.never_at != nullptr;
        operation.states = context_.objects[claim.object].get();
        operation.read_only = operation.states->read_only(claim.number);
        if (operation.read_only && !claim.required) return;  // it changes nothing
        const auto [number, fresh] =
            objects_.try_emplace(claim.object, static_cast<std::uint32_t>(problem_.objects.size()));
        if (fresh) problem_.objects.push_back(operation.states);
        operation.object = number->second;
        if (claim.required) ++problem_.required;
        problem_.lanes = std::max(problem_.lanes, claim.lane + 1);
        problem_.operations.push_back(operation);
    }

    /// What equal operations of unknown outcome have in common.
    [[nodiscard]] auto kind_of(const search_operation& each) const {
        const client_operation& operation = context_.history[each.claim.index];
        return std::tie(operation.function, operation.key, operation.argument);
    }
    [[nodiscard]] auto scope_of(const search_operation& each) const {
        const std::int64_t process = context_.history[each.claim.index].process;
        return std::tuple(each.claim.lane, each.claim.object,
                          context_.family.looks_at_process ? process : 0);
    }
    [[nodiscard]] bool equal(const search_operation& one, const search_operation& other) const {
        return scope_of(one) == scope_of(other) && kind_of(one) == kind_of(other);
    }
    [[nodiscard]] bool less(const search_operation& one, const search_operation& other) const {
        if (one.claim.required != other.claim.required) return one.claim.required;
        if (!one.claim.required && reductions_.equal_in_order) {
            if (scope_of(one) != scope_of(other)) return scope_of(one) < scope_of(other);
            if (kind_of(one) != kind_of(other)) return kind_of(one) < kind_of(other);
        }
        return std::tie(one.claim.invoked, one.claim.index) <
               std::tie(other.claim.invoked, other.claim.index);
    }

    void sort_operations() {
        auto& operations = problem_.operations;
        const auto in_order = [this](const auto& one, const auto& other) {
            return less(one, other);
        };
        if (!std::is_sorted(operations.begin(), operations.end(), in_order)) {
            std::sort(operations.begin(), operations.end(), in_order);
        }
        for (std::size_t index = 0; index < operations.size(); ++index)
            operations[index].mark = mixed(index + 1);
    }

    void number_groups() {
        auto& operations = problem_.operations;
        for (std::size_t index = problem_.required; index < operations.size(); ++index) {
            const bool same_group = index > problem_.required && reductions_.equal_in_order &&
                                    equal(operations[index - 1], operations[index]);
            if (!same_group) problem_.groups.push_back(static_cast<std::uint32_t>(index));
            operations[index].group = static_cast<std::uint32_t>(problem_.groups.size() - 1);
            if (reductions_.fewer_unknown) operations[index].mark = 0;
        }
        problem_.groups.push_back(static_cast<std::uint32_t>(operations.size()));
    }

    void observe() {
        std::vector<std::vector<search_operation*>> operations(problem_.objects.size());
        for (search_operation& each : problem_.operations) operations[each.object].push_back(&each);
        problem_.watch_of_state.resize(problem_.objects.size());
        problem_.anywhere.resize(problem_.objects.size());
        for (std::size_t object = 0; object < operations.size(); ++object) {
            std::vector<std::uint32_t> numbers;
            numbers.reserve(operations[object].size());
            for (const auto* each : operations[object]) numbers.push_back(each->claim.number);
            const auto observations = problem_.objects[object]->observe(numbers);
            for (std::size_t i = 0; i < observations.size(); ++i)
                add_precondition(*operations[object][i], observations[i]);
            for (std::size_t i = 0; i < observations.size(); ++i)
                add_effects(*operations[object][i], observations[i]);
        }
    }

    void add_precondition(search_operation& operation, const numbered_object::observed& facts) {
        operation.before = facts.before;
        operation.after = facts.after;
        // A blocked operation must be tried in every reachable state.
        operation.unseen = facts.unseen && !operation.claim.required && !any_blocked_;
        if (facts.before == none || !operation.claim.required || operation.claim.blocked) return;
        auto& watches = problem_.watch_of_state[operation.object];
        if (watches.size() <= facts.before) watches.resize(facts.before + 1, none);
        if (watches[facts.before] == none) {
            watches[facts.before] = static_cast<std::uint32_t>(problem_.watched.size());
            problem_.watched.push_back({operation.object, facts.before, 0, 0});
        }
        operation.needs = watches[facts.before];
        ++problem_.watched[operation.needs].needed;
    }

    void add_effects(search_operation& operation, const numbered_object::observed& facts) {
        if (operation.read_only) return;
        operation.produced_begin = static_cast<std::uint32_t>(problem_.produced.size());
        const bool is_exact = facts.after != none;
        for (const std::uint32_t state :
             is_exact ? std::span(&facts.after, 1) : std::span(facts.perhaps)) {
            const std::uint32_t watch = problem_.watch_of(operation.object, state);
            if (watch == none) continue;
            problem_.produced.push_back(watch);
            ++problem_.watched[watch].producers;
        }
        operation.produced_end = static_cast<std::uint32_t>(problem_.produced.size());
        operation.leads_anywhere = !is_exact && facts.leads_anywhere;
        if (operation.leads_anywhere) ++problem_.anywhere[operation.object];
    }

    const search_context& context_;
    const search_reductions& reductions_;
    search_problem problem_;
    std::map<std::uint32_t, std::uint32_t> objects_;  // maps to the numbers within this problem
    bool any_blocked_ = false;
};

std::uint64_t mark_of(std::size_t object, std::uint32_t state) {
    return mixed(std::uint64_t{state} << 32U ^ (object + 0x5bd1e995U));
}

}  // namespace

// ---- memoization ----

search_memo::answer search_memo::add(std::uint64_t hash, const std::vector<std::uint32_t>& entry,
                                     std::size_t counts, bool match_smaller, std::size_t bytes_max,
                                     std::uint64_t& steps) {
    if (!reserve(entry.size() + 2, bytes_max)) return answer::full;
    slot& bucket = slot_of(hash);
    if (bucket.first != 0 && contains(bucket, entry, counts, match_smaller, steps))
        return answer::visited;
    if (bucket.first == 0) {
        ++used_;
        bucket.hash = hash;
    }
    const auto first = static_cast<std::uint32_t>(words_.size() + 1);
    words_.push_back(bucket.first);
    words_.push_back(static_cast<std::uint32_t>(entry.size()));
    words_.insert(words_.end(), entry.begin(), entry.end());
    bucket.first = first;
    return answer::fresh;
}

search_memo::slot& search_memo::slot_of(std::uint64_t hash) {
    std::size_t index = hash & (slots_.size() - 1);
    while (slots_[index].first != 0 && slots_[index].hash != hash) {
        index = (index + 1) & (slots_.size() - 1);
    }
    return slots_[index];
}

bool search_memo::contains(const slot& bucket, const std::vector<std::uint32_t>& entry,
                           std::size_t counts, bool match_smaller, std::uint64_t& steps) const {
    const std::size_t exact = match_smaller ? entry.size() - counts : entry.size();
    for (std::uint32_t index = bucket.first; index != 0; index = words_[index - 1]) {
        ++steps;
        if (words_[index] != entry.size()) continue;
        const auto old_entry = words_.begin() + index + 1;
        const auto rest = entry.begin() + static_cast<std::ptrdiff_t>(exact);
        if (std::equal(entry.begin(), rest, old_entry) &&
            std::equal(rest, entry.end(), old_entry + static_cast<std::ptrdiff_t>(exact),
                       std::greater_equal<>())) {
            return true;
        }
    }
    return false;
}

/// Old and new buffers both count against `bytes_max`, because they coexist during the copy.
bool search_memo::reserve(std::size_t words, std::size_t bytes_max) {
    std::size_t extra_bytes = 0;
    const bool more_words = words_.size() + words > words_.capacity();
    const std::size_t capacity = std::max(words_.capacity() * 2, words_.size() + words + 1'024);
    if (more_words) extra_bytes += capacity * sizeof(std::uint32_t);
    const bool more_slots = used_ * 2 >= slots_.size();
    const std::size_t slots = std::max<std::size_t>(64, slots_.size() * 2);
    if (more_slots) extra_bytes += slots * sizeof(slot);
    if (extra_bytes == 0) return true;
    if (bytes() + extra_bytes > bytes_max || capacity > UINT32_MAX) return false;
    if (more_words) words_.reserve(capacity);
    if (!more_slots) return true;
    std::vector<slot> old(slots);
    old.swap(slots_);
    for (const slot& each : old) {
        if (each.first != 0) slot_of(each.hash) = each;
    }
    return true;
}

// ---- search ----

linear_search::linear_search(const search_context& context, const operation_constraints& claims,
                             const search_reductions& reductions)
    : problem_(problem_builder(context, reductions).make(claims)),
      reductions_(reductions),
      by_invocation_(problem_.required + problem_.lanes),
      by_response_(problem_.required + problem_.lanes),
      remaining_(problem_.required),
      states_(problem_.objects.size(), numbered_object::initial),
      used_(problem_.groups.size() - 1),
      set_((problem_.required + 31) / 32) {
    for (const numbered_object* each : problem_.objects) object_bytes_ += each->bytes();
    link_lanes();
}

void linear_search::link_lanes() {
    const auto required = static_cast<std::uint32_t>(problem_.required);
    const auto link = [&](std::vector<links>& ring, const std::vector<std::uint32_t>& order) {
        for (std::uint32_t lane = 0; lane < problem_.lanes; ++lane) {
            ring[required + lane] = {required + lane, required + lane};
        }
        for (const std::uint32_t each : order) {
            const std::uint32_t head = required + problem_.operations[each].claim.lane;
            ring[each] = {ring[head].previous, head};
            ring[ring[head].previous].next = each;
            ring[head].previous = each;
        }
    };
    std::vector<std::uint32_t> order(required);
    std::iota(order.begin(), order.end(), 0U);
    link(by_invocation_, order);
    std::ranges::stable_sort(order, {},
                             [&](auto it) { return problem_.operations[it].claim.responded; });
    link(by_response_, order);
}

/// The earliest response among the lane's remaining operations. Those invoked later must wait.
std::uint64_t linear_search::bound(std::uint32_t lane) const {
    const std::uint32_t first = by_response_[problem_.required + lane].next;
    if (first >= problem_.required) return client_operation::never;
    return problem_.operations[first].claim.responded;
}

search_end linear_search::run(std::uint64_t steps, std::size_t bytes_max) {
    const std::uint64_t last = steps_ + std::min(steps, UINT64_MAX - steps_);
    bytes_max_ = bytes_max;
    if (!started_) {
        started_ = true;
        reached_ = bound(0);
        for (std::uint32_t watch = 0; watch < problem_.watched.size(); ++watch) {
            if (is_unreachable(watch)) return search_end::impossible;
        }
        if (const search_end end = enter_first_state(); end != search_end::running) return end;
    }
    while (!frames_.empty() || !first_states_.empty()) {
        if (steps_ >= last) return search_end::running;
        count_progress();  // the model may be the user's, so each of its steps is watched
        if (frames_.empty()) {
            if (const search_end end = enter_first_state(); end != search_end::running) return end;
            continue;
        }
        frame& top = frames_.back();
        if (top.next == top.end) {
            undo_to(top.taken_before);
            candidates_.resize(top.first);
            frames_.pop_back();
            continue;
        }
        const std::size_t taken_before = order_.size();
        if (!take(candidates_[top.next++])) continue;
        if (const search_end end = enter(taken_before); end != search_end::running) return end;
    }
    return search_end::impossible;
}

std::vector<std::size_t> linear_search::order() const {
    std::vector<std::size_t> indices;
    indices.reserve(order_.size());
    for (const undo_record& each : order_) {
        indices.push_back(problem_.operations[each.operation].claim.index);
    }
    return indices;
}

/// Enters a root of the search. All roots share the memo.
search_end linear_search::enter_first_state() {
    if (!first_states_.empty()) {
        if (!states_.empty()) set_state({}, first_states_.front());
        first_states_ = first_states_.subspan(1);
    }
    return enter(0);
}

/// Enters a search node: applies the legal reads and, if the node is new, collects its candidates.
search_end linear_search::enter(std::size_t taken_before) {
    const std::size_t first = candidates_.size();
    for (std::uint32_t lane = 0; lane < problem_.lanes; ++lane) scan(lane);
    if (remaining_ == 0) return search_end::found;
    if (problem_.lanes == 1) reached_ = std::max(reached_, bound(0));
    const search_memo::answer lookup = memoize();
    if (lookup == search_memo::answer::full) return search_end::no_memory;
    if (lookup == search_memo::answer::visited) {
        candidates_.resize(first);
        undo_to(taken_before);
        return search_end::running;
    }
    sort_candidates(first);
    frames_.push_back({taken_before, first, first, candidates_.size()});
    return search_end::running;
}

/// One pass suffices: reads do not change the state, so an illegal read stays illegal.
void linear_search::scan(std::uint32_t lane) {
    const auto head = static_cast<std::uint32_t>(problem_.required + lane);
    for (std::uint32_t index = by_invocation_[head].next; index != head;) {
        const search_operation& each = problem_.operations[index];
        if (each.claim.invoked > bound(lane)) return;
        const std::uint32_t next = by_invocation_[index].next;
        if (each.read_only && reductions_.reads_at_once) {
            take(index);
        } else {
            candidates_.push_back(index);
        }
        index = next;
    }
}

void linear_search::sort_candidates(std::size_t first) {
    const auto sort_by = [&](auto time_of) {
        std::sort(candidates_.begin() + static_cast<std::ptrdiff_t>(first), candidates_.end(),
                  [&](std::uint32_t one, std::uint32_t other) {
                      const std::uint64_t time = time_of(problem_.operations[one].claim);
                      const std::uint64_t other_time = time_of(problem_.operations[other].claim);
                      return time != other_time ? time < other_time : one < other;
                  });
    };
    if (reductions_.first_responded) sort_by([](const auto& claim) { return claim.responded; });
    add_unknown();
    if (!reductions_.unknown_last) sort_by([](const auto& claim) { return claim.invoked; });
}

/// Adds the next operation of each group as a candidate, if it is eligible.
void linear_search::add_unknown() {
    for (std::size_t group = 0; group < used_.size(); ++group) {
        const std::uint32_t next = problem_.groups[group] + used_[group];
        if (next == problem_.groups[group + 1]) continue;
        const operation_constraint& claim = problem_.operations[next].claim;
        if (claim.invoked <= bound(claim.lane)) candidates_.push_back(next);
    }
}

/// The entry omits the leading full words and trailing empty words of the bit set.
search_memo::answer linear_search::memoize() {
    std::uint32_t first = none;
    for (std::uint32_t lane = 0; lane < problem_.lanes; ++lane) {
        first = std::min(first, by_invocation_[problem_.required + lane].next / 32);
    }
    if (object_bytes_ > bytes_max_) return search_memo::answer::full;
    entry_.assign(1, first);
    const std::size_t end = std::min<std::size_t>(std::max(first, (last_ + 31) / 32), set_.size());
    entry_.insert(entry_.end(), set_.begin() + first,
                  set_.begin() + static_cast<std::ptrdiff_t>(end));
    entry_.insert(entry_.end(), states_.begin(), states_.end());
    entry_.insert(entry_.end(), used_.begin(), used_.end());
    return memo_.add(hash_, entry_, used_.size(), reductions_.fewer_unknown,
                     bytes_max_ - object_bytes_, steps_);
}

bool linear_search::take(std::uint32_t operation) {
    const search_operation& entry = problem_.operations[operation];
    const std::uint32_t state = states_[entry.object];
    ++steps_;
    if (entry.claim.blocked) {
        if (std::ranges::count(tried_in_, state) == 0) tried_in_.push_back(state);
        return false;
    }
    if (entry.before != none && entry.before != state) return false;
    if (entry.claim.only_at != none && entry.claim.only_at != state) return false;
    if (entry.claim.never_at != nullptr && std::ranges::count(*entry.claim.never_at, state) != 0)
        return false;
    const std::size_t bytes = entry.states->bytes();
    const std::uint32_t next = entry.states->step(state, entry.claim.number);
    object_bytes_ += entry.states->bytes() - bytes;
    if (next == none) return false;
    if (next != state && entry.after != none && entry.after != next) return false;
    if (next == state && !entry.claim.required && reductions_.unknown_last) return false;
    apply(operation, next);
    if (!reductions_.observations || entry.read_only || !makes_unreachable(entry, state))
        return true;
    undo_to(order_.size() - 1);
    return false;
}

/// Also adds the operation to `hash_`, or removes it again.
void linear_search::set_state(const search_operation& entry, std::uint32_t next) {
    const std::uint32_t state = std::exchange(states_[entry.object], next);
    if (next != state) hash_ ^= mark_of(entry.object, state) ^ mark_of(entry.object, next);
    hash_ ^= entry.mark;
}

void linear_search::apply(std::uint32_t operation, std::uint32_t next) {
    const search_operation& entry = problem_.operations[operation];
    order_.push_back({operation, states_[entry.object], last_});
    set_state(entry, next);
    if (entry.claim.required) {
        unlink(operation);
    } else {
        ++used_[entry.group];
    }
    if (reductions_.observations) count(entry, UINT32_MAX);
}

void linear_search::undo_to(std::size_t count_left) {
    for (; order_.size() > count_left; order_.pop_back()) {
        const undo_record& last = order_.back();
        const search_operation& entry = problem_.operations[last.operation];
        set_state(entry, last.state);
        last_ = last.last;
        if (entry.claim.required) {
            relink(last.operation);
        } else {
            --used_[entry.group];
        }
        if (reductions_.observations) count(entry, 1);
    }
}

void linear_search::unlink(std::uint32_t operation) {
    for (auto* ring : {&by_invocation_, &by_response_}) {
        const links& link = (*ring)[operation];
        (*ring)[link.previous].next = link.next;
        (*ring)[link.next].previous = link.previous;
    }
    set_[operation / 32] |= 1U << (operation % 32);
    last_ = std::max(last_, operation + 1);
    --remaining_;
}

/// In the reverse order of unlink().
void linear_search::relink(std::uint32_t operation) {
    for (auto* ring : {&by_invocation_, &by_response_}) {
        const links& link = (*ring)[operation];
        (*ring)[link.previous].next = operation;
        (*ring)[link.next].previous = operation;
    }
    set_[operation / 32] &= ~(1U << (operation % 32));
    ++remaining_;
}

/// `delta` is 1, or UINT32_MAX for -1.
void linear_search::count(const search_operation& operation, std::uint32_t delta) {
    if (operation.needs != none) problem_.watched[operation.needs].needed += delta;
    for (std::uint32_t index = operation.produced_begin; index < operation.produced_end; ++index) {
        problem_.watched[problem_.produced[index]].producers += delta;
    }
    if (operation.leads_anywhere) problem_.anywhere[operation.object] += delta;
}

/// Whether a needed state became unreachable: `old_state`, or one that the operation could have
/// produced.
bool linear_search::makes_unreachable(const search_operation& operation,
                                      std::uint32_t old_state) const {
    if (const std::uint32_t watch = problem_.watch_of(operation.object, old_state);
        watch != none && is_unreachable(watch)) {
        return true;
    }
    for (std::uint32_t index = operation.produced_begin; index < operation.produced_end; ++index) {
        if (is_unreachable(problem_.produced[index])) return true;
    }
    return false;
}

bool linear_search::is_unreachable(std::uint32_t watch) const {
    const watched_state& each = problem_.watched[watch];
    return each.needed > 0 && each.producers == 0 && problem_.anywhere[each.object] == 0 &&
           states_[each.object] != each.state;
}

}  // namespace partita::detail
