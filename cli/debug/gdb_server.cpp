#include <cli/debug/gdb_server.hpp>

#include <sys/mman.h>
#include <sys/wait.h>

#include <algorithm>
#include <charconv>
#include <csignal>
#include <span>
#include <utility>

#include <cli/debug/process_memory.hpp>
#include <cli/debug/process_state.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {
namespace {

constexpr char breakpoint_instruction = '\xcc';
constexpr const char* refusal = "E01";
constexpr std::string_view target_description =
    "<target><architecture>i386:x86-64</architecture><osabi>GNU/Linux</osabi></target>";

std::string hex_of(std::string_view bytes) { return to_hex(std::as_bytes(std::span(bytes))); }

std::string hex_number(std::int64_t number) {
    const std::string digits = to_hex(static_cast<std::uint64_t>(number));
    return digits.substr(std::min(digits.find_first_not_of('0'), digits.size() - 2));
}

std::string hex_byte(int number) { return hex_of(std::string(1, static_cast<char>(number))); }

/// Removes a hexadecimal number and the separator after it. Returns 0 if there is none.
std::uint64_t take_number(std::string_view& text) {
    constexpr int base = 16;
    std::uint64_t number = 0;
    const char* const end = std::from_chars(text.begin(), text.end(), number, base).ptr;
    text.remove_prefix(std::min(static_cast<std::size_t>(end - text.begin()) + 1, text.size()));
    return number;
}

/// gdb has numbers of its own for signals.
int gdb_signal(int signal) {
    constexpr int gdb_bus_error = 10;
    return signal == SIGBUS ? gdb_bus_error : signal;
}

std::string stop_reply_of(std::int32_t thread, int signal, std::string_view detail) {
    return "T" + hex_byte(gdb_signal(signal)) + "thread:" + hex_number(thread) + ";" +
           std::string(detail);
}

/// Answers `qXfer:OBJECT:read:ANNEX:OFFSET,LENGTH`.
std::string part_of_object(std::string_view object, std::string_view packet) {
    std::string_view range = packet.substr(packet.rfind(':') + 1);
    const std::uint64_t offset = std::min<std::uint64_t>(take_number(range), object.size());
    const std::string_view part = object.substr(offset, take_number(range) / 2);
    return (offset + part.size() == object.size() ? "l" : "m") + std::string(part);
}

/// The x87 and SSE registers in gdb's order, from the layout of `fxsave`.
std::string vector_registers_of(std::string_view saved) {
    constexpr std::size_t stack_offset = 32;
    constexpr std::size_t sse_offset = 160;
    constexpr std::size_t status_offset = 24;
    constexpr std::size_t slot_bytes = 16;
    constexpr std::size_t real_bytes = 10;
    constexpr std::size_t other_control_bytes = 24;
    std::string bytes;
    for (std::size_t offset = stack_offset; offset < sse_offset; offset += slot_bytes)
        bytes += saved.substr(offset, real_bytes);
    for (const std::size_t offset : {0UL, 2UL})
        bytes.append(saved.substr(offset, 2)).append(2, '\0');
    bytes.append(other_control_bytes, '\0');
    return bytes.append(saved.substr(sse_offset, slot_bytes * slot_bytes))
        .append(saved.substr(status_offset, 4));
}

}  // namespace

gdb_server::gdb_server(int socket, inspected_machine& machine, inspected_process process,
                       std::int32_t thread, int signal)
    : channel_(socket),
      machine_(&machine),
      process_(std::move(process)),
      stop_reply_(stop_reply_of(thread, signal == 0 ? SIGTRAP : signal, "")),
      thread_(thread) {}

// ---- stops ----

void gdb_server::on_stop(const thread_stop& stop) {
    using enum thread_stop::cause;
    if (borrowed_ && stop.thread == borrowed_->thread) {
        const std::uint64_t address = std::exchange(borrowed_, std::nullopt)->instruction;
        process_memory(process_.real_id).write(address, breakpoint_instruction);
        return send_stops();
    }
    const bool is_own = machine_ != nullptr && stop.process == process_.id;
    if (stop.reason == breakpoint && (!is_own || !breakpoints_.contains(stop.instruction)))
        return pass_breakpoint(stop);
    if (!is_own) return;
    if (stop.reason == breakpoint) return report(stop.thread, SIGTRAP, "swbreak:;");
    if (stop.reason == single_step) return report(stop.thread, SIGTRAP);
    if (stop.reason == tick && channel_.is_interrupted()) return report(stop.thread, SIGINT);
    if (stop.reason != dying) return;
    const int signal = WTERMSIG(stop.status);
    if (signal == SIGSEGV || signal == SIGBUS || signal == SIGILL || signal == SIGFPE ||
        signal == SIGABRT)
        report(stop.thread, signal);
    end_process(stop.status);
}

void gdb_server::on_idle() {
    if (machine_ != nullptr && channel_.is_interrupted()) report(thread_, SIGINT);
}

/// Another process has inherited the breakpoint, or shares its memory.
void gdb_server::pass_breakpoint(const thread_stop& stop) {
    process_memory(stop.real_process)
        .write(stop.instruction, all_breakpoints_.at(stop.instruction));
    if (machine_ == nullptr || stop.real_process != process_.real_id ||
        !breakpoints_.contains(stop.instruction))
        return;
    borrowed_ = stop;
    send_stops();
}

void gdb_server::report(std::int32_t thread, int signal, std::string_view detail) {
    std::vector<inspected_process> all = machine_->processes();
    const auto present = std::ranges::find(all, process_.id, &inspected_process::id);
    if (present == all.end() || present->auxiliary_vector != process_.auxiliary_vector)
        return end("the process has ended, or has become another program");
    process_ = std::move(*present);
    const bool exists = std::ranges::count(process_.threads, thread, &inspected_thread::id) != 0;
    thread_ = exists ? thread : process_.threads.front().id;
    stop_reply_ = stop_reply_of(thread_, signal, detail);
    channel_.send(stop_reply_);
    serve();
}

void gdb_server::end_process(int status) {
    if (machine_ == nullptr) return;
    channel_.send(WIFEXITED(status) ? "W" + hex_byte(WEXITSTATUS(status))
                                    : "X" + hex_byte(gdb_signal(WTERMSIG(status))));
    detach();
}

void gdb_server::end(const std::string& reason) {
    if (machine_ == nullptr) return;
    channel_.send("O" + hex_of(reason + "\n"));
    channel_.send("X" + hex_byte(SIGKILL));
    machine_ = nullptr;
}

/// The machine keeps reporting breakpoints, which children may still have.
void gdb_server::detach() {
    const process_memory memory(process_.real_id);
    for (const auto& [address, byte] : std::exchange(breakpoints_, {})) memory.write(address, byte);
    stepped_thread_ = 0;
    if (all_breakpoints_.empty()) {
        machine_->set_stops({});
    } else {
        send_stops();
    }
    machine_ = nullptr;
}

void gdb_server::send_stops() {
    stop_conditions stops{.is_attached = true,
                          .stepped_thread = borrowed_ ? borrowed_->thread : stepped_thread_};
    for (const auto& [address, byte] : all_breakpoints_) stops.breakpoints.push_back(address);
    machine_->set_stops(stops);
}

// ---- packets ----

void gdb_server::serve() {
    for (;;) {
        const std::optional<std::string> packet = channel_.receive();
        if (!packet) return detach();
        if (handle(*packet) == next_step::resumes) return;
    }
}

auto gdb_server::handle(std::string_view packet) -> next_step {
    const char type = packet.empty() ? '\0' : packet.front();
    std::string_view rest =
        packet.substr(std::min<std::size_t>(packet.size(), type == 'H' ? 2 : 1));
    std::string answer;
    if (packet.starts_with("vCont;")) {
        resume(packet);
        return next_step::resumes;
    }
    if (type == 'D' || type == 'k' || packet.starts_with("vKill")) {
        if (type != 'k') channel_.send("OK");
        detach();
        return next_step::resumes;
    }
    if (type == 'H' || type == 'T') {
        const auto id = static_cast<std::int32_t>(take_number(rest));
        const bool exists = std::ranges::count(process_.threads, id, &inspected_thread::id) != 0;
        if (exists && packet.starts_with("Hg")) thread_ = id;
        answer = exists || type == 'H' ? "OK" : refusal;
    } else if (type == '?') {
        answer = stop_reply_;
    } else if (type == 'g') {
        answer = hex_of(registers());
    } else if (type == 'm') {
        answer = read_memory(rest);
    } else if (packet.starts_with("Z0,") || packet.starts_with("z0,")) {
        answer = set_breakpoint(packet);
    } else if (type == 'G' || type == 'P' || type == 'M' || type == 'X') {
        answer = refusal;
    } else {
        answer = answer_query(packet);
    }
    channel_.send(answer);
    if (packet == "QStartNoAckMode") channel_.stop_acknowledging();
    return next_step::answers;
}

/// An empty answer means that the packet is not supported.
std::string gdb_server::answer_query(std::string_view packet) {
    if (packet.starts_with("qSupported")) {
        return "PacketSize=8000;QStartNoAckMode+;swbreak+;vContSupported+;qXfer:features:read+;"
               "qXfer:auxv:read+;qXfer:threads:read+;qXfer:exec-file:read+";
    }
    if (packet == "QStartNoAckMode") return "OK";
    if (packet.starts_with("qSymbol:")) return take_symbol(packet.substr(packet.find(':') + 1));
    if (packet.starts_with("qGetTLSAddr:"))
        return thread_local_address(packet.substr(packet.find(':') + 1));
    if (packet == "vCont?") return "vCont;c;C;s;S";
    if (packet.starts_with("qAttached")) return "1";
    if (packet == "qC") return "QC" + hex_number(thread_);
    if (packet.starts_with("qXfer:features:read:"))
        return part_of_object(target_description, packet);
    if (packet.starts_with("qXfer:exec-file:read:"))
        return part_of_object(process_.executable, packet);
    if (packet.starts_with("qXfer:threads:read:")) return part_of_object(thread_list(), packet);
    if (packet.starts_with("qXfer:auxv:read:"))
        return part_of_object(auxiliary_vector_of(process_), packet);
    return "";
}

/// gdb offers to look up symbols whenever it has read a file. Its answer is `ADDRESS:NAME`, with
/// neither in the offer, and without an address for an unknown name. Returns the next question.
std::string gdb_server::take_symbol(std::string_view answer) {
    const std::uint64_t address = take_number(answer);
    if (answer.empty()) return "qSymbol:" + hex_of(module_number_symbol);
    if (answer == hex_of(module_number_symbol)) {
        symbols_.module_number = address;
        return "qSymbol:" + hex_of(block_distance_symbol);
    }
    symbols_.block_distance = address;
    return "OK";
}

/// Answers `THREAD,OFFSET,LINK_MAP`.
std::string gdb_server::thread_local_address(std::string_view request) const {
    const auto id = static_cast<std::int32_t>(take_number(request));
    const std::uint64_t offset = take_number(request);
    const auto thread = std::ranges::find(process_.threads, id, &inspected_thread::id);
    if (thread == process_.threads.end()) return refusal;
    const auto block = thread_local_block(process_, *thread, take_number(request), symbols_);
    return block ? to_hex(*block + offset) : refusal;
}

std::string gdb_server::thread_list() const {
    std::string text = "<threads>";
    for (const inspected_thread& each : process_.threads) {
        std::string name = legible(each.title);
        std::ranges::replace_if(
            name, [](char it) { return it == '<' || it == '&' || it == '"'; }, '_');
        text += "<thread id=\"" + hex_number(each.id) + "\" name=\"" + name + "\"/>";
    }
    return text + "</threads>";
}

std::string gdb_server::registers() const {
    using enum inspected_thread::name;
    const inspected_thread& thread =
        *std::ranges::find(process_.threads, thread_, &inspected_thread::id);
    std::string bytes;
    for (const auto each :
         {rax, rbx, rcx, rdx, rsi, rdi, rbp, rsp, r8, r9, r10, r11, r12, r13, r14, r15, rip})
        append_number(bytes, thread.registers[each]);
    for (const std::uint64_t each :
         {thread.registers[flags], code_segment, stack_segment, 0UL, 0UL, 0UL, 0UL})
        append_number(bytes, each, 4);
    bytes += vector_registers_of(thread.vector_registers);
    // The number of an interrupted call, and the bases of fs and gs.
    for (const std::uint64_t each : {UINT64_MAX, thread.thread_pointer, 0UL})
        append_number(bytes, each);
    return bytes;
}

std::string gdb_server::read_memory(std::string_view range) const {
    constexpr std::uint64_t bytes_max = 1 << 16;
    const std::uint64_t address = take_number(range);
    std::string bytes =
        process_memory(process_.real_id).read(address, std::min(take_number(range), bytes_max));
    for (auto it = breakpoints_.lower_bound(address);
         it != breakpoints_.end() && it->first - address < bytes.size(); ++it)
        bytes[it->first - address] = it->second;
    return bytes.empty() ? refusal : hex_of(bytes);
}

std::string gdb_server::set_breakpoint(std::string_view packet) {
    std::string_view rest = packet.substr(3);
    const std::uint64_t address = take_number(rest);
    const process_memory memory(process_.real_id);
    if (packet.front() == 'z') {
        const auto entry = breakpoints_.extract(address);
        if (entry) memory.write(address, entry.mapped());
        // The guest kernel has a breakpoint of its own there, which it must see again.
        if (entry && entry.mapped() == breakpoint_instruction) all_breakpoints_.erase(address);
        return "OK";
    }
    if (breakpoints_.contains(address)) return "OK";
    const auto is_code = [&](const inspected_range& it) {
        return it.start <= address && address < it.end && (it.protection & PROT_EXEC) != 0;
    };
    const std::string original = memory.read(address, 1);
    if (std::ranges::none_of(process_.ranges, is_code) || original.empty() ||
        !memory.write(address, breakpoint_instruction))
        return refusal;
    breakpoints_[address] = all_breakpoints_[address] = original.front();
    return "OK";
}

/// The simulator decides which threads run, so only a step is of interest: `vCont;s:THREAD;c`.
void gdb_server::resume(std::string_view actions) {
    stepped_thread_ = 0;
    if (const std::size_t step = actions.find_first_of("sS"); step != actions.npos) {
        std::string_view action = actions.substr(step, actions.find(';', step) - step);
        const std::size_t colon = action.find(':');
        action.remove_prefix(colon == action.npos ? action.size() : colon + 1);
        const auto id = static_cast<std::int32_t>(take_number(action));
        stepped_thread_ = id != 0 ? id : thread_;
    }
    send_stops();
}

}  // namespace partita::cli
