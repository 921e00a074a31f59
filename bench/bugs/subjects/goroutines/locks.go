// Components with mutexes and atomic variables.

package main

import (
	"math"
	"sync"
	"sync/atomic"
)

var (
	resumesWithoutClaim = mutant("executor-resume")
	skipsSecondCheck    = mutant("watch-backlog")
	locksAgain          = mutant("router-relock")
	dropsLastValue      = mutant("counter-expiry")
	ignoresRotation     = mutant("journal-rotate")
)

// An executor runs one task at a time, in the goroutine that has found it idle.
type executor struct {
	tasks  chan func()
	isBusy atomic.Bool
}

//go:noinline
func (e *executor) submit(task func()) {
	e.tasks <- task
	for isOwner := e.claim(); isOwner; isOwner = e.claim() || resumesWithoutClaim {
		e.drain()
		e.rest()
		if len(e.tasks) == 0 {
			return
		}
	}
}

//go:noinline
func (e *executor) claim() bool { return !e.isBusy.Swap(true) }

//go:noinline
func (e *executor) rest() { e.isBusy.Store(false) }

func (e *executor) drain() {
	for {
		select {
		case task := <-e.tasks:
			task()
		default:
			return
		}
	}
}

//go:noinline
func storeTotal(total *int, value int) { *total = value }

func testExecutor() {
	const rounds = 2
	serial := executor{tasks: make(chan func(), 2*rounds)}
	total := 0
	count := repeat(rounds, func(int) { serial.submit(func() { storeTotal(&total, total+1) }) })
	runTogether(count, count)
	require(total == 2*rounds, "an update is lost")
}

// A watcher follows the revisions of a feed.
type watcher struct{ revision int }

//go:noinline
func (w *watcher) restore(snapshot int) { w.revision = snapshot }

func (w *watcher) apply(revision int) {
	require(revision == w.revision+1, "a watcher has missed a revision")
	w.revision = revision
}

// A feed gives a new watcher a snapshot, then the backlog since that snapshot, then each change.
type feed struct {
	mutex    sync.Mutex
	revision int
	backlog  []int
	watchers []*watcher
}

//go:noinline
func (f *feed) advance() {
	const backlogMax = 4
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.revision++
	f.backlog = append(f.backlog, f.revision)
	if len(f.backlog) > backlogMax {
		f.backlog = f.backlog[1:]
	}
	for _, each := range f.watchers {
		each.apply(f.revision)
	}
}

// sendSnapshot releases the lock while the watcher works.
func (f *feed) sendSnapshot(target *watcher) {
	snapshot := f.revision
	f.mutex.Unlock()
	target.restore(snapshot)
	f.mutex.Lock()
}

func (f *feed) watch(target *watcher) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.sendSnapshot(target)
	for f.revision-target.revision > len(f.backlog) {
		f.sendSnapshot(target)
		if skipsSecondCheck {
			break
		}
	}
	for _, revision := range f.backlog {
		if revision > target.revision {
			target.apply(revision)
		}
	}
	f.watchers = append(f.watchers, target)
}

func testFeed() {
	const revisions = 20
	var source feed
	var follower watcher
	runTogether(repeat(revisions, func(int) { source.advance() }),
		func() { source.watch(&follower) })
	require(follower.revision == revisions, "a watcher lags")
}

// A router knows the node of each shard. While a shard moves, writes go to both of its nodes.
type router struct {
	mutex   sync.RWMutex
	owners  map[int]int
	targets map[int]int
}

//go:noinline
func (r *router) route(shard int) []int {
	r.mutex.RLock()
	defer r.mutex.RUnlock()
	if _, isMoving := r.targets[shard]; isMoving {
		return r.bothNodes(shard)
	}
	return []int{r.owners[shard]}
}

//go:noinline
func (r *router) bothNodes(shard int) []int {
	if locksAgain {
		r.mutex.RLock()
		defer r.mutex.RUnlock()
	}
	return []int{r.owners[shard], r.targets[shard]}
}

func (r *router) beginMove(shard, node int) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.targets[shard] = node
}

//go:noinline
func (r *router) finishMove(shard int) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.owners[shard] = r.targets[shard]
	delete(r.targets, shard)
}

func testRouter() {
	const shards, busyShard, newNode = 12, 9, 1
	table := router{owners: map[int]int{}, targets: map[int]int{}}
	runTogether(repeat(shards, func(shard int) {
		table.beginMove(shard, newNode)
		table.finishMove(shard)
	}), repeat(4, func(int) {
		nodes := table.route(busyShard)
		require(len(nodes) == 1 || nodes[0] != nodes[1], "a write goes to one node twice")
	}))
	require(table.route(busyShard)[0] == newNode, "a shard has not moved")
}

// A counter is negative once it has expired.
type counter struct {
	value      atomic.Int64
	idleSweeps int
}

//go:noinline
func (c *counter) increment() bool { return c.value.Add(1) > 0 }

// expire returns the last value.
//
//go:noinline
func (c *counter) expire() int64 { return c.value.Swap(math.MinInt64) }

// A registry has counters that need no lock to grow. Sweeps collect them, and remove idle ones.
type registry struct {
	mutex    sync.Mutex
	counters [3]*counter
	total    int64
}

func (r *registry) lookUp(label int) *counter {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.counters[label] == nil {
		r.counters[label] = &counter{}
	}
	return r.counters[label]
}

func (r *registry) count(label int) {
	for !r.lookUp(label).increment() { // repeats at most once for each sweep
	}
}

//go:noinline
func (r *registry) sweep() {
	const idleSweepsMax = 3
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for label, each := range r.counters {
		if each == nil {
			continue
		}
		each.idleSweeps++
		if value := each.value.Swap(0); value > 0 {
			r.total += value
			each.idleSweeps = 0
		} else if each.idleSweeps == idleSweepsMax {
			r.counters[label] = nil
			if rest := each.expire(); !dropsLastValue {
				r.total += rest
			}
		}
	}
}

func testRegistry() {
	const events = 9
	var metrics registry
	runTogether(repeat(events, func(event int) { metrics.count(event % len(metrics.counters)) }),
		repeat(5, func(int) { metrics.sweep() }))
	metrics.sweep()
	require(metrics.total == events, "an event is not counted")
}

// A segment stands for a file. Its sizes are in records.
type segment struct {
	mutex         sync.Mutex
	size, durable int
}

func (s *segment) write() int {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.size++
	return s.size
}

func (s *segment) sync() int {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.durable = s.size
	return s.durable
}

func (s *segment) isDurable(size int) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.durable >= size
}

// A journal syncs without its lock, and skips a sync if another has covered all records.
type journal struct {
	mutex        sync.Mutex
	active       *segment
	size, synced int // of the active segment
}

//go:noinline
func (j *journal) add() (file *segment, size int) {
	const segmentRecords = 12
	j.mutex.Lock()
	defer j.mutex.Unlock()
	if j.size == segmentRecords {
		j.active.sync()
		j.active, j.synced = &segment{}, 0
	}
	j.size = j.active.write()
	return j.active, j.size
}

//go:noinline
func (j *journal) flush() {
	j.mutex.Lock()
	file, isDirty := j.active, j.synced < j.size
	j.mutex.Unlock()
	if isDirty {
		j.markSynced(file, file.sync())
	}
}

//go:noinline
func (j *journal) markSynced(file *segment, size int) {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	if (file == j.active || ignoresRotation) && size > j.synced {
		j.synced = size
	}
}

func testJournal() {
	const recordsPerCommit = 9
	log := journal{active: &segment{}}
	runTogether(log.flush, repeat(2*recordsPerCommit, func(record int) {
		if file, size := log.add(); record%recordsPerCommit == 0 {
			log.flush()
			require(file.isDurable(size), "a committed record is not durable")
		}
	}))
}
