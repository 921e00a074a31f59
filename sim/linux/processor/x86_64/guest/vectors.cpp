#include "vectors.hpp"

#include <signal.h>

#include <guest/base/user_memory.hpp>
#include <processor/guest.hpp>

namespace partita::guest {
namespace {

constexpr std::size_t legacy_bytes = 512;  // of fxsave; the header of xsave follows
/// fxsave leaves the bytes from here on unused, so Linux describes the rest of the frame there.
constexpr std::size_t layout_offset = 464;
constexpr std::uint64_t legacy_features = 3;  // x87 and SSE

/// Returns null without xsave.
const _fpx_sw_bytes* layout_of(const char* state) {
    const auto* const layout = as<const _fpx_sw_bytes*>(state + layout_offset);
    return layout->magic1 == FP_XSTATE_MAGIC1 ? layout : nullptr;
}

_xsave_hdr& header_of(char* state) { return *as<_xsave_hdr*>(state + legacy_bytes); }

}  // namespace

std::uint64_t vector_features(const char* state) {
    const _fpx_sw_bytes* const layout = layout_of(state);
    return layout == nullptr ? 0 : layout->xstate_bv;
}

std::span<char> vectors_in(const ucontext_t& context) {
    char* const state = as<char*>(context.uc_mcontext.fpregs);
    const _fpx_sw_bytes* const layout = layout_of(state);
    return {state, layout == nullptr ? legacy_bytes : layout->extended_size};
}

void reset_vectors_for_handler(std::span<char> bytes) {
    constexpr std::uint16_t usual_control_word = 0x37f;
    constexpr std::uint32_t usual_vector_control = 0x1f80;
    auto* const state = as<_libc_fpstate*>(bytes.data());
    state->cwd = usual_control_word;
    state->swd = state->ftw = 0;
    state->mxcsr = usual_vector_control;
}

long read_vectors_of_frame(std::span<char> bytes, long address) {
    constexpr std::uint32_t usual_control_mask = 0xffbf;
    char* const state = bytes.data();
    auto* const legacy = as<_libc_fpstate*>(state);
    const std::uint32_t control_mask = legacy->mxcr_mask;
    long error = copy_from_user(state, address, layout_offset);
    if (error == 0) {
        error = copy_from_user(state + legacy_bytes, address + long{legacy_bytes},
                               bytes.size() - legacy_bytes);
    }
    legacy->mxcr_mask = control_mask;
    legacy->mxcsr &= control_mask == 0 ? usual_control_mask : control_mask;
    // As on Linux, a handler may change the legacy part without knowing of the header.
    if (vector_features(state) != 0)
        header_of(state) = {
            (header_of(state).xstate_bv & vector_features(state)) | legacy_features, {}, {}};
    return error;
}

}  // namespace partita::guest
