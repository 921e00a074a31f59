package main

import (
	"encoding/json"
	"fmt"
	"hash/fnv"

	"go.etcd.io/etcd/raft/raftpb"
)

// state is the result of the applied entries, and the content of a snapshot.
type state struct {
	Values  map[int64]int64
	Removed map[uint64]bool // former members, which a late request must not add again
	Digest  uint64          // of all applied entries
}

// update is the content of a normal entry.
type update struct {
	Call    string
	Key     int64
	Value   *int64 // nil deletes the key
	Padding string
}

func newState() *state {
	return &state{Values: map[int64]int64{}, Removed: map[uint64]bool{}}
}

func (s *state) encode() []byte {
	return must(json.Marshal(s))
}

func (s *state) addToDigest(entry raftpb.Entry) {
	hash := fnv.New64a()
	fmt.Fprintf(hash, "%d %d %d %s", s.Digest, entry.Index, entry.Term, entry.Data)
	s.Digest = hash.Sum64()
}

func (s *state) apply(change update) {
	if change.Value == nil {
		delete(s.Values, change.Key)
	} else {
		s.Values[change.Key] = *change.Value
	}
}
