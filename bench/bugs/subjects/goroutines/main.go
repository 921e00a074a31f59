// `goroutines NAME` runs one test. It passes under any delays, unless MUTANTS has the same name.
//
// Offsets within a function depend on the compiler, so a witness stalls only at the start of a
// function. That is why some functions are `noinline`.
package main

import (
	"os"
	"strings"
	"sync"
)

var tests = []struct {
	name string
	run  func()
}{
	{"flight-forget", testLoadingCache},
	{"semaphore-cancel", testSemaphore},
	{"reply-reuse", testClient},
	{"broker-close", testBroker},
	{"executor-resume", testExecutor},
	{"watch-backlog", testFeed},
	{"router-relock", testRouter},
	{"counter-expiry", testRegistry},
	{"journal-rotate", testJournal},
}

func mutant(name string) bool {
	return strings.Contains(","+os.Getenv("MUTANTS")+",", ","+name+",")
}

func require(condition bool, failure string) {
	if !condition {
		panic(failure)
	}
}

func runTogether(tasks ...func()) {
	var group sync.WaitGroup
	group.Add(len(tasks))
	for _, task := range tasks {
		go func(task func()) {
			task()
			group.Done() // not deferred, or the program could exit with 0 during a panic
		}(task)
	}
	group.Wait()
}

// repeat returns a task that calls step with the numbers from 1 to rounds.
func repeat(rounds int, step func(round int)) func() {
	return func() {
		for round := 1; round <= rounds; round++ {
			step(round)
		}
	}
}

func main() {
	name := strings.Join(os.Args[1:], " ")
	hasRun := false
	for _, test := range tests {
		if name == test.name || name == "none" { // the control of the whole subject runs all
			test.run()
			hasRun = true
		}
	}
	if !hasRun {
		os.Stderr.WriteString("usage: goroutines BUG|none\n")
		os.Exit(2)
	}
}
