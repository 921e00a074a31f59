#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include "call_review.hpp"

namespace partita::detail {

/// Compares the calls of each request with those of the same request in a run without faults. That
/// tells a retry from the next item of a list, regardless of their bodies.
class usual_calls {
   public:
    /// The run without faults begins at that position. The log must outlive this.
    usual_calls(const call_log& log, std::optional<std::uint64_t> calm_position)
        : log_(log), calm_position_(calm_position) {}

    /// In the order of the log. `has_rivals`: another request was open, and may have made the call.
    void add(std::size_t call, std::size_t request, bool has_rivals);

    /// The most calls of that name which such a request makes without faults; 0: not known.
    [[nodiscard]] std::size_t count_for(std::size_t call, std::size_t request) const {
        return counts_for(call, request).all;
    }
    /// The same for calls that also have one body.
    [[nodiscard]] std::size_t copies_for(std::size_t call, std::size_t request) const {
        return counts_for(call, request).copies;
    }
    /// The fewest files that such a call then syncs, if it syncs any; 0: not known.
    [[nodiscard]] std::size_t files_for(std::size_t call) const;
    /// The requests that have called or stored far more.
    [[nodiscard]] std::vector<call_finding> findings() const;

   private:
    using call_list = std::vector<std::size_t>;
    struct call_counts {
        std::size_t all = 0;
        std::size_t copies = 0;
    };

    [[nodiscard]] call_counts counts_for(std::size_t call, std::size_t request) const;
    [[nodiscard]] bool is_calm(std::size_t call) const;
    [[nodiscard]] std::optional<call_finding> surplus_attempts(std::size_t request,
                                                               const call_list&) const;
    [[nodiscard]] std::optional<call_finding> surplus_effect(std::size_t request,
                                                             const call_list&) const;

    const call_log& log_;
    std::optional<std::uint64_t> calm_position_;
    /// By request, callee and name.
    std::map<std::tuple<std::size_t, node_id, std::string_view>, call_list> groups_;
    /// By the name of the request, callee and name.
    std::map<std::tuple<std::string_view, node_id, std::string_view>, call_counts> counts_;
    std::map<std::pair<std::size_t, std::uint64_t>, std::size_t> copies_;  // by request and content
};

}  // namespace partita::detail
