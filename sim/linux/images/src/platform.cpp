#include <partita/images/image.hpp>

#include "../../processor/facts.hpp"

namespace partita::images {

std::string own_platform() { return "linux/" + std::string(processor::image_name); }

bool is_own_platform(std::string_view text) {
    constexpr std::string_view system = "linux/";
    if (!text.starts_with(system)) return false;
    text.remove_prefix(system.size());
    text = text.substr(0, text.find('/'));
    return text == processor::image_name || text == processor::linux_name;
}

}  // namespace partita::images
