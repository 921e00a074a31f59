#pragma once

#include <span>
#include <vector>

#include "../base/abi.hpp"

namespace partita::guest {

/// The floating-point and vector registers of a thread, in the layout of a real signal frame. The
/// processor can save them here and load them from here.
class vector_state {
   public:
    static constexpr std::size_t legacy_bytes = 512;  ///< of fxsave; the header of xsave follows
    /// fxsave leaves the bytes from here on unused, so Linux describes the rest of the frame there.
    static constexpr std::size_t layout_offset = 464;

    vector_state() = default;
    vector_state(const vector_state& other) { assign(other.bytes()); }
    vector_state& operator=(const vector_state& other) {
        if (this != &other) assign(other.bytes());
        return *this;
    }

    void assign(std::span<const char> source);
    [[nodiscard]] std::span<char> bytes() const { return bytes_; }
    /// The parts that xsave must save, or 0 if the processor has only fxsave.
    [[nodiscard]] std::uint64_t features() const;

    /// A handler starts with the usual rounding, masked exceptions and an empty x87 stack.
    void reset_for_handler();
    /// Reads the state from a signal frame of the program, and clears what the processor would
    /// refuse to load.
    long read_frame(long address);

   private:
    std::vector<char> storage_;
    std::span<char> bytes_;  // the aligned part of it
};

/// The same as vector_state::features(), for the state in a real signal frame.
std::uint64_t features_of_frame(const char* state);
/// The state in a real signal frame.
std::span<char> bytes_of_frame(char* state);

}  // namespace partita::guest
