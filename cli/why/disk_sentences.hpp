#pragma once

#include <cli/disks/disk_story.hpp>
#include <cli/why/timeline.hpp>

namespace partita::cli {

/// Adds their bytes and callers to the disk events, and says what each disk fault has done.
void describe_disk_events(timeline&, const trace&, const disk_story&);

}  // namespace partita::cli
