// A server for a debugger to stop in. It panics when its total reaches 6.
package main

import "time"

var total int

func add(amount int) {
	total += amount
	if total == 6 {
		panic("the total is six")
	}
}

func main() {
	for amount := 1; ; amount++ {
		time.Sleep(time.Second)
		add(amount)
	}
}
