// Cyclon and SCAMP with known bugs.

#include <algorithm>

#include <partita/runtime/cyclon.hpp>
#include <partita/runtime/scamp.hpp>

#include "faulty.hpp"

namespace partita::membership {
namespace {

/// H13: shuffles with the youngest entry, not the oldest, so it never detects dead nodes.
class youngest_first final : public cyclon {
   public:
    using cyclon::cyclon;

   protected:
    [[nodiscard]] entry take_partner() override {
        const auto youngest = std::min_element(
            entries().begin(), entries().end(),
            [](const entry& one, const entry& other) { return one.age < other.age; });
        const entry partner = *youngest;
        entries().erase(youngest);
        return partner;
    }
};

/// H9: keeps a subscription with a fixed probability, regardless of view size.
class fair_coin final : public scamp {
   public:
    using scamp::scamp;

   protected:
    [[nodiscard]] bool keeps(const views&) override { return random().chance(2, 5); }
};

/// H11: the replacement's index is a 1-based quotient instead of a remainder.
class miscounted_leave final : public scamp {
   public:
    using scamp::scamp;
    void leave() override {
        const views& here = at(0);
        for (std::size_t number = 1; number <= here.in.size(); ++number) {
            const held& other = here.out.at(number / here.out.size() - 1);
            say({here.in[number - 1], {}}, scamp_words::replace{other.peer, 0});
        }
        scamp::leave();
    }
};

/// H12: uses milliseconds instead of seconds.
class impatient final : public scamp {
   public:
    using scamp::scamp;

   protected:
    [[nodiscard]] duration patience() const override { return scamp::patience() / 1000; }
};

}  // namespace

std::vector<overlay_row> variants_of_gossip() {
    return {
        strategy_row<youngest_first>("cyclon-youngest-first"),
        strategy_row<fair_coin>("scamp-fair-coin"),
        strategy_row<miscounted_leave>("scamp-miscounted-leave"),
        strategy_row<impatient>("scamp-impatient"),
    };
}

std::vector<overlay_row> variants() {
    std::vector<overlay_row> all = variants_of_hyparview();
    for (const overlay_row& each : variants_of_gossip()) all.push_back(each);
    return all;
}

}  // namespace partita::membership
