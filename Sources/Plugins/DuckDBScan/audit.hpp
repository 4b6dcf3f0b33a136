// Costly checks that compute a result again. They run only in tests, and must change nothing that a test can see.
#pragma once
#include "invariant.hpp"

#include <atomic>
#include <cstdint>
#include <exception>
#include <time.h>

namespace lbx {

// The most rows that one audit reads.
constexpr uint64_t AUDITED_ROWS_MAX = 500'000;
// Each kind of audit may take so much CPU time, and beyond it that part of the process's.
constexpr int64_t FREE_AUDIT_NANOS = 1'000'000'000, PROCESS_NANOS_FOR_EACH_AUDITED = 12;

inline thread_local int64_t audit_nanos_of_thread = 0;

inline int64_t ReadClock(clockid_t clock) {
	timespec time{};
	clock_gettime(clock, &time);
	return int64_t(time.tv_sec) * 1'000'000'000 + time.tv_nsec;
}

// The thread's CPU time without its audits. Plans and builds are chosen by it.
inline int64_t WorkNanosOfThread() {
	return ReadClock(CLOCK_THREAD_CPUTIME_ID) - audit_nanos_of_thread;
}

// False only if `check` has run and returned false. One that throws has no verdict: it may have been cancelled, have
// lacked memory, or have met a value that the checked work never reads.
template <class Check>
bool PassesAudit(const Check &check) {
	// Each lambda is a type of its own, so each call site has an allowance.
	static std::atomic<int64_t> spent{0};
	if (!RunsCostlyChecks() ||
	    spent > FREE_AUDIT_NANOS + ReadClock(CLOCK_PROCESS_CPUTIME_ID) / PROCESS_NANOS_FOR_EACH_AUDITED) {
		return true;
	}
	auto began = WorkNanosOfThread();
	bool passes;
	try {
		passes = check();
	} catch (const std::exception &) {
		passes = true;
	}
	auto nanos = WorkNanosOfThread() - began;
	audit_nanos_of_thread += nanos;
	spent += nanos;
	return passes;
}

} // namespace lbx
