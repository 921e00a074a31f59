#pragma once

#include <cstdint>

namespace partita {

/// What happens to a container from outside; see docs/programs/compose.md.
enum class host_event : std::uint8_t {
    recreation,  ///< the next start of the program is that of a new container
    reboot,      ///< the host is about to lose power
};

/// A machine_port that also derives from this can be a container on a host that it shares.
class container_port {
   public:
    /// Whether it is a service that an engine of containers supervises.
    [[nodiscard]] virtual bool is_on_host() const = 0;
    /// Requires: is_on_host().
    virtual void announce(host_event) = 0;

   protected:
    ~container_port() = default;
};

}  // namespace partita
