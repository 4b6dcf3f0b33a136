// Splits a join's condition into keys and a residual:
//
//   o LEFT JOIN p ON p.order_id = o.id AND (o.state = 'paid' OR p.amount > o.total)
//                    key                   residual
#include "residual_joins.hpp"
#include "../functions/binding.hpp"
#include "guards.hpp"

#include "duckdb/planner/expression_iterator.hpp"

namespace lbx::optimizer {

namespace {

// Up to here the reference mode compares all pairs, and so checks the hash join.
constexpr double REFERENCE_PAIRS_MAX = 1'000'000;

bool IsNeverTrue(Expression &condition) {
	if (condition.GetExpressionClass() == ExpressionClass::BOUND_CONSTANT) {
		auto &value = condition.Cast<BoundConstantExpression>().value;
		return value.IsNull() || value == Value::BOOLEAN(false);
	}
	return IsCallOf(condition, "constant_or_null") &&
	       IsNeverTrue(*condition.Cast<BoundFunctionExpression>().children[0]);
}

class ConditionSplit {
public:
	explicit ConditionSplit(LogicalAnyJoin &join) {
		LogicalJoin::GetTableReferences(*join.children[0], left);
		LogicalJoin::GetTableReferences(*join.children[1], right);
		Add(*join.condition);
	}

	// A key is computed for all rows of its side. One that may fail waits for the tests of that side alone, as in
	// ON a.kind = 'order' AND a.ref::int = b.id.
	void GuardKeys() {
		for (auto &key : keys) {
			Guard(key.left);
			Guard(key.right);
		}
	}

	vector<JoinCondition> keys;
	vector<Bound> residual;

private:
	JoinSide SideOf(Expression &value) const { return JoinSide::GetJoinSide(value, left, right); }

	// The parts keep their order, since an earlier one may guard a later one.
	void Add(Expression &part) {
		auto type = part.GetExpressionType();
		if (type == ExpressionType::CONJUNCTION_AND) {
			return ExpressionIterator::EnumerateChildren(part, [&](Expression &child) { Add(child); });
		}
		// The optimizer may have dropped the equality beside such a part. NULL = NULL is a key that nothing matches.
		if (IsNeverTrue(part)) {
			auto &key = keys.emplace_back();
			key.comparison = ExpressionType::COMPARE_EQUAL;
			key.left = make_uniq<BoundConstantExpression>(Value(LogicalType::BOOLEAN));
			key.right = key.left->Copy();
			return;
		}
		bool is_equality = type == ExpressionType::COMPARE_EQUAL || type == ExpressionType::COMPARE_NOT_DISTINCT_FROM;
		if (!is_equality || part.IsVolatile() || !AddKey(part.Cast<BoundComparisonExpression>())) {
			residual.push_back(part.Copy());
		}
	}

	bool AddKey(BoundComparisonExpression &equality) {
		auto one = equality.left.get(), other = equality.right.get();
		if (SideOf(*one) == JoinSide::RIGHT) {
			std::swap(one, other);
		}
		// An earlier key may be what keeps this one from the rows on which it fails.
		if (SideOf(*one) != JoinSide::LEFT || SideOf(*other) != JoinSide::RIGHT ||
		    (!keys.empty() && NeedsGuard(equality))) {
			return false;
		}
		auto &key = keys.emplace_back();
		key.comparison = equality.GetExpressionType();
		key.left = one->Copy();
		key.right = other->Copy();
		return true;
	}

	void Guard(Bound &key) const {
		for (auto &test : residual) {
			if (key->CanThrow() && SideOf(*test) == SideOf(*key) && !test->IsVolatile() && !NeedsGuard(*test)) {
				auto null = make_uniq<BoundConstantExpression>(Value(key->return_type));
				key = make_uniq<BoundCaseExpression>(test->Copy(), std::move(key), std::move(null));
			}
		}
	}

	unordered_set<idx_t> left, right;
};

// Stands above a join whose condition is a conjunction that begins with its keys. DuckDB resolves the columns in that.
struct LogicalResidualJoin final : LogicalExtensionOperator {
	LogicalResidualJoin(Plan join, ConditionSplit &split) : key_count(split.keys.size()) {
		auto all = make_uniq<BoundConjunctionExpression>(ExpressionType::CONJUNCTION_AND);
		for (auto &key : split.keys) {
			all->children.push_back(JoinCondition::CreateExpression(std::move(key)));
		}
		std::move(split.residual.begin(), split.residual.end(), std::back_inserter(all->children));
		if (split.residual.empty()) {
			all->children.push_back(make_uniq<BoundConstantExpression>(Value::BOOLEAN(true)));
		}
		join->Cast<LogicalAnyJoin>().condition = std::move(all);
		has_estimated_cardinality = join->has_estimated_cardinality;
		estimated_cardinality = join->estimated_cardinality;
		types = join->types;
		children.push_back(std::move(join));
	}

	vector<ColumnBinding> GetColumnBindings() override { return children[0]->GetColumnBindings(); }
	void ResolveTypes() override { types = children[0]->types; }

	PhysicalOperator &CreatePlan(ClientContext &, PhysicalPlanGenerator &planner) override {
		auto &join = children[0]->Cast<LogicalAnyJoin>();
		auto &parts = join.condition->Cast<BoundConjunctionExpression>().children;
		vector<JoinCondition> keys(key_count);
		for (idx_t i = 0; i < key_count; i++) {
			auto &equality = parts[i]->Cast<BoundComparisonExpression>();
			keys[i].comparison = equality.GetExpressionType();
			keys[i].left = std::move(equality.left);
			keys[i].right = std::move(equality.right);
			ExpressionIterator::VisitExpressionMutable<BoundReferenceExpression>(
				keys[i].right, [&](auto &column, Bound &) { column.index -= join.children[0]->types.size(); });
		}
		parts.erase(parts.begin(), parts.begin() + key_count);
		join.estimated_cardinality = estimated_cardinality;
		return PlanResidualHashJoin(planner, join, std::move(keys),
		                            std::move(parts.size() == 1 ? parts[0] : join.condition));
	}

	const idx_t key_count;
};

bool MayBeHashed(ClientContext &context, LogicalAnyJoin &join) {
	if (join.join_type == JoinType::MARK || join.join_type == JoinType::SINGLE || join.HasProjectionMap()) {
		return false;
	}
	auto rows = [&](idx_t side) { return double(join.children[side]->EstimateCardinality(context)); };
	return !IsReferenceMode(context) || rows(0) * rows(1) > REFERENCE_PAIRS_MAX;
}

} // namespace

} // namespace lbx::optimizer

namespace lbx {
using namespace duckdb;

vector<JoinCondition> JoinEqualities(LogicalAnyJoin &join) {
	return std::move(optimizer::ConditionSplit(join).keys);
}

void HashResidualJoins(ClientContext &context, unique_ptr<LogicalOperator> &plan) {
	for (auto &child : plan->children) {
		HashResidualJoins(context, child);
	}
	if (plan->type != LogicalOperatorType::LOGICAL_ANY_JOIN ||
	    !optimizer::MayBeHashed(context, plan->Cast<LogicalAnyJoin>())) {
		return;
	}
	optimizer::ConditionSplit split(plan->Cast<LogicalAnyJoin>());
	if (!split.keys.empty()) {
		split.GuardKeys();
		plan = make_uniq<optimizer::LogicalResidualJoin>(std::move(plan), split);
	}
}

} // namespace lbx
