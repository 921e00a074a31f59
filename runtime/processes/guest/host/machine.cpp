#include "machine.hpp"

#include <partita/text/hash.hpp>

#include "../base/heap.hpp"

namespace partita::guest {
namespace {

constinit shared_state<machine_settings> settings_state;
constinit shared_state<std::uint64_t> random_state;

}  // namespace

machine_settings& machine() { return *settings_state; }

std::uint64_t next_random() { return mix_bits(*random_state += golden_step); }

void fill_random(std::span<char> bytes) {
    for (char& byte : bytes) byte = as<char>(next_random());
}

void seed_random(std::uint64_t seed) { *random_state = seed; }

}  // namespace partita::guest
