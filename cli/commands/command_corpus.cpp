#include <filesystem>
#include <memory>

#include <partita/corpus/corpus.hpp>
#include <partita/schedules/codec.hpp>

#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include "commands.hpp"
#include "corpus_actions.hpp"

namespace partita::cli {
namespace {

struct corpus_arguments : corpus_action {
    std::vector<std::string> targets;
    std::string target;
    corpus_filter filter;
    worker_options workers;
    std::optional<std::string> out;
    bool all = false;
};
using shared_arguments = std::shared_ptr<corpus_arguments>;

/// Declares one action of `corpus` with the common options.
declaration action(declaration& parser, session& invocation, const shared_arguments& args,
                   const std::string& name, const std::string& help, const std::string& example,
                   const auto& handler) {
    declaration command = parser.sub(name, help, invocation.program + " corpus " + example);
    declare_corpus(command, args->file);
    command.toggle("--json", "Print JSON", args->json);
    command.runs(invocation, args, handler);
    return command;
}

void declare(declaration& parser, corpus_filter& filter) {
    parser.word({"--application", "NAME", "Only entries of this application"}, filter.application);
    parser.word({"--property", "NAME", "Only entries that violate this property"}, filter.property);
    parser.word({"--status", "STATUS", "Only this status: open, reproduces, fixed or stale"},
                filter.status);
    parser.word({"--before", "DATE", "Only entries found before DATE, such as 2026-12-01"},
                filter.before);
}

void add_readers(declaration& parser, session& invocation) {
    auto args = std::make_shared<corpus_arguments>();
    declaration command =
        action(parser, invocation, args, "list", "List counterexamples", "list --json",
               [](const corpus_arguments& it) { return list_corpus(it, it.filter); });
    declare(command, args->filter);

    args = std::make_shared<corpus_arguments>();
    action(parser, invocation, args, "show", "Print one counterexample in export format",
           "show 3f9c", [](const corpus_arguments& it) { return show_entry(it, it.target); })
        .word({"ID", "", "Id prefix, at least four digits", true}, args->target);

    args = std::make_shared<corpus_arguments>();
    command = action(parser, invocation, args, "export", "Write each counterexample to a text file",
                     "export --all --out regressions", [](const corpus_arguments& read) {
                         if (read.all != read.target.empty())
                             throw failure("corpus export: expected an ID or --all");
                         return export_entries(read, read.target, *read.out);
                     });
    command.word({"ID", "", "Id prefix, at least four digits"}, args->target);
    command.toggle("--all", "Export all counterexamples", args->all);
    command.word({"--out", "DIR", "Output directory; created if missing", true}, args->out);
}

void add_writers(declaration& parser, session& invocation) {
    auto args = std::make_shared<corpus_arguments>();
    declaration command =
        action(parser, invocation, args, "add", "Run a schedule and keep it if it does not hold",
               "add lost.schedule", [](const session& program, const corpus_arguments& it) {
                   return add_file(program, it, it.target, isolation_of(it.workers));
               });
    command.word({"FILE", "", "A schedule file", true}, args->target);
    declare(command, args->workers, false);

    args = std::make_shared<corpus_arguments>();
    command = action(
        parser, invocation, args, "remove", "Remove counterexamples by id or filter", "remove 3f9c",
        [](const corpus_arguments& it) { return remove_entries(it, it.target, it.filter); });
    command.word({"ID", "", "Id prefix, at least four digits"}, args->target);
    declare(command, args->filter);

    args = std::make_shared<corpus_arguments>();
    action(parser, invocation, args, "import", "Add exported files",
           "import regressions/*.schedule",
           [](const corpus_arguments& it) { return import_files(it, it.targets); })
        .words({"FILE", "", "Files written by corpus export", true}, args->targets);

    args = std::make_shared<corpus_arguments>();
    action(parser, invocation, args, "merge", "Add all entries of another corpus", "merge other.db",
           [](const corpus_arguments& it) { return merge_corpus(it, it.target); })
        .word({"FILE", "", "The other corpus", true}, args->target);
}

}  // namespace

void add_corpus(declaration& parser, session& invocation) {
    declaration command = parser.sub("corpus", "Inspect and edit the store of counterexamples",
                                     invocation.program + " corpus list");
    command.needs_sub();
    add_readers(command, invocation);
    add_writers(command, invocation);
}

}  // namespace partita::cli
