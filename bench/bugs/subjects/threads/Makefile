CXX := $(shell command -v ccache) g++
OBJECTS := $(patsubst %.cpp,objects/%.o,$(sort $(wildcard *.cpp)))

threads: $(OBJECTS)
	$(CXX) -pthread $^ -o $@

objects/%.o: %.cpp testing.hpp $(COMMON)/mutant.h Makefile
	mkdir -p objects
	$(CXX) -std=c++20 -O1 -g1 -Wall -Wextra -pthread -I$(COMMON) -c $< -o $@
