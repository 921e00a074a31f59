#include "connection_reader.hpp"

#include <algorithm>
#include <utility>

#include <partita/runtime/packet_types.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/utf8.hpp>

namespace partita::detail::requests {
namespace {

struct protocol_row {
    request_protocol protocol;
    match (*matches)(std::string_view start);
    std::unique_ptr<decoder> (*make)();
    bool may_begin_at_server = false;
};

/// The first row that does not say `no` decides.
constexpr protocol_row protocols[] = {
    {request_protocol::http, match_http2, make_http2_decoder},
    {request_protocol::http, match_http1, make_http1_decoder},
    {request_protocol::redis, match_redis, make_redis_decoder},
    {request_protocol::postgres, match_postgres, make_postgres_decoder},
    {request_protocol::lines, match_lines, make_lines_decoder, true}};

/// The record of TLS that begins a handshake.
constexpr std::string_view tls_start = "\x16\x03";

/// A name becomes part of a label, whose words have a syntax.
std::string as_label(std::string_view name) {
    constexpr std::size_t name_bytes_max = 100;
    std::string text(name.substr(0, name_bytes_max));
    std::ranges::replace_if(
        text,
        [](char it) {
            return it < ' ' || it > '~' ||
                   std::string_view("\"\\#>{}").find(it) != std::string_view::npos;
        },
        '_');
    text = partita::joined(words_in(text), " ");
    return text.empty() || std::ranges::count(packet_types, text) != 0 ? text + "_" : text;
}

/// Text has its blanks collapsed. Of binary data, it keeps the runs that look like text.
std::string readable(std::string bytes) {
    constexpr std::size_t run_bytes_min = 2;
    const auto is_control = [](unsigned char it) { return it < ' ' || it == 0x7f; };
    std::ranges::replace_if(
        bytes, [](char it) { return it == '\t' || it == '\r' || it == '\n'; }, ' ');
    // The content may have been cut within a character.
    const std::size_t whole = bytes.find_last_of(" \",:") + 1;
    if (std::ranges::none_of(bytes, is_control) &&
        is_utf8(std::string_view(bytes).substr(0, whole)))
        return partita::joined(words_in(bytes), " ");
    const auto is_binary = [&](unsigned char it) { return is_control(it) || it > '~'; };
    std::vector<std::string> runs;
    for (auto begin = bytes.begin(); begin != bytes.end();) {
        const auto end = std::find_if(begin, bytes.end(), is_binary);
        // A single letter between binary bytes is noise, but one within a sentence is a word.
        std::string run = partita::joined(words_in(std::string(begin, end)), " ");
        if (run.size() >= run_bytes_min || (!run.empty() && partita::is_digit(run.front())))
            runs.push_back(std::move(run));
        begin = std::find_if_not(end, bytes.end(), is_binary);
    }
    return partita::joined(runs, " ");
}

}  // namespace

std::vector<request_part> connection_reader::read(side sender, std::string_view bytes,
                                                  name_counts& counts) {
    sender_ = sender;
    counts_ = &counts;
    if (bytes.empty()) {
        if (decoder_) decoder_->finish(sender, *this);
    } else if (!decode(bytes)) {
        add_unknown(bytes);
    }
    for (request_part& each : parts_)
        each.text = keeps_texts_ ? readable(std::move(each.text)) : std::string();
    return std::exchange(parts_, {});
}

bool connection_reader::decode(std::string_view bytes) {
    if (is_unknown_) return false;
    std::string earlier;
    if (!decoder_) {
        first_bytes_[sender_] += bytes;
        select_protocol();
        if (!decoder_) return false;
        earlier = std::exchange(first_bytes_[sender_], {});
        bytes = earlier;
    }
    // What the other side has sent before the protocol was known is read with its next bytes.
    if (!first_bytes_[sender_].empty()) {
        earlier = std::exchange(first_bytes_[sender_], {}).append(bytes);
        bytes = earlier;
    }
    const auto has_too_many = [&] { return open_[sender_].size() > open_requests_max; };
    if (decoder_->read(sender_, bytes, *this) && !has_too_many()) return true;
    decoder_.reset();
    protocol_ = request_protocol::unknown;
    open_ = {};
    is_unknown_ = true;
    return false;
}

void connection_reader::select_protocol() {
    const std::string& start = first_bytes_[sender_];
    match verdict = match::no;
    for (const protocol_row& row : protocols) {
        if (sender_ == side::server && !row.may_begin_at_server) continue;
        verdict = row.matches(start);
        if (verdict == match::yes) {
            decoder_ = row.make();
            protocol_ = row.protocol;
        }
        if (verdict != match::no) break;
    }
    // A server of HTTP/2 may send its settings before the client's first bytes.
    const bool may_follow = verdict == match::undecided ||
                            (sender_ == side::server && first_bytes_[side::client].empty());
    if (decoder_ || (may_follow && start.size() <= buffer_bytes_max)) return;
    first_bytes_ = {};
    is_unknown_ = true;
}

void connection_reader::add_unknown(std::string_view bytes) {
    const std::string name =
        (sender_ == side::client ? "to port " : "from port ") + std::to_string(port_);
    const std::string_view start = bytes.substr(0, content_bytes_max);
    // Nearly half of all compressed or encrypted bytes are beyond ASCII, and the rest is noise.
    const auto high = std::ranges::count_if(start, [](unsigned char it) { return it > '~'; });
    const bool is_opaque = high * 4 > std::ssize(start) && !is_utf8(start);
    if (bytes.starts_with(tls_start)) protocol_ = request_protocol::encrypted;
    parts_.push_back(
        {.name = name,
         .ordinal = next_ordinal(name),
         .text = name + ": " + (is_opaque ? counted(bytes.size(), "byte") : std::string(start)),
         .begins = true,
         .ends = true,
         .is_reply = sender_ == side::server,
         .is_unknown = true,
         .traits = {.protocol = protocol_}});
}

std::uint64_t connection_reader::next_ordinal(const std::string& name) {
    return ++(*counts_)[name];
}

request_part& connection_reader::part_of(const open_message& message) {
    const auto is_its = [&](const request_part& it) {
        return it.ordinal == message.ordinal && it.name == message.name;
    };
    // Only the last few can be open, so a packet of many messages takes linear time.
    constexpr std::ptrdiff_t searched_max = 64;
    const auto first = parts_.end() - std::min(searched_max, std::ssize(parts_));
    if (const auto it = std::find_if(first, parts_.end(), is_its); it != parts_.end()) return *it;
    return parts_.emplace_back(request_part{.name = message.name,
                                            .ordinal = message.ordinal,
                                            .is_reply = message.is_reply,
                                            .traits = message.traits});
}

void connection_reader::begin(std::uint32_t stream, std::string_view name, bool is_reply) {
    open_message& message = open_[sender_][stream];
    message = {.name = as_label(name), .is_reply = is_reply, .traits = {protocol_, stream}};
    message.ordinal = next_ordinal(message.name);
    part_of(message).begins = true;
}

void connection_reader::describe(std::uint32_t stream, const request_traits& traits) {
    open_message& message = open_[sender_].at(stream);
    message.traits = traits;
    message.traits.protocol = protocol_;
    message.traits.stream = stream;
    part_of(message).traits = message.traits;
}

void connection_reader::add(std::uint32_t stream, std::string_view content) {
    const auto it = open_[sender_].find(stream);
    if (!keeps_texts_ || it == open_[sender_].end()) return;
    append_content(it->second.content, content);
    append_content(part_of(it->second).text, content);
}

void connection_reader::end(std::uint32_t stream) {
    auto entry = open_[sender_].extract(stream);
    if (!entry) return;
    request_part& part = part_of(entry.mapped());
    part.ends = true;
    part.text = entry.mapped().content.empty() ? part.name : std::move(entry.mapped().content);
}

void connection_reader::abandon(std::uint32_t stream) {
    for (auto& messages : open_.values) messages.erase(stream);
}

}  // namespace partita::detail::requests
