// The calls that read and change capabilities; see capabilities(7).

#include "capability_calls.hpp"

#include <linux/securebits.h>
#include <sys/prctl.h>

#include "../tasks/gaps.hpp"
#include "dispatch.hpp"

namespace partita::guest {
namespace {

/// The lower and the upper half of each set.
using capability_words = std::array<__user_cap_data_struct, 2>;
constexpr int capability_word_bits = 32;

/// Returns how many bytes of capability_words the caller's version has.
long capability_bytes(user<__user_cap_header_struct> request) {
    __user_cap_header_struct header = TRY(request.read());
    if (header.version == _LINUX_CAPABILITY_VERSION_1) return sizeof(__user_cap_data_struct);
    if (header.version == _LINUX_CAPABILITY_VERSION_2 ||
        header.version == _LINUX_CAPABILITY_VERSION_3)
        return sizeof(capability_words);
    header.version = _LINUX_CAPABILITY_VERSION_3;
    TRY(request.write(header));
    return -EINVAL;
}

long read_capabilities(user<__user_cap_header_struct> request, user<capability_words> data) {
    const long bytes = capability_bytes(request);
    if (data.is_null()) return bytes == -EFAULT ? bytes : 0;
    TRY(bytes);
    const int id = TRY(request.read()).pid;
    if (id < 0) return -EINVAL;
    const thread* const target = id == 0 ? &this_thread() : find_thread(id);
    if (target == nullptr) return -ESRCH;
    const capability_sets& sets = target->owner->credentials.capabilities;
    const auto half = [&](int shift) {
        return __user_cap_data_struct{as<unsigned>(sets.effective >> shift),
                                      as<unsigned>(sets.permitted >> shift),
                                      as<unsigned>(sets.inheritable >> shift)};
    };
    const capability_words words{half(0), half(capability_word_bits)};
    return copy_to_user(data.address, &words, as<std::size_t>(bytes));
}

long set_capabilities(user<__user_cap_header_struct> request, user<capability_words> data) {
    const long bytes = TRY(capability_bytes(request));
    const int id = TRY(request.read()).pid;
    if (id != 0 && id != this_thread().id) return -EPERM;
    capability_words words{};
    TRY(copy_from_user(&words, data.address, as<std::size_t>(bytes)));
    const auto whole = [&](unsigned __user_cap_data_struct::*set) {
        return (words[0].*set | capability_set{words[1].*set} << capability_word_bits) &
               all_capabilities;
    };
    credentials& own = this_process().credentials;
    const capability_sets& current = own.capabilities;
    capability_sets next = current;
    next.effective = whole(&__user_cap_data_struct::effective);
    next.permitted = whole(&__user_cap_data_struct::permitted);
    next.inheritable = whole(&__user_cap_data_struct::inheritable);
    next.ambient &= next.permitted & next.inheritable;
    const capability_set addable =
        own.can(CAP_SETPCAP) ? current.bounding : current.bounding & current.permitted;
    if (has(next.inheritable, ~(current.inheritable | addable)) ||
        has(next.permitted, ~current.permitted) || has(next.effective, ~next.permitted))
        return -EPERM;
    // Credentials belong to the process here, but to each thread on Linux.
    if (next != current && this_process().threads.size() > 1)
        missing("a set of capabilities for one thread of several", 0);
    own.capabilities = next;
    return 0;
}

/// Returns its bit, or -EINVAL.
long checked_capability(unsigned long number) {
    if (number > capability_max) return -EINVAL;
    return as<long>(capability_bit(as<long>(number)));
}

long control_ambient_set(credentials& own, const std::array<unsigned long, 4>& arguments) {
    const auto [operation, number, third, fourth] = arguments;
    capability_sets& sets = own.capabilities;
    if (third != 0 || fourth != 0) return -EINVAL;
    if (operation == PR_CAP_AMBIENT_CLEAR_ALL) {
        if (number != 0) return -EINVAL;
        sets.ambient = 0;
        return 0;
    }
    const auto bit = as<capability_set>(TRY(checked_capability(number)));
    switch (operation) {
        case PR_CAP_AMBIENT_IS_SET:
            return has(sets.ambient, bit) ? 1 : 0;
        case PR_CAP_AMBIENT_RAISE:
            if (!has(sets.permitted & sets.inheritable, bit) ||
                has(own.secure_bits, SECBIT_NO_CAP_AMBIENT_RAISE))
                return -EPERM;
            sets.ambient |= bit;
            return 0;
        case PR_CAP_AMBIENT_LOWER:
            sets.ambient &= ~bit;
            return 0;
        default:
            return -EINVAL;
    }
}

long set_secure_bits(credentials& own, unsigned long bits) {
    // Linux 5.10 has four settings. The bit above each one locks it, and itself.
    constexpr unsigned long lock_bits = SECBIT_NOROOT_LOCKED | SECBIT_NO_SETUID_FIXUP_LOCKED |
                                        SECBIT_KEEP_CAPS_LOCKED |
                                        SECBIT_NO_CAP_AMBIENT_RAISE_LOCKED;
    const unsigned long locks = own.secure_bits & lock_bits;
    if (!own.can(CAP_SETPCAP) || has(bits, ~(lock_bits | lock_bits >> 1)) ||
        has(bits ^ own.secure_bits, locks | locks >> 1))
        return -EPERM;
    own.secure_bits = as<unsigned>(bits);
    return 0;
}

}  // namespace

long control_capabilities(int option, const std::array<unsigned long, 4>& arguments) {
    credentials& own = this_process().credentials;
    const unsigned long value = arguments.front();
    switch (option) {
        case PR_CAPBSET_READ:
            return has(own.capabilities.bounding,
                       as<capability_set>(TRY(checked_capability(value))))
                       ? 1
                       : 0;
        case PR_CAPBSET_DROP:
            if (!own.can(CAP_SETPCAP)) return -EPERM;
            own.capabilities.bounding &= ~as<capability_set>(TRY(checked_capability(value)));
            return 0;
        case PR_GET_SECUREBITS:
            return own.secure_bits;
        case PR_SET_SECUREBITS:
            return set_secure_bits(own, value);
        case PR_GET_KEEPCAPS:
            return has(own.secure_bits, SECBIT_KEEP_CAPS) ? 1 : 0;
        case PR_SET_KEEPCAPS:
            if (value > 1) return -EINVAL;
            if (has(own.secure_bits, SECBIT_KEEP_CAPS_LOCKED)) return -EPERM;
            own.secure_bits &= ~unsigned{SECBIT_KEEP_CAPS};
            if (value != 0) own.secure_bits |= SECBIT_KEEP_CAPS;
            return 0;
        default:
            GUEST_ASSERT(option == PR_CAP_AMBIENT);
            return control_ambient_set(own, arguments);
    }
}

void add_capability_calls() {
    on(SYS_capget, read_capabilities);
    on(SYS_capset, set_capabilities);
}

}  // namespace partita::guest
