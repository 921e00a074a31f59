#include <entrances/suites/unreached_file.hpp>

#include <filesystem>
#include <iterator>
#include <sstream>
#include <string>

#include <engine/replaying/files.hpp>
#include <engine/wording/failure.hpp>
#include <partita/text/files.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine {
namespace {

std::filesystem::path unreached_path() {
    return std::filesystem::path(suite_directory) / "unreached";
}

std::string unreached_key_of(const listed_test& test) {
    return to_hex(name_hash(test.runner + '\0' + test.name));
}

std::set<std::string> read_unreached_keys() try {
    std::istringstream words(read_file(unreached_path()));
    return {std::istream_iterator<std::string>(words), {}};
} catch (const failure&) {
    return {};
}

}  // namespace

std::set<std::size_t> load_unreached(const std::vector<listed_test>& tests) {
    const std::set<std::string> keys = read_unreached_keys();
    std::set<std::size_t> indices;
    for (std::size_t index = 0; index < tests.size(); ++index) {
        if (keys.contains(unreached_key_of(tests[index]))) indices.insert(index);
    }
    return indices;
}

void save_unreached(const std::vector<listed_test>& tests,
                    const std::set<std::size_t>& indices) try {
    const std::set<std::string> before = read_unreached_keys();
    std::set<std::string> keys = before;
    for (const listed_test& each : tests) keys.erase(unreached_key_of(each));
    for (const std::size_t each : indices) keys.insert(unreached_key_of(tests[each]));
    if (keys == before) return;
    std::string text;
    for (const std::string& each : keys) text += each + "\n";
    write_result(own_path(unreached_path().filename()), text);
} catch (const failure&) {
    // The next command begins with the first test.
}

}  // namespace partita::engine
