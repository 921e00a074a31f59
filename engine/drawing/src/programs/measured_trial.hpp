#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <partita/faults/placement.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/trials/application.hpp>

namespace partita::detail {

struct site_class {
    std::string service;   ///< `db`
    std::string activity;  ///< `sync *.log`
};

/// When and where the programs of one trial were active.
struct measured_trial {
    measured_trial() = default;
    /// Requires: the report has a timeline. `nodes` are those that can fail. The packets of the
    /// faulty clients among them are requests and replies too.
    measured_trial(partita::schedule input, const trial_report&, const std::vector<node_id>& nodes,
                   const std::vector<node_id>& faulty_clients = {}, const name_map& hosts = {});

    partita::schedule schedule;
    std::vector<moment> moments;  ///< by time
    /// By moment::series. Moments of output have no class.
    std::map<std::uint64_t, site_class> classes;
    /// From the first data of a client to its last packet. The whole trial if there is none.
    duration work_begin{0};
    duration work_end{0};
    /// Those of the history, or else the replies to clients.
    std::uint64_t operations = 0;
    bool has_clients = false;
    bool has_datagrams = false;
    /// The time of each deviation's site, or the maximum if it was not met.
    std::vector<duration> deviation_times;
    std::vector<test_mark> tests;  ///< see trial_timeline
};

}  // namespace partita::detail
