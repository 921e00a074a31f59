#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <partita/text/digest_table.hpp>

namespace digest_table_test {

using partita::digest_table;

TEST(digest_table, accepts_any_digest_including_zero) {
    digest_table<std::string> table;
    for (const std::uint64_t digest : {0ULL, 1ULL, ~0ULL}) {
        EXPECT_EQ(table.find(digest), nullptr);
        const auto inserted = table.insert(digest);
        EXPECT_TRUE(inserted.fresh);
        inserted.value = std::to_string(digest);
        EXPECT_FALSE(table.insert(digest).fresh);
        EXPECT_EQ(*table.find(digest), std::to_string(digest));
    }
    EXPECT_EQ(table.size(), 3U);
    table.clear();
    EXPECT_EQ(table.size(), 0U);
    EXPECT_EQ(table.find(0), nullptr);
    EXPECT_EQ(table.find(1), nullptr);
    EXPECT_TRUE(table.insert(0).fresh);
}

TEST(digest_table, works_as_a_set) {
    digest_table<std::monostate> digests;
    std::uint64_t fresh = 0;
    for (std::uint64_t number = 0; number < 10'000; ++number) {
        fresh += digests.insert(number % 1'000).fresh ? 1 : 0;
    }
    EXPECT_EQ(fresh, 1'000U);
    EXPECT_EQ(digests.size(), 1'000U);
}

RC_GTEST_PROP(digest_table, behaves_like_a_map, ()) {
    // Few distinct, adjacent digests, so that probe sequences collide.
    const auto step = rc::gen::pair(rc::gen::inRange(0, 8), rc::gen::inRange<std::uint64_t>(0, 60));
    const auto steps = *rc::gen::container<std::vector<std::pair<int, std::uint64_t>>>(step);
    digest_table<std::size_t> table;
    std::map<std::uint64_t, std::size_t> model;
    for (std::size_t index = 0; index < steps.size(); ++index) {
        const auto [action, digest] = steps[index];
        if (action == 0) {
            RC_ASSERT(table.erase(digest) == (model.erase(digest) != 0));
        } else if (action == 1 && digest == 0) {
            table.clear();
            model.clear();
        } else {
            RC_ASSERT(table.insert(digest).fresh == model.insert({digest, 0}).second);
            *table.find(digest) = model[digest] = index;
        }
        RC_ASSERT(table.size() == model.size());
        for (std::uint64_t each = 0; each < 60; ++each) {
            const std::size_t* const found = table.find(each);
            const auto expected = model.find(each);
            RC_ASSERT((found == nullptr) == (expected == model.end()));
            if (found != nullptr) RC_ASSERT(*found == expected->second);
        }
    }
}

}  // namespace digest_table_test
