#include <partita/workloads/table.hpp>

#include <algorithm>
#include <cctype>

#include <partita/text/assert.hpp>

#include "rows.hpp"

namespace partita::workloads {

const std::vector<workload>& table() {
    static const std::vector<workload> rows{
        set_row(),        register_row(), key_value_row(), queue_row(),       counter_row(),
        unique_ids_row(), lock_row(),     bank_row(),      list_append_row(), log_row()};
    return rows;
}

const std::vector<workload>& contract_table() {
    static const std::vector<workload> rows{unordered_queue_row(), redelivering_queue_row(),
                                            owned_lock_row(), fenced_lock_row()};
    return rows;
}

const workload* find_workload(std::string_view name) {
    const auto row = std::ranges::find(table(), name, &workload::name);
    return row == table().end() ? nullptr : &*row;
}

std::string operation::usage() const {
    std::string text = function;
    for (const argument& each : arguments) {
        if (each.kind == argument_kind::micro_operations) return text + " OPERATION ...";
        text += ' ';
        for (const char character : each.name) text += static_cast<char>(std::toupper(character));
    }
    return text;
}

const operation* workload::find(std::string_view function) const {
    const auto match = std::ranges::find(operations, function, &operation::function);
    return match == operations.end() ? nullptr : &*match;
}

const operation& workload::at(std::string_view function) const {
    const operation* const match = find(function);
    PARTITA_ASSERT(match != nullptr);
    return *match;
}

const history_checker& workload::checker() const { return checker_named(model, consistency); }

const history_checker& checker_named(std::string_view model, std::string_view consistency) {
    const auto match = std::ranges::find_if(history_checkers(), [&](const history_checker& it) {
        return it.model == model && it.consistency == consistency;
    });
    PARTITA_ASSERT(match != history_checkers().end());
    return *match;
}

argument_generator generator_of(const operation& definition) {
    if (definition.arguments.empty()) return no_arguments();
    argument_generator all;
    for (const argument& each : definition.arguments)
        all = all ? each_of(all, each.values) : each.values;
    return all;
}

argument unique_value() { return {"value", argument_kind::unique, one_integer(0, 99)}; }

std::vector<call> one_final_read(const workload& row, const std::vector<call>&) {
    return {{&row.at("read")}};
}

}  // namespace partita::workloads
