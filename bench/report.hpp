#pragma once

#include <benchmark/benchmark.h>

#include <algorithm>
#include <cstdio>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Reporting for all suites: Google Benchmark's console or JSON output. Console output is followed
/// by a table that compares the measurements with their targets.
namespace partita::bench {

/// The values of all repetitions, by benchmark name ("handlers/pairs:64") and counter name
/// ("items_per_second").
class measurements {
   public:
    void add(const std::string& benchmark, const std::string& counter, double value) {
        values_[benchmark][counter].push_back(value);
    }
    [[nodiscard]] std::optional<double> median(
        const std::string& benchmark, const std::string& counter = "items_per_second") const {
        const auto row = values_.find(benchmark);
        if (row == values_.end() || !row->second.contains(counter)) return std::nullopt;
        std::vector<double> sorted = row->second.at(counter);
        std::sort(sorted.begin(), sorted.end());
        return sorted[sorted.size() / 2];
    }
    /// Returns the ratio of two median rates, or nothing if either was not measured.
    [[nodiscard]] std::optional<double> ratio(const std::string& numerator_name,
                                              const std::string& denominator_name) const {
        const auto numerator = median(numerator_name);
        const auto denominator = median(denominator_name);
        if (!numerator || !denominator || *denominator == 0) return std::nullopt;
        return *numerator / *denominator;
    }

   private:
    std::map<std::string, std::map<std::string, std::vector<double>>> values_;
};

/// One row of the table. `measured` is empty if a filter excluded the benchmark.
struct performance_target {
    std::string description;
    std::optional<double> measured;
    double required = 0;
    bool is_upper_bound = false;  ///< `required` is a maximum, not a minimum
    const char* unit = "";
};

inline void print_targets(const std::vector<performance_target>& targets) {
    std::printf("\n%-66s %12s %12s\n", "bar", "measured", "required");
    for (const performance_target& target : targets) {
        if (!target.measured) continue;
        const bool met = target.is_upper_bound ? *target.measured <= target.required
                                               : *target.measured >= target.required;
        std::printf("%-66s %12.2f %s%11.2f %-6s %s\n", target.description.c_str(), *target.measured,
                    target.is_upper_bound ? "<" : ">", target.required, target.unit,
                    met ? "met" : "NOT MET");
    }
}

namespace detail {

class collecting_reporter : public benchmark::ConsoleReporter {
   public:
    explicit collecting_reporter(measurements& results) : results_(results) {}
    void ReportRuns(const std::vector<Run>& runs) override {
        ConsoleReporter::ReportRuns(runs);
        for (const Run& run : runs) {
            if (run.run_type != Run::RT_Iteration || run.error_occurred) continue;
            for (const auto& [name, counter] : run.counters) {
                results_.add(name_of(run), name, counter.value);
            }
        }
    }

   private:
    /// Returns the benchmark name without run settings such as "iterations:1".
    static std::string name_of(const Run& run) {
        return run.run_name.function_name + (run.run_name.args.empty() ? "" : "/") +
               run.run_name.args;
    }
    measurements& results_;
};

inline bool wants_console(int argc, char** argv) {
    return std::none_of(argv, argv + argc, [](std::string_view argument) {
        return argument.starts_with("--benchmark_format=") &&
               argument != "--benchmark_format=console";
    });
}

}  // namespace detail

/// The main function of a suite.
inline int run_suite(
    int argc, char** argv,
    const std::function<std::vector<performance_target>(measurements&)>& make_targets) {
    const bool console = detail::wants_console(argc, argv);
    benchmark::Initialize(&argc, argv);
    if (benchmark::ReportUnrecognizedArguments(argc, argv)) return 2;
    if (!console) {
        benchmark::RunSpecifiedBenchmarks();
        return 0;
    }
    measurements results;
    detail::collecting_reporter reporter(results);
    benchmark::RunSpecifiedBenchmarks(&reporter);
    print_targets(make_targets(results));
    return 0;
}

}  // namespace partita::bench
