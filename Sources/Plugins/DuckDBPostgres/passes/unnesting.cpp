// A subquery that reads an outer row runs once, for all distinct outer values: its domain. Each operator that reads them is made to carry them as further
// columns, and to keep rows of different values apart. In the end those columns join the answers to the outer rows.
//
// Every operator keeps the bindings that it had, so nothing above it changes. Outer columns are known by their bindings, at whatever depth.
#include "unnesting.hpp"

#include "duckdb/function/aggregate/distributive_function_utils.hpp"
#include "duckdb/function/function_binder.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/operator/list.hpp"

#include <numeric>

namespace lbx {

using namespace duckdb;

Bound PlanColumn::Read() const {
	return make_uniq<BoundColumnRefExpression>(type, binding);
}

namespace unnesting {

using Plan = unique_ptr<LogicalOperator>;
using Kind = LogicalOperatorType;

static void EachColumn(LogicalOperator &plan, const std::function<void(BoundColumnRefExpression &)> &visit) {
	LogicalOperatorVisitor::EnumerateExpressions(plan, [&](Bound *expression) {
		ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(*expression, [&](BoundColumnRefExpression &column, Bound &) { visit(column); });
	});
}

// The number of columns where there is none.
static idx_t PlaceOf(ColumnBinding binding, const PlanColumns &columns) {
	return std::find_if(columns.begin(), columns.end(), [&](const PlanColumn &column) { return column.binding == binding; }) - columns.begin();
}

static void Gather(LogicalOperator &plan, const column_binding_set_t &wanted, PlanColumns &found) {
	EachColumn(plan, [&](BoundColumnRefExpression &column) {
		if (wanted.count(column.binding) && PlaceOf(column.binding, found) == found.size()) {
			found.push_back({column.binding, column.return_type});
		}
	});
	for (auto &child : plan.children) {
		Gather(*child, wanted, found);
	}
}

static void Append(vector<Bound> &expressions, const PlanColumns &columns) {
	for (auto &column : columns) {
		expressions.push_back(column.Read());
	}
}

static void PutAbove(Plan &plan, Plan above) {
	above->children.insert(above->children.begin(), std::move(plan));
	plan = std::move(above);
}

static JoinCondition Pairing(Bound left, Bound right, ExpressionType comparison = ExpressionType::COMPARE_NOT_DISTINCT_FROM) {
	JoinCondition condition;
	condition.left = std::move(left);
	condition.right = std::move(right);
	condition.comparison = comparison;
	return condition;
}

// Before the join's own conditions, where the engine expects them beside ANY.
static void Pair(LogicalComparisonJoin &join, const PlanColumns &left, const PlanColumns &right) {
	for (idx_t i = 0; i < left.size(); i++) {
		join.conditions.insert(join.conditions.begin() + i, Pairing(left[i].Read(), right[i].Read()));
	}
}

static Bound Operation(ExpressionType kind, const LogicalType &type, vector<Bound> operands) {
	auto operation = make_uniq<BoundOperatorExpression>(kind, type);
	operation->children = std::move(operands);
	return std::move(operation);
}

static Bound Number(int64_t value) {
	return make_uniq<BoundConstantExpression>(Value::BIGINT(value));
}

static Bound Exceeds(Bound one, Bound other) {
	return make_uniq<BoundComparisonExpression>(ExpressionType::COMPARE_GREATERTHAN, std::move(one), std::move(other));
}

static Bound Both(Bound one, Bound other) {
	return make_uniq<BoundConjunctionExpression>(ExpressionType::CONJUNCTION_AND, std::move(one), std::move(other));
}

// The conditions of a lateral join become a filter of its right side, and that of ANY the join's.
static void SettleConditions(ClientContext &context, LogicalDependentJoin &join) {
	for (auto &condition : std::exchange(join.conditions, {})) {
		join.arbitrary_expressions.push_back(JoinCondition::CreateExpression(std::move(condition)));
	}
	for (auto &condition : std::exchange(join.arbitrary_expressions, {})) {
		PutAbove(join.children[1], make_uniq<LogicalFilter>(std::move(condition)));
	}
	auto compared = std::exchange(join.expression_children, {});
	for (idx_t i = 0; i < compared.size(); i++) {
		auto answer = CastTo(context, PlanColumn{join.children[1]->GetColumnBindings()[i], join.child_types[i]}.Read(), join.child_targets[i]);
		ExpressionBinder::PushCollation(context, compared[i], join.child_targets[i]);
		ExpressionBinder::PushCollation(context, answer, join.child_targets[i]);
		join.conditions.push_back(Pairing(std::move(compared[i]), std::move(answer), join.comparison_type));
	}
}

class Domain {
public:
	explicit Domain(Binder &binder) : binder(binder) {}

	// `carried` is where the left side has this domain's values. The subquery's domain begins with them where it reads one.
	void Unnest(LogicalComparisonJoin &join, const PlanColumns &carried) {
		if (join.type == Kind::LOGICAL_DEPENDENT_JOIN) {
			SettleConditions(binder.context, join.Cast<LogicalDependentJoin>());
		}
		auto inner = IsReadBy(*join.children[1]) ? *this : Domain(binder);
		auto left = inner.values.empty() ? PlanColumns() : carried;
		auto own = OuterColumns(join);
		if ((own.empty() && left.empty()) || RunsForEachRow(*join.children[1], own)) {
			own.push_back({NumberRows(binder, join.children[0]), LogicalType::BIGINT});
		}
		left.insert(left.end(), own.begin(), own.end());
		inner.values.insert(inner.values.end(), own.begin(), own.end());
		Pair(join, left, inner.Carry(join.children[1]));
		join.type = Kind::LOGICAL_DELIM_JOIN;
		join.mark_types = inner.Types();
		join.duplicate_eliminated_columns.clear();
		Append(join.duplicate_eliminated_columns, left);
		Redirect(join, carried);
	}

private:
	Binder &binder;
	PlanColumns values;
	// The items of WITH that carry values, with how many of the first.
	std::map<idx_t, idx_t> carrying;

	vector<LogicalType> Types() const {
		vector<LogicalType> types;
		for (auto &value : values) {
			types.push_back(value.type);
		}
		return types;
	}

	// The values as adjacent columns.
	PlanColumns At(idx_t table, idx_t first) const {
		auto columns = values;
		for (auto &column : columns) {
			column.binding = ColumnBinding(table, first++);
		}
		return columns;
	}

	bool IsNamedIn(LogicalOperator &plan) const {
		bool is_named = plan.type == Kind::LOGICAL_CTE_REF && carrying.count(plan.Cast<LogicalCTERef>().cte_index);
		EachColumn(plan, [&](BoundColumnRefExpression &column) { is_named |= PlaceOf(column.binding, values) < values.size(); });
		return is_named;
	}

	bool IsReadBy(LogicalOperator &plan) const {
		return IsNamedIn(plan) || std::any_of(plan.children.begin(), plan.children.end(), [&](Plan &child) { return IsReadBy(*child); });
	}

	void Redirect(LogicalOperator &plan, const PlanColumns &carried) const {
		EachColumn(plan, [&](BoundColumnRefExpression &column) {
			if (auto place = PlaceOf(column.binding, values); place < values.size()) {
				column.binding = carried[place].binding;
				column.depth = 0;
			}
		});
	}

	// Joins the domain to the plan, by as many of its first values as there are keys.
	PlanColumns Attach(Plan &plan, vector<Bound> keys = {}, JoinType type = JoinType::INNER) {
		auto scan = make_uniq<LogicalDelimGet>(binder.GenerateTableIndex(), Types());
		auto columns = At(scan->table_index, 0);
		if (keys.empty()) {
			plan = LogicalCrossProduct::Create(std::move(plan), std::move(scan));
			return columns;
		}
		auto join = make_uniq<LogicalComparisonJoin>(type);
		for (idx_t i = 0; i < keys.size(); i++) {
			join->conditions.push_back(Pairing(columns[i].Read(), std::move(keys[i])));
		}
		join->AddChild(std::move(scan));
		join->AddChild(std::move(plan));
		plan = std::move(join);
		return columns;
	}

	// Makes the plan give its rows for each of the domain's, and says where it has their values.
	PlanColumns Carry(Plan &plan) {
		if (!IsReadBy(*plan)) {
			return Attach(plan);
		}
		switch (plan->type) {
		case Kind::LOGICAL_DEPENDENT_JOIN:
			return Subquery(plan->Cast<LogicalComparisonJoin>());
		case Kind::LOGICAL_CROSS_PRODUCT:
		case Kind::LOGICAL_COMPARISON_JOIN:
		case Kind::LOGICAL_ASOF_JOIN:
		case Kind::LOGICAL_ANY_JOIN:
			return Join(plan);
		case Kind::LOGICAL_UNION:
		case Kind::LOGICAL_EXCEPT:
		case Kind::LOGICAL_INTERSECT:
			return Branches(plan->Cast<LogicalSetOperation>());
		case Kind::LOGICAL_RECURSIVE_CTE:
			carrying[plan->Cast<LogicalCTE>().table_index] = values.size();
			return plan->Cast<LogicalRecursiveCTE>().key_targets.empty() ? Branches(plan->Cast<LogicalCTE>()) : Refuse("USING KEY");
		case Kind::LOGICAL_MATERIALIZED_CTE:
			return With(plan->Cast<LogicalMaterializedCTE>());
		case Kind::LOGICAL_CTE_REF:
			return Reference(plan);
		case Kind::LOGICAL_AGGREGATE_AND_GROUP_BY:
			return Groups(plan);
		case Kind::LOGICAL_LIMIT:
			return Limit(plan);
		default:
			return Rows(*plan);
		}
	}

	[[noreturn]] static PlanColumns Refuse(const string &what) { throw NotImplementedException("%s is not supported in a subquery that reads an outer row", what); }

	PlanColumns Rows(LogicalOperator &plan) {
		auto carried = plan.children.size() == 1 ? Carry(plan.children[0]) : Refuse(plan.GetName());
		Redirect(plan, carried);
		switch (plan.type) {
		case Kind::LOGICAL_FILTER:
		case Kind::LOGICAL_UNNEST:
		case Kind::LOGICAL_ORDER_BY:
			return carried;
		case Kind::LOGICAL_DISTINCT:
			Append(plan.Cast<LogicalDistinct>().distinct_targets, carried);
			return carried;
		case Kind::LOGICAL_PROJECTION:
			Append(plan.expressions, carried);
			return At(plan.GetTableIndex()[0], plan.expressions.size() - values.size());
		case Kind::LOGICAL_WINDOW:
			for (auto &call : plan.expressions) {
				Append(call->Cast<BoundWindowExpression>().partitions, carried);
			}
			return carried;
		case Kind::LOGICAL_EXPRESSION_GET: {
			auto &list = plan.Cast<LogicalExpressionGet>();
			auto types = Types();
			list.expr_types.insert(list.expr_types.end(), types.begin(), types.end());
			for (auto &row : list.expressions) {
				Append(row, carried);
			}
			return At(list.table_index, list.expr_types.size() - values.size());
		}
		case Kind::LOGICAL_GET: {
			auto input = plan.children[0]->GetColumnBindings();
			for (auto &column : carried) {
				plan.Cast<LogicalGet>().projected_input.push_back(std::find(input.begin(), input.end(), column.binding) - input.begin());
			}
			return carried;
		}
		default:
			return Refuse(plan.GetName());
		}
	}

	PlanColumns Subquery(LogicalComparisonJoin &join) {
		auto carried = Carry(join.children[0]);
		Unnest(join, carried);
		return carried;
	}

	PlanColumns Join(Plan &plan) {
		auto type = plan->type == Kind::LOGICAL_CROSS_PRODUCT ? JoinType::INNER : plan->Cast<LogicalJoin>().join_type;
		// A side whose rows come out without a partner must bring the values itself.
		bool has_right = IsReadBy(*plan->children[1]) || IsRightOuterJoin(type);
		bool has_left = IsReadBy(*plan->children[0]) || !has_right || (type != JoinType::INNER && type != JoinType::RIGHT);
		if (type == JoinType::MARK && has_right) {
			// Whether IN has met a NULL is told for each value by itself.
			return Subquery(plan->Cast<LogicalComparisonJoin>());
		}
		auto left = has_left ? Carry(plan->children[0]) : PlanColumns();
		auto right = has_right ? Carry(plan->children[1]) : PlanColumns();
		Redirect(*plan, has_left ? left : right);
		if (has_left && has_right) {
			PairSides(plan, left, right);
		}
		if (type != JoinType::OUTER) {
			return has_left && type != JoinType::RIGHT ? left : right;
		}
		vector<Bound> keys;
		for (idx_t i = 0; i < values.size(); i++) {
			keys.push_back(Operation(ExpressionType::OPERATOR_COALESCE, values[i].type, Arguments(left[i].Read(), right[i].Read())));
		}
		return Attach(plan, std::move(keys));
	}

	static void PairSides(Plan &plan, const PlanColumns &left, const PlanColumns &right) {
		if (plan->type == Kind::LOGICAL_CROSS_PRODUCT) {
			auto sides = std::move(plan->children);
			plan = make_uniq<LogicalComparisonJoin>(JoinType::INNER);
			plan->children = std::move(sides);
		}
		if (plan->type != Kind::LOGICAL_ANY_JOIN) {
			return Pair(plan->Cast<LogicalComparisonJoin>(), left, right);
		}
		auto &condition = plan->Cast<LogicalAnyJoin>().condition;
		for (idx_t i = 0; i < left.size(); i++) {
			condition = Both(JoinCondition::CreateExpression(Pairing(left[i].Read(), right[i].Read())), std::move(condition));
		}
	}

	// For what takes columns by their places: the plan's own, then the values.
	void CarryLast(Plan &plan) {
		plan->ResolveOperatorTypes();
		vector<Bound> columns;
		for (auto binding : plan->GetColumnBindings()) {
			columns.push_back(PlanColumn{binding, plan->types[columns.size()]}.Read());
		}
		Append(columns, Carry(plan));
		PutAbove(plan, make_uniq<LogicalProjection>(binder.GenerateTableIndex(), std::move(columns)));
	}

	template <class COMBINATION>
	PlanColumns Branches(COMBINATION &combination) {
		for (auto &branch : combination.children) {
			CarryLast(branch);
		}
		return At(combination.table_index, std::exchange(combination.column_count, combination.column_count + values.size()));
	}

	PlanColumns With(LogicalMaterializedCTE &item) {
		if (IsReadBy(*item.children[0])) {
			CarryLast(item.children[0]);
			item.column_count += values.size();
			carrying[item.table_index] = values.size();
			// Written out in a deeper subquery, it would read that one's domain.
			item.materialize = CTEMaterialize::CTE_MATERIALIZE_ALWAYS;
		}
		return Carry(item.children[1]);
	}

	PlanColumns Reference(Plan &plan) {
		auto &reference = plan->Cast<LogicalCTERef>();
		auto carried = At(reference.table_index, reference.chunk_types.size());
		carried.resize(carrying.at(reference.cte_index));
		vector<Bound> keys;
		for (auto &column : carried) {
			reference.chunk_types.push_back(column.type);
			reference.bound_columns.push_back("outer");
			keys.push_back(column.Read());
		}
		return carried.size() == values.size() ? carried : Attach(plan, std::move(keys));
	}

	PlanColumns Groups(Plan &plan) {
		auto &aggregate = plan->Cast<LogicalAggregate>();
		auto carried = Carry(aggregate.children[0]);
		if (HasGrandTotal(aggregate)) {
			carried = FillGaps(plan, carried);
		}
		Redirect(aggregate, carried);
		auto first = aggregate.groups.size();
		Append(aggregate.groups, carried);
		for (auto &set : aggregate.grouping_sets) {
			for (auto place = first; place < aggregate.groups.size(); place++) {
				set.insert(place);
			}
		}
		return At(aggregate.group_index, first);
	}

	// A value without rows gets one that no call counts, so that each gives what it gives for none.
	PlanColumns FillGaps(Plan &plan, const PlanColumns &carried) {
		auto &aggregate = plan->Cast<LogicalAggregate>();
		PlanColumn number{NumberRows(binder, aggregate.children[0]), LogicalType::BIGINT};
		auto is_real = [&] { return Operation(ExpressionType::OPERATOR_IS_NOT_NULL, LogicalType::BOOLEAN, Arguments(number.Read())); };
		auto guard = [&](Bound &value) {
			if (!value->IsFoldable()) {
				auto none = make_uniq<BoundConstantExpression>(Value(value->return_type));
				value = make_uniq<BoundCaseExpression>(is_real(), std::move(value), std::move(none));
			}
		};
		std::for_each(aggregate.groups.begin(), aggregate.groups.end(), guard);
		for (auto &expression : aggregate.expressions) {
			auto &call = expression->Cast<BoundAggregateExpression>();
			ExpressionIterator::EnumerateChildren(call, guard);
			call.filter = call.filter ? Both(is_real(), std::move(call.filter)) : is_real();
			LineUp(call, [&] { return number.binding; });
		}
		if (!aggregate.groups.empty()) {
			DropFilledGroups(plan, number);
		}
		vector<Bound> keys;
		Append(keys, carried);
		return Attach(aggregate.children[0], std::move(keys), JoinType::LEFT);
	}

	// Of several grouping sets only those without keys have a group where there are no rows.
	void DropFilledGroups(Plan &plan, const PlanColumn &number) {
		auto &aggregate = plan->Cast<LogicalAggregate>();
		auto count = aggregate.groups.size();
		if (count > 62) {
			Refuse("a grand total beside more than 62 keys");
		}
		PlanColumn rows{{aggregate.aggregate_index, aggregate.expressions.size()}, LogicalType::BIGINT};
		PlanColumn absent{{aggregate.groupings_index, aggregate.grouping_functions.size()}, LogicalType::BIGINT};
		aggregate.expressions.push_back(FunctionBinder(binder).BindAggregateFunction(CountFunctionBase::GetFunction(), Arguments(number.Read())));
		auto &keys = aggregate.grouping_functions.emplace_back(count);
		std::iota(keys.begin(), keys.end(), 0);
		auto is_total = make_uniq<BoundComparisonExpression>(ExpressionType::COMPARE_EQUAL, absent.Read(), Number((int64_t(1) << count) - 1));
		auto stays = make_uniq<BoundConjunctionExpression>(ExpressionType::CONJUNCTION_OR, Exceeds(rows.Read(), Number(0)), std::move(is_total));
		PutAbove(plan, make_uniq<LogicalFilter>(std::move(stays)));
	}

	Bound RowCount(BoundLimitNode &bound, int64_t otherwise) {
		switch (bound.Type()) {
		case LimitNodeType::UNSET:
			return Number(otherwise);
		case LimitNodeType::CONSTANT_VALUE:
			return Number(bound.GetConstantValue());
		case LimitNodeType::EXPRESSION_VALUE:
			break;
		default:
			Refuse("LIMIT in percent");
		}
		auto &context = binder.context;
		auto count = CastTo(context, std::move(bound.GetExpression()), LogicalType::BIGINT);
		auto is_negative = Exceeds(Number(0), count->Copy());
		auto failure = CastTo(context, EngineCall(context, "error", Arguments(BoundText("LIMIT/OFFSET cannot be negative"))), LogicalType::BIGINT);
		count = Operation(ExpressionType::OPERATOR_COALESCE, LogicalType::BIGINT, Arguments(std::move(count), Number(otherwise)));
		return make_uniq<BoundCaseExpression>(std::move(is_negative), std::move(failure), std::move(count));
	}

	// The rows of each value are numbered. That comes before their sorting, which then has few left to sort.
	PlanColumns Limit(Plan &plan) {
		auto carried = Carry(plan->children[0]);
		Redirect(*plan, carried);
		auto skipped = RowCount(plan->Cast<LogicalLimit>().offset_val, 0);
		auto taken = RowCount(plan->Cast<LogicalLimit>().limit_val, NumericLimits<int64_t>::Maximum());
		plan = std::move(plan->children[0]);
		auto sort = plan->type == Kind::LOGICAL_ORDER_BY ? &plan->Cast<LogicalOrder>() : nullptr;
		auto &rows = sort ? sort->children[0] : plan;
		PlanColumn place{NumberRows(binder, rows), LogicalType::BIGINT};
		auto &call = rows->expressions[0]->Cast<BoundWindowExpression>();
		Append(call.partitions, carried);
		for (idx_t i = 0; sort && i < sort->orders.size(); i++) {
			call.orders.push_back(sort->orders[i].Copy());
		}
		auto behind = EngineCall(binder.context, "-", Arguments(place.Read(), skipped->Copy()));
		auto is_within = make_uniq<BoundComparisonExpression>(ExpressionType::COMPARE_LESSTHANOREQUALTO, std::move(behind), std::move(taken));
		PutAbove(rows, make_uniq<LogicalFilter>(Both(Exceeds(place.Read(), std::move(skipped)), std::move(is_within))));
		return carried;
	}
};

} // namespace unnesting

PlanColumns OuterColumns(LogicalOperator &join) {
	auto left = join.children[0]->GetColumnBindings();
	PlanColumns found;
	unnesting::Gather(*join.children[1], column_binding_set_t(left.begin(), left.end()), found);
	return found;
}

bool HasGrandTotal(const LogicalAggregate &aggregate) {
	return aggregate.groups.empty() || std::any_of(aggregate.grouping_sets.begin(), aggregate.grouping_sets.end(), [](const GroupingSet &set) { return set.empty(); });
}

void UnnestSubquery(Binder &binder, LogicalDependentJoin &join) {
	unnesting::Domain(binder).Unnest(join, {});
}

} // namespace lbx
