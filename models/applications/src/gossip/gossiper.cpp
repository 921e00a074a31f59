#include "gossiper.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace partita::gossip {
namespace {

constexpr std::string_view messages_key = "gossip/messages";
constexpr std::string_view mail_prefix = "gossip/owed/";  // NODE/KEY; no node has a slash

constexpr duration rumor_round = std::chrono::milliseconds(100);
constexpr int useless_contacts_max = 2;

std::string mail_key(node_id node, const std::string& key) {
    return std::string(mail_prefix) + node.name() + "/" + key;
}

/// One node: accepts updates and propagates them with the configured protocol.
class gossiper {
   public:
    using accepts = messages<client_put, client_broadcast, client_read, letter, letter_received,
                             rumor, rumor_heard, compare, equal, database_is, mail_again,
                             next_rumor_round, next_comparison, common::others_are>;

    gossiper(const gossip_options& options, node_id self, std::uint64_t incarnation)
        : options_(options),
          neighbours_(common::neighbours_of(self, *options.nodes)),
          incarnation_(incarnation),
          database_(options, self) {}

    void on_start(context& self) {
        database_.recover(self.storage());
        messages_ = common::load_number(self.storage(), messages_key);
        for (const std::string& name : self.storage().keys()) {
            if (!name.starts_with(mail_prefix)) continue;
            const std::string rest = name.substr(mail_prefix.size());
            const std::size_t slash = rest.find('/');
            unacknowledged_.emplace(node_id(rest.substr(0, slash)), rest.substr(slash + 1));
        }
        self.note(node_started{});
        if (!unacknowledged_.empty()) mail_timer_.arm(self);
        if (incarnation_ > 1) compare_with(self, neighbours_, {});
    }

    /// Received only with dynamic membership.
    void on_message(context& self, const common::others_are& peers) {
        auto all = std::make_shared<std::vector<node_id>>(peers.all);
        all->insert(std::lower_bound(all->begin(), all->end(), self.node()), self.node());
        options_.nodes = std::move(all);
        neighbours_ = peers.near;
        for (const node_id each : peers.gone) {
            std::erase(to_compare_, each);
            drop_mail_to(self, each);
        }
        compare_with(self, peers.fresh, {});
    }

    // ---- updates -------------------------------------------------------------------------------

    void update(context& self, const std::string& key, const std::string& value, bool deleted) {
        const bool existed = database_.at(key, self.now()).has_value();
        const item content{value,
                           deleted,
                           database_.stamp(key, self.now()),
                           self.now().time_since_epoch().count(),
                           {self.node(), incarnation_, ++update_count_}};
        // One sync stores the update and its pending mail, so a crash keeps both or neither.
        queue_mail(self, key);
        database_.merge(self.storage(), key, content, self.now());
        self.note(update_made{key, content, key.starts_with(message_prefix)});
        note_item(self, key, existed);
        spread(self, key, {});
    }

    void on_message(context& self, const client_put& put) {
        update(self, put.key, put.value, put.deletes);
        self.reply(self.caller(), common::client_done{});
    }

    void on_message(context& self, const client_broadcast& request) {
        const std::string number = std::to_string(messages_ + 1);
        if (!options_.has("same-message-id")) ++messages_;
        self.storage().put(messages_key, std::to_string(messages_));
        update(self, std::string(message_prefix) + self.node().name() + "/" + number, request.value,
               false);
        self.reply(self.caller(), common::client_done{});
    }

    void on_message(context& self, const client_read& request) {
        const auto found = database_.at(request.key, self.now());
        const bool is_absent = !found || found->deleted;
        self.reply(self.caller(),
                   common::client_value{is_absent ? std::string(common::not_found) : found->value});
    }

    /// Returns true if the item was new.
    bool learn(context& self, const std::string& key, const item& content) {
        const bool existed = database_.at(key, self.now()).has_value();
        const merge_result result = database_.merge(self.storage(), key, content, self.now());
        if (result == merge_result::ignored) return false;
        note_item(self, key, existed);
        // The sender of an obsolete item must also receive the certificate.
        spread(self, key, result == merge_result::reactivated ? node_id{} : self.sender().node);
        return result == merge_result::stored;
    }

    void note_item(context& self, const std::string& key, bool existed) {
        const item content = database_.at(key, self.now()).value_or(item{});
        self.note(node_holds{key, content});
        if (key.starts_with(message_prefix) && !existed)
            self.note(message_delivered{content.id, content.value});
    }

    /// Propagates the key to all nodes except `source`.
    void spread(context& self, const std::string& key, node_id source) {
        if (options_.mails()) {
            if (source == node_id{}) mail(self, key);
            return;
        }
        if (options_.protocol == protocol_kind::rumor_mongering) {
            hot_rumors_[key] = 0;
            if (!std::exchange(rumor_armed_, true))
                self.send_after(rumor_round, next_rumor_round{});
            if (options_.has("no-back-up")) return;
        }
        std::vector<node_id> targets = neighbours_;
        const auto content = database_.at(key, self.now());
        if (content && content->deleted) {
            const std::vector<node_id>& keepers = database_.keepers(key);
            targets.insert(targets.end(), keepers.begin(), keepers.end());
        }
        compare_with(self, targets, source);
    }

    // ---- direct mail ---------------------------------------------------------------------------

    /// Marks the key as unacknowledged by all peers. Durable after the next sync.
    void queue_mail(context& self, const std::string& key) {
        if (options_.protocol != protocol_kind::direct_mail_acked) return;
        for (const node_id each : *options_.nodes) {
            if (each != self.node() && unacknowledged_.emplace(each, key).second)
                self.storage().put(mail_key(each, key), {});
        }
    }

    void mail(context& self, const std::string& key) {
        if (options_.protocol == protocol_kind::direct_mail_acked) {
            queue_mail(self, key);
            self.storage().sync();
            mail_timer_.reset_backoff();
            mail_timer_.arm(self);
        }
        const auto content = database_.at(key, self.now());
        for (const node_id each : *options_.nodes) {
            if (content && each != self.node()) self.send(self.peer(each), letter{key, *content});
        }
    }

    void drop_mail_to(context& self, node_id peer) {
        for (auto it = unacknowledged_.lower_bound({peer, {}});
             it != unacknowledged_.end() && it->first == peer;) {
            self.storage().erase(mail_key(peer, it->second));
            it = unacknowledged_.erase(it);
        }
    }

    void on_message(context& self, const letter& mail) {
        (void)learn(self, mail.key, mail.content);
        if (options_.protocol == protocol_kind::direct_mail_acked)
            self.send(self.sender(), letter_received{mail.key, mail.content.when});
    }

    /// Ignores the acknowledgement if the key has a newer update to send.
    void on_message(context& self, const letter_received& ack) {
        const auto content = database_.at(ack.key, self.now());
        if (content && content->when != ack.when) return;
        if (unacknowledged_.erase({self.sender().node, ack.key}) == 0) return;
        self.storage().erase(mail_key(self.sender().node, ack.key));
        self.storage().sync();
    }

    void on_message(context& self, const mail_again&) {
        mail_timer_.fired();
        for (const auto& [receiver, key] : unacknowledged_) {
            if (const auto content = database_.at(key, self.now()))
                self.send(self.peer(receiver), letter{key, *content});
        }
        if (!unacknowledged_.empty() && !options_.has("mailed-twice-only")) mail_timer_.arm(self);
    }

    // ---- rumors --------------------------------------------------------------------------------

    void on_message(context& self, const next_rumor_round&) {
        expire_certificates(self);
        rumor_armed_ = false;
        std::erase_if(hot_rumors_,
                      [](const auto& each) { return each.second >= useless_contacts_max; });
        const std::vector<node_id>& all = *options_.nodes;
        if (hot_rumors_.empty() || all.size() == 1) return;
        rumor message;
        for (auto& [key, useless] : hot_rumors_) {
            ++useless;  // reset if the reply reports it as new
            if (const auto content = database_.at(key, self.now())) message.told[key] = *content;
        }
        const std::uint64_t other = self.random().below(all.size() - 1);
        self.send(self.peer(all[all[other] < self.node() ? other : other + 1]), message);
        rumor_armed_ = true;
        self.send_after(rumor_round, next_rumor_round{});
    }

    void on_message(context& self, const rumor& rumor) {
        expire_certificates(self);
        rumor_heard answer;
        for (const auto& [key, content] : rumor.told) {
            if (learn(self, key, content)) answer.news.push_back(key);
        }
        self.send(self.sender(), answer);
    }

    void on_message(context&, const rumor_heard& answer) {
        for (const std::string& key : answer.news) {
            if (hot_rumors_.contains(key)) hot_rumors_[key] = 0;
        }
    }

    // ---- anti-entropy --------------------------------------------------------------------------

    void expire_certificates(context& self) {
        database_.expire_certificates(self.storage(), self.now(), to_compare_);
    }

    void compare_with(context& self, const std::vector<node_id>& nodes, node_id source) {
        if (options_.mails()) return;
        for (const node_id each : nodes) {
            const bool is_queued = common::contains(to_compare_, each);
            if (each != source && each != self.node() && !is_queued) to_compare_.push_back(each);
        }
        self.random().shuffle(to_compare_);
        comparison_timer_.reset_backoff();
        if (!to_compare_.empty()) comparison_timer_.arm(self);
    }

    void on_message(context& self, const next_comparison&) {
        expire_certificates(self);
        comparison_timer_.fired();
        if (to_compare_.empty()) return;
        // Rotate, so that an unresponsive peer does not block the others.
        std::rotate(to_compare_.begin(), to_compare_.begin() + 1, to_compare_.end());
        self.send(self.peer(to_compare_.back()), compare{database_.digest(self.now())});
        comparison_timer_.arm(self);
    }

    void on_message(context& self, const compare& remote) {
        expire_certificates(self);
        const std::uint64_t digest = database_.digest(self.now());
        if (digest != remote.digest)
            return self.send(self.sender(), database_is{database_.active(self.now()), true});
        std::erase(to_compare_, self.sender().node);
        self.send(self.sender(), equal{digest});
    }

    void on_message(context& self, const equal& remote) {
        expire_certificates(self);
        comparison_timer_.reset_backoff();
        if (remote.digest == database_.digest(self.now()))
            std::erase(to_compare_, self.sender().node);
    }

    void on_message(context& self, const database_is& remote) {
        expire_certificates(self);
        comparison_timer_.reset_backoff();
        for (const auto& [key, content] : remote.held) (void)learn(self, key, content);
        const std::uint64_t digest = database_.digest(self.now());
        if (digest == common::digest_of(remote.held)) std::erase(to_compare_, self.sender().node);
        if (!remote.answer_wanted) return self.send(self.sender(), equal{digest});
        self.send(self.sender(), database_is{database_.active(self.now()), false});
    }

   private:
    gossip_options options_;
    std::vector<node_id> neighbours_;  // not members(): see common/replicas.hpp
    std::uint64_t incarnation_;
    std::uint64_t update_count_ = 0;  // in this incarnation
    database database_;
    std::uint64_t messages_ = 0;  // broadcast here so far; on disk

    std::set<std::pair<node_id, std::string>> unacknowledged_;  // receiver and key; on disk
    common::backoff_timer<mail_again> mail_timer_{std::chrono::milliseconds(500)};

    std::map<std::string, int> hot_rumors_;  // consecutive useless contacts per rumor
    bool rumor_armed_ = false;

    std::vector<node_id> to_compare_;  // in this order
    common::backoff_timer<next_comparison> comparison_timer_{std::chrono::milliseconds(250)};
};

}  // namespace

void start_node(node& here, const settings& settings, gossip_options options) {
    // The keepers of certificates must not change with membership, so each node keeps all.
    if (common::follows_overlay(settings))
        options.nodes = std::make_shared<const std::vector<node_id>>(1, here.id());
    here.spawn<gossiper>(gossiper_name, options, here.id(), here.incarnation());
    common::watch_members(here, settings, gossiper_name);
}

}  // namespace partita::gossip
