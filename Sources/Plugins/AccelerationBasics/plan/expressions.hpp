// Questions about bound expressions over one dataset. A column reference has the column's number in the snapshot as its
// index and the column's name as its alias.
#pragma once
#include "Plugins/DuckDBScan/scan.hpp"
#include "Plugins/DuckDBPostgres/functions/binding.hpp"
#include "lbx_acceleration.h"
#include "types.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/main/connection.hpp"
#include "duckdb/optimizer/optimizer.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/operator/list.hpp"

#include <deque>
#include <numeric>

namespace lbx {

using duckdb::BoundColumnRefExpression;
using duckdb::Expression;

inline ClientContext &ContextOf(duckdb_connection connection) {
	return *reinterpret_cast<duckdb::Connection *>(connection)->context;
}

// Each is null or empty for anything else.
ScanBindData *ScanOf(duckdb::LogicalOperator &op);
const BoundColumnRefExpression *ColumnOf(const Expression &expression);
const duckdb::Value *ConstantOf(const Expression &expression);
const string &FunctionName(const Expression &expression);
string ConstantText(const Expression &expression);

// Whether the expression, or any part of it, passes the test.
template <class Test>
bool AnyPart(const Expression &expression, const Test &test) {
	bool found = test(expression);
	duckdb::ExpressionIterator::EnumerateChildren(
		expression, [&](const Expression &child) { found = found || AnyPart(child, test); });
	return found;
}
// The body of the lambda that a call has, or null. Its references are to the parameters and the captured values.
const Expression *LambdaOf(const Expression &call);
void EachColumn(const Expression &expression, const std::function<void(const BoundColumnRefExpression &)> &visit);
void ReplaceColumns(Bound &expression, const std::function<Bound(const BoundColumnRefExpression &)> &replace);
std::set<column_t> ColumnsOf(const Expression &expression);
// An expression that was simplified to a column still carries the user's label, which may name another column.
void NameColumns(Bound &expression, const vector<string> &names);
const Expression &WithoutIntegerWidening(const Expression &expression);
// Of at least one condition.
Bound AllOf(vector<Bound> conditions);
// A reference to each column of the operator.
vector<Bound> ColumnsOfPlan(duckdb::LogicalOperator &plan);
// In a handler: returns only if the error may be that of a value, as a failed cast is.
void RethrowUnlessOfValue(const std::exception &error);

// Conjunctions and BETWEEN become single conditions, with constants on the right.
void Normalize(vector<Bound> &conditions);
// Where a decimal overflows, the statement runs again with wider ones. That needs the error before its first row.
bool ComputesDecimal(const Expression &value);

// The functions that lookups/ puts into plans.
constexpr const char *LOOKUP_FUNCTION = "lbx_lookup", *CLASS_FUNCTION = "lbx_class";
constexpr const char *CALENDAR_FUNCTION = "lbx_calendar_step";
// Whether it is a call that depends on the bounds of a series. It never decreases, or never increases, with the time.
bool IsOfCalendar(const Expression &expression);

// What an expression's value depends on besides its columns.
struct ExpressionSettings {
	bool is_postgres;
	int day_order;
	string zone;

	static ExpressionSettings Of(ClientContext &context);
	static ExpressionSettings Parse(const string &text);
	string Text() const;
	bool IsUTC() const { return zone == "UTC" || zone == "Etc/UTC" || zone == "GMT"; }
};

// Equal only for expressions with equal values. Empty where the expression does not show all that it depends on.
string Signature(const Expression &expression, const ExpressionSettings &settings);
bool HasZone(const LogicalType &type);
// Whether it means the same after it was serialized, or on another connection.
bool IsPortable(const Expression &expression);

// time.cpp

constexpr lbx_time_range ALL_TIMES{false, INT64_MIN, INT64_MAX};

// The bounds of an integer-like column in a row group.
struct Zone {
	int64_t min, max;
	bool has_nulls;
	bool Overlaps(const lbx_time_range &range) const {
		return !range.is_set || std::max(min, range.low) <= std::min(max, range.high);
	}
};
Zone ZoneOf(const lbx_row_group &group, column_t column);
// Those of the snapshot's rows in memory.
Zone ZoneOfRows(const Snapshot &rows, column_t column);
// Those of all rows in memory that any run of the plan may read, which for a table are not just today's.
Zone PlannedZone(const Snapshot &dataset, column_t column);

// The epochs of a dataset, or the periods of one that is spread.
inline idx_t EpochCount(const Snapshot &dataset) {
	return dataset.IsSpread() ? dataset.sharding->periods.size() : dataset.dataset.epochs.size();
}

// 0 for a type that is no date or timestamp.
int64_t TicksPerDay(const LogicalType &type);
// The widest bucket, up to a day, in which a unit such as 'month' or 'hour' is constant. 0 for seconds and the unknown.
int64_t UnitMicros(const string &unit);
// The start of a value's bucket. Infinities stay.
int64_t BucketOf(int64_t ticks, int64_t width);
// Intersects a range with a comparison. False, with nothing changed, if that is no range of integers.
bool Narrow(lbx_time_range &range, duckdb::ExpressionType comparison, const duckdb::Value &constant);
// The column of a condition that is exactly a range of its values.
duckdb::optional_idx RangeOf(const Expression &condition, bool is_utc, lbx_time_range &range);
lbx_time_range Intersection(const lbx_time_range &a, const lbx_time_range &b);
// A range that holds all values which pass a condition on one column, through AND and OR.
lbx_time_range HullOf(const Expression &condition, bool is_utc);
// Whether it is a timestamp with time zone that counts the microseconds of the time column: that column itself, or one
// that holds UTC without a zone, after `AT TIME ZONE 'UTC'` or after a cast in a session whose zone is UTC.
bool IsInstantOf(const Expression &expression, column_t time, bool is_utc);
// The unit, from a minute to a day, within which a template of to_char or strftime shows the same text. Otherwise 0.
int64_t TemplateMicros(string format);
// The width of buckets of the column in which this call is constant, as date_trunc('month', t) is in days. Or 0.
int64_t GrainOf(const Expression &expression, column_t time, bool is_utc);

} // namespace lbx
