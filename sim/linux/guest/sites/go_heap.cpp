#include "go_heap.hpp"

#include <algorithm>

namespace partita::guest::go {

std::vector<long> words_in(long begin, long end) {
    constexpr long bytes_max = 1L << 28;
    if (end <= begin || end - begin > bytes_max) return {};
    std::vector<long> words(as<std::size_t>((end - begin) / word_bytes));
    if (copy_from_user(words.data(), begin, words.size() * sizeof(long)) != 0) words.clear();
    return words;
}

std::vector<long> words_of_slice(long address) {
    const long first = value_at(address);
    return words_in(first, first + word_bytes * value_at(address + word_bytes));
}

heap::heap(const protocol::go_layout& layout)
    : layout_(layout), scanned_bytes_(layout.data_end - layout.data + layout.bss_end - layout.bss) {
    constexpr long go_page_bytes = 8'192;
    constexpr std::uint8_t in_use = 1;  // stacks have another state
    std::size_t objects = 0;
    for (const long each : words_of_slice(layout.heap + layout.heap_spans)) {
        const long object_bytes = value_at(each + layout.span_object_bytes);
        if (value_at<std::uint8_t>(each + layout.span_state) != in_use || object_bytes <= 0)
            continue;
        const long start = value_at(each + layout.span_start);
        const long bytes = go_page_bytes * value_at(each + layout.span_pages);
        spans_.push_back(
            {.start = start,
             .end = start + bytes - bytes % object_bytes,
             .object_bytes = object_bytes,
             .specials = value_at(each + layout.span_specials),
             .first_mark = objects,
             .has_pointers = value_at<std::uint8_t>(each + layout.span_class) % 2 == 0});
        objects += as<std::size_t>(bytes / object_bytes);
        if (spans_.back().has_pointers) scanned_bytes_ += bytes;
    }
    std::ranges::sort(spans_, {}, &span::start);
    marks_.resize(objects);
}

const heap::span* heap::span_at(long address) const {
    if (spans_.empty() || address < spans_.front().start || address >= spans_.back().end)
        return nullptr;
    const span& owner = *std::ranges::upper_bound(spans_, address, {}, &span::end);
    return owner.start <= address ? &owner : nullptr;
}

bool heap::is_reached(long address) const {
    const span* const owner = span_at(address);
    return owner == nullptr || marks_[owner->mark_of(address)];
}

void heap::hide(long address) {
    if (const span* const owner = span_at(address)) marks_[owner->mark_of(address)] = true;
}

void heap::reach(const std::vector<long>& words) {
    std::vector<std::pair<long, long>> unread;
    const auto mark = [&](const std::vector<long>& addresses) {
        for (const long each : addresses) {
            const span* const owner = span_at(each);
            if (owner == nullptr || marks_[owner->mark_of(each)]) continue;
            marks_[owner->mark_of(each)] = true;
            const long start = owner->start + owner->index_of(each) * owner->object_bytes;
            if (owner->has_pointers) unread.emplace_back(start, start + owner->object_bytes);
        }
    };
    mark(words);
    while (!unread.empty()) {
        const auto [begin, end] = unread.back();
        unread.pop_back();
        mark(words_in(begin, end));
    }
}

/// A *special* attaches a finalizer, a clean-up or a weak pointer to an object.
void heap::reach_specials(const span& owner) {
    constexpr long special_bytes = 64;  // includes the function that it calls
    constexpr long specials_max = 1 << 16;
    const bool has_short_offset = layout_.special_kind - layout_.special_offset < word_bytes;
    long special = owner.specials;
    for (long left = specials_max; left > 0 && special != 0; --left) {
        const long field = special + layout_.special_offset;
        reach(
            {owner.start + (has_short_offset ? value_at<std::uint16_t>(field) : value_at(field))});
        reach(words_in(special, special + special_bytes));
        special = value_at(special + layout_.special_next);
    }
}

/// The runtime keeps the calls that are due in a list of blocks outside the heap.
void heap::reach_blocks(long list, const block_shape& shape) {
    constexpr long blocks_max = 1 << 20;
    long block = value_at(list);
    for (long left = blocks_max; left > 0 && block != 0; --left) {
        reach(words_in(block, block + shape.bytes));
        block = value_at(block + shape.next);
    }
}

void heap::reach_roots() {
    constexpr long finalizer_block_bytes = 4'096;
    constexpr long cleanup_block_bytes = 512;
    reach(words_in(layout_.data, layout_.data_end));
    reach(words_in(layout_.bss, layout_.bss_end));
    for (const span& each : spans_) reach_specials(each);
    reach_blocks(layout_.finalizers, {.bytes = finalizer_block_bytes});
    if (layout_.cleanups != 0)
        reach_blocks(layout_.cleanups,
                     {.bytes = cleanup_block_bytes, .next = layout_.cleanups_next});
}

}  // namespace partita::guest::go
