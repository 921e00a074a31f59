// What the compiler and the containers expect of the C and C++ libraries.

#include <memory>
#include <new>
#include <string>

#include "abi.hpp"

namespace {

[[noreturn]] void fail_in_container() {
    partita::guest::reach_limit("defect of Partita: the guest kernel misused a container");
}

}  // namespace

// The headers of g++ 13 and later leave some members to libstdc++.a, whose copies need the unwinder
// and the C library.
template class std::basic_string<char>;

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming)
namespace std {
const nothrow_t nothrow{};
void __throw_bad_alloc() { fail_in_container(); }
void __throw_bad_array_new_length() { fail_in_container(); }
void __throw_bad_function_call() { fail_in_container(); }
void __throw_length_error(const char*) { fail_in_container(); }
void __throw_logic_error(const char*) { fail_in_container(); }
void __throw_out_of_range(const char*) { fail_in_container(); }
void __throw_out_of_range_fmt(const char*, ...) { fail_in_container(); }
bool _Sp_make_shared_tag::_S_eq(const type_info&) noexcept { return false; }
}  // namespace std
extern "C" void __cxa_pure_virtual() { fail_in_container(); }
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)

extern "C" void abort() noexcept { fail_in_container(); }
