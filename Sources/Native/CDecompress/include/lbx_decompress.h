// Streaming gzip and zstd that tell a complete stream from one that is cut.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct lbx_decompressor lbx_decompressor;

enum lbx_codec { LBX_CODEC_GZIP = 1, LBX_CODEC_ZSTD = 2 };

// NULL when there is no memory.
lbx_decompressor *lbx_decompressor_new(int codec);
void lbx_decompressor_free(lbx_decompressor *decompressor);

// Reads `input` from `*taken` on and fills `output`. Returns the bytes written, or -1 for damaged input.
int64_t lbx_decompressor_run(lbx_decompressor *decompressor, const uint8_t *input, size_t size, size_t *taken,
                             uint8_t *output, size_t capacity);

// Whether the input so far ends where a stream ends, with a correct checksum.
bool lbx_decompressor_is_complete(const lbx_decompressor *decompressor);
