// sum and avg read packed numerics (packed_numeric.hpp), so sum(a / b) need not write each quotient as text and parse
// it again. Only a callback changes: a copy of the plan that is serialized has text, which they read as well.
#include "../functions/numeric/packed_numeric.hpp"
#include "passes.hpp"

#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct PackedSums final : LogicalOperatorVisitor {
	Bound VisitReplace(BoundAggregateExpression &call, Bound *) override {
		if (ReadsPacked(call.function) && !call.IsDistinct() && !call.order_bys &&
		    call.children[0]->GetExpressionClass() == ExpressionClass::BOUND_FUNCTION) {
			LeavePacked(call.children[0]->Cast<BoundFunctionExpression>().function);
		}
		return nullptr;
	}
};

} // namespace

void PackSummedNumerics(OptimizerExtensionInput &, unique_ptr<LogicalOperator> &plan) {
	PackedSums().VisitOperator(*plan);
}

} // namespace lbx
