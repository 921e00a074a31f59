#include <cli/suites/suite_run.hpp>

#include <algorithm>
#include <map>
#include <random>
#include <set>

#include <cli/options/reproduction.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/suites/budget_shares.hpp>
#include <cli/suites/failure_keeper.hpp>
#include <cli/suites/suite_progress_line.hpp>
#include <cli/suites/task_pool.hpp>
#include <cli/why/page.hpp>
#include <models/replaying/schedule_source.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/processes/threads.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/shell_words.hpp>
#include <partita/trials/test_parameters.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/own_program.hpp>

namespace partita::cli {
namespace {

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
std::string identity_of(const suite_arguments& args, const test_suite& suite) {
    const suite_options& options = args.suite;
    std::string text =
        stamp_of(find_own_program().file) + as_json(options.set) + as_json(options.variables) +
        options.plan.kinds.value_or("") + args.corpus +
        as_json(std::vector<std::uint64_t>{
            args.seed.has_value(), args.seed.value_or(0), args.runs_once, args.no_save,
            static_cast<std::uint64_t>(options.delay_max.value_or(duration{-1}).count())});
    for (const listed_test& each : suite.tests)
        text += each.name + '\0' + one_line_of(each.command);
    return text;
}

class suite_run {
   public:
    suite_run(const session& invocation, const suite_arguments& args, test_suite suite)
        : invocation_(invocation),
          args_(args),
          results_{.suite = std::move(suite), .progress = {}},
          file_(identity_of(args, results_.suite)) {
        progress_.seed = args.seed ? *args.seed : std::random_device{}();
        records_.resize(tests_.size());
        results_.has_resumed = file_.load(progress_);
        start_ -= progress_.time;
        line_.begin(results_);
    }

    suite_results run() {
        if (args_.runs_once) run_groups();
        run_each_once();
        if (args_.runs_once) {
            add_failed_groups();
        } else {
            search();
        }
        results_.is_interrupted = interruptions::came() != 0;
        if (!results_.is_interrupted) file_.remove();
        write_pages();
        return std::move(results_);
    }

   private:
    // ---- tasks ----

    [[nodiscard]] duration time_left() const {
        return args_.budget ? *args_.budget - (suite_clock::now() - start_) : duration(24h * 365);
    }

    [[nodiscard]] bool may_start() const {
        return interruptions::came() == 0 && time_left() > duration{0};
    }

    void wait_until_at_most(std::size_t running) {
        while (pool_.size() > running) {
            pool_.wait();
            line_.show(results_, suite_clock::now() - start_);
        }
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
    std::optional<task_result> take(const task_pool::task_end& end, const listed_test& test,
                                    test_record& record) {
        task_result result;
        if (!end.result || !read_bytes(*end.result, result)) {
            if (!end.error.empty()) give_up(test, record, end.error);
            return std::nullopt;
        }
        record.count(result.findings);
        for (const kept_failure& each : result.failures) record.add(each);
        return result;
    }

    void give_up(const listed_test& test, test_record& record, const std::string& reason) {
        test_failure gap{.status = test_status::unsupported};
        gap.report.violation = violation{"bounds", "not supported", reason};
        try {
            gap.schedule = subject_of(invocation_, test, args_.suite).base;
        } catch (const failure&) {
            // It has no replay.
        }
        record.has_run = true;
        record.add(keeper_.keep(std::move(gap),
                                test_search(invocation_, test, args_.suite, isolation_), 0));
    }

    void save(std::size_t index) {
        progress_.time = suite_clock::now() - start_;
        file_.save(progress_, index);
        line_.note(tests_[index], records_[index]);
    }

    // ---- the first runs ----

    /// One test must not take the whole budget.
    [[nodiscard]] duration first_time_max() const {
        constexpr int parts = 20;
        return std::max<duration>(args_.runs_once ? 10min : 1min,
                                  args_.budget.value_or(0s) / parts);
    }

    [[nodiscard]] task_result first_run(const listed_test& test) const {
        const test_search search(invocation_, test, args_.suite, isolation_);
        input_recorder inputs(".");
        const suite_clock::time_point start = suite_clock::now();
        test_findings findings = search.run_once(!args_.runs_once);
        const duration time = suite_clock::now() - start;
        input_files stamps = inputs.take_new_stamps();
        std::erase_if(stamps, [](const auto& it) { return it.first.starts_with('/'); });
        findings.reported.clear();
        if (findings.failures.empty() && !findings.is_skipped && !args_.runs_once)
            search.replay(keeper_.stored_for(test), findings);
        task_result result = keep(std::move(findings), search, {});
        result.stamps = std::move(stamps);
        result.first_time = time;
        return result;
    }

    void take_first_run(std::size_t index, const task_pool::task_end& end, duration time_max) {
        test_record& record = records_[index];
        if (auto result = take(end, tests_[index], record)) {
            record.has_run = true;
            record.is_skipped = result->findings.is_skipped;
            record.needs_search = !args_.runs_once;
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
                wait_until_at_most(args_.workers.jobs - 1);
                if (!may_start()) break;
                const duration time_max = first_time_max() * (has_stored ? replays_per_run : 1);
                const duration left = time_left() + (has_stored ? overtime_min : 0s);
                pool_.start([&] { return bytes_of(first_run(tests_[index])); },
                            suite_clock::now() + std::min(time_max, left),
                            [this, index, time_max](const task_pool::task_end& it) {
                                take_first_run(index, it, time_max);
                            });
            }
        }
        wait_until_at_most(0);
    }

    // ---- groups, which only --once runs ----

    [[nodiscard]] task_result group_run(const listed_test& group) const {
        suite_options options = args_.suite;
        options.set.insert(options.set.begin(), "recovers=24h");
        input_recorder inputs(".");
        task_result result{
            .findings = test_search(invocation_, group, options, isolation_).run_once(false)};
        result.stamps = inputs.take_new_stamps();
        std::erase_if(result.stamps, [](const auto& it) { return it.first.starts_with('/'); });
        return result;
    }

    /// The tests that it has not reported then run alone.
    void take_group_run(std::size_t group, const std::vector<std::size_t>& members,
                        const task_pool::task_end& end) {
        task_result result;
        if (!end.result || !read_bytes(*end.result, result)) return;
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
            wait_until_at_most(args_.workers.jobs - 1);
            if (!may_start() || each.second.size() == 1) continue;
            const duration time_max = first_time_max() + std::ssize(each.second) * 1s;
            pool_.start([&] { return bytes_of(group_run(results_.suite.groups[each.first])); },
                        suite_clock::now() + std::min(time_max, time_left()),
                        [this, &each](const task_pool::task_end& it) {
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
            const test_search search(invocation_, whole, args_.suite, isolation_);
            record.add(keeper_.keep(std::move(found), search, progress_.seed));
        }
    }

    // ---- searches ----

    [[nodiscard]] task_result search_turn(const test_turn& turn) const {
        const listed_test& test = tests_[turn.test];
        const test_record& record = records_[turn.test];
        isolation_options isolation = isolation_;
        isolation.jobs = turn.jobs;
        const test_search search(invocation_, test, args_.suite, isolation);
        const std::uint64_t earlier = record.efforts.at(turn.ignores_body ? 1 : 0).searches;
        return keep(
            search.search({.seed = mix_bits(progress_.seed ^ name_hash(test.name)) + earlier,
                           .trials_max = turn.trials_max,
                           .budget = turn.time,
                           .keeps_going = args_.keeps_going,
                           .virtual_time = record.virtual_time,
                           .ignores_body = turn.ignores_body}),
            search, record);
    }

    void take_turn(const test_turn& turn, const task_pool::task_end& end) {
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
            prepare_places(*program);
    }

    [[nodiscard]] bool needs_threads() const {
        const listed_test example{.runner = "", .name = "", .command = {"true"}};
        const fault_plan plan =
            random_plan_of(args_.suite.plan, subject_of(invocation_, example, args_.suite));
        return std::ranges::all_of(kinds_of(plan), [](fault_kind it) {
            return it == fault_kind::stall || row_of(it).in_programs.within_machine;
        });
    }

    void search() {
        constexpr duration turn_min = 100ms;
        if (!may_start()) return;
        duration searched{0};
        for (const test_record& each : records_) searched += each.time() - each.first_time;
        const suite_clock::time_point end =
            suite_clock::now() +
            (args_.budget ? time_left()
                          : suite_search_time_usual -
                                searched / static_cast<std::int64_t>(args_.workers.jobs));
        budget_shares shares(tests_, records_,
                             {args_.workers.jobs, args_.keeps_going, needs_threads()});
        std::size_t jobs = 0;
        while (interruptions::came() == 0 && end - suite_clock::now() > turn_min) {
            const std::optional<test_turn> turn =
                jobs < args_.workers.jobs ? shares.take(end - suite_clock::now()) : std::nullopt;
            if (!turn && pool_.size() == 0) break;
            if (!turn) {
                wait_until_at_most(pool_.size() - 1);
                continue;
            }
            prepare_executable(tests_[turn->test]);
            jobs += turn->jobs;
            pool_.start([&] { return bytes_of(search_turn(*turn)); },
                        std::min(suite_clock::now() + 2 * turn->time + 4 * overtime_min,
                                 end + overtime_min),
                        [&, own = *turn](const task_pool::task_end& it) {
                            jobs -= own.jobs;
                            take_turn(own, it);
                            shares.give_back(own);
                        });
        }
        wait_until_at_most(0);
    }

    // ---- pages ----

    [[nodiscard]] std::string page_of(const listed_test& test, const kept_failure& entry) const {
        why_subject trial{.app = subject_of(invocation_, test, args_.suite).app,
                          .schedule = entry.found.schedule,
                          .isolation = isolation_,
                          .program = invocation_.program};
        if (!entry.id.empty()) trial.words = {"replay", entry.id};
        if (!entry.id.empty() && args_.corpus != corpus_usual)
            trial.words.insert(trial.words.end(), {"--corpus", args_.corpus});
        if (!entry.file.empty()) trial.words = {"replay", entry.file};
        const std::filesystem::path usual = std::filesystem::path(suite_directory) / "pages";
        return publish_page(test.name, std::move(trial), args_.junit || args_.json ? usual : "");
    }

    void write_pages() {
        constexpr duration page_time_max = 2min;
        for (std::size_t index = 0; index < tests_.size(); ++index) {
            for (kept_failure& each : records_[index].failures) {
                wait_until_at_most(args_.workers.jobs - 1);
                if (interruptions::came() != 0 || each.found.status == test_status::unsupported)
                    continue;
                pool_.start([&] { return page_of(tests_[index], each); },
                            suite_clock::now() + page_time_max,
                            [&each](const task_pool::task_end& it) {
                                each.page = it.result.value_or("");
                                if (!it.error.empty()) complain("warning: no page: " + it.error);
                            });
            }
        }
        wait_until_at_most(0);
    }

    [[nodiscard]] static isolation_options isolation_for(const suite_arguments& args) {
        isolation_options isolation = isolation_of(args.workers);
        isolation.jobs = 1;
        return isolation;
    }

    const session& invocation_;
    const suite_arguments& args_;
    suite_results results_;
    std::vector<listed_test>& tests_ = results_.suite.tests;
    suite_progress& progress_ = results_.progress;
    std::vector<test_record>& records_ = progress_.records;
    isolation_options isolation_ = isolation_for(args_);
    failure_keeper keeper_{args_.corpus, !args_.no_save};
    progress_file file_;
    suite_progress_line line_{args_.progress};
    suite_clock::time_point start_ = suite_clock::now();
    std::map<std::size_t, test_failure> failed_groups_;
    std::set<std::string> prepared_;
    interruptions signal_guard_;
    task_pool pool_;
};

}  // namespace

suite_results run_suite(const session& invocation, const suite_arguments& args, test_suite suite) {
    return suite_run(invocation, args, std::move(suite)).run();
}

}  // namespace partita::cli
