#pragma once

#include <linux/capability.h>
#include <sys/stat.h>

#include <cstdint>
#include <vector>

// The ids and capabilities of a process. The rules are those of capabilities(7), for files that
// have no capabilities of their own.
namespace partita::guest {

struct identity {
    unsigned real = 0;
    unsigned effective = 0;
    unsigned saved = 0;
    unsigned files = 0;  ///< for permissions and new files
};

using capability_set = std::uint64_t;
/// The last one of Linux 5.10.
inline constexpr int capability_max = 40;
constexpr capability_set capability_bit(long capability) { return capability_set{1} << capability; }
inline constexpr capability_set all_capabilities = capability_bit(capability_max + 1) - 1;

struct capability_sets {
    capability_set effective = 0;
    capability_set permitted = 0;
    capability_set inheritable = 0;
    capability_set ambient = 0;
    capability_set bounding = all_capabilities;

    bool operator==(const capability_sets&) const = default;
};

struct credentials {
    identity user;
    identity group;
    std::vector<unsigned> groups;  ///< supplementary, sorted
    capability_sets capabilities;
    unsigned secure_bits = 0;  ///< as from PR_GET_SECUREBITS

    /// Whether a capability, such as CAP_CHOWN, is effective.
    [[nodiscard]] bool can(int capability) const {
        return (capabilities.effective & capability_bit(capability)) != 0;
    }
    /// Whether it is the group for files or a supplementary group.
    [[nodiscard]] bool is_in_group(unsigned id) const;
    /// Whether a program that starts with these must distrust its environment (AT_SECURE).
    [[nodiscard]] bool is_set_id() const {
        return user.effective != user.real || group.effective != group.real;
    }

    /// Adjusts the capabilities after a call of the setuid family.
    void follow_user_change(const identity& previous);
    /// The same after setfsuid.
    void follow_file_user_change(unsigned previous);
    /// Applies execve of a file with this status.
    void start_program(const struct stat& file, bool has_no_new_privileges);
};

/// The credentials after a login: root has all capabilities, and other users have none.
credentials login_credentials(unsigned user_id, unsigned group_id);

}  // namespace partita::guest
