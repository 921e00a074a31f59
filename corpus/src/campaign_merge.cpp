#include <partita/corpus/campaign_results.hpp>

#include <algorithm>
#include <array>
#include <map>

#include <partita/text/quote.hpp>

#include "rows.hpp"

namespace partita {
namespace {

/// Abbreviates a digest for messages.
std::string short_digest(const std::string& digest) { return digest.substr(0, 12); }

[[noreturn]] void refuse(const named_results& input, const std::string& reason) {
    throw detail::failure(error{error_code::conflict, input.name + ": " + reason});
}

void check_compatible(const named_results& first, const named_results& other) {
    if (other.results.campaign != first.results.campaign) {
        refuse(other, "from a different campaign (" + short_digest(other.results.campaign) +
                          ") than " + first.name + " (" + short_digest(first.results.campaign) +
                          ")" +
                          (other.results.learned.empty() ? "" : ", or continues another one"));
    }
    if (other.results.program != first.results.program) {
        refuse(other, "written by a different program (" + other.results.program + ") than " +
                          first.name + " (" + first.results.program + ")");
    }
    const auto& shards = first.results.shards;
    const auto& others = other.results.shards;
    if (!shards.empty() && !others.empty() && shards[0].count != others[0].count) {
        refuse(other, "shard " + to_text(others[0]) + " overlaps " + first.name +
                          ", which is shard " + to_text(shards[0]));
    }
}

/// Returns the files that any of the shards has read. Fails if two have read different contents.
std::map<std::string, std::string> joined_inputs(const std::vector<named_results>& shards) {
    std::map<std::string, std::string> digests;
    std::map<std::string, const named_results*> readers;
    for (const named_results& each : shards) {
        for (const auto& [path, digest] : each.results.inputs) {
            const named_results* const first = readers.emplace(path, &each).first->second;
            std::string& earlier = digests.emplace(path, digest).first->second;
            // That file lists all libraries of a computer, and `DIRECTORY/*` all names there. The
            // files in use have their own digests.
            if (earlier != digest && path != "/etc/ld.so.cache" && !path.ends_with('*'))
                refuse(each, "tested a different " + escaped(path) + " than " + first->name);
            earlier = std::min(earlier, digest);
        }
    }
    return digests;
}

/// Adds units. Fails if a duplicate has a different result.
void add_units(const named_results& input, std::map<std::uint64_t, campaign_unit>& units) {
    for (const campaign_unit& each : input.results.units) {
        const auto [entry, is_new] = units.emplace(each.number, each);
        if (!is_new && entry->second != each) {
            refuse(input, "'" + each.command +
                              "' has a different result in an earlier file: the application "
                              "is nondeterministic");
        }
    }
}

void add_findings(const std::vector<counterexample>& findings,
                  std::map<std::string, counterexample>& by_id) {
    for (const counterexample& each : findings) {
        const auto [entry, is_new] = by_id.emplace(each.id, each);
        if (!is_new) entry->second = detail::store::merged(entry->second, each);
    }
}

template <typename Map>
auto values_of(Map map) {
    std::vector<typename Map::mapped_type> values;
    values.reserve(map.size());
    for (auto& [key, value] : map) values.push_back(std::move(value));
    return values;
}

/// Returns the union of the shards, or an empty list if it is complete.
std::vector<campaign_shard> joined_shards(const std::vector<named_results>& inputs) {
    std::vector<campaign_shard> shards;
    for (const named_results& each : inputs) {
        if (each.results.shards.empty()) return {};
        shards.insert(shards.end(), each.results.shards.begin(), each.results.shards.end());
    }
    std::sort(shards.begin(), shards.end());
    shards.erase(std::unique(shards.begin(), shards.end()), shards.end());
    return shards.size() == shards.front().count ? std::vector<campaign_shard>{} : shards;
}

}  // namespace

std::string to_text(const campaign_shard& shard) {
    return std::to_string(shard.number) + "/" + std::to_string(shard.count);
}

std::vector<std::uint64_t> units_of(const campaign_shard& shard, std::uint64_t units) {
    std::vector<std::uint64_t> numbers;
    for (std::uint64_t each = shard.number - 1; each < units; each += shard.count)
        numbers.push_back(each);
    return numbers;
}

std::string_view to_text(unit_end end) {
    constexpr std::array names{"complete", "cut short", "nondeterministic",
                               "idle",     "not run",   "holds on the base"};
    return names.at(static_cast<std::size_t>(end));
}

void add_unit(campaign_results& results, campaign_unit unit,
              const std::vector<counterexample>& found) {
    for (const counterexample& each : found) {
        unit.found.push_back(each.id);
        const auto it = std::ranges::lower_bound(results.found, each.id, {}, &counterexample::id);
        if (it == results.found.end() || it->id != each.id) {
            results.found.insert(it, each);
        } else {
            *it = detail::store::merged(*it, each);
        }
    }
    std::sort(unit.found.begin(), unit.found.end());
    unit.found.erase(std::unique(unit.found.begin(), unit.found.end()), unit.found.end());
    results.units.push_back(std::move(unit));
}

std::vector<campaign_shard> missing_shards(const campaign_results& results) {
    std::vector<campaign_shard> missing;
    if (results.shards.empty()) return missing;
    const std::uint64_t count = results.shards.front().count;
    for (std::uint64_t number = 1; number <= count; ++number) {
        const campaign_shard each{number, count};
        if (!std::binary_search(results.shards.begin(), results.shards.end(), each))
            missing.push_back(each);
    }
    return missing;
}

result<campaign_results> merged(std::vector<named_results> inputs) {
    // Compare against a sharded input: complete results cannot reveal an overlap.
    const auto sharded = std::find_if(inputs.begin(), inputs.end(), [](const named_results& each) {
        return !each.results.shards.empty();
    });
    const named_results& first = sharded == inputs.end() ? inputs.front() : *sharded;
    return detail::as_result([&] {
        // First, because a different file also changes the digest of the campaign.
        auto files = joined_inputs(inputs);
        std::map<std::uint64_t, campaign_unit> units;
        std::map<std::string, counterexample> found;
        for (const named_results& each : inputs) {
            check_compatible(first, each);
            add_units(each, units);
            add_findings(each.results.found, found);
        }
        campaign_results total = first.results;
        total.shards = joined_shards(inputs);
        total.units = values_of(std::move(units));
        total.found = values_of(std::move(found));
        total.inputs = std::move(files);
        for (const named_results& each : inputs) merge(total.learned, each.results.learned);
        return total;
    });
}

}  // namespace partita
