#include <partita/runtime/message_layout.hpp>

#include <utility>

#include <partita/text/hash.hpp>

namespace partita::detail {

void field_digester::add_word(std::string_view word, std::uint64_t number) {
    digest_ = mix_bits(mix_bits(digest_ ^ name_hash(word)) + number);
}

struct field_digester::open_part {
    describer describe;
    const open_part* outer;
};

void field_digester::add_part(std::string_view name, describer describe) {
    add_word(name);
    for (const open_part* each = open_; each != nullptr; each = each->outer) {
        if (each->describe == describe) return;  // a type that contains itself
    }
    const open_part part{describe, open_};
    open_ = &part;
    describe(*this);
    open_ = part.outer;
    add_word("end");
    if (open_ == nullptr) fields_.push_back(static_cast<std::uint32_t>(std::exchange(digest_, 0)));
}

const message_layout& field_digester::build(describer describe) {
    field_digester builder;
    describe(builder);
    return *new message_layout(std::move(builder.fields_));
}

}  // namespace partita::detail
