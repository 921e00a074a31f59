#pragma once

namespace partita::guest {

/// Answers the record `freeze`. If the node can be forked, returns only in its forks.
void become_snapshot();

}  // namespace partita::guest
