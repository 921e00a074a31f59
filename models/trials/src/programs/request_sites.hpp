#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include <partita/schedules/chooser.hpp>
#include <partita/trials/file_patterns.hpp>
#include <partita/trials/requests.hpp>

namespace partita::detail {

/// For a schedule that names requests: reads the packets of a trial, and asks at each site of a
/// packet also under the labels of its requests. Does the same for patterns of files.
class request_sites final : public chooser, public observer {
   public:
    /// `listener` may be null. It receives all events.
    request_sites(const application& app, std::span<const site_label> file_patterns,
                  observer* listener)
        : requests_(app), files_(file_patterns), listener_(listener) {}

    event_id record(const trace_event&) override;
    action_id choose(const site&, std::span<const action_id> alternatives) override;

    /// Lets TCP deliver the requests that `omit` has lost so far.
    void end_omissions() { omitted_.clear(); }

    /// They also count the earlier operations. Requires: no site has been asked.
    void replace_patterns(std::span<const site_label>);

    chooser* inner = nullptr;

   private:
    [[nodiscard]] action_id choose_by_pattern(const site&);

    packet_requests requests_;
    pattern_labels files_;
    std::vector<std::pair<node_id, std::string>> early_operations_;  // before the first site
    observer* listener_;
    site_id file_site_;                // whose patterns have all been answered
    site_id packet_site_;              // whose own answers have all been given
    std::vector<std::string> labels_;  // of its requests that are still to be asked, the next last
    std::set<std::string> omitted_;    // labels of messages
};

}  // namespace partita::detail
