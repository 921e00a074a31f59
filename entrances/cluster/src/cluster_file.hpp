#pragma once

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include <partita/trials/application.hpp>

#include "cluster_layout.hpp"
#include "cluster_lines.hpp"

namespace partita::detail {

/// With `off`, containers keep their addresses, as up to release 0.4.
inline constexpr std::string_view new_addresses_parameter = "new-addresses";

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
    [[nodiscard]] const std::vector<parameter>& parameters() const { return defaults_.parameters; }
    /// See application::varied_values.
    [[nodiscard]] const std::map<std::string, word_list>& varied_values() const {
        return defaults_.varied_values;
    }
    /// The value of the `children:` line.
    [[nodiscard]] const std::string& children() const { return defaults_.children; }
    /// The value of the `recovers:` line.
    [[nodiscard]] const std::string& recovers() const { return defaults_.recovers; }
    /// The value of the `delay-max:` line.
    [[nodiscard]] const std::string& delay_max() const { return defaults_.delay_max; }
    /// The value of the `processors:` line.
    [[nodiscard]] const std::string& processors() const { return defaults_.processors; }
    /// The value of the `date:` line; empty if there is none.
    [[nodiscard]] const std::string& date() const { return defaults_.date; }
    /// The layout with the default values. All layouts have the same hosts and roles.
    [[nodiscard]] const cluster_layout& usual_layout() const { return usual_; }
    /// The layout with these values, or an error if it is invalid or a program is missing. Each
    /// layout is built once, and each program is checked once. Thread-safe.
    [[nodiscard]] const result<cluster_layout>& layout(const settings&) const;
    /// Checks the layout of each varied value, with these values of the other parameters.
    [[nodiscard]] result<void> check_varied_values(const settings&) const;

   private:
    [[nodiscard]] result<cluster_layout> build(const word_list& values) const;
    [[nodiscard]] result<cluster_layout> with_checked_programs(cluster_layout) const;

    std::string path_;  // empty for one program
    std::vector<cluster_line> lines_;
    cluster_defaults defaults_;
    bool is_one_program_ = false;
    cluster_layout usual_;

    mutable std::mutex mutex_;
    mutable std::map<word_list, result<cluster_layout>> layouts_;  // by the values of parameters()
    mutable std::set<std::vector<word_list>> checked_programs_;
};

}  // namespace partita::detail
