#include "credentials.hpp"

#include <linux/securebits.h>

#include "../base/abi.hpp"

namespace partita::guest {
namespace {

/// The capabilities that follow the user id for files.
constexpr capability_set file_capabilities =
    capability_bit(CAP_CHOWN) | capability_bit(CAP_DAC_OVERRIDE) |
    capability_bit(CAP_DAC_READ_SEARCH) | capability_bit(CAP_FOWNER) | capability_bit(CAP_FSETID) |
    capability_bit(CAP_LINUX_IMMUTABLE) | capability_bit(CAP_MAC_OVERRIDE) |
    capability_bit(CAP_MKNOD);

bool includes_root(const identity& ids) {
    return ids.real == 0 || ids.effective == 0 || ids.saved == 0;
}

}  // namespace

void credentials::follow_user_change(const identity& previous) {
    if (has(secure_bits, SECBIT_NO_SETUID_FIXUP)) return;
    if (includes_root(previous) && !includes_root(user)) {
        if (!has(secure_bits, SECBIT_KEEP_CAPS))
            capabilities.permitted = capabilities.effective = 0;
        capabilities.ambient = 0;
    }
    if (previous.effective == 0 && user.effective != 0) capabilities.effective = 0;
    if (previous.effective != 0 && user.effective == 0)
        capabilities.effective = capabilities.permitted;
}

void credentials::follow_file_user_change(unsigned previous) {
    if (has(secure_bits, SECBIT_NO_SETUID_FIXUP)) return;
    if (previous == 0 && user.files != 0) capabilities.effective &= ~file_capabilities;
    if (previous != 0 && user.files == 0)
        capabilities.effective |= capabilities.permitted & file_capabilities;
}

void credentials::start_program(const struct stat& file, bool has_no_new_privileges) {
    if (!has_no_new_privileges) {
        if (has(file.st_mode, S_ISUID)) user.effective = file.st_uid;
        // Without S_IXGRP, the bit marks a file for mandatory locks.
        if (has(file.st_mode, S_ISGID) && has(file.st_mode, S_IXGRP)) group.effective = file.st_gid;
    }
    user.saved = user.files = user.effective;
    group.saved = group.files = group.effective;
    const bool favours_root = !has(secure_bits, SECBIT_NOROOT);
    capability_set granted = favours_root && (user.real == 0 || user.effective == 0)
                                 ? capabilities.bounding | capabilities.inheritable
                                 : 0;
    if (has_no_new_privileges) granted &= capabilities.permitted;
    if (is_set_id()) capabilities.ambient = 0;
    capabilities.permitted = granted | capabilities.ambient;
    capabilities.effective =
        favours_root && user.effective == 0 ? capabilities.permitted : capabilities.ambient;
    secure_bits &= ~unsigned{SECBIT_KEEP_CAPS};
}

credentials login_credentials(unsigned user_id, unsigned group_id) {
    const capability_set granted = user_id == 0 ? all_capabilities : 0;
    return {.user = {user_id, user_id, user_id, user_id},
            .group = {group_id, group_id, group_id, group_id},
            .groups = {group_id},
            .capabilities = {.effective = granted, .permitted = granted}};
}

}  // namespace partita::guest
