#include "lbx_decompress.h"

#include <stdlib.h>
#include <zlib.h>
#include <zstd.h>

struct lbx_decompressor {
	bool is_complete;
	z_stream zlib;
	// NULL for gzip.
	ZSTD_DCtx *zstd;
};

lbx_decompressor *lbx_decompressor_new(int codec) {
	lbx_decompressor *made = calloc(1, sizeof *made);
	if (!made)
		return NULL;
	if (codec == LBX_CODEC_ZSTD) {
		made->zstd = ZSTD_createDCtx();
		if (made->zstd)
			return made;
	} else if (inflateInit2(&made->zlib, MAX_WBITS + 16) == Z_OK) {
		return made;
	}
	free(made);
	return NULL;
}

void lbx_decompressor_free(lbx_decompressor *decompressor) {
	if (decompressor->zstd) {
		ZSTD_freeDCtx(decompressor->zstd);
	} else {
		inflateEnd(&decompressor->zlib);
	}
	free(decompressor);
}

static int64_t run_zlib(lbx_decompressor *state, const uint8_t *input, size_t size, size_t *taken, uint8_t *output,
                        size_t capacity) {
	if (state->is_complete) {
		// A gzip file may be padded with zeros, or continue with another member.
		while (*taken < size && input[*taken] == 0)
			++*taken;
		if (*taken == size)
			return 0;
		inflateReset(&state->zlib);
	}
	state->zlib.next_in = size ? (Bytef *)(input + *taken) : NULL;
	state->zlib.avail_in = (uInt)(size - *taken);
	state->zlib.next_out = output;
	state->zlib.avail_out = (uInt)capacity;
	int outcome = inflate(&state->zlib, Z_NO_FLUSH);
	if (outcome != Z_OK && outcome != Z_STREAM_END && outcome != Z_BUF_ERROR)
		return -1;
	*taken = size - state->zlib.avail_in;
	state->is_complete = outcome == Z_STREAM_END;
	return (int64_t)(capacity - state->zlib.avail_out);
}

int64_t lbx_decompressor_run(lbx_decompressor *decompressor, const uint8_t *input, size_t size, size_t *taken,
                             uint8_t *output, size_t capacity) {
	if (!decompressor->zstd)
		return run_zlib(decompressor, input, size, taken, output, capacity);
	if (decompressor->is_complete && *taken == size)
		return 0;
	ZSTD_inBuffer in = {input, size, *taken};
	ZSTD_outBuffer out = {output, capacity, 0};
	size_t left = ZSTD_decompressStream(decompressor->zstd, &out, &in);
	if (ZSTD_isError(left))
		return -1;
	*taken = in.pos;
	decompressor->is_complete = left == 0;
	return (int64_t)out.pos;
}

bool lbx_decompressor_is_complete(const lbx_decompressor *decompressor) {
	return decompressor->is_complete;
}
