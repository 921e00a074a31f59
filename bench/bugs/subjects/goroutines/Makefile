SOURCES := $(sort $(wildcard *.go))

goroutines: $(SOURCES) Makefile
	CGO_ENABLED=0 go build -o $@ $(SOURCES)
