#include "commands.hpp"

#include <cli/command_line/stored_commands.hpp>

namespace partita::cli {

void add_usual_commands(declaration& parser, session& invocation, const optional_parts& parts) {
    for (const auto add : {add_new, add_list, add_faults}) add(parser, invocation);
    add_run(parser, invocation, parts.run_wrapper);
    add_explore(parser, invocation, parts.code_mapper);
    for (const auto add :
         {add_exhaust, add_replay, add_why, add_logs, add_shrink, add_corpus, add_regress,
          add_campaign, add_bisect, add_trace, add_check, add_node, add_ask, add_members,
          add_switch, add_retire, add_cluster, add_completion}) {
        add(parser, invocation);
    }
}

}  // namespace partita::cli
