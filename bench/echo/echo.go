// Answers each line of JSON, as a Maelstrom echo node does.
package main

import (
	"encoding/json"
	"os"
)

func main() {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var message map[string]any
	for input.Decode(&message) == nil {
		message["body"].(map[string]any)["type"] = "echo_ok"
		output.Encode(message)
	}
}
