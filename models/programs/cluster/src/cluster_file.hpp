#pragma once

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/text/shell_words.hpp>
#include <partita/trials/application.hpp>

#include "cluster_checks.hpp"
#include "line_pattern.hpp"
#include "test_template.hpp"

/// The syntax and meaning of a cluster file; see docs/cluster-files.md.
namespace partita::detail {

inline constexpr std::size_t cluster_hosts_max = 254;

inline constexpr std::string_view usual_recovery_bound = "10m";
/// The bound for a value of the parameter `recovers`. `off` has the usual one.
[[nodiscard]] result<duration> recovery_bound(const std::string& value);

using word_list = std::vector<std::string>;

/// `setup` is the machine that runs the `setup:` lines. `checker` runs the user's own checkers.
/// Neither has a program.
enum class host_role { server, client, final_client, setup, checker };

/// One machine.
struct cluster_host {
    host_role role = host_role::server;
    network_host address;
    partita::program program;
    std::vector<word_list> setup{};   ///< run in order, before the program first starts
    std::vector<word_list> probes{};  ///< all must succeed before the server is ready
    bool is_faulty = false;           ///< a client that is a node like the servers
    std::vector<line_pattern> forbidden_lines{};
    // A machine of several clients, or of a template, runs them as jobs in place of `program`.
    bool is_group = false;
    std::vector<word_list> clients{};
    std::vector<word_list> final_clients{};
    test_template tests{};

    [[nodiscard]] bool has_final_clients() const {
        return role == host_role::final_client || !final_clients.empty() || tests.has_last();
    }
};

/// The system that a cluster file describes, with its parameters filled in.
struct cluster_layout {
    std::vector<cluster_host> hosts;  ///< in the order of their addresses
    std::vector<cluster_check> checks;
    declared_faults faults;
    bool has_setup = false;            ///< the file has a `setup`, `ready` or `template` line
    bool awaits_announcement = false;  ///< `ready: announced`
    bool limits_memory = false;
    std::string search_path;  ///< see program::search_path
    /// Every command and user of the file, with the number of its line.
    std::vector<std::pair<std::size_t, program>> requirements;

    [[nodiscard]] std::vector<node_id> nodes_with(host_role) const;
    [[nodiscard]] std::vector<node_id> final_nodes() const;
    /// The machine of the `template` line, or null.
    [[nodiscard]] const cluster_host* template_host() const;
    /// The servers and the faulty clients.
    [[nodiscard]] std::size_t node_count() const;
};

/// A parsed cluster file. Errors have the form `FILE:LINE: message`.
class cluster_file {
   public:
    /// `reserved` are the names that a `param` line must not declare. Does not check the programs.
    [[nodiscard]] static result<std::shared_ptr<const cluster_file>> parse(
        const application_file&, const std::vector<parameter>& reserved);

    /// As if a file had only a faulty client, whose command is the parameter `command`.
    [[nodiscard]] static std::shared_ptr<const cluster_file> of_one_program();
    [[nodiscard]] bool is_one_program() const { return is_one_program_; }

    /// Those of the `param` lines.
    [[nodiscard]] const std::vector<parameter>& parameters() const { return parameters_; }
    /// The value of the `children:` line.
    [[nodiscard]] const std::string& children() const { return children_; }
    /// The value of the `recovers:` line.
    [[nodiscard]] const std::string& recovers() const { return recovers_; }
    /// The value of the `processors:` line.
    [[nodiscard]] const std::string& processors() const { return processors_; }
    /// The layout with the default values. All layouts have the same hosts and roles.
    [[nodiscard]] const cluster_layout& usual_layout() const { return usual_; }
    /// The layout with these values, or an error if it is invalid or a program is missing. Each
    /// layout is built once, and each program is checked once. Thread-safe.
    [[nodiscard]] const result<cluster_layout>& layout(const settings&) const;

   private:
    [[nodiscard]] result<void> declare(const word_line&, const std::vector<parameter>& reserved);
    [[nodiscard]] result<cluster_layout> build(const word_list& values) const;
    [[nodiscard]] result<cluster_layout> with_checked_programs(cluster_layout) const;
    [[nodiscard]] tl::unexpected<error> error_at(std::size_t line, const error&) const;

    std::string path_;
    std::vector<word_line> lines_;
    std::vector<parameter> parameters_;
    std::vector<std::size_t> parameter_lines_;
    std::string children_ = "on";
    std::string recovers_{usual_recovery_bound};
    std::string processors_ = "auto";
    bool is_one_program_ = false;
    cluster_layout usual_;

    mutable std::mutex mutex_;
    mutable std::map<word_list, result<cluster_layout>> layouts_;  // by the values of parameters_
    mutable std::set<std::vector<word_list>> checked_programs_;
};

}  // namespace partita::detail
