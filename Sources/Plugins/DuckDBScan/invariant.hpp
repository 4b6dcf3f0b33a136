// Assertions that every build keeps, the twin of Platform's `Invariant`. DuckDB's own would not do: D_ASSERT is
// compiled out, and an InternalException closes the instance for all sessions of the tenant.
#pragma once

// Fails the statement with LBX-0005 unless `condition` holds. `rule` says what must hold, and contains no values of
// rows. The failure is logged and counted before it is thrown, so that a caller which recovers cannot hide it. Put a
// check that costs as much as the work itself below `if (RunsCostlyChecks())`.
#define LBX_INVARIANT(condition, rule)                                                                                 \
	(__builtin_expect(!!(condition), 1) ? void() : ::lbx::FailInvariant(rule, __FILE_NAME__, __LINE__))

namespace lbx {

// True in every test.
bool RunsCostlyChecks();

[[noreturn]] __attribute__((cold)) void FailInvariant(const char *rule, const char *file, int line);

} // namespace lbx
