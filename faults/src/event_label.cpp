#include "event_label.hpp"

#include <partita/faults/nemesis.hpp>
#include <partita/text/list.hpp>

namespace partita {
namespace {

// A message type's hash is the digest of its name, which is the same function as a label word's.
static_assert(name_hash("commit") == site_hasher::hash_of("commit"));

struct word_digest {
    site_hasher words;
    void add(std::string_view word) { words = words.word(word); }
    void add(std::string_view, std::uint64_t hash) { words = words.hashed(hash); }
    void add(node_id id) { words = words.hashed(word_of(id)); }
};

struct word_text {
    std::string text;
    void add(std::string_view word, std::uint64_t = 0) { text.append(word).push_back(' '); }
    void add(node_id id) { add(id.name()); }
};

/// All words before the ordinal.
template <typename Words>
void add_words(const event_label& event, Words& words) {
    if (event.kind == event_kind::deliver) {
        constexpr std::uint64_t arrow = site_hasher::hash_of("->");
        words.add(event.other);
        words.add("->", arrow);
        words.add(event.node);
    } else {
        words.add(event.node);
        words.add("at");
        words.add(site_of(event.kind).verb);
        if (event.kind == event_kind::arrive) words.add(event.other);
    }
    if (event.channel.hash != 0) {
        words.add("on");
        words.add(event.channel.name, event.channel.hash);
    }
    if (event.is_copy) {
        words.add("copy");
        if (event.copy_number > 1) words.add(std::to_string(event.copy_number));
        words.add("of");
    }
    if (event.type != nullptr) words.add(event.type->name, event.type->hash);
    // The timer that wakes a fiber actor has no type.
    if (event.type == nullptr && event.kind == event_kind::fire) words.add("wake");
}

event_label label_of_original(const envelope& message) {
    event_label label = label_of(message);
    label.is_copy = false;
    return label;
}

}  // namespace

event_label label_of_local(const envelope& message, std::uint64_t ordinal) {
    const bool fires = is_timer_of_actor(message);
    return {.kind = fires ? event_kind::fire : event_kind::local,
            .node = message.destination.node,
            .channel = fires ? message.channel : channel{},
            .type = message.type,
            .ordinal = ordinal};
}

std::uint64_t word_of(node_id id) {
    if (id.bits() >> 63 != 0) return site_hasher::hash_of(id.name());
    std::uint64_t hash = name_hash({});
    for (auto index = id.bits() >> 56; index-- > 0;) {
        const auto character = static_cast<char>((id.bits() >> (7 * index)) & 0x7f);
        hash = name_hash({&character, 1}, hash);
    }
    return hash;
}

site_id id_of(const event_label& event, site_hasher prefix) {
    word_digest digest{prefix};
    add_words(event, digest);
    return digest.words.ordinal(event.ordinal).id();
}

std::string to_text(const event_label& event) {
    constexpr std::size_t length_usual = 64;
    word_text words;
    words.text.reserve(length_usual);
    add_words(event, words);
    words.text.append("#").append(std::to_string(event.ordinal));
    return std::move(words.text);
}

bool depends_on_other_node(const deviation& line) {
    const site_parts site = line.site.parts();
    if (site.relation() == site_relation::after) return site.event_node() != site.node();
    if (line.arguments.size() <= 2 || line.arguments[0] != "until") return false;
    const std::string awaited = joined(std::span(line.arguments).subspan(1), " ");
    return site_parts(awaited).event_node() != site.event_node();
}

site_id message_site(const envelope& message) { return id_of(label_of_original(message)); }

void spell_message(std::string& out, const envelope& message) {
    out += to_text(label_of_original(message));
}

site_id node_site(node_id here, direction way, const envelope& message) {
    constexpr std::uint64_t at_hash = site_hasher::hash_of("at");
    constexpr std::uint64_t send = site_hasher::hash_of(site_of(event_kind::send).verb);
    constexpr std::uint64_t receive = site_hasher::hash_of(site_of(event_kind::deliver).verb);
    const site_hasher words = site_hasher{}.hashed(word_of(here)).hashed(at_hash);
    return id_of(label_of_original(message), words.hashed(way == direction::send ? send : receive));
}

}  // namespace partita
