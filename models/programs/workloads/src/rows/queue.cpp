// A queue. It grows, so that it holds elements when a fault begins.

#include "rows.hpp"

namespace partita::workloads {
namespace {

std::vector<call> one_final_dequeue(const workload& row, const std::vector<call>&) {
    return {{&row.at("dequeue")}};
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
            .repeats_until_empty = true};
}

}  // namespace partita::workloads
