// Tells the callback of a virtual relation whose statement reads it (lbx_scanning_session).
#pragma once
#include <cstdint>
#include <utility>

namespace lbx {

class ScanningSession {
public:
	explicit ScanningSession(int32_t session) : outer(std::exchange(current, session)) {}
	ScanningSession(const ScanningSession &) = delete;
	~ScanningSession() { current = outer; }

	static inline thread_local int32_t current = -1;

private:
	const int32_t outer;
};

} // namespace lbx
