#pragma once

#include <span>
#include <vector>

#include "../base/abi.hpp"

namespace partita::guest {

/// The floating-point and vector registers of a thread, in the layout of a real signal frame. They
/// are aligned so that the processor can save them here and load them from here.
class vector_state {
   public:
    vector_state() = default;
    vector_state(const vector_state& other) { assign(other.bytes()); }
    vector_state& operator=(const vector_state& other) {
        if (this != &other) assign(other.bytes());
        return *this;
    }

    void assign(std::span<const char> source) {
        if (source.size() != bytes_.size()) {
            storage_.resize(source.size() + alignment);
            const long start = (as<long>(storage_.data()) + alignment - 1) & -alignment;
            bytes_ = {as<char*>(start), source.size()};
        }
        if (!source.empty()) __builtin_memcpy(bytes_.data(), source.data(), source.size());
    }
    [[nodiscard]] std::span<char> bytes() const { return bytes_; }

    static constexpr long alignment = 64;

   private:
    std::vector<char> storage_;
    std::span<char> bytes_;  // the aligned part of it
};

}  // namespace partita::guest
