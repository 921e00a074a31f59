#pragma once

#include <sys/wait.h>

#include "process.hpp"

// How threads, processes and jobs begin, stop and end.
namespace partita::guest {

/// What stands for a process outside all jobs. That has no id in a container without an init.
int outside_id();

/// The status of wait() after SIGCONT.
inline constexpr int continued_status = 0xffff;

/// Sets the function that releases what a thread holds in its process's memory. It is called in
/// that memory's carrier, before the thread exits or replaces its program.
void set_exit_hook(void (*)(thread&));

/// Sets the function that exit_process() calls first, while the process is still whole.
void set_death_hook(void (*)(int status));

/// Adds the process to a job. The first one becomes the job's first process.
void join_job(process&, unsigned job);
/// The process gets all signals that the first one of the job gets. Its end is reported as that of
/// the job `own_number`. Requires: is_job_running().
void join_job_as_companion(process&, unsigned job, unsigned own_number);
/// See protocol::start_job::keeps_children. Requires: is_job_running().
void keep_children_of_job(unsigned job);
/// Whether the first process of the job has not exited.
bool is_job_running(unsigned job);
/// Requires: it has not exited.
bool is_first_of_job(const process&);
/// Whether it is the first or a companion. Requires: its job has a process that has not exited.
bool is_main_of_job(const process&);
/// Records for protocol::job_ended that a process reads the job's standard input.
void note_input_read(unsigned job);
/// Sends a signal to the first process of the job, or to all of its processes.
void signal_job(unsigned job, int signal, bool to_all);

// These two end the current thread, which never continues. `status` is as from wait().
void exit_thread(int status);
void exit_process(int status);
/// For execve: ends the other threads, and gives the current one the id of its process.
void become_only_thread();

/// Whether no shell could continue the process group, so that SIGTSTP does not stop it.
bool is_orphaned(int group);
/// Stops all threads of the process until continue_process().
void stop_process(process&, int signal);
void continue_process(process&);

/// The details of SIGCHLD and waitid for a status of the child.
siginfo_t describe_change(const process& child, int status);

/// Whether a process with this status of wait() has ended by a fault or an abort.
bool is_crash(int status);

}  // namespace partita::guest
