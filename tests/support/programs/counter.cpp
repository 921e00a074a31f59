// A server with two threads for a debugger to stop in. It aborts at the total in its argument.
#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>
#include <thread>

namespace {

int total = 0;

void add(int amount, int fatal_total) {
    total += amount;
    if (total == fatal_total) std::abort();
    const int file = open("total", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (write(file, "x", 1) != 1 || close(file) != 0) std::abort();
}

}  // namespace

int main(int /*count*/, char** arguments) {
    const auto fatal_total = static_cast<int>(std::strtol(arguments[1], nullptr, 10));
    std::thread([=] {
        for (int amount = 1;; ++amount) {
            sleep(1);
            add(amount, fatal_total);
        }
    }).join();
}
