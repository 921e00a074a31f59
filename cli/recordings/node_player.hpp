#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cli/recordings/recording.hpp>
#include <cli/recordings/taped_ports.hpp>
#include <partita/sim/trace.hpp>

namespace partita::cli {

/// How the tape of an incarnation ends.
enum class tape_end : std::uint8_t {
    stopped,
    killed,           ///< between two inputs, or the node is still running
    killed_in_input,  ///< the replay of that input is not compared with anything
    cut,
};

/// The replay of one incarnation of a node.
struct played_node {
    node_id id;
    time_point start{};  ///< on the node's clock, as all times here
    time_point last{};
    partita::trace trace{};
    std::vector<std::shared_ptr<const served_command>> commands{};  ///< with ids of `trace`
    tape_end end = tape_end::killed;
    std::optional<recording_difference> difference{};  ///< the replay has stopped there
};

/// The input at which an earlier replay of a tape has ended its process.
struct fatal_input {
    std::uint64_t number = 0;  ///< from 1, which is the start of the node; 0: none
    std::string kind{};        ///< see worker_end::kind
};

/// Throws failure.
[[nodiscard]] recorded_setup setup_in(std::string_view tape);

/// Runs the node's code on the recorded inputs, in this process and without sockets, files or real
/// time. Compares each event with the recorded one. Counts in `input` the inputs that it begins,
/// and records a failure in place of the fatal one. Throws failure.
[[nodiscard]] played_node play(const application&, std::string_view tape, const fatal_input&,
                               std::atomic<std::uint64_t>& input);

}  // namespace partita::cli
