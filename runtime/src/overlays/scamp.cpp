#include <partita/runtime/scamp.hpp>

#include <algorithm>

#include <partita/runtime/strategy_row.hpp>

#include "overlays/common.hpp"

namespace partita {
namespace {

enum timer : std::uint32_t { beat_timer, lease_timer, survey_timer };

/// Enough steps for a walk to reach a random node.
constexpr std::uint32_t contact_steps = 10;

/// Larger than any view. Bounds the damage of a faulty or malicious member.
constexpr std::uint32_t copies_max = 1'000;

constexpr duration survey_time = std::chrono::seconds(1);

}  // namespace

void scamp::start() {
    wake_after(detail::random_phase(random(), options_.beat), beat_timer);
    if (options_.lease != duration{0}) wake_after(options_.lease, lease_timer);
}

// ---- views -------------------------------------------------------------------------------------

void scamp::add_to_view(const peer_address& peer, std::uint32_t level) {
    if (peer.id == self().id) return;
    at(level).out.push_back({peer, now()});
    connect(peer);
    say(peer, scamp_words::kept{level});
}

void scamp::remove_from_view(const peer_address& peer, std::uint32_t level) {
    const peer_address former = peer;
    std::erase_if(at(level).out, [&](const held& each) { return each.peer == former; });
    if (!detail::contains(at(1 - level).out, former, &held::peer)) release(former);
}

const peer_address* scamp::random_entry_except(const peer_address& except, const views& lists) {
    const held* const choice =
        detail::pick_if(random(), lists.out, [&](const held& each) { return each.peer != except; });
    return choice != nullptr ? &choice->peer : nullptr;
}

// ---- subscriptions -----------------------------------------------------------------------------

void scamp::subscribe(const peer_address& contact, std::uint32_t level) {
    say(contact, scamp_words::subscribe{self(), level, options_.indirect ? contact_steps : 0, 0});
}

void scamp::on(node_id sender, const scamp_words::subscribe& message) {
    views& lists = at(message.level);
    const peer_address* next = random_entry_except(message.who, lists);
    // Only some nodes have an inter-cluster view.
    const bool lacks_view = message.level == 1 && lists.out.empty() && sender == message.who.id;
    if (lacks_view) next = random_entry_except(message.who, at(0));
    if (next != nullptr && (message.steps != 0 || lacks_view)) {
        return say(*next, scamp_words::subscribe{message.who, message.level,
                                                 std::clamp(message.steps, 1U, contact_steps) - 1,
                                                 message.copies});
    }
    if (message.who.id == self().id) return;
    if (message.copies == 0) say(message.who, scamp_words::accepted{self(), message.level});
    if (next == nullptr) {
        if (!connects_to(message.who)) add_to_view(message.who, message.level);
        return;
    }
    const scamp_words::forwarded copy{message.who, message.level, options_.walk};
    std::size_t copies = std::min(message.copies, copies_max);
    if (copies == 0) {
        for (const held& each : lists.out) {
            if (each.peer != message.who) say(each.peer, copy);
        }
        copies = options_.copies;
    }
    for (; copies != 0; --copies) say(*random_entry_except(message.who, lists), copy);
}

void scamp::on(node_id, const scamp_words::accepted& message) {
    last_heard_ = now();
    if (!detail::contains(at(message.level).out, message.who, &held::peer))
        add_to_view(message.who, message.level);
}

bool scamp::keeps(const views& lists) { return random().below(lists.out.size() + 1) == 0; }

void scamp::on(node_id, const scamp_words::forwarded& message) {
    views& lists = at(message.level);
    const auto it = std::ranges::find(lists.out, message.who, &held::peer);
    if (it != lists.out.end() && options_.lease != duration{0} &&
        now() - it->since > options_.lease / 2) {
        it->since = now();  // renew the lease
        return say(message.who, scamp_words::kept{message.level});
    }
    const bool is_new = message.who.id != self().id && it == lists.out.end();
    if (is_new && (message.steps == 0 || keeps(lists)))
        return add_to_view(message.who, message.level);
    const peer_address* const next = random_entry_except(message.who, lists);
    if (next != nullptr && message.steps != 0)
        say(*next, scamp_words::forwarded{message.who, message.level,
                                          std::min(message.steps, options_.walk) - 1});
}

void scamp::on(node_id sender, const scamp_words::kept& message) {
    last_heard_ = now();
    auto& holders = at(message.level).in;
    if (!detail::contains(holders, sender)) holders.push_back(sender);
}

void scamp::renew() {
    wake_after(options_.lease, lease_timer);
    for (const std::uint32_t number : {0U, 1U}) {
        views& lists = at(number);
        if (lists.out.empty()) continue;
        const auto copies = std::max<std::size_t>(lists.in.size(), options_.copies + 1);
        const peer_address& contact = lists.out[random().below(lists.out.size())].peer;
        say(contact, scamp_words::subscribe{self(), number, options_.indirect ? contact_steps : 0,
                                            static_cast<std::uint32_t>(copies)});
        lists.in.clear();
    }
}

// ---- departures and failures -------------------------------------------------------------------

void scamp::leave() {
    for (const std::uint32_t number : {0U, 1U}) {
        views& lists = at(number);
        const std::size_t replaced =
            lists.in.size() - std::min<std::size_t>(lists.in.size(), options_.copies + 1);
        for (std::size_t index = 0; index < lists.in.size(); ++index) {
            scamp_words::replace message{{}, number};
            if (index < replaced && !lists.out.empty())
                message.by = lists.out[index % lists.out.size()].peer;
            say({lists.in[index], {}}, message);
        }
        lists = {};
    }
}

void scamp::on(node_id sender, const scamp_words::replace& message) {
    views& lists = at(message.level);
    std::erase(lists.in, sender);
    const peer_address leaver{sender, {}};
    if (!detail::contains(lists.out, leaver, &held::peer)) return;
    remove_from_view(leaver, message.level);
    if (message.by && !detail::contains(lists.out, *message.by, &held::peer))
        add_to_view(*message.by, message.level);
}

void scamp::lost(const peer_address& peer) {
    for (views& each : levels_) {
        std::erase(each.in, peer.id);
        std::erase_if(each.out, [&](const held& other) { return other.peer == peer; });
    }
    if (connects_to(peer)) release(peer);
}

void scamp::regained(const peer_address& peer) {
    if (!connects_to(peer)) add_to_view(peer, 0);
}

void scamp::on(node_id, const scamp_words::heartbeat&) { last_heard_ = now(); }

void scamp::wake(std::uint32_t id) {
    if (id == lease_timer) return renew();
    if (id == survey_timer) return choose_cluster();
    wake_after(options_.beat, beat_timer);
    for (const std::uint32_t number : {0U, 1U}) {
        if (options_.lease == duration{0}) break;
        for (const held& each : std::vector(at(number).out)) {
            if (now() - each.since > options_.lease + options_.beat)
                remove_from_view(each.peer, number);
        }
    }
    for (const peer_address& each : view()) say(each, scamp_words::heartbeat{});
    if (view().empty() || now() - last_heard_ < patience()) return;
    last_heard_ = now();
    subscribe(view()[random().below(view().size())], 0);
}

// ---- clusters ----------------------------------------------------------------------------------

void scamp::join(const peer_address& contact) {
    if (options_.near == duration{0}) return subscribe(contact, 0);
    if (!contact_) wake_after(survey_time, survey_timer);
    contact_ = contact;
    nearest_.reset();
    say(contact, scamp_words::survey{self(), options_.walk});
}

/// Answered by the first node that has an inter-cluster view.
void scamp::on(node_id, const scamp_words::survey& message) {
    const peer_address* const next = random_entry_except(message.who, at(0));
    if (at(1).out.empty() && next != nullptr && message.steps != 0)
        return say(*next,
                   scamp_words::survey{message.who, std::min(message.steps, options_.walk) - 1});
    scamp_words::clusters reply{{self()}};
    for (const held& each : at(1).out) reply.nodes.push_back(each.peer);
    say(message.who, reply);
}

void scamp::on(node_id, const scamp_words::clusters& message) {
    for (const peer_address& each : message.nodes) {
        if (each.id != self().id) measure(each);
    }
}

void scamp::measured(const peer_address& peer, duration distance) {
    if (!contact_ || (nearest_ && distance_ <= distance)) return;
    nearest_ = peer;
    distance_ = distance;
}

/// Joins the nearest cluster, or founds one.
void scamp::choose_cluster() {
    const auto contact = std::exchange(contact_, std::nullopt);
    const bool is_near = nearest_ && distance_ <= options_.near;
    if (is_near) subscribe(*nearest_, 0);
    if (!is_near || random().below(options_.bridges) == 0) subscribe(*contact, 1);
}

namespace {

scamp_options scamp_v2_defaults() {
    return {.indirect = true, .lease = std::chrono::seconds(1000)};
}

scamp_options hiscamp_defaults() {
    scamp_options result = scamp_v2_defaults();
    result.near = std::chrono::milliseconds(10);
    return result;
}

}  // namespace

constinit const overlay_row scamp_overlay = strategy_row<scamp>("scamp");
constinit const overlay_row scamp_v2_overlay = strategy_row<scamp, &scamp_v2_defaults>("scamp-v2");
constinit const overlay_row hiscamp_overlay = strategy_row<scamp, &hiscamp_defaults>("hiscamp");

}  // namespace partita
