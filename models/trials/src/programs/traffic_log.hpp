#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include <partita/runtime/request_reader.hpp>
#include <partita/runtime/trace_event.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/text/digest_table.hpp>

namespace partita::detail {

/// Reads the packets of a trial as they are sent, and keeps the request and the connection of each
/// for a search. It passes all events on.
class traffic_log final : public observer {
   public:
    /// `next` may be null.
    traffic_log(std::unique_ptr<request_reader>, observer* next);

    event_id record(const trace_event&) override;

    /// Zeros unless the node of the site sends or receives a packet that was recorded.
    [[nodiscard]] site_traffic at(const site_parts&) const;
    /// For trial_timeline::request_names. Has only the first 1,024, and cuts long ones.
    [[nodiscard]] const std::map<std::uint32_t, std::string>& request_names() const {
        return names_;
    }

   private:
    std::unique_ptr<request_reader> reader_;
    observer* next_;
    digest_table<site_traffic> packets_;  // by message_site()
    std::map<std::uint32_t, std::string> names_;
};

}  // namespace partita::detail
