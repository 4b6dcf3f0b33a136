// A part of a statement whose operators pass ids to each other (ADR 0061). It is a graph of relations and columns:
//
//   SELECT count(DISTINCT who) FROM (SELECT visit, any_value(person) AS who FROM hits WHERE … GROUP BY 1)
//
//   hits ──► GROUP by visit ──► GROUP                           relations
//    │          │                 │
//   person ──► TAKEN at each ──► DISTINCT_COUNT                 columns
//              group's first row
//
// A relation has no values. It says which rows of its inputs it is made of, and a column is computed when somebody asks
// for it: as ids where only equality counts, and otherwise as values.
//
// Equal digests mean equal contents over the same rows of the scans, in the same order. So every operator must give its
// rows in an order that depends neither on threads nor on ids. A plan is immutable, and holds nothing of a run.
#pragma once
#include "Plugins/AccelerationBasics/plan/digest.hpp"
#include "Plugins/AccelerationBasics/terms/ordering.hpp"

namespace lbx::ids {

struct Column;
using Columns = vector<const Column *>;

struct Node {
	Digest digest;
	// A bit for each of the plan's leaves that it depends on.
	uint64_t leaves = 0;
};

// left OP right: an equality, IS NOT DISTINCT FROM, or an inequality of integers.
struct Comparison {
	const Column *left, *right;
	duckdb::ExpressionType type;

	bool IsEquality() const {
		return type == duckdb::ExpressionType::COMPARE_EQUAL ||
		       type == duckdb::ExpressionType::COMPARE_NOT_DISTINCT_FROM;
	}
};

struct SortKey {
	const Column *column;
	duckdb::OrderType direction;
	duckdb::OrderByNullType nulls;
};

struct Relation : Node {
	enum Kind : uint8_t {
		LEAF,
		// The rows for which its only key is true.
		FILTER,
		// The others keep each row of the left input: with all its partners, with any one, or with its only one.
		INNER_JOIN,
		LEFT_JOIN,
		ANY_JOIN,
		SINGLE_JOIN,
		// Without keys it has one row.
		GROUP,
		// The rows of each combination of the keys together, in their order.
		SORTED,
		// Of a sorted input.
		REVERSED,
		APPEND
	} kind;
	vector<const Relation *> inputs;
	Columns keys;
	vector<Comparison> comparisons;
	vector<SortKey> orders;
	idx_t leaf = 0;
	// Estimated, as if filters kept all.
	double rows = 0;
};

struct Column : Node {
	enum Kind : uint8_t {
		// These four have the numbers of rows, and are read as ids.
		//
		// For each row the row of input `index` of `of`. Of a group that is its first row, and with GROUP_NUMBERS it
		// is the group of each row of the input.
		ROWS,
		// For each group a row: the first, or the first with the least or greatest value. (groups[, value])
		PICKED_ROW,
		// The row whose value a window function gives.
		OTHER_ROW,
		ROW_NUMBER,
		// Column `index` of a leaf.
		STORED,
		// (column, rows of its relation)
		TAKEN,
		// (column of the first input, column of the second)
		APPENDED,
		// `expression` over the arguments.
		COMPUTED,
		// (condition, value if it is true[, value otherwise])
		CHOICE,
		// Whether the argument is not NULL; with `index` whether it is.
		PRESENT,
		// Whether the argument has a row. With `of`, a join on one equality, it is NULL where IN would be.
		MARK,
		// (groups, arguments of the call)
		AGGREGATE,
		DISTINCT_COUNT,
		QUANTILE,
		// A number or an aggregate in the order of `of`. ([value])
		WINDOW
	} kind;
	static constexpr idx_t GROUP_NUMBERS = 1;
	enum Pick : idx_t { FIRST, LEAST, GREATEST };

	const Relation *relation;
	LogicalType type;
	Columns arguments;
	idx_t index = 0;
	const Relation *of = nullptr;
	// Its column references have the numbers of the plan's columns.
	Bound expression;
	// An expression is evaluated for each step of its time, or else for each combination of its arguments' ids.
	unique_ptr<TimeFunction> time;
	bool is_computed_by_ids = false;
	Ordering::Output window{};
	lbx_kernel_quantile quantile{};

	idx_t number = 0;
	// Estimated.
	double distinct = 0;
	// Its ids cost less than its values.
	bool prefers_ids = false;
	// Of the stored column that it repeats.
	string name;
};

// The scan of a dataset or table, or a derived relation that DuckDB's operators compute beforehand.
struct Leaf {
	shared_ptr<EpochAggregate> scan;
	idx_t derived = 0;
	const Relation *relation = nullptr;
};

struct IdPlan {
	static constexpr idx_t LEAVES_MAX = 64;

	std::deque<Relation> relations;
	std::deque<Column> columns;
	// Those that the outputs do not depend on are empty.
	vector<Leaf> leaves;
	const Relation *root = nullptr;
	Columns outputs;
	Digest digest;
	// The statement is under a row policy.
	bool is_restricted = false;
	// For EXPLAIN.
	string description;
};

// source.cpp. The operator that gives the plan's rows.
LogicalPlan MakeIdSource(ClientContext &context, const shared_ptr<const IdPlan> &plan, idx_t table);
bool IsIdSource(const duckdb::LogicalOperator &op);
duckdb::TableFunction IdSourceFunction();

} // namespace lbx::ids
