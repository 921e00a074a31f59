#pragma once

#include <any>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/describe.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/text/result.hpp>
#include <partita/trials/arguments.hpp>
#include <partita/trials/history.hpp>

// Half of all units begin with this header: what it only names is declared here, and the functions
// of its classes are in the library.
namespace partita {

class fiber_context;
class live_trial;
class node;
class payload;
class trace;
struct channel_options;
struct message_rewrite;
struct overlay_row;
struct read_fault;
struct worklist_notes;

/// A parameter of an application: `app skeen-3pc nodes=4 variant=february-2019`.
struct parameter {
    std::string name;
    std::string usual{};                 ///< the value when it is not given
    std::string about{};                 ///< one line for `partita list`
    std::vector<std::string> choices{};  ///< the values allowed; empty: any word
};

/// The parameters of one trial, defaults filled in and checked. Besides an application's own there
/// are `nodes` (how many), `seed` (of all randomness in the world), `latency` (see parse_latency),
/// and of each connection `bandwidth`, `window` and `queue` (see link_model).
class settings {
   public:
    settings() = default;
    explicit settings(std::map<std::string, std::string, std::less<>> values)
        : values_(std::move(values)) {}
    /// Requires: the application declares that parameter.
    [[nodiscard]] const std::string& value(std::string_view name) const;
    [[nodiscard]] std::uint64_t number(std::string_view name) const;
    [[nodiscard]] bool is(std::string_view name, std::string_view wanted) const {
        return value(name) == wanted;
    }

   private:
    std::map<std::string, std::string, std::less<>> values_;
};

/// The nodes of a trial: n1, n2, ...
[[nodiscard]] std::vector<node_id> nodes_of(const settings&);

// ---- what must hold ----------------------------------------------------------------------------

/// What a property looks at once a trial has settled.
struct evidence {
    const partita::settings& settings;
    const partita::history& history;
    const partita::trace& trace;
    const std::vector<node_id>& nodes;    ///< all, in order
    const std::vector<node_id>& crashed;  ///< that crashed at least once, each once
    const std::vector<node_id>& down;     ///< of these, who did not come back
    bool quiescent = true;                ///< nothing was left to happen
};

/// What is wrong: a short fixed phrase that equal failures share, and what happened this time.
struct finding {
    std::string kind;
    std::string explanation;
    /// The response with which it was certain, as operation::responded_position; the greatest
    /// number where only the end of the trial could tell.
    std::uint64_t decided = UINT64_MAX;
};

/// Something that must hold of every trial.
struct property {
    std::string name;
    std::string about;
    std::function<std::optional<finding>(const evidence&)> check;
    /// Whether it is checked at the end of a trial with these settings; null: always. A check step,
    /// or asking for it by name, checks it anyway.
    std::function<bool(const settings&)> usual{};
};

/// Something that ought to happen in some trials of a search; if it never does, the search has
/// tested less than it seems.
struct occurrence {
    std::string name;
    std::string about;
    /// Whether it happened in this trial. Null: whether an actor noted reached{name}.
    std::function<bool(const evidence&)> check{};
};

// ---- what clients do ---------------------------------------------------------------------------

/// `response(fiber_context&, const command&)`, or with a third parameter `const settings&`.
class command_function : public std::function<response(fiber_context&, const command&)> {
   public:
    command_function() = default;
    template <typename Function>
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

/// A command of an application: how it is written, how it runs, and what the abstract model makes
/// of it. The state of the model is the application's own type behind std::any; when, then, must
/// and shown_as make these functions of typed ones.
struct command_definition {
    /// Its name and its arguments, which are counted: `write KEY VALUE`, `read KEY [EXPECTED]`,
    /// `commit VALUE [no=NODE ...]` (any number).
    std::string usage;
    std::string about{};
    /// Runs as a fiber actor on the command's node.
    command_function run{};
    /// Arguments for a random workload; the default: the command is only written by hand.
    argument_generator arguments{};
    std::function<bool(const std::any& state, const command&)> precondition{};
    std::function<void(std::any& state, const command&, const response&)> next_state{};
    std::function<std::optional<finding>(const std::any& state, const command&, const response&)>
        postcondition{};
    /// How a scenario shows the response, with the state as the response found it. Null: the value
    /// (`OK` when there is none), `FAIL, why`, `TIMEOUT`, or `UNKNOWN, why`.
    std::function<std::string(const std::any& state, const command&, const response&)> show{};
    bool on_node = true;  ///< `n1 write x 1`, not `join n1 n2`
    /// For a command of the whole cluster: the number, from 0, of the argument that names the node
    /// it runs on, which must exist. None: it runs on the first node.
    std::optional<std::size_t> node_argument{};

    // What application_builder::command reads in `usage`.
    std::string name{};
    std::size_t arguments_least = 0;
    std::size_t arguments_most = 0;
};

/// Conditions over the application's own state type, for a command_definition:
/// `.precondition = when<written>(is_new)`.
template <typename State, typename Condition>
[[nodiscard]] std::function<bool(const std::any&, const command&)> when(Condition holds) {
    return [holds = std::move(holds)](const std::any& state, const command& asked) {
        return holds(std::any_cast<const State&>(state), asked);
    };
}
template <typename State, typename Change>
[[nodiscard]] std::function<void(std::any&, const command&, const response&)> then(Change change) {
    return [change = std::move(change)](std::any& state, const command& asked,
                                        const response& answer) {
        change(std::any_cast<State&>(state), asked, answer);
    };
}
template <typename State, typename Condition>
[[nodiscard]] std::function<std::optional<finding>(const std::any&, const command&,
                                                   const response&)>
must(Condition check) {
    return [check = std::move(check)](const std::any& state, const command& asked,
                                      const response& answer) {
        return check(std::any_cast<const State&>(state), asked, answer);
    };
}
template <typename State, typename Show>
[[nodiscard]] std::function<std::string(const std::any&, const command&, const response&)> shown_as(
    Show show) {
    return [show = std::move(show)](const std::any& state, const command& asked,
                                    const response& answer) {
        return show(std::any_cast<const State&>(state), asked, answer);
    };
}

// ---- what only this application suffers from ----------------------------------------------------

/// A row that the application adds to the table of faults: `fault byzantine n2 bitflip`, undone by
/// `fault end byzantine n2 bitflip`.
struct custom_fault {
    /// Its name and its words, which are counted. With NODE first it strikes that node, else every
    /// one that runs: `byzantine NODE [bitflip|diskloss]`.
    std::string usage;
    std::string about{};
    /// Strikes a node that runs, or undoes that (`ends`: also when all faults are lifted before the
    /// trial ends); gets the words behind NODE. An error ends the trial as a bad schedule.
    std::function<result<void>(node&, const std::vector<std::string>& words, bool ends)> strike{};
    /// Words for random schedules, behind NODE; the default: it is only written by hand.
    argument_generator words{};

    // What application_builder::custom_fault reads in `usage`.
    std::string name{};
    std::size_t words_least = 0;
    std::size_t words_most = 0;
    bool on_node = false;
};

// ---- the whole ---------------------------------------------------------------------------------

/// A kind of note that says what happened, in the account of a trial.
struct told_note {
    std::uint64_t type = 0;  ///< message_type::hash
    /// `leads in term 3`; nothing: this one is not worth telling.
    std::function<std::string(std::span<const std::byte>)> in_words;
};

/// Bounds of one trial; hitting one is the verdict `inconclusive`, never a hang.
struct trial_bounds {
    std::uint64_t events_max = 1'000'000;
    std::size_t pending_max = 1'000'000;
    std::size_t mailbox_max = 1'000'000;
    duration command_max = std::chrono::minutes(1);  ///< virtual time until a command must respond
    duration settle_max = std::chrono::seconds(30);  ///< virtual time after the last step
    /// For an application whose timers never end: it is at rest, too, once it has only repeated
    /// itself for so long, each message like the last one of its type from there to there, as
    /// heartbeats are. To be longer than any timeout that it keeps by itself, and over an overlay
    /// more than the 10 s after which a node that is alone joins again. 0: never.
    duration repeats_max{0};
};

/// A distributed program under test with its model: how a node starts, which commands exist, what
/// must hold. An immutable value; its functions must be pure but for what they do through the
/// context they are given, and may be called from several threads at once, each with worlds of its
/// own.
struct application {
    std::string name;
    std::string about;
    std::vector<parameter> parameters;
    std::size_t nodes_least = 1;
    std::size_t nodes_most = 1'000;
    std::size_t nodes_usual = 3;
    /// Spawns the actors of one node; called at its start and at each restart.
    std::function<void(node&, const settings&)> start;
    /// Of every node. A channel that is not declared has the default options.
    std::vector<channel_options> channels;
    std::vector<command_definition> commands;
    /// The steps of the undisturbed schedule.
    std::vector<step> workload;
    /// More of the workload, as code: runs after the steps of the schedule, which may be none. It
    /// must be a function of what the trial tells it.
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
    /// For the parameter `overlay`, besides those that everybody has.
    std::vector<overlay_row> overlays;
    /// What that parameter is unless it is given. With another than `none`, that is refused.
    std::string overlay_usual = "none";
    trial_bounds bounds;
    std::shared_ptr<const worklist_notes> annotations;  ///< null: none, and no worklist search

    application();
    application(const application&);
    application(application&&) noexcept;
    application& operator=(const application&);
    application& operator=(application&&) noexcept;
    ~application();

    [[nodiscard]] const command_definition* find_command(std::string_view) const;
    [[nodiscard]] const custom_fault* find_custom_fault(std::string_view) const;
};

/// Reads a fault step, whether the fault is everybody's or the application's own.
[[nodiscard]] result<read_fault> parse_fault(const application&, const fault_step&);

/// The parameters that every application has, with this one's defaults.
[[nodiscard]] std::vector<parameter> common_parameters(const application&);

/// A schedule of this application with its usual workload and no deviations. What the workload
/// asks of nodes that there are not with these parameters, it asks of the last one.
[[nodiscard]] schedule undisturbed(const application&,
                                   std::map<std::string, std::string> parameters = {});

/// The parameters of a reference, with defaults, or what is wrong with them.
[[nodiscard]] result<settings> settings_of(const application&, const application_reference&);

/// Whether `run` can make sense of a schedule: application, parameters, commands, nodes, faults and
/// actions exist. The error names the step or deviation and what was expected.
[[nodiscard]] result<void> check_schedule(const application&, const schedule&);

/// Writes an application part by part; see define_application.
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
    /// The same for each of these.
    application_builder& options(const std::vector<parameter>&);
    application_builder& on_start(std::function<void(node&, const settings&)>);
    /// Declares a channel for every node. Throws std::invalid_argument for options out of range.
    application_builder& channel(const channel_options&);

    /// The abstract state at the beginning, of any copyable type; commands and their conditions get
    /// it.
    application_builder& model(std::any initial);
    /// Throws std::invalid_argument for a usage without a name.
    application_builder& command(const command_definition&);
    /// The same for each of these.
    application_builder& commands(const std::vector<command_definition>&);
    /// The steps of the undisturbed schedule, as lines of the text form.
    application_builder& workload(const std::vector<std::string>& lines);
    application_builder& script(std::function<void(live_trial&)>);
    application_builder& commands_most(std::size_t);
    /// How many commands of a random workload may be under way at once. Without a call of this, up
    /// to three are in some trials, as long as the properties and the model accept that: if two
    /// commands that overlap violate them in a trial without faults, the search goes on with one
    /// client at a time and reports that it did. With 2 or more, such a trial is a violation, too.
    application_builder& clients_most(std::size_t);

    application_builder& always(std::string_view name, std::string_view about,
                                std::function<std::optional<finding>(const evidence&)>);
    /// The same for each of these.
    application_builder& always(const std::vector<property>&);
    /// Something that a search ought to see in some of its trials. Throws std::invalid_argument for
    /// the 65th.
    application_builder& sometimes(std::string_view name, std::string_view about,
                                   std::function<bool(const evidence&)>);
    /// The account of a trial, which `run` and `replay` print and `explore` of what it found, tells
    /// of such notes in these words, between commands and faults:
    /// `.tells<leads>([](const leads& it) { return "leads in term " + std::to_string(it.term); })`.
    /// The function is in <partita/trials/account.hpp>.
    template <described Note>
    application_builder& tells(std::function<std::string(const Note&)> in_words);
    application_builder& tells(told_note);
    /// A place in the code, `self.note(reached{name})`, that a search ought to reach.
    application_builder& reachable(std::string_view name, std::string_view about);

    /// A typed corruption: `rewrite n1 -> n2 prepared #1 as NAME`. The function is in
    /// <partita/trials/rewrite.hpp>.
    template <described Message>
    application_builder& rewrite(std::string_view name, std::function<void(Message&)> alter);
    application_builder& rewrite(std::string_view name, std::uint64_t type_hash,
                                 std::function<payload(std::span<const std::byte>)>);
    /// Throws std::invalid_argument for a usage without a name, a name that is taken, or no strike.
    application_builder& custom_fault(const partita::custom_fault&);
    /// A membership strategy of your own, to be chosen by `--set overlay=latest`, and by
    /// `node --overlay latest` on sockets: `.overlay(strategy_row<latest>("latest"))`.
    application_builder& overlay(const overlay_row&);
    /// For an application that is about overlays, and nothing without one.
    application_builder& overlay_usual(std::string_view name);
    application_builder& bounds(const trial_bounds&);
    /// For the worklist search.
    application_builder& annotate(const worklist_notes&);

    operator application() const { return made_; }

   private:
    application made_;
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
