#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <engine/replaying/base_build.hpp>
#include <engine/replaying/catalog.hpp>
#include <engine/replaying/subject.hpp>
#include <entrances/suites/lists/listed_test.hpp>
#include <partita/faults/plan.hpp>

namespace partita::engine {

/// How the tests of a suite become subjects, and what their searches share.
struct suite_context {
    const catalog& systems;
    /// The undisturbed trial of a test. `defaults` are assignments to parameters, which those of
    /// the user replace. Throws failure if the test cannot run.
    std::function<subject(const listed_test&, const std::vector<std::string>& defaults)> subject_of;
    std::function<fault_plan(const subject&)> plan_of;
    bool has_named_kinds = false;  ///< the user has chosen the faults
    bool allows_leaks = false;     ///< of goroutines, which then are only an excuse
    std::string corpus_file{};
    bool skips_known = false;          ///< the stored failures are only counted
    const base_build* base = nullptr;  ///< the same for those that it has too
};

/// The runner and the name, if the schedule is that of a test.
[[nodiscard]] std::optional<std::pair<std::string, std::string>> test_of(const schedule&);

}  // namespace partita::engine
