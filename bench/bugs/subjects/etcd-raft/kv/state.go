package main

import (
	"encoding/json"
	"hash/fnv"
)

// state is the result of the applied entries, and the content of a snapshot.
type state struct {
	Values  map[int64]int64
	Removed map[uint64]bool // former members, which a late request must not add again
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

// digest covers what a client can read.
func (s *state) digest() uint64 {
	hash := fnv.New64a()
	must(hash.Write(must(json.Marshal(s.Values))))
	return hash.Sum64()
}

func (s *state) apply(change update) {
	if change.Value == nil {
		delete(s.Values, change.Key)
	} else {
		s.Values[change.Key] = *change.Value
	}
}
