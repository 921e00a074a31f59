#pragma once

#include <set>
#include <vector>

#include "description.hpp"

namespace partita::guest {

/// The hard limit of RLIMIT_NOFILE.
inline constexpr int descriptors_max = 1 << 20;

/// The descriptors of a process. Its address identifies the owner of a lock of F_SETLK.
class descriptor_table {
   public:
    struct entry {
        std::shared_ptr<description> target;  ///< null: the number is free
        bool closes_on_exec = false;
    };

    descriptor_table() = default;
    descriptor_table(const descriptor_table&) = default;
    descriptor_table& operator=(const descriptor_table&) = delete;
    ~descriptor_table();

    /// Returns null unless the number is open.
    [[nodiscard]] entry* find(int number);
    /// One more than the highest number that may be open.
    [[nodiscard]] int end() const { return as<int>(entries_.size()); }
    [[nodiscard]] int lowest_free(int least) const;
    /// Closes the descriptor that had this number.
    void put(int number, entry);
    /// Returns false if the number was not open.
    bool close(int number);

   private:
    std::vector<entry> entries_;
    std::set<int> gaps_;  // the free numbers below end()
};

/// Looks up a descriptor of the calling process. The description stays open until the call ends.
/// Fails with -EBADF, also for a descriptor with O_PATH unless `allows_path`.
result<description*> description_of(int number, bool allows_path = false);

/// The same for one class of description. Fails with `error_if_other` for another class.
template <typename Kind>
result<Kind*> description_of(int number, long error_if_other) {
    Kind* const target = as_kind<Kind>(*TRY(description_of(number)));
    if (target == nullptr) return error_if_other;
    return target;
}

/// Returns -EMFILE unless the calling process can open this many more descriptors.
long check_free_descriptors(int count = 1);
/// Gives the description the lowest free number, and returns it. Applies O_CLOEXEC and O_NONBLOCK
/// of `flags`.
long add_descriptor(std::shared_ptr<description>, int flags, int least = 0);

}  // namespace partita::guest
