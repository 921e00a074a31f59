#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include <partita/runtime/context.hpp>
#include <partita/text/hash.hpp>

#include "../../protocol/machine_records.hpp"

namespace partita::detail {

/// What chance decides at the boot of a machine.
struct boot_seeds {
    protocol::set_seed start;  ///< until the guest kernel first needs the simulator
    protocol::set_seed later;
    duration uptime{0};
};

/// `host` is the node's position among the hosts. See program::has_fresh_start.
[[nodiscard]] inline boot_seeds draw_boot_seeds(context& self, std::uint64_t incarnation,
                                                std::ptrdiff_t host, bool has_fresh_start) {
    using namespace std::chrono_literals;
    const std::uint64_t identity = mix_bits(name_hash(self.node().name()) + incarnation);
    // Many runtimes seed their generator early in the start, so each node has several.
    constexpr std::uint64_t starts_per_node = 3;
    const std::uint64_t variant = mix_bits(identity ^ self.random().below(starts_per_node));
    const std::uint64_t random = mix_bits(identity ^ self.random().next());
    boot_seeds seeds{{variant, variant}, {random, self.random().next()}};
    if (has_fresh_start) seeds.start = {mix_bits(~random), seeds.later.listing};
    // Machines have been up for different times when a trial begins, and boot in seconds.
    seeds.uptime =
        incarnation > 1 ? 5s + 1ms * static_cast<int>(random % 5000) : 1000s + 100s * host;
    return seeds;
}

}  // namespace partita::detail
