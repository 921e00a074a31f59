// Each server has one connection to each peer. A message is a line: its type, and its bytes in
// Base64. Messages are dropped if the peer cannot be reached.

package main

import (
	"bufio"
	"context"
	"encoding/base64"
	"fmt"
	"net"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
)

const (
	clientPort     = ":7000"
	peerPort       = ":7001"
	peerTimeout    = time.Second
	noKeepAlive    = -1
	tcpUserTimeout = 18 // TCP_USER_TIMEOUT, which the package syscall lacks
)

func listen(port string, serve func(net.Conn)) {
	options := net.ListenConfig{KeepAlive: noKeepAlive}
	listener := must(options.Listen(context.Background(), "tcp4", port))
	for {
		connection := must(listener.Accept())
		go func() {
			defer connection.Close()
			serve(connection)
		}()
	}
}

func (s *server) servePeer(connection net.Conn) {
	input := bufio.NewReader(connection)
	for {
		line, err := input.ReadString('\n')
		if err != nil {
			return
		}
		_, text, _ := strings.Cut(line, " ")
		var message raftpb.Message
		check(message.Unmarshal(must(base64.StdEncoding.DecodeString(text))))
		s.events <- func() {
			if !s.state.Removed[message.From] {
				// The library refuses a response of an unknown peer, which is then lost.
				_ = s.node.Step(message)
			}
		}
	}
}

func (s *server) send(message raftpb.Message) {
	queue, exists := s.peers[message.To]
	if !exists {
		queue = make(chan raftpb.Message, queueLength)
		s.peers[message.To] = queue
		go s.deliver(&link{address: addressOf(message.To).String() + peerPort}, queue)
	}
	select {
	case queue <- message:
	default:
		s.reportLoss(message)
	}
}

func (s *server) reportLoss(message raftpb.Message) {
	s.node.ReportUnreachable(message.To)
	if message.Type == raftpb.MsgSnap {
		s.node.ReportSnapshot(message.To, raft.SnapshotFailure)
	}
}

func (s *server) deliver(peer *link, queue chan raftpb.Message) {
	for {
		message := <-queue
		if peer.write(message) != nil {
			s.events <- func() { s.reportLoss(message) }
			for count := len(queue); count > 0; count-- {
				next := <-queue
				s.events <- func() { s.reportLoss(next) }
			}
		} else if message.Type == raftpb.MsgSnap {
			s.events <- func() { s.node.ReportSnapshot(message.To, raft.SnapshotFinish) }
		}
	}
}

type link struct {
	address    string
	connection net.Conn
}

// write connects again, once, if the connection has ended.
func (l *link) write(message raftpb.Message) (err error) {
	text := base64.StdEncoding.EncodeToString(must(message.Marshal()))
	if l.connection != nil {
		if _, err = fmt.Fprintln(l.connection, message.Type, text); err == nil {
			return nil
		}
	}
	dialer := net.Dialer{Timeout: peerTimeout, KeepAlive: noKeepAlive, Control: limitRetries}
	l.connection, err = dialer.Dial("tcp4", l.address)
	if err != nil {
		return err
	}
	go closeAtEnd(l.connection)
	_, err = fmt.Fprintln(l.connection, message.Type, text)
	return err
}

// closeAtEnd relies on the peer sending nothing on this connection.
func closeAtEnd(connection net.Conn) {
	_, _ = connection.Read(make([]byte, 1))
	connection.Close()
}

func limitRetries(_, _ string, socket syscall.RawConn) error {
	return socket.Control(func(descriptor uintptr) {
		limit := int(peerTimeout.Milliseconds())
		check(syscall.SetsockoptInt(int(descriptor), syscall.IPPROTO_TCP, tcpUserTimeout, limit))
	})
}
