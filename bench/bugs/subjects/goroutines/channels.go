// Components that wait on channels.

package main

import (
	"container/list"
	"sync"
	"sync/atomic"
)

var (
	deletesNewerFlight = mutant("flight-forget")
	keepsWaitersAsleep = mutant("semaphore-cancel")
	onlyPollsReply     = mutant("reply-reuse")
	ignoresOlderLists  = mutant("broker-close")
)

// A signal is closed once, to cancel operations.
type signal chan struct{}

//go:noinline
func (s signal) raise() { close(s) }

func (s signal) isRaised() bool {
	select {
	case <-s:
		return true
	default:
		return false
	}
}

type flight struct {
	done    chan struct{}
	value   int64
	isStale bool
}

// A loadingCache caches one value of a store. Concurrent misses share a single load.
type loadingCache struct {
	store   atomic.Int64
	mutex   sync.Mutex
	cached  *flight
	loading *flight
}

//go:noinline
func (c *loadingCache) read() int64 {
	load, isNew := c.join()
	if isNew {
		load.value = c.store.Load()
		c.finish(load)
	}
	<-load.done
	return load.value
}

func (c *loadingCache) join() (load *flight, isNew bool) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.cached != nil {
		return c.cached, false
	}
	if c.loading != nil {
		return c.loading, false
	}
	c.loading = &flight{done: make(chan struct{})}
	return c.loading, true
}

//go:noinline
func (c *loadingCache) finish(load *flight) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if !load.isStale {
		c.cached = load
	}
	if c.loading == load || deletesNewerFlight {
		c.loading = nil
	}
	close(load.done)
}

//go:noinline
func (c *loadingCache) write(value int64) {
	c.store.Store(value)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.loading != nil {
		c.loading.isStale = true
	}
	c.cached, c.loading = nil, nil
}

func testLoadingCache() {
	var cache loadingCache
	update := func(value int64) {
		cache.write(value)
		cache.read()
	}
	runTogether(func() { update(1) }, func() { update(2) }, func() { update(3) })
	require(cache.read() == cache.store.Load(), "the cache is stale")
}

type waiter struct {
	weight int
	ready  signal
}

// A semaphore grants weighted requests in the order of their arrival.
type semaphore struct {
	mutex   sync.Mutex
	free    int
	waiters list.List
}

func (s *semaphore) acquire(weight int, cancel signal) bool {
	if cancel.isRaised() {
		return false
	}
	request := waiter{weight, make(signal)}
	s.mutex.Lock()
	element := s.waiters.PushBack(request)
	s.grant()
	s.mutex.Unlock()
	if request.ready.isRaised() {
		return true
	}
	select {
	case <-request.ready:
		return true
	case <-cancel:
		s.withdraw(element)
		return false
	}
}

//go:noinline
func (s *semaphore) withdraw(element *list.Element) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if request := s.waiters.Remove(element).(waiter); request.ready.isRaised() {
		s.free += request.weight
		if keepsWaitersAsleep {
			return
		}
	}
	s.grant()
}

//go:noinline
func (s *semaphore) release(weight int) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.free += weight
	s.grant()
}

func (s *semaphore) grant() {
	for s.waiters.Len() > 0 && s.waiters.Front().Value.(waiter).weight <= s.free {
		request := s.waiters.Remove(s.waiters.Front()).(waiter)
		s.free -= request.weight
		close(request.ready)
	}
}

//go:noinline
func runQuery(memory *semaphore, cancel signal) {
	const weight = 2
	if memory.acquire(weight, cancel) {
		memory.release(weight)
	}
}

func testSemaphore() {
	const capacity = 6
	memory := semaphore{free: capacity}
	cancel := make(signal)
	runTogether(cancel.raise, func() { runQuery(&memory, cancel) },
		repeat(capacity, func(weight int) {
			memory.acquire(weight, nil)
			memory.release(weight)
		}))
	require(memory.free == capacity, "a permit is lost")
}

// A client sends numbered requests to an echo server, and reuses the channels for its replies.
type client struct {
	requests chan int
	spare    chan chan int
	mutex    sync.Mutex
	pending  map[int]chan int
}

func (c *client) call(request int, cancel signal) (reply int, isAnswered bool) {
	if cancel.isRaised() {
		return 0, false
	}
	replies := <-c.spare
	defer func() { c.spare <- replies }()
	c.mutex.Lock()
	c.pending[request] = replies
	c.mutex.Unlock()
	c.requests <- request
	select {
	case reply = <-replies:
		return reply, true
	case <-cancel:
		// If the dispatcher has claimed the channel, it will send a reply.
		if c.claim(request) == nil && (!onlyPollsReply || len(replies) > 0) {
			<-replies
		}
		return 0, false
	}
}

func (c *client) claim(request int) chan int {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	replies := c.pending[request]
	delete(c.pending, request)
	return replies
}

//go:noinline
func deliver(target chan<- int, value int) { target <- value }

func (c *client) dispatch() {
	for request := range c.requests {
		if replies := c.claim(request); replies != nil {
			deliver(replies, request)
		}
	}
}

func testClient() {
	echo := client{
		requests: make(chan int, 1),
		spare:    make(chan chan int, 1),
		pending:  map[int]chan int{},
	}
	echo.spare <- make(chan int, 1)
	cancel := make(signal)
	cancels := map[int]signal{7: cancel, 11: cancel}
	go echo.dispatch()
	runTogether(cancel.raise, repeat(14, func(request int) {
		reply, isAnswered := echo.call(request, cancels[request])
		require(!isAnswered || reply == request, "a call has the reply of another")
	}))
	close(echo.requests)
}

type subscriberList struct {
	channels   []chan int
	publishers int
	removed    chan int // the channel that the next list lacks, if any
}

// A broker publishes without its lock, to a list of subscribers that is copied on each change.
type broker struct {
	mutex   sync.Mutex
	current *subscriberList
	retired []*subscriberList // oldest first
}

//go:noinline
func (b *broker) publish(event int) {
	b.mutex.Lock()
	subscribers := b.current
	subscribers.publishers++
	b.mutex.Unlock()
	for _, channel := range subscribers.channels {
		deliver(channel, event)
	}
	b.mutex.Lock()
	subscribers.publishers--
	b.closeUnused()
	b.mutex.Unlock()
}

// change adds a subscriber and removes another. Either may be nil.
//
//go:noinline
func (b *broker) change(added, removed chan int) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	next := &subscriberList{}
	for _, channel := range append([]chan int{added}, b.current.channels...) {
		if channel != nil && channel != removed {
			next.channels = append(next.channels, channel)
		}
	}
	b.current.removed = removed
	b.retired, b.current = append(b.retired, b.current), next
	b.closeUnused()
}

func (b *broker) closeUnused() {
	var remaining []*subscriberList
	for _, each := range b.retired {
		if each.publishers > 0 || (len(remaining) > 0 && !ignoresOlderLists) {
			remaining = append(remaining, each)
		} else if each.removed != nil {
			close(each.removed)
		}
	}
	b.retired = remaining
}

func testBroker() {
	const events = 4
	topic := broker{current: &subscriberList{}}
	listen := func(count int) {
		channels := make([]chan int, count)
		for index := range channels {
			channels[index] = make(chan int, events)
			topic.change(channels[index], nil)
		}
		for _, channel := range channels {
			topic.change(nil, channel)
			previous := 0
			for event := range channel {
				require(previous == 0 || event == previous+1, "an event is missing")
				previous = event
			}
		}
	}
	runTogether(repeat(events, topic.publish), func() {
		for _, count := range []int{1, 1, 1, 2, 1} {
			listen(count)
		}
	})
}
