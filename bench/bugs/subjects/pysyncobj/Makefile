PACKAGE := $(SOURCE)/usr/lib/python3/dist-packages/pysyncobj
MODULES := $(patsubst $(PACKAGE)/%.py,pysyncobj/%.pyc,$(wildcard $(PACKAGE)/*.py))
# The folder lib has only bytecode, so that a server compiles and checks nothing when it starts.
COMPILE = /usr/bin/python3 -S -c 'import py_compile as it; it.compile("$<", "$@", "$(<F)", \
	doraise=True, invalidation_mode=it.PycInvalidationMode.UNCHECKED_HASH)'

all: relay $(addprefix lib/,server.pyc support.pyc $(MODULES))

relay: $(COMMON)/relay.cpp $(wildcard $(COMMON)/*.hpp)
	$(CXX) -std=c++20 -O1 -static-libstdc++ -static-libgcc -o $@ $<

lib/pysyncobj/%.pyc: $(PACKAGE)/%.py /usr/bin/python3
	$(COMPILE)

lib/%.pyc: %.py /usr/bin/python3
	$(COMPILE)

.PHONY: all
