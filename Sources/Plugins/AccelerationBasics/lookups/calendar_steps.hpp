// A time as the start of its step between the bounds of a series of periods.
#pragma once
#include "../facts/facts.hpp"

namespace lbx {

struct Steps final : duckdb::FunctionData {
	// The start of the time's step; whether the time is not before the first start; whether it is before the last.
	enum Kind { START, FROM_FIRST, BEFORE_LAST } kind;
	idx_t number;
	// For each column of the bounds: its step starts one tick after it, as that of `time > bound` does.
	vector<bool> starts_after;
	// Ascending. Null while the statement is planned.
	shared_ptr<const std::vector<int64_t>> starts;
	string name;

	unique_ptr<FunctionData> Copy() const override { return duckdb::make_uniq<Steps>(*this); }
	bool Equals(const FunctionData &other) const override { return name == other.Cast<Steps>().name; }
};

Bound CallOf(Steps steps, Bound time, const string &version);
// Gives such a call its bounds, if they are among these derived relations.
void BindCalendar(Bound &call, const std::map<idx_t, shared_ptr<Snapshot>> &derived);

} // namespace lbx
