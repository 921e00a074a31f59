#include <cli/campaign/unit_outcome.hpp>

#include <algorithm>
#include <utility>

#include <partita/text/number.hpp>

namespace partita::cli {

void add_failures(unit_outcome& outcome, const std::vector<sent_finding>& findings) {
    for (const sent_finding& each : findings) {
        if (std::ranges::count(outcome.found, each.id, &counterexample::id) != 0) continue;
        outcome.found.push_back(each);
        outcome.unit.failing += each.status == counterexample_status::stale ? 0 : 1;
    }
}

unit_outcome resumed_outcome(const unit_outcome& first, unit_outcome rest) {
    campaign_unit& unit = rest.unit;
    unit.trials += first.unit.trials;
    unit.inconclusive += first.unit.inconclusive;
    unit.digest = mix_bits(first.unit.digest ^ unit.digest);
    unit.excuses.add(first.unit.excuses);
    if (unit.end == unit_end::complete && first.unit.end != unit_end::complete) {
        unit.end = first.unit.end;
        unit.note = first.unit.note;
    }
    if (unit.end == unit_end::complete) {
        unit.note += "stopped after " + counted(first.unit.trials, "trial") +
                     ", and continued with other random choices\n";
    }
    add_failures(rest, first.found);
    merge(rest.learned, first.learned);
    return rest;
}

unit_progress::unit_progress(partita::engine::resume_file& file,
                             const std::filesystem::path& directory)
    : file_(file) {
    partita::engine::input_files inputs;
    while (const auto block = file.next()) {
        unit_outcome stored;
        if (!decode(*block, stored)) continue;
        inputs.insert(stored.inputs.begin(), stored.inputs.end());
        replace(std::move(stored));
    }
    // The log of the command that was killed must not cost its progress.
    std::erase_if(inputs, partita::engine::is_listing);
    if (!partita::engine::changed_input(inputs, directory)) return;
    file.rewind();
    outcomes_.clear();
}

void unit_progress::add(unit_outcome outcome) {
    payload bytes;
    encode(bytes, outcome);
    (void)file_.append(bytes.bytes());
    replace(std::move(outcome));
}

void unit_progress::replace(unit_outcome outcome) {
    unit_outcome& entry = outcomes_[outcome.unit.number];
    outcome.inputs.merge(entry.inputs);
    entry = std::move(outcome);
}

bool unit_progress::is_finished(std::uint64_t number) const {
    const unit_outcome* const outcome = outcome_of(number);
    return outcome != nullptr && !outcome->is_checkpoint;
}

const unit_outcome* unit_progress::outcome_of(std::uint64_t number) const {
    const auto entry = outcomes_.find(number);
    return entry == outcomes_.end() ? nullptr : &entry->second;
}

}  // namespace partita::cli
