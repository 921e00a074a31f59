#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/schedule.hpp>
#include <partita/sim/trace.hpp>

/// In the label of a program's disk operation, `%*` stands for any part of a file's name. Such a
/// label is another name for a site, and counts the operations of all matching files. See
/// docs/programs/disks.md.
namespace partita::detail {

[[nodiscard]] bool has_file_pattern(const site_label&);

/// The labels that some patterns give to the disk operations of one trial.
class pattern_labels {
   public:
    /// Ignores the ordinals.
    explicit pattern_labels(std::span<const site_label> patterns);

    /// Call for each event of a disk, in order. `operation` is `write log #3`.
    void add(node_id, std::string_view operation);
    /// The other names of an operation's label.
    [[nodiscard]] std::vector<std::string> of(const std::string& label) const;

   private:
    std::map<std::string, std::uint64_t> counts_;             // by the stem of a pattern
    std::map<std::string, std::vector<std::string>> labels_;  // by the operation's own
};

/// Replaces the process numbers and random words in the files of deviations. Takes the full trace
/// of the schedule. A word is random if the trace with another world seed has another in its place.
[[nodiscard]] schedule with_file_patterns(schedule, const trace&,
                                          const std::function<trace()>& in_other_world);
/// The inverse. Leaves the sites that the trial has not met.
[[nodiscard]] schedule with_file_names(schedule, const trace&);

}  // namespace partita::detail
