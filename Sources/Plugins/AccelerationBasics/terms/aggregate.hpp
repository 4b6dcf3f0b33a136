// The part of an aggregate that depends on one dataset alone: keys, filters and mergeable measures. Its result over any
// rows is a Partial, and the plan above it merges the partials of disjoint sets of rows.
#pragma once
#include "kernel_plan.hpp"

#include "duckdb/common/serializer/memory_stream.hpp"
#include "../lookups/collector.hpp"

namespace lbx {

// Numbers for the strings of a column, the same in all its epochs, so that bitmaps of them can be merged.
struct StringIds {
	// The one that cached bitmaps of this column use, or a new one.
	static shared_ptr<StringIds> Of(const string &dataset, const string &column);
	static constexpr idx_t COUNT_MAX = 1 << 20;

	uint64_t serial;
	std::mutex lock;
	StringNumbering numbering;
};

struct Term {
	lbx_role role;
	Bound expression;
	string signature;
	vector<uint32_t> columns;
	int64_t grain = 0;
	bool is_opaque = false;
	// A key whose expression is the time column, grouped by buckets of `grain`.
	bool is_bucket = false;
	shared_ptr<StringIds> ids;
	std::optional<Statistic> statistic;
	// A statistic's second input: y, where `expression` is x.
	Bound second;
	// A distinct count or a quantile at a holder of a spread dataset: its result is the values
	// (kernels/value_lists.cpp).
	bool gives_values = false;
	// Of a filter: see FactFilter.
	shared_ptr<const std::vector<int64_t>> keys;
	double share = 1;
	// Of a filter: its constants are one customer's, so a rollup takes its columns in its place.
	bool is_of_customer = false;
	// See private_terms.hpp.
	bool is_private = false;
	// Set by EpochAggregate::Finish if it has lookups.
	string lasting_signature;

	// Without what was noted of its inputs.
	Term Copy() const;
	bool IsMeasure() const { return role != LBX_KEY && role != LBX_FILTER && role != LBX_COLUMN; }
	// In a partial. Exact sums are 128-bit integers without their decimal point.
	LogicalType Type() const;
};

struct Partial {
	// Once the columns are filled: sets the number of rows, and counts their bytes.
	void Finish(idx_t count);

	DataChunk rows;
	idx_t bytes = 0;
	vector<shared_ptr<StringIds>> ids;
};

struct Step {
	shared_ptr<Partial> cached;
	shared_ptr<Snapshot> rollup;
	idx_t first_row, rows;
	lbx_time_range range;
	bool is_merged = false;
	bool is_kernel = false;
};

// ORDER BY a measure LIMIT count. `measure` counts among the measures.
struct TopGroups {
	uint32_t count = 0, measure = 0;
	bool is_ascending = false;
};

// The steps of one run, and the results that it leaves for the cache.
struct Assignment {
	vector<Step> steps;
	std::mutex lock;
	// One for each step, and then the union of the merged steps.
	vector<shared_ptr<Partial>> results;
	idx_t bytes_left = 0;
	bool wants_steps = false;
};

struct Ordering;

struct EpochAggregate {
	EpochAggregate(const shared_ptr<Snapshot> &snapshot, ExpressionSettings settings);

	void Reads(const ScanBindData &scan);
	void Reads(const DerivedInput &input);
	Term MakeTerm(lbx_role role, Bound expression) const;
	// The index of the term, which is added unless an equal one is there.
	idx_t Add(lbx_role role, Bound expression);
	idx_t AddStatistic(const Statistic &statistic, Bound expression, Bound second);
	// A key or measure of a template, with its lookups bound anew. False if that fails.
	bool AddRebound(const Term &term, LookupRebinder &rebinder);
	// Groups by buckets of the time column that divide `grain`.
	idx_t AddBucket(Bound column, int64_t grain);
	// Without the versions of its lookups, which each slice has for itself (LookupVersions).
	string LastingSignatureOf(const Term &term) const;
	// Once all terms are there.
	void Finish();
	// Throws "lbx:replan" once it has retired.
	shared_ptr<Snapshot> Dataset() const;
	vector<LogicalType> Types() const;
	// Whether a measure needs the set of its inputs; and whether it then has no result that could be merged.
	bool HasSets() const;
	bool NeedsKernel() const;
	// Whether zone maps show that no row passes the filters.
	bool IsPruned(const lbx_row_group &group) const;
	// Equal for aggregates with equal results over the same rows.
	string Key() const;
	// A template never runs itself: each execution has an instance (templates.cpp).
	bool IsTemplate() const { return !origin && (lacks_filter || has_slots || table_facts || !table_lookups.empty()); }
	// Whether it gets its instance when it starts, and then reads all rows itself: no partial or rollup can serve it.
	bool RunsWhole() const { return !derived.empty() || ordering; }
	// Of its terms, conditions and ordering.
	void EachExpression(const std::function<void(const Expression &)> &visit) const;
	void Assign(shared_ptr<Assignment> next);
	shared_ptr<Assignment> Assigned();

	weak_ptr<Snapshot> snapshot;
	const ExpressionSettings settings;
	const string dataset, settings_text;
	string relation;
	vector<Term> terms;
	// Indexes of the terms that are a partial's columns: keys, then measures.
	vector<idx_t> outputs;
	idx_t key_count = 0;
	duckdb::optional_idx time_column;
	int32_t time_term = -1;
	// `written_range` is what the conditions say of any time. `range` may also use the bounds of the dataset's times.
	lbx_time_range range = ALL_TIMES, written_range = ALL_TIMES;
	bool has_joins = false;
	// As an ordinary aggregate, by each shard or each branch of a UNION ALL.
	bool is_computed_elsewhere = false;
	// At a holder of a spread dataset: the partials go to the worker that planned it, and are merged with others.
	bool is_sent = false;
	// The query of CREATE ROLLUP, whose terms must also serve rows that are not loaded yet.
	bool is_declaration = false;
	// A policy hides some of its rows from the user, who may have written its expressions.
	bool is_untrusted = false;
	vector<lbx_slice> slices;
	// For each row group: its epoch, and its place in that.
	vector<std::pair<uint64_t, uint32_t>> group_keys;
	idx_t estimated_rows = 1, slice_groups = 1;
	// Each combination of the keys is one group of the query's aggregate, and no join stands between the two.
	bool has_exact_keys = false;
	// Its keys are exact, and the plan merges nothing above it: the kernels give each group once.
	bool is_final = false;
	TopGroups top;
	unique_ptr<KernelPlan> kernel;

	// Of a template, the conditions that its filters and range come from. With `lacks_filter` a statement's are added.
	vector<Bound> conditions;
	bool lacks_filter = false;
	// Its conditions or terms have slots of a generic plan. Finish sets it.
	bool has_slots = false;
	// See JoinTree::TableLookups.
	vector<Bound> table_lookups;
	// The derived relations that it needs, and the one among them whose rows it aggregates.
	vector<idx_t> derived;
	duckdb::optional_idx derived_input;
	// Set if it gives its rows in an order, and no groups (rows/ordered_rows.hpp).
	shared_ptr<Ordering> ordering;
	// Of a table.
	weak_ptr<LiveRows> table;
	shared_ptr<Snapshot> table_facts;
	// Of an instance: its template, and what it keeps of a table.
	shared_ptr<EpochAggregate> origin;
	shared_ptr<Snapshot> held_rows;
	shared_ptr<LiveRows> held_table;
	shared_ptr<DimensionTables> held_dimensions;

private:
	Term MakeStatistic(const Statistic &statistic, Bound expression, Bound second) const;
	idx_t Add(Term term);

	const vector<string> names;
	// Filters that are ranges of a column.
	vector<std::pair<column_t, lbx_time_range>> bounds;
	static constexpr idx_t SLICE_GROUPS = 4;
	// A query that was abandoned may still start its pipelines.
	std::mutex lock;
	shared_ptr<Assignment> assignment;
};

bool HasTemplates(const QueryFacts &facts);
// Once the aggregates are there: sets the key, and adds their time ranges to the relations.
void NoteAggregates(QueryFacts &facts);

// Whether a row group's zone maps give all measures of an aggregate without keys and filters.
bool IsInStatistics(const EpochAggregate &aggregate, const Snapshot &rows, idx_t group);

// templates.cpp. The aggregate as the running statement has it, or needs it now. Throws "lbx:replan".
shared_ptr<EpochAggregate> InstanceOf(ClientContext &context, const shared_ptr<EpochAggregate> &aggregate);
// The facts of one run, inside a transaction. Null if an instance cannot be made.
unique_ptr<QueryFacts> InstantiateAll(ClientContext &context, const QueryFacts &statement, const QueryFacts *filter,
                                      bool is_description);
// Copies with the slots' present values, in the form that a plan for those values has them.
vector<Bound> FilledConditions(ClientContext &context, const vector<Bound> &conditions);
// Stands for the WHERE clause in the text of a template.
constexpr const char *FILTER_MARKER = "lbx_statement_filter";
duckdb::ScalarFunction FilterMarkerFunction();

// merge.cpp
struct MergeOptions {
	enum Kind : uint8_t { COUNT, SUM, AVERAGE, DISTINCT } kind;
	// The values are inputs that stand for `count` rows each, and not sums.
	bool is_weighted = false;
	uint8_t scale = 0;
};
// Arguments: the sum, the count, the scale to show and, of long summands, the tail. For DISTINCT the first is a bitmap.
Bound MakeMerge(MergeOptions options, vector<Bound> arguments, const LogicalType &type);
duckdb::AggregateFunction MergeCatalogFunction();
// What a call that the splitter made gives for a group of one partial. Null for a call that needs more of them.
Bound FinishCall(const duckdb::BoundAggregateExpression &call);
duckdb::ScalarFunction FinishCatalogFunction();

// modes.cpp. A call of mode() over values that stand for `count` rows each.
bool CanMergeMode(const duckdb::BoundAggregateExpression &call);
Bound MergeMode(const duckdb::BoundAggregateExpression &call, Bound value, Bound count);
duckdb::AggregateFunction ModeFunction();

} // namespace lbx

struct lbx_aggregate {
	lbx::shared_ptr<lbx::EpochAggregate> aggregate;
};

struct lbx_partial {
	lbx::shared_ptr<lbx::Partial> partial;
};
