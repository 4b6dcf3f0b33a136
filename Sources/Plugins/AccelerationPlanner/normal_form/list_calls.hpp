// What the rules for nested data share: recognising and making calls over structs and lists.
#pragma once
#include "Plugins/AccelerationBasics/plan/list_paths.hpp"
#include "rules.hpp"

namespace lbx {

inline vector<Bound> &ArgumentsOf(Expression &call) {
	return call.Cast<duckdb::BoundFunctionExpression>().children;
}
inline Bound Literal(duckdb::Value value) {
	return duckdb::make_uniq<duckdb::BoundConstantExpression>(std::move(value));
}
Bound IsPositive(Bound count);

// The number of the field that a call takes from a struct, which is its first argument.
duckdb::optional_idx ExtractedField(const Expression &expression);
// The struct or value of which the expression is a field, at any depth. Adds the fields' numbers, the last one first.
const Expression &WithoutFields(const Expression &expression, vector<idx_t> &fields);
// In the body of a lambda: whether it is the first parameter.
bool IsElement(const Expression &part);
// The value of a text or an integer that is written as a constant. It has the expression's type, and is not NULL.
std::optional<duckdb::Value> LabelOf(const Expression &expression);
// Of `value = label`, in either order.
std::optional<std::pair<const Expression *, duckdb::Value>> LabelTestOf(const Expression &condition);

// list_transform. In `body`, reference 0 is the element and the others are the captures.
Bound TransformElements(ClientContext &context, Bound list, Bound body, vector<Bound> captures = {});

// unnest() in FROM, of a list that its input gives.
bool IsUnnestFunction(duckdb::LogicalOperator &op);
// Whether the right input of a dependent join reads no outer columns but those of the left one.
bool ReadsOnlyOwnRow(duckdb::LogicalOperator &join);
// Whether a correlated subquery of the plan reads the column.
bool IsCorrelatedColumn(duckdb::LogicalOperator &plan, duckdb::ColumnBinding column);
// Whether the plan has stages or is one. Their workers may be of a release without subcolumns and path functions.
bool ReadsShards(RuleContext &context);

// Rules, like those of rules.hpp.
void PickLabelledEntries(RuleContext &context);
void OfferPathsToIndexes(RuleContext &context);
void OfferConditions(RuleContext &context);

} // namespace lbx
