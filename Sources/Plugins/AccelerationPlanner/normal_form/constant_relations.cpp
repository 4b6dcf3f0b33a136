// A join with one row that is known at the bind becomes constants, so that a bound on the time is a range like any
// other:
//
//   WITH period AS (SELECT DATE '2026-01-01' AS start) SELECT … FROM events, period WHERE t >= start
//   SELECT … FROM events WHERE t >= (SELECT max(t) FROM events) - INTERVAL '7 days'
//   SELECT … FROM tail WHERE n > (SELECT coalesce(max(n), -1) FROM history)
//
// A dataset's statistics have its least and greatest values. The plan is bound again when the dataset has a new
// snapshot, so the constant is that of the snapshot that it reads.
//
// And a short list of VALUES that is joined by a key becomes an expression over that key:
//
//   SELECT sum(amount * rate) FROM lines JOIN (VALUES (1, 1.0), (2, 0.5)) r(entity, rate) USING (entity)
//   SELECT sum(amount * CASE WHEN entity = 1 THEN 1.0 WHEN entity = 2 THEN 0.5 END) FROM lines WHERE entity IN (1, 2)
//
// So does one that IN or ANY searches:
//
//   … WHERE channel = ANY (ARRAY['web', 'shop'])
//   … WHERE channel IN ('web', 'shop')
#include "Plugins/AccelerationBasics/plan/properties.hpp"
#include "Plugins/AccelerationBasics/terms/kernel_plan.hpp"
#include "../slots/slots.hpp"
#include "rules.hpp"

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
		if (known.kind != LBX_BOUND_INTEGER || known.null_count == LBX_NULLS_UNKNOWN ||
		    !snapshot->HasExactStatistics(group)) {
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

// The rows of VALUES, under the projections above it. Empty if they are more than `count_max`, or one is not known.
vector<KnownRow> RowsOfValues(ClientContext &context, LogicalOperator &op, idx_t count_max) {
	vector<KnownRow> rows;
	auto add = [&](const vector<Bound> &expressions, const KnownRow &input) {
		auto &row = rows.emplace_back();
		for (auto &expression : expressions) {
			auto value = EvaluateOnRow(context, *expression, input);
			if (!value || value->type() != expression->return_type) {
				return false;
			}
			row.emplace_back(ColumnBinding(op.GetTableIndex()[0], row.size()), std::move(*value));
		}
		return true;
	};
	bool are_known = true;
	if (op.type == LogicalOperatorType::LOGICAL_PROJECTION) {
		for (auto &input : RowsOfValues(context, *op.children[0], count_max)) {
			are_known = are_known && add(op.expressions, input);
		}
	} else if (op.type == LogicalOperatorType::LOGICAL_UNNEST && op.expressions.size() == 1 &&
	           op.children[0]->type == LogicalOperatorType::LOGICAL_DUMMY_SCAN) {
		auto list = EvaluateOnRow(context, *op.expressions[0]->Cast<BoundUnnestExpression>().child, {});
		are_known = list && !list->IsNull() && list->type().id() == LogicalTypeId::LIST &&
		            ListValue::GetChildren(*list).size() <= count_max;
		for (idx_t i = 0; are_known && i < ListValue::GetChildren(*list).size(); i++) {
			rows.push_back({{ColumnBinding(op.GetTableIndex()[0], 0), ListValue::GetChildren(*list)[i]}});
		}
	} else if (op.type == LogicalOperatorType::LOGICAL_EXPRESSION_GET &&
	           op.children[0]->type == LogicalOperatorType::LOGICAL_DUMMY_SCAN) {
		auto &list = op.Cast<LogicalExpressionGet>().expressions;
		for (idx_t i = 0; list.size() <= count_max && i < list.size(); i++) {
			are_known = are_known && add(list[i], {});
		}
	}
	return are_known ? rows : vector<KnownRow>();
}

// Empty unless constants, or the statistics of a dataset, give the operator's only row.
KnownRow RowOf(ClientContext &context, LogicalOperator &op) {
	bool is_total = IsTotal(op);
	if (op.type == LogicalOperatorType::LOGICAL_EXPRESSION_GET) {
		auto rows = RowsOfValues(context, op, 1);
		return rows.empty() ? KnownRow() : rows[0];
	}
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

// All operators that can name the columns of a join: the nearest projection or aggregate, the filters and joins below
// that, and the join itself.
using Readers = vector<LogicalOperator *>;
using JoinFolder = bool (*)(RuleContext &, LogicalPlan &, idx_t side, const Readers &);

void ReplaceInReaders(const Readers &readers, const std::function<Bound(const BoundColumnRefExpression &)> &replace) {
	for (auto reader : readers) {
		LogicalOperatorVisitor::EnumerateExpressions(*reader,
		                                             [&](Bound *expression) { ReplaceColumns(*expression, replace); });
	}
}

// In a generic plan: the columns of a row that is computed from slots and constants. Empty for anything else.
vector<Bound> RowOfSlots(LogicalOperator &op) {
	if (!Slots::BeingPlanned() || (op.type != LogicalOperatorType::LOGICAL_PROJECTION && !IsTotal(op))) {
		return {};
	}
	auto &child = *op.children[0];
	auto input = RowOfSlots(child);
	vector<Bound> row;
	for (auto &expression : op.expressions) {
		auto call = IsTotal(op) ? &expression->Cast<BoundAggregateExpression>() : nullptr;
		if (call && call->function.name == "count_star" && !call->filter) {
			row.push_back(make_uniq<BoundConstantExpression>(Value::BIGINT(1)));
			continue;
		} else if (call && (call->function.name != "first" || call->filter)) {
			return {};
		}
		auto &value = row.emplace_back((call ? call->children[0] : expression)->Copy());
		ReplaceColumns(value, [&](auto &column) {
			auto bindings = child.GetColumnBindings();
			idx_t index = std::find(bindings.begin(), bindings.end(), column.binding) - bindings.begin();
			return index < input.size() ? input[index]->Copy() : nullptr;
		});
		if (value->return_type != expression->return_type ||
		    !(value->IsFoldable() || Slots::IsComputedFromSlots(*value))) {
			return {};
		}
	}
	return !input.empty() || child.type == LogicalOperatorType::LOGICAL_DUMMY_SCAN ? std::move(row) : vector<Bound>();
}

bool FoldOneRow(RuleContext &context, LogicalPlan &plan, idx_t side, const Readers &readers) {
	auto &input = *plan->children[side];
	auto condition = plan->type == LogicalOperatorType::LOGICAL_ANY_JOIN
	                     ? ConstantOf(*plan->Cast<LogicalAnyJoin>().condition)
	                     : nullptr;
	bool is_inner = IsInnerJoin(*plan) || (condition && !condition->IsNull() && BooleanValue::Get(*condition));
	if (!is_inner || StateDependenciesOf(input)) {
		return false;
	}
	vector<Bound> row;
	for (auto &[binding, value] : RowOf(context.context, input)) {
		row.push_back(make_uniq<BoundConstantExpression>(value));
	}
	if (row.empty() && (row = RowOfSlots(input)).empty()) {
		return false;
	}
	auto bindings = input.GetColumnBindings();
	ReplaceInReaders(readers, [&](auto &column) -> Bound {
		idx_t index = std::find(bindings.begin(), bindings.end(), column.binding) - bindings.begin();
		return index < row.size() ? row[index]->Copy() : nullptr;
	});
	plan = WithoutSide(*plan, side);
	return true;
}

// An equality that all rows of the join must pass, between a column of the other input and the list's key.
struct ValuesKey {
	Bound column;
	vector<Value> values;
};

std::optional<ValuesKey> KeyOfValues(RuleContext &context, const Expression &condition, const vector<KnownRow> &rows,
                                     const TableSet &other) {
	if (condition.GetExpressionType() != ExpressionType::COMPARE_EQUAL) {
		return {};
	}
	auto &sides = condition.Cast<BoundComparisonExpression>();
	bool is_left = ReadsOnly(*sides.left, other);
	auto &column = is_left ? *sides.left : *sides.right, &key = is_left ? *sides.right : *sides.left;
	if (!ReadsOnly(column, other) || !ComparesColumns(column) || !EqualsByBytes(column.return_type) || key.IsScalar()) {
		return {};
	}
	ValuesKey found{column.Copy()};
	for (auto &row : rows) {
		auto value = EvaluateOnRow(context.context, key, row);
		if (!value || value->IsNull() || value->type() != column.return_type) {
			return {};
		}
		if (std::count(found.values.begin(), found.values.end(), *value)) {
			context.Decline(Obstacle::KEY_REPEATS);
			return {};
		}
		found.values.push_back(std::move(*value));
	}
	return found;
}

Bound ChoiceByKey(const ValuesKey &key, const vector<KnownRow> &rows, const BoundColumnRefExpression &column) {
	auto choice = make_uniq<BoundCaseExpression>(column.return_type);
	for (idx_t i = 0; i < rows.size(); i++) {
		auto value = make_uniq<BoundConstantExpression>(key.values[i]);
		choice->case_checks.push_back(
			{make_uniq<BoundComparisonExpression>(ExpressionType::COMPARE_EQUAL, key.column->Copy(), std::move(value)),
		     make_uniq<BoundConstantExpression>(*KnownValue(rows[i], column.binding))});
	}
	choice->else_expr = make_uniq<BoundConstantExpression>(Value(column.return_type));
	return std::move(choice);
}

Bound IsAmong(const ValuesKey &key) {
	auto list = make_uniq<BoundOperatorExpression>(ExpressionType::COMPARE_IN, LogicalType::BOOLEAN);
	list->children.push_back(key.column->Copy());
	for (auto &value : key.values) {
		list->children.push_back(make_uniq<BoundConstantExpression>(value));
	}
	return std::move(list);
}

// Each row costs a comparison wherever a column is read.
constexpr idx_t ROWS_MAX = 32;

// In a generic plan, `x = ANY (slot)` becomes an IN with a slot for each element. A shorter list repeats its last one.
bool FoldListSlot(LogicalPlan &plan, const Readers &readers) {
	auto &join = plan->Cast<LogicalComparisonJoin>();
	if (join.conditions.size() != 1 || join.predicate ||
	    join.conditions[0].comparison != ExpressionType::COMPARE_EQUAL) {
		return false;
	}
	auto &column = *join.conditions[0].left;
	auto key = join.conditions[0].right->Copy();
	auto source = join.children[1].get();
	for (; source->type == LogicalOperatorType::LOGICAL_PROJECTION; source = source->children[0].get()) {
		ReplaceColumns(key, [&](auto &own) { return source->expressions[own.binding.column_index]->Copy(); });
	}
	bool is_list = source->type == LogicalOperatorType::LOGICAL_UNNEST && source->expressions.size() == 1 &&
	               source->children[0]->type == LogicalOperatorType::LOGICAL_DUMMY_SCAN;
	auto list = is_list ? source->expressions[0]->Cast<BoundUnnestExpression>().child.get() : nullptr;
	if (!list || list->return_type.id() != LogicalTypeId::LIST || !Slots::IsComputedFromSlots(*list) ||
	    !ComparesColumns(column) || !EqualsByBytes(column.return_type) || key->IsVolatile()) {
		return false;
	}
	BoundOperatorExpression among(ExpressionType::COMPARE_IN, LogicalType::BOOLEAN);
	among.children.push_back(column.Copy());
	for (idx_t i = 0; i < ROWS_MAX; i++) {
		auto element = [i](ClientContext &, const Value &value) {
			idx_t count = value.IsNull() ? 0 : ListValue::GetChildren(value).size();
			if (count == 0 || count > ROWS_MAX) {
				throw InvalidInputException("the list does not suit a generic plan");
			}
			return ListValue::GetChildren(value)[MinValue(i, count - 1)];
		};
		auto slot = Slots::BeingPlanned()->Derive(list->Copy(), ListType::GetChildType(list->return_type), element);
		ReplaceColumns(among.children.emplace_back(key->Copy()), [&](auto &) { return slot->Copy(); });
	}
	ReplaceInReaders(readers,
	                 [&](auto &own) { return own.binding.table_index == join.mark_index ? among.Copy() : nullptr; });
	plan = std::move(plan->children[0]);
	return true;
}

bool FoldValues(RuleContext &context, LogicalPlan &plan, idx_t side, const Readers &readers) {
	if (Slots::BeingPlanned() && !IsSmallPlan() && JoinTypeOf(*plan) == JoinType::MARK && FoldListSlot(plan, readers)) {
		return true;
	}
	auto rows = !StateDependenciesOf(*plan->children[side])
	                ? RowsOfValues(context.context, *plan->children[side], ROWS_MAX)
	                : vector<KnownRow>();
	bool is_inner = IsInnerJoin(*plan);
	auto conditions = rows.empty() ? vector<Bound>() : ConditionsOf(*plan);
	if (rows.empty() || (!is_inner && conditions.size() != 1)) {
		return false;
	}
	for (idx_t i = 0; is_inner && i < readers.size(); i++) {
		bool must_hold = readers[i]->type == LogicalOperatorType::LOGICAL_FILTER;
		for (auto &condition : must_hold ? ConditionsOf(*readers[i]) : vector<Bound>()) {
			conditions.push_back(std::move(condition));
		}
	}
	auto other = OutputTables(*plan->children[1 - side]);
	std::optional<ValuesKey> key;
	for (idx_t i = 0; !key && i < conditions.size(); i++) {
		key = KeyOfValues(context, *conditions[i], rows, other);
	}
	if (!key) {
		return false;
	}
	auto mark =
		JoinTypeOf(*plan) == JoinType::MARK ? optional_idx(plan->Cast<LogicalJoin>().mark_index) : optional_idx();
	ReplaceInReaders(readers, [&](auto &column) {
		if (mark == column.binding.table_index) {
			return IsAmong(*key);
		}
		return KnownValue(rows[0], column.binding) ? ChoiceByKey(*key, rows, column) : nullptr;
	});
	plan = is_inner ? WithoutSide(*plan, side) : std::move(plan->children[0]);
	if (is_inner) {
		AddFilter(plan, IsAmong(*key));
	}
	return true;
}

// `readers` is empty below an operator that might fill the plan's columns with NULLs, or needs them as columns.
void FoldJoinsBelow(RuleContext &context, LogicalPlan &plan, Readers readers, JoinFolder fold) {
	auto &op = *plan;
	bool renames = op.type == LogicalOperatorType::LOGICAL_PROJECTION ||
	               op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY;
	bool is_join = JoinTypeOf(op) != JoinType::INVALID && op.type != LogicalOperatorType::LOGICAL_DELIM_JOIN;
	bool passes = !readers.empty() && (op.type == LogicalOperatorType::LOGICAL_FILTER || is_join);
	readers.resize(passes ? readers.size() : 0);
	if (renames || passes) {
		readers.push_back(&op);
	}
	for (idx_t side = 0; side < op.children.size(); side++) {
		FoldJoinsBelow(context, op.children[side], !is_join || KeepsRowsOf(op, side) ? readers : Readers(), fold);
	}
	for (idx_t side = 0; passes && is_join && side < 2; side++) {
		bool is_test = fold == FoldValues && op.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN &&
		               JoinTypeOf(op) == JoinType::MARK;
		bool may_go = IsInnerJoin(op) || (side == 1 && (JoinTypeOf(op) == JoinType::LEFT || is_test));
		if (may_go && fold(context, plan, side, readers)) {
			return context.Applied();
		}
	}
}

} // namespace

void FoldOneRowJoins(RuleContext &context) {
	FoldJoinsBelow(context, context.root, {}, FoldOneRow);
}

void FoldValuesJoins(RuleContext &context) {
	FoldJoinsBelow(context, context.root, {}, FoldValues);
}

} // namespace lbx
