#include <partita/runtime/interposition.hpp>

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <utility>

namespace partita {

disposition disposition::drop(std::string_view cause) { return {.dropped = true, .reason = cause}; }

disposition disposition::hold(duration time, std::string_view cause) {
    return {.delay = time, .reason = cause};
}

disposition disposition::reorder(duration time, std::string_view cause) {
    return {.overtakable = true, .delay = time, .reason = cause};
}

disposition disposition::wait(std::uint64_t ticket, std::string_view cause) {
    return {.ticket = ticket, .reason = cause};
}

disposition disposition::duplicate(std::uint32_t copies, std::string_view cause, duration later) {
    return {.copies = copies, .copies_after = later, .reason = cause};
}

disposition disposition::rewrite(partita::payload bytes, std::string_view cause) {
    return {.rewritten = std::move(bytes), .reason = cause};
}

/// Stores one hook inline, which is the common case.
template <typename Hook>
struct interposition::hook_list : boost::container::small_vector<named<Hook>, 1> {};

template <typename Hook>
void interposition::stage<Hook>::put(std::string name, Hook hook) {
    auto copy = std::make_shared<hook_list<Hook>>();
    copy->reserve(hooks ? hooks->size() + 1 : 1);
    if (hooks) *copy = *hooks;
    const auto it = std::ranges::lower_bound(*copy, name, {}, &named<Hook>::name);
    if (it != copy->end() && it->name == name) {
        it->hook = std::move(hook);
    } else {
        copy->insert(it, {std::move(name), std::move(hook)});
    }
    hooks = std::move(copy);
}

template <typename Hook>
bool interposition::stage<Hook>::erase(std::string_view name) {
    if (!hooks) return false;
    auto copy = std::make_shared<hook_list<Hook>>(*hooks);
    const auto it = std::ranges::find(*copy, name, &named<Hook>::name);
    if (it == copy->end()) return false;
    copy->erase(it);
    hooks = copy->empty() ? nullptr : std::move(copy);
    return true;
}

void interposition::install_pre(std::string name, pre_interposer hook) {
    pre_.put(std::move(name), std::move(hook));
    refresh_empty();
}

void interposition::install(std::string name, interposer hook) {
    main_.put(std::move(name), std::move(hook));
    refresh_empty();
}

void interposition::install_post(std::string name, post_interposer hook) {
    post_.put(std::move(name), std::move(hook));
    refresh_empty();
}

bool interposition::remove(std::string_view name) {
    const bool pre = pre_.erase(name);
    const bool middle = main_.erase(name);
    const bool post = post_.erase(name);
    refresh_empty();
    return pre || middle || post;
}

void interposition::refresh_empty() { empty_ = !pre_.hooks && !main_.hooks && !post_.hooks; }

namespace {

/// Merges one hook's disposition into those of the earlier hooks.
void merge(disposition& sum, disposition&& answer, envelope& message) {
    sum.dropped = answer.dropped;
    sum.overtakable = sum.overtakable || answer.overtakable;
    sum.delay += answer.delay;
    sum.copies += answer.copies;
    if (answer.copies != 0) sum.copies_after = std::max(sum.copies_after, answer.copies_after);
    if (answer.ticket) sum.ticket = answer.ticket;
    if (!answer.reason.empty()) sum.reason = answer.reason;
    if (answer.rewritten) {
        message.payload = *answer.rewritten;
        sum.rewritten = std::move(answer.rewritten);
    }
}

}  // namespace

disposition interposition::apply(direction side, envelope& message) {
    const auto before = pre_.hooks;
    const auto hooks = main_.hooks;
    const auto after = post_.hooks;
    if (!before && !after && hooks && hooks->size() == 1) [[likely]] {
        disposition answer = hooks->front().hook(side, message);
        if (answer.rewritten) message.payload = *answer.rewritten;
        return answer;
    }
    if (before) {
        for (const auto& each : *before) each.hook(side, message);
    }
    std::optional<envelope> original;
    if (after) original.emplace(message);
    disposition sum;
    if (hooks) {
        for (const auto& each : *hooks) {
            merge(sum, each.hook(side, message), message);
            if (sum.dropped) break;
        }
    }
    if (after) {
        for (const auto& each : *after)
            each.hook(side, *original, sum.dropped ? nullptr : &message);
    }
    return sum;
}

}  // namespace partita
