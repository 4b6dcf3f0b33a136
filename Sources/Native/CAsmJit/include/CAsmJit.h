// asmjit's x86-64 encoder and register allocator. The caller selects the instructions.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/// One function being assembled. Any error is remembered, and makes lbx_jit_finish fail.
typedef struct lbx_jit lbx_jit;
/// A virtual register, memory reference, immediate or label.
typedef struct {
	uint32_t words[4];
} lbx_jit_operand;
typedef int64_t (*lbx_jit_entry)(const uintptr_t *, int64_t);
typedef struct {
	lbx_jit_entry entry;
	size_t size;
} lbx_jit_code;

/// Whether the processor is x86-64 with AVX2.
bool lbx_jit_supported(void);
lbx_jit *lbx_jit_new(void);
void lbx_jit_free(lbx_jit *jit);

lbx_jit_operand lbx_jit_argument(lbx_jit *jit, int32_t index);
lbx_jit_operand lbx_jit_integer(lbx_jit *jit);
lbx_jit_operand lbx_jit_vector(lbx_jit *jit);
/// The lower half of a register.
lbx_jit_operand lbx_jit_half(lbx_jit_operand reg);
lbx_jit_operand lbx_jit_immediate(int64_t value);
/// Four copies of the value, in the function's constant pool.
lbx_jit_operand lbx_jit_constant(lbx_jit *jit, int64_t value);
lbx_jit_operand lbx_jit_offset(lbx_jit_operand base, int32_t bytes);
lbx_jit_operand lbx_jit_indexed(lbx_jit_operand base, lbx_jit_operand index, uint32_t shift);
lbx_jit_operand lbx_jit_label(lbx_jit *jit);
void lbx_jit_bind(lbx_jit *jit, lbx_jit_operand label);
void lbx_jit_emit(lbx_jit *jit, const char *mnemonic, const lbx_jit_operand *operands, size_t count);

/// Returns `result` from the function and maps it read-only and executable. The entry is NULL on failure.
lbx_jit_code lbx_jit_finish(lbx_jit *jit, lbx_jit_operand result);
void lbx_jit_unmap(lbx_jit_code code);

#ifdef __cplusplus
}
#endif
