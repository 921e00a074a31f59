// See server.cluster.
package main

import (
	"bufio"
	"fmt"
	"net"
	"strconv"
	"sync"
)

var (
	mutex sync.Mutex
	total int
)

func add(amount int) int {
	mutex.Lock()
	defer mutex.Unlock()
	total += amount
	return total
}

func serve(peer net.Conn) {
	defer peer.Close()
	for lines := bufio.NewScanner(peer); lines.Scan(); {
		amount, _ := strconv.Atoi(lines.Text())
		fmt.Fprintln(peer, add(amount))
	}
}

func main() {
	listener, err := net.Listen("tcp4", ":7000")
	if err != nil {
		panic(err)
	}
	for {
		if peer, err := listener.Accept(); err == nil {
			go serve(peer)
		}
	}
}
