#include "conversation.hpp"

#include <partita/runtime/node.hpp>
#include <partita/runtime/progress.hpp>

#include "../../protocol/machine_records.hpp"

namespace partita::detail {
namespace {

constexpr std::size_t buffered_bytes_max = 256 << 10;
/// A conversation is recorded up to its first exchange that is larger.
constexpr std::size_t exchange_bytes_max = 16 << 20;

}  // namespace

conversation::conversation(trial_cache* cache) : cache_(cache) {
    if (cache == nullptr) return;
    if (!cache->content) cache->content = std::make_shared<conversation_tree>();
    tree_ = std::static_pointer_cast<conversation_tree>(cache->content);
    position_ = tree_->open();
}

conversation::~conversation() {
    // Otherwise the trial has ended in the middle of the answers.
    if (details_.can_freeze) end_exchange();
    process_.reset();
    if (tree_) tree_->close();
}

void conversation::send_encoded(std::string_view records) {
    if (records.empty()) return;
    end_exchange();
    input_ += records;
    if (input_.size() <= (position_.place != nullptr ? exchange_bytes_max : buffered_bytes_max))
        return;
    need_process();
    stop_recording();
    process_->write(input_);
    input_.clear();
}

protocol::record conversation::receive() {
    if (!std::exchange(has_begun_, true)) begin_exchange();
    if (!process_) {
        count_progress();
        const std::string_view rest =
            position_.place->output(position_.length - 1).substr(cached_offset_);
        if (rest.empty()) cannot_simulate("defect of Partita: an answer is missing in the cache");
        cached_offset_ += protocol::record_bytes(rest);
        return protocol::record_in(rest.substr(0, protocol::record_bytes(rest)));
    }
    const std::string_view bytes = process_->receive();
    const protocol::record next = protocol::record_in(bytes);
    if (position_.place == nullptr) return next;
    output_ += bytes;
    details_.can_freeze = next.is<protocol::idle>() || next.is<protocol::start_ended>();
    if (details_.can_freeze) details_.cost = real_time() - start_;
    if (output_.size() > exchange_bytes_max) stop_recording();
    return next;
}

void conversation::begin_exchange() {
    cached_offset_ = 0;
    if (!process_ && position_.place != nullptr && tree_->follow(position_, input_)) return;
    need_process();
    if (position_.place != nullptr) start_ = real_time();
    process_->write(input_);
}

void conversation::end_exchange() {
    if (!std::exchange(has_begun_, false)) return;
    if (process_ && position_.place != nullptr) {
        if (!details_.can_freeze) details_.cost = real_time() - start_;
        if (!tree_->extend(position_, input_, output_, details_)) stop_recording();
    }
    input_.clear();
    output_.clear();
    details_ = {};
}

void conversation::need_process() {
    if (process_) return;
    if (position_.length == 0) {
        process_ = guest_process::start();
        return;
    }
    try {
        process_ = tree_->revive(position_);
    } catch (const bound_reached&) {
        // The system has ended a snapshot, or refuses another process.
    }
    if (process_) return;
    cache_->has_failed = true;
    stop_recording();
    cannot_simulate("process lost: the node's earlier run could not be repeated");
}

void conversation::stop_recording() {
    position_ = {};
    output_ = {};
}

}  // namespace partita::detail
