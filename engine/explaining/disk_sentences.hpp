#pragma once

#include <engine/explaining/disks/disk_story.hpp>
#include <engine/explaining/timeline.hpp>

namespace partita::engine {

/// Adds their bytes and callers to the disk events, and says what each disk fault has done.
void describe_disk_events(timeline&, const trace&, const disk_story&);

}  // namespace partita::engine
