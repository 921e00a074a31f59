package main

import (
	"encoding/json"
	"log"
	"os"
	"time"

	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
)

const (
	tickInterval    = 250 * time.Millisecond
	electionTicks   = 4
	messageBytesMax = 4096
	inflightMax     = 32
	queueLength     = 128
)

// server belongs to the goroutine of run. Other goroutines send it events.
type server struct {
	id     uint64
	node   *raft.RawNode
	disk   *storage
	events chan func()
	peers  map[uint64]chan raftpb.Message

	state         *state
	members       raftpb.ConfState
	applied       uint64
	snapshotIndex uint64

	calls     map[string]call
	callCount uint64
	reads     []raft.ReadState // confirmed, but their index is not applied yet

	snapshotEntries uint64
	printsMarks     bool
}

func newServer(id uint64, disk *storage) *server {
	s := &server{
		id:              id,
		disk:            disk,
		events:          make(chan func(), queueLength),
		peers:           map[uint64]chan raftpb.Message{},
		calls:           map[string]call{},
		snapshotEntries: setting("SNAPSHOT"),
		printsMarks:     os.Getenv("MARKS") == "on",
	}
	s.restore(must(disk.Snapshot()))
	s.node = must(raft.NewRawNode(&raft.Config{
		ID:              id,
		Storage:         disk,
		HeartbeatTick:   1,
		ElectionTick:    electionTicks,
		CheckQuorum:     true,
		MaxSizePerMsg:   messageBytesMax,
		MaxInflightMsgs: inflightMax,
	}))
	return s
}

// run never returns. With campaigns, the first election begins at the first tick.
func (s *server) run(campaigns bool) {
	ticker := time.NewTicker(tickInterval)
	for {
		for s.node.HasReady() {
			s.process(s.node.Ready())
		}
		select {
		case <-ticker.C:
			s.tick()
			if campaigns {
				check(s.node.Campaign())
				campaigns = false
			}
		case event := <-s.events:
			event()
			for count := len(s.events); count > 0; count-- {
				(<-s.events)()
			}
		}
	}
}

func (s *server) tick() {
	// The library lets a removed leader keep its role. Without heartbeats, the others replace it.
	if !s.state.Removed[s.id] {
		s.node.Tick()
	}
	s.expireCalls()
}

func (s *server) process(ready raft.Ready) {
	if !raft.IsEmptySnap(ready.Snapshot) {
		s.disk.install(ready.Snapshot, ready.HardState)
		s.restore(ready.Snapshot)
	}
	check(s.disk.wal.Save(ready.HardState, ready.Entries))
	check(s.disk.Append(ready.Entries))
	for _, message := range ready.Messages {
		s.send(message)
	}
	for _, entry := range ready.CommittedEntries {
		s.apply(entry)
	}
	s.reads = append(s.reads, ready.ReadStates...)
	for len(s.reads) > 0 && s.reads[0].Index <= s.applied {
		s.complete(string(s.reads[0].RequestCtx))
		s.reads = s.reads[1:]
	}
	s.node.Advance(ready)
	if s.applied-s.snapshotIndex >= s.snapshotEntries {
		s.takeSnapshot()
		// A follower that lags only a little still gets entries.
		check(s.disk.Compact(s.applied - s.snapshotEntries/2))
	}
}

func (s *server) apply(entry raftpb.Entry) {
	s.applied = entry.Index
	if entry.Type == raftpb.EntryConfChange {
		var change raftpb.ConfChange
		check(change.Unmarshal(entry.Data))
		s.changeMembers(change)
		s.complete(string(change.Context))
	} else if len(entry.Data) > 0 {
		var change update
		check(json.Unmarshal(entry.Data, &change))
		s.state.apply(change)
		s.complete(change.Call)
	}
	if s.printsMarks {
		log.Printf("mark %d %d", s.applied, s.state.digest())
	}
}

func (s *server) changeMembers(change raftpb.ConfChange) {
	if s.state.Removed[change.NodeID] {
		return
	}
	if change.Type == raftpb.ConfChangeRemoveNode {
		s.state.Removed[change.NodeID] = true
	}
	s.members = *s.node.ApplyConfChange(change)
	// A new member accepts only a snapshot that lists it.
	s.takeSnapshot()
}

func (s *server) takeSnapshot() {
	s.disk.saveSnapshot(must(s.disk.CreateSnapshot(s.applied, &s.members, s.state.encode())))
	s.disk.purge(s.applied)
	s.snapshotIndex = s.applied
	log.Printf("saved a snapshot at index %d", s.applied)
}

func (s *server) restore(snapshot raftpb.Snapshot) {
	s.state = newState()
	if !raft.IsEmptySnap(snapshot) {
		check(json.Unmarshal(snapshot.Data, s.state))
	}
	s.members = snapshot.Metadata.ConfState
	s.applied, s.snapshotIndex = snapshot.Metadata.Index, snapshot.Metadata.Index
}
