#include <partita/trials/shaken_heap.hpp>

#include <utility>

#include <partita/runtime/random_source.hpp>

namespace partita {

shaken_heap::shaken_heap(const options& config) {
    random_source order(config.seed);
    for (std::size_t bytes = 16; bytes <= config.bytes_max; bytes += 16) {
        std::vector<std::unique_ptr<std::byte[]>> blocks;
        for (std::size_t count = 0; count < config.blocks; ++count) {
            blocks.push_back(std::make_unique<std::byte[]>(bytes));
        }
        order.shuffle(blocks);
        for (std::size_t count = 0; count < config.blocks / 5; ++count) {
            blocks_.push_back(std::move(blocks.back()));
            blocks.pop_back();
        }
    }
}

}  // namespace partita
