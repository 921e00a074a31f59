#include <cli/recordings/taped_ports.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <set>
#include <span>
#include <type_traits>

#include <cli/recordings/node_tape.hpp>
#include <partita/runtime/detail/delivery_stamp.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/asking.hpp>
#include <partita/trials/command_wire.hpp>

namespace partita::cli {
namespace {

using enum port_tape::call_kind;

/// The order is stored in files.
constexpr std::array envelope_flags{&envelope::is_reply, &envelope::is_timer, &envelope::is_letter,
                                    &envelope::is_copy, &envelope::is_paced};

/// Traces refer to the name, so it is never freed.
channel lasting_channel(std::string_view name) {
    static auto& names = *new std::set<std::string, std::less<>>;
    return channel(*names.emplace(name).first);
}

template <typename Body>
void taped_effect(port_tape& tape, const Body& body) {
    (void)tape.call(effect, [&body] {
        body();
        return std::string();
    });
}

/// Returns `missing` if the tape lacks the answer.
template <typename Body, typename Value = std::invoke_result_t<Body>>
Value taped_answer(port_tape& tape, port_tape::call_kind kind, const Body& body,
                   Value missing = {}) {
    const std::string bytes = tape.call(kind, [&body] { return wire_text(body()); });
    return bytes.empty() ? missing : wire_value<Value>(bytes);
}

/// `body` returns a disk_result of a value that has a wire form, or of void.
template <typename Body, typename Result = std::invoke_result_t<Body>>
Result taped_disk_call(port_tape& tape, const Body& body) {
    using value = typename Result::value_type;
    constexpr bool is_void = std::is_void_v<value>;
    using stored = std::pair<std::optional<disk_error>, std::conditional_t<is_void, bool, value>>;
    const auto store = [&body] {
        Result result = body();
        if (!result) return stored{result.error(), {}};
        if constexpr (!is_void) return stored{std::nullopt, std::move(*result)};
        return stored{};
    };
    stored answer = taped_answer(tape, essential, store, stored{disk_error::failed, {}});
    if (answer.first) return tl::unexpected(*answer.first);
    if constexpr (!is_void) return std::move(answer.second);
    return {};
}

class taped_file final : public disk_file {
   public:
    /// SQLite takes no locks on such a file, so it is locked as a whole against other programs.
    taped_file(port_tape& tape, std::unique_ptr<disk_file> actual, const std::string& path)
        : tape_(tape),
          actual_(std::move(actual)),
          lock_(path.empty() ? -1 : ::open(path.c_str(), O_RDWR | O_CLOEXEC)) {
        struct flock whole {};
        whole.l_type = F_WRLCK;
        if (lock_ >= 0) (void)::fcntl(lock_, F_OFD_SETLK, &whole);
    }
    ~taped_file() override {
        if (lock_ >= 0) ::close(lock_);
    }

    disk_result<std::size_t> read(std::uint64_t offset, std::span<std::byte> buffer) override {
        const auto content = taped_disk_call(tape_, [&] {
            return actual_->read(offset, buffer).map([buffer](std::size_t count) {
                return std::string(chars_of(buffer.first(count)));
            });
        });
        if (!content) return tl::unexpected(content.error());
        const std::size_t count = std::min(content->size(), buffer.size());
        std::ranges::copy(span_of(*content).first(count), buffer.begin());
        return count;
    }
    disk_result<void> write(std::uint64_t offset, std::span<const std::byte> bytes) override {
        return taped_disk_call(tape_, [&] { return actual_->write(offset, bytes); });
    }
    disk_result<void> resize(std::uint64_t bytes) override {
        return taped_disk_call(tape_, [&] { return actual_->resize(bytes); });
    }
    disk_result<std::uint64_t> size() override {
        return taped_disk_call(tape_, [&] { return actual_->size(); });
    }
    disk_result<void> sync() override {
        return taped_disk_call(tape_, [&] { return actual_->sync(); });
    }

   private:
    port_tape& tape_;
    std::unique_ptr<disk_file> actual_;
    int lock_;
};

/// Tapes what is read, so a recording needs no copy of the initial storage.
class taped_storage final : public storage_port, private file_port {
   public:
    taped_storage(port_tape& tape, const ports& actual) : tape_(tape), actual_(actual) {}

    void put(std::string_view key, std::string_view value) override {
        taped_effect(tape_, [&] { actual_.storage->put(key, value); });
    }
    void erase(std::string_view key) override {
        taped_effect(tape_, [&] { actual_.storage->erase(key); });
    }
    void sync() override {
        taped_effect(tape_, [&] { actual_.storage->sync(); });
    }
    [[nodiscard]] std::optional<std::string> value_of(std::string_view key) const override {
        return taped_answer(tape_, essential, [&] { return actual_.storage->value_of(key); });
    }
    [[nodiscard]] std::vector<std::string> keys() const override {
        return taped_answer(tape_, essential, [&] { return actual_.storage->keys(); });
    }
    file_port& files() override {
        taped_effect(tape_, [&] { files_ = &actual_.storage->files(); });
        return *this;
    }
    void write(const storage_batch& batch, envelope_ptr receipt, clock_port&) override {
        taped_effect(tape_,
                     [&] { actual_.storage->write(batch, std::move(receipt), *actual_.clock); });
    }

   private:
    disk_result<std::unique_ptr<disk_file>> open(std::string_view name, bool create) override {
        std::unique_ptr<disk_file> file;
        const auto status = taped_disk_call(tape_, [&] {
            return files_->open(name, create).map([&file](std::unique_ptr<disk_file>&& it) {
                file = std::move(it);
            });
        });
        if (!status) return tl::unexpected(status.error());
        const std::string folder(file ? files_->directory() : std::string_view());
        return std::make_unique<taped_file>(tape_, std::move(file),
                                            folder.empty() ? "" : folder + "/" + std::string(name));
    }
    disk_result<void> rename(std::string_view from, std::string_view to) override {
        return taped_disk_call(tape_, [&] { return files_->rename(from, to); });
    }
    disk_result<void> remove(std::string_view name) override {
        return taped_disk_call(tape_, [&] { return files_->remove(name); });
    }
    [[nodiscard]] std::vector<std::string> names() const override {
        return taped_answer(tape_, essential, [&] { return files_->names(); });
    }
    disk_result<void> sync_names() override {
        return taped_disk_call(tape_, [&] { return files_->sync_names(); });
    }
    // There is no directory(): the reads of SQLite must pass through the tape too.

    port_tape& tape_;
    const ports& actual_;
    file_port* files_ = nullptr;
};

}  // namespace

// ---- ports -------------------------------------------------------------------------------------

/// Timers, local messages and results of work return as inputs, so a replay discards them here.
class taped_ports::decorators final : public clock_port,
                                      public transport_port,
                                      public connection_port,
                                      public random_port,
                                      public task_port {
   public:
    decorators(port_tape& tape, const ports& actual) : tape_(tape), actual_(actual) {}

    [[nodiscard]] ports all() {
        return {.clock = this,
                .transport = this,
                .connections = this,
                .random = this,
                .storage = storage_.get(),
                .tasks = this,
                .events = &tape_,
                .envelopes = actual_.envelopes};
    }

    [[nodiscard]] time_point now() const override {
        return tape_.time([this] { return actual_.clock->now(); });
    }
    timer_id start_timer(duration delay, envelope_ptr message) override {
        return {taped_answer(tape_, minor, [&] {
            return actual_.clock->start_timer(delay, std::move(message)).value;
        })};
    }
    void cancel_timer(timer_id timer) override {
        taped_effect(tape_, [&] { actual_.clock->cancel_timer(timer); });
    }

    void send(envelope_ptr message, const passage_options& passage) override {
        taped_effect(tape_, [&] { actual_.transport->send(std::move(message), passage); });
    }
    std::uint64_t next_ordinal(const envelope& message) override {
        return taped_answer(tape_, minor, [&] { return actual_.transport->next_ordinal(message); });
    }
    [[nodiscard]] queue_fill fill_of(node_id peer, const channel& lane,
                                     std::uint64_t partition_key) const override {
        const auto [waiting, most] = taped_answer(tape_, minor, [&] {
            const queue_fill fill = actual_.transport->fill_of(peer, lane, partition_key);
            return std::pair(fill.waiting, fill.most);
        });
        return {waiting, most};
    }

    void watch(node_id watcher, node_id watched) override {
        taped_effect(tape_, [&] { actual_.connections->watch(watcher, watched); });
    }
    void connect(node_id self, const peer_spec& peer) override {
        taped_effect(tape_, [&] { actual_.connections->connect(self, peer); });
    }
    void disconnect(node_id self, node_id peer) override {
        taped_effect(tape_, [&] { actual_.connections->disconnect(self, peer); });
    }
    void release(node_id self, node_id peer) override {
        taped_effect(tape_, [&] { actual_.connections->release(self, peer); });
    }
    void introduce(node_id self, const peer_spec& peer) override {
        taped_effect(tape_, [&] { actual_.connections->introduce(self, peer); });
    }

    std::uint64_t seed_of(std::string_view stream) override {
        return taped_answer(tape_, essential, [&] { return actual_.random->seed_of(stream); });
    }

    void post(envelope_ptr message) override {
        taped_effect(tape_, [&] { actual_.tasks->post(std::move(message)); });
    }
    void offload(blocking_work work, clock_port&) override {
        taped_effect(tape_, [&] { actual_.tasks->offload(std::move(work), *actual_.clock); });
    }

   private:
    port_tape& tape_;
    const ports actual_;
    std::unique_ptr<storage_port> storage_ = std::make_unique<taped_storage>(tape_, actual_);
};

taped_ports::taped_ports(port_tape& tape, const ports& actual)
    : decorators_(std::make_unique<decorators>(tape, actual)) {}
taped_ports::~taped_ports() = default;
ports taped_ports::all() const { return decorators_->all(); }

// ---- options -----------------------------------------------------------------------------------

recorded_setup setup_of(const node_setup& setup, const peer_spec& self,
                        const node_options& options) {
    recorded_setup result{.node = setup,
                          .self = self,
                          .incarnation = options.incarnation,
                          .parallelism = {},
                          .mailbox = options.limits.mailbox,
                          .unacknowledged = options.limits.unacknowledged,
                          .window = options.limits.window,
                          .cache = options.limits.cache,
                          .absence = options.limits.absence,
                          .message_bytes_max = options.delivery.message_bytes_max};
    for (const channel_options& each : options.channels->declared())
        result.parallelism.emplace_back(each.name, each.parallelism);
    return result;
}

node_options node_options_of(const recorded_setup& setup, const application& app) {
    node_options options;
    options.incarnation = setup.incarnation;
    options.limits = {.mailbox = setup.mailbox,
                      .unacknowledged = setup.unacknowledged,
                      .window = setup.window,
                      .cache = setup.cache,
                      .absence = setup.absence};
    // As node_thread::run sets them.
    options.delivery.incarnation_assumed = 0;
    options.delivery.message_bytes_max = setup.message_bytes_max;
    options.outlived_by = [](std::uint64_t) {};
    options.log = [](const std::string&) {};
    std::vector<channel_options> channels = app.channels;
    for (const auto& [name, count] : setup.parallelism) set_parallelism(channels, name, count);
    options.channels = std::make_shared<const channel_table>(std::move(channels));
    return options;
}

// ---- messages and events -----------------------------------------------------------------------

void pack_envelope(std::string& out, const envelope& message) {
    std::uint64_t flags = 0;
    for (std::size_t index = 0; index < envelope_flags.size(); ++index)
        flags |= std::uint64_t{message.*envelope_flags[index]} << index;
    for (const std::uint64_t each :
         {message.source.node.bits(), message.source.local, message.destination.node.bits(),
          message.destination.local, message.link_from.bits(), message.link_to.bits(),
          message.partition_key, std::uint64_t{message.relays}, message.ordinal,
          message.correlation, message.timer.value, message.cause.value, flags}) {
        pack(out, each);
    }
    pack(out, message.channel.name);
    pack(out, message.delivery ? wire_text(*message.delivery) : std::string());
    out.append(chars_of(message.payload.bytes()));
}

void unpack_envelope(std::string_view bytes, envelope& message) {
    unpacker fields(bytes);
    const auto node = [&fields] {
        const std::uint64_t bits = fields.number();
        if (!node_id::is_one(bits)) refuse_tape();
        return node_id::from_bits(bits);
    };
    message.source = {node(), fields.number()};
    message.destination = {node(), fields.number()};
    message.link_from = node();
    message.link_to = node();
    message.partition_key = fields.number();
    message.relays = static_cast<std::uint16_t>(fields.number());
    message.ordinal = fields.number();
    message.correlation = fields.number();
    message.timer.value = fields.number();
    message.cause.value = fields.number();
    const std::uint64_t flags = fields.number();
    for (std::size_t index = 0; index < envelope_flags.size(); ++index)
        message.*envelope_flags[index] = (flags >> index & 1) != 0;
    message.channel = lasting_channel(fields.bytes());
    if (const std::string_view stamp = fields.bytes(); !stamp.empty())
        message.delivery = std::make_shared<delivery_stamp>(wire_value<delivery_stamp>(stamp));
    message.payload.assign(span_of(fields.rest()));
}

std::string event_summary(const trace_event& event) {
    constexpr std::size_t words_bytes_max = 40;
    std::uint64_t digest = mix_bits(event.actor.local) ^ digest_of(span_of(event.text));
    std::string_view words = event.text;
    if (const envelope* const message = event.message) {
        for (const std::uint64_t each :
             {message->destination.node.bits(), message->destination.local, message->channel.hash,
              digest_of(message->payload.bytes())}) {
            digest = mix_bits(digest ^ each);
        }
        words = message->type != nullptr ? message->type->name : "wake";
    }
    std::string summary;
    pack(summary, static_cast<std::uint64_t>(event.kind));
    pack(summary, std::uint64_t{static_cast<std::uint32_t>(digest)});
    return summary.append(words.substr(0, words_bytes_max));
}

std::string summary_text(std::string_view summary) {
    unpacker fields(summary);
    const std::uint64_t kind = fields.number();
    if (kind > static_cast<std::uint64_t>(event_kind::disk_fault)) refuse_tape();
    (void)fields.number();
    return std::string(to_text(static_cast<event_kind>(kind))) + " " + std::string(fields.rest());
}

// ---- commands ----------------------------------------------------------------------------------

std::shared_ptr<const served_command> serve_traced(hosted_application& host, node& here,
                                                   observer& events, const envelope& request,
                                                   answer_function answer) {
    command line;
    if (*request.type != message_type_of<command> || !decode(request.payload, line)) {
        host.serve(here, request, std::move(answer));
        return nullptr;
    }
    const auto record = [&here, &events](event_kind kind, const std::string& text) {
        return events.record({kind, here.real_clock().now(), here.id(), {}, nullptr, {}, text});
    };
    line.node = here.id().name();
    const auto served = std::make_shared<served_command>(
        served_command{line, record(event_kind::invoke, to_text(line))});
    host.serve(here, request, [served, record, answer = std::move(answer)](envelope_ptr reply) {
        const auto outcome = wire_value<asked_response>(chars_of(reply->payload.bytes()));
        served->response =
            outcome.refused.empty() ? outcome.response : response::fail(outcome.refused);
        served->responded = record(event_kind::respond, to_text(served->response));
        answer(std::move(reply));
    });
    return served;
}

}  // namespace partita::cli
