#include <cli/debug/output_relay.hpp>

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <climits>

#include <partita/runtime/progress.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/masks.hpp>

namespace partita::cli {
namespace {

/// A slow reader, such as a pager, must not look like a hang to the watchdog. The trial continues
/// after an error, without its output.
void write_patiently(int descriptor, std::string_view text) {
    constexpr int wait_ms = 10;
    while (descriptor >= 0 && !text.empty()) {
        count_progress();
        pollfd request{descriptor, POLLOUT, 0};
        if (::poll(&request, 1, wait_ms) <= 0) continue;
        const ssize_t count =
            ::write(descriptor, text.data(), std::min<std::size_t>(text.size(), PIPE_BUF));
        if (count < 0 && errno != EINTR && errno != EAGAIN) return;
        text.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
    }
}

/// The number of bytes at the end that begin a character of UTF-8 but do not complete it.
std::size_t incomplete_character_bytes(std::string_view text) {
    constexpr std::size_t character_bytes_max = 4;
    for (std::size_t count = 1; count < character_bytes_max && count <= text.size(); ++count) {
        // The first byte of a character has as many leading ones as the character has bytes.
        const auto ones = static_cast<std::size_t>(
            std::countl_one(static_cast<unsigned char>(text[text.size() - count])));
        if (ones != 1) return ones > count && ones <= character_bytes_max ? count : 0;
    }
    return 0;
}

int copy_of_descriptor(int descriptor) {
    return ::fcntl(descriptor, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
}

}  // namespace

output_relay::output_relay(options settings)
    : options_(settings),
      sinks_{sink{copy_of_descriptor(STDOUT_FILENO)}, sink{copy_of_descriptor(STDERR_FILENO)}} {}

output_relay::~output_relay() {
    for (const sink& each : sinks_) ::close(each.descriptor);
}

void output_relay::add(const std::string& prefix, output_stream stream, std::string_view bytes) {
    constexpr std::size_t held_bytes_max = 16 << 20;
    if (!options_.is_live) {
        held_.push_back({{prefix, stream}, std::string(bytes)});
        for (held_bytes_ += sizeof(piece) + bytes.size(); held_bytes_ > held_bytes_max;
             held_.pop_front()) {
            held_bytes_ -= sizeof(piece) + held_.front().bytes.size();
            has_dropped_ = true;
        }
        return;
    }
    const std::uint64_t hash = name_hash(bytes);
    if (position_ < shown_.size() && shown_[position_] == hash) {
        ++position_;
        return;
    }
    if (position_ < shown_.size()) {
        notify("the trial has begun again; its output continues from the first difference");
        shown_.resize(position_);
    }
    shown_.push_back(hash);
    ++position_;
    show({prefix, stream}, bytes);
}

void output_relay::restart() {
    position_ = 0;
    held_.clear();
    held_bytes_ = 0;
    has_dropped_ = false;
}

void output_relay::release() {
    if (std::exchange(has_dropped_, false))
        notify("the earlier output is left out; --live shows all of it");
    for (const piece& each : std::exchange(held_, {})) show(each.origin, each.bytes);
    held_bytes_ = 0;
}

void output_relay::end_lines() {
    for (const auto& [origin, bytes] : std::exchange(incomplete_, {})) write(origin, bytes);
    for (sink& each : sinks_) {
        if (std::exchange(each.open_line, std::nullopt)) write_patiently(each.descriptor, "\n");
    }
}

void output_relay::show(const source& origin, std::string_view bytes) {
    std::string& pending = incomplete_[origin].append(bytes);
    std::size_t size = pending.size() - incomplete_character_bytes(pending);
    // The next write may complete a secret, but no mark stands for more than a line.
    if (!known_secrets().empty())
        size = bytes.find('\n') == bytes.npos ? 0 : pending.rfind('\n') + 1;
    write(origin, std::string_view(pending).substr(0, size));
    pending.erase(0, size);
}

void output_relay::write(const source& origin, std::string_view bytes) {
    sink& target = sink_of(origin.second);
    std::string text;
    for (const char each : legible_lines(masked_output(bytes))) {
        if (target.open_line && *target.open_line != origin) {
            text += '\n';
            target.open_line.reset();
        }
        if (!target.open_line) {
            text += origin.first;
            target.open_line = origin;
        }
        text += each;
        if (each == '\n') target.open_line.reset();
    }
    write_patiently(target.descriptor, text);
}

void output_relay::notify(const std::string& line) {
    end_lines();
    write_patiently(sink_of(output_stream::standard_error).descriptor, "partita: " + line + "\n");
}

output_relay::sink& output_relay::sink_of(output_stream stream) {
    return options_.only_to_errors ? sinks_.back() : sinks_.at(static_cast<std::size_t>(stream));
}

}  // namespace partita::cli
