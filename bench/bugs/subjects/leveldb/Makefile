COMPILE := $(shell command -v ccache) $(CXX) -O1 -pthread -I$(COMMON) -I$(SOURCE)/include
UNUSED := %_test.cc %/testutil.cc %/env_windows.cc %/leveldbutil.cc %/c.cc %/dumpfile.cc \
	%/repair.cc %/histogram.cc %/bloom.cc
SOURCES := $(sort $(wildcard $(SOURCE)/db/*.cc $(SOURCE)/table/*.cc $(SOURCE)/util/*.cc))
OBJECTS := $(patsubst %.cc,%.o,$(filter-out $(UNUSED),$(SOURCES))) $(SOURCE)/server.o

all: server relay

server: $(OBJECTS)
	$(COMPILE) $^ -o $@

relay: $(SOURCE)/relay.o
	$(COMPILE) -static-libstdc++ -static-libgcc $^ -o $@

$(SOURCE)/server.o: server.cpp Makefile
	$(COMPILE) -std=c++20 -MMD -c $< -o $@

$(SOURCE)/relay.o: $(COMMON)/relay.cpp Makefile
	$(COMPILE) -std=c++20 -MMD -c $< -o $@

$(SOURCE)/%.o: $(SOURCE)/%.cc Makefile
	$(COMPILE) -std=c++11 -fno-exceptions -DNDEBUG -DLEVELDB_PLATFORM_POSIX -DHAVE_FDATASYNC \
		-I. -I$(SOURCE) -include mutant.h -MMD -c $< -o $@

-include $(OBJECTS:.o=.d) $(SOURCE)/relay.d
