#include <partita/runtime/message_layout.hpp>

#include <algorithm>
#include <utility>

#include <partita/text/hash.hpp>

namespace partita::detail {
namespace {

/// Returns `name` with as few of its scopes as distinguish it from the others. Two builds may
/// declare one type in different namespaces.
std::string_view shortened(std::string_view name, const std::vector<std::string_view>& all) {
    constexpr std::string_view separator = "::";
    std::size_t start = name.rfind(separator);
    for (; start != std::string_view::npos && start != 0;
         start = name.rfind(separator, start - 1)) {
        const std::string_view ending = name.substr(start);
        const auto is_alike = [&](std::string_view other) {
            return other != name &&
                   (other.ends_with(ending) || other == ending.substr(separator.size()));
        };
        if (std::ranges::none_of(all, is_alike)) return ending.substr(separator.size());
    }
    return name;
}

}  // namespace

void field_digester::add_word(std::string_view word, std::uint64_t number) {
    digest_ = mix_bits(mix_bits(digest_ ^ name_hash(word)) + number);
}

void field_digester::add_type_name(std::string_view name) {
    if (std::exchange(is_unnamed_, false)) type_names_.push_back(name);
}

void field_digester::add_enum_name(std::string_view signature) {
    constexpr std::string_view prefix = "T = ";
    signature.remove_prefix(signature.find(prefix) + prefix.size());
    signature.remove_suffix(1);
    // Each compiler has another text for an enum without a name.
    add_type_name(signature.ends_with('>') || signature.ends_with(')') ? "" : signature);
}

void field_digester::end_field() {
    std::uint64_t names = 0;
    for (const std::string_view each : type_names_)
        names = mix_bits(names ^ name_hash(shortened(each, type_names_))) | 1U;  // never 0
    type_names_.clear();
    fields_.push_back(names << layout_digest_bits |
                      static_cast<std::uint32_t>(std::exchange(digest_, 0)));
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
    const bool was_unnamed = std::exchange(is_unnamed_, is_unnamed_ || name.empty());
    describe(*this);
    is_unnamed_ = was_unnamed;
    open_ = part.outer;
    add_word("end");
    if (open_ == nullptr) end_field();
}

const message_layout& field_digester::build(describer describe) {
    field_digester builder;
    describe(builder);
    return *new message_layout(std::move(builder.fields_));
}

}  // namespace partita::detail
