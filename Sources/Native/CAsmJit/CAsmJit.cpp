#if !__has_include(<asmjit/x86.h>)
#error "asmjit's headers are missing: run scripts/setup of the package Leibrix (docs/clients/swift-library.md)"
#endif
#define ASMJIT_STATIC
#include "CAsmJit.h"
#include <asmjit/x86.h>
#include <cstdio>
#include <cstring>
#include <sys/mman.h>

using namespace asmjit;

// In Debian's static library, the object with these three functions refers to stderr by a relocation that a shared
// library cannot have. Defining them here keeps that object out of libleibrix.so.
const char *DebugUtils::errorAsString(Error) noexcept {
	return "asmjit error";
}

void DebugUtils::debugOutput(const char *text) noexcept {
	fputs(text, stderr);
}

void DebugUtils::assertionFailed(const char *file, int line, const char *message) noexcept {
	fprintf(stderr, "asmjit: %s:%d: %s\n", file, line, message);
	abort();
}

struct lbx_jit : ErrorHandler {
	CodeHolder code;
	x86::Compiler compiler;
	FuncNode *function = nullptr;
	bool failed = false;

	void handleError(Error, const char *, BaseEmitter *) override { failed = true; }
};

static lbx_jit_operand Wrap(const Operand_ &operand) {
	lbx_jit_operand result;
	static_assert(sizeof result == sizeof operand);
	memcpy(&result, &operand, sizeof result);
	return result;
}

template <class T>
static T Unwrap(lbx_jit_operand operand) {
	T result;
	memcpy(&result, &operand, sizeof result);
	return result;
}

bool lbx_jit_supported(void) {
#ifdef __x86_64__
	return CpuInfo::host().features().x86().hasAVX2();
#else
	return false;
#endif
}

lbx_jit *lbx_jit_new(void) {
	auto jit = new lbx_jit;
	jit->code.init(Environment::host());
	jit->code.setErrorHandler(jit);
	if (jit->code.attach(&jit->compiler) == kErrorOk) {
		jit->function = jit->compiler.addFunc(FuncSignatureT<int64_t, const void *, int64_t>());
	}
	if (!jit->function) {
		delete jit;
		return nullptr;
	}
	jit->compiler.addDiagnosticOptions(DiagnosticOptions::kValidateIntermediate);
	jit->function->frame().setAvxEnabled();
	jit->function->frame().setAvxCleanup();
	return jit;
}

void lbx_jit_free(lbx_jit *jit) {
	delete jit;
}

lbx_jit_operand lbx_jit_argument(lbx_jit *jit, int32_t index) {
	auto reg = jit->compiler.newInt64();
	jit->function->setArg(index, reg);
	return Wrap(reg);
}

lbx_jit_operand lbx_jit_integer(lbx_jit *jit) {
	return Wrap(jit->compiler.newInt64());
}

lbx_jit_operand lbx_jit_vector(lbx_jit *jit) {
	return Wrap(jit->compiler.newYmm());
}

lbx_jit_operand lbx_jit_half(lbx_jit_operand reg) {
	return Unwrap<x86::Reg>(reg).isGp() ? Wrap(Unwrap<x86::Gp>(reg).r32()) : Wrap(Unwrap<x86::Vec>(reg).xmm());
}

lbx_jit_operand lbx_jit_immediate(int64_t value) {
	return Wrap(Imm(value));
}

lbx_jit_operand lbx_jit_constant(lbx_jit *jit, int64_t value) {
	const int64_t lanes[] = {value, value, value, value};
	return Wrap(jit->compiler.newConst(ConstPoolScope::kLocal, lanes, sizeof lanes));
}

lbx_jit_operand lbx_jit_offset(lbx_jit_operand base, int32_t bytes) {
	return Wrap(x86::ptr(Unwrap<x86::Gp>(base), bytes));
}

lbx_jit_operand lbx_jit_indexed(lbx_jit_operand base, lbx_jit_operand index, uint32_t shift) {
	return Wrap(x86::ptr(Unwrap<x86::Gp>(base), Unwrap<x86::Gp>(index), shift));
}

lbx_jit_operand lbx_jit_label(lbx_jit *jit) {
	return Wrap(jit->compiler.newLabel());
}

void lbx_jit_bind(lbx_jit *jit, lbx_jit_operand label) {
	jit->compiler.bind(Unwrap<Label>(label));
}

void lbx_jit_emit(lbx_jit *jit, const char *mnemonic, const lbx_jit_operand *operands, size_t count) {
	const InstId id = InstAPI::stringToInstId(Arch::kX64, mnemonic, strlen(mnemonic));
	if (!id || jit->compiler.emitOpArray(id, reinterpret_cast<const Operand_ *>(operands), count) != kErrorOk) {
		jit->failed = true;
	}
}

// Not asmjit's JitRuntime: that keeps code writable, and works around a policy against executable memory.
lbx_jit_code lbx_jit_finish(lbx_jit *jit, lbx_jit_operand result) {
	jit->compiler.ret(Unwrap<x86::Gp>(result));
	jit->compiler.endFunc();
	if (jit->failed || jit->compiler.finalize() || jit->code.flatten() || jit->code.resolveUnresolvedLinks()) {
		return {};
	}
	const size_t size = jit->code.codeSize();
	void *memory = mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (memory == MAP_FAILED) {
		return {};
	}
	if (jit->code.relocateToBase(uintptr_t(memory)) || jit->code.copyFlattenedData(memory, size) ||
	    mprotect(memory, size, PROT_READ | PROT_EXEC)) {
		munmap(memory, size);
		return {};
	}
	return {reinterpret_cast<lbx_jit_entry>(memory), size};
}

void lbx_jit_unmap(lbx_jit_code code) {
	munmap(reinterpret_cast<void *>(code.entry), code.size);
}
