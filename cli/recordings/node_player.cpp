#include <cli/recordings/node_player.hpp>

#include <algorithm>
#include <deque>
#include <exception>
#include <functional>
#include <stdexcept>
#include <utility>

#include <cli/recordings/node_tape.hpp>
#include <cli/report/failure.hpp>
#include <engine/explaining/timeline.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/runtime/names.hpp>
#include <partita/runtime/stack_pool.hpp>
#include <partita/sim/progress.hpp>

namespace partita::cli {
namespace {

constexpr std::size_t content_bytes_max = 200;

/// A type that another build has sent.
struct other_build_type : message_type {
    explicit other_build_type(recorded_type source, std::optional<detail::message_layout> parsed)
        : recorded(std::move(source)), fields(std::move(parsed)) {
        name = recorded.name;
        hash = recorded.hash;
        print = [](std::span<const std::byte> bytes) {
            return std::to_string(bytes.size()) + " bytes of another build";
        };
        if (!fields) return;
        layout = [](const message_type& self) -> const detail::message_layout& {
            return static_cast<const other_build_type&>(self).fields.value();
        };
    }
    recorded_type recorded;
    std::optional<detail::message_layout> fields;
};

/// Traces refer to the result, so it is never freed.
const message_type* lasting_type(recorded_type type) {
    auto layout = type.layout ? detail::parse_layout(*type.layout) : std::nullopt;
    if (type.layout && !layout) refuse_tape();
    const message_type* const own =
        layout ? find_message_type(type.hash, *layout) : find_message_type(type.hash);
    static auto& others = *new std::deque<other_build_type>;
    return own != nullptr ? own : &others.emplace_back(std::move(type), std::move(layout));
}

/// Finds out how the tape ends. Returns the part to replay: without the input that a cut has hit.
std::pair<std::string_view, tape_end> playable_part(std::string_view tape) {
    std::size_t complete_bytes = 0;
    std::int64_t depth = 0;
    for (unpacker items(tape); !items.rest().empty();) {
        const tape_kind kind = items.item().kind;
        if (kind == tape_kind::stopped) return {tape.substr(0, complete_bytes), tape_end::stopped};
        if (kind == tape_kind::cut) return {tape.substr(0, complete_bytes), tape_end::cut};
        if (kind == tape_kind::setup || kind == tape_kind::input) ++depth;
        if (kind == tape_kind::end && --depth == 0)
            complete_bytes = tape.size() - items.rest().size();
    }
    return {tape, depth == 0 ? tape_end::killed : tape_end::killed_in_input};
}

class node_player final : private port_tape {
   public:
    node_player(const application& app, std::string_view tape)
        : app_(app),
          setup_(setup_in(tape)),
          host_(app, setup_.node, [](const std::string&) {}),
          ports_(*this, {.envelopes = &envelopes_}) {
        remember_name(setup_.node.name);
        result_.id = node_id(setup_.node.name);
        now_ = result_.start = time_point(duration(unpacker(tape).item().number));
        const auto [part, end] = playable_part(tape);
        items_ = unpacker(part);
        result_.end = end;
    }

    played_node run(const fatal_input& fatal, std::atomic<std::uint64_t>& input) {
        for (input = 1; !is_over_ && peek(); ++input) {
            if (input == fatal.number) {
                record_crash(fatal.kind);
            } else if (input == 1) {
                take();
                start();
            } else {
                apply_next();
            }
        }
        halt();
        node_.reset();
        result_.last = now_;
        return std::move(result_);
    }

   private:
    // ---- the tape ----

    /// The next item, after those that only define something.
    const std::optional<tape_item>& peek() {
        while (!next_ && !items_.rest().empty()) {
            const tape_item item = items_.item();
            if (item.kind == tape_kind::name) {
                remember_name(item.bytes);
            } else if (item.kind == tape_kind::type) {
                types_.push_back(lasting_type(wire_value<recorded_type>(item.bytes)));
            } else {
                next_ = item;
            }
        }
        return next_;
    }
    tape_item take() {
        const tape_item item = std::exchange(next_, {}).value();
        if (item.kind == tape_kind::time)
            now_ = time_point(duration(now_.time_since_epoch().count() + item.number));
        return item;
    }
    [[nodiscard]] bool is_next(tape_kind kind) { return peek() && peek()->kind == kind; }
    [[nodiscard]] bool is_next(tape_kind kind, std::uint64_t call) {
        return is_next(kind) && peek()->number == call;
    }
    /// A build with more or less logging may read the clock more or less often.
    void skip_times() {
        while (is_next(tape_kind::time)) take();
    }

    void halt() {
        is_over_ = true;
        if (node_) node_->stop();
    }
    /// The node has done `replayed`, and the next item is something else.
    void diverge(const std::string& replayed) {
        const tape_item item = peek().value();
        const std::string recorded = item.kind == tape_kind::event ? summary_text(item.bytes)
                                     : item.kind == tape_kind::end ? "(nothing)"
                                                                   : "a call of a port";
        result_.difference = {place(), recorded, replayed};
        halt();
    }
    [[nodiscard]] std::string place() const {
        return setup_.node.name + ", event " + std::to_string(ids_.size() + 1) + " at " +
               format_ms(now_ - result_.start) + " after its start";
    }

    // ---- inputs ----

    void start() {
        node_ = running_node::make(result_.id, node_options_of(setup_, app_), ports_.all(),
                                   make_overlay(host_.overlay(), setup_.self, setup_.incarnation),
                                   stacks_);
        node_->start_membership();
        try {
            host_.start(*node_);
        } catch (const std::exception& error) {
            result_.trace.append({event_kind::failure,
                                  now_,
                                  result_.id,
                                  {},
                                  nullptr,
                                  {},
                                  std::string("exception: ") + error.what()});
        }
        end_input();
    }

    void apply_next() {
        count_progress();
        if (!is_next(tape_kind::input)) refuse_tape();
        const tape_item item = take();
        if (depth_++ == 0) calls_ = 0;
        apply(static_cast<tape_input>(item.number), unpacker(item.bytes));
        --depth_;
        end_input();
    }

    /// Takes the place of the next input.
    void record_crash(const std::string& kind) {
        const tape_item item = take();
        skip_times();
        const auto input = static_cast<tape_input>(item.number);
        const bool has_message = item.kind == tape_kind::input &&
                                 (input == tape_input::message || input == tape_input::local ||
                                  input == tape_input::timer || input == tape_input::request);
        std::string text = kind;
        event_id cause;
        if (has_message) {
            unpacker fields(item.bytes);
            fields.number();
            fields.bytes();
            const envelope_ptr message = envelope_in(fields);
            const event_kind arrival = message->is_timer ? event_kind::fire : event_kind::deliver;
            if (input != tape_input::request) {
                cause = result_.trace.append({arrival, now_, result_.id, message->destination,
                                              message.get(), own_id(message->cause), ""});
            }
            if (message->type != nullptr)
                text += ": while it handled " + clipped(message->text(), content_bytes_max);
        }
        result_.trace.append({event_kind::failure, now_, result_.id, {}, nullptr, cause, text});
        if (skip_rest_of_input()) result_.difference = {place(), "(the node went on)", text};
        halt();
    }
    /// Returns false if the tape ends first.
    bool skip_rest_of_input() {
        for (std::size_t depth = 1; peek();) {
            const tape_kind kind = take().kind;
            if (kind == tape_kind::input) ++depth;
            if (kind == tape_kind::end && --depth == 0) return true;
        }
        return false;
    }

    void end_input() {
        if (is_over_) return;
        skip_times();
        if (!peek()) return halt();
        if (!is_next(tape_kind::end)) return diverge("(nothing)");
        take();
    }

    envelope_ptr envelope_in(unpacker fields) {
        envelope_ptr message = envelopes_.make();
        const std::uint64_t type = fields.number();
        if (type >= types_.size()) refuse_tape();
        message->type = types_[type];
        unpack_envelope(fields.rest(), *message);
        return message;
    }

    void apply(tape_input kind, unpacker fields) {
        const std::uint64_t number = fields.number();
        const std::string_view text = fields.bytes();
        switch (kind) {
            case tape_input::message:
                return node_->deliver(envelope_in(fields));
            case tape_input::local:
                return node_->deliver_local(envelope_in(fields));
            case tape_input::timer:
                return node_->deliver_timer(envelope_in(fields));
            case tape_input::loss:
                return node_->lose(*envelope_in(fields), text);
            case tape_input::peer:
                return node_->hear(wire_value<peer_change>(text));
            case tape_input::contact:
                return node_->contact_known(std::string(text), node_id::from_bits(number));
            case tape_input::incarnation:
                return node_->live_on(number);
            case tape_input::request:
                return serve(*envelope_in(fields));
            case tape_input::refuse_commands:
                return host_.refuse_commands();
            case tape_input::stop_in_order:
                return node_->stop_in_order([] {});
        }
        refuse_tape();
    }

    void serve(const envelope& request) {
        if (request.type == nullptr) refuse_tape();
        auto served = serve_traced(host_, *node_, commands_, request, [](envelope_ptr) {});
        if (served && served->invoked != event_id{}) result_.commands.push_back(std::move(served));
    }

    // ---- port_tape ----

    std::string call(call_kind kind, const std::function<std::string()>&) override {
        if (is_over_) return {};
        const std::uint64_t number = ++calls_;
        if (kind != call_kind::effect) skip_times();
        while (!is_over_ && is_next(tape_kind::nested, number)) {
            take();
            if (peek()) apply_next();
        }
        if (is_over_) return {};
        if (is_next(tape_kind::thrown, number)) throw std::runtime_error(std::string(take().bytes));
        if (kind == call_kind::effect) return {};
        if (is_next(tape_kind::answer, number)) return std::string(take().bytes);
        if (peek()) diverge("another call of a port");
        if (kind == call_kind::essential) halt();
        return {};
    }

    time_point time(const std::function<time_point()>&) override {
        if (!is_over_ && is_next(tape_kind::time)) take();
        return now_;
    }

    /// Returns the recorded id, because the causes in later inputs refer to that.
    event_id record(const trace_event& event) override {
        if (is_over_) return {};
        skip_times();
        std::uint64_t step = 1;
        if (peek()) {
            if (!is_next(tape_kind::event) || peek()->bytes != event_summary(event)) {
                const std::string content =
                    event.message != nullptr ? event.message->text() : std::string(event.text);
                diverge(std::string(to_text(event.kind)) + " " +
                        clipped(content, content_bytes_max));
                return {};
            }
            step = take().number;
        }
        trace_event own = event;
        own.cause = own_id(event.cause);
        result_.trace.append(own);
        ids_.push_back((ids_.empty() ? 0 : ids_.back()) + step);
        return {ids_.back()};
    }

    /// The id in the replayed trace; null if that lacks the event.
    [[nodiscard]] event_id own_id(event_id recorded) const {
        const auto it = std::ranges::lower_bound(ids_, recorded.value);
        if (it == ids_.end() || *it != recorded.value) return {};
        return {static_cast<std::uint64_t>(it - ids_.begin()) + 1};
    }

    /// Gives served_command the ids of the replayed trace.
    struct command_observer final : observer {
        explicit command_observer(node_player& owner) : player(owner) {}
        event_id record(const trace_event& event) override {
            return {player.record(event) == event_id{} ? 0 : player.result_.trace.size()};
        }
        node_player& player;
    };

    const application& app_;
    const recorded_setup setup_;
    unpacker items_{{}};
    std::optional<tape_item> next_;
    std::vector<const message_type*> types_{nullptr};
    std::vector<std::uint64_t> ids_;  // the recorded id of each event of the trace
    time_point now_{};
    std::uint64_t calls_ = 0;  // in the outermost input
    std::size_t depth_ = 0;
    bool is_over_ = false;
    played_node result_;
    command_observer commands_{*this};
    envelope_pool envelopes_;
    stack_pool stacks_;
    hosted_application host_;
    taped_ports ports_;
    std::unique_ptr<running_node> node_;
};

}  // namespace

recorded_setup setup_in(std::string_view tape) {
    return wire_value<recorded_setup>(unpacker(tape).item().bytes);
}

played_node play(const application& app, std::string_view tape, const fatal_input& fatal,
                 std::atomic<std::uint64_t>& input) {
    return node_player(app, tape).run(fatal, input);
}

}  // namespace partita::cli
