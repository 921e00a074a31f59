#include <partita/text/assert.hpp>

#include <cstdio>
#include <cstdlib>
#include <utility>

namespace partita::detail {
namespace {

thread_local const defect_context* innermost_context = nullptr;

}  // namespace

defect_context::defect_context(std::function<std::string()> schedule_text)
    : schedule_text_(std::move(schedule_text)), outer_(std::exchange(innermost_context, this)) {}

defect_context::~defect_context() { innermost_context = outer_; }

void fail_assertion(const char* condition, const char* file, int line) {
    constexpr int inconclusive_exit_code = 4;
    std::string text =
        "partita: a defect of Partita, not of the system under test: " + std::string(file) + ":" +
        std::to_string(line) + ": expected " + condition + "\n";
    // Formatting the schedule may fail another assertion.
    if (const defect_context* const context = std::exchange(innermost_context, nullptr))
        text += "please report it with this schedule:\n" + context->schedule_text_();
    (void)std::fputs(text.c_str(), stderr);
    if (defect_handler != nullptr) defect_handler();
    std::_Exit(inconclusive_exit_code);
}

}  // namespace partita::detail
