#pragma once

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include <sys/wait.h>
#include <unistd.h>

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <temporary_directory.hpp>

#include <partita/corpus/corpus.hpp>
#include <partita/corpus/counterexample.hpp>
#include <partita/schedules/codec.hpp>

namespace partita::test {

/// A temporary directory for one test.
class scratch_directory : public temporary_directory {
   public:
    /// The names and contents of all its files, for checking that nothing changed.
    [[nodiscard]] std::map<std::string, std::string> contents() const;
};

inline std::string bytes_of(const std::filesystem::path& file) {
    std::ifstream in(file, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
}

inline void write_bytes(const std::filesystem::path& file, const std::string& bytes) {
    std::ofstream(file, std::ios::binary) << bytes;
}

inline std::map<std::string, std::string> scratch_directory::contents() const {
    std::map<std::string, std::string> all;
    for (const auto& entry : std::filesystem::directory_iterator(path())) {
        all[entry.path().filename().string()] = bytes_of(entry.path());
    }
    return all;
}

/// Runs `work` in a child process. Returns its result, or "died" if the child failed.
inline std::string in_child(const std::function<std::string()>& work) {
    int ends[2] = {-1, -1};
    if (::pipe(ends) != 0) {
        return "no pipe";
    }
    const pid_t child = ::fork();
    if (child == 0) {
        ::close(ends[0]);
        const std::string message_of = work();
        const bool written = ::write(ends[1], message_of.data(), message_of.size()) ==
                             static_cast<ssize_t>(message_of.size());
        ::_exit(written ? 0 : 1);
    }
    ::close(ends[1]);
    std::string message_of;
    char piece[4096];
    for (ssize_t size = 0; (size = ::read(ends[0], piece, sizeof piece)) > 0;) {
        message_of.append(piece, static_cast<std::size_t>(size));
    }
    ::close(ends[0]);
    int status = 0;
    ::waitpid(child, &status, 0);
    return WIFEXITED(status) && WEXITSTATUS(status) == 0 ? message_of : "died";
}

/// The error's message, or "ok".
template <typename T>
std::string message_of(const result<T>& outcome) {
    return outcome ? "ok" : outcome.error().message;
}

inline corpus opened(const std::filesystem::path& file,
                     corpus::access access = corpus::access::write) {
    auto outcome = corpus::open(file, access);
    if (!outcome) {
        throw std::runtime_error(outcome.error().message);
    }
    return std::move(*outcome);
}

/// A finding in the lampson 2PC: the commit numbered `ordinal` is omitted.
inline counterexample finding(std::uint64_t ordinal = 1) {
    schedule omitted;
    omitted.application = {"lampson-2pc", {{"nodes", "4"}}};
    omitted.steps = {command{"n1", "broadcast", {"x"}}};
    omitted.deviations = {{"omit", site_label("n1 -> n2 commit #" + std::to_string(ordinal)), {}}};
    return make_counterexample(
        omitted, verdict::violated,
        {"reliable-broadcast", "ok but not delivered", "n2 did not deliver x"}, 0xfedcba9876543210,
        {"dynamic", "", "partita 0.1.0", "2024-05-01T12:00:00Z"});
}

inline std::vector<std::string> ids_of(const std::vector<counterexample>& all) {
    std::vector<std::string> ids;
    for (const auto& each : all) {
        ids.push_back(each.id);
    }
    return ids;
}

}  // namespace partita::test

/// Generates a counterexample for any schedule that has a text form.
namespace rc {

template <>
struct Arbitrary<partita::counterexample> {
    static Gen<partita::counterexample> arbitrary();
};

}  // namespace rc

namespace partita {

/// Prints a counterexample for RapidCheck.
inline std::ostream& operator<<(std::ostream& out, const counterexample& finding) {
    return out << to_text(finding);
}

}  // namespace partita
