#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include <partita/applications/planted_bug.hpp>
#include <partita/faults/plan.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/trials/application.hpp>

namespace partita {

/// The bugs of one application. They share one search, so that it is not tailored to any bug.
struct bug_family {
    partita::application application;
    fault_plan plan;
    /// Bug-free configurations, such as `raft nodes=3`, in which the search must find nothing.
    std::vector<std::string> correct;
    std::span<const planted_bug> bugs;
};

/// Returns the family's fault plan for these parameters. On `client-server` it excludes n1, the
/// only server, without which no nodes can communicate.
[[nodiscard]] fault_plan plan_of(const bug_family&, const application_reference&);

/// Parses the bug's schedule. Throws std::invalid_argument if it is malformed.
[[nodiscard]] schedule least_schedule(const planted_bug&);

/// Returns the number of steps and deviations.
[[nodiscard]] std::size_t size_of(const schedule&);

/// All families.
[[nodiscard]] const std::vector<bug_family>& zoo();

}  // namespace partita
