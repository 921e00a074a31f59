#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <cli/searches/extension.hpp>
#include <partita/applications/maelstrom.hpp>

namespace partita::cli {

/// Abandons a search whose failure is due to a default in which Partita differs from Maelstrom.
struct needs_parameter {
    std::string name;
    std::string value;
    std::string note;
    excuse id{};
};

/// Adds the statistics of a load to a search, and keeps the defaults in which Partita differs from
/// Maelstrom from blaming a correct program.
class maelstrom_extension final : public search_extension {
   public:
    struct options {
        bool may_renumber = false;    ///< the user has not listed the nodes by name
        bool counts_nodes = false;    ///< Maelstrom would name the first node n0
        bool assumes_faults = false;  ///< the user has not asked for the faults of the search
        bool resumes = false;         ///< the defaults should be settled before a file records them
        duration load{0};             ///< 0: no statistics
        std::string load_rate;
        std::size_t load_clients = 1;
        std::optional<std::chrono::nanoseconds> time_limit;
        std::vector<std::string> notes;
        std::vector<excuse> excuses{};
        bool may_offset_clocks = false;  ///< the user has not set them
    };
    explicit maelstrom_extension(options config) : options_(std::move(config)) {}

    /// Runs the load. Throws needs_parameter.
    [[nodiscard]] preparation prepare(const subject&, const isolation_options&) override;
    /// Throws needs_parameter.
    void screen(const schedule&) override;
    [[nodiscard]] extension_report conclude(const exploration&) override;

   private:
    /// Runs a trial in a worker. If that dies, the trial is violated; after `bound`, inconclusive.
    [[nodiscard]] maelstrom::observation observe(const schedule&,
                                                 std::chrono::seconds bound = {}) const;
    /// Throws needs_parameter if a default explains the result of the trial.
    void check_defaults(const schedule&, const maelstrom::observation&) const;
    [[nodiscard]] schedule shortest_failing_load(const schedule&) const;
    [[nodiscard]] bool needs_faults(const schedule&, const trial_report&) const;

    options options_;
    const subject* target_ = nullptr;  // set by prepare()
    isolation_options isolation_;
    std::optional<violation> undisturbed_failure_;  // no default explains it
    std::optional<maelstrom::observation> load_;
};

}  // namespace partita::cli
