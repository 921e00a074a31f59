#pragma once

#include <cstdint>
#include <string>

namespace partita {

/// One process of a program other than its first.
struct child_choice {
    std::uint32_t rank = 0;  ///< from 1 for the oldest; it wraps around. 0: the one that ran last
    std::string name{};      ///< if not empty, only processes with this name count
};

/// A machine_port that also derives from this lets a fault affect a single process.
class child_port {
   public:
    /// Whether a choice without a name would find one.
    [[nodiscard]] virtual bool has_children() const = 0;
    virtual void kill_child(const child_choice&) = 0;
    virtual void freeze_child(const child_choice&) = 0;
    /// Lets all continue that freeze_child() has stopped.
    virtual void thaw_children() = 0;

   protected:
    ~child_port() = default;
};

}  // namespace partita
