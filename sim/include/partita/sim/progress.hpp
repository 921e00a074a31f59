#pragma once

// Another name of this header.
#include <partita/runtime/progress.hpp>
