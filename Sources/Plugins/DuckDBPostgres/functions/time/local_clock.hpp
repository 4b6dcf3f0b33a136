// Converts between instants and local times without a call of ICU for each row. ICU is asked for the offset at both
// ends of each UTC day that occurs; where they differ, the second of the change is found by bisection. No zone changes
// its offset twice in one day.
#pragma once
#include "../binding.hpp"

#include "duckdb/execution/expression_executor.hpp"

namespace lbx {

constexpr int64_t FloorDivide(int64_t value, int64_t divisor) {
	return value / divisor - (value % divisor < 0);
}

// Results by key. It starts again when it is full.
template <class T>
class Memo {
public:
	template <class F>
	const T &Get(int64_t key, const F &compute) {
		if (!last || last->first != key) {
			auto found = known.find(key);
			if (found == known.end()) {
				if (known.size() >= ENTRIES_MAX) {
					Clear();
				}
				found = known.emplace(key, compute()).first;
			}
			last = &*found;
		}
		return last->second;
	}
	void Clear() {
		known.clear();
		last = nullptr;
	}

private:
	static constexpr idx_t ENTRIES_MAX = 1 << 16;
	std::unordered_map<int64_t, T> known;
	const std::pair<const int64_t, T> *last = nullptr;
};

// The time zone of a bound call.
struct BoundZone final : duckdb::FunctionData {
	// An empty name means the session's zone.
	BoundZone(ClientContext &context, const string &named);
	unique_ptr<FunctionData> Copy() const override { return make_uniq<BoundZone>(*this); }
	bool Equals(const FunctionData &other) const override { return name == other.Cast<BoundZone>().name; }

	string name;
	bool is_sessions;
	shared_ptr<duckdb::Expression> to_local, to_instant;
};

// One thread's conversions of finite times, in microseconds since 1970.
class LocalClock {
public:
	LocalClock(ClientContext &context, const BoundZone &zone);

	int64_t Local(int64_t instant);
	// Remembered by value, so it pays for the beginnings of buckets only.
	int64_t Instant(int64_t local);

private:
	struct Day {
		int64_t change, offset_before, offset_after;
	};
	Day Survey(int64_t day);
	int64_t Offset(int64_t second);

	const bool is_utc;
	duckdb::ExpressionExecutor to_local, to_instant;
	Memo<Day> days;
	Memo<int64_t> instants;
};

} // namespace lbx
