#include "server.hpp"

#include <algorithm>

namespace partita::raft {

// ---- elections ---------------------------------------------------------------------------------

/// A restarted server starts awake, because it may have missed messages.
server::server(options config, raft::ballot state, raft::log entries)
    : options_(std::move(config)), ballot_(state), log_(std::move(entries)) {
    update_configuration();
    awake_ = ballot_.term != 0 || log_.last() != 0;
    if (awake_) promise();
}

timer_kind server::next() const {
    if (role_ != role::leader) return awake_ ? timer_kind::election : timer_kind::none;
    const bool lags = std::ranges::any_of(followers_, [this](const auto& each) {
        return lacks_entries(each.second) || each.second.commit < commit_;
    });
    return lags || !reads_.empty() ? timer_kind::heartbeat : timer_kind::none;
}

/// A later term in any message turns the server into a follower (paper, 5.1).
void server::observe_term(term_number term) {
    if (term <= ballot_.term) return;
    enter_term(term, node_id{});
    role_ = role::follower;
    leader_ = node_id{};
    wake();
}

void server::enter_term(term_number term, node_id voted_for) {
    ballot_ = {term, voted_for};
    output_.ballot_changed = true;
    followers_.clear();
    reads_.clear();
}

void server::wake() {
    if (role_ != role::leader && !awake_) output_.restart_timer = awake_ = true;
}

void server::suspect(node_id peer) {
    if (role_ == role::leader || leader_ != peer) return;
    leader_ = node_id{};
    wake();
}

void server::become_follower(node_id leader) {
    if (has("vote-reset")) ballot_.voted_for = node_id{};
    role_ = role::follower;
    leader_ = leader;
    failures_ = 0;
    output_.restart_timer = awake_ = true;
}

/// A server that is not a member according to its own log does not campaign.
void server::campaign() {
    if (role_ == role::leader || promised_) return;
    awake_ = members_.contains(options_.self);
    if (!awake_) return;
    enter_term(ballot_.term + 1, options_.self);
    role_ = role::candidate;
    leader_ = node_id{};
    ++failures_;
    output_.restart_timer = true;
    votes_ = {options_.self};
    for (const node_id each : voters()) {
        if (each != options_.self) send(each, request_vote{ballot_.term, end_of(log_)});
    }
    count_votes();
}

void server::receive(node_id sender, const request_vote& message) {
    if (was_removed(sender, message)) return send(sender, not_a_member{});
    if (promised_) return;
    observe_term(message.term);
    const bool is_free = ballot_.voted_for == node_id{} || ballot_.voted_for == sender;
    const bool up_to_date = has("any-log-wins") || message.end >= end_of(log_);
    const bool granted = message.term == ballot_.term && is_free && up_to_date;
    if (granted) {
        ballot_.voted_for = sender;
        output_.ballot_changed = output_.restart_timer = true;
    }
    send(sender, vote{ballot_.term, granted});
}

void server::receive(node_id sender, const vote& reply) {
    observe_term(reply.term);
    if (role_ != role::candidate || reply.term != ballot_.term || !reply.granted) return;
    votes_.insert(sender);
    count_votes();
}

/// Redirects future clients to the sender.
void server::receive(node_id sender, const not_a_member&) {
    if (role_ == role::leader) return;
    leader_ = sender;
    awake_ = false;
}

void server::count_votes() {
    const bool enough = has("own-vote-twice") ? 2 * (votes_.size() + 1) > voters().size()
                                              : is_majority(votes_, voters());
    if (enough) become_leader();
}

/// Uses the latest configuration in the log, even if uncommitted (thesis, 4.1).
const configuration& server::voters() const {
    return has("committed-members-only") ? members_at(commit_) : members_;
}

/// If the log is fully committed, the first entry of the term is deferred until a request needs it
/// (the paper, section 8, always appends one).
void server::become_leader() {
    role_ = role::leader;
    leader_ = options_.self;
    failures_ = 0;
    output_.elected = true;
    update_configuration();
    replicate();
    // This bug commits old entries without a new one, like canonical/raft before 0.17.1.
    if (has("commit-by-counting")) return advance_commit();
    if (commit_ < log_.last()) ensure_entry_of_term();
}

// ---- replication: the leader ------------------------------------------------------------------

void server::propose(const request& input) { add({ballot_.term, entry_kind::request, input, {}}); }

void server::ensure_entry_of_term() {
    if (log_.last_term() != ballot_.term) add({ballot_.term, entry_kind::nothing, {}, {}});
}

void server::add(entry item) {
    log_.append(std::move(item));
    output_.log_changed = output_.restart_timer = true;
    failures_ = 0;
    update_configuration();
    advance_commit();
    replicate();
}

/// A new leader does not know its followers' logs, so it probes each with an empty append.
bool server::lacks_entries(const follower_state& follower) const {
    return follower.probing || follower.match < log_.last();
}

/// Sends entries to followers with no append in flight. The commit index travels with the next
/// entry or heartbeat.
void server::replicate() {
    for (auto& [id, each] : followers_) {
        if (!each.in_flight && lacks_entries(each)) send_append(id, each);
    }
}

void server::send_append(node_id id, follower_state& follower) {
    const log_end previous{log_.term_at(follower.next - 1), follower.next - 1};
    append message{ballot_.term, previous, {}, commit_};
    if (!follower.probing && follower.next <= log_.last())
        message.entries.push_back(log_.at(follower.next));
    follower.in_flight = true;
    send(id, std::move(message));
}

/// Sends to every lagging follower, even if an append is in flight.
void server::heartbeat() {
    bool no_replies = true;
    for (auto& [id, each] : followers_) {
        if (!lacks_entries(each) && each.commit >= commit_) continue;
        no_replies = no_replies && !each.answered;
        each.answered = false;
        send_append(id, each);
    }
    failures_ = no_replies ? failures_ + 1 : 0;
    request_confirmations();
    output_.restart_timer = true;
}

void server::receive(node_id sender, const appended& answer) {
    observe_term(answer.term);
    const auto found = followers_.find(sender);
    const bool is_leader = role_ == role::leader && answer.term == ballot_.term;
    if (!is_leader || found == followers_.end()) return;
    found->second.answered = true;
    if (answer.accepted) on_accepted(found->second, answer);
    if (!answer.accepted) on_refused(found->second, answer);
    advance_commit();
    replicate();
}

/// A duplicate reply must not trigger a send, or duplicates would multiply.
void server::on_accepted(follower_state& follower, const appended& answer) {
    const bool is_news =
        follower.probing || answer.match > follower.match || answer.commit > follower.commit;
    follower.match = follower.probing ? answer.match : std::max(follower.match, answer.match);
    follower.next = follower.match + 1;
    follower.commit = answer.commit;
    follower.probing = false;
    if (is_news) follower.in_flight = false;
}

void server::on_refused(follower_state& follower, const appended& answer) {
    if (answer.match + 1 >= follower.next) return;
    follower.next = answer.match + 1;
    follower.probing = true;
    follower.in_flight = false;
}

/// Returns the highest index that a majority has stored.
log_index server::majority_index() const {
    std::vector<log_index> all;
    for (const node_id each : members_)
        all.push_back(each == options_.self ? log_.last() : followers_.at(each).match);
    std::sort(all.begin(), all.end(), std::greater<>());
    return all[all.size() / 2];
}

/// Only entries of this term commit by counting; earlier ones commit with them (paper, 5.4.2).
void server::advance_commit() {
    const log_index index = majority_index();
    const bool is_current_term = log_.term_at(index) == ballot_.term || has("commit-by-counting");
    if (index <= commit_ || !is_current_term) return;
    commit_ = index;
    start_read_rounds();
}

// ---- replication: followers -------------------------------------------------------------------

void server::receive(node_id sender, const append& message) {
    observe_term(message.term);
    if (message.term < ballot_.term) return refuse(sender, message);
    become_follower(sender);
    if (!merge(message)) return refuse(sender, message);
    const log_index match = message.previous.index + message.entries.size();
    const log_index limit = has("commit-past-match") ? log_.last() : match;
    commit_ = std::max(commit_, std::min(message.commit, limit));
    awake_ = commit_ < log_.last();
    send(sender, appended{ballot_.term, true, match, commit_});
}

void server::refuse(node_id sender, const append& message) {
    const log_index before = message.previous.index == 0 ? 0 : message.previous.index - 1;
    send(sender, appended{ballot_.term, false, std::min(before, log_.last()), commit_});
}

/// Truncates only at a conflicting entry, because the message may be stale.
bool server::merge(const append& message) {
    if (!log_.matches(message.previous.index, message.previous.term)) return false;
    log_index index = message.previous.index;
    for (const entry& each : message.entries) {
        if (log_.matches(++index, each.term) && !has("blind-cut")) continue;
        if (index <= log_.last()) output_.cut = index;
        if (index <= log_.last()) log_.cut(index);
        log_.append(each);
        output_.log_changed = true;
        update_configuration();
    }
    return true;
}

// ---- reads -------------------------------------------------------------------------------------

// Reads are linearizable without a log entry (thesis, 6.4). A leader that has committed an entry of
// its own term confirms that a majority still follows it, and then reads the committed state.

void server::read(std::uint64_t token, bool leased) {
    if (leased && committed_in_term() && is_confirmed_since(ended_round_ + 1))
        return output_.reads.push_back(token);
    reads_.push_back({token, 0});
    if (!has("early-read")) ensure_entry_of_term();
    start_read_rounds();
}

/// Starts confirmation rounds for waiting reads once this term has a commit. Committed entries are
/// applied before reads are answered, so no read index is stored.
void server::start_read_rounds() {
    if (!committed_in_term() && !has("early-read")) return;
    const std::uint64_t before = round_;
    for (waiting_read& each : reads_) {
        if (each.round == 0) each.round = ++round_;
    }
    if (round_ != before) request_confirmations();
    if (round_ != before) output_.round = round_;
    answer_reads();
}

void server::request_confirmations() {
    const bool waits =
        std::ranges::any_of(reads_, [](const waiting_read& each) { return each.round != 0; });
    if (!waits) return;
    for (const auto& [id, each] : followers_) {
        if (each.round < round_) send(id, confirm{ballot_.term, round_});
    }
}

void server::receive(node_id sender, const confirm& message) {
    observe_term(message.term);
    if (message.term != ballot_.term) return;
    promise();
    send(sender, confirmed{ballot_.term, message.round});
}

/// Withholds the vote while the leader may hold a lease based on this reply, or on one sent before
/// a restart (thesis, 6.4.1).
void server::promise() { promised_ = output_.promised = options_.leases; }

void server::receive(node_id sender, const confirmed& answer) {
    observe_term(answer.term);
    const auto found = followers_.find(sender);
    if (answer.term != ballot_.term || found == followers_.end()) return;
    found->second.round = std::max(found->second.round, answer.round);
    answer_reads();
}

bool server::is_confirmed_since(std::uint64_t round) const {
    configuration acks{options_.self};
    for (const auto& [id, each] : followers_) {
        if (each.round >= round) acks.insert(id);
    }
    return is_majority(acks, members_);
}

void server::answer_reads() {
    std::erase_if(reads_, [this](const waiting_read& read) {
        const bool leads = is_confirmed_since(read.round) || has("unconfirmed-read");
        if (read.round == 0 || !leads) return false;
        output_.reads.push_back(read.token);
        return true;
    });
}

// ---- members -----------------------------------------------------------------------------------

// Members change one at a time, so old and new majorities intersect (thesis, 4). A change takes
// effect on a server as soon as it is in its log.

bool server::is_majority(const configuration& subset, const configuration& all) {
    const auto count =
        std::ranges::count_if(all, [&](node_id each) { return subset.contains(each); });
    return 2 * static_cast<std::size_t>(count) > all.size();
}

const configuration& server::members_at(log_index limit) const {
    const log_index index = log_.members_before(limit);
    return index == 0 ? options_.first : log_.at(index).members;
}

/// A leader cannot be removed: another has to lead first. A second change, or one before the leader
/// knows what is committed, could create disjoint majorities (Ongaro, raft-dev, 2015).
change_outcome server::change(node_id peer, bool joins) {
    if (!committed_in_term() && !has("early-change")) {
        ensure_entry_of_term();
        return change_outcome::retry_later;
    }
    const bool is_changing = log_.members_before(log_.last()) > commit_;
    if (is_changing && !has("two-changes")) return change_outcome::retry_later;
    if (members_.contains(peer) == joins) return change_outcome::unchanged;
    if (peer == options_.self) return change_outcome::refused;
    configuration config = members_;
    if (joins) config.insert(peer);
    if (!joins) config.erase(peer);
    add({ballot_.term, entry_kind::members, {}, std::move(config)});
    return change_outcome::begun;
}

node_id server::redirect_target() const {
    const bool knows = leader_ != node_id{} || members_.contains(options_.self);
    return knows || members_.empty() ? leader_ : *members_.begin();
}

/// Updates the members and followers. Call after each change of log or leader.
void server::update_configuration() {
    const configuration& latest = members_at(log_.last());
    output_.members_changed = output_.members_changed || latest != members_;
    members_ = latest;
    if (role_ != role::leader) return;
    std::erase_if(followers_, [this](const auto& each) { return !members_.contains(each.first); });
    for (const node_id each : members_) {
        if (each != options_.self)
            followers_.try_emplace(each, follower_state{.next = log_.last() + 1});
    }
}

/// A server that missed its removal would campaign indefinitely. It lacks a committed entry and
/// cannot win, so it is safe to ignore.
bool server::was_removed(node_id peer, const request_vote& message) const {
    const log_index index = log_.members_before(commit_);
    return index != 0 && !log_.at(index).members.contains(peer) &&
           message.end < log_end{log_.term_at(index), index};
}

}  // namespace partita::raft
