#include <partita/trials/one_property.hpp>

#include <utility>
#include <vector>

namespace partita {

std::optional<application> with_one_property(application app, const std::string& name) {
    std::erase_if(app.properties, [&](const property& it) { return it.name != name; });
    for (property& each : app.properties) each.usual = nullptr;
    if (!app.properties.empty()) return app;
    std::optional<property> assertion =
        app.named_property ? app.named_property(name) : std::nullopt;
    if (!assertion) return std::nullopt;
    app.properties.push_back(std::move(*assertion));
    app.selected_assertion = name;
    return app;
}

}  // namespace partita
