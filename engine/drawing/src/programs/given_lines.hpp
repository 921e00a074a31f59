#pragma once

#include <vector>

#include <engine/editing/timed_steps.hpp>
#include <partita/trials/application.hpp>

namespace partita::detail {

/// Whether nothing works unless a search draws commands, because no client is a program.
[[nodiscard]] bool needs_commands(const application&);

/// The steps and deviations that the user has given to a search of programs, with `--with` or
/// `--schedule`. The generators know only schedules without them. This class adds them to what is
/// drawn, each step at its own time.
///
///     given   fault kill db, wait 2s, fault restart db
///     drawn   wait 1s, fault clock web +5s, wait 3s
///     trial   fault kill db, wait 1s, fault clock web +5s, wait 1s, fault restart db, wait 2s
class given_lines {
   public:
    /// `base` is valid for the application, which must outlive this. For `has_usual_workload`, see
    /// explore_options.
    given_lines(const application&, const schedule& base, bool has_usual_workload);

    /// The base without the given lines.
    [[nodiscard]] const schedule& background() const { return background_; }
    /// Whether the given steps are the whole workload, so that no other may be drawn.
    [[nodiscard]] bool has_workload() const { return has_workload_; }
    /// The time from the first given step to the last.
    [[nodiscard]] duration length() const { return fixed_steps_.length; }

    /// A drawn deviation gives way to a given one at the same site.
    /// `pace` passes before each operation of a client, so that drawn steps can come between them.
    void add_to(timed_steps&, std::vector<deviation>&, duration pace) const;

   private:
    [[nodiscard]] bool has_given_site(const deviation&) const;

    const application& application_;
    schedule background_;
    bool has_workload_ = true;
    timed_steps fixed_steps_;
    std::vector<deviation> deviations_;
};

}  // namespace partita::detail
