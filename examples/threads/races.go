// Four usual mistakes with goroutines. `races NAME` makes the mistake, and `races NAME fixed` does
// not. Both exit with 0 if the result is right.
package main

import (
	"log"
	"os"
	"sync"
)

func runTogether(tasks ...func()) {
	var group sync.WaitGroup
	for _, task := range tasks {
		group.Add(1)
		go func(task func()) {
			defer group.Done()
			task()
		}(task)
	}
	group.Wait()
}

// The check and the update each hold the lock, but another goroutine can come between them.
func lockGap(isFixed bool) bool {
	var guard sync.Mutex
	stock := 1
	sell := func() {
		guard.Lock()
		defer guard.Unlock()
		if stock == 0 {
			return
		}
		if !isFixed {
			guard.Unlock()
			guard.Lock()
		}
		stock--
	}
	runTogether(sell, sell)
	return stock == 0
}

func transfer(source, target *sync.Mutex) {
	source.Lock()
	defer source.Unlock()
	target.Lock()
	defer target.Unlock()
}

// Two transfers take the same locks in opposite orders.
func lockInversion(isFixed bool) bool {
	var left, right sync.Mutex
	source, target := &right, &left
	if isFixed {
		source, target = target, source
	}
	runTogether(func() { transfer(&left, &right) }, func() { transfer(source, target) })
	return true
}

// The signal can come between the check and the wait.
func lostWakeUp(isFixed bool) bool {
	var guard sync.Mutex
	changed := sync.NewCond(&guard)
	isReady := false
	runTogether(func() {
		guard.Lock()
		defer guard.Unlock()
		if isReady {
			return
		}
		if !isFixed {
			guard.Unlock()
			guard.Lock()
		}
		changed.Wait()
	}, func() {
		guard.Lock()
		defer guard.Unlock()
		isReady = true
		changed.Signal()
	})
	return true
}

// An increment reads and then writes, even if it is one instruction.
func unlockedIncrement(isFixed bool) bool {
	const rounds = 100
	var guard sync.Mutex
	total := 0
	count := func() {
		for round := 0; round < rounds; round++ {
			if isFixed {
				guard.Lock()
			}
			total++
			if isFixed {
				guard.Unlock()
			}
		}
	}
	runTogether(count, count)
	return total == 2*rounds
}

func main() {
	tests := map[string]func(bool) bool{
		"gap": lockGap, "inversion": lockInversion, "wake-up": lostWakeUp,
		"increment": unlockedIncrement,
	}
	log.SetFlags(0)
	if len(os.Args) < 2 || tests[os.Args[1]] == nil {
		log.Fatal("usage: races gap|inversion|wake-up|increment [fixed]")
	}
	if !tests[os.Args[1]](len(os.Args) > 2) {
		log.Fatal("wrong result")
	}
}
