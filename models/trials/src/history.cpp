#include <partita/trials/history.hpp>

#include <ostream>

namespace partita {

std::string to_text(const response& answer) {
    std::string text(to_text(answer.kind));
    if (!answer.value.empty()) text += " " + answer.value;
    return text;
}

void PrintTo(const response& answer, std::ostream* stream) { *stream << to_text(answer); }

std::string shown(const response& answer) {
    switch (answer.kind) {
        case response_kind::ok:
            return answer.value.empty() ? "OK" : answer.value;
        case response_kind::fail:
            return answer.value.empty() ? "FAIL" : "FAIL, " + answer.value;
        case response_kind::unknown:
            break;
    }
    return answer.value == "timeout" ? "TIMEOUT" : "UNKNOWN, " + answer.value;
}

}  // namespace partita
