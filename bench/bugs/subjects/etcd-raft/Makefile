PACKAGES := raft raft/quorum wal etcdserver/api/snap
WORKSPACE := $(SOURCE)/_workspace
LIBRARY := $(WORKSPACE)/src/go.etcd.io/etcd
CXXFLAGS := -std=c++20 -O1 -static-libstdc++ -static-libgcc -I$(COMMON)

export GO111MODULE := off
export CGO_ENABLED := 0
export GOPATH := $(WORKSPACE):/usr/share/gocode

# Go decides by itself what is out of date.
.PHONY: all server
all: server relay ctl

server: $(PACKAGES:%=$(SOURCE)/%/mutant.go)
	mkdir -p $(LIBRARY)
	ln -sf $(addprefix $(SOURCE)/,etcdserver pkg raft wal) $(LIBRARY)
	go vet ./kv
	go build -buildvcs=false -ldflags=-w -o $@ ./kv

$(SOURCE)/%/mutant.go: mutant.go
	sed 's/^package .*/package $(notdir $*)/' $< > $@

relay: $(COMMON)/relay.cpp $(wildcard $(COMMON)/*.hpp)
	$(CXX) $(CXXFLAGS) -o $@ $<

ctl: ctl.cpp $(wildcard $(COMMON)/*.hpp)
	$(CXX) $(CXXFLAGS) -o $@ $<
