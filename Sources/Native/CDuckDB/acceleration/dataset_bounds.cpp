// A table that continues a dataset is filtered by the dataset's last offset. The dataset's statistics have it:
//
//   SELECT … FROM tail WHERE n > (SELECT coalesce(max(n), -1) FROM history)
//
//   SELECT … FROM tail WHERE n > 1234
//
// The plan is bound again when the dataset has a new snapshot, so the constant is that of the snapshot that it reads.
#include "expressions.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// The values of an operator that gives exactly one row, by their bindings.
using KnownRow = vector<std::pair<ColumnBinding, Value>>;

const Value *KnownValue(const KnownRow &row, const ColumnBinding &binding) {
	auto found = std::find_if(row.begin(), row.end(), [&](auto &entry) { return entry.first == binding; });
	return found == row.end() ? nullptr : &found->second;
}

std::optional<Value> MaximumOf(const BoundAggregateExpression &call, LogicalGet &get) {
	auto &snapshot = ScanOf(get)->entry->relation.snapshot;
	auto column = call.children.size() == 1 ? ColumnOf(*call.children[0]) : nullptr;
	if (call.function.name != "max" || !column || column->return_type != LogicalType::BIGINT || !snapshot ||
	    snapshot->dataset.id.empty() || snapshot->sharding || snapshot->is_partial) {
		return std::nullopt;
	}
	auto index = get.GetColumnIds()[column->binding.column_index].GetPrimaryIndex();
	if (index >= snapshot->ColumnCount()) {
		return std::nullopt;
	}
	std::optional<int64_t> maximum;
	for (idx_t group = 0; group < snapshot->GroupCount(); group++) {
		auto &known = snapshot->Group(group).columns[index].statistics;
		if (known.null_count == snapshot->Group(group).rows) {
			continue;
		}
		if (known.kind != LBX_BOUND_INTEGER || known.null_count == LBX_NULLS_UNKNOWN) {
			return std::nullopt;
		}
		maximum = MaxValue<int64_t>(maximum.value_or(INT64_MIN), int64_t(known.max.low));
	}
	return maximum ? Value::BIGINT(*maximum) : Value(LogicalType::BIGINT);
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
	bool is_known = !copy->HasParameter();
	ReplaceColumns(copy, [&](auto &column) -> Bound {
		auto value = KnownValue(input, column.binding);
		is_known &= value != nullptr;
		return value ? make_uniq<BoundConstantExpression>(*value) : nullptr;
	});
	Value value;
	bool has_value = is_known && ExpressionExecutor::TryEvaluateScalar(context, *copy, value);
	return has_value ? std::optional<Value>(value) : std::nullopt;
}

// Empty unless the statistics of a dataset give the operator's only row.
KnownRow RowOf(ClientContext &context, LogicalOperator &op) {
	bool is_total = op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY &&
	                op.Cast<LogicalAggregate>().groups.empty() && op.Cast<LogicalAggregate>().grouping_sets.size() < 2;
	if (!is_total && op.type != LogicalOperatorType::LOGICAL_PROJECTION) {
		return {};
	}
	auto &child = *op.children[0];
	auto input = RowOf(context, child);
	auto bindings = op.GetColumnBindings();
	if ((input.empty() && !(is_total && ScanOf(child))) || bindings.size() != op.expressions.size()) {
		return {};
	}
	KnownRow row;
	for (idx_t i = 0; i < op.expressions.size(); i++) {
		std::optional<Value> value;
		if (!is_total) {
			value = EvaluateOnRow(context, *op.expressions[i], input);
		} else if (auto &call = op.expressions[i]->Cast<BoundAggregateExpression>(); !call.filter) {
			value = input.empty() ? MaximumOf(call, child.Cast<LogicalGet>()) : AggregateOfOneRow(call, input);
		}
		if (!value || value->type() != op.expressions[i]->return_type) {
			return {};
		}
		row.emplace_back(bindings[i], std::move(*value));
	}
	return row;
}

// Whether an operator other than `reader` uses the row.
bool HasOtherReader(LogicalOperator &op, const LogicalOperator &reader, const KnownRow &row) {
	bool reads = false;
	if (&op != &reader) {
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) {
			EachColumn(**expression, [&](auto &column) { reads |= KnownValue(row, column.binding) != nullptr; });
		});
	}
	return reads || std::any_of(op.children.begin(), op.children.end(),
	                            [&](auto &child) { return HasOtherReader(*child, reader, row); });
}

void FoldBoundsBelow(ClientContext &context, LogicalOperator &root, LogicalOperator &op) {
	for (auto &child : op.children) {
		FoldBoundsBelow(context, root, *child);
	}
	if (op.type != LogicalOperatorType::LOGICAL_FILTER ||
	    op.children[0]->type != LogicalOperatorType::LOGICAL_CROSS_PRODUCT) {
		return;
	}
	auto &sides = op.children[0]->children;
	auto table = ScanOf(*sides[0]);
	if (!table || !table->entry->relation.live || VolatilityOf(*sides[1]) != LBX_IMMUTABLE) {
		return;
	}
	auto row = RowOf(context, *sides[1]);
	if (row.empty() || HasOtherReader(root, op, row)) {
		return;
	}
	for (auto &condition : op.expressions) {
		ReplaceColumns(condition, [&](auto &column) -> Bound {
			auto value = KnownValue(row, column.binding);
			return value ? make_uniq<BoundConstantExpression>(*value) : nullptr;
		});
	}
	auto scan = std::move(sides[0]);
	op.children[0] = std::move(scan);
}

} // namespace

void FoldDatasetBounds(ClientContext &context, LogicalOperator &plan) {
	FoldBoundsBelow(context, plan, plan);
}

} // namespace lbx
