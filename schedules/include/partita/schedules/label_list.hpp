#pragma once

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

namespace partita {

/// Site labels in order, stored in one buffer because a search records hundreds per trial. Labels
/// must not contain line breaks.
struct label_list {
    class iterator {
       public:
        using iterator_category = std::forward_iterator_tag;
        using value_type = std::string_view;
        using difference_type = std::ptrdiff_t;
        using pointer = const value_type*;
        using reference = value_type;

        iterator() = default;
        explicit iterator(std::string_view rest) : rest_(rest) {}
        [[nodiscard]] std::string_view operator*() const {
            return rest_.substr(0, rest_.find('\n'));
        }
        iterator& operator++() {
            rest_.remove_prefix(rest_.find('\n') + 1);
            return *this;
        }
        iterator operator++(int) {
            iterator previous = *this;
            ++*this;
            return previous;
        }
        bool operator==(const iterator& other) const { return rest_.size() == other.rest_.size(); }

       private:
        std::string_view rest_;
    };

    label_list() = default;
    label_list(std::initializer_list<std::string_view> labels) {
        for (const std::string_view each : labels) push_back(each);
    }
    void push_back(std::string_view label) { lines.append(label).push_back('\n'); }

    [[nodiscard]] iterator begin() const { return iterator(lines); }
    [[nodiscard]] iterator end() const { return {}; }
    [[nodiscard]] bool empty() const { return lines.empty(); }
    [[nodiscard]] bool contains(std::string_view label) const {
        return std::find(begin(), end(), label) != end();
    }
    [[nodiscard]] std::vector<std::string> strings() const { return {begin(), end()}; }
    bool operator==(const label_list&) const = default;

    std::string lines;
};

}  // namespace partita
