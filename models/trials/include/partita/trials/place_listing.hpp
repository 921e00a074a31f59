#pragma once

namespace partita {

/// With this value of application::detail_parameter, the sites of a trial include the first visits
/// of every place, in their order.
inline constexpr const char* all_places_value = "places";

}  // namespace partita
