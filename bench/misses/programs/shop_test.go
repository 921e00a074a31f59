// Tests for the variants of the entrance `suite` that need Go's runner.
package shop

import (
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func hasBug(name string) bool { return os.Getenv("BUG") == name }

var sharedTill atomic.Int64

func checkTill(t *testing.T, amount int64) {
	t.Parallel()
	till := new(atomic.Int64)
	if hasBug("parallel-tests") {
		till = &sharedTill
	}
	till.Store(amount)
	if till.Load() != amount {
		t.Fatal("the till has another amount")
	}
}

func TestTillOfAnna(t *testing.T) { checkTill(t, 1) }
func TestTillOfBen(t *testing.T)  { checkTill(t, 2) }

func TestStress(t *testing.T) {
	var lock sync.Mutex
	var workers sync.WaitGroup
	var isOver atomic.Bool
	var buyers atomic.Int64
	lacksLock := hasBug("stress-until-timer")
	for count := 0; count < 2; count++ {
		workers.Add(1)
		go func() {
			defer workers.Done()
			for !isOver.Load() {
				if !lacksLock {
					lock.Lock()
				}
				if buyers.Add(1) > 1 && !isOver.Swap(true) {
					t.Error("two buyers are at the till")
				}
				buyers.Add(-1)
				if !lacksLock {
					lock.Unlock()
				}
			}
		}()
	}
	time.Sleep(time.Second)
	isOver.Store(true)
	workers.Wait()
}
