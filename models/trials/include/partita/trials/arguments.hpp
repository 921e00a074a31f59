#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace partita {

namespace detail {
struct argument_source;
/// partita/rapidcheck.hpp defines it for rc::Gen.
template <typename Generator>
struct argument_adapter;
}  // namespace detail

/// Generates arguments for random workloads. Create one with the functions below, or from an
/// rc::Gen. A default-constructed generator excludes its command or fault from random schedules.
class argument_generator {
   public:
    argument_generator() = default;
    explicit argument_generator(std::shared_ptr<const detail::argument_source> source)
        : source_(std::move(source)) {}
    template <typename Generator, typename = typename Generator::ValueType>
    // NOLINTNEXTLINE(google-explicit-constructor): an rc::Gen is such a generator
    argument_generator(const Generator& generator)  // needs <partita/rapidcheck.hpp>
        : argument_generator(detail::argument_adapter<Generator>::adapt(generator)) {}
    explicit operator bool() const { return source_ != nullptr; }
    /// For internal use. Requires: not default-constructed.
    [[nodiscard]] const detail::argument_source& source() const { return *source_; }

   private:
    std::shared_ptr<const detail::argument_source> source_;
};

/// For a command without arguments.
[[nodiscard]] argument_generator no_arguments();
/// One integer in [low, high]; each limit at least one time in 16. Requires: low <= high.
[[nodiscard]] argument_generator one_integer(int low, int high);
/// One of `choices`; repeating an entry raises its probability. Requires: not empty.
[[nodiscard]] argument_generator one_of(std::vector<std::string> choices);
/// Concatenates arguments: `each_of(one_of({"x", "y"}), one_integer(1, 9))`.
[[nodiscard]] argument_generator each_of(const argument_generator& first,
                                         const argument_generator& second);
template <typename... More>
[[nodiscard]] argument_generator each_of(const argument_generator& first,
                                         const argument_generator& second,
                                         const argument_generator& third, const More&... more) {
    return each_of(each_of(first, second), third, more...);
}
/// Applies `make` to the generated arguments, for arguments that depend on each other.
[[nodiscard]] argument_generator made_from(
    const argument_generator& generator,
    std::function<std::vector<std::string>(std::vector<std::string>)> make);

}  // namespace partita
