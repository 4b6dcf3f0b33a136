// A range is held as text, which a test of each row would have to parse. A constant one becomes comparisons, which
// also reach zone maps and fast paths. One that is constructed for each row is never written as text.
//
//   at <@ r                        =>   at >= lower(r) AND at < upper(r)
//   tstzrange(since, till) @> at   =>   lbx_in_tstzrange(since, till, '[)', at)
#include "range_bounds.hpp"
#include "../functions/numeric/open_type.hpp"
#include "../functions/types/ranges.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

namespace lbx {

using namespace duckdb;

namespace {

class RangeBounds final : public LogicalOperatorVisitor {
public:
	explicit RangeBounds(ClientContext &context) : context(context) {}

	void VisitExpression(Bound *place) override {
		VisitExpressionChildren(**place);
		bool is_reversed = IsCallOf(**place, "<@");
		if (!is_reversed && !IsCallOf(**place, "@>")) {
			return;
		}
		auto &sides = (*place)->Cast<BoundFunctionExpression>().children;
		auto &range = *sides[is_reversed];
		auto &element = sides[!is_reversed];
		auto kind = RangeKind::Of(range.return_type);
		if (!kind || element->return_type != kind->element || (*place)->IsVolatile()) {
			return;
		}
		if (auto made = range.IsFoldable() ? Compared(*kind, range, element) : Fused(*kind, range, element)) {
			made->SetAlias((*place)->GetAlias());
			*place = std::move(made);
		}
	}

private:
	// Null unless the range is one span with a bound.
	Bound Compared(const RangeKind &kind, const Expression &range, Bound &element) {
		Value value;
		if (!ExpressionExecutor::TryEvaluateScalar(context, range, value) || value.IsNull()) {
			return nullptr;
		}
		auto spans = StoredSpans(kind, StringValue::Get(value));
		if (spans.size() != 1 || (spans[0].lower.is_missing && spans[0].upper.is_missing)) {
			return nullptr;
		}
		auto &[lower, upper] = spans[0];
		// The bounds stay expressions, so that later steps see whether they read the clock.
		auto end = [&](const char *name) { return Keyed(EngineCall(context, name, Arguments(range.Copy()))); };
		auto both = make_uniq<BoundBetweenExpression>(Keyed(std::move(element)), end("lower"), end("upper"),
		                                              lower.is_inclusive, upper.is_inclusive);
		auto compare = [&](ExpressionType type, Bound &bound) -> Bound {
			return make_uniq<BoundComparisonExpression>(type, both->input->Copy(), std::move(bound));
		};
		if (lower.is_missing || upper.is_missing) {
			return lower.is_missing ? compare(both->UpperComparisonType(), both->upper)
			                        : compare(both->LowerComparisonType(), both->lower);
		}
		// Anything but a column would be computed twice.
		if (both->input->GetExpressionClass() != ExpressionClass::BOUND_COLUMN_REF) {
			return std::move(both);
		}
		return make_uniq<BoundConjunctionExpression>(ExpressionType::CONJUNCTION_AND,
		                                             compare(both->LowerComparisonType(), both->lower),
		                                             compare(both->UpperComparisonType(), both->upper));
	}

	Bound Keyed(Bound value) {
		PushOpen(context, value, LogicalType(value->return_type));
		return value;
	}

	// Null unless the range is a call of its constructor.
	Bound Fused(const RangeKind &kind, Expression &range, Bound &element) {
		auto name = kind.range.GetAlias();
		if (!IsCallOf(range, name.c_str())) {
			return nullptr;
		}
		auto arguments = std::move(range.Cast<BoundFunctionExpression>().children);
		if (arguments.size() == 2) {
			arguments.push_back(BoundText("[)"));
		}
		arguments.push_back(std::move(element));
		return OwnCall(context, "lbx_in_" + name, std::move(arguments));
	}

	ClientContext &context;
};

} // namespace

void CompareWithRangeBounds(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	RangeBounds(input.context).VisitOperator(*plan);
}

} // namespace lbx
