// Splits the expressions of an aggregate into terms, which are computed per epoch, and what is computed from partials.
// It works on copies, so an aggregate that is declined leaves the plan as it was.
#pragma once
#include "aggregate.hpp"

namespace lbx {

struct GroupEstimate {
	// In one slice, and in all rows together.
	double in_slice = 1, in_all = 1;
};

class TermSplitter {
public:
	// Columns of the dataset are bound to `dataset_table`. The results refer to terms by `partial_table`.
	TermSplitter(ClientContext &context, EpochAggregate &aggregate, idx_t dataset_table, idx_t partial_table);

	// Whether the call is a quantile, a variance or a regression, or counts or lists more distinct values than are
	// worth grouping by.
	bool NeedsSet(const Expression &call);
	// In the place of Split, for all groups and calls of an aggregate with such a call. The groups become the keys as
	// they are, so that the kernels can finish each group's measures.
	void SplitExactly(Bound &expression);

	// Whether it reads no other relation.
	bool IsOfDataset(const Expression &expression) const;
	Bound Column(column_t column) const;
	// First. Chooses the time column, and turns its conditions into a range.
	void AddFilters(vector<Bound> conditions, const vector<Bound> &others);
	// Rewrites an expression or an aggregate call over rows into one over partials.
	void Split(Bound &expression);
	// Calls Split or SplitExactly for a whole group or call, and marks the private terms that it adds.
	void SplitWhole(Bound &expression, bool is_exact);
	// Last.
	void Finish();
	// The part of Finish that an instance needs: from which columns its keys and filters can be computed.
	void NoteInputs();

	// By the keys that there are.
	GroupEstimate EstimateGroups();
	// If these expressions became the keys as they are. After AddFilters.
	GroupEstimate EstimateGroups(const vector<const Expression *> &keys);

	// In an untrusted aggregate: the expressions of administrators' views.
	vector<Bound> defined;
	// An outer join above the partials adds rows in which all terms are NULL.
	bool is_null_filled = false;
	// Some call runs over the groups of its arguments, so a group must have rows.
	bool reads_groups = false;
	// The term whose order is that of the call which was split last, if it is a count or a plain sum.
	duckdb::optional_idx ranked_term;
	// Why the aggregate cannot be split.
	Obstacle declined;

private:
	void ChooseTime(const vector<Bound> &conditions, const vector<Bound> &others);
	// Narrows `range`, and returns whether that says all that the condition does.
	bool IsCalendarRange(const Expression &condition, lbx_time_range &range) const;
	void SplitColumns(Bound &expression);
	void SplitCall(Bound &expression);
	Bound SplitSum(duckdb::BoundAggregateExpression &call, MergeOptions::Kind kind);
	// numeric_sums.cpp
	enum class SummandForm { NONE, SHORT, LONG };
	void SplitNumericSum(Bound &call, Bound value, MergeOptions::Kind kind);
	SummandForm FormOfSummands(const Expression &value) const;
	// surrogates.cpp. A value that the kernels can order in the place of one that they cannot, and the way back.
	struct Surrogate {
		Bound value;
		std::function<Bound(Bound)> restore;
	};
	std::optional<Surrogate> DecimalOf(const Expression &numeric, bool may_guess) const;
	std::optional<Surrogate> OrderedSurrogate(const Expression &value) const;
	std::optional<Surrogate> QuantileSurrogate(const duckdb::BoundAggregateExpression &call) const;
	// The microseconds of intervals. `has_days` says how they become intervals again.
	std::optional<Surrogate> SpanOf(const Expression &interval, bool has_days) const;
	// The statistics of a call, and the surrogate that they are computed over, if any.
	std::pair<vector<Statistic>, std::optional<Surrogate>>
	StatisticsOf(const duckdb::BoundAggregateExpression &call) const;
	bool SplitStatistics(Bound &expression);
	bool IsPrivate(const Expression &expression) const;
	bool HasSample() const;
	Bound SplitCount(Bound argument);
	Bound SplitCountIf(duckdb::BoundAggregateExpression &call);
	Bound Reference(idx_t term) const;
	Bound Count(Bound argument);
	int64_t Grain(const Expression &expression) const;
	// What an expression can be computed from: columns, paths into nested columns, and buckets of the time.
	struct Inputs {
		std::set<column_t> columns;
		vector<const Expression *> paths;
		int64_t grain = 0;
	};
	void FindInputs(const Expression &expression, Inputs &inputs) const;
	// A column, or a path that may be computed for all rows.
	bool IsInput(const Expression &expression) const;
	idx_t DistinctOfPath(const Expression &path) const;
	bool IsOpaque(const Expression &expression, bool is_filter, bool picks_values = false) const;
	bool StaysWhole(const Expression &expression) const;
	bool FitsBitmap(const Expression &argument) const;
	idx_t Distinct(column_t column) const;
	// On the first rows of the sample. Returns their number, or 0 if it fails.
	idx_t EvaluateSample(Bound expression, Vector &values) const;
	double EstimateValues(const Term &key) const;
	GroupEstimate EstimateKey(const Term &key);
	GroupEstimate Combine(const vector<GroupEstimate> &keys) const;
	bool IsExtreme(const duckdb::BoundAggregateExpression &call) const;

	ClientContext &context;
	EpochAggregate &aggregate;
	const shared_ptr<Snapshot> dataset;
	const idx_t dataset_table, partial_table;
	// The largest row group, which estimates look at.
	idx_t sample = 0;
	bool splits_exactly = false, splits_private = false;
	// By signature, since they take a look at the rows.
	std::map<string, GroupEstimate> estimates;
	mutable std::map<string, idx_t> path_values;
};

} // namespace lbx
