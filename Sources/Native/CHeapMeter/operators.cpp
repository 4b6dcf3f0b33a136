#include "lbx_heap_meter.h"

#include <cstdlib>
#include <malloc.h>
#include <new>

namespace {

__thread lbx_heap_meter *meter __attribute__((tls_model("initial-exec")));

// With the allocator's header, which is much of a small block.
int64_t BytesOf(void *block) {
	return int64_t(malloc_usable_size(block) + sizeof(size_t));
}

void *Allocate(size_t size) {
	auto block = malloc(size > 0 ? size : 1);
	if (!block) {
		throw std::bad_alloc();
	}
	if (meter) {
		meter->bytes += BytesOf(block);
	}
	return block;
}

void Free(void *block) {
	if (meter && block) {
		meter->bytes -= BytesOf(block);
	}
	free(block);
}

} // namespace

lbx_heap_meter *lbx_heap_meter_exchange(lbx_heap_meter *next) {
	auto before = meter;
	meter = next;
	return before;
}

// The standard library's forms with a size or with nothrow call these four.
#pragma GCC visibility push(default)

void *operator new(size_t size) {
	if (meter && double(meter->bytes) + double(size) >= LBX_HEAP_STEP_BYTES) {
		meter->admit(meter, size);
	}
	return Allocate(size);
}

void *operator new[](size_t size) {
	if (meter && size > meter->array_bytes_max) {
		meter->array_bytes_max = size;
	}
	return Allocate(size);
}

void operator delete(void *block) noexcept {
	Free(block);
}

void operator delete[](void *block) noexcept {
	Free(block);
}

#pragma GCC visibility pop
