#include <models/suites/suite_run.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>

#include <models/replaying/counterexamples.hpp>
#include <models/searching/acting_faults.hpp>
#include <models/suites/budget_shares.hpp>
#include <models/suites/failure_keeper.hpp>
#include <models/wording/failure.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/shell_words.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/own_program.hpp>
#include <partita/workers/task_pool.hpp>

namespace partita::engine {
namespace {

using namespace std::chrono_literals;

using suite_clock = task_pool::clock;

/// A finding is still measured and shrunk when its time is over.
constexpr duration overtime_min = 30s;

/// What a task returns.
struct task_result {
    test_findings findings{};  ///< without its failures
    std::vector<kept_failure> failures{};
    input_files stamps{};
    duration first_time{0};
};
PARTITA_MESSAGE(task_result, findings, failures, stamps, first_time)

/// The budget and the number of jobs may differ when a command continues.
std::string identity_of(const suite_limits& limits, const test_suite& suite) {
    std::string text = stamp_of(find_own_program().file) + limits.identity;
    for (const listed_test& each : suite.tests)
        text += each.name + '\0' + one_line_of(each.command);
    return text;
}

class suite_run {
   public:
    suite_run(const suite_context& context, test_suite suite, const suite_limits& limits,
              const suite_listener& listener)
        : context_(context),
          limits_(limits),
          listener_(listener),
          results_{.suite = std::move(suite), .progress = {}},
          file_(identity_of(limits, results_.suite)) {
        isolation_.jobs = 1;
        progress_.seed = limits.seed;
        records_.resize(tests_.size());
        results_.has_resumed = file_.load(progress_);
        start_ -= progress_.time;
        listener_.on_start(results_);
    }

    suite_results run() {
        if (limits_.runs_once) run_groups();
        run_each_once();
        if (limits_.runs_once) {
            add_failed_groups();
        } else {
            search();
        }
        results_.is_interrupted = interruptions::came() != 0;
        if (!results_.is_interrupted) file_.remove();
        return std::move(results_);
    }

   private:
    // ---- tasks ----

    [[nodiscard]] duration time_left() const {
        return limits_.budget ? *limits_.budget - (suite_clock::now() - start_)
                              : duration(24h * 365);
    }

    [[nodiscard]] bool may_start() const {
        return interruptions::came() == 0 && time_left() > duration{0};
    }

    void wait() {
        pool_.wait();
        listener_.on_wait(results_, suite_clock::now() - start_);
    }

    void wait_until_at_most(std::size_t running) {
        while (pool_.size() > running) wait();
    }

    void wait_for_free_job() {
        while (pool_.size() >= limits_.isolation.jobs || !pool_.has_room()) wait();
    }

    /// How a task has ended, with its result unless it was stopped first or has died.
    struct ended_task : task_end {
        std::optional<task_result> result{};
    };

    void start(const std::function<task_result()>& body, suite_clock::time_point deadline,
               std::function<void(const ended_task&)> done) {
        const auto result = std::make_shared<std::optional<task_result>>();
        pool_.start({.body = [&](const task_output& output) { output.send(body()); },
                     .on_values = [result](frame_reader it) { *result = it.take<task_result>(); },
                     .on_end =
                         [result, done = std::move(done)](const task_end& it) {
                             done({it, std::move(*result)});
                         },
                     .deadline = deadline});
    }

    [[nodiscard]] test_search search_of(const listed_test& test,
                                        const isolation_options& isolation) const {
        return {context_, test, isolation, keeper_.stored_for(test)};
    }

    /// In a task.
    [[nodiscard]] task_result keep(test_findings findings, const test_search& search,
                                   test_record record) const {
        task_result result;
        keeper_.update_statuses(findings);
        for (test_failure& each : std::exchange(findings.failures, {})) {
            if (!record.is_news(each)) continue;
            record.add(result.failures.emplace_back(
                keeper_.keep(std::move(each), search, progress_.seed)));
        }
        result.findings = std::move(findings);
        return result;
    }

    /// Returns nothing if the task has no result.
    std::optional<task_result> take(const ended_task& end, const listed_test& test,
                                    test_record& record) {
        if (!end.result) {
            if (!end.error.empty()) give_up(test, record, end.error);
            return std::nullopt;
        }
        record.count(end.result->findings);
        for (const kept_failure& each : end.result->failures) record.add(each);
        return end.result;
    }

    void give_up(const listed_test& test, test_record& record, const std::string& reason) {
        test_failure gap{.status = test_status::unsupported};
        gap.report.violation = violation{"bounds", "not supported", reason};
        try {
            gap.schedule = context_.subject_of(test, {}).base;
        } catch (const failure&) {
            // It has no replay.
        }
        record.has_run = true;
        record.add(keeper_.keep(std::move(gap), search_of(test, isolation_), 0));
    }

    void save(std::size_t index) {
        progress_.time = suite_clock::now() - start_;
        file_.save(progress_, index);
        listener_.on_record(tests_[index], records_[index]);
    }

    // ---- the first runs ----

    /// One test must not take the whole budget.
    [[nodiscard]] duration first_time_max() const {
        constexpr int parts = 20;
        return std::max<duration>(limits_.runs_once ? 10min : 1min,
                                  limits_.budget.value_or(0s) / parts);
    }

    [[nodiscard]] task_result first_run(const listed_test& test) const {
        const test_search search = search_of(test, isolation_);
        input_recorder inputs(".");
        const suite_clock::time_point begin = suite_clock::now();
        test_findings findings = search.run_once(!limits_.runs_once);
        const duration time = suite_clock::now() - begin;
        input_files stamps = inputs.take_new_stamps();
        std::erase_if(stamps, [](const auto& it) { return it.first.starts_with('/'); });
        findings.reported.clear();
        if (findings.failures.empty() && !findings.is_skipped && !limits_.runs_once)
            search.replay(findings);
        task_result result = keep(std::move(findings), search, {});
        result.stamps = std::move(stamps);
        result.first_time = time;
        return result;
    }

    void take_first_run(std::size_t index, const ended_task& end, duration time_max) {
        test_record& record = records_[index];
        if (auto result = take(end, tests_[index], record)) {
            record.has_run = true;
            record.is_skipped = result->findings.is_skipped;
            record.needs_search = !limits_.runs_once;
            record.wakeups = result->findings.wakeups;
            record.virtual_time = result->findings.virtual_time;
            record.first_time = result->first_time;
            record.stamps = std::move(result->stamps);
        } else if (end.is_late && time_left() > duration{0}) {
            give_up(tests_[index], record,
                    "it did not end within " + to_text(time_max) + " of real time");
        }
        if (record.has_run) save(index);
    }

    /// The tests with stored failures come first.
    void run_each_once() {
        constexpr int replays_per_run = 5;
        for (const bool has_stored : {true, false}) {
            for (std::size_t index = 0; index < tests_.size(); ++index) {
                if (records_[index].has_run ||
                    keeper_.stored_for(tests_[index]).empty() == has_stored)
                    continue;
                wait_for_free_job();
                if (!may_start()) break;
                const duration time_max = first_time_max() * (has_stored ? replays_per_run : 1);
                const duration left = time_left() + (has_stored ? overtime_min : 0s);
                start([&] { return first_run(tests_[index]); },
                      suite_clock::now() + std::min(time_max, left),
                      [this, index, time_max](const ended_task& it) {
                          take_first_run(index, it, time_max);
                      });
            }
        }
        wait_until_at_most(0);
    }

    // ---- groups, which only --once runs ----

    [[nodiscard]] task_result group_run(const listed_test& group) const {
        input_recorder inputs(".");
        task_result result{.findings =
                               search_of(group, isolation_).run_once(false, {"recovers=24h"})};
        result.stamps = inputs.take_new_stamps();
        std::erase_if(result.stamps, [](const auto& it) { return it.first.starts_with('/'); });
        return result;
    }

    /// The tests that it has not reported then run alone.
    void take_group_run(std::size_t group, const std::vector<std::size_t>& members,
                        const ended_task& end) {
        if (!end.result) return;
        task_result result = *end.result;
        const std::vector<test_failure>& failures = result.findings.failures;
        if (!failures.empty() && failures.front().status == test_status::failing)
            failed_groups_.emplace(group, failures.front());
        for (const std::size_t index : members) {
            const auto report = result.findings.reported.find(tests_[index].reported_name);
            if (report == result.findings.reported.end()) continue;
            records_[index].has_run = true;
            records_[index].is_skipped = report->second;
            records_[index].trials = 1;
            records_[index].first_time = end.time / std::ssize(members);
            records_[index].stamps = std::exchange(result.stamps, {});
            records_[index].excuses = std::exchange(result.findings.excuses, {});
            // The failure of the group is not saved, so it must run again.
            if (!failed_groups_.contains(group)) save(index);
        }
    }

    /// One trial for many tests saves their starts.
    void run_groups() {
        std::map<std::size_t, std::vector<std::size_t>> members;
        for (std::size_t index = 0; index < tests_.size(); ++index) {
            if (tests_[index].group && !records_[index].has_run)
                members[*tests_[index].group].push_back(index);
        }
        for (const auto& each : members) {
            wait_for_free_job();
            if (!may_start() || each.second.size() == 1) continue;
            const duration time_max = first_time_max() + std::ssize(each.second) * 1s;
            start([&] { return group_run(results_.suite.groups[each.first]); },
                  suite_clock::now() + std::min(time_max, time_left()),
                  [this, &each](const ended_task& it) {
                      take_group_run(each.first, each.second, it);
                  });
        }
        wait_until_at_most(0);
    }

    /// A test may fail only after the others, or a program after its last test.
    void add_failed_groups() {
        for (std::size_t index = 0; index < tests_.size(); ++index) {
            if (tests_[index].group && records_[index].status() == test_status::failing)
                failed_groups_.erase(*tests_[index].group);
        }
        for (auto& [group, found] : failed_groups_) {
            const listed_test& whole = tests_.emplace_back(results_.suite.groups[group]);
            test_record& record = records_.emplace_back(test_record{.has_run = true, .trials = 1});
            const test_search search = search_of(whole, isolation_);
            record.add(keeper_.keep(std::move(found), search, progress_.seed));
        }
    }

    // ---- searches ----

    [[nodiscard]] task_result search_turn(const test_turn& turn) const {
        const listed_test& test = tests_[turn.test];
        const test_record& record = records_[turn.test];
        isolation_options isolation = isolation_;
        isolation.jobs = turn.jobs;
        const test_search search = search_of(test, isolation);
        const std::uint64_t earlier = record.efforts.at(turn.ignores_body ? 1 : 0).searches;
        return keep(
            search.search({.seed = mix_bits(progress_.seed ^ name_hash(test.name)) + earlier,
                           .trials_max = turn.trials_max,
                           .budget = turn.time,
                           .keeps_going = limits_.keeps_going,
                           .virtual_time = record.virtual_time,
                           .ignores_body = turn.ignores_body,
                           .is_first = earlier == 0 && !turn.ignores_body}),
            search, record);
    }

    void take_turn(const test_turn& turn, const ended_task& end) {
        test_record& record = records_[turn.test];
        const std::optional<task_result> result = take(end, tests_[turn.test], record);
        search_effort& effort = record.efforts.at(turn.ignores_body ? 1 : 0);
        ++effort.searches;
        effort.time += end.time;
        effort.is_exhausted = result && result->findings.is_exhausted;
        save(turn.test);
    }

    /// Each search would otherwise read and decode the same executable.
    void prepare_executable(const listed_test& test) {
        constexpr std::size_t executables_max = 32;
        const auto is_program = [](const std::string& it) { return it.find('=') == it.npos; };
        const auto program = std::ranges::find_if(test.command, is_program);
        if (program != test.command.end() && prepared_.size() < executables_max &&
            prepared_.insert(*program).second)
            listener_.prepare_executable(*program);
    }

    [[nodiscard]] subject example_subject() const {
        return context_.subject_of({.runner = "", .name = "", .command = {"true"}}, {});
    }

    [[nodiscard]] bool needs_threads() const {
        const fault_plan plan = context_.plan_of(example_subject());
        return std::ranges::all_of(kinds_of(plan), [](fault_kind it) {
            return it == fault_kind::stall || row_of(it).in_programs.within_machine;
        });
    }

    void search() {
        constexpr duration turn_min = 100ms;
        if (!may_start()) return;
        // The turns of a test share its start, and all tests share one budget of memory.
        const auto machines = warm_scope::include(example_subject().app, limits_.isolation.jobs);
        duration searched{0};
        for (const test_record& each : records_) searched += each.time() - each.first_time;
        const suite_clock::time_point end =
            suite_clock::now() +
            (limits_.budget ? time_left()
                            : suite_search_time_usual -
                                  searched / static_cast<std::int64_t>(limits_.isolation.jobs));
        budget_shares shares(tests_, records_,
                             {limits_.isolation.jobs, limits_.keeps_going, needs_threads()});
        std::size_t jobs = 0;
        while (interruptions::came() == 0 && end - suite_clock::now() > turn_min) {
            if (!pool_.has_room()) {
                wait();
                continue;
            }
            const std::optional<test_turn> turn = jobs < limits_.isolation.jobs
                                                      ? shares.take(end - suite_clock::now())
                                                      : std::nullopt;
            if (!turn && pool_.size() == 0) break;
            if (!turn) {
                wait_until_at_most(pool_.size() - 1);
                continue;
            }
            prepare_executable(tests_[turn->test]);
            jobs += turn->jobs;
            start([&] { return search_turn(*turn); },
                  std::min(suite_clock::now() + 2 * turn->time + 4 * overtime_min,
                           end + overtime_min),
                  [&, own = *turn](const ended_task& it) {
                      jobs -= own.jobs;
                      take_turn(own, it);
                      shares.give_back(own);
                  });
        }
        wait_until_at_most(0);
    }

    const suite_context& context_;
    const suite_limits& limits_;
    const suite_listener& listener_;
    suite_results results_;
    std::vector<listed_test>& tests_ = results_.suite.tests;
    suite_progress& progress_ = results_.progress;
    std::vector<test_record>& records_ = progress_.records;
    isolation_options isolation_ = limits_.isolation;
    failure_keeper keeper_{context_.corpus_file, limits_.saves};
    progress_file file_;

    suite_clock::time_point start_ = suite_clock::now();
    std::map<std::size_t, test_failure> failed_groups_;
    std::set<std::string> prepared_;

    task_pool pool_;
};

}  // namespace

suite_results run_suite(const suite_context& context, test_suite suite, const suite_limits& limits,
                        const suite_listener& listener) {
    return suite_run(context, std::move(suite), limits, listener).run();
}

bool has_had_faults(const suite_results& results) {
    return std::ranges::any_of(results.progress.records, [](const test_record& it) {
        return !it.kinds.empty() || !it.failures.empty();
    });
}

search_facts facts_of(const suite_results& results, bool has_named_kinds) {
    search_facts facts{.is_interrupted = results.is_interrupted};
    const std::vector<test_record>& records = results.progress.records;
    for (const test_record& each : records) facts.add(each.facts());
    // A search in which nothing was tried could not have failed.
    if (std::ranges::count(records, test_status::skipped, &test_record::status) ==
        std::ssize(records))
        facts.add({.lack = bound_violation("no test ran", "all tests were skipped")});
    if (has_named_kinds && !has_had_faults(results))
        facts.add(
            {.lack = bound_violation("no fault acted", "the kinds have found no place to act")});
    return facts;
}

}  // namespace partita::engine
