// The optimiser computes equal expressions once, but equal constants may differ: d + '1 month' is not d + '30 days',
// and atan2(-0, x) is not atan2(0, x). Where a plan has such constants, they become ones that equal only their like.
#include "../functions/binding.hpp"
#include "../functions/functions.hpp"

#include "duckdb/common/type_visitor.hpp"
#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

namespace lbx {

using namespace duckdb;

namespace {

bool MayHaveTwins(const LogicalType &type) {
	return type.id() == LogicalTypeId::INTERVAL || type.IsFloating();
}

// Equal values are identical if they are written alike.
struct ExactConstant final : public BoundConstantExpression {
	using BoundConstantExpression::BoundConstantExpression;

	bool Equals(const BaseExpression &other) const override {
		return BoundConstantExpression::Equals(other) &&
		       value.ToString() == other.Cast<BoundConstantExpression>().value.ToString();
	}
	Bound Copy() const override {
		auto copy = make_uniq<ExactConstant>(value);
		copy->CopyProperties(*this);
		return std::move(copy);
	}
};

class EqualConstants final : public LogicalOperatorVisitor {
public:
	void VisitOperator(LogicalOperator &op) override {
		VisitOperatorChildren(op);
		// The rows of VALUES share nothing, and may be very many.
		if (op.type != LogicalOperatorType::LOGICAL_EXPRESSION_GET) {
			VisitOperatorExpressions(op);
		}
	}

	void VisitExpression(Bound *place) override {
		if (TypeVisitor::Contains((*place)->return_type, MayHaveTwins) && (*place)->IsFoldable()) {
			places.push_back(place);
		} else {
			VisitExpressionChildren(**place);
		}
	}

	void TellApart(ClientContext &context) {
		// Equal values have one hash. Others that share it merely become exact too.
		std::unordered_map<hash_t, vector<std::pair<Bound *, Value>>> by_hash;
		for (idx_t i = 0; places.size() > 1 && i < places.size(); i++) {
			if (Value value; ExpressionExecutor::TryEvaluateScalar(context, **places[i], value) && !value.IsNull()) {
				by_hash[value.Hash()].emplace_back(places[i], value);
			}
		}
		for (auto &entry : by_hash) {
			auto &equals = entry.second;
			auto differs = [&](auto &other) { return other.second.ToString() != equals[0].second.ToString(); };
			if (std::none_of(equals.begin() + 1, equals.end(), differs)) {
				continue;
			}
			for (auto &[place, value] : equals) {
				*place = make_uniq<ExactConstant>(value);
			}
		}
	}

private:
	vector<Bound *> places;
};

} // namespace

void DistinguishEqualConstants(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	EqualConstants constants;
	constants.VisitOperator(*plan);
	constants.TellApart(input.context);
}

} // namespace lbx
