#include "incarnations.hpp"

#include <algorithm>
#include <chrono>

#include <partita/text/number.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>
#include "storage/file_handle.hpp"

namespace partita::detail {
namespace {

constexpr std::size_t replaced_max = 8;
/// Microseconds: the range of is_plausible_incarnation(), less five years of uptime.
constexpr std::uint64_t ahead_max = (std::uint64_t{1} << 51) - (std::uint64_t{1} << 47);
/// Microseconds: a minute, for the random step of advance_past() and for clock skew.
constexpr std::uint64_t margin = std::uint64_t{1} << 26;

std::uint64_t microseconds_since_1970() {
    const auto time = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(time).count());
}

}  // namespace

std::uint64_t incarnation_limit() { return microseconds_since_1970() + ahead_max; }

std::uint64_t latest_claimed(const envelope& message) {
    if (const delivery_stamp* const stamp = message.delivery.get()) {
        std::uint64_t latest = stamp->incarnation;
        if (!stamp->causal) return latest;
        for (const causal_row& row : stamp->causal->rows)
            latest = std::max(latest, row.incarnation);
        return latest;
    }
    acknowledgement answer;
    const bool is_answer = message.type->hash == message_type_of<acknowledgement>.hash;
    return is_answer && decode(message.payload, answer) ? answer.incarnation : 0;
}

own_incarnation::own_incarnation(std::uint64_t initial)
    : number_(initial != 0 ? initial : microseconds_since_1970()) {}

result<void> own_incarnation::store_in(const std::string& directory, std::uint64_t latest) {
    directory_ = directory;
    const std::string path = directory + "/life";
    if (const auto file = file_handle::open(path, O_RDONLY)) {
        const auto text = file->read(32);
        if (!text) return tl::unexpected(text.error());
        const std::string_view line = std::string_view(*text).substr(0, text->find('\n'));
        const auto last = parse_number<std::uint64_t>(line, 0, UINT64_MAX - 1);
        if (!last)
            return fail(error_code::unavailable,
                        path + ": expected the node's last incarnation number");
        if (*last < latest) number_ = std::max(number_, *last + 1);
    } else if (errno != ENOENT) {
        return tl::unexpected(file.error());
    }
    return write();
}

/// A crash leaves the old file or the new one.
result<void> own_incarnation::write() const {
    const std::string path = directory_ + "/life";
    const std::string new_path = path + ".new";
    const auto file = file_handle::open(new_path, O_WRONLY | O_CREAT | O_TRUNC);
    if (!file) return tl::unexpected(file.error());
    if (auto status = file->write(std::to_string(number_) + "\n", 0); !status) return status;
    if (auto status = file->flush(); !status) return status;
    if (::rename(new_path.c_str(), path.c_str()) != 0) return file->cannot("rename");
    return flush_directory(directory_);
}

bool own_incarnation::advance_past(std::uint64_t incarnation, std::uint64_t latest) {
    if (incarnation <= number_ || incarnation > latest || latest - incarnation < margin)
        return false;
    // The step is random, so that two incarnations that overtake the same one do not collide.
    number_ = incarnation + 1 + secure_random<std::uint32_t>() % (1U << 24);
    // If the write fails, peers will report the number again.
    if (!directory_.empty()) (void)write();
    return true;
}

std::optional<refusal> incarnation_table::admit(const node_identity& peer, std::uint64_t latest,
                                                const presence& is_present) {
    const node_id id(peer.node);
    if (entries_.size() >= names_max && !entries_.contains(id)) {
        std::erase_if(entries_, [&](const auto& each) { return !is_present(each.first); });
    }
    entry& state = entries_[id];
    if (peer.incarnation == state.incarnation) {
        state.address = peer.address;
        return std::nullopt;
    }
    if (std::ranges::count(state.replaced, peer.incarnation) != 0 && is_present(id)) {
        return refusal{refusal_code::name_taken, "another node called " + peer.node + ", at " +
                                                     state.address +
                                                     ", took the place of that at " + peer.address};
    }
    if (peer.incarnation < state.incarnation) {
        return refusal{refusal_code::outlived,
                       "a later incarnation of node " + peer.node + " is known", state.incarnation};
    }
    if (peer.incarnation > latest) {
        return refusal{refusal_code::malformed, "no incarnation of node " + peer.node +
                                                    " is that late, unless its clock is wrong"};
    }
    if (state.incarnation != 0) state.replaced.push_back(state.incarnation);
    if (state.replaced.size() > replaced_max) state.replaced.erase(state.replaced.begin());
    state.incarnation = peer.incarnation;
    state.address = peer.address;
    return std::nullopt;
}

}  // namespace partita::detail
