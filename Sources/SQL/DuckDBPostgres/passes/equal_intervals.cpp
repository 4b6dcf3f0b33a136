// The optimiser computes equal expressions once, and '1 month' equals '30 days': d + either would be the same day. Where a plan has such intervals,
// they become constants that equal only their like.
#include "../functions/binding.hpp"
#include "../functions/functions.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

#include <set>

namespace lbx {

using namespace duckdb;

namespace {

bool AreAlike(interval_t one, interval_t other) {
	return one.months == other.months && one.days == other.days && one.micros == other.micros;
}

struct ExactInterval final : public BoundConstantExpression {
	using BoundConstantExpression::BoundConstantExpression;

	bool Equals(const BaseExpression &other) const override {
		return BoundConstantExpression::Equals(other) && AreAlike(IntervalValue::Get(value), IntervalValue::Get(other.Cast<BoundConstantExpression>().value));
	}
	Bound Copy() const override { return make_uniq<ExactInterval>(value); }
};

class ConstantIntervals final : public LogicalOperatorVisitor {
public:
	void VisitExpression(Bound *place) override {
		if ((*place)->return_type.id() == LogicalTypeId::INTERVAL && (*place)->IsFoldable()) {
			places.push_back(place);
		} else {
			VisitExpressionChildren(**place);
		}
	}

	void TellApart(ClientContext &context) {
		vector<Value> values(places.size());
		std::set<interval_t> seen;
		bool has_unlike = false;
		for (idx_t i = 0; places.size() > 1 && i < places.size(); i++) {
			if (ExpressionExecutor::TryEvaluateScalar(context, **places[i], values[i]) && !values[i].IsNull()) {
				has_unlike |= !AreAlike(*seen.insert(IntervalValue::Get(values[i])).first, IntervalValue::Get(values[i]));
			}
		}
		for (idx_t i = 0; has_unlike && i < places.size(); i++) {
			if (!values[i].IsNull()) {
				*places[i] = make_uniq<ExactInterval>(values[i]);
			}
		}
	}

private:
	vector<Bound *> places;
};

} // namespace

void DistinguishEqualIntervals(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	ConstantIntervals intervals;
	intervals.VisitOperator(*plan);
	intervals.TellApart(input.context);
}

} // namespace lbx
