// The start of the guest kernel, and the jobs that the simulator starts on it.

#include <protocol/machine_records.hpp>

#include <processor/guest.hpp>
#include <protocol/watch_records.hpp>

#include "../base/descriptor_ledger.hpp"
#include "../base/heap.hpp"
#include "../files/descriptor_table.hpp"
#include "../files/pipe.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../memory/address_space.hpp"
#include "../memory/futex.hpp"
#include "../memory/ipc.hpp"
#include "../memory/loader.hpp"
#include "../net/network.hpp"
#include "../proc/generated.hpp"
#include "../proc/waits.hpp"
#include "../sites/debugger.hpp"
#include "../sites/position.hpp"
#include "../sites/visits.hpp"
#include "../tasks/children.hpp"
#include "../tasks/crash_points.hpp"
#include "../tasks/lifecycle.hpp"
#include "../tasks/scheduler.hpp"
#include "../tree/file_uses.hpp"
#include "dispatch.hpp"
#include "snapshots.hpp"
#include "trap.hpp"

namespace partita::guest {
namespace {

/// Standard output or standard error of a job: a pipe that the simulator empties at once.
class job_stream final : public description {
   public:
    explicit job_stream(protocol::job_output header)
        : description(category::other, O_WRONLY), header_(header) {}

    long write(io_buffer& buffer) override {
        constexpr std::size_t burst_bytes_max = 64 << 20;
        const std::string bytes = TRY(buffer.take(protocol::data_bytes_max));
        const long time_ms = now() / millisecond;
        if (std::exchange(burst_start_, time_ms) != time_ms) burst_bytes_ = 0;
        burst_bytes_ += bytes.size();
        if (burst_bytes_ > burst_bytes_max) {
            // A program can print this much before a tick notices an earlier request to halt.
            if (is_halt_requested()) halt_with_waits();
            reach_limit("output limit: a program printed 64 MiB without waiting");
        }
        if (!bytes.empty()) {
            copy_output(header_.stream, bytes);
            send(header_, bytes);
            if (is_watched_output(identity)) mark_change(protocol::point_reason::output);
        }
        if (header_.stream == 1) count_own_progress();
        // The pipe is never full, so even a write that may not block is complete.
        return std::ssize(bytes) + (buffer.remaining() == 0 ? 0 : std::max(write(buffer), 0L));
    }
    unsigned events() override { return writable; }
    struct stat status() override {
        struct stat pipe = description::status();
        pipe.st_mode |= S_IFIFO;
        pipe.st_uid = machine().user;
        pipe.st_gid = machine().group;
        return pipe;
    }
    std::string link_text() override { return "pipe:[" + std::to_string(identity) + "]"; }

   private:
    protocol::job_output header_;
    long burst_start_ = 0;  // in milliseconds
    std::size_t burst_bytes_ = 0;
};

/// By job, the simulator's end of standard input. It stays open until the simulator ends the input.
constinit shared_state<std::map<unsigned, std::shared_ptr<pipe_end>>> job_inputs;
constinit shared_state<bool> has_had_program;

std::array<rlimit, RLIM_NLIMITS> usual_limits() {
    constexpr rlim_t descriptors = 65536;
    constexpr rlim_t stack_bytes = 8 << 20;
    constexpr rlim_t queued_signals = 16384;
    constexpr rlim_t queue_bytes = 819200;
    std::array<rlimit, RLIM_NLIMITS> limits{};
    limits.fill({RLIM_INFINITY, RLIM_INFINITY});
    limits[RLIMIT_NOFILE] = {descriptors, descriptors};
    limits[RLIMIT_STACK].rlim_cur = stack_bytes;
    limits[RLIMIT_CORE].rlim_cur = 0;
    limits[RLIMIT_SIGPENDING] = {queued_signals, queued_signals};
    limits[RLIMIT_MSGQUEUE] = {queue_bytes, queue_bytes};
    limits[RLIMIT_NICE] = limits[RLIMIT_RTPRIO] = {0, 0};
    return limits;
}

program_request request_in(const protocol::start_job& header, std::string_view words) {
    program_request request;
    for (std::size_t index = 0; !words.empty(); ++index) {
        std::string word(words.substr(0, words.find('\0')));
        words.remove_prefix(word.size() + 1);
        if (index == 0) {
            request.path = std::move(word);
        } else {
            (index <= header.arguments ? request.arguments : request.environment)
                .push_back(std::move(word));
        }
    }
    return request;
}

void open_standard_streams(process& owner, unsigned job) {
    std::erase_if(*job_inputs, [](const auto& it) { return it.second->buffer()->readers == 0; });
    const auto input = make_pipe(owner.credentials);
    input->job = job;
    owner.descriptors->put(0, {std::make_shared<pipe_end>(input, O_RDONLY)});
    (*job_inputs)[job] = std::make_shared<pipe_end>(input, O_WRONLY);
    for (const unsigned stream : {1U, 2U}) {
        owner.descriptors->put(as<int>(stream),
                               {std::make_shared<job_stream>(protocol::job_output{job, stream})});
    }
}

process& add_first_process(bool is_program) {
    const bool starts_container = machine().container && is_program && !find_process(init_id);
    // It gets new namespaces, unless it would take them from other jobs.
    if (starts_container && all_processes().empty() && std::exchange(*has_had_program, true)) {
        empty_container_memory();
        remove_all_segments();
        remove_all_semaphores();
        release_closed_ports();
    }
    if (starts_container && !machine().container->has_init) {
        process& init = add_init_process();
        init.group = init.session = init_id;
        return init;
    }
    // As if a shell had started it, the process does not lead its group, and may call setsid.
    const int session = new_id();
    process& first = add_process();
    first.group = first.session = session;
    return first;
}

void confine(process& first, const container_settings& container) {
    if (first.credentials.user.real == machine().user) first.credentials.groups = container.groups;
    capability_sets& capabilities = first.credentials.capabilities;
    capabilities.bounding = container.capabilities;
    capabilities.effective = capabilities.permitted &= container.capabilities;
    first.has_no_new_privileges = container.has_no_new_privileges != 0;
    for (const protocol::set_limit& each : container.limits)
        first.limits[each.resource] = {each.soft, each.hard};
}

void start_job(const protocol::start_job& header, std::string_view words) {
    if (header.joined_job != 0 && !is_job_running(header.joined_job))
        return send(protocol::job_ended{.job = header.job, .status = SIGKILL, .follows_job = 1});
    process& first = add_first_process(header.is_program != 0);
    first.parent = outside_id();
    first.credentials = login_credentials(header.user, header.group);
    first.limits = usual_limits();
    if (machine().container) confine(first, *machine().container);
    first.carrier = new_carrier(false);
    first.memory = std::make_shared<address_space>();
    first.descriptors = std::make_shared<descriptor_table>();
    first.files = new_file_context();
    open_standard_streams(first, header.job);
    if (header.joined_job != 0) {
        join_job_as_companion(first, header.joined_job, header.job);
    } else {
        join_job(first, header.job);
        if (header.keeps_children != 0) keep_children_of_job(header.job);
        mark_job_start(header.job, first.descriptors->find(1)->target->identity);
    }
    thread& main_thread = add_thread(first);
    number_thread(main_thread, header.is_program != 0);
    main_thread.next_image = unprepared_program(request_in(header, words));
    wake(main_thread);
}

void add_input(unsigned job, std::string_view bytes) {
    const auto it = job_inputs->find(job);
    if (it == job_inputs->end()) return;
    if (bytes.empty()) return void(job_inputs->erase(it));
    it->second->buffer()->bytes.append(bytes);
    it->second->notify_ends(readable);
}

void configure_machine(const protocol::configure& settings, std::string_view home) {
    machine().real_home = home;
    machine().memory_bytes_max = settings.memory_bytes_max;
    machine().is_debugged = settings.is_debugged != 0;
    machine().has_async_io = settings.has_async_io != 0;
    machine().has_docker_resolver = settings.docker != protocol::docker_rules::none;
    machine().refuses_rings = settings.docker == protocol::docker_rules::all;
    machine().is_patient = settings.is_patient != 0;
    machine().has_selection = settings.has_selection != 0;
    machine().has_report_symbols = settings.has_report_symbols != 0;
    machine().has_ipv6_localhost = settings.has_ipv6_localhost != 0;
    machine().has_real_directory = settings.has_real_directory != 0;
    machine().has_work_time = settings.has_work_time != 0;
    machine().controls_instructions = settings.controls_instructions != 0;
    machine().user = settings.user;
    machine().group = settings.group;
    machine().real_user = settings.real_user;
    machine().processors = settings.processors;
    machine().hang_time = settings.hang_ms * millisecond;
    machine().traces_calls = settings.traces_calls != 0;
    machine().reports_limits = settings.reports_limits != 0;
}

/// Removes a text and its null byte from the data of a record.
std::string take_field(std::string_view& data) {
    std::string text(data.substr(0, data.find('\0')));
    data.remove_prefix(text.size() + 1);
    return text;
}

void configure_container(const protocol::configure_container& record, std::string_view data) {
    container_settings& container = machine().container.emplace();
    static_cast<protocol::configure_container&>(container) = record;
    container.working_directory = take_field(data);
    machine().host_name = take_field(data);
    container.groups.resize(data.size() / sizeof(unsigned));
    data.copy(as<char*>(container.groups.data()), data.size());
}

void add_host(const protocol::add_host& record, std::string_view data) {
    known_host& host = machine().hosts.emplace_back();
    host.address = record.address;
    host.may_move = record.may_move != 0;
    while (!data.empty()) host.names.push_back(take_field(data));
    const auto first_docker_name = host.names.end() - record.docker_names;
    if (machine().has_docker_resolver)
        host.docker_names.assign(first_docker_name, host.names.end());
    host.names.erase(first_docker_name, host.names.end());
    for (known_host& each : machine().hosts) {
        if (&each != &host && each.names.front() == host.names.front()) each.has_moved = true;
    }
    if (record.is_self == 0) return;
    machine().own_host = machine().hosts.size();
    machine().host_name = host.names.front();
}

void receive_machine_record(const protocol::record& next) {
    if (next.is<protocol::run>()) {
        set_time(next.as<protocol::run>());
    } else if (next.is<protocol::job_input>()) {
        add_input(next.as<protocol::job_input>().job, next.data);
    } else if (next.is<protocol::start_job>()) {
        start_job(next.as<protocol::start_job>(), next.data);
    } else if (next.is<protocol::watch_changes>()) {
        watch_changes(next.as<protocol::watch_changes>().job);
    } else if (next.is<protocol::signal_job>()) {
        const auto request = next.as<protocol::signal_job>();
        signal_job(request.job, request.signal, request.to_all != 0);
    } else if (next.is<protocol::signal_child>()) {
        signal_child(next.as<protocol::signal_child>(), next.data);
    } else if (next.is<protocol::enter_directory>()) {
        machine().start_directory = next.data;
    } else if (next.is<protocol::freeze>()) {
        become_snapshot();
    } else if (next.is<protocol::list_waits>()) {
        report_waits(next.as<protocol::list_waits>().job);
    } else if (next.is<protocol::start_watching>()) {
        start_watching();
    } else if (next.is<protocol::halt_machine>()) {
        halt_with_waits();
    } else if (next.is<protocol::selection>()) {
        machine().selection = next.data;
    } else if (next.is<protocol::set_seed>()) {
        seed_random(next.as<protocol::set_seed>().random);
        machine().listing_seed = next.as<protocol::set_seed>().listing;
    } else if (next.is<protocol::add_host>()) {
        add_host(next.as<protocol::add_host>(), next.data);
    } else if (next.is<protocol::configure_container>()) {
        configure_container(next.as<protocol::configure_container>(), next.data);
    } else if (next.is<protocol::add_mount>()) {
        add_container_mount(next.as<protocol::add_mount>(), next.data);
    } else if (next.is<protocol::set_limit>()) {
        machine().container->limits.push_back(next.as<protocol::set_limit>());
    } else {
        GUEST_ASSERT(next.is<protocol::configure>());
        configure_machine(next.as<protocol::configure>(), next.data);
    }
}

}  // namespace

extern "C" [[noreturn]] void start_kernel(const long* first_stack) {
    prepare_processor(first_stack);
    create_heap();
    begin_ledger();
    for (const auto add :
         {add_async_calls, add_descriptor_calls, add_event_calls, add_file_calls,
          add_identity_calls, add_machine_calls, add_memory_calls, add_path_calls, add_poll_calls,
          add_process_calls, add_processor_calls, add_scheduling_calls, add_signal_calls,
          add_socket_calls, add_time_calls, add_transfer_calls})
        add();
    check_handlers();
    set_exit_hook(release_futexes);
    set_receiver(protocol::subject::machine, receive_machine_record);
    start_file_tree();
    mount_generated_files();
    start_network();
    start_sites();
    start_debugger();
    tree::set_position_sender(send_position);
    receive_configuration();
    start_trapping();
}

}  // namespace partita::guest
