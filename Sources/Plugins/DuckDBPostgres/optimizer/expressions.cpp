// The guards of rules that simplify, copy or move expressions.
#include "guards.hpp"

#include "duckdb/common/exception/conversion_exception.hpp"
#include "duckdb/optimizer/rule/comparison_simplification.hpp"
#include "duckdb/optimizer/rule/date_trunc_simplification.hpp"
#include "duckdb/optimizer/rule/equal_or_null_simplification.hpp"
#include "duckdb/optimizer/rule/timestamp_comparison.hpp"
#include "duckdb/planner/column_binding_map.hpp"
#include "duckdb/planner/expression_iterator.hpp"

namespace lbx::optimizer {

namespace {

// DuckDB's rule takes the cast off a constant that could not be folded, so `1 < 40000::smallint` would not fail.
class GuardedComparisonRule final : public ComparisonSimplificationRule {
public:
	using ComparisonSimplificationRule::ComparisonSimplificationRule;

	unique_ptr<Expression> Apply(LogicalOperator &op, vector<reference<Expression>> &matched, bool &has_changed,
	                             bool is_root) override {
		if (matched[0].get().IsFoldable()) {
			return nullptr;
		}
		return ComparisonSimplificationRule::Apply(op, matched, has_changed, is_root);
	}
};

// DuckDB's rule computes a wrong bound from infinity, and folds a comparison that cannot hold to false even for NULL.
class GuardedDateTruncRule final : public DateTruncSimplificationRule {
public:
	using DateTruncSimplificationRule::DateTruncSimplificationRule;

	unique_ptr<Expression> Apply(LogicalOperator &op, vector<reference<Expression>> &matched, bool &has_changed,
	                             bool is_root) override {
		auto comparison = matched[0].get().GetExpressionType();
		auto &column = matched[3].get();
		auto &bound = matched[4].get().Cast<BoundConstantExpression>().value;
		if (!bound.IsNull() && StringUtil::EndsWith(bound.ToString(), "infinity")) {
			return nullptr;
		}
		auto result = DateTruncSimplificationRule::Apply(op, matched, has_changed, is_root);
		if (result && result->GetExpressionClass() == ExpressionClass::BOUND_CONSTANT &&
		    (comparison == ExpressionType::COMPARE_EQUAL || comparison == ExpressionType::COMPARE_NOTEQUAL)) {
			return ExpressionRewriter::ConstantOrNull(column.Copy(), result->Cast<BoundConstantExpression>().value);
		}
		return result;
	}
};

// DuckDB's rule makes a range of `ts::date = 'day'`, and fails if no timestamp can hold that day, as for infinity.
class GuardedDayComparison final : public TimeStampComparison {
public:
	using TimeStampComparison::TimeStampComparison;

	unique_ptr<Expression> Apply(LogicalOperator &op, vector<reference<Expression>> &matched, bool &has_changed,
	                             bool is_root) override {
		try {
			return TimeStampComparison::Apply(op, matched, has_changed, is_root);
		} catch (const ConversionException &) {
			return nullptr;
		}
	}
};

void SimplifyConjuncts(Rule &rule, LogicalOperator &op, unique_ptr<Expression> &condition) {
	if (condition->GetExpressionType() == ExpressionType::CONJUNCTION_AND) {
		for (auto &part : condition->Cast<BoundConjunctionExpression>().children) {
			SimplifyConjuncts(rule, op, part);
		}
		return;
	}
	vector<reference<Expression>> matched{*condition};
	bool has_changed = false;
	if (auto simpler = rule.Apply(op, matched, has_changed, true)) {
		condition = std::move(simpler);
	}
}

bool SkipsVolatileRows(LogicalOperator &op) {
	if (op.type != Op::LOGICAL_LIMIT || op.Cast<LogicalLimit>().offset_val.Type() == LimitNodeType::UNSET) {
		return false;
	}
	for (auto below = op.children[0].get(); below->type == Op::LOGICAL_PROJECTION; below = below->children[0].get()) {
		if (HasVolatileExpression(*below)) {
			return true;
		}
	}
	return false;
}

} // namespace

void ReplaceExpressionRules(Optimizer &optimizer, LogicalOperator &plan) {
	auto &rules = optimizer.rewriter.rules;
	for (auto &rule : rules) {
		if (dynamic_cast<DateTruncSimplificationRule *>(rule.get()) &&
		    !dynamic_cast<GuardedDateTruncRule *>(rule.get())) {
			rule = make_uniq<GuardedDateTruncRule>(optimizer.rewriter);
		} else if (dynamic_cast<TimeStampComparison *>(rule.get())) {
			rule = make_uniq<GuardedDayComparison>(optimizer.rewriter);
		} else if (dynamic_cast<ComparisonSimplificationRule *>(rule.get())) {
			rule = make_uniq<GuardedComparisonRule>(optimizer.rewriter);
		}
	}
	// This one leaves the rewriter, and is applied only where NULL counts as false. There it makes a hash join
	// possible.
	auto is_it = [](auto &rule) { return dynamic_cast<EqualOrNullSimplification *>(rule.get()) != nullptr; };
	rules.erase(std::remove_if(rules.begin(), rules.end(), is_it), rules.end());
	EqualOrNullSimplification rule(optimizer.rewriter);
	EachOperator(plan, [&](LogicalOperator &op) {
		if (op.type == Op::LOGICAL_FILTER ||
		    (op.type == Op::LOGICAL_ANY_JOIN && op.Cast<LogicalJoin>().join_type != JoinType::MARK)) {
			LogicalOperatorVisitor::EnumerateExpressions(op, [&](auto own) { SimplifyConjuncts(rule, op, *own); });
		}
	});
}

// The rule moves no filter below an aggregate that has a grand total, so one is added meanwhile.
void GuardVolatileGroups(Optimization &run, RuleBody *rule) {
	std::set<idx_t> marked;
	EachOperator(*run.plan, [&](LogicalOperator &op) {
		auto aggregate = AggregateOf(op);
		auto is_volatile = [](auto &key) { return key->IsVolatile(); };
		if (aggregate && std::any_of(aggregate->groups.begin(), aggregate->groups.end(), is_volatile)) {
			aggregate->grouping_sets.emplace_back();
			marked.insert(aggregate->group_index);
		}
	});
	rule(run);
	EachOperator(*run.plan, [&](LogicalOperator &op) {
		if (auto aggregate = AggregateOf(op); aggregate && marked.count(aggregate->group_index)) {
			aggregate->grouping_sets.pop_back();
		}
	});
}

void GuardVolatileCTEFilters(Optimization &run, RuleBody *rule) {
	auto is_volatile_filter = [](LogicalOperator &op) {
		return op.type == Op::LOGICAL_FILTER && op.children[0]->type == Op::LOGICAL_CTE_REF &&
		       HasVolatileExpression(op);
	};
	if (!AnyOperator(*run.plan, is_volatile_filter)) {
		GuardVolatileGroups(run, rule);
	}
}

void GuardVolatileOffsets(Optimization &run, RuleBody *rule) {
	if (!AnyOperator(*run.plan, SkipsVolatileRows)) {
		rule(run);
	}
}

// Whether a column of a projection would name very many columns, if those of the projections below were written out.
static bool GrowsWhenInlined(LogicalOperator &op, column_binding_map_t<idx_t> &sizes) {
	constexpr idx_t INLINED_COLUMNS_MAX = 4096;
	if (std::any_of(op.children.begin(), op.children.end(), [&](auto &own) { return GrowsWhenInlined(*own, sizes); })) {
		return true;
	}
	for (idx_t i = 0; op.type == Op::LOGICAL_PROJECTION && i < op.expressions.size(); i++) {
		idx_t size = 0;
		ExpressionIterator::VisitExpression<BoundColumnRefExpression>(*op.expressions[i], [&](auto &column) {
			auto below = sizes.find(column.binding);
			size += below == sizes.end() ? 1 : below->second;
		});
		if (size > INLINED_COLUMNS_MAX) {
			return true;
		}
		sizes[ColumnBinding(op.GetTableIndex()[0], i)] = MaxValue<idx_t>(size, 1);
	}
	return false;
}

void GuardExtractedFields(Optimization &run, RuleBody *rule) {
	auto extracts_field = [](LogicalOperator &op) {
		auto columns = op.type == Op::LOGICAL_GET ? &op.Cast<LogicalGet>().GetColumnIds() : nullptr;
		return columns &&
		       std::any_of(columns->begin(), columns->end(), [](auto &id) { return id.IsPushdownExtract(); });
	};
	column_binding_map_t<idx_t> sizes;
	if (Contains(*run.plan, {Op::LOGICAL_LIMIT, Op::LOGICAL_TOP_N, Op::LOGICAL_SAMPLE}) &&
	    !AnyOperator(*run.plan, extracts_field) && !GrowsWhenInlined(*run.plan, sizes)) {
		rule(run);
	}
}

} // namespace lbx::optimizer
