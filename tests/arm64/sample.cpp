// sample MODE: what a program can do with an arm64 processor, for check_machine.py.
#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <stdexcept>
#include <string_view>
#include <thread>

namespace {

void print_registers() {
    unsigned long counter = 0;
    unsigned long frequency = 0;
    unsigned long random = 0;
    unsigned long signature = 0;
    asm volatile("mrs %0, cntvct_el0; mrs %1, cntfrq_el0; mrs %2, s3_3_c2_c4_0"
                 : "=r"(counter), "=r"(frequency), "=r"(random));
    // pacia1716, which signs x17.
    asm volatile("mov x17, #4096; mov x16, #0; hint #8; mov %0, x17"
                 : "=r"(signature)
                 :
                 : "x16", "x17");
    std::printf("%lu %lu %lu %lu\n", frequency, signature, counter, random);
}

void read_counter_next_to_sve() {
    asm volatile(".inst 0x2518e3e0; mrs x0, cntvct_el0" : : : "x0");  // ptrue p0.b
}

void print_constant() {
    unsigned long value = 0;
    asm volatile("ldr %0, 1f; b 2f; 1: .quad 0xd53be040; 2:" : "=r"(value));  // as `mrs`
    std::printf("%lx\n", value);
}

void spin() {
    std::atomic<bool> is_set = false;
    const std::jthread other([&] { is_set = true; });
    while (!is_set) continue;
}

void unwind_through_handler() {
    signal(SIGALRM, [](int) { throw std::runtime_error("alarm"); });
    alarm(1);
    try {
        pause();
    } catch (const std::runtime_error& error) {
        std::puts(error.what());
    }
}

[[gnu::noinline]] void crash(int* target) { *target = 1; }

}  // namespace

int main(int count, char** words) {
    const std::string_view mode = count > 1 ? words[1] : "";
    if (mode == "registers") print_registers();
    if (mode == "sve") read_counter_next_to_sve();
    if (mode == "constant") print_constant();
    if (mode == "trap" && fork() == 0) __builtin_trap();
    if (mode == "trap") sleep(1);
    if (mode == "spin") spin();
    if (mode == "unwind") unwind_through_handler();
    if (mode == "crash") crash(nullptr);
}
