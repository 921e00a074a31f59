#include <partita/runtime/channel_options.hpp>

#include <algorithm>

#include <partita/runtime/detail/delivery_stamp.hpp>

namespace partita {

channel_table::channel_table(std::vector<channel_options> channels) {
    for (channel_options& each : channels) {
        std::erase_if(declared_,
                      [&](const channel_options& other) { return other.name == each.name; });
        declared_.push_back(std::move(each));
    }
    std::sort(declared_.begin(), declared_.end(),
              [](const auto& left, const auto& right) { return left.name < right.name; });
    for (const channel_options& each : declared_) {
        hashes_.push_back(channel(each.name).hash);
        const bool plain =
            each.parallelism == 1 && !each.monotonic && !each.reliable && !each.causal;
        plain_ = plain_ && plain;
    }
}

const channel_options& channel_table::find(std::uint64_t hash) const {
    const auto found = std::find(hashes_.begin(), hashes_.end(), hash);
    if (found == hashes_.end()) return defaults_;
    return declared_[static_cast<std::size_t>(found - hashes_.begin())];
}

bool queue_gate::replaces_last(const envelope& message, bool may_replace) {
    const std::uint64_t subject = subject_of(message);
    const std::uint64_t version = message.delivery ? message.delivery->version : 0;
    // A relay can get a message after a newer one that took another route.
    const bool is_newer = subject != 0 && subject == last_subject_ && version >= last_version_;
    last_subject_ = subject;
    last_version_ = version;
    return may_replace && is_newer;
}

std::uint64_t queue_gate::subject_of(const envelope& message) {
    const actor_id target = message.destination;
    const bool is_of_runtime = !target.is_named() && target.ordinal() == 0;
    const bool is_repeated = message.delivery && message.delivery->version == 0;
    if (is_repeated || message.correlation != 0 || is_of_runtime) return 0;
    std::uint64_t digest = message.type->hash;
    for (const std::uint64_t part : {message.source.node.bits(), message.source.local,
                                     target.node.bits(), target.local, message.partition_key})
        digest = mix_bits(digest ^ part);
    return digest | 1;
}

}  // namespace partita
