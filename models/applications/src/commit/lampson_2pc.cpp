#include <partita/applications/commit.hpp>

#include "coordinator.hpp"

namespace partita::commit {
namespace {

/// A participant has no timer: one that misses the decision waits indefinitely.
class lampson : public coordinator {
   public:
    using accepts = messages<broadcast, prepare, prepared, precommit_ack, commit, commit_ack, abort,
                             abort_ack, coordinator_timeout>;
    using coordinator::coordinator;
    using coordinator::on_message;

    void on_message(context& self, const prepare& request) {
        stage(request);
        self.send(self.sender(), prepared{request.id});
    }
    void on_message(context& self, const commit& order) {
        (void)deliver(self, order.id);
        self.send(self.sender(), commit_ack{order.id});
    }
    void on_message(context& self, const abort& order) {
        has_aborted(order.id);
        self.send(self.sender(), abort_ack{order.id});
    }
};

/// Filibuster's partisan-annotations-lampson_2pc and partisan-causality-lampson_2pc. The causality
/// entries keep their order, because Filibuster enforces only the last. The count 3 is the number
/// of remote participants, so this assumes four nodes.
worklist_notes notes_on_lampson() {
    return {.protocol = {.annotations = {{"prepared", {{"prepare", 1}}},
                                         {"commit", {{"prepared", 3}}},
                                         {"ok", {{"prepared", 3}}},
                                         {"commit_ack", {{"commit", 1}}},
                                         {"abort_ack", {{"abort", 1}}}},
                         .causality = {{"commit_ack", {}},
                                       {"abort_ack", {}},
                                       {"prepared", {"commit", "ok"}},
                                       {"commit", {"commit_ack"}},
                                       {"abort", {"abort_ack"}},
                                       {"prepare", {"prepared"}}}}};
}

}  // namespace

application lampson_2pc() {
    return commit_application("lampson-2pc", "two-phase commit; participants have no timer")
        .on_start([](node& here, const settings& settings) {
            here.spawn<lampson>("commit", coordinator::rules{.ignores_late_commits =
                                                                 ignores_late_commits(settings)});
        })
        .annotate(notes_on_lampson());
}

}  // namespace partita::commit
