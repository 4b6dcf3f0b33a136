// ANY and ALL of a subquery compare lists and structs in a nested loop, unless they test for equality. After one outer
// value that is NULL, or has a field that is, that loop takes the following ones for NULL too. It is right for blobs,
// so it gets the values' sort keys.
#include "../functions/binding.hpp"
#include "guards.hpp"

namespace lbx::optimizer {

namespace {

// CASE WHEN value IS NOT NULL THEN key END
void ReplaceBySortKey(ClientContext &context, Bound &value) {
	auto is_known = make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_IS_NOT_NULL, LogicalType::BOOLEAN);
	is_known->children.push_back(value->Copy());
	auto key = OwnCall(context, "lbx_order_key", Arguments(std::move(value)));
	auto null = make_uniq<BoundConstantExpression>(Value(key->return_type));
	value = make_uniq<BoundCaseExpression>(std::move(is_known), std::move(key), std::move(null));
}

} // namespace

void GuardNestedMarks(Optimization &run, RuleBody *) {
	EachOperator(*run.plan, [&](LogicalOperator &op) {
		if (op.type != Op::LOGICAL_COMPARISON_JOIN && op.type != Op::LOGICAL_DELIM_JOIN) {
			return;
		}
		auto &join = op.Cast<LogicalComparisonJoin>();
		if (idx_t ranges = 0; join.join_type != JoinType::MARK || join.HasEquality(ranges)) {
			return;
		}
		for (auto &condition : join.conditions) {
			if (condition.left->return_type.IsNested()) {
				ReplaceBySortKey(run.optimizer.context, condition.left);
				ReplaceBySortKey(run.optimizer.context, condition.right);
			}
		}
	});
}

} // namespace lbx::optimizer
