// Limits the free space that glibc keeps at the end of each of its arenas, of which there are up to eight for each
// processor. Left alone, it grows to 64 MB once a large block has been freed, and malloc_trim does not return it.
#include <cstdlib>
#include <malloc.h>

namespace {

constexpr int KEPT_BYTES_MAX = 8 << 20, KEPT_AFTER_TRIM_BYTES = 4 << 20;
// Setting any of these fixes this one too. It is the value that glibc would reach by itself.
constexpr int MAPPED_BLOCK_BYTES_MIN = 32 << 20;

__attribute__((constructor)) void LimitFreeSpace() {
	// The operator has tuned the allocator.
	if (getenv("GLIBC_TUNABLES") || getenv("MALLOC_TRIM_THRESHOLD_")) {
		return;
	}
	mallopt(M_TRIM_THRESHOLD, KEPT_BYTES_MAX);
	mallopt(M_TOP_PAD, KEPT_AFTER_TRIM_BYTES);
	mallopt(M_MMAP_THRESHOLD, MAPPED_BLOCK_BYTES_MIN);
}

} // namespace
