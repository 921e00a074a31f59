#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <partita/runtime/random_source.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/trials/cluster_offer.hpp>
#include <partita/workloads/call.hpp>
#include <partita/workloads/table.hpp>

/// The steps of a generated workload: calls, and the waits between them.
namespace partita::workloads {

/// What a cluster file lets the steps use.
struct repertoire {
    const workloads::workload* workload = nullptr;
    std::vector<std::string> functions{};  ///< with all that the workload requires
    std::uint32_t clients = 1;
    /// The names for `server=`, the default first. Empty if the choice has no effect.
    std::vector<std::string> servers{};
    std::uint64_t size_max = 0;    ///< 0 if `size=` has no effect
    bool may_add_clients = false;  ///< the file has not set their number
    std::uint32_t processes = 1;   ///< for `process=`; the clients take them in turns
};

/// The steps of the undisturbed schedule. They use each function, client and server.
[[nodiscard]] std::vector<step> usual_steps(const repertoire&);
/// Draws the mix, number, size and timing of the calls, and then the calls. With `growth`, they are
/// about that many times as many as the usual steps have, and may have more clients.
[[nodiscard]] std::vector<step> draw_steps(const repertoire&, random_source&,
                                           std::uint32_t growth = 1);

/// See cluster_offer::draw_calls. Requires: the calls in `earlier` are valid.
[[nodiscard]] std::vector<timed_command> draw_bursts(const repertoire&,
                                                     const std::vector<step>& earlier,
                                                     const std::vector<work_burst>&,
                                                     random_source&);

/// How many clients those calls have.
[[nodiscard]] std::uint32_t clients_of_bursts(const repertoire&);

/// Large updates and deletions on few keys, always the same. No drawn call has their unique values.
[[nodiscard]] std::vector<call> ageing_calls(const repertoire&, std::uint64_t count);

/// Gives each write a key of its own, which later reads and deletions follow. Requires: the calls
/// are valid.
[[nodiscard]] std::vector<step> without_overwrites(const workload&, std::vector<step>);

/// One update for each of these servers, which replaces nothing. None if the workload has no such
/// updates. Requires: the calls in `earlier` are valid.
[[nodiscard]] std::vector<step> draw_lasting_updates(const repertoire&,
                                                     const std::vector<step>& earlier,
                                                     const std::vector<std::string>& servers,
                                                     random_source&);

/// An update that shows whether the store works. Its unique values follow `last_unique`, which it
/// raises. Successive calls differ, because a working store may refuse some.
[[nodiscard]] call draw_probe(const workload&, std::uint64_t& last_unique);
/// The same for any function.
[[nodiscard]] call draw_call(const operation&, std::uint64_t& last_unique);

}  // namespace partita::workloads
