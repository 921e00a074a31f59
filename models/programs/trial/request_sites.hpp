#pragma once

#include <set>
#include <string>
#include <vector>

#include <partita/schedules/chooser.hpp>
#include <partita/trials/requests.hpp>

namespace partita::detail {

/// For a schedule that names requests: reads the packets of a trial, and asks at each site of a
/// packet also under the labels of its requests.
class request_sites final : public chooser, public observer {
   public:
    /// `listener` may be null. It receives all events.
    request_sites(const application& app, observer* listener)
        : requests_(app), listener_(listener) {}

    event_id record(const trace_event&) override;
    action_id choose(const site&, std::span<const action_id> alternatives) override;

    /// Lets TCP deliver the requests that `omit` has lost so far.
    void end_omissions() { omitted_.clear(); }

    chooser* inner = nullptr;

   private:
    packet_requests requests_;
    observer* listener_;
    site_id packet_site_;              // whose own answers have all been given
    std::vector<std::string> labels_;  // of its requests that are still to be asked, the next last
    std::set<std::string> omitted_;    // labels of messages
};

}  // namespace partita::detail
