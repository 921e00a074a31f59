#include <entrances/suites/suite_run.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>

#include <engine/replaying/counterexamples.hpp>
#include <engine/searching/acting_faults.hpp>
#include <engine/wording/failure.hpp>
#include <entrances/suites/budget_shares.hpp>
#include <entrances/suites/failure_keeper.hpp>
#include <entrances/suites/first_round.hpp>
#include <entrances/suites/first_run.hpp>
#include <entrances/suites/group_search.hpp>
#include <entrances/suites/unreached_file.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>
#include <partita/text/own_program.hpp>
#include <partita/text/shell_words.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/interruptions.hpp>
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
    std::vector<std::string> libraries{};  ///< that the first run has loaded
};
PARTITA_MESSAGE(task_result, findings, failures, stamps, first_time, libraries)

/// The budget and the number of jobs may differ when a command continues.
std::string identity_of(const suite_limits& limits, const test_suite& suite) {
    std::string text = stamp_of(find_own_program().file) + limits.identity;
    for (const listed_test& each : suite.tests)
        text += each.name + '\0' + one_line_of(each.command) + each.selection;
    return text;
}

class suite_run final : private round_tasks {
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
        for (std::size_t index = 0; index < tests_.size(); ++index) {
            indices_.emplace(tests_[index].name, index);
            if (tests_[index].is_whole_group) wholes_.emplace(tests_[index].group.get(), index);
        }
        listener_.on_start(results_);
    }

    suite_results run() {
        // The turns of a test share its start, as do tests with one command. All share one budget
        // of memory.
        const auto machines = warm_scope::include(example_subject().app, limits_.isolation.jobs);
        first_round round(*this, tests_, records_, round_settings());
        if (limits_.runs_once) {
            round.run_groups();
            adopt_group_reports();
        }
        round.run();
        repeat_early_skips();
        if (!limits_.runs_once) search(round.has_openings());
        if (round.has_openings() && interruptions::came() == 0) keep_unreached(round.unreached());
        drop_explained_gaps();
        results_.is_interrupted = interruptions::came() != 0;
        if (!results_.is_interrupted) file_.remove();
        return std::move(results_);
    }

   private:
    // ---- tasks ----

    [[nodiscard]] duration time_left() const override {
        return limits_.budget ? *limits_.budget - (suite_clock::now() - start_)
                              : duration(24h * 365);
    }

    [[nodiscard]] bool may_start() const {
        return interruptions::came() == 0 && time_left() > duration{0};
    }

    void wait() override {
        pool_.wait();
        listener_.on_wait(results_, suite_clock::now() - start_);
    }

    void wait_until_at_most(std::size_t running) {
        while (pool_.size() > running) wait();
    }

    bool await_job() override {
        while (pool_.size() >= limits_.isolation.jobs || !pool_.has_room()) wait();
        return may_start();
    }

    /// How a task has ended, with its result unless it was stopped first or has died.
    struct ended_task : task_end {
        std::optional<task_result> result{};
    };

    void start(const std::function<task_result()>& body, suite_clock::time_point deadline,
               std::function<void(const ended_task&)> done,
               suite_clock::time_point first_trial_deadline = suite_clock::time_point::max()) {
        const auto result = std::make_shared<std::optional<task_result>>();
        pool_.start({.body = [&](const task_output& output) { output.send(body()); },
                     .on_values = [result](frame_reader it) { *result = it.take<task_result>(); },
                     .on_end =
                         [result, done = std::move(done)](const task_end& it) {
                             done({it, std::move(*result)});
                         },
                     .deadline = deadline,
                     .first_trial_deadline = first_trial_deadline});
    }

    [[nodiscard]] test_search search_of(const listed_test& test,
                                        const isolation_options& isolation) const {
        return {context_, test, isolation, keeper_.stored_for(test)};
    }

    /// The test that a failure belongs to. A search of a group finds those of its tests.
    [[nodiscard]] std::size_t owner_of(const test_failure& found, std::size_t searched) const {
        const auto test = test_of(found.schedule);
        const auto index = test ? indices_.find(test->second) : indices_.end();
        return tests_[searched].is_whole_group && index != indices_.end() ? index->second
                                                                          : searched;
    }

    /// In a task, which has its own copy of the records.
    [[nodiscard]] task_result keep(test_findings findings, std::size_t index) {
        task_result result;
        keeper_.update_statuses(findings);
        for (test_failure& each : std::exchange(findings.failures, {})) {
            const std::size_t owner = owner_of(each, index);
            if (!records_[owner].is_news(each)) continue;
            const test_search search = search_of(tests_[owner], isolation_);
            // The search of a group does not know the stored failures of its tests.
            if (tests_[index].is_whole_group && each.status <= test_status::flaky &&
                search.count_if_known(each.schedule, each.report, findings.excuses))
                continue;
            records_[owner].add(result.failures.emplace_back(
                keeper_.keep(std::move(each), search, progress_.seed)));
        }
        result.findings = std::move(findings);
        return result;
    }

    /// Returns nothing if the task has no result.
    std::optional<task_result> take(const ended_task& end, std::size_t index) {
        if (!end.result) {
            if (!end.error.empty()) give_up(tests_[index], records_[index], end.error);
            return std::nullopt;
        }
        records_[index].count(end.result->findings);
        for (const kept_failure& each : end.result->failures) {
            const std::size_t owner = owner_of(each.found, index);
            records_[owner].add(each);
            if (owner != index) save(owner);
        }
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

    /// Null until the group has run.
    [[nodiscard]] const runner_report* report_of_group(const listed_test& test) const {
        const auto whole = wholes_.find(test.group.get());
        const bool has_run = whole != wholes_.end() && records_[whole->second].has_run;
        return has_run ? &records_[whole->second].reported : nullptr;
    }

    [[nodiscard]] task_result first_run(std::size_t index) {
        const listed_test& test = tests_[index];
        input_recorder inputs(".");
        const suite_clock::time_point begin = suite_clock::now();
        test_findings findings = first_run_of(test, tests_, context_, isolation_,
                                              {.runs_once = limits_.runs_once,
                                               .stored = keeper_.stored_for(test),
                                               .whole = report_of_group(test)});
        // Replays and explanations have further trials.
        const duration time =
            (suite_clock::now() - begin) /
            static_cast<std::int64_t>(std::max<std::uint64_t>(findings.trials, 1));
        input_files stamps = inputs.take_new_stamps();
        task_result result = keep(std::move(findings), index);
        for (const auto& [path, stamp] : stamps) {
            if (path.ends_with(".so") || path.find(".so.") != std::string::npos)
                result.libraries.push_back(path);
        }
        std::erase_if(stamps, [](const auto& it) { return it.first.starts_with('/'); });
        result.stamps = std::move(stamps);
        result.first_time = time;
        return result;
    }

    /// `is_final`: a run that is late has had all the time that it can get.
    void take_first_run(std::size_t index, const ended_task& end, bool is_final) {
        test_record& record = records_[index];
        if (auto result = take(end, index)) {
            record.has_run = true;
            record.is_skipped = result->findings.is_skipped;
            record.needs_search = !limits_.runs_once && !tests_[index].is_whole_group;
            record.traits = std::move(result->findings.traits);
            record.reported = std::move(result->findings.reported);
            record.first_time = result->first_time;
            record.stamps = std::move(result->stamps);
            libraries_.insert(result->libraries.begin(), result->libraries.end());
        } else if (end.is_late && is_final) {
            give_up(tests_[index], record,
                    "it did not end within " +
                        to_text(std::chrono::floor<std::chrono::seconds>(end.time)) +
                        " of real time");
        }
        if (record.has_run) save(index);
    }

    void start_run(std::size_t index, const run_limits& limits,
                   std::function<void()> done) override {
        const suite_clock::time_point now = suite_clock::now();
        start([&] { return first_run(index); }, now + std::min(limits.time_max, limits.share),
              [this, index, limits, done](const ended_task& it) {
                  take_first_run(index, it,
                                 limits.time_max <= std::min(limits.share, limits.trial_share));
                  done();
              },
              now + limits.trial_share);
    }

    void start_opening(const test_turn& turn, std::function<void()> done) override {
        start_turn(turn, suite_clock::now() + time_left(), [this, test = turn.test, done] {
            records_[test].opening_time = records_[test].effort(search_kind::usual).time;
            done();
        });
    }

    /// With --once, a test that has passed in its group need not run alone.
    void adopt_group_reports() {
        for (std::size_t index = 0; index < tests_.size(); ++index) {
            const runner_report* const report = report_of_group(tests_[index]);
            test_record& record = records_[index];
            if (report == nullptr || record.has_run) continue;
            const std::string& name = tests_[index].member_name;
            record.is_skipped = report->skipped.contains(name);
            record.has_run =
                record.is_skipped || report->passed.contains(name) || !record.failures.empty();
            if (!record.has_run) continue;
            record.trials = 1;
            save(index);
        }
    }

    [[nodiscard]] first_round::settings round_settings() const {
        first_round::settings settings{.jobs = limits_.isolation.jobs,
                                       .budget = limits_.budget,
                                       .runs_once = limits_.runs_once,
                                       .trials_max = limits_.trials_max.value_or(UINT64_MAX),
                                       .run_time_max = first_time_max()};
        for (std::size_t index = 0; index < tests_.size(); ++index) {
            if (!keeper_.stored_for(tests_[index]).empty()) settings.stored.insert(index);
        }
        settings.unreached = load_unreached(tests_);
        return settings;
    }

    void keep_unreached(const std::set<std::size_t>& unreached) {
        save_unreached(tests_, unreached);
        if (!unreached.empty())
            results_.suite.notes.push_back("the next run begins with " +
                                           counted(unreached.size(), "test") +
                                           " that this one has not reached");
    }

    /// A test that is skipped alone may have run before its group had shown that it can pass.
    void repeat_early_skips() {
        for (std::size_t index = 0; index < tests_.size(); ++index) {
            const runner_report* const report = report_of_group(tests_[index]);
            if (report == nullptr || !records_[index].is_skipped ||
                !report->passed.contains(tests_[index].member_name))
                continue;
            records_[index] = {};
            if (await_job()) start_run(index, {first_time_max(), time_left()}, [] {});
        }
        wait_until_at_most(0);
    }

    /// A group needs no row of its own for what the row of one of its tests explains.
    void drop_explained_gaps() {
        for (std::size_t index = 0; index < tests_.size(); ++index) {
            const auto whole = wholes_.find(tests_[index].group.get());
            if (whole == wholes_.end() || whole->second == index ||
                records_[index].status() > test_status::unsupported ||
                records_[index].status() == test_status::leaking)
                continue;
            std::erase_if(records_[whole->second].failures, [](const kept_failure& it) {
                return it.found.status == test_status::unsupported;
            });
        }
    }

    // ---- searches ----

    [[nodiscard]] test_findings search_group(const test_turn& turn,
                                             const test_search_limits& limits,
                                             const isolation_options& isolation) const {
        const listed_test& whole = tests_[turn.test];
        const test_record& record = records_[turn.test];
        const auto search = group_search::around(whole, tests_, context_, isolation).value();
        std::set<std::string> excluded = record.reported.failed;
        for (std::size_t index = 0; index < tests_.size(); ++index) {
            const test_status status = records_[index].status();
            if (tests_[index].group == whole.group &&
                ((status <= test_status::unsupported && status != test_status::leaking) ||
                 status == test_status::order_dependent || status == test_status::skipped))
                excluded.insert(tests_[index].member_name);
        }
        if (turn.kind == search_kind::orders) {
            test_search_limits continued = limits;
            continued.seed = progress_.seed;
            return search.search_orders(continued, record.effort(turn.kind).trials,
                                        std::move(excluded));
        }
        // Both tests of a failure would show it again.
        for (const test_record& each : records_) {
            for (const kept_failure& entry : each.failures) {
                const auto company = company_in(entry.found.schedule);
                if (company && company->relation == test_relation::overlaps)
                    excluded.insert(company->others.begin(), company->others.end());
            }
        }
        std::vector<std::string> candidates = search.overlapping(record.reported);
        std::erase_if(candidates, [&](const std::string& it) { return excluded.contains(it); });
        return search.search_overlaps(limits, candidates);
    }

    /// `is_first`: see test_search_limits.
    [[nodiscard]] task_result search_turn(const test_turn& turn, bool is_first) {
        const listed_test& test = tests_[turn.test];
        const test_record& record = records_[turn.test];
        isolation_options isolation = isolation_;
        isolation.jobs = turn.jobs;
        const std::uint64_t earlier = record.effort(turn.kind).searches;
        const test_search_limits limits{
            .seed = mix_bits(progress_.seed ^ name_hash(test.name)) + earlier,
            .trials_max = turn.trials_max,
            .budget = turn.time,
            .keeps_going = limits_.keeps_going,
            .traits = record.traits,
            .ignores_body = turn.kind == search_kind::without_body,
            .is_first = is_first,
            .lists_leak = !test.is_whole_group && !record.has_leak()};
        if (test.is_whole_group) return keep(search_group(turn, limits, isolation), turn.test);
        const listed_test form = searched_form_of(test, record.traits, tests_, context_);
        return keep(search_of(form, isolation).search(limits), turn.test);
    }

    void take_turn(const test_turn& turn, const ended_task& end) {
        const std::optional<task_result> result = take(end, turn.test);
        search_effort& effort = records_[turn.test].efforts.at(static_cast<std::size_t>(turn.kind));
        ++effort.searches;
        effort.time += end.time;
        // A search that is stopped must count too, or a bound of trials would never end it.
        effort.trials += std::max<std::uint64_t>(result ? result->findings.trials : 0,
                                                 turn.kind == search_kind::usual ? 1 : 0);
        effort.is_saturated = effort.is_saturated || (result && result->findings.is_saturated);
        effort.is_exhausted =
            result ? result->findings.is_exhausted : tests_[turn.test].is_whole_group;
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
        // A single search decodes only the libraries that it needs.
        for (const std::string& each : std::exchange(libraries_, {})) {
            if (tests_.size() > 1) listener_.prepare_executable(each);
        }
    }

    [[nodiscard]] subject example_subject() const {
        return context_.subject_of({.runner = "", .name = "", .command = {"true"}}, {});
    }

    /// A finding may take it beyond its time, but not far beyond `end`.
    void start_turn(const test_turn& turn, suite_clock::time_point end,
                    const std::function<void()>& done) {
        prepare_executable(tests_[turn.test]);
        // A repetition starts the runner again, so tests that share a start have only one.
        const bool is_first = turn.kind == search_kind::usual &&
                              repeated_commands_.insert(tests_[turn.test].command).second;
        start([&] { return search_turn(turn, is_first); },
              std::min(suite_clock::now() + 2 * turn.time + 4 * overtime_min, end + overtime_min),
              [this, turn, done](const ended_task& it) {
                  take_turn(turn, it);
                  done();
              });
    }

    void search(bool has_openings) {
        constexpr duration turn_min = 100ms;
        if (!may_start()) return;
        duration searched{0};
        for (const test_record& each : records_)
            searched += each.time() - each.first_time - each.opening_time;
        const suite_clock::time_point end =
            suite_clock::now() +
            (limits_.budget || limits_.trials_max
                 ? time_left()
                 : suite_search_time_usual -
                       searched / static_cast<std::int64_t>(limits_.isolation.jobs));
        budget_shares shares(tests_, records_,
                             {.jobs = limits_.isolation.jobs,
                              .keeps_going = limits_.keeps_going,
                              .trials_max = limits_.trials_max.value_or(UINT64_MAX),
                              .has_openings = has_openings});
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
            jobs += turn->jobs;
            start_turn(*turn, end, [&, own = *turn] {
                jobs -= own.jobs;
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
    std::map<std::string, std::size_t> indices_;       // by name
    std::map<const test_group*, std::size_t> wholes_;  // only looked up
    std::set<std::string> prepared_;
    std::set<std::string> libraries_;
    std::set<std::vector<std::string>> repeated_commands_;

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
