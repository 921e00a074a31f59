// The three steps of a batch program. Each may run once in a process, and returns "" or what has
// gone wrong.
#pragma once

// Two threads work through a queue of jobs. One job fails once, and its thread then retires.
const char* run_jobs(void);

// A client has a server on localhost charge an order, and repeats the request after a timeout.
const char* charge_order(void);

// A child process reads a file that the parent has written.
const char* run_helper(void);
