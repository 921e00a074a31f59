#include <partita/workers/event_log.hpp>

#include <sys/mman.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <map>
#include <new>
#include <optional>
#include <set>
#include <string>
#include <system_error>

#include <partita/runtime/text_message.hpp>

namespace partita::engine {
namespace {

constexpr std::size_t log_bytes = 1u << 20;

/// Interns a name, because a channel needs static storage. The worker's copy may have been
/// allocated after the fork.
std::string_view interned_name(std::string_view name) {
    static std::set<std::string, std::less<>> names;
    const auto found = names.find(name);
    return found != names.end() ? *found : *names.emplace(name).first;
}

/// Interns a type that the worker received but no actor of this program sends or accepts.
const message_type* interned_type(std::uint64_t hash, std::string_view name) {
    if (hash == 0) return text_message_type(std::string(name));
    static std::map<std::uint64_t, message_type> types;
    const auto print = [](std::span<const std::byte> bytes) {
        return std::to_string(bytes.size()) + " bytes of an unknown type";
    };
    const auto [found, fresh] = types.try_emplace(hash);
    if (fresh) found->second = {interned_name(name), hash, print};
    return &found->second;
}

/// The parts of an envelope that a trace keeps or digests.
struct message_record {
    actor_id source;
    actor_id destination;
    /// The address of a message_type in the program, which is the same in parent and worker.
    std::uint64_t type = 0;
    std::string foreign_type;  ///< of any other type; `type` is then its hash, or 0 for text
    std::string channel;
    std::uint64_t ordinal = 0;
    std::uint64_t correlation = 0;
    std::string payload;
};
PARTITA_MESSAGE(message_record, source, destination, type, foreign_type, channel, ordinal,
                correlation, payload)

struct event_record {
    std::uint64_t number = 0;
    event_kind kind = event_kind::note;
    time_point at;
    node_id node;
    actor_id actor;
    std::uint64_t cause = 0;
    std::optional<message_record> message{};
    std::string text{};
    std::string reason{};
    node_id subject{};
};
PARTITA_MESSAGE(event_record, number, kind, at, node, actor, cause, message, text, reason, subject)

message_record record_of(const envelope& message) {
    const auto bytes = message.payload.bytes();
    const bool is_text = is_text_message(message.type);
    const bool is_own =
        message.type == nullptr || (!is_text && find_message_type(message.type->hash) != nullptr);
    return {message.source,
            message.destination,
            is_own    ? reinterpret_cast<std::uintptr_t>(message.type)
            : is_text ? 0
                      : message.type->hash,
            is_own ? std::string() : std::string(message.type->name),
            std::string(message.channel.name),
            message.ordinal,
            message.correlation,
            {reinterpret_cast<const char*>(bytes.data()), bytes.size()}};
}

envelope envelope_of(const message_record& record) {
    envelope message;
    message.source = record.source;
    message.destination = record.destination;
    // NOLINTNEXTLINE(performance-no-int-to-ptr): a forked process has the same addresses
    message.type = record.foreign_type.empty() ? reinterpret_cast<const message_type*>(record.type)
                                               : interned_type(record.type, record.foreign_type);
    message.channel = channel(interned_name(record.channel));
    message.ordinal = record.ordinal;
    message.correlation = record.correlation;
    message.payload.assign(std::as_bytes(std::span(record.payload)));
    return message;
}

}  // namespace

struct shared_log::memory {
    std::atomic<std::size_t> used{0};
    crash_place crash;
    std::byte bytes[log_bytes];
};

shared_log::shared_log() : shared_(nullptr) {
    void* const fresh = mmap(nullptr, sizeof(memory), PROT_READ | PROT_WRITE,
                             MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (fresh == MAP_FAILED) {
        throw std::system_error(errno, std::generic_category(),
                                "cannot share memory with a worker process");
    }
    shared_ = static_cast<memory*>(fresh);  // zero-filled, which initialises `used`
}

shared_log::~shared_log() { munmap(shared_, sizeof(memory)); }

void shared_log::append(std::span<const std::byte> frame, const pipe_end& pipe) {
    std::size_t used = shared_->used.load(std::memory_order_relaxed);
    if (used + frame.size() > log_bytes) {
        flush(pipe);
        used = 0;
    }
    if (frame.size() > log_bytes) {
        (void)pipe.write_all(frame);
        return;
    }
    std::memcpy(shared_->bytes + used, frame.data(), frame.size());
    shared_->used.store(used + frame.size(), std::memory_order_release);
}

void shared_log::flush(const pipe_end& pipe) {
    (void)pipe.write_all(left());
    // Dying before this line leaves duplicates, which the parent detects by number.
    shared_->used.store(0, std::memory_order_release);
}

std::span<const std::byte> shared_log::left() const {
    return {shared_->bytes, std::min(shared_->used.load(std::memory_order_acquire), log_bytes)};
}

crash_place& shared_log::crash() const { return shared_->crash; }

event_id event_sender::record(const trace_event& event) {
    event_record entry{++count_, event.kind, event.at, event.node, event.actor, event.cause.value};
    if (event.message != nullptr) entry.message = record_of(*event.message);
    entry.text = event.text;
    entry.reason = event.reason;
    entry.subject = event.subject;
    log_.append(frame_of(event_item, entry).bytes(), pipe_);
    return event_id{count_};
}

/// The number 0 is no event, and discards the earlier ones.
void event_sender::discard_events() {
    count_ = 0;
    log_.append(frame_of(event_item, event_record{}).bytes(), pipe_);
    log_.flush(pipe_);
}

void take_event(frame_reader& frame, trace& out) {
    const auto record = frame.take<event_record>();
    if (record.number == 0) out = trace();
    if (record.number <= out.size()) return;
    const envelope message = record.message ? envelope_of(*record.message) : envelope{};
    out.append({.kind = record.kind,
                .at = record.at,
                .node = record.node,
                .actor = record.actor,
                .message = record.message ? &message : nullptr,
                .cause = event_id{record.cause},
                .text = record.text,
                .reason = record.reason,
                .subject = record.subject});
}

}  // namespace partita::engine
