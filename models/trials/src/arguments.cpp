#include <partita/trials/arguments.hpp>

#include <rapidcheck/gen/Container.h>
#include <rapidcheck/gen/Create.h>
#include <rapidcheck/gen/Numeric.h>
#include <rapidcheck/gen/Select.h>
#include <rapidcheck/gen/Transform.h>
#include <rapidcheck/gen/Tuple.h>

#include <partita/trials/argument_source.hpp>

namespace partita {
namespace {

using argument_words = std::vector<std::string>;

argument_generator random_arguments(rc::Gen<argument_words> generator) {
    return argument_generator(
        std::make_shared<detail::argument_source>(detail::argument_source{std::move(generator)}));
}

argument_generator constant_arguments(const argument_words& words) {
    return argument_generator(std::make_shared<detail::argument_source>(
        detail::argument_source{rc::gen::just(words), words}));
}

argument_words concatenated(argument_words first, const argument_words& second) {
    first.insert(first.end(), second.begin(), second.end());
    return first;
}

argument_words words_in_value(detail::drawn_value value) { return std::move(value.words); }

rc::Gen<argument_words> words_for(const argument_generator& generator, const std::any& state) {
    const detail::argument_source& source = generator.source();
    return source.uses_model ? rc::gen::map(source.own(state), &words_in_value) : source.words;
}

}  // namespace

argument_generator detail::own_arguments(own_generator own, bool uses_model,
                                         std::shared_ptr<const model_rules> rules) {
    const auto words =
        uses_model ? rc::gen::just(argument_words{}) : rc::gen::map(own({}), &words_in_value);
    return argument_generator(
        std::make_shared<argument_source>(argument_source{.words = words,
                                                          .own = std::move(own),
                                                          .uses_model = uses_model,
                                                          .rules = std::move(rules)}));
}

argument_generator no_arguments() { return constant_arguments({}); }

argument_generator one_integer(int low, int high) {
    const auto scaled = rc::gen::inRange<std::int64_t>(low, std::int64_t{high} + 1);
    const auto values =
        rc::gen::weightedOneOf<std::int64_t>({{20, scaled},
                                              {8, rc::gen::resize(rc::kNominalSize, scaled)},
                                              {2, rc::gen::just<std::int64_t>(low)},
                                              {2, rc::gen::just<std::int64_t>(high)}});
    return random_arguments(rc::gen::map(
        values, [](std::int64_t value) { return argument_words{std::to_string(value)}; }));
}

argument_generator one_of(std::vector<std::string> choices) {
    if (choices.size() == 1) return constant_arguments(choices);
    return random_arguments(
        rc::gen::map(rc::gen::elementOf(std::move(choices)),
                     [](std::string word) { return argument_words{std::move(word)}; }));
}

argument_generator each_of(const argument_generator& first, const argument_generator& second) {
    const detail::argument_source& one = first.source();
    const detail::argument_source& other = second.source();
    if (one.own || other.own) {
        const auto both = [first, second](const std::any& state) {
            return rc::gen::map(
                rc::gen::tuple(words_for(first, state), words_for(second, state)),
                [](const std::tuple<argument_words, argument_words>& it) {
                    return detail::drawn_value{concatenated(std::get<0>(it), std::get<1>(it))};
                });
        };
        return detail::own_arguments(both, one.uses_model || other.uses_model);
    }
    if (one.fixed && other.fixed) return constant_arguments(concatenated(*one.fixed, *other.fixed));
    if (one.fixed) {
        return random_arguments(
            rc::gen::map(other.words, [prefix = *one.fixed](const argument_words& words) {
                return concatenated(prefix, words);
            }));
    }
    if (other.fixed) {
        return random_arguments(
            rc::gen::map(one.words, [suffix = *other.fixed](argument_words words) {
                return concatenated(std::move(words), suffix);
            }));
    }
    return random_arguments(
        rc::gen::map(rc::gen::tuple(one.words, other.words),
                     [](const std::tuple<argument_words, argument_words>& words) {
                         return concatenated(std::get<0>(words), std::get<1>(words));
                     }));
}

argument_generator made_from(const argument_generator& generator,
                             std::function<argument_words(argument_words)> make) {
    if (generator.source().own) {
        const auto mapped = [generator, make](const std::any& state) {
            return rc::gen::map(words_for(generator, state), [make](argument_words it) {
                return detail::drawn_value{make(std::move(it))};
            });
        };
        return detail::own_arguments(mapped, generator.source().uses_model);
    }
    return random_arguments(rc::gen::map(generator.source().words, std::move(make)));
}

}  // namespace partita
