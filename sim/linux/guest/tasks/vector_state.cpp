#include "vector_state.hpp"

#include <signal.h>

#include "../base/user_memory.hpp"

namespace partita::guest {
namespace {

constexpr long vector_alignment = 64;
constexpr std::uint64_t legacy_features = 3;  // x87 and SSE

/// Returns null without xsave.
const _fpx_sw_bytes* layout_of(const char* state) {
    const auto* const layout = as<const _fpx_sw_bytes*>(state + vector_state::layout_offset);
    return layout->magic1 == FP_XSTATE_MAGIC1 ? layout : nullptr;
}

_xsave_hdr& header_of(char* state) { return *as<_xsave_hdr*>(state + vector_state::legacy_bytes); }

}  // namespace

std::uint64_t features_of_frame(const char* state) {
    const _fpx_sw_bytes* const layout = layout_of(state);
    return layout == nullptr ? 0 : layout->xstate_bv;
}

std::span<char> bytes_of_frame(char* state) {
    const _fpx_sw_bytes* const layout = layout_of(state);
    return {state, layout == nullptr ? vector_state::legacy_bytes : layout->extended_size};
}

void vector_state::assign(std::span<const char> source) {
    if (source.size() != bytes_.size()) {
        storage_.resize(source.size() + vector_alignment);
        const long start = (as<long>(storage_.data()) + vector_alignment - 1) & -vector_alignment;
        bytes_ = {as<char*>(start), source.size()};
    }
    if (!source.empty()) __builtin_memcpy(bytes_.data(), source.data(), source.size());
}

std::uint64_t vector_state::features() const { return features_of_frame(bytes_.data()); }

void vector_state::reset_for_handler() {
    constexpr std::uint16_t usual_control_word = 0x37f;
    constexpr std::uint32_t usual_vector_control = 0x1f80;
    auto* const state = as<_libc_fpstate*>(bytes_.data());
    state->cwd = usual_control_word;
    state->swd = state->ftw = 0;
    state->mxcsr = usual_vector_control;
}

long vector_state::read_frame(long address) {
    constexpr std::uint32_t usual_control_mask = 0xffbf;
    char* const state = bytes_.data();
    auto* const legacy = as<_libc_fpstate*>(state);
    const std::uint32_t control_mask = legacy->mxcr_mask;
    long error = copy_from_user(state, address, layout_offset);
    if (error == 0) {
        error = copy_from_user(state + legacy_bytes, address + long{legacy_bytes},
                               bytes_.size() - legacy_bytes);
    }
    legacy->mxcr_mask = control_mask;
    legacy->mxcsr &= control_mask == 0 ? usual_control_mask : control_mask;
    // As on Linux, a handler may change the legacy part without knowing of the header.
    if (features() != 0)
        header_of(state) = {(header_of(state).xstate_bv & features()) | legacy_features, {}, {}};
    return error;
}

}  // namespace partita::guest
