// Answers each line after many system calls that do nothing.

#include <unistd.h>

#include <array>

int main() {
    constexpr int calls_per_line = 10'000;
    std::array<char, 256> line{};
    while (read(STDIN_FILENO, line.data(), line.size()) > 0) {
        for (int count = 0; count < calls_per_line; ++count) (void)getppid();
        if (write(STDOUT_FILENO, "\n", 1) != 1) return 1;
    }
    return 0;
}
