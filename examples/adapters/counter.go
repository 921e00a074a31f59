// The workload `counter` on a file whose length is the sum. A read has no value, and appends nothing.
package main

import "encoding/json"
import "os"

func main() {
	file, _ := os.OpenFile("sum", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	for in, it := json.NewDecoder(os.Stdin), (struct{ Value int }{}); in.Decode(&it) == nil; it.Value = 0 {
		_, err := file.Write(make([]byte, it.Value))
		sum, _ := file.Seek(0, os.SEEK_END)
		json.NewEncoder(os.Stdout).Encode(map[string]any{"value": sum, "error": err != nil || file.Sync() != nil})
	}
}
