// A queue. It grows, so that it holds elements when a fault begins.

#include <set>

#include "rows.hpp"

namespace partita::workloads {
namespace {

std::vector<call> one_final_dequeue(const workload& row, const std::vector<call>&) {
    return {{&row.at("dequeue")}};
}

/// Each `dequeue` with an unknown outcome may have taken one element.
std::optional<std::string> lost_enqueue(const client_history& earlier,
                                        const client_history& finals) {
    std::set<history_value> returned;
    std::size_t unseen = 0;
    for (const client_history* const part : {&earlier, &finals}) {
        for (const client_operation& each : *part) {
            if (each.function != "dequeue") continue;
            if (each.outcome == response_kind::ok) returned.insert(each.result);
            unseen += each.outcome == response_kind::unknown ? 1 : 0;
        }
    }
    for (const client_operation& each : earlier) {
        if (each.function != "enqueue" || !is_acknowledged(each) ||
            returned.contains(each.argument) || unseen-- > 0)
            continue;
        return final_call_text(finals.back()) +
               (finals.back().result.nothing() ? " found nothing" : " kept repeating elements") +
               ", and no `dequeue` returned the element of " + cited(each);
    }
    return std::nullopt;
}

}  // namespace

workload queue_row() {
    return {.name = "queue",
            .summary = "enqueues numbers, and dequeues them in order",
            .operations = {{.function = "enqueue", .arguments = {unique_value()}, .weight = 2},
                           {.function = "dequeue", .reply = reply_form::value, .is_removal = true}},
            .model = "queue",
            .consistency = "linearizable",
            .final_calls = one_final_dequeue,
            .repeats_until_empty = true,
            .lost_update = lost_enqueue};
}

workload unordered_queue_row() {
    workload row = queue_row();
    row.model = "unordered-queue";
    row.consistency = "exactly-once";
    row.contracts = {"unordered", "exactly-once", "exactly-once unordered"};
    return row;
}

workload redelivering_queue_row() {
    workload row = unordered_queue_row();
    row.consistency = "at-least-once";
    row.contracts = {"at-least-once", "at-least-once unordered"};
    return row;
}

}  // namespace partita::workloads
