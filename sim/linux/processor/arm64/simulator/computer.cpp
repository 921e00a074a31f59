#include <sys/auxv.h>

#include <ctime>

#include "../../facts.hpp"
#include "../../simulator.hpp"
#include "machine/cycle_counter.hpp"

namespace partita::detail {

std::vector<std::string> real_features() {
    std::vector<std::string> names;
    for (const auto& [name, bit] : processor::offered_features) {
        if ((getauxval(AT_HWCAP) & static_cast<unsigned long>(bit)) != 0) names.emplace_back(name);
    }
    return names;
}

// A switch between the two settings is cheap here.
forbidden_cycle_counter::forbidden_cycle_counter() = default;
forbidden_cycle_counter::~forbidden_cycle_counter() {
    // There is nothing to restore.
}

std::chrono::nanoseconds real_time() {
    timespec time{};
    clock_gettime(CLOCK_MONOTONIC, &time);
    return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace partita::detail
