// A bound plan as bytes that are equal for queries which differ in comments, spacing and labels. Time functions are
// replaced by their values first: `day >= current_date - 7` has one key for a whole day.
#include "fixed_errors.hpp"
#include "serialization.hpp"
#include "plan_walks.hpp"

namespace lbx {
using namespace duckdb;

namespace {

constexpr idx_t PLAN_KEY_BYTES_MAX = 128 << 10;

// Hides positions and aliases for as long as it lives.
class AnonymousPlan {
public:
	~AnonymousPlan() {
		for (auto &label : labels) {
			label.expression->alias = std::move(label.alias);
			label.expression->query_location = label.position;
		}
	}

	void Visit(LogicalOperator &plan) {
		EachExpression(plan, [&](Bound &expression) { Visit(expression); });
	}

	bool is_complete = true;

private:
	void Visit(Bound &expression) {
		if (expression->GetExpressionClass() == ExpressionClass::BOUND_FUNCTION) {
			auto &function = expression->Cast<BoundFunctionExpression>().function;
			is_complete &= ShowsArguments(function) &&
			               (function.GetStability() == FunctionStability::CONSISTENT || RaisesFixedError(*expression));
		} else if (expression->GetExpressionClass() == ExpressionClass::BOUND_AGGREGATE) {
			is_complete &= ShowsArguments(expression->Cast<BoundAggregateExpression>().function);
		} else if (expression->GetExpressionType() == ExpressionType::WINDOW_AGGREGATE) {
			is_complete &= ShowsArguments(*expression->Cast<BoundWindowExpression>().aggregate);
		}
		labels.push_back({expression.get(), std::exchange(expression->alias, ""),
		                  std::exchange(expression->query_location, optional_idx())});
		ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { Visit(child); });
	}

	// Some functions move a constant argument into their bind data.
	template <class FUNCTION>
	static bool ShowsArguments(const FUNCTION &function) {
		return function.original_arguments.empty() || function.serialize;
	}

	struct Label {
		Expression *expression;
		string alias;
		optional_idx position;
	};
	vector<Label> labels;
};

void FoldClock(ClientContext &context, Bound &expression) {
	if (expression->IsConsistent()) {
		return;
	}
	if (Value value; expression->IsFoldable() && ExpressionExecutor::TryEvaluateScalar(context, *expression, value)) {
		expression = make_uniq<BoundConstantExpression>(std::move(value));
	}
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { FoldClock(context, child); });
}

} // namespace

bool FoldClock(ClientContext &context, LogicalOperator &plan) {
	bool reads_clock = false;
	EachExpression(plan, [&](Bound &expression) {
		reads_clock |= !expression->IsConsistent();
		FoldClock(context, expression);
	});
	return reads_clock;
}

string PlanKey(ClientContext &context, LogicalOperator &plan) {
	AnonymousPlan anonymous;
	anonymous.Visit(plan);
	if (!anonymous.is_complete) {
		return "";
	}
	try {
		MemoryStream stream(Allocator::Get(context), 4096);
		WriteObject(stream, plan);
		auto size = stream.GetPosition();
		return size > PLAN_KEY_BYTES_MAX ? "" : string(const_char_ptr_cast(stream.GetData()), size);
	} catch (const Exception &) {
		return "";
	}
}

} // namespace lbx
