#pragma once

#include <any>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/describe.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/text/program_failure.hpp>
#include <partita/text/result.hpp>
#include <partita/trials/application_file.hpp>
#include <partita/trials/arguments.hpp>
#include <partita/trials/history.hpp>
#include <partita/trials/property.hpp>

// Half of all translation units include this header, so it uses forward declarations and defines
// member functions out of line.
namespace partita {

class fiber_context;
class live_trial;
class node;
class payload;
class random_source;
class request_reader;
class trace;
struct function_outcomes;
struct assertion_status;
struct channel_options;
struct message_rewrite;
struct overlay_row;
struct read_fault;
struct traced_event;
struct violation;
struct worklist_notes;

/// A parameter of an application: `app skeen-3pc nodes=4 variant=february-2019`.
struct parameter {
    std::string name;
    std::string usual{};                 ///< the default value
    std::string about{};                 ///< one line for `partita list`
    std::vector<std::string> choices{};  ///< the values allowed; empty: any word
    std::string deployed{};              ///< the default of `node`; empty: `usual`
};

/// The validated parameters of one trial, including defaults. Every application also has `nodes`
/// (their number), `seed` (for all randomness in the world), `latency` (see parse_latency), and the
/// per-connection `bandwidth`, `window` and `queue` (see link_model).
class settings {
   public:
    settings() = default;
    explicit settings(std::map<std::string, std::string, std::less<>> values)
        : values_(std::move(values)) {}
    /// Requires: the application declares that parameter.
    [[nodiscard]] const std::string& value(std::string_view name) const;
    [[nodiscard]] std::uint64_t number(std::string_view name) const;
    [[nodiscard]] bool is(std::string_view name, std::string_view candidate) const {
        return value(name) == candidate;
    }
    [[nodiscard]] bool has(std::string_view name) const { return values_.contains(name); }
    /// Requires: the value is valid.
    void set(const std::string& name, std::string new_value) {
        values_[name] = std::move(new_value);
    }

   private:
    std::map<std::string, std::string, std::less<>> values_;
};

/// The nodes of a trial: n1, n2, ...
[[nodiscard]] std::vector<node_id> nodes_of(const settings&);

// ---- commands ----

/// `response(fiber_context&, const command&)`, or with a third parameter `const settings&`.
class command_function : public std::function<response(fiber_context&, const command&)> {
   public:
    command_function() = default;
    template <typename Function>
    // NOLINTNEXTLINE(google-explicit-constructor): converts like std::function
    requires(!std::is_same_v<Function, command_function>) command_function(Function body) {
        if constexpr (std::is_constructible_v<function, Function>) {
            function::operator=(std::move(body));
        } else {
            with_settings_ = std::move(body);
            function::operator=
                ([call = with_settings_](fiber_context& self, const command& request) {
                    return call(self, request, settings{});
                });
        }
    }
    using function::operator();
    response operator()(fiber_context& self, const command& request,
                        const settings& parameters) const {
        return with_settings_ ? with_settings_(self, request, parameters) : (*this)(self, request);
    }

   private:
    std::function<response(fiber_context&, const command&, const settings&)> with_settings_;
};

/// What a command is for. Only operations are the work of a client.
enum class command_effect : std::uint8_t {
    operation,
    time,      ///< lets the number of seconds in its first argument pass
    launch,    ///< starts a client that is a program, and responds at once
    epilogue,  ///< as a step of a schedule, runs application::epilogue at that point
    progress,  ///< waits for clients that are programs, so its length is not known in advance
};

/// A command of an application: its syntax, its implementation and its effect on the abstract
/// model. The model state is the application's own type in a std::any; `when`, `then`, `must` and
/// `shown_as` adapt typed functions to it.
struct command_definition {
    /// The name and arguments; their number is checked: `write KEY VALUE`, `read KEY [EXPECTED]`,
    /// `commit VALUE [no=NODE ...]` (any number).
    std::string usage;
    std::string about{};
    /// Runs as a fiber actor on the command's node.
    command_function run{};
    /// Generates arguments for random workloads. If unset, they do not use the command.
    argument_generator arguments{};
    std::function<bool(const std::any& state, const command&)> precondition{};
    std::function<void(std::any& state, const command&, const response&)> next_state{};
    std::function<std::optional<finding>(const std::any& state, const command&, const response&)>
        postcondition{};
    /// Formats the response for a scenario, given the state before next_state. Null: the value
    /// (`OK` if empty), `FAIL, reason`, `TIMEOUT`, or `UNKNOWN, reason`.
    std::function<std::string(const std::any& state, const command&, const response&)> show{};
    bool on_node = true;  ///< `n1 write x 1`, not `join n1 n2`
    /// For a command of the whole cluster: the number, from 0, of the argument that names the node
    /// it runs on, which must exist. None: it runs on the first node.
    std::optional<std::size_t> node_argument{};

    // Derived from `usage` by application_builder::command.
    std::string name{};
    std::size_t arguments_least = 0;
    std::size_t arguments_most = 0;

    command_effect effect = command_effect::operation;
    /// As after a fault, other commands may fail in a trial that has this one.
    bool disturbs = false;
};

/// Conditions over the application's own state type, for a command_definition:
/// `.precondition = when<written>(is_new)`.
template <typename State, typename Condition>
[[nodiscard]] std::function<bool(const std::any&, const command&)> when(Condition condition) {
    return [condition = std::move(condition)](const std::any& state, const command& request) {
        return condition(std::any_cast<const State&>(state), request);
    };
}
template <typename State, typename Change>
[[nodiscard]] std::function<void(std::any&, const command&, const response&)> then(Change change) {
    return [change = std::move(change)](std::any& state, const command& request,
                                        const response& answer) {
        change(std::any_cast<State&>(state), request, answer);
    };
}
template <typename State, typename Condition>
[[nodiscard]] std::function<std::optional<finding>(const std::any&, const command&,
                                                   const response&)>
must(Condition check) {
    return [check = std::move(check)](const std::any& state, const command& request,
                                      const response& answer) {
        return check(std::any_cast<const State&>(state), request, answer);
    };
}
template <typename State, typename Show>
[[nodiscard]] std::function<std::string(const std::any&, const command&, const response&)> shown_as(
    Show show) {
    return [show = std::move(show)](const std::any& state, const command& request,
                                    const response& answer) {
        return show(std::any_cast<const State&>(state), request, answer);
    };
}

// ---- custom faults ----

/// An application-specific fault, injected by `fault byzantine n2 bitflip` and undone by
/// `fault end byzantine n2 bitflip`.
struct custom_fault {
    /// The name and arguments; their number is checked: `byzantine NODE [bitflip|diskloss]`. If
    /// NODE comes first, the fault affects that node, otherwise all running nodes.
    std::string usage;
    std::string about{};
    /// Injects the fault into a running node, or undoes it if `ends` (also when the trial settles).
    /// `words` are the arguments after NODE. An error ends the trial as a bad schedule.
    std::function<result<void>(node&, const std::vector<std::string>& words, bool ends)> strike{};
    /// Generates the arguments after NODE. If unset, random schedules do not use the fault.
    argument_generator words{};

    // Derived from `usage` by application_builder::custom_fault.
    std::string name{};
    std::size_t words_least = 0;
    std::size_t words_most = 0;
    bool on_node = false;
};

// ---- application ----

/// Formats one type of note for the account of a trial.
struct told_note {
    std::uint64_t type = 0;  ///< message_type::hash
    /// Returns a text such as `leads in term 3`, or an empty string to omit the note.
    std::function<std::string(std::span<const std::byte>)> in_words;
};

/// What one thread of a program does in an event.
struct thread_step {
    std::uint32_t thread = 0;
    std::string text;   ///< `pwrite64`, or `stalls for 4ms before munmap in unmap (file.c:12)`
    duration stall{0};  ///< 0 unless it is a stall
};

/// Where one goroutine, or one thread of an interpreter, is.
struct runtime_phrase {
    std::string text;  ///< `goroutine 7 stalls in cart.Add (cart.go:12)`
    bool stalls = false;
};

/// Bounds of one trial; hitting one is the verdict `inconclusive`, never a hang.
struct trial_bounds {
    std::uint64_t events_max = 1'000'000;
    std::size_t pending_max = 1'000'000;
    std::size_t mailbox_max = 1'000'000;
    duration command_max = std::chrono::minutes(1);  ///< virtual time until a command must respond
    duration settle_max = std::chrono::seconds(30);  ///< virtual time after the last step
    /// For applications with periodic timers: the trial also counts as quiescent once, for this
    /// long, each message has equalled the previous one with its type, source and destination, as
    /// heartbeats do. Must exceed all timeouts of the application and, with an overlay, the 10 s
    /// after which an isolated node rejoins. 0: disabled.
    duration repeats_max{0};
};

/// The faults that a system is meant to survive.
struct declared_faults {
    std::string kinds;                       ///< in the syntax of `--kinds`; empty: the usual ones
    std::optional<std::uint32_t> tolerance;  ///< how many nodes may be faulty at once
    std::vector<node_id> spared_starts{};    ///< a search leaves their first start alone
};

/// A command as Jepsen's checkers expect it. The values are EDN.
struct jepsen_operation {
    std::int64_t process = 0;
    std::string function;
    std::string argument;
    std::string result;     ///< used only if the command succeeded
    bool is_final = false;  ///< a read after the system has had time to converge
    bool is_keyed = false;  ///< the values are `[KEY VALUE]`, as in jepsen.independent
};

/// The property of an inconclusive trial whose set-up failed; see application::prologue.
inline constexpr std::string_view setup_property = "set-up";
/// The property of an inconclusive trial whose clients do not finish even without a fault.
inline constexpr std::string_view workload_property = "workload";
/// The property of a trial whose clients print something that is not a history. That is bad input.
inline constexpr std::string_view output_property = "output";
/// Thrown by a property if the printed history cannot be checked; see output_property.
struct unusable_output : std::runtime_error {
    using runtime_error::runtime_error;
};

/// Longer than any command. Only the application's background activity happens later.
inline constexpr duration long_wait = std::chrono::minutes(1);
/// A random search ends a trial that has more events in one long wait.
inline constexpr std::uint64_t long_wait_events_max = 10'000;

struct cluster_offer;

/// A distributed program under test with its model: how a node starts, its commands and its
/// properties. Immutable. Its functions may have side effects only through the context they
/// receive, and may be called concurrently from threads that run separate worlds.
struct application {
    std::string name;
    std::string about;
    std::vector<parameter> parameters;
    std::size_t nodes_least = 1;
    std::size_t nodes_most = 1'000;
    std::size_t nodes_usual = 3;
    /// Spawns the actors of one node; called at its start and at each restart.
    std::function<void(node&, const settings&)> start;
    /// Shared by all nodes. An undeclared channel has the default options.
    std::vector<channel_options> channels;
    std::vector<command_definition> commands;
    /// The steps of the undisturbed schedule.
    std::vector<step> workload;
    /// Additional workload as code, run after the steps of the schedule, if any. It must depend
    /// only on what the live_trial returns.
    std::function<void(live_trial&)> script;
    /// How many commands a random workload has at most.
    std::size_t commands_most = 8;
    /// How many commands of a random workload may be under way at once; 0: see
    /// application_builder::clients_most.
    std::size_t clients_most = 0;
    std::any initial_state;
    std::vector<property> properties;
    std::vector<occurrence> occurrences;  ///< at most 64
    std::vector<told_note> told;
    std::vector<message_rewrite> rewrites;
    std::vector<custom_fault> custom_faults;
    /// Additional choices for the parameter `overlay`.
    std::vector<overlay_row> overlays;
    /// The default for `overlay`. Any other default makes `none` invalid.
    std::string overlay_usual = "none";
    trial_bounds bounds;
    std::shared_ptr<const worklist_notes> annotations;  ///< null: none, and no worklist search
    /// Additional nodes for clients and services, in simulation only. `start` is called for them
    /// too. No fault affects them or their messages, and `nodes` does not count them.
    std::function<std::vector<node_id>(const settings&)> outside_nodes;
    /// Runs after the steps and the script of every trial, for final reads. Unlike a script, it
    /// does not replace random workloads.
    std::function<void(live_trial&, const settings&)> epilogue;
    /// Checks parameters whose valid values are not a fixed list. An error is bad input.
    std::function<result<void>(const settings&)> check_settings;
    /// What the simulation of this application does not control; printed with verdicts.
    std::string uncontrolled;

    /// Sets the nodes up, before the steps of every trial. Until it returns, there are no sites.
    std::function<void(live_trial&, const settings&)> prologue;
    /// The default faults of a search. Null: the usual ones.
    std::function<declared_faults(const settings&)> usual_faults;
    /// Whether a trial that reaches a bound suggests a defect, such as a livelock. One such trial
    /// then leaves a campaign incomplete. A search counts it and goes on in either case.
    bool bounds_are_findings = true;
    /// Other names of nodes, which schedules accept and reports use: `n1` to `db`.
    std::map<std::string, std::string, std::less<>> host_names;
    /// Types of messages that explanations hide, such as acknowledgements.
    std::vector<std::string> minor_messages;
    /// For an application that a file describes: the parameter that names the file, and a function
    /// that returns the application of one file. A command calls it once, before any trial. The
    /// file begins with the line `app NAME`.
    std::string file_parameter;
    std::function<result<application>(const application_file&)> load;
    std::optional<application_file> file;  ///< set in the result of `load`
    /// For files in another format, such as Compose's: returns the text for `load`, or nothing if
    /// the file is not such a one. May be null.
    std::function<std::optional<result<std::string>>(const std::string& path)> translate;
    /// What a reader of any result must know of this file, such as a part of it that is ignored.
    std::vector<std::string> remarks;
    /// Converts each command for `why --format edn`. Null: as clients_of() does.
    std::function<std::vector<jepsen_operation>(const history&)> for_jepsen;

    // The remaining members serve only applications whose nodes are programs, and with_programs()
    // or a cluster file sets them. They select and feed the parts in system_kind.hpp.

    /// Whether each node is a machine_port, so that faults of programs and connections apply.
    bool runs_programs = false;
    /// Searches, shrinking and the check of determinism then run fewer trials.
    bool has_slow_trials = false;
    /// Examines a trial that does not hold. If the failure may not be the fault of the system under
    /// test, returns the reason, and the trial is inconclusive.
    std::function<std::optional<violation>(const trace&, const violation&)> excuse;
    /// Examines a trial whose properties hold. If too little happened for that to count, returns
    /// the reason, and the trial is inconclusive.
    std::function<std::optional<violation>(const evidence&, bool is_disturbed)> incomplete;
    /// Examines an inconclusive trial. If it must run again with another value of a parameter,
    /// returns the name and that value. A stored counterexample then has the value.
    std::function<std::optional<std::pair<std::string, std::string>>(const trace&, const settings&)>
        amend;
    /// Returns nothing for an event that no thread has caused. Most need `detail_parameter`.
    std::function<std::optional<thread_step>(const trace&, const traced_event&)> thread_step_in;
    /// After a trial with dump_parameter: a phrase for each goroutine or thread of an interpreter.
    std::function<std::vector<runtime_phrase>(const trace&)> runtime_stacks_in;
    /// Counts the operations of clients that are not commands, for the summary of a search.
    std::function<std::vector<function_outcomes>(const trace&)> operations_in;
    /// Parameters with the values `off` and `on`; each may be empty. They add the output of the
    /// nodes to the trace, add details that locate nondeterminism, and print `uncontrolled`.
    std::string log_parameter;
    std::string detail_parameter;
    std::string limits_parameter;
    /// Parameters whose default used to be a stricter model, with that value. It is tried for a
    /// counterexample that was stored under the former default.
    std::map<std::string, std::string> former_defaults;
    /// Each new schedule has these values. A written one without them keeps its meaning.
    std::map<std::string, std::string> new_defaults;
    /// The stalls that this computer cannot inject, and why; empty if there are none.
    std::string missing_stalls;
    /// For properties that only its programs know. Returns the one with this name, or nothing if
    /// none can have it.
    std::function<std::optional<property>(const std::string& name)> named_property;
    /// What a trial has shown about those properties, sorted by name, with times from its start.
    std::function<std::vector<assertion_status>(const trace&)> assertions_in;
    /// If the user has selected such a property, its name. A trial must mention it.
    std::optional<std::string> selected_assertion;
    /// Names what the packets of one trial carry; see partita/trials/requests.hpp.
    std::function<std::unique_ptr<request_reader>()> read_requests;
    /// For clients that the steps start: gives a schedule without faults other steps.
    std::function<void(schedule&, random_source&)> draw_workload;
    /// What trials take from this machine apart from files, by name. A counterexample stores it. A
    /// name may be that of a parameter, which a replay then sets to the stored value.
    std::function<std::map<std::string, std::string>(const settings&)> surroundings;
    /// The nodes that can fail although they are clients.
    std::vector<node_id> faulty_clients;
    /// From the start of the first client of a trial to the end of the last; nothing if none ran.
    /// Null: the workload lasts for the whole trial.
    std::function<std::optional<std::pair<time_point, time_point>>(const trace&)> workload_time;
    /// By parameter, the values other than its default that a random search tries.
    std::map<std::string, std::vector<std::string>> varied_values;
    /// The bugs of its threads that no trial would show, each with its reason or its remedy.
    std::function<std::vector<std::string>(const settings&)> missing_checks;
    /// Like `draw_workload`, with about this many times the operations, and with more clients. May
    /// be null although that is not.
    std::function<void(schedule&, std::uint32_t growth, random_source&)> grow_workload;
    /// While the result exists, this process and its later forks boot each world only once between
    /// them, within one budget of memory for `jobs` workers. The files of the programs must not
    /// change in that time. May be null.
    std::function<std::shared_ptr<void>(std::size_t jobs)> share_machines;
    /// What a search may draw for a cluster, in addition to faults. May be null.
    std::shared_ptr<const partita::cluster_offer> cluster_offer;
    /// The nodes that are containers on one host, as the services of a Compose project are.
    std::vector<node_id> containers;
    bool has_tests = false;  ///< existing tests are its workload; see docs/programs/calls.md

    /// By name, the most alternatives of each choice of actors; see application_builder::choice.
    std::map<std::string, std::uint32_t, std::less<>> choices;

    application();
    application(const application&);
    application(application&&) noexcept;
    application& operator=(const application&);
    application& operator=(application&&) noexcept;
    ~application();

    [[nodiscard]] const command_definition* find_command(std::string_view) const;
    [[nodiscard]] const custom_fault* find_custom_fault(std::string_view) const;
    /// Throws std::invalid_argument unless `choices` allows it.
    void check_choice(std::string_view choice, std::uint32_t count) const;
    [[nodiscard]] std::uint32_t alternatives_max() const;
};

/// Parses a built-in or custom fault step.
[[nodiscard]] result<read_fault> parse_fault(const application&, const fault_step&);

/// The parameters that every application has, with this one's defaults.
[[nodiscard]] std::vector<parameter> common_parameters(const application&);

/// Returns a schedule with the default workload and no deviations. Commands for nodes that do not
/// exist with these parameters go to the last node.
[[nodiscard]] schedule undisturbed(const application&,
                                   std::map<std::string, std::string> parameters = {});

/// Validates the parameters of a reference and fills in the defaults.
[[nodiscard]] result<settings> settings_of(const application&, const application_reference&);

/// Checks that the application, parameters, commands, nodes, faults and actions of a schedule
/// exist. The error names the step or deviation and what was expected.
[[nodiscard]] result<void> check_schedule(const application&, const schedule&);

/// Builds an application; see define_application.
class application_builder {
   public:
    explicit application_builder(std::string_view name);

    application_builder& about(std::string_view);
    struct node_range {
        std::size_t least = 1;
        std::size_t most = 1'000;
        std::size_t usual = 3;
    };
    application_builder& nodes(const node_range&);
    application_builder& option(const parameter&);
    /// Calls option() for each element.
    application_builder& options(const std::vector<parameter>&);
    application_builder& on_start(std::function<void(node&, const settings&)>);
    /// Declares a channel for every node. Throws std::invalid_argument for options out of range.
    application_builder& channel(const channel_options&);

    /// Sets the initial model state, of any copyable type, for commands and their conditions.
    application_builder& model(std::any initial);
    /// Throws std::invalid_argument for a usage without a name.
    application_builder& command(const command_definition&);
    /// Calls command() for each element.
    application_builder& commands(const std::vector<command_definition>&);
    /// The steps of the undisturbed schedule, as lines of the text form.
    application_builder& workload(const std::vector<std::string>& lines);
    application_builder& script(std::function<void(live_trial&)>);
    application_builder& commands_most(std::size_t);
    /// Limits the concurrent commands of a random workload. By default some trials have up to
    /// three. Pass 1 if the properties or the model assume one command at a time.
    application_builder& clients_most(std::size_t);

    application_builder& always(std::string_view name, std::string_view description,
                                std::function<std::optional<finding>(const evidence&)>);
    /// Adds several properties.
    application_builder& always(const std::vector<property>&);
    /// Adds a property that must hold once the faults have ended. Before it is checked, all nodes
    /// run again, and have trial_bounds::settle_max without any fault.
    application_builder& eventually(std::string_view name, std::string_view description,
                                    std::function<std::optional<finding>(const evidence&)>);
    /// Adds the property `responds`. If a command reaches trial_bounds::command_max, all faults end
    /// and all nodes run again. It must then respond within that time.
    application_builder& commands_respond();
    /// Declares a condition that a search should observe in at least one trial. Throws
    /// std::invalid_argument if there are more than 64.
    application_builder& sometimes(std::string_view name, std::string_view description,
                                   std::function<bool(const evidence&)>);
    /// Shows notes of this type, between commands and faults, in the account of a trial that `run`,
    /// `replay` and `explore` print:
    /// `.tells<leads>([](const leads& it) { return "leads in term " + std::to_string(it.term); })`.
    /// Defined in `<partita/trials/account.hpp>`.
    template <described Note>
    application_builder& tells(std::function<std::string(const Note&)> format);
    application_builder& tells(told_note);
    /// Declares a point in the code, `self.note(reached{name})`, that a search should reach.
    application_builder& reachable(std::string_view name, std::string_view description);
    /// Declares a name for context::choose() or context::rarely(), and the most alternatives that
    /// it has. Throws std::invalid_argument unless that is one plain word and 2 to 256.
    application_builder& choice(std::string_view name, std::uint32_t alternatives_max = 2);

    /// Adds a typed corruption: `rewrite n1 -> n2 prepared #1 as NAME`. Defined in
    /// `<partita/trials/rewrite.hpp>`.
    template <described Message>
    application_builder& rewrite(std::string_view name, std::function<void(Message&)> alter);
    application_builder& rewrite(std::string_view name, std::uint64_t type_hash,
                                 std::function<payload(std::span<const std::byte>)>);
    /// Throws std::invalid_argument if the name is missing or taken, or the function is null.
    application_builder& custom_fault(const partita::custom_fault&);
    /// A membership strategy of your own, to be chosen by `--set overlay=latest`, and by
    /// `node --overlay latest` on sockets: `.overlay(strategy_row<latest>("latest"))`.
    application_builder& overlay(const overlay_row&);
    /// Sets the default overlay of an application that requires one.
    application_builder& overlay_usual(std::string_view name);
    application_builder& bounds(const trial_bounds&);
    /// For the worklist search.
    application_builder& annotate(const worklist_notes&);

    // NOLINTNEXTLINE(google-explicit-constructor): a builder is returned as an application
    operator application() const { return application_; }

   private:
    application application_;
};

/// Begins an application:
///
///     application counter = define_application("counter")
///         .nodes({.least = 2, .most = 9, .usual = 3})
///         .on_start([](node& here, const settings&) { here.spawn<replica>("counter"); })
///         .command({.usage = "add", .run = add_one})
///         .workload({"n1 add"})
///         .always("converges", "all replicas agree in the end", replicas_agree);
[[nodiscard]] application_builder define_application(std::string_view name);

}  // namespace partita
