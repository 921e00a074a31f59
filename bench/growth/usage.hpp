#pragma once

#include <sys/resource.h>

#include <ctime>

namespace partita::bench {

/// Returns the processor time of this process. Wall-clock time would depend on other load.
inline double processor_seconds() {
    std::timespec now{};
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) / 1e9;
}

inline double peak_mebibytes() {
    rusage usage{};
    (void)getrusage(RUSAGE_SELF, &usage);
    return static_cast<double>(usage.ru_maxrss) / 1024;
}

}  // namespace partita::bench
