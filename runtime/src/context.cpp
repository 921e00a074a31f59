#include <partita/runtime/context.hpp>

#include <algorithm>
#include <array>
#include <memory>
#include <span>
#include <stdexcept>
#include <vector>

#include <partita/runtime/context_access.hpp>
#include <partita/runtime/detail/delivery_stamp.hpp>
#include <partita/runtime/fiber_context.hpp>
#include <partita/runtime/membership.hpp>
#include <partita/runtime/trial_resources.hpp>

#include "broadcast/subscribers.hpp"
#include "live_node.hpp"

namespace partita {

// ---- identity ----------------------------------------------------------------------------------

node_id context::node() const { return home_->id; }
actor_id context::self() const { return cell_->id; }
actor_id context::sender() const { return cell_->sender; }
caller context::caller() const { return cell_->caller; }
time_point context::now() const { return home_->actor_clock->now(); }
const std::vector<node_id>& context::members() const { return home_->overlay->members(); }
actor_id context::peer(node_id id) const { return actor_id{id, cell_->name_digest}; }

random_source& context::random() {
    if (trial_resources* const trial = home_->resources()) trial->has_drawn = true;
    return cell_->random(*home_->ports.random);
}

std::uint32_t context::choose(std::string_view name, std::size_t count) {
    if (!home_->on_choice || home_->stopping) return 0;
    return home_->on_choice(name,
                            static_cast<std::uint32_t>(std::min<std::size_t>(count, UINT32_MAX)));
}

// ---- the disk ----------------------------------------------------------------------------------

storage_port& context::storage() { return *home_->ports.storage; }
file_port& context::files() { return home_->ports.storage->files(); }

void context::write_batch(const storage_batch& batch, std::uint64_t correlation,
                          bool answers_call) {
    if (home_->stopping) return;
    (void)detail::registered_type<written>::done;
    envelope_ptr receipt = make_envelope(&message_type_of<written>);
    receipt->source = receipt->destination = cell_->id;
    receipt->correlation = correlation;
    receipt->is_reply = answers_call;
    receipt->is_timer = true;
    receipt->cause = home_->current_event;
    home_->ports.storage->write(batch, std::move(receipt), *home_->ports.clock);
}

request_id context::write(const storage_batch& batch) {
    const request_id id{home_->next_correlation()};
    write_batch(batch, id.value, false);
    return id;
}

disk_result<void> fiber_context::sync_write(const storage_batch& batch) {
    const std::uint64_t correlation = next_correlation();
    write_batch(batch, correlation, true);
    const auto answer = take<written>(correlation, std::nullopt);
    expect_no_reply();
    if (answer && answer->error) return tl::unexpected(*answer->error);
    return {};
}

// ---- messages ----------------------------------------------------------------------------------

envelope_ptr context::make_envelope(const message_type* type) {
    envelope_ptr message = home_->ports.envelopes->make();
    message->type = type;
    return message;
}

void context::send_envelope(actor_id target, envelope_ptr&& message, const send_options& options) {
    if (fiber_cell* const fiber = cell_->as_fiber())
        return fiber->send(*home_, target, std::move(message), options);
    home_->send(cell_->id, target, std::move(message), options);
}

namespace {

/// Passes a message to the node's first thread, for its tree or only its subscribers. A fiber first
/// waits for room: in the topic's queue, and in that of all topics.
void start_here(detail::live_node& home, actor_cell& sender, envelope_ptr message,
                std::uint64_t topic, bool uses_tree) {
    fiber_cell* const fiber = sender.as_fiber();
    const std::array<actor_id, 2> all{detail::topic_address(home.id, topic), {home.id, 0}};
    const auto queues = std::span(all).first(fiber == nullptr ? 0 : uses_tree ? 2 : 1);
    for (const actor_id each : queues) (void)fiber->wait_for_room(home, each, {}, false, {});
    message->source = sender.id;
    message->is_paced = fiber != nullptr;
    const std::uint64_t weight = weight_of(*message);
    home.start_broadcast(std::move(message), topic, uses_tree);
    for (const actor_id each : queues) home.count_sent({each, {}, sender.id.local}, weight);
}

void refuse_reliable_tree(const detail::live_node& home, const send_options& options) {
    if (home.overlay->knows_all() || !home.is_reliable(options)) return;
    throw std::logic_error(
        "a reliable or causal message to all needs an overlay in which each node knows all "
        "members; with partial views, broadcast or publish it with {.reliable = false}");
}

/// The actors with the local part of this address on all other members.
std::vector<actor_id> on_other_members(const detail::live_node& home, actor_id address) {
    std::vector<actor_id> targets;
    for (const node_id each : home.overlay->members()) {
        if (each != home.id) targets.push_back({each, address.local});
    }
    return targets;
}

/// The copies of a causal message leave together, so a fiber first waits for room for all.
void prepare_copies(detail::live_node& home, actor_cell& sender,
                    const std::vector<actor_id>& targets, envelope& message,
                    const send_options& options) {
    home.require_causal_order();
    fiber_cell* const fiber = sender.as_fiber();
    if (fiber == nullptr) return;
    for (const actor_id each : targets) (void)fiber->wait_for_room(home, each, options, false, {});
    message.is_paced = true;
}

}  // namespace

void context::broadcast_envelope(envelope_ptr message, const send_options& options) {
    refuse_reliable_tree(*home_, options);
    if (!home_->overlay->knows_all()) {
        message->destination = peer(node());
        message->channel = options.channel;
        return start_here(*home_, *cell_, std::move(message), 0, true);
    }
    const std::vector<actor_id> targets = on_other_members(*home_, peer(node()));
    if (home_->is_causal(options)) {
        prepare_copies(*home_, *cell_, targets, *message, options);
        return home_->send_copies(self(), targets, *message, options, false);
    }
    for (const actor_id each : targets) send_envelope(each, home_->clone(*message), options);
}

void context::publish_envelope(std::string_view topic, envelope_ptr message,
                               const send_options& options) {
    refuse_reliable_tree(*home_, options);
    const std::uint64_t hash = name_hash(topic);
    message->destination = local(topic);
    message->channel = options.channel;
    if (!home_->is_reliable(options))
        return start_here(*home_, *cell_, std::move(message), hash, true);
    const std::vector<actor_id> targets =
        on_other_members(*home_, detail::topic_address(node(), hash));
    auto stamp = std::make_shared<delivery_stamp>();
    if (home_->is_causal(options)) {
        prepare_copies(*home_, *cell_, targets, *message, options);
        envelope_ptr own = home_->clone(*message);
        stamp->causal.emplace();  // see subscriber_table::send_locally
        own->delivery = std::move(stamp);
        start_here(*home_, *cell_, std::move(own), hash, false);  // the last wait
        return home_->send_copies(self(), targets, *message, options, true);
    }
    stamp->is_published = true;
    for (const actor_id each : targets) {
        envelope_ptr copy = home_->clone(*message);
        copy->delivery = stamp;
        send_envelope(each, std::move(copy), options);
    }
    start_here(*home_, *cell_, std::move(message), hash, false);
}
void context::subscribe(std::string_view topic) {
    if (!cell_->alive) return;
    cell_->has_subscribed = true;
    home_->subscribe(cell_->id, name_hash(topic), true);
}
void context::unsubscribe(std::string_view topic) {
    home_->subscribe(cell_->id, name_hash(topic), false);
}

timer_id context::start_timer(duration delay, envelope_ptr message) {
    return home_->start_timer(*home_->actor_clock, cell_->id, delay, std::move(message));
}
void context::cancel(timer_id timer) { home_->actor_clock->cancel_timer(timer); }

void context::record_note(const envelope& message) {
    home_->record(event_kind::note, &message, cell_->id, home_->current_event);
}

request_id context::send_request(actor_id target, envelope_ptr&& message, duration timeout,
                                 const request_options& options) {
    return home_->requests.start(cell_->id, target, std::move(message), timeout, options);
}
request_id context::answered() const {
    const std::uint64_t correlation = cell_->caller.correlation;
    const bool to_request = (correlation & detail::node_requests::correlation_bit) != 0;
    return {cell_->is_answer && to_request ? correlation : 0};
}

// ---- other actors ------------------------------------------------------------------------------

actor_id context::spawn_behaviour(std::string_view name, std::unique_ptr<behaviour> body) {
    return home_->spawn_behaviour(name, std::move(body));
}
actor_id context::spawn_fiber(std::string_view name, fiber_function body) {
    return home_->spawn_fiber(name, std::move(body));
}

monitor_handle context::monitor(actor_id target, const send_options& options) {
    const std::uint64_t number = home_->next_correlation();
    home_->monitors.watch({.own = cell_->id,
                           .other = target,
                           .number = number,
                           .reliable = options.reliable.value_or(false)},
                          options);
    return {target, number};
}
void context::demonitor(const monitor_handle& handle) {
    home_->monitors.unwatch(cell_->id, handle.watched, handle.number);
}
void context::demonitor(actor_id target) { home_->monitors.unwatch(cell_->id, target, {}); }

void context::link(actor_id other, const send_options& options) {
    if (other == cell_->id || !cell_->alive) return;
    home_->ensure_links().link(cell_->id, other, options);
}
void context::unlink(actor_id other) { home_->ensure_links().unlink(cell_->id, other); }
void context::trap_exits(bool trap) {
    if (cell_->alive) home_->ensure_links().trap(cell_->id, trap);
}
void context::stop_actor(actor_id actor, std::string_view reason, const send_options& options) {
    home_->send(cell_->id, actor, detail::actor_exit_signal{std::string(reason), true}, options);
}

void context::register_name(std::string_view name) { home_->register_name(*cell_, name); }
void context::unregister_name() { home_->unregister_name(*cell_); }
actor_id context::whereis(std::string_view name) const {
    const actor_cell* const cell = home_->find(local(name));
    return cell != nullptr ? cell->id : actor_id{};
}

void context::exit() { home_->end(*cell_, end_reason::normal); }
void context::exit(std::string_view reason) { home_->end(*cell_, "exit: " + std::string(reason)); }

// ---- other nodes -------------------------------------------------------------------------------

void context::join(const peer_spec& contact) { home_->join(contact); }
void context::leave() { home_->leave(home_->id); }
void context::leave(node_id id) { home_->leave(id); }
std::vector<node_id> context::connected() const { return home_->connected(); }
void context::monitor_nodes() { home_->peers.watch(cell_->id); }
void context::demonitor_nodes() { home_->peers.unwatch(cell_->id); }

// ---- fibers ------------------------------------------------------------------------------------

std::optional<time_point> fiber_context::deadline_after(std::optional<duration> timeout) const {
    if (!timeout) return std::nullopt;
    return later(now(), std::max(*timeout, duration{0}));
}

void fiber_context::sleep(duration time) { (void)wait({}, deadline_after(time)); }

void fiber_context::ask(actor_id target, envelope_ptr&& question, std::uint64_t correlation,
                        const send_options& options, std::optional<time_point> deadline) {
    question->correlation = correlation;
    static_cast<fiber_cell*>(cell_)->send(*home_, target, std::move(question), options, deadline);
}

bool fiber_context::has_room(actor_id target, const send_options& options) {
    return !home_->must_wait(cell_->id, target, options);
}

std::optional<time_point> fiber_context::next_look(time_point begin,
                                                   std::optional<time_point> deadline) const {
    const time_point look = later(now(), detail::pause_after(now() - begin));
    return std::min(look, deadline.value_or(look));
}

std::uint64_t fiber_context::next_correlation(std::uint64_t count) {
    const std::uint64_t first = home_->next_correlation(count);
    static_cast<fiber_cell*>(cell_)->expect_replies(first, count);
    return first;
}
void fiber_context::expect_no_reply() { static_cast<fiber_cell*>(cell_)->expect_replies(0, 0); }
void fiber_context::reject(const envelope& message, detail::decoding status) {
    home_->reject(message, status);
}

void fiber_context::watch_call(actor_id target, std::uint64_t correlation) {
    home_->monitors.watch(
        {.own = cell_->id, .other = target, .number = correlation, .for_reply = true}, {});
}
void fiber_context::unwatch_call(actor_id target, std::uint64_t correlation) {
    home_->monitors.unwatch(cell_->id, target, correlation);
}

tl::expected<void, join_error> fiber_context::sync_join(const peer_spec& contact,
                                                        duration timeout) {
    if (!home_->overlay->dynamic()) {
        home_->join(contact);
        return {};
    }
    const auto answer =
        call<membership_joined>(local(membership_name), membership_join{contact, timeout}, timeout);
    if (!answer) return tl::unexpected(join_error::timeout);
    if (answer->refused) return tl::unexpected(join_error::refused);
    return {};
}

// ---- for the built-in actors -------------------------------------------------------------------

namespace detail {

void context_access::end(context& self, std::string_view reason) {
    self.home_->end(*self.cell_, reason);
}
void context_access::tolerate_exceptions(context& self) {
    self.home_->ensure_links().tolerate(self.cell_->id);
}
actor_id context_access::exchange_starting(context& self, actor_id actor) {
    return self.home_->ensure_links().exchange_starting(actor);
}
bool context_access::ended(const context& self) { return !self.cell_->alive; }
void context_access::set_origin(context& self, actor_id sender, const partita::caller& caller) {
    self.cell_->sender = sender;
    self.cell_->caller = caller;
}
partita::node& context_access::node_of(context& self) { return *self.home_; }
event_id context_access::current_event(const context& self) { return self.home_->current_event; }

}  // namespace detail
}  // namespace partita
