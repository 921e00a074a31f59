// A replicated key-value store on etcd's packages raft, wal and snap.
//
//	server [-join] HOST...
//
// SNAPSHOT is the number of entries between snapshots, and SEGMENT the bytes of a WAL segment.
// With MARKS=on, the server prints a digest of all applied entries after each of them.
package main

import (
	"encoding/binary"
	"flag"
	"log"
	"net"
	"os"
	"strconv"

	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/wal"
)

// check ends the server at an error, as etcd does at any error of its disk.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func setting(name string) uint64 {
	return must(strconv.ParseUint(os.Getenv(name), 10, 32))
}

// memberID joins an address and the position of the host among the arguments. A replaced machine
// has a new address, and so is a new member. Returns raft.None for an unknown host.
func memberID(host string, address net.IP) uint64 {
	for position, each := range flag.Args() {
		if each == host && address.To4() != nil {
			return uint64(binary.BigEndian.Uint32(address.To4()))<<8 | uint64(position)
		}
	}
	return raft.None
}

func hostOf(id uint64) string {
	return flag.Arg(int(id & 0xff))
}

func addressOf(id uint64) net.IP {
	return binary.BigEndian.AppendUint32(nil, uint32(id>>8))
}

func resolve(host string) uint64 {
	return memberID(host, must(net.ResolveIPAddr("ip4", host)).IP)
}

func main() {
	joins := flag.Bool("join", false, "wait for the data of an existing cluster")
	flag.Parse()
	log.SetOutput(os.Stderr) // the library has redirected it
	log.SetFlags(0)
	raft.SetLogger(&raft.DefaultLogger{Logger: log.Default()})
	wal.SegmentSizeBytes = int64(setting("SEGMENT"))

	host := must(os.Hostname())
	disk := openStorage()
	isFounder := !*joins && must(disk.LastIndex()) == 0
	if isFounder {
		var voters []uint64
		for _, each := range flag.Args() {
			voters = append(voters, resolve(each))
		}
		disk.bootstrap(voters, newState().encode())
	}
	s := newServer(resolve(host), disk)
	go listen(peerPort, s.servePeer)
	go listen(clientPort, s.serveClient)
	s.run(isFounder && host == flag.Arg(0))
}
