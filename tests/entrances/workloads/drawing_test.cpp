#include <gtest/gtest.h>

#include <map>

#include <partita/workloads/drawing.hpp>

namespace partita::workloads::drawing_test {

std::vector<call> calls_of(const std::string& name, std::uint64_t seed, std::uint32_t growth) {
    repertoire offer{find_workload(name)};
    for (const operation& each : offer.workload->operations)
        offer.functions.push_back(each.function);
    random_source random(seed);
    std::vector<call> calls;
    for (const step& each : draw_steps(offer, random, growth)) {
        if (const auto* const line = std::get_if<command>(&each))
            calls.push_back(parse_call(*offer.workload, line->arguments).value());
    }
    return calls;
}

TEST(drawn_workload, writes_some_keys_only_once) {
    for (std::uint64_t seed = 0; seed < 10; ++seed) {
        std::map<int, int> updates;
        for (const call& each : calls_of("kv", seed, 20))
            updates[std::stoi(each.arguments.front())] += is_update(each) ? 1 : 0;
        EXPECT_TRUE(updates.contains(8));
        for (auto it = updates.lower_bound(8); it != updates.end(); ++it) EXPECT_EQ(it->second, 1);
    }
}

TEST(drawn_workload, can_do_without_overwrites) {
    const auto op = [](std::vector<std::string> words) -> step {
        return command{.node = {}, .name = call_command, .arguments = std::move(words)};
    };
    EXPECT_EQ(
        without_overwrites(*find_workload("kv"),
                           {op({"put", "1", "1"}), op({"put", "8", "2"}), op({"put", "1", "3"}),
                            op({"delete", "1"}), op({"get", "1"}), op({"get", "2"})}),
        (std::vector{op({"put", "8", "1"}), op({"put", "9", "2"}), op({"put", "10", "3"}),
                     op({"delete", "10"}), op({"get", "10"}), op({"get", "2"})}));
}

TEST(drawn_workload, reads_a_bounded_number_of_elements_for_each_call) {
    for (std::uint64_t seed = 0; seed < 5; ++seed) {
        const std::vector<call> calls = calls_of("set", seed, 200);
        std::size_t size = 0;
        std::size_t elements = 0;
        for (const call& each : calls) {
            size += is_update(each) ? 1 : 0;
            elements += is_update(each) ? 0 : size;
        }
        EXPECT_LT(elements, 50 * calls.size());
    }
}

}  // namespace partita::workloads::drawing_test
