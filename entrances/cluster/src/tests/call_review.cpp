#include "call_review.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string_view>
#include <tuple>

#include "stored_changes.hpp"
#include "usual_calls.hpp"

namespace partita::detail {
namespace {

/// From an error to the next attempt, the reply and a handshake take three latencies of 1 ms.
constexpr std::chrono::milliseconds pause_min(5);
constexpr std::size_t slow_attempts_min = 3;
/// For this long, a request whose client has left is watched for its next attempt.
constexpr std::chrono::seconds attempt_pause_max(30);

bool is_open_at(const logged_call& request, std::uint64_t position) {
    return !request.handled || request.handled->position > position;
}

bool hangs(const logged_call& call) { return call.fault == proxy_fault::hang && !call.end; }

/// Equal calls within one request, each of which follows the failure of the one before.
struct attempt_chain {
    std::size_t request = 0;
    std::size_t first = 0;
    std::size_t last = 0;
    std::size_t attempts = 1;
    std::size_t quick_attempts = 1;  ///< the last ones, without a pause between them
    /// The most requests that were open at once. Each may have made one of the attempts.
    std::size_t rivals = 1;
    std::optional<stored_change> change{};       ///< by an earlier attempt that was accepted
    std::optional<std::size_t> changing_call{};  ///< that attempt
};

class call_reviewer {
   public:
    call_reviewer(const call_log& log, const review_times& times) : log_(log), times_(times) {}

    call_review run(poller_rule pollers) && {
        // What a service also calls outside of all requests is a poller's.
        std::vector<std::vector<std::size_t>> requests(log_.calls.size());
        for (std::size_t index = 0; index < log_.calls.size(); ++index) {
            requests[index] = follow_requests(index);
            follow_abandoned(index, requests[index]);
            if (requests[index].empty() && pollers == poller_rule::exempt)
                note_background(log_.calls[index]);
        }
        for (std::size_t index = 0; index < log_.calls.size(); ++index) {
            if (!requests[index].empty() && !background_.contains(key_of(log_.calls[index])))
                usual_.add(index, requests[index].back(), requests[index].size() > 1);
        }
        for (std::size_t index = 0; index < log_.calls.size(); ++index) {
            if (requests[index].empty()) continue;
            if (!background_.contains(key_of(log_.calls[index]))) {
                add_attempt(index, requests[index]);
            } else if (log_.calls[index].fault && !review_.polled_call) {
                review_.polled_call = index;
            }
        }
        judge_open_requests();
        for (call_finding& each : usual_.findings()) {
            const logged_call& call = log_.calls[each.call];
            judged_.insert(each.request);
            if (!reported_.contains({each.mistake, each.request, call.callee, call.name}))
                review_.findings.push_back(std::move(each));
        }
        review_.is_waiting =
            std::ranges::any_of(awaited_, [this](std::size_t it) { return !judged_.contains(it); });
        return std::move(review_);
    }

   private:
    using call_key = std::tuple<node_id, node_id, std::string_view, std::uint64_t>;
    static call_key key_of(const logged_call& call) {
        return {call.caller, call.callee, call.name, call.content};
    }

    /// A service that waits for another at its start stops after one success, and is no poller.
    void note_background(const logged_call& call) {
        const call_key key = key_of(call);
        if (call.begin.position >= times_.first_position || start_calls_.contains(key))
            background_.insert(key);
        if (call.is_accepted) start_calls_.insert(key);
    }

    /// Returns the newest few requests that the caller has open.
    std::vector<std::size_t> follow_requests(std::size_t index) {
        constexpr std::ptrdiff_t rivals_max = 64;
        const logged_call& call = log_.calls[index];
        std::vector<std::size_t>& open = open_requests_[call.caller];
        std::erase_if(
            open, [&](std::size_t it) { return !is_open_at(log_.calls[it], call.begin.position); });
        std::vector<std::size_t> newest(open.end() - std::min(rivals_max, std::ssize(open)),
                                        open.end());
        if (is_request(call)) open_requests_[call.callee].push_back(index);
        return newest;
    }

    /// The code of a request may go on after its connection has closed. So without an open request,
    /// a call belongs to an abandoned one if it repeats a failed call of that, or follows at once.
    void follow_abandoned(std::size_t index, std::vector<std::size_t>& requests) {
        constexpr std::chrono::seconds delay_max(1);
        const logged_call& call = log_.calls[index];
        const auto failed = abandoned_attempts_.find(key_of(call));
        const auto last = last_abandoned_.find(call.caller);
        if (requests.empty() && failed != abandoned_attempts_.end()) {
            requests = {failed->second};
        } else if (requests.empty() && last != last_abandoned_.end()) {
            const std::optional<log_moment>& end = log_.calls[last->second].end;
            if (end && call.begin.time - end->time <= delay_max) requests = {last->second};
        }
        if (!call.has_failed) {
            abandoned_attempts_.erase(key_of(call));
        } else if (!requests.empty() && log_.calls[requests.back()].is_abandoned) {
            abandoned_attempts_[key_of(call)] = requests.back();
        }
        if (call.is_abandoned && is_request(call)) last_abandoned_[call.callee] = index;
    }

    /// A stream may stay open indefinitely, and need have no reply.
    [[nodiscard]] bool is_request(const logged_call& call) const {
        return call.protocol == request_protocol::http && !call.is_stream &&
               call.begin.position >= times_.first_position;
    }

    void add_attempt(std::size_t index, const std::vector<std::size_t>& requests) {
        const logged_call& call = log_.calls[index];
        const auto [entry, is_new] = latest_chains_.try_emplace(key_of(call), chains_.size());
        if (is_new || !continues(chains_[entry->second], call, requests)) {
            entry->second = chains_.size();
            chains_.push_back({.request = requests.back(), .first = index, .last = index});
        } else {
            attempt_chain& chain = chains_[entry->second];
            const bool is_quick = follows_at_once(call, log_.calls[chain.last]);
            chain.quick_attempts = is_quick ? chain.quick_attempts + 1 : 1;
            chain.rivals = std::max(chain.rivals, requests.size());
            chain.last = index;
            ++chain.attempts;
            judge_pace(chain);
        }
        judge_cancellation(chains_[entry->second]);
        judge_effect(chains_[entry->second], requests);
        judge_altered_effect(chains_[entry->second]);
    }

    void judge_cancellation(const attempt_chain& chain) {
        constexpr std::chrono::seconds cancellation_time_max(1);
        const logged_call& call = log_.calls[chain.last];
        const logged_call& request = log_.calls[chain.request];
        if (call.fault != proxy_fault::hang || !call.end || !request.is_abandoned || !request.end)
            return;
        if (request.end->position < call.end->position &&
            call.end->time - request.end->time <= cancellation_time_max)
            add_finding(call_mistake::client_timeout, chain);
    }

    /// A retry may have a new time or key in its body, but so may the next item of a list.
    void judge_altered_effect(const attempt_chain& chain) {
        const logged_call& call = log_.calls[chain.last];
        const std::tuple key(chain.request, call.callee, std::string_view(call.name));
        const auto lost = lost_effects_.find(key);
        if (!call.is_accepted || (!call.has_failed && lost == lost_effects_.end())) return;
        const std::optional<stored_change> change = change_during(log_, chain.last);
        if (!change) return;
        if (lost != lost_effects_.end() && lost->second != call.content) {
            attempt_chain both = chain;
            ++both.attempts;
            add_finding(call_mistake::written_twice, both, change);
        }
        if (call.has_failed) lost_effects_[key] = call.content;
    }

    [[nodiscard]] bool continues(const attempt_chain& chain, const logged_call& call,
                                 const std::vector<std::size_t>& requests) const {
        const logged_call& previous = log_.calls[chain.last];
        return previous.has_failed && previous.end.value().position < call.begin.position &&
               (is_open_at(log_.calls[chain.request], call.begin.position) ||
                requests.back() == chain.request);
    }

    void add_finding(call_mistake found, const attempt_chain& chain,
                     const std::optional<stored_change>& change = {}) {
        const logged_call& call = log_.calls[chain.last];
        const auto [entry, is_new] = reported_.try_emplace(
            {found, chain.request, call.callee, call.name}, review_.findings.size());
        if (is_new) review_.findings.emplace_back();
        review_.findings[entry->second] = {
            .mistake = found,
            .call = chain.last,
            .request = chain.request,
            .attempts = chain.attempts,
            .changed_node = change ? std::optional(change->node) : std::nullopt,
            .changed_file = change ? change->file : ""};
    }

    void judge_pace(const attempt_chain& chain) {
        // A client of a database repeats a query at once when it has a new connection.
        if (log_.calls[chain.last].protocol != request_protocol::http) return;
        // A request that ends may make equal calls on purpose.
        const logged_call& request = log_.calls[chain.request];
        if (times_.is_preliminary && !request.is_abandoned &&
            (request.handled || chain.attempts < endless_attempts_min))
            return;
        const std::size_t usual =
            chain.rivals * std::max<std::size_t>(usual_.copies_for(chain.last, chain.request), 1);
        const bool is_tight = chain.quick_attempts / usual >= tight_attempts_min;
        if (is_tight || chain.attempts / usual >= endless_attempts_min) {
            add_finding(is_tight ? call_mistake::tight_loop : call_mistake::endless_retries, chain);
            judged_.insert(chain.request);
        } else if (chain.quick_attempts > usual) {
            add_finding(call_mistake::quick_retry, chain);
        }
    }

    void judge_effect(attempt_chain& chain, const std::vector<std::size_t>& requests) {
        const logged_call& call = log_.calls[chain.last];
        if (!call.is_accepted || (!call.has_failed && !chain.change)) return;
        const std::optional<stored_change> change =
            change_during(log_, chain.last, chain.changing_call);
        if (!change) return;
        const logged_call& own = log_.calls[chain.request];
        const auto is_twin = [&](std::size_t it) {
            return it != chain.request && log_.calls[it].name == own.name &&
                   log_.calls[it].content == own.content;
        };
        if (chain.change && std::ranges::none_of(requests, is_twin)) {
            // A callee that knows the repetition may still log it, but then stores less than usual.
            const bool stores_less =
                change->files < chain.change->files &&
                (times_.is_preliminary || change->files < usual_.files_for(chain.last));
            add_finding(change->files != 0 && chain.change->files != 0 && !stores_less
                            ? call_mistake::synced_twice
                            : call_mistake::written_twice,
                        chain, change);
        }
        // While the callee is still at work, a change of this attempt could count for the next.
        if (call.end && call.handled.value().position < call.end->position) {
            if (!chain.change || change->files >= chain.change->files) chain.change = change;
            chain.changing_call = chain.last;
        }
    }

    /// Whether the client has left, and the service still waits or makes further attempts.
    [[nodiscard]] bool outlives_request(const attempt_chain& chain) const {
        const logged_call& request = log_.calls[chain.request];
        const logged_call& last = log_.calls[chain.last];
        const bool may_go_on = last.has_failed &&
                               times_.now - last.begin.time < attempt_pause_max &&
                               times_.now - log_.calls[chain.first].begin.time < times_.bound;
        return request.is_abandoned &&
               (hangs(last) || may_go_on ||
                (!is_open_at(request, last.begin.position) && goes_on(chain)));
    }

    [[nodiscard]] bool goes_on(const attempt_chain& chain) const {
        const logged_call& last = log_.calls[chain.last];
        return chain.attempts >= slow_attempts_min && last.has_failed &&
               times_.now - last.begin.time < times_.bound / 2;
    }

    /// A server that closes with its client does not show whether it would ever have answered.
    void judge_silence(const attempt_chain& chain) {
        const logged_call& request = log_.calls[chain.request];
        const logged_call& last = log_.calls[chain.last];
        if (request.is_abandoned && !request.is_accepted && last.has_failed && request.end &&
            last.end.value().position < request.end->position && chain.attempts == 1)
            add_finding(call_mistake::client_timeout, chain);
    }

    /// The latest call that has met a fault says what a request is waiting for.
    void judge_open_requests() {
        std::map<std::size_t, std::pair<time_point, const attempt_chain*>> disturbed;  // by request
        for (const attempt_chain& each : chains_) {
            const logged_call& first = log_.calls[each.first];
            const bool has_met_fault =
                first.fault || (first.has_failed && first.protocol == request_protocol::http);
            if (!has_met_fault) continue;
            if (log_.calls[each.request].handled && !outlives_request(each)) {
                judge_silence(each);
                continue;
            }
            const attempt_chain*& latest =
                disturbed.try_emplace(each.request, first.begin.time, &each).first->second.second;
            if (each.last > latest->last) latest = &each;
        }
        for (const auto& [request, faults] : disturbed) {
            if (!judged_.contains(request)) judge_open_request(faults.first, *faults.second);
        }
    }

    void judge_open_request(time_point first_fault, const attempt_chain& chain) {
        const logged_call& last = log_.calls[chain.last];
        if (times_.now - first_fault < times_.bound) {
            awaited_.insert(chain.request);
            review_.is_hung = review_.is_hung || hangs(last);
            return;
        }
        add_finding(hangs(last)      ? call_mistake::no_timeout
                    : goes_on(chain) ? call_mistake::endless_retries
                                     : call_mistake::never_answered,
                    chain);
        judged_.insert(chain.request);
    }

    const call_log& log_;
    review_times times_;
    usual_calls usual_{log_, times_.calm_position};
    std::map<node_id, std::vector<std::size_t>> open_requests_;  // by callee, oldest first
    std::map<node_id, std::size_t> last_abandoned_;              // requests, by callee
    std::map<call_key, std::size_t> abandoned_attempts_;  // the request whose call keeps failing
    std::set<call_key> background_;
    std::set<call_key> start_calls_;  // that have succeeded outside of all requests
    /// By request, callee and name: the content of a call whose effect its caller has not learned.
    std::map<std::tuple<std::size_t, node_id, std::string_view>, std::uint64_t> lost_effects_;
    std::vector<attempt_chain> chains_;
    std::map<call_key, std::size_t> latest_chains_;
    std::map<std::tuple<call_mistake, std::size_t, node_id, std::string_view>, std::size_t>
        reported_;                   // the indices of findings
    std::set<std::size_t> awaited_;  // requests
    std::set<std::size_t> judged_;   // requests about which time will tell nothing more
    call_review review_;
};

}  // namespace

bool follows_at_once(const logged_call& call, const logged_call& previous) {
    return previous.has_failed && previous.fault != proxy_fault::hang &&
           previous.end.value().position < call.begin.position &&
           call.begin.time - previous.end.value().time < pause_min;
}

call_review review_calls(const call_log& log, const review_times& times, poller_rule pollers) {
    const auto is_disturbed = [](const logged_call& it) { return it.has_failed || it.fault; };
    if (std::ranges::none_of(log.calls, is_disturbed)) return {};
    return call_reviewer(log, times).run(pollers);
}

}  // namespace partita::detail
