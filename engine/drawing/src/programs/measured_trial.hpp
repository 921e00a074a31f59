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
    std::string service;      ///< `db`
    std::string activity;     ///< `sync *.log`
    std::string_view sort{};  ///< see fault_point::sites
    /// A name of the file or the request that means the same in other trials. Empty: the label
    /// does.
    std::string alias{};

    /// The first site with that name at the moment's node. Requires: it has an alias.
    [[nodiscard]] site_label label_like(const moment&) const;
};

/// When and where the programs of one trial were active.
struct measured_trial {
    measured_trial() = default;
    /// Requires: the report has a timeline. `nodes` are those that can fail. The packets of the
    /// faulty clients among them are requests and replies too.
    measured_trial(partita::schedule input, const trial_report&, const std::vector<node_id>& nodes,
                   const std::vector<node_id>& faulty_clients = {}, const name_map& hosts = {});

    /// How long the schedule's waits have lasted by that virtual time.
    [[nodiscard]] duration time_in_schedule(duration) const;

    partita::schedule schedule;
    /// For each step, and for the end of the last: its virtual time, and its time in the schedule.
    std::vector<std::pair<duration, duration>> step_times;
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

class actor_sites;

/// The moments and the deviations of the result have their time in the schedule.
[[nodiscard]] measured_trial measure_trial(const application&, const schedule&, const trial_report&,
                                           const std::vector<node_id>& nodes, actor_sites&);

}  // namespace partita::detail
