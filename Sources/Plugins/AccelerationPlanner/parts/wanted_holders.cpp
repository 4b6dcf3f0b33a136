// A holder plans its part after it was asked, so the shards and periods to ask are found in the bound plan:
//
//   WHERE order_id IN (7, 12)          the shards of these two keys
//   WHERE day >= DATE '2026-04-01'     the periods from April on
#include "Plugins/AccelerationRuntime/stages/stages.hpp"
#include "Plugins/DuckDBPostgres/passes/passes.hpp"
#include "search.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Nothing unless it compares a key with constants alone.
WantedHolders ListedShards(ClientContext &context, const Placement &rows, const Expression &condition) {
	auto type = condition.GetExpressionType();
	vector<const Expression *> operands;
	ExpressionIterator::EnumerateChildren(condition, [&](const Expression &own) { operands.push_back(&own); });
	if (type == ExpressionType::COMPARE_EQUAL && operands[0]->IsScalar()) {
		std::swap(operands[0], operands[1]);
	}
	if ((type != ExpressionType::COMPARE_EQUAL && type != ExpressionType::COMPARE_IN) || !rows.IsKey(*operands[0])) {
		return {};
	}
	vector<uint64_t> keys;
	for (idx_t i = 1; i < operands.size(); i++) {
		auto &operand = *operands[i];
		Value key;
		if (!operand.IsFoldable() || StateDependenciesOf(operand) || operand.return_type != operands[0]->return_type ||
		    !ExpressionExecutor::TryEvaluateScalar(context, operand, key) || key.IsNull() ||
		    (key.type().IsIntegral() && !key.DefaultTryCastAs(LogicalType::BIGINT))) {
			return {};
		}
		keys.push_back(ShardKeyNumber(key));
	}
	return keys;
}

void FoldConstants(ClientContext &context, Bound &expression) {
	if (Value value; expression->IsFoldable() && ExpressionExecutor::TryEvaluateScalar(context, *expression, value)) {
		expression = make_uniq<BoundConstantExpression>(std::move(value));
	}
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { FoldConstants(context, child); });
}

// Copies of those that read the time alone, over the dataset's own column, with their literals as values.
LogicalPlan ConditionsOnTime(RuleContext &context, const Snapshot &dataset, const Placement &rows,
                             const vector<Bound> &conditions) {
	auto time = dataset.sharding->key;
	LogicalPlan filter = make_uniq<LogicalFilter>();
	for (auto &condition : conditions) {
		bool is_of_time = !condition->IsScalar();
		EachColumn(*condition, [&](auto &column) {
			is_of_time &= rows.IsKey(column) && column.return_type == dataset.types[time];
		});
		if (is_of_time && CanShipBound(context.context, *condition)) {
			ReplaceColumns(filter->expressions.emplace_back(condition->Copy()), [&](auto &column) {
				return make_uniq<BoundColumnRefExpression>(dataset.names[time], column.return_type,
				                                           ColumnBinding(0, time));
			});
		}
	}
	if (!filter->expressions.empty()) {
		// This pass decides what a literal with a zone means.
		Optimizer optimizer(context.binder, context.context);
		OptimizerExtensionInput input{context.context, optimizer, nullptr};
		CastZonedTexts(input, filter);
	}
	for (auto &condition : filter->expressions) {
		FoldConstants(context.context, condition);
	}
	Normalize(filter->expressions);
	return filter;
}

void NarrowPeriods(RuleContext &context, LogicalOperator &input, const vector<Bound> &conditions, Placement &rows) {
	shared_ptr<Snapshot> dataset;
	EachOperator(input, [&](LogicalOperator &op) {
		dataset = ScanOf(op) && ScanOf(op)->entry->Shards() == rows.sharding ? ScanOf(op)->Hold() : dataset;
	});
	auto filter = ConditionsOnTime(context, *dataset, rows, conditions);
	vector<const Expression *> own;
	for (auto &condition : filter->expressions) {
		own.push_back(condition.get());
	}
	auto periods = PeriodsOf(context.context, *dataset, INT64_MIN, INT64_MAX, own);
	if (auto &before = rows.wanted) {
		std::set<uint64_t> known(before->begin(), before->end());
		auto is_excluded = [&](uint64_t period) { return !known.count(period); };
		periods.erase(std::remove_if(periods.begin(), periods.end(), is_excluded), periods.end());
	}
	rows.wanted = std::move(periods);
}

} // namespace

void NarrowHolders(RuleContext &context, LogicalOperator &input, const vector<Bound> &conditions, Placement &rows) {
	if (rows.sharding->is_spread) {
		return NarrowPeriods(context, input, conditions, rows);
	}
	for (idx_t i = 0; i < conditions.size() && !rows.wanted; i++) {
		rows.wanted = ListedShards(context.context, rows, *conditions[i]);
	}
}

} // namespace lbx
