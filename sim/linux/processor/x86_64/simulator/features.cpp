#include <cpuid.h>

#include <array>

#include "../../simulator.hpp"

namespace partita::detail {

std::vector<std::string> real_features() {
    std::vector<std::string> names;
    enum output : std::uint8_t { ebx = 1, ecx, edx };
    struct feature {
        const char* name;
        unsigned leaf;
        output word;
        unsigned bit;
    };
    // Those by which libraries select their code.
    constexpr feature features[] = {
        {"sse3", 1, ecx, 0},        {"pclmul", 1, ecx, 1},    {"ssse3", 1, ecx, 9},
        {"fma", 1, ecx, 12},        {"sse4.1", 1, ecx, 19},   {"sse4.2", 1, ecx, 20},
        {"movbe", 1, ecx, 22},      {"popcnt", 1, ecx, 23},   {"aes", 1, ecx, 25},
        {"avx", 1, ecx, 28},        {"f16c", 1, ecx, 29},     {"rdrand", 1, ecx, 30},
        {"bmi1", 7, ebx, 3},        {"avx2", 7, ebx, 5},      {"bmi2", 7, ebx, 8},
        {"erms", 7, ebx, 9},        {"rtm", 7, ebx, 11},      {"avx512f", 7, ebx, 16},
        {"avx512dq", 7, ebx, 17},   {"rdseed", 7, ebx, 18},   {"adx", 7, ebx, 19},
        {"avx512ifma", 7, ebx, 21}, {"avx512cd", 7, ebx, 28}, {"sha", 7, ebx, 29},
        {"avx512bw", 7, ebx, 30},   {"avx512vl", 7, ebx, 31}, {"avx512vbmi", 7, ecx, 1},
        {"gfni", 7, ecx, 8},        {"vaes", 7, ecx, 9},      {"vpclmul", 7, ecx, 10},
        {"avx512vnni", 7, ecx, 11}, {"fsrm", 7, edx, 4},      {"amx", 7, edx, 24}};
    const auto ask = [](unsigned leaf) {
        std::array<unsigned, 4> words{};
        __get_cpuid_count(leaf, 0, words.data(), &words[ebx], &words[ecx], &words[edx]);
        return words;
    };
    const std::array<unsigned, 4> basic = ask(0);
    const std::array vendor{basic[ebx], basic[edx], basic[ecx]};
    names.emplace_back(reinterpret_cast<const char*>(vendor.data()), sizeof vendor);
    for (const feature& each : features) {
        if ((ask(each.leaf).at(each.word) >> each.bit & 1) != 0) names.emplace_back(each.name);
    }
    return names;
}

}  // namespace partita::detail
