#pragma once

#include <functional>
#include <string>

/// Checks a contract of Partita's own code, in every build. A failure is a defect of Partita, so
/// the condition must not depend on unchecked input or on the application under test.
#define PARTITA_ASSERT(condition) \
    (static_cast<bool>(condition) \
         ? void()                 \
         : ::partita::detail::fail_assertion(#condition, __FILE__, __LINE__))

namespace partita::detail {

/// Prints the condition and the defect_context to standard error, calls the defect_handler, and
/// exits with the code of an inconclusive result.
[[noreturn]] void fail_assertion(const char* condition, const char* file, int line);

/// Lets a worker process tell its parent that the defect is not the application's. May be null.
inline void (*defect_handler)() = nullptr;

/// While it exists, a failed assertion on this thread prints the schedule that shows the defect.
class defect_context {
   public:
    /// `schedule_text` is called only after a failure.
    explicit defect_context(std::function<std::string()> schedule_text);
    defect_context(const defect_context&) = delete;
    defect_context& operator=(const defect_context&) = delete;
    ~defect_context();

   private:
    friend void fail_assertion(const char*, const char*, int);

    std::function<std::string()> schedule_text_;
    const defect_context* outer_;
};

}  // namespace partita::detail
