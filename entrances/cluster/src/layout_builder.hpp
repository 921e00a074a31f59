#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "cluster_layout.hpp"
#include "cluster_lines.hpp"
#include "containers/container_drafts.hpp"

/// Turns the lines of a cluster file into what they describe. `path` is that of the file, and is
/// empty if there is none. Errors name the line.
namespace partita::detail {

/// Applies only the lines that declare parameters or their defaults.
[[nodiscard]] result<cluster_defaults> build_defaults(const std::vector<cluster_line>&,
                                                      const std::string& path);
/// Applies all other lines, whose parameters are filled in. Does not check the programs.
[[nodiscard]] result<cluster_layout> build_layout(std::vector<cluster_line>,
                                                  const std::string& path);

struct workload_draft;

/// A directory of test commands on one machine.
struct template_draft {
    std::size_t line = 0;
    std::string host;
    std::string directory;
    bool has_made_host = false;
};

/// What the function of a keyword works on. It names and numbers the machines.
class layout_builder {
   public:
    using command_list = std::vector<word_list> cluster_host::*;

    explicit layout_builder(std::string path) : path_(std::move(path)) {}

    cluster_defaults defaults;
    cluster_layout layout;
    std::shared_ptr<workload_draft> workload;  ///< null until a line of a workload needs it
    /// The server that a workload has added because the file has none; otherwise empty.
    std::string unnamed_store;
    container_drafts containers;
    std::vector<template_draft> templates;
    bool has_template_line = false;  ///< otherwise the templates are those of the images
    /// The `after` lines, which need all the settings of the machines that they name.
    std::vector<cluster_line> orders;
    std::map<std::string, cluster_line> node_lines;  ///< by the name of the machine
    std::vector<cluster_line> operation_lines;       ///< see operations/operation_lines.hpp

    [[nodiscard]] const std::string& path() const { return path_; }
    /// The working directory of the programs.
    [[nodiscard]] std::string directory() const;

    /// Without a name, the machine is named by its number. The pointer is valid until the next one
    /// is added.
    [[nodiscard]] result<cluster_host*> add_host(host_role, const std::string& name,
                                                 const word_list& command = {});
    /// Returns the name of the one machine with this role, which the first call adds.
    [[nodiscard]] result<std::string> helper_host(host_role, const std::string& usual_name);
    /// Returns the name, or an empty one if a machine has it.
    [[nodiscard]] std::string unless_taken(const std::string& name);

    /// Returns null if no machine has the name.
    [[nodiscard]] cluster_host* find(const std::string& name);
    /// The machine that the line names, or else all. Requires: a named one exists.
    [[nodiscard]] std::span<cluster_host> hosts_of(const cluster_line&);
    [[nodiscard]] tl::unexpected<error> fail_unknown_host(const std::string& name) const;

    /// Call before the client is added. finish() requires that it has been.
    void mark_faulty(const std::string& name, const cluster_line&);
    [[nodiscard]] bool is_faulty(const std::string& name) const { return faulty_.contains(name); }
    /// The same for a server without faults.
    void mark_spared(const std::string& name, const cluster_line&);
    [[nodiscard]] bool is_made_by_template(const std::string& name) const;
    /// Gives each machine its id. Call after a change of cluster_host::is_node(), and before the
    /// first line that stores an id.
    void number_hosts();

    /// Makes the command a requirement, and appends it to the machine's list, if one is given. That
    /// happens in finish(), when all machines exist and have their settings.
    void add_command(const cluster_line&, const std::string& host, word_list command,
                     command_list = nullptr);

    [[nodiscard]] result<cluster_layout> finish() &&;

   private:
    struct host_command {
        std::size_t line = 0;
        std::string host;
        word_list words;
        command_list list = nullptr;
    };

    /// Adds an idle node if the file has only clients without faults.
    [[nodiscard]] result<void> ensure_node();
    /// Requires of `faulty` and `spare` that they name the right kind of machine.
    [[nodiscard]] result<void> check_marks();
    [[nodiscard]] result<void> add_requirements();

    std::string path_;
    std::map<std::string, std::size_t> faulty_;  // with the lines that name them
    std::map<std::string, std::size_t> spared_;  // the same
    std::vector<host_command> commands_;
};

}  // namespace partita::detail
