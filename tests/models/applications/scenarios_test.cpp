// Runs every scenario under tests/scenarios and compares it with its expected output.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include <gtest/gtest.h>
#include <test_paths.hpp>

#if __has_include(<partita/applications/libraft.hpp>)
#include <partita/applications/libraft.hpp>
#endif
#include <partita/applications/stock.hpp>
#include <partita/trials/run.hpp>
#include <partita/trials/scenario.hpp>

namespace scenarios_test {

using namespace partita;

const std::map<std::string, application>& applications() {
    static const std::map<std::string, application> all = [] {
        std::map<std::string, application> by_name;
        for (application each : stock_applications()) by_name[each.name] = std::move(each);
#if __has_include(<partita/applications/libraft.hpp>)
        by_name["libraft"] = libraft::replicated_list();
#endif
        return by_name;
    }();
    return all;
}

std::vector<std::string> files() {
    const std::filesystem::path root = std::filesystem::path(test::source_dir) / "tests/scenarios";
    std::vector<std::string> all;
    for (const auto& each : std::filesystem::recursive_directory_iterator(root)) {
        if (each.path().extension() == ".scenario")
            all.push_back(std::filesystem::relative(each.path(), root).string());
    }
    std::sort(all.begin(), all.end());
    return all;
}

std::string text_of(const std::string& file) {
    std::ifstream in(std::string(test::source_dir) + "/tests/scenarios/" + file);
    std::stringstream text;
    text << in.rdbuf();
    return text.str();
}

std::string test_name(const testing::TestParamInfo<std::string>& entry) {
    std::string name = entry.param.substr(0, entry.param.rfind('.'));
    std::replace_if(
        name.begin(), name.end(),
        [](unsigned char character) { return std::isalnum(character) == 0; }, '_');
    return name;
}

class scenarios : public testing::TestWithParam<std::string> {
   protected:
    void SetUp() override {
        if (GetParam().starts_with("libraft/") && !applications().contains("libraft"))
            GTEST_SKIP() << "needs libraft 0.15";
    }

    [[nodiscard]] scenario read() const {
        auto loaded = parse_scenario(text_of(GetParam()), "tests/scenarios/" + GetParam());
        if (!loaded) throw std::runtime_error(loaded.error().message);
        return *std::move(loaded);
    }
};

TEST_P(scenarios, produce_the_expected_output) {
    scenario it = read();
    ASSERT_TRUE(it.has_expectations()) << "nothing after ----";
    const auto entry = applications().find(it.schedule.application.name);
    ASSERT_NE(entry, applications().end());
    it.note_formats = entry->second.told;
    const outcome trial = run(entry->second, it.schedule);
    const auto wrong = mismatch(it, trial);
    EXPECT_FALSE(wrong) << it.source << ":" << wrong->line << "\n" << wrong->message;
}

TEST_P(scenarios, have_a_comment_and_at_most_twelve_steps) {
    const scenario it = read();
    EXPECT_TRUE(it.text.starts_with("# ")) << "no story";
    EXPECT_LE(it.schedule.steps.size() + it.schedule.deviations.size(), 12U);
}

INSTANTIATE_TEST_SUITE_P(all, scenarios, testing::ValuesIn(files()), test_name);

}  // namespace scenarios_test
