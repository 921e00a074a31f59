#include <partita/runtime/wire.hpp>

#include <charconv>
#include <map>
#include <mutex>
#include <utility>

#include <partita/runtime/message.hpp>
#include <partita/runtime/names.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>

namespace partita {
namespace {

/// Names that do not fit in a node_id, by id.
class long_names {
   public:
    [[nodiscard]] static long_names& shared() {
        static long_names& instance = *new long_names;  // still needed during exit
        return instance;
    }
    void add(std::uint64_t bits, std::string_view name) {
        const std::lock_guard guard(mutex_);
        insert(bits, name);
    }
    [[nodiscard]] std::string find(std::uint64_t bits) {
        const std::lock_guard guard(mutex_);
        if (const auto it = names_.find(bits); it != names_.end()) return it->second;
        const auto it = older_.find(bits);
        if (it == older_.end()) return {};
        std::string name = it->second;
        insert(bits, name);
        return name;
    }

   private:
    /// A full table drops the names that were not used since it was last full.
    void insert(std::uint64_t bits, std::string_view name) {
        if (names_.size() >= names_max) older_ = std::exchange(names_, {});
        names_.try_emplace(bits, name);
    }

    static constexpr std::size_t names_max = 100'000;  // peers supply the names
    std::mutex mutex_;
    std::map<std::uint64_t, std::string> names_;
    std::map<std::uint64_t, std::string> older_;
};

}  // namespace

void remember_name(std::string_view name) {
    const node_id id(name);
    // Do not register the `#digest` placeholder of an unknown name.
    if (id.name() != name && !name.starts_with('#')) long_names::shared().add(id.bits(), name);
}

std::string node_id::name() const {
    if (bits_ & digest_bit) {
        if (std::string text = long_names::shared().find(bits_); !text.empty()) return text;
        char digits[16];
        const auto end = std::to_chars(digits, digits + sizeof digits, bits_ & ~digest_bit, 16).ptr;
        return "#" + std::string(digits, end);
    }
    const auto length = static_cast<std::size_t>(bits_ >> 56);
    std::string text;  // short enough to need no allocation
    for (std::size_t index = length; index-- > 0;) {
        text.push_back(static_cast<char>((bits_ >> (7 * index)) & 0x7f));
    }
    return text;
}

bool wire_reader::take(blob& target, std::size_t count) {
    if (!attached_.empty() && before_attachment() == 0) {
        if (attached_.front().content.size() != count) return false;
        target = attached_.front().content;
        attached_ = attached_.subspan(1);
        return true;
    }
    if (count > rest_.size() || (!attached_.empty() && count > before_attachment())) return false;
    const bool share = count >= payload::attached_bytes_min && source_ != nullptr;
    target = share && source_->block() ? blob(source_->block(), rest_.first(count))
                                       : blob(rest_.first(count));
    rest_ = rest_.subspan(count);
    return true;
}

void wire<blob>::print(std::string& out, const blob& value) {
    out += '<';
    detail::append_scalar(out, static_cast<std::uint64_t>(value.size()));
    out += " bytes " + to_hex(digest_of(value.bytes())) + '>';
}

void wire<actor_id>::print(std::string& out, const actor_id& value) {
    out += value.node.name();
    out += value.is_named() ? "/@" : "/";
    constexpr std::uint64_t ordinal_mask = (1ULL << 40) - 1;
    detail::append_scalar(out,
                          value.is_named() ? value.local & 0xffff : value.local & ordinal_mask);
}

namespace detail {
namespace {

template <typename Number>
void append_number(std::string& out, Number value) {
    char digits[32];
    const auto end = std::to_chars(digits, digits + sizeof digits, value).ptr;
    out.append(digits, end);
}

}  // namespace

void append_scalar(std::string& out, std::int64_t value) { append_number(out, value); }
void append_scalar(std::string& out, std::uint64_t value) { append_number(out, value); }
void append_scalar(std::string& out, double value) { append_number(out, value); }

void append_quoted(std::string& out, std::string_view text) {
    out += '"';
    for (const char character : text) {
        if (is_control(character)) {
            out += hex_escape(character);
        } else {
            if (character == '"' || character == '\\') out += '\\';
            out += character;
        }
    }
    out += '"';
}

std::string undecodable(std::string_view name, std::size_t size) {
    return std::string(name) + "<" + std::to_string(size) + " bytes that do not decode>";
}

}  // namespace detail
}  // namespace partita
