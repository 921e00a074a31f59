#include <entrances/suites/failure_keeper.hpp>

#include <engine/replaying/counterexamples.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/schedule_source.hpp>
#include <engine/wording/failure.hpp>
#include <partita/corpus/corpus.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/host_names.hpp>

namespace partita::engine {
namespace {

std::string write_schedule(const schedule& input) {
    constexpr std::size_t digits = 8;
    const std::string text = to_text(with_host_names({{"n1", "program"}}, input));
    const std::string name = to_hex(mix_bits(name_hash(text))).substr(0, digits);
    const std::filesystem::path file = own_path(name + ".schedule");
    write_result(file, text);
    return file;
}

}  // namespace

failure_keeper::failure_keeper(std::string corpus_file, bool saves)
    : corpus_file_(std::move(corpus_file)), saves_(saves) {
    const auto store = corpus::open(corpus_file_, corpus::access::read);
    if (!store && store.error().code == error_code::not_found) return;
    if (!store) throw failure(store.error().message);
    for (counterexample& each : readable_entries(*store)) {
        if (const auto test = test_of(each.schedule)) stored_[*test].push_back(std::move(each));
    }
}

const std::vector<counterexample>& failure_keeper::stored_for(const listed_test& test) const {
    static const std::vector<counterexample> none;
    const auto entry = stored_.find({test.runner, test.name});
    return entry == stored_.end() ? none : entry->second;
}

kept_failure failure_keeper::keep(test_failure found, const test_search& search,
                                  std::uint64_t seed) const {
    kept_failure result{std::move(found)};
    const test_failure& own = result.found;
    if (own.schedule.application.name.empty()) return result;
    try {
        if (saves_ && fails_run(own.status)) {
            // Its trial forks, so the corpus is opened after it.
            const auto entry = own.stored_id.empty()
                                   ? std::optional(search.counterexample_for(own, seed))
                                   : std::nullopt;
            corpus store = value_or_throw(corpus::open(corpus_file_, corpus::access::write));
            const std::string id = entry ? entry->id : own.stored_id;
            if (!entry || !value_or_throw(store.add(*entry)))
                value_or_throw(store.set_status(id, counterexample_status::reproduces));
            result.id = short_id(store, id);
            return result;
        }
    } catch (const failure& error) {
        warn(std::string("warning: not saved: ") + error.what());
    } catch (const interrupted&) {
        // A file needs no further trial.
    }
    try {
        result.file = write_schedule(own.schedule);
    } catch (const failure&) {
        // The report then has the whole schedule.
    }
    return result;
}

void failure_keeper::update_statuses(const test_findings& findings) const try {
    if (!saves_ || (findings.fixed_ids.empty() && findings.stale_ids.empty())) return;
    corpus store = value_or_throw(corpus::open(corpus_file_, corpus::access::write));
    for (const std::string& each : findings.fixed_ids)
        value_or_throw(store.set_status(each, counterexample_status::fixed));
    for (const std::string& each : findings.stale_ids)
        value_or_throw(store.set_status(each, counterexample_status::stale));
} catch (const failure& error) {
    warn(std::string("warning: not saved: ") + error.what());
}

}  // namespace partita::engine
