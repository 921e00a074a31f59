#include <partita/studies/overlay_study.hpp>

#include <algorithm>
#include <limits>
#include <stdexcept>
#include <string>

#include <partita/runtime/context.hpp>
#include <partita/runtime/node.hpp>

namespace partita {
namespace {

struct flood_word {
    std::uint64_t number = 0;
    std::uint32_t hops = 0;  ///< on arrival
};
PARTITA_MESSAGE(flood_word, number, hops)

/// For runtime broadcasts: the request to the source, and the payload.
struct broadcast_asked {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(broadcast_asked, number)
struct broadcast_word {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(broadcast_word, number)

constexpr std::string_view flooder_name = "flooder";

/// Returns the number in a message of this type, or 0 for any other message.
template <described Message>
std::uint64_t number_in(const envelope& message) {
    Message body;
    const bool is_one = *message.type == message_type_of<Message>;
    return is_one && decode(message.payload, body) ? body.number : 0;
}

template <described Message>
void send_to_flooder(running_node& host, const Message& message) {
    host.spawn_fiber(
        "", [message](fiber_context& self) { self.send(self.local(flooder_name), message); });
}

/// Runs until the counter `messages` stays the same for a whole `interval`.
void run_until_silent(world& nodes, duration interval, const std::size_t& messages) {
    std::size_t before = 0;
    do {
        before = messages;
        nodes.run_for(interval);
    } while (messages != before);
}

/// `study` must outlive the world.
world_options options_of(const overlay_study_options& study, observer& listener) {
    world_options result;
    result.seed = study.seed;
    result.latency = study.latency;
    result.events_max = std::numeric_limits<std::uint64_t>::max();
    result.pending_max = std::numeric_limits<std::size_t>::max();
    result.overlay = study.overlay;
    result.detail = trace_detail::notes;
    result.numbers = false;
    result.node.broadcast = &study.broadcast;
    result.listener = &listener;
    return result;
}

}  // namespace

/// Forwards floods and records their deliveries in the study.
class overlay_study::flooder {
   public:
    using accepts = messages<flood_word, broadcast_asked, broadcast_word>;
    explicit flooder(overlay_study& study, const overlay& routes)
        : study_(&study), routes_(&routes) {}

    void on_message(context& self, const flood_word& message) {
        flood_result& result = study_->flood_;
        if (self.sender().node != self.node()) ++result.messages;
        if (message.number <= last_) return;
        last_ = message.number;
        ++result.delivered;
        result.parents[study_->place_of(self.node())] = study_->place_of(self.sender().node);
        result.hops = std::max<std::size_t>(result.hops, message.hops);
        for (const node_id each : routes_->neighbours()) {
            if (each != self.sender().node && each != self.node())
                self.send(self.peer(each), flood_word{message.number, message.hops + 1});
        }
    }

    void on_message(context& self, const broadcast_asked& request) {
        self.broadcast(broadcast_word{request.number});
    }
    void on_message(context&, const broadcast_word&) {}  // the watcher sees it

   private:
    overlay_study* study_;
    const overlay* routes_;
    std::uint64_t last_ = 0;
};

/// Counts the messages of a runtime broadcast, most of which are invisible to actors.
class overlay_study::watcher final : public observer {
   public:
    explicit watcher(const overlay_study& study) : study_(&study) {}

    void begin(std::uint64_t number, view_graph::place source) {
        number_ = number;
        result_ = {};
        result_.delivered = 1;
        result_.parents.assign(study_->names_.size(), view_graph::unreached);
        result_.parents[source] = source;
        hops_.assign(study_->names_.size(), 0);
    }
    event_id record(const trace_event& event) override {
        if (number_ == 0 || event.message == nullptr || event.message->type == nullptr) return {};
        if (event.kind == event_kind::send) count(*event.message);
        if (event.kind == event_kind::deliver) arrive(*event.message);
        return {};
    }
    [[nodiscard]] const broadcast_result& totals() const { return result_; }

   private:
    void count(const envelope& message) {
        if (number_in<broadcast_word>(message) == number_) ++result_.messages;
        if (*message.type == message_type_of<i_have>) ++result_.announced;
        if (*message.type == message_type_of<graft>) ++result_.asked;
        if (*message.type == message_type_of<prune>) ++result_.refused;
    }
    /// Only the first copy is delivered to an actor.
    void arrive(const envelope& message) {
        if (number_in<broadcast_word>(message) != number_) return;
        const view_graph::place sender = study_->place_of(message.source.node);
        const view_graph::place receiver = study_->place_of(message.destination.node);
        ++result_.delivered;
        result_.parents[receiver] = sender;
        hops_[receiver] = hops_[sender] + 1;
        result_.hops = std::max(result_.hops, hops_[receiver]);
    }

    const overlay_study* study_;
    std::uint64_t number_ = 0;
    broadcast_result result_;
    std::vector<std::size_t> hops_;
};

overlay_study::overlay_study(const overlay_study_options& options)
    : options_(options),
      watcher_(std::make_unique<watcher>(*this)),
      world_(options_of(options_, *watcher_), space_),
      random_(mix_bits(options.seed)) {
    for (std::size_t number = 1; number <= options_.nodes; ++number)
        names_.emplace_back("n" + std::to_string(number));
    for (view_graph::place index = 0; index < names_.size(); ++index)
        places_.insert(names_[index].bits()).value = index;
    world_.start(names_, [this](node& fresh) {
        fresh.spawn<flooder>(flooder_name, *this, fresh.overlay());
        if (options_.start) options_.start(fresh);
    });
}

overlay_study::~overlay_study() = default;

void overlay_study::join_all(contact mode, duration pause) {
    join_up_to(names_.size(), mode, pause);
}

void overlay_study::join_up_to(std::size_t nodes, contact mode, duration pause) {
    for (; joined_ < nodes; ++joined_) {
        const std::size_t other = mode == contact::first ? 0 : random_.below(joined_);
        world_.find(names_[joined_])->join(contact_named(names_[other].name()));
        world_.run_for(pause);
    }
}

std::size_t overlay_study::up() {
    return static_cast<std::size_t>(std::ranges::count_if(
        names_, [this](node_id each) { return world_.find(each) != nullptr; }));
}

std::vector<bool> overlay_study::gone() {
    std::vector<bool> all;
    for (const node_id each : names_) all.push_back(world_.find(each) == nullptr);
    return all;
}

view_graph::place overlay_study::any_up() {
    if (up() == 0) throw std::logic_error("all nodes of the study have crashed");
    for (;;) {
        const auto index = static_cast<view_graph::place>(random_.below(names_.size()));
        if (world_.find(names_[index]) != nullptr) return index;
    }
}

void overlay_study::crash(double share) {
    crash_some(static_cast<std::size_t>(share * static_cast<double>(up())));
}

void overlay_study::crash_some(std::size_t nodes) {
    std::vector<node_id> victims;
    for (const node_id each : names_) {
        if (world_.find(each) != nullptr) victims.push_back(each);
    }
    random_.shuffle(victims);
    victims.resize(std::min(nodes, victims.size()));
    for (const node_id each : victims) world_.control().crash(each);
}

view_graph overlay_study::views() {
    std::vector<std::vector<view_graph::place>> views(names_.size());
    for (std::size_t index = 0; index < names_.size(); ++index) {
        node* const member = world_.find(names_[index]);
        if (member == nullptr) continue;
        for (const node_id each : member->overlay().neighbours())
            views[index].push_back(place_of(each));
    }
    return view_graph(std::move(views));
}

view_graph overlay_study::known() {
    std::vector<std::vector<view_graph::place>> views(names_.size());
    for (std::size_t index = 0; index < names_.size(); ++index) {
        node* const member = world_.find(names_[index]);
        if (member == nullptr) continue;
        for (const peer_address& each : member->overlay().strategy()->known())
            views[index].push_back(place_of(each.id));
    }
    return view_graph(std::move(views));
}

overlay_study::flood_result overlay_study::flood(view_graph::place source) {
    flood_ = {};
    flood_.parents.assign(names_.size(), view_graph::unreached);
    send_to_flooder(*world_.find(names_[source]), flood_word{++floods_, 0});
    run_until_silent(world_, options_.silence, flood_.messages);
    return flood_;
}

overlay_study::broadcast_result overlay_study::broadcast(view_graph::place source,
                                                         duration silence) {
    watcher_->begin(++floods_, source);
    send_to_flooder(*world_.find(names_[source]), broadcast_asked{floods_});
    run_until_silent(world_, silence, watcher_->totals().messages);
    return watcher_->totals();
}

double overlay_study::reliability(std::size_t floods) {
    double sum = 0;
    const auto all = static_cast<double>(up());
    for (std::size_t left = floods; left > 0; --left)
        sum += static_cast<double>(flood().delivered) / all;
    return sum / static_cast<double>(floods);
}

}  // namespace partita
