// Tests of Go for check_machine.py.
package sample

import (
	"math/rand"
	"runtime"
	"sync"
	"testing"
	"time"
)

func TestWorkers(t *testing.T) {
	var group sync.WaitGroup
	seen := map[int]bool{1: true, 2: true, 3: true, 4: true}
	for key := range seen {
		group.Add(1)
		go func(key int) {
			defer group.Done()
			time.Sleep(time.Duration(rand.Intn(100)) * time.Millisecond)
			runtime.GC()
			println(key, time.Now().UnixNano())
		}(key)
	}
	group.Wait()
}

func TestDeadlock(t *testing.T) {
	go func() {
		for range time.Tick(time.Second) {
		}
	}()
	<-make(chan int)
}

func TestLeak(t *testing.T) {
	go func() { <-make(chan int) }()
	time.Sleep(time.Millisecond)
}
