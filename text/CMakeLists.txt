# The lowest layer: text formats that all libraries use, with no domain logic.
partita_add_library(text PUBLIC tl::expected PRIVATE_HEADERS nlohmann_json::nlohmann_json)
