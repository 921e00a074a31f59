#include <partita/runtime/envelope.hpp>

#include <algorithm>

namespace partita {

std::string envelope::text() const {
    return type == nullptr ? "wake" : print_payload(*type, payload.bytes());
}

void envelope_pool::grow() {
    const std::size_t count = blocks_.empty() ? 64 : std::min<std::size_t>(total_, 16'384);
    blocks_.push_back(std::make_unique<envelope[]>(count));
    // Reserve space for all envelopes: releasing one is noexcept and must not allocate.
    total_ += count;
    free_.reserve(total_);
    for (std::size_t index = count; index-- > 0;) {
        blocks_.back()[index].home_ = this;
        free_.push_back(&blocks_.back()[index]);
    }
}

// Not inline: most pointers are null when they are destroyed, and that test alone is inlined.
void envelope_release::operator()(envelope* message) const noexcept {
    if (message->home_ == nullptr) {
        delete message;
        return;
    }
    message->payload.clear();
    message->home_->free_.push_back(message);
}

envelope_ptr detached(envelope_ptr pooled) {
    if (pooled->home_ == nullptr) return pooled;
    auto result = std::make_unique<envelope>(std::move(*pooled));
    result->home_ = nullptr;
    return envelope_ptr(result.release());
}

envelope_ptr envelope_pool::copy(const envelope& original) {
    envelope_ptr result = make();
    envelope_pool* home = result->home_;
    *result = original;
    result->home_ = home;
    result->is_copy = true;
    return result;
}

}  // namespace partita
