// The workload `counter` on a file whose length is the sum.
package main

import (
	"encoding/json"
	"fmt"
	"os"
)

func main() {
	file, _ := os.OpenFile("sum", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	for in, it := json.NewDecoder(os.Stdin), (struct{ Value int }{}); in.Decode(&it) == nil; it.Value = 0 {
		if _, err := file.Write(make([]byte, it.Value)); err != nil || file.Sync() != nil {
			fmt.Println(`{"error": "not written"}`)
		} else if info, err := file.Stat(); err == nil {
			fmt.Printf("{\"value\": %d}\n", info.Size())
		}
	}
}
