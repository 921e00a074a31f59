#include <partita/sim/trace.hpp>

#include <algorithm>
#include <cstdio>
#include <cstring>

#include <partita/sim/event_groups.hpp>
#include <partita/sim/masked_events.hpp>
#include <partita/text/masks.hpp>

namespace partita {
namespace {

/// Whether trace_detail::notes keeps the event.
bool is_notable(event_kind kind) {
    using enum event_kind;
    return is_one_of(kind, note, invoke, respond, fault, failure, bound, crash, restart, drop,
                     pause, resume, disk_fault);
}

/// Keeps the rolling hash in a register, which avoids a store and load per word.
struct rolling_hash {
    std::uint64_t value;
    void digest(std::uint64_t word) {
        value = (value ^ word) * 0x9fb21c651e98df25ULL;
        value ^= value >> 32;
    }
    void digest(const envelope& message) {
        digest((message.type == nullptr ? 0 : message.type->hash) ^ message.ordinal << 1);
        digest(message.source.node.bits() ^ mix_bits(message.source.local));
        digest(message.destination.node.bits() ^ mix_bits(message.destination.local));
        digest(message.channel.hash ^ message.correlation);
    }
};

/// Whether to hash the payload. Other events cannot change it.
bool includes_content(event_kind kind) {
    return kind <= event_kind::local || kind == event_kind::rewrite || kind == event_kind::note;
}

/// Finds a recent event of the same large message, so that sending and receiving share its bytes.
const traced_event* event_with_payload(const trace& earlier, const traced_event& event,
                                       std::span<const std::byte> bytes) {
    constexpr std::size_t shared_bytes_min = 1024;
    constexpr std::size_t searched_events_max = 256;
    if (bytes.size() < shared_bytes_min) return nullptr;
    const std::span<const traced_event> events = earlier.events();
    const auto recent = events.last(std::min(events.size(), searched_events_max));
    const auto it = std::find_if(recent.rbegin(), recent.rend(), [&](const traced_event& each) {
        return each.payload_size == bytes.size() && each.ordinal == event.ordinal &&
               each.type == event.type && each.source == event.source &&
               std::memcmp(earlier.payload(each).data(), bytes.data(), bytes.size()) == 0;
    });
    return it == recent.rend() ? nullptr : &*it;
}

std::string time_text(time_point time) {
    const auto total = time.time_since_epoch().count();
    char buffer[48];
    std::snprintf(buffer, sizeof buffer, "%lld.%06lld ms",
                  static_cast<long long>(total / 1'000'000),
                  static_cast<long long>(total % 1'000'000));
    return buffer;
}

std::string line_of_event(const traced_event& event, const std::string& message,
                          std::string_view words) {
    std::string out = "#" + std::to_string(event.id.value) + " " + time_text(event.at) + " " +
                      event.node.name() + " " + std::string(to_text(event.kind));
    if (event.source.valid() && event.kind != event_kind::note) {
        out += " " + event.source.node.name() + " -> " + event.destination.node.name();
    }
    if (event.type != nullptr || event.source.valid()) out += " " + message;
    if (event.ordinal != 0) out += " #" + std::to_string(event.ordinal);
    if (!words.empty()) out += " (" + std::string(words) + ")";
    return out;
}

}  // namespace

std::string message_label(const traced_event& event) {
    std::string text = event.source.node.name() + " -> " + event.destination.node.name();
    if (event.channel.hash != 0) text += " on " + std::string(event.channel.name);
    text += " " + std::string(event.type->name);
    return event.ordinal == 0 ? text : text + " #" + std::to_string(event.ordinal);
}

event_id trace::append(const trace_event& event) {
    ++count_;
    rolling_hash hash{hash_};
    hash.digest(static_cast<std::uint64_t>(event.kind) ^ event.cause.value << 8);
    hash.digest(static_cast<std::uint64_t>(event.at.time_since_epoch().count()));
    hash.digest(event.node.bits() ^ event.actor.local * golden_step);
    if (event.message != nullptr) {
        hash.digest(*event.message);
        if (includes_content(event.kind)) hash.digest(digest_of(event.message->payload.bytes()));
    }
    if (!event.text.empty()) hash.digest(name_hash(event.text));
    hash_ = hash.value;
    if (is_notable(event.kind) || detail_ != trace_detail::notes) keep(event);
    return event_id{count_};
}

void trace::keep(const trace_event& event) {
    traced_event entry;
    entry.kind = event.kind;
    entry.id = event_id{count_};
    entry.cause = event.cause;
    entry.at = event.at;
    entry.node = event.node;
    entry.actor = event.actor;
    if (event.message != nullptr) {
        const envelope& message = *event.message;
        entry.type = message.type;
        entry.source = message.source;
        entry.destination = message.destination;
        entry.channel = message.channel;
        entry.ordinal = message.ordinal;
        if (detail_ == trace_detail::full || event.kind == event_kind::note) {
            const auto bytes = message.payload.bytes();
            entry.payload_size = static_cast<std::uint32_t>(bytes.size());
            if (const traced_event* earlier = event_with_payload(*this, entry, bytes)) {
                entry.payload_at = earlier->payload_at;
            } else {
                entry.payload_at = static_cast<std::uint32_t>(payloads_.size());
                payloads_.insert(payloads_.end(), bytes.begin(), bytes.end());
            }
        }
    }
    entry.text_at = static_cast<std::uint32_t>(texts_.size());
    entry.text_size = static_cast<std::uint32_t>(event.text.size());
    entry.reason_size = static_cast<std::uint32_t>(event.reason.size());
    entry.subject = event.subject;
    texts_ += event.text;
    texts_ += event.reason;
    events_.push_back(entry);
}

void trace::clear(trace_detail detail) {
    detail_ = detail;
    hash_ = trace{}.hash_;
    count_ = 0;
    events_.clear();
    texts_.clear();
    payloads_.clear();
    failures_.clear();
}

void trace::attach_failure(std::shared_ptr<const program_failure> failure) {
    failures_[count_] = std::move(failure);
}

const program_failure* trace::failure_at(const traced_event& event) const {
    const auto entry = failures_.find(event.id.value);
    return entry == failures_.end() ? nullptr : entry->second.get();
}

std::uint64_t trace::hash() const { return mix_bits(hash_ ^ count_); }

std::string_view trace::text(const traced_event& event) const {
    return std::string_view(texts_).substr(event.text_at, event.text_size);
}

std::string_view trace::reason(const traced_event& event) const {
    if (event.kind == event_kind::drop) return text(event);  // one of a few fixed phrases
    return std::string_view(texts_).substr(event.text_at + event.text_size, event.reason_size);
}

std::span<const std::byte> trace::payload(const traced_event& event) const {
    return std::span(payloads_).subspan(event.payload_at, event.payload_size);
}

std::string trace::message_text(const traced_event& event) const {
    if (event.type == nullptr) return event.source.valid() ? "wake" : "";
    if (detail_ != trace_detail::full && event.kind != event_kind::note)
        return std::string(event.type->name);
    return print_payload(*event.type, payload(event));
}

std::string trace::line(const traced_event& event) const {
    return line_of_event(event, message_text(event), text(event));
}

std::string masked_words(const trace& log, const traced_event& event) {
    using enum event_kind;
    const std::string_view words = log.text(event);
    if (event.kind == disk) return masked_label(words);
    return is_one_of(event.kind, respond, failure) ? masked_prose(words) : std::string(words);
}

std::string masked_message(const trace& log, const traced_event& event) {
    return masked_quotes(log.message_text(event));
}

std::string masked_line(const trace& log, const traced_event& event) {
    return line_of_event(event, masked_message(log, event), masked_words(log, event));
}

std::optional<divergence> first_divergence(const trace& one, const trace& other) {
    const std::size_t longest = std::max(one.events().size(), other.events().size());
    for (std::size_t index = 0; index < longest; ++index) {
        const auto line_of = [index](const trace& source) {
            return index < source.events().size() ? source.line(source.events()[index])
                                                  : std::string("(nothing)");
        };
        if (std::string left = line_of(one), right = line_of(other); left != right) {
            return divergence{index + 1, std::move(left), std::move(right)};
        }
    }
    if (one.hash() == other.hash()) return std::nullopt;
    return divergence{longest, "equal events, but a hash of " + std::to_string(one.hash()),
                      "and one of " + std::to_string(other.hash())};
}

}  // namespace partita
