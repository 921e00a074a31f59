#include <cli/recordings/node_recorder.hpp>

#include <exception>
#include <utility>

namespace partita::cli {

/// Leaves the innermost place, also after an exception.
class node_recorder::scope {
   public:
    explicit scope(node_recorder& recorder) : recorder_(recorder), call_(recorder.open_call_) {}
    ~scope() {
        recorder_.open_call_ = call_;
        recorder_.leave();
    }
    scope(const scope&) = delete;
    scope& operator=(const scope&) = delete;

   private:
    node_recorder& recorder_;
    std::uint64_t call_;
};

node_recorder::node_recorder(const std::string& path, std::uint64_t bytes_max,
                             std::function<void(const std::string&)> on_cut)
    : file_(path, bytes_max, std::move(on_cut)) {}

// ---- inputs ------------------------------------------------------------------------------------

void node_recorder::decorate(const node_setup& setup, const peer_spec& self,
                             const node_options& options, ports& node_ports) {
    last_time_ = node_ports.clock->now();
    file_.add({tape_kind::setup, static_cast<std::uint64_t>(last_time_.time_since_epoch().count()),
               wire_text(setup_of(setup, self, options))});
    file_.flush();
    events_ = node_ports.events;
    node_ports = ports_.emplace(static_cast<port_tape&>(*this), node_ports).all();
    places_.push_back(place::input);  // until the end of start()
}

void node_recorder::start(hosted_application& host, node& here) {
    const scope input(*this);
    static_cast<running_node&>(here).observe_inputs(*this);  // every node that runs is one
    host.start(here);
}

void node_recorder::serve(hosted_application& host, node& here, const envelope& request,
                          answer_function answer) {
    enter(tape_input::request, {.message = &request});
    const scope input(*this);
    serve_traced(host, here, *this, request, std::move(answer));
}

void node_recorder::act(tape_input kind, const std::function<void()>& action) {
    enter(kind, {});
    const scope input(*this);
    action();
}

void node_recorder::finish() {
    file_.add({tape_kind::stopped});
    file_.flush();
}

void node_recorder::begin_input(const node_input& input) {
    if (is_in_node()) return places_.push_back(place::own);
    enter(static_cast<tape_input>(input.what), input);
}

/// Flushes, so that the file has the input even if its handler ends the process.
void node_recorder::enter(tape_input kind, const node_input& input) {
    const bool is_nested = !places_.empty();
    places_.push_back(place::input);
    if (file_.is_cut()) return;
    if (is_nested) file_.add({tape_kind::nested, open_call_});
    if (!is_nested) calls_ = 0;
    std::string bytes;
    pack(bytes, input.number);
    pack(bytes, input.change != nullptr ? wire_text(*input.change) : std::string(input.text));
    if (input.change != nullptr) add_name(input.change->peer.id);
    if (const envelope* const message = input.message) {
        for (const node_id each : {message->source.node, message->destination.node}) add_name(each);
        pack(bytes, number_of(message->type));
        pack_envelope(bytes, *message);
    }
    file_.add({tape_kind::input, static_cast<std::uint64_t>(kind), bytes});
    file_.flush();
}

void node_recorder::leave() {
    if (places_.back() == place::input) file_.add({tape_kind::end});
    places_.pop_back();
    if (places_.empty()) file_.flush();
}

bool node_recorder::is_in_node() const {
    return !places_.empty() && places_.back() != place::port && !file_.is_cut();
}

/// The type of a client's request is temporary, so its address does not identify it.
std::uint64_t node_recorder::number_of(const message_type* type) {
    if (type == nullptr) return 0;
    const auto* const layout = type->layout != nullptr ? &type->layout(*type).encoding : nullptr;
    for (auto [it, end] = types_.equal_range(type->hash); it != end; ++it) {
        const auto& [entry, number] = it->second;
        if (layout != nullptr ? entry.layout == *layout : !entry.layout) return number;
    }
    recorded_type entry{std::string(type->name), type->hash, {}};
    if (layout != nullptr) entry.layout = *layout;
    file_.add({tape_kind::type, 0, wire_text(entry)});
    types_.emplace(type->hash, std::pair(std::move(entry), types_.size() + 1));
    return types_.size();
}

void node_recorder::add_name(node_id id) {
    if (named_.contains(id)) return;
    const std::string name = id.name();
    if (node_id(name) != id) return;  // this process does not know it yet
    named_.insert(id);
    file_.add({tape_kind::name, 0, name});
}

// ---- ports -------------------------------------------------------------------------------------

std::string node_recorder::call(call_kind kind, const std::function<std::string()>& actual) {
    if (!is_in_node()) return actual();
    places_.push_back(place::port);
    const scope port(*this);
    const std::uint64_t number = ++calls_;
    open_call_ = number;
    try {
        std::string answer = actual();
        if (kind != call_kind::effect) file_.add({tape_kind::answer, number, answer});
        if (kind == call_kind::essential) file_.flush();
        return answer;
    } catch (const std::exception& error) {
        file_.add({tape_kind::thrown, number, error.what()});
        throw;
    }
}

time_point node_recorder::time(const std::function<time_point()>& actual) {
    const time_point now = actual();
    if (is_in_node()) {
        const duration step = now - std::exchange(last_time_, now);
        file_.add({tape_kind::time, static_cast<std::uint64_t>(step.count())});
    }
    return now;
}

event_id node_recorder::record(const trace_event& event) {
    const event_id id = events_->record(event);
    if (is_in_node()) {
        file_.add({tape_kind::event, id.value - std::exchange(last_event_, id).value,
                   event_summary(event)});
    }
    return id;
}

}  // namespace partita::cli
