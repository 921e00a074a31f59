// Compiled once: generators are the slowest part of these tests to build.

#include "findings.hpp"

namespace rc {
namespace {

Gen<std::string> word() {
    return gen::nonEmpty(gen::container<std::string>(
        gen::elementOf(std::string("abcxyzABC0123456789-_./=:\"\\\x01\x7f\xc3\xa9\xff"))));
}
Gen<std::vector<std::string>> words() {
    return gen::container<std::vector<std::string>>(gen::arbitrary<std::string>());
}
Gen<std::string> node() { return gen::element<std::string>("", "n1", "n2", "n17"); }
Gen<partita::step> step() {
    return gen::oneOf(gen::map(gen::tuple(node(), word(), words()),
                               [](const auto& parts) -> partita::step {
                                   const auto& [node_name, name, arguments] = parts;
                                   return partita::command{node_name, name, arguments};
                               }),
                      gen::map(gen::tuple(word(), words()),
                               [](const auto& parts) -> partita::step {
                                   const auto& [name, arguments] = parts;
                                   return partita::fault_step{name, arguments};
                               }),
                      gen::map(gen::inRange<std::int64_t>(0, INT64_MAX),
                               [](std::int64_t duration) -> partita::step {
                                   return partita::wait_step{std::chrono::nanoseconds(duration)};
                               }));
}
Gen<partita::deviation> deviation() {
    return gen::map(gen::tuple(gen::element<std::string>("omit", "delay"), word(),
                               gen::inRange<std::uint64_t>(1, 1000), words()),
                    [](const auto& parts) {
                        const auto& [action, message, ordinal, arguments] = parts;
                        const std::string site =
                            "n1 -> n2 " + message + " #" + std::to_string(ordinal);
                        return partita::deviation{action, partita::site_label(site), arguments};
                    });
}
Gen<partita::schedule> schedule() {
    return gen::map(gen::tuple(word(),
                               gen::container<std::map<std::string, std::string>>(
                                   word(), gen::arbitrary<std::string>()),
                               gen::container<std::vector<partita::step>>(step()),
                               gen::container<std::vector<partita::deviation>>(deviation())),
                    [](const auto& parts) {
                        const auto& [name, parameters, steps, deviations] = parts;
                        return partita::schedule{{name, parameters}, steps, deviations};
                    });
}
Gen<partita::provenance> provenance() {
    const auto date = gen::element<std::string>("", "2024-05-01T12:00:00Z", "2024-05-02T12:00:00Z");
    return gen::map(gen::tuple(word(), gen::arbitrary<std::string>(), word(), date),
                    [](const auto& parts) {
                        const auto& [strategy, seed, build, found_at] = parts;
                        return partita::provenance{strategy, seed, build, found_at};
                    });
}

}  // namespace

// Small schedules, because the counterexamples in a corpus have been shrunk.
Gen<partita::counterexample> Arbitrary<partita::counterexample>::arbitrary() {
    using partita::counterexample_status;
    const auto any = gen::arbitrary<std::string>();
    return gen::map(
        gen::tuple(gen::scale(0.1, schedule()),
                   gen::element(partita::verdict::violated, partita::verdict::inconclusive),
                   gen::tuple(any, any, any), gen::arbitrary<std::uint64_t>(), provenance(),
                   gen::element(counterexample_status::open, counterexample_status::reproduces,
                                counterexample_status::fixed, counterexample_status::stale)),
        [](const auto& parts) {
            const auto& [content, message_of, broken, hash, origin, status] = parts;
            const auto& [property, kind, explanation] = broken;
            auto entry = partita::make_counterexample(content, message_of,
                                                      {property, kind, explanation}, hash, origin);
            entry.status = status;
            return entry;
        });
}

}  // namespace rc
