// The Makefile copies this file into each package that has mutants.

package mutants

import (
	"os"
	"strings"
)

var selectedMutants = "," + os.Getenv("MUTANTS") + ","

func mutant(name string) bool {
	return strings.Contains(selectedMutants, ","+name+",")
}
