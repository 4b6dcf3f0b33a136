// A subquery as a key, conditions and columns. The key says which rows there are once every condition with a literal
// is taken out that could as well stand above the subquery:
//
//   SELECT month, sum(total) FROM bills WHERE broker = 7 AND total > paid AND due > $1 GROUP BY month
//
//   key:         bills WHERE total > paid AND due > $1 GROUP BY month, broker
//   conditions:  broker = 7
//   columns:     month, sum(total), broker
//
// Projections and the calls of an aggregate are no part of the key, so statements that read other columns share it.
// Operators are numbered in the order of the walk. A column's digest has the number of the operator whose rows it is
// computed from, since below an outer join the same expression has other values than above it.
#pragma once
#include "Plugins/AccelerationBasics/plan/digest.hpp"
#include "Plugins/AccelerationBasics/facts/facts.hpp"

namespace lbx {

constexpr const char *POLICY_MARKER = "lbx_policy";

struct LiftedCondition {
	duckdb::LogicalOperator *filter;
	const Expression *expression;
	// Nothing if it reads the clock or a parameter.
	std::optional<Digest> digest;
	vector<Digest> columns;
	bool is_policy;
	// The aggregates, windows and DISTINCTs that it passes only if its column becomes one more of their keys.
	vector<duckdb::LogicalOperator *> grouped_in;
};

// A condition with a literal that is part of the key, so that each of its values would get a copy of the rows.
struct SealedLiteral {
	// Where it stands, and what it says.
	Digest place, condition;
	// How many values the reports of an application may have there, none of which ever changes.
	idx_t values_max;
};

// The column of a condition that compares just that with constants; else null.
const BoundColumnRefExpression *ComparedColumn(const Expression &condition);
// Whether a condition of the filter is an equality of an id with a literal.
bool PicksID(duckdb::LogicalOperator &filter, const Expression &condition);

class Description {
public:
	// `settings` are those that the values of expressions depend on.
	Description(PlanKnowledge &plans, duckdb::LogicalOperator &root, const string &settings);

	// Nothing for a column from outside, or one whose values the plan does not determine.
	std::optional<Digest> OfColumn(const duckdb::ColumnBinding &column);
	// Also of one that the plan does not read.
	Digest OfScanColumn(const duckdb::LogicalGet &scan, column_t column) const;

	bool HasPolicy() const {
		return std::any_of(conditions.begin(), conditions.end(), [](auto &own) { return own.is_policy; });
	}

	// Nothing if the subquery cannot be stored.
	std::optional<Digest> key;
	// The inner ones first.
	vector<LiftedCondition> conditions;
	vector<ScanBindData *> inputs;
	vector<SealedLiteral> literals;

private:
	using Conditions = vector<LiftedCondition>;
	using Keys = vector<std::optional<Digest>>;
	using Op = duckdb::LogicalOperatorType;
	struct Definition {
		duckdb::LogicalOperator *op;
		// Its own, or that of the operator below a projection.
		idx_t number;
	};

	// Returns the conditions that reach the operator's output.
	Conditions Visit(duckdb::LogicalOperator &op);
	// All its conditions go into the key.
	void VisitSealed(duckdb::LogicalOperator &op);
	void Seal(const Conditions &own);
	// Seals those that do not pass.
	Conditions Keep(Conditions own, const std::function<bool(LiftedCondition &)> &passes);
	Conditions VisitFilter(duckdb::LogicalOperator &filter);
	Conditions VisitJoin(duckdb::LogicalOperator &join);
	Conditions VisitAggregate(duckdb::LogicalAggregate &aggregate);
	Conditions VisitWindow(duckdb::LogicalOperator &window);
	Conditions VisitDistinct(duckdb::LogicalDistinct &distinct);
	Keys KeysOf(const vector<Bound> &values, idx_t number);
	// Keeps those that read only keys of each list, or can become one more. `is_in_key`: the only list is part of the
	// subquery's key. A window's lists are part of its columns instead.
	Conditions KeepByKeys(duckdb::LogicalOperator &op, Conditions own, const vector<Keys> &written, bool is_in_key);
	void VisitGet(duckdb::LogicalGet &get);
	void VisitItem(idx_t item);
	void VisitOther(duckdb::LogicalOperator &op);
	void AddExpressions(duckdb::LogicalOperator &op);
	void AddColumns(duckdb::LogicalOperator &op);
	std::optional<Digest> OfValue(const Expression &value, idx_t number);
	std::optional<Digest> Compute(const duckdb::ColumnBinding &column);

	PlanKnowledge &plans;
	const DigestWriter::ColumnDigests columns;
	DigestWriter writer;
	idx_t operator_count = 0;
	std::map<idx_t, Definition> definitions;
	duckdb::column_binding_map_t<std::optional<Digest>> known;
	// The WITH items that were described, with their numbers.
	std::map<idx_t, idx_t> items;
};

} // namespace lbx
