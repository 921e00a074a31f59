#include "request_sites.hpp"

#include <algorithm>
#include <utility>

namespace partita::detail {
namespace {

class request_site final : public site {
   public:
    explicit request_site(const std::string& label, bool is_unsynced = false)
        : site(is_unsynced ? unsynced_of(site_id_of(label)) : site_id_of(label),
               site_parts(label).ordinal()),
          label_(label) {}
    void spell(std::string& out) const override { out += label_; }

   private:
    const std::string& label_;
};

}  // namespace

event_id request_sites::record(const trace_event& event) {
    if (event.kind == event_kind::send) requests_.add(*event.message);
    if (event.kind == event_kind::disk) {
        files_.add(event.node, event.text);
        if (file_site_ == site_id{}) early_operations_.emplace_back(event.node, event.text);
    }
    return listener_ == nullptr ? event_id{} : listener_->record(event);
}

void request_sites::replace_patterns(std::span<const site_label> patterns) {
    files_ = pattern_labels(patterns);
    for (const auto& [node, operation] : early_operations_) files_.add(node, operation);
}

action_id request_sites::choose_by_pattern(const site& point) {
    if (point.id == file_site_) return {};
    const std::string label = point.label();
    for (const std::string& each : files_.of(label)) {
        const request_site alias(each, point.id != site_id_of(label));
        if (const action_id answer = inner->choose(alias, {})) return answer;
    }
    file_site_ = point.id;
    return {};
}

action_id request_sites::choose(const site& point, std::span<const action_id> alternatives) {
    static const action_id omit = action_id_of("omit", {});
    // First, so that in a list of sites a pattern follows the previous event, not its own.
    if (const action_id answer = choose_by_pattern(point)) return answer;
    if (point.id != packet_site_) {
        if (const action_id answer = inner->choose(point, alternatives)) return answer;
        const std::string label = point.label();
        packet_site_ = point.id;
        labels_ = requests_.request_labels(label);
        std::ranges::reverse(labels_);
        // The later packets of a lost request are lost too, and so are their repetitions.
        const auto packet = omitted_.empty() ? std::nullopt : message_in_label(label);
        const auto is_omitted = [&](const request_part& it) {
            return omitted_.contains(with_message(*packet, it.name, it.ordinal));
        };
        if (packet && std::ranges::any_of(requests_.in(*packet), is_omitted)) return omit;
    }
    for (; !labels_.empty(); labels_.pop_back()) {
        const action_id answer = inner->choose(request_site(labels_.back()), {});
        if (answer == omit) omitted_.insert(labels_.back());
        if (answer) return answer;
    }
    return {};
}

}  // namespace partita::detail
