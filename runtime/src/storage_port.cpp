#include <partita/runtime/storage_port.hpp>

#include <stdexcept>
#include <utility>

#include <partita/runtime/context.hpp>
#include <partita/runtime/disk_operation.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/text/label_word.hpp>

namespace partita {

std::string label_of(const disk_operation& operation) {
    std::string text(to_text(operation.verb));
    if (operation.file.empty() && !operation.of_storage) text += " batch";
    if (!operation.file.empty()) text += operation.file == "batch" ? " ./" : " ";
    return text + label_word(operation.file) + " #" + std::to_string(operation.ordinal);
}

void conclude(envelope& receipt, std::optional<disk_error> error) {
    encode(receipt.payload, written{{receipt.correlation}, error});
}

void storage_port::write(const storage_batch& batch, envelope_ptr receipt, clock_port& clock) {
    for (const storage_change& each : batch) {
        if (each.value) {
            put(each.key, *each.value);
        } else {
            erase(each.key);
        }
    }
    std::optional<disk_error> error;
    try {
        sync();
    } catch (const std::runtime_error&) {
        error = disk_error::failed;
    }
    conclude(*receipt, error);
    clock.start_timer(batch_time, std::move(receipt));
}

}  // namespace partita
