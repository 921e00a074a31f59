#pragma once

#include <partita/runtime/overlay.hpp>
#include <partita/trials/application.hpp>

namespace partita {

/// Returns the factory for the parameter `overlay`; empty for `none`. All nodes are contacts, so
/// joining does not depend on any single node. With a server only n1 is a contact, and with a
/// partial view a few nodes are. Requires: settings_of has validated the settings.
[[nodiscard]] overlay_factory overlay_of(const application&, const settings&);

}  // namespace partita
