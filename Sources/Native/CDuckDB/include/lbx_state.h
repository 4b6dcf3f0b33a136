// What a value depends on beside its arguments and the rows of relations. StateDependencies.swift explains each bit.
#pragma once
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef uint32_t lbx_state;

#define LBX_STATE_MINUTE 0x001u
#define LBX_STATE_CLOCK 0x002u
#define LBX_STATE_SETTINGS 0x004u
#define LBX_STATE_ROLES 0x008u
#define LBX_STATE_CATALOG 0x010u
#define LBX_STATE_SERVER 0x020u
#define LBX_STATE_CHANCE 0x040u
#define LBX_STATE_EFFECTS 0x080u
#define LBX_STATE_UNDECLARED 0x100u
#define LBX_STATE_OPAQUE 0x200u

// For the functions of this name that are written in Swift, in all instances. Overloads add to each other's.
void lbx_function_declare(const char *name, lbx_state state);
// A function or a cast is reading this for its caller (see lbx_function_keep_caller), which may be NULL.
void lbx_caller_note_state(void *caller, lbx_state state);

#ifdef __cplusplus
}
#endif
