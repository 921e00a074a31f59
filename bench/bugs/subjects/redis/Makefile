CCACHE := $(shell command -v ccache)

.PHONY: all redis-server
all: redis-server adapter

# The two variables keep the date, the host and the state of our repository out of the program.
# fmacros.h selects the features of the C library, so it must precede the includes of mutant.h.
redis-server:
	SOURCE_DATE_EPOCH=0 GIT_DIR=/dev/null CFLAGS='-O1 -g0' $(MAKE) -C $(SOURCE)/src $@ \
	    CC='$(CCACHE) gcc' MALLOC=libc USE_SYSTEMD=no OPTIMIZATION=-O1 DEBUG= PYTHON= \
	    REDIS_CFLAGS='-include fmacros.h -include $(COMMON)/mutant.h'
	cmp -s $(SOURCE)/src/$@ $@ || install $(SOURCE)/src/$@ $@

adapter: adapter.cpp $(wildcard $(COMMON)/*.hpp)
	$(CXX) -std=c++20 -O1 -Wall -Wextra -static-libstdc++ -static-libgcc -I$(COMMON) -o $@ $<
