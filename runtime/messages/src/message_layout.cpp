#include <partita/runtime/message_layout.hpp>

#include <utility>

#include <partita/text/hash.hpp>

namespace partita::detail {

void field_digester::add_word(std::string_view word, std::uint64_t number) {
    digest_ = mix_bits(mix_bits(digest_ ^ name_hash(word)) + number);
}

void field_digester::add_part(std::string_view name, describer describe) {
    constexpr int depth_max = 12;  // a type may contain itself
    if (depth_ == depth_max) return;
    add_word(name, static_cast<std::uint64_t>(++depth_));
    describe(*this);
    if (--depth_ == 0) fields_.push_back(static_cast<std::uint32_t>(std::exchange(digest_, 0)));
}

const message_layout& field_digester::build(describer describe) {
    field_digester builder;
    describe(builder);
    return *new message_layout(std::move(builder.fields_));
}

}  // namespace partita::detail
