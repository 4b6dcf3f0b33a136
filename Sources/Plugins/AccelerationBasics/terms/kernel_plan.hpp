// An aggregate as the scan kernels (Sources/Query/ScanKernels) take it. They read columns and simple conditions
// themselves, and call back for any other expression.
#pragma once
#include "../plan/list_paths.hpp"
#include "Query/CScanKernels/include/lbx_kernel_request.h"
#include "../facts/facts.hpp"
#include "Plugins/DuckDBScan/layers.hpp"
#include "Plugins/DuckDBPostgres/functions/json/shared_paths.hpp"
#include "../lookups/lookups.hpp"
#include "../plan/numbering.hpp"

#include <deque>

namespace lbx {

struct EpochAggregate;
struct Partial;
struct Step;
struct Term;

// The kernels of a connection, as Swift gave them.
struct Kernels final : duckdb::ClientContextState {
	static constexpr const char *KEY = "lbx_kernels";
	explicit Kernels(lbx_kernels given) : given(given) {}
	~Kernels() override { given.release(given.context); }
	const lbx_kernels given;
};

// time_steps.cpp: an expression over the time column alone that is constant within each bucket of some local time, or
// between the changes of its monotone parts (monotone.hpp).
struct TimeFunction {
	// Null for any other expression.
	static unique_ptr<TimeFunction> Of(ClientContext &context, const Expression &expression, column_t time,
	                                   bool is_utc);

	// Estimated.
	double StepCount(ClientContext &context, int64_t low, int64_t high) const;

	LogicalType time_type;
	// 0: it has monotone parts instead.
	int64_t grain = 0;
	// Both over a reference to the time, which `to_local` takes for an instant. Without `value` it is the bucket's
	// start; without `to_local` the time is local.
	Bound value, to_local;
	// Days are added to the time first.
	bool is_shifted = false;
	vector<Bound> monotone;
};

// Its values between two times.
struct TimeSteps {
	// Null if there would be more than `count_max` intervals, or the function fails on one. With `has_nulls` also if
	// the function does not keep NULL apart.
	static unique_ptr<TimeSteps> Of(ClientContext &context, const TimeFunction &function, int64_t low, int64_t high,
	                                bool has_nulls, idx_t count_max);
	explicit TimeSteps(const LogicalType &type) : distinct({type}) {}
	idx_t IntervalOf(int64_t time) const {
		return std::upper_bound(starts.begin() + 1, starts.end(), time) - starts.begin() - 1;
	}
	// By id.
	Vector &Values() { return distinct.first_rows.data[0]; }

	std::vector<int64_t> starts;
	std::vector<uint32_t> ids;
	Grouping distinct;
};

// statistics.cpp: a measure that has no result which could be merged, other than a distinct count.
struct Statistic {
	enum Kind : uint8_t { QUANTILE, EXACT_SPREAD, MOMENTS, DISTINCT_LIST };

	// None for another function, and for types that the kernels lack. Several for a quantile with a list of fractions.
	static vector<Statistic> Of(const Snapshot &dataset, const duckdb::BoundAggregateExpression &call);
	string Signature() const;
	// `columns` begins with its own. `input` is the type of what the kernels read.
	void Write(ClientContext &context, const lbx_kernel_result *columns, idx_t count, const LogicalType &input,
	           Vector &result) const;

	Kind kind;
	string function;
	LogicalType type;
	bool is_postgres;
	// A list has only its direction.
	lbx_kernel_quantile quantile{};
	bool has_nulls_first = false;
	// Of a quantile of intervals, which the kernels read as microseconds: see IntervalOfSpan.
	bool has_days = false;
};

// Narrows `range` to the times between `all`'s bounds that can pass a condition on the time column alone. Returns
// whether all of those do pass.
bool NarrowByCalendar(ClientContext &context, const Expression &condition, column_t time, bool is_utc, const Zone &all,
                      lbx_time_range &range);

// One of the paths that a plan reads in a column of JSON documents (documents.hpp).
struct DocumentPath {
	uint32_t slot, number;
	LogicalType type;
};

struct KernelPlan {
	struct Computed {
		// Over references to `operands`.
		Bound expression;
		lbx_value_kind kind;
		vector<lbx_kernel_operand> operands;
		vector<LogicalType> operand_types;
		// Set if it is such a function of its only operand.
		unique_ptr<TimeFunction> time;
		// Empty unless its values are worth keeping.
		string signature;
		bool is_filter = false, may_fail = true, is_transient = false;
		// Several measures read it, as the sum and the count of an average do.
		bool is_shared = false;
		// Above 0: the value is rounded down to a multiple.
		int64_t bucket = 0;
		// The expression is a struct, and this field of it is the value.
		duckdb::optional_idx field;
		// Its operands are columns, and computing it costs less than looking it up.
		bool has_no_memo = false;
		// An earlier one that has the same expression, and evaluates it for both.
		duckdb::optional_idx evaluated_by;
		// The same value from JSON paths that were looked up beforehand. These follow the operands, in this order.
		Bound over_paths;
		vector<DocumentPath> paths;
		// If set, the host reads this from the encoded columns, and does not run the expression.
		std::optional<ListPath> list_path;
	};
	struct Key {
		// With a time function this evaluates each row, for when it has too many steps.
		lbx_kernel_input input;
		unique_ptr<TimeFunction> time;
	};

	// Null if the kernels cannot compute it.
	static unique_ptr<KernelPlan> Of(ClientContext &context, const EpochAggregate &aggregate);

	shared_ptr<Kernels> kernels;
	// The dataset's columns that are read, and the same as the kernels know them.
	vector<column_t> read;
	vector<lbx_kernel_column> columns;
	uint32_t time_column = 0;
	vector<Computed> computed;
	// By the slot of their column.
	std::map<uint32_t, JsonPaths> documents;
	vector<lbx_kernel_filter> filters;
	string filter_signature;
	LookupVersions filter_versions;
	vector<Key> keys;
	vector<lbx_kernel_measure> measures;
	// For each measure of the aggregate: the first of those above that it needs, and the type of what they read.
	vector<std::pair<uint32_t, LogicalType>> measure_inputs;

	// What the structures above point to.
	std::deque<string> texts;
	std::deque<vector<lbx_kernel_value>> value_lists;
	std::deque<vector<lbx_kernel_filter>> condition_lists;
};

// conditions.cpp: adds a condition as filters that the kernels evaluate themselves. False if it is of another form.
bool AddConditions(const Expression &condition, bool is_utc, const std::function<uint32_t(column_t)> &slot_of,
                   KernelPlan &plan, vector<lbx_kernel_filter> &filters);

// distinct_lists.cpp: array_agg(DISTINCT). The columns are the values, their number, and the number of rows.
bool ReadDistinctList(const duckdb::BoundAggregateExpression &call, Statistic &statistic);
void WriteDistinctLists(ClientContext &context, const Statistic &statistic, const lbx_kernel_result *columns,
                        idx_t count, const LogicalType &input, Vector &result);

// quantiles.cpp. One for each fraction; none if the kernels cannot compute the call.
vector<lbx_kernel_quantile> ReadQuantiles(const duckdb::BoundAggregateExpression &call);
void WriteQuantiles(ClientContext &context, const lbx_kernel_result &column, idx_t count, const LogicalType &input,
                    Vector &result);

// percentile_cont of intervals. Nothing for another call.
std::optional<lbx_kernel_quantile> ReadIntervalQuantile(const duckdb::BoundAggregateExpression &call);
void WriteIntervalQuantiles(const lbx_kernel_result &column, idx_t count, bool has_days, Vector &result);

// sets.cpp: the results of LBX_MEASURE_SET as serialized bitmaps.
void WriteSets(const lbx_kernel_result &column, idx_t count, Vector &result);

// value_lists.cpp: the results of LBX_MEASURE_VALUES and LBX_MEASURE_COUNTS as blobs, and what several of them say
// together. `input` is the type of what the kernels read.
void WriteDistinctValues(const lbx_kernel_result &column, idx_t count, const LogicalType &input, Vector &result);
idx_t CountDistinctValues(ClientContext &context, const vector<string_t> &lists, const LogicalType &input);
void WriteValueCounts(const lbx_kernel_result &column, idx_t count, Vector &result);
// As lbx_kernel_result has a quantile.
struct QuantileNeighbours {
	lbx_kernel_value values;
	double weight;
};
std::optional<QuantileNeighbours> FindQuantile(const vector<string_t> &lists, const lbx_kernel_quantile &quantile,
                                               const LogicalType &input);

// results.cpp. From the low halves of the values, or from the high ones.
void WriteValues(const lbx_kernel_result &column, idx_t count, bool is_high, Vector &result);
// `numbered` has for each key the values whose numbers the kernels return, or null.
shared_ptr<Partial> PartialOf(ClientContext &context, const EpochAggregate &aggregate, const vector<Vector *> &numbered,
                              const lbx_kernel_result *columns, idx_t groups);

} // namespace lbx
