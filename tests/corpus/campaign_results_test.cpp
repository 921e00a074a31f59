// Merging the results of shards: in any order, with duplicates, and with bad files.

#include <algorithm>
#include <map>
#include <numeric>

#include <any_draws.hpp>
#include <partita/corpus/campaign_results.hpp>

#include "findings.hpp"

namespace partita::campaign_results_test {

using test::any_below;
using test::any_chance;
using test::finding;
using test::message_of;
using test::scratch_directory;

constexpr std::uint64_t ordinals = 4;

/// The result of unit `number` in any shard. Several units may find the same counterexample.
campaign_unit unit(std::uint64_t number, std::uint64_t found) {
    campaign_unit entry;
    entry.number = number;
    entry.command = "explore a --seed " + std::to_string(number);
    entry.trials = 100 + number;
    entry.digest = ~number;
    entry.failing = found == 0 ? 0 : 1;
    if (found != 0) entry.found = {finding(found).id};
    if (number % 7 == 3) entry.end = unit_end::cut_short;
    return entry;
}

counterexample finding_of(std::uint64_t number, std::uint64_t found) {
    counterexample entry = finding(found);
    entry.provenance = {"random", std::to_string(number), "partita", ""};
    return entry;
}

/// A campaign whose unit k finds counterexample number `found[k]`, or nothing at 0.
campaign_results shard_of(const campaign_shard& shard, const std::vector<std::uint64_t>& found) {
    campaign_results results{
        std::string(64, 'a'), "partita", {{"explore a", found.size()}}, {}, {}, {}};
    if (shard.count > 1) results.shards = {shard};
    std::map<std::string, counterexample> all;
    for (const std::uint64_t each : units_of(shard, found.size())) {
        results.units.push_back(unit(each, found[each]));
        if (found[each] == 0) continue;
        const counterexample one = finding_of(each, found[each]);
        const auto [place, fresh] = all.emplace(one.id, one);
        if (!fresh && one.provenance.seed < place->second.provenance.seed) place->second = one;
    }
    for (auto& [id, one] : all) results.found.push_back(std::move(one));
    return results;
}

std::string bytes(const campaign_results& results) {
    const auto encoded = to_corpus_bytes(results);
    EXPECT_EQ(message_of(encoded), "ok");
    return encoded.value_or("");
}

TEST(campaign_results, of_merged_shards_equal_one_run_byte_for_byte) {
    test::expect_always([] {
        std::vector<std::uint64_t> found(any_below(20));
        for (std::uint64_t& each : found) each = any_chance(40) ? 1 + any_below(ordinals) : 0;
        const std::uint64_t count = 1 + any_below(6);
        std::vector<named_results> files;
        for (std::uint64_t number = 1; number <= count; ++number)
            files.push_back({"shard", shard_of({number, count}, found)});
        for (std::size_t twice = any_below(3); twice > 0; --twice)
            files.push_back(files[any_below(files.size())]);
        for (std::size_t remaining = files.size(); remaining > 1; --remaining)
            std::swap(files[remaining - 1], files[any_below(remaining)]);
        // Some of them first, and then the rest.
        const auto middle =
            files.begin() + static_cast<std::ptrdiff_t>(1 + any_below(files.size()));
        std::vector<named_results> rest(middle, files.end());
        files.erase(middle, files.end());
        rest.push_back({"some", merged(files).value()});
        const auto all = merged(rest);
        RC_ASSERT(message_of(all) == "ok");
        const campaign_results whole = shard_of({1, 1}, found);
        RC_ASSERT(*all == whole);
        RC_ASSERT(bytes(*all) == bytes(whole));
    });
}

TEST(campaign_results, round_trip_through_a_corpus_file) {
    const scratch_directory scratch;
    const campaign_results shard = shard_of({2, 3}, {0, 1, 0, 0, 2, 0, 0, 1});
    test::write_bytes(scratch / "a.db", bytes(shard));
    const auto read = read_campaign_results(scratch / "a.db");
    ASSERT_EQ(message_of(read), "ok");
    EXPECT_TRUE(*read == shard);
    EXPECT_EQ(test::opened(scratch / "a.db", corpus::access::read).list(), shard.found);
    EXPECT_EQ(missing_shards(*read), (std::vector<campaign_shard>{{1, 3}, {3, 3}}));
}

TEST(campaign_results, that_do_not_match_are_reported) {
    const std::vector<std::uint64_t> found{0, 1, 0, 2, 0, 0};
    const auto refused = [&](campaign_results other) {
        return message_of(merged({{"a.db", shard_of({1, 4}, found)}, {"b.db", std::move(other)}}));
    };
    EXPECT_EQ(refused(shard_of({2, 4}, found)), "ok");
    EXPECT_EQ(refused(shard_of({1, 1}, found)), "ok") << "a whole campaign has all of its shards";
    EXPECT_EQ(refused(shard_of({2, 3}, found)),
              "b.db: shard 2/3 overlaps a.db, which is shard 1/4");
    campaign_results other = shard_of({2, 4}, found);
    other.campaign = std::string(64, 'b');
    EXPECT_EQ(refused(other),
              "b.db: from a different campaign (bbbbbbbbbbbb) than a.db (aaaaaaaaaaaa)");
    other = shard_of({2, 4}, found);
    other.program = "partita 2";
    EXPECT_EQ(refused(other),
              "b.db: written by a different program (partita 2) than a.db (partita)");
    other = shard_of({1, 4}, found);
    other.units[0].digest = 0;
    EXPECT_EQ(refused(other),
              "b.db: 'explore a --seed 0' has a different result in an earlier file: the "
              "application is nondeterministic");
}

TEST(campaign_results, in_a_truncated_file_are_rejected) {
    const scratch_directory scratch;
    const std::string whole = bytes(shard_of({2, 3}, {0, 1, 0, 0, 2, 0, 0, 1}));
    for (std::size_t size = 0; size < whole.size(); size += size < 200 ? 7 : 1'000) {
        test::write_bytes(scratch / "cut.db", whole.substr(0, size));
        const std::string message = message_of(read_campaign_results(scratch / "cut.db"));
        EXPECT_TRUE(message.find("cut.db: ") != std::string::npos) << size << ": " << message;
    }
}

TEST(campaign_results, that_are_incomplete_or_missing_are_reported) {
    const scratch_directory scratch;
    campaign_results shard = shard_of({1, 2}, {1, 1, 1, 1});
    shard.units.pop_back();
    test::write_bytes(scratch / "a.db", bytes(shard));
    EXPECT_TRUE(message_of(read_campaign_results(scratch / "a.db"))
                    .ends_with("a.db: damaged: has 1 unit of work, expected 2"));
    ASSERT_EQ(test::opened(scratch / "plain.db").add(finding()), true);
    EXPECT_TRUE(message_of(read_campaign_results(scratch / "plain.db"))
                    .ends_with("plain.db: a corpus without campaign results (use corpus merge)"));
}

}  // namespace partita::campaign_results_test
