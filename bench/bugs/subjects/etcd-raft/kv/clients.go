package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
)

const callTimeout = 2 * time.Second

// call is a request of an adapter or of ctl.
type call struct {
	Function string `json:"f"`
	Key      int64
	Value    *int64
	Size     uint32
	Node     string
	Address  net.IP

	start   time.Time
	answers chan answer
}

type answer struct {
	Type  string `json:"type,omitempty"`
	Error string `json:"error,omitempty"`
	Value any    `json:"value,omitempty"`
}

func (s *server) serveClient(connection net.Conn) {
	input, output := json.NewDecoder(connection), json.NewEncoder(connection)
	for {
		request := call{answers: make(chan answer, 1)}
		if input.Decode(&request) != nil {
			return
		}
		s.events <- func() { s.begin(request) }
		if output.Encode(<-request.answers) != nil {
			return
		}
	}
}

func (s *server) begin(request call) {
	status := s.node.BasicStatus()
	switch {
	case status.Lead == raft.None || s.state.Removed[s.id]:
		request.answers <- answer{Type: "fail", Error: "no leader"}
	case request.Function == "lead":
		s.node.TransferLeader(s.id)
		request.answers <- answer{}
	case status.Lead != s.id && request.Function != "health":
		// Partita may see this answer, and allows no other members at its top level.
		hint := map[string]string{"leader": hostOf(status.Lead)}
		request.answers <- answer{Type: "fail", Value: hint}
	default:
		s.callCount++
		request.start = time.Now()
		name := fmt.Sprintf("%x.%x.%x.%x", s.id, status.Term, request.start.UnixNano(), s.callCount)
		s.calls[name] = request
		if err := s.submit(name, request); err != nil {
			s.reply(name, answer{Type: "fail", Error: err.Error()})
		}
	}
}

// submit returns an error only if the request has had no effect.
func (s *server) submit(name string, request call) error {
	switch request.Function {
	case "get", "health":
		s.node.ReadIndex([]byte(name))
		return nil
	case "put", "delete":
		padding := strings.Repeat("x", int(request.Size))
		change := update{Call: name, Key: request.Key, Value: request.Value, Padding: padding}
		return s.node.Propose(must(json.Marshal(change)))
	case "add", "remove":
		id := memberID(request.Node, request.Address)
		if id == raft.None {
			return errors.New("unknown node")
		}
		kind := raftpb.ConfChangeAddNode
		if request.Function == "remove" {
			kind = raftpb.ConfChangeRemoveNode
		}
		change := raftpb.ConfChange{Type: kind, NodeID: id, Context: []byte(name)}
		return s.node.ProposeConfChange(change)
	}
	return errors.New("unknown function")
}

// complete reports the success of a call, if its client waits on this server.
func (s *server) complete(name string) {
	var result answer
	request := s.calls[name]
	if value, exists := s.state.Values[request.Key]; exists && request.Function == "get" {
		result.Value = value
	}
	s.reply(name, result)
}

func (s *server) reply(name string, result answer) {
	if request, exists := s.calls[name]; exists {
		request.answers <- result
		delete(s.calls, name)
	}
}

func (s *server) expireCalls() {
	for name, request := range s.calls {
		if time.Since(request.start) > callTimeout {
			s.reply(name, answer{Error: "timeout"})
		}
	}
}
