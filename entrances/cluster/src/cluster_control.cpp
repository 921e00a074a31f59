// How the parts of a trial reach the machines of a cluster.

#include "cluster_control.hpp"

#include <partita/runtime/node.hpp>

namespace partita::detail {

bool send_errand(const supervised_resources& resources, node_id receiver,
                 const machine_errand& errand) {
    if (!resources.is_up(receiver) || !resources.errands.contains(receiver)) return false;
    resources.errands.at(receiver)(errand);
    return true;
}

supervised_resources& resources_of(const node& host) {
    if (host.resources() == nullptr) throw bound_reached{"programs run only in the simulator"};
    return static_cast<supervised_resources&>(*host.resources());
}

}  // namespace partita::detail
