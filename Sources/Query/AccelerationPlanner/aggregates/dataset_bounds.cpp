// A join with one row that is known at the bind becomes constants, so that a bound on the time is a range like any
// other:
//
//   WITH period AS (SELECT DATE '2026-01-01' AS start) SELECT … FROM events, period WHERE t >= start
//   SELECT … FROM events WHERE t >= (SELECT max(t) FROM events) - INTERVAL '7 days'
//   SELECT … FROM tail WHERE n > (SELECT coalesce(max(n), -1) FROM history)
//
// A dataset's statistics have its least and greatest values. The plan is bound again when the dataset has a new
// snapshot, so the constant is that of the snapshot that it reads.
#include "../kernels/kernel_plan.hpp"
#include "paths.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// The values of an operator that gives exactly one row, by their bindings.
using KnownRow = vector<std::pair<ColumnBinding, Value>>;

const Value *KnownValue(const KnownRow &row, const ColumnBinding &binding) {
	auto found = std::find_if(row.begin(), row.end(), [&](auto &entry) { return entry.first == binding; });
	return found == row.end() ? nullptr : &found->second;
}

std::optional<Value> ExtremeOf(const BoundAggregateExpression &call, LogicalGet &get) {
	auto &snapshot = ScanOf(get)->entry->relation.snapshot;
	auto column = call.children.size() == 1 ? ColumnOf(*call.children[0]) : nullptr;
	bool is_max = call.function.name == "max";
	if (!(is_max || call.function.name == "min") || !column || !snapshot || snapshot->dataset.id.empty() ||
	    snapshot->sharding || snapshot->is_partial) {
		return std::nullopt;
	}
	auto &type = column->return_type;
	auto index = get.GetColumnIds()[column->binding.column_index].GetPrimaryIndex();
	if (index >= snapshot->ColumnCount() || KindOf(type) != LBX_VALUE_INTEGER ||
	    !(type.IsIntegral() || TicksPerDay(type))) {
		return std::nullopt;
	}
	Value extreme(type);
	for (idx_t group = 0; group < snapshot->GroupCount(); group++) {
		auto &known = snapshot->Group(group).columns[index].statistics;
		if (known.null_count == snapshot->Group(group).rows) {
			continue;
		}
		if (known.kind != LBX_BOUND_INTEGER || known.null_count == LBX_NULLS_UNKNOWN) {
			return std::nullopt;
		}
		auto zone = snapshot->GroupStatistics(group, index);
		auto own = is_max ? NumericStats::Max(zone) : NumericStats::Min(zone);
		extreme = extreme.IsNull() || (IntegerOf(own) > IntegerOf(extreme)) == is_max ? own : extreme;
	}
	return extreme;
}

// The binder checks that a scalar subquery has one row with first() and count(*).
std::optional<Value> AggregateOfOneRow(const BoundAggregateExpression &call, const KnownRow &input) {
	if (call.function.name == "count_star") {
		return Value::BIGINT(1);
	}
	auto column = call.function.name == "first" && call.children.size() == 1 ? ColumnOf(*call.children[0]) : nullptr;
	auto value = column ? KnownValue(input, column->binding) : nullptr;
	return value ? std::optional<Value>(*value) : std::nullopt;
}

std::optional<Value> EvaluateOnRow(ClientContext &context, const Expression &expression, const KnownRow &input) {
	auto copy = expression.Copy();
	bool is_known = !copy->HasParameter() && !copy->HasSubquery();
	ReplaceColumns(copy, [&](auto &column) -> Bound {
		auto value = KnownValue(input, column.binding);
		is_known &= value != nullptr;
		return value ? make_uniq<BoundConstantExpression>(*value) : nullptr;
	});
	Value value;
	bool has_value = is_known && ExpressionExecutor::TryEvaluateScalar(context, *copy, value);
	return has_value ? std::optional<Value>(value) : std::nullopt;
}

// Empty unless constants, or the statistics of a dataset, give the operator's only row.
KnownRow RowOf(ClientContext &context, LogicalOperator &op) {
	bool is_total = op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY &&
	                op.Cast<LogicalAggregate>().groups.empty() && op.Cast<LogicalAggregate>().grouping_sets.size() < 2;
	if (!is_total && op.type != LogicalOperatorType::LOGICAL_PROJECTION) {
		return {};
	}
	auto &child = *op.children[0];
	auto input = RowOf(context, child);
	auto bindings = op.GetColumnBindings();
	bool has_one_row =
		!input.empty() || (is_total ? ScanOf(child) != nullptr : child.type == LogicalOperatorType::LOGICAL_DUMMY_SCAN);
	if (!has_one_row || bindings.size() != op.expressions.size()) {
		return {};
	}
	KnownRow row;
	for (idx_t i = 0; i < op.expressions.size(); i++) {
		std::optional<Value> value;
		if (!is_total) {
			value = EvaluateOnRow(context, *op.expressions[i], input);
		} else if (auto &call = op.expressions[i]->Cast<BoundAggregateExpression>(); !call.filter) {
			value = input.empty() ? ExtremeOf(call, child.Cast<LogicalGet>()) : AggregateOfOneRow(call, input);
		}
		if (!value || value->type() != op.expressions[i]->return_type) {
			return {};
		}
		row.emplace_back(bindings[i], std::move(*value));
	}
	return row;
}

// The other input of an inner join, under the join's conditions.
unique_ptr<LogicalOperator> WithoutSide(LogicalOperator &join, idx_t side) {
	auto filter = make_uniq<LogicalFilter>();
	if (join.type == LogicalOperatorType::LOGICAL_ANY_JOIN) {
		filter->expressions.push_back(std::move(join.Cast<LogicalAnyJoin>().condition));
	} else if (join.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN) {
		auto &own = join.Cast<LogicalComparisonJoin>();
		for (auto &condition : own.conditions) {
			filter->expressions.push_back(JoinCondition::CreateExpression(std::move(condition)));
		}
		if (own.predicate) {
			filter->expressions.push_back(std::move(own.predicate));
		}
	}
	if (filter->expressions.empty()) {
		return std::move(join.children[1 - side]);
	}
	filter->AddChild(std::move(join.children[1 - side]));
	return std::move(filter);
}

// `readers` are all operators that can name the columns of `plan`: the nearest projection or aggregate, and the filters
// and inner joins below that. Empty under any other operator, which might fill those columns with NULLs.
void FoldBoundsBelow(ClientContext &context, unique_ptr<LogicalOperator> &plan, vector<LogicalOperator *> readers) {
	auto &op = *plan;
	bool renames = op.type == LogicalOperatorType::LOGICAL_PROJECTION ||
	               op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY;
	bool passes = !readers.empty() && (op.type == LogicalOperatorType::LOGICAL_FILTER || IsInnerJoin(op));
	readers.resize(passes ? readers.size() : 0);
	if (renames || passes) {
		readers.push_back(&op);
	}
	for (auto &child : op.children) {
		FoldBoundsBelow(context, child, readers);
	}
	for (idx_t side = 0; passes && side < 2 && IsInnerJoin(op); side++) {
		auto row = VolatilityOf(*op.children[side]) == LBX_IMMUTABLE ? RowOf(context, *op.children[side]) : KnownRow();
		if (row.empty()) {
			continue;
		}
		for (auto reader : readers) {
			LogicalOperatorVisitor::EnumerateExpressions(*reader, [&](Bound *expression) {
				ReplaceColumns(*expression, [&](auto &column) -> Bound {
					auto value = KnownValue(row, column.binding);
					return value ? make_uniq<BoundConstantExpression>(*value) : nullptr;
				});
			});
		}
		NoteRewrite(context, "one-row join as constants");
		plan = WithoutSide(op, side);
		return;
	}
}

} // namespace

void FoldDatasetBounds(ClientContext &context, unique_ptr<LogicalOperator> &plan) {
	FoldBoundsBelow(context, plan, {});
}

} // namespace lbx
