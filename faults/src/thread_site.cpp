#include <partita/faults/thread_site.hpp>

#include <partita/runtime/thread_site_port.hpp>

namespace partita {

std::optional<thread_site> thread_site_of(const site_parts& site) {
    constexpr std::string_view return_prefix = "return from ";
    std::string_view name = site.place();
    if (name.starts_with(return_prefix)) name.remove_prefix(return_prefix.size());
    const bool is_request = name.starts_with(loopback_prefix);
    if (is_request) name.remove_prefix(loopback_prefix.size());
    const bool is_name = !name.empty() && (is_request || name.find(' ') == name.npos);
    const bool has_bad_thread = site.relation() == site_relation::in_thread && site.thread() == 0;
    if (!is_name || has_bad_thread || site.ordinal() == 0) return std::nullopt;
    return thread_site{.node = std::string(site.node()),
                       .thread = site.thread(),
                       .place = std::string(site.place()),
                       .ordinal = site.ordinal()};
}

std::optional<thread_site> parse_thread_site(std::string_view label) {
    return thread_site_of(site_label(label).parts());
}

std::string to_text(const thread_site& site) {
    return site.node + (site.thread == 0 ? "" : " thread " + std::to_string(site.thread)) + " at " +
           site.place + " #" + std::to_string(site.ordinal);
}

std::string_view function_of_place(std::string_view place) {
    return place.substr(0, place.rfind("+0x"));
}

}  // namespace partita
