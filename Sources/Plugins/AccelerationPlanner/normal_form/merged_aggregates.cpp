// An aggregate that only adds up the groups of another, or takes their extremes, reads that one's rows instead:
//
//   SELECT estate, sum(units), sum(n) FROM (SELECT estate, meter, sum(units) AS units, count(*) AS n FROM lines
//     GROUP BY 1, 2) m WHERE meter <> '' GROUP BY 1
//   SELECT estate, sum(units), sum(1) FROM lines WHERE meter <> '' GROUP BY 1
//
// Each row stands for a group of its own, and the outer calls stay. So do their types, and their values for no rows.
#include "Plugins/DuckDBPostgres/functions/numeric/open_type.hpp"
#include "rules.hpp"
#include "duckdb/common/types/decimal.hpp"

namespace lbx {
using namespace duckdb;

namespace {

class AggregateMerge {
	using Op = LogicalOperatorType;

public:
	AggregateMerge(RuleContext &context, LogicalAggregate &outer)
		: context(context), outer(outer), place(&outer.children[0]) {
		for (; (*place)->type == Op::LOGICAL_PROJECTION || (*place)->type == Op::LOGICAL_FILTER;
		     place = &(*place)->children[0]) {
			between.insert(between.begin(), place->get());
		}
	}

	void Run(vector<idx_t> &merged) {
		if ((*place)->type != Op::LOGICAL_AGGREGATE_AND_GROUP_BY || !HasPlainGroups(**place) ||
		    FindPath((*place)->children[0]).empty()) {
			return;
		}
		auto is_of_keys = [&](const Bound &own) { return IsOfKeys(*own); };
		auto merges = [&](const Bound &call) { return AddCall(call->Cast<BoundAggregateExpression>()); };
		if (FollowColumns() && std::all_of(outer.groups.begin(), outer.groups.end(), is_of_keys) &&
		    std::all_of(outer.expressions.begin(), outer.expressions.end(), merges) && !arguments.empty()) {
			merged.push_back(Inner().group_index);
			Commit();
		}
	}

private:
	LogicalAggregate &Inner() const { return (*place)->Cast<LogicalAggregate>(); }

	// Whether all rows of an inner group have the value that the group has, and computing it for each costs little.
	bool IsOfKeys(const Expression &value) const {
		auto is_other = [&](const Expression &part) { return ColumnOf(part) && !keys.count(ColumnOf(part)->binding); };
		return !AnyPart(value, is_other) && IsCheap(value);
	}

	// Whether the cast of a sum is the sum of the casts, and keeps the order.
	static bool IsExact(const LogicalType &from, const LogicalType &to) {
		auto is_decimal = [](const LogicalType &type) { return type.id() == LogicalTypeId::DECIMAL; };
		if (is_decimal(from) && is_decimal(to) && from != to) {
			return DecimalType::GetScale(from) <= DecimalType::GetScale(to) &&
			       DecimalType::GetWidth(to) == Decimal::MAX_WIDTH_DECIMAL;
		}
		bool is_wide = to == LogicalType::BIGINT || to == LogicalType::HUGEINT ||
		               (is_decimal(to) && DecimalType::GetWidth(to) == Decimal::MAX_WIDTH_DECIMAL);
		return from == to || (from.IsIntegral() && is_wide) || ((from.IsIntegral() || is_decimal(from)) && IsOpen(to));
	}

	// The inner call whose result the value is, under exact casts. Otherwise null.
	const BoundAggregateExpression *ResultOf(const Expression &value) const {
		if (value.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
			auto &cast = value.Cast<BoundCastExpression>();
			return !cast.try_cast && IsExact(cast.child->return_type, cast.return_type) ? ResultOf(*cast.child)
			                                                                            : nullptr;
		}
		if (IsCallOf(value, "lbx_fallible")) {
			return ResultOf(*value.Cast<BoundFunctionExpression>().children[0]);
		}
		auto found = ColumnOf(value) ? results.find(ColumnOf(value)->binding) : results.end();
		return found == results.end() ? nullptr : found->second;
	}

	// False if a filter reads more than the inner keys.
	bool FollowColumns() {
		auto &inner = Inner();
		for (idx_t i = 0; i < inner.groups.size(); i++) {
			if (EqualsByBytes(inner.groups[i]->return_type)) {
				keys.emplace(inner.group_index, i);
			}
		}
		for (idx_t i = 0; i < inner.expressions.size(); i++) {
			results[{inner.aggregate_index, i}] = &inner.expressions[i]->Cast<BoundAggregateExpression>();
		}
		for (auto op : between) {
			for (idx_t i = 0; i < op->expressions.size(); i++) {
				bool is_key = IsOfKeys(*op->expressions[i]);
				if (op->type == Op::LOGICAL_FILTER && !is_key) {
					return false;
				} else if (op->type == Op::LOGICAL_PROJECTION && is_key) {
					keys.emplace(op->GetTableIndex()[0], i);
				} else if (op->type == Op::LOGICAL_PROJECTION) {
					results[{op->GetTableIndex()[0], i}] = ResultOf(*op->expressions[i]);
					replaced.push_back(&op->expressions[i]);
				}
			}
		}
		return true;
	}

	// A second argument of a sum is the scale to show.
	static bool IsPlain(const BoundAggregateExpression &call) {
		bool is_sum = PropertiesOf(call).kind == AggregateProperties::SUM;
		return !call.IsDistinct() && !call.order_bys &&
		       (call.children.size() < 2 || (is_sum && call.children[1]->IsFoldable()));
	}

	// What the call gives for a group of one row.
	Bound ValueOfRow(const BoundAggregateExpression &call) const {
		bool is_count = PropertiesOf(call).kind == AggregateProperties::COUNT;
		auto value =
			is_count ? make_uniq_base<Expression, BoundConstantExpression>(Value::BIGINT(1)) : call.children[0]->Copy();
		auto only_where = [&](Bound condition) {
			auto otherwise =
				make_uniq<BoundConstantExpression>(is_count ? Value::BIGINT(0) : Value(value->return_type));
			value = make_uniq<BoundCaseExpression>(std::move(condition), std::move(value), std::move(otherwise));
		};
		if (is_count && !call.children.empty()) {
			auto is_set =
				make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_IS_NOT_NULL, LogicalType::BOOLEAN);
			is_set->children.push_back(call.children[0]->Copy());
			only_where(std::move(is_set));
		}
		if (call.filter) {
			only_where(call.filter->Copy());
		}
		return value;
	}

	bool AddCall(BoundAggregateExpression &call) {
		bool is_of_keys = true;
		ExpressionIterator::EnumerateChildren(call, [&](const Expression &own) { is_of_keys &= IsOfKeys(own); });
		if (is_of_keys) {
			return PropertiesOf(call).ignores_duplicates;
		}
		auto inner = call.children.empty() ? nullptr : ResultOf(*call.children[0]);
		if (!inner || !IsPlain(call) || !IsPlain(*inner) || (call.filter && !IsOfKeys(*call.filter))) {
			return false;
		}
		auto &name = call.function.name;
		auto kind = PropertiesOf(*inner).kind;
		bool adds = PropertiesOf(call).kind == AggregateProperties::SUM &&
		            (kind == AggregateProperties::SUM || kind == AggregateProperties::COUNT);
		if (!adds && (name != inner->function.name || (name != "min" && name != "max"))) {
			return false;
		}
		auto &value = arguments.emplace_back(&call.children[0], ValueOfRow(*inner)).second;
		// The scale that a sum shows need not be that of its summands' type.
		return IsExact(value->return_type, call.children[0]->return_type) &&
		       (inner->children.size() < 2 || !IsOpen(inner->return_type));
	}

	void Commit() {
		auto &inner = Inner();
		auto rows = make_uniq<LogicalProjection>(inner.group_index, std::move(inner.groups));
		for (auto value : replaced) {
			*value = make_uniq<BoundConstantExpression>(Value((*value)->return_type));
		}
		for (auto &[argument, value] : arguments) {
			auto column = AddColumn(*rows, std::move(value));
			for (auto op : between) {
				if (op->type == Op::LOGICAL_PROJECTION) {
					column = AddColumn(op->Cast<LogicalProjection>(), std::move(column));
				}
			}
			*argument = CastTo(context.context, std::move(column), (*argument)->return_type);
		}
		rows->children = std::move(inner.children);
		*place = std::move(rows);
		context.Applied();
	}

	RuleContext &context;
	LogicalAggregate &outer;
	// Of the inner aggregate.
	LogicalPlan *place;
	// From there upwards.
	vector<LogicalOperator *> between;
	column_binding_set_t keys;
	column_binding_map_t<const BoundAggregateExpression *> results;
	// The columns that read inner results, which nothing needs afterwards.
	vector<Bound *> replaced;
	// The places of the outer calls' arguments, each with its value for one row.
	std::deque<std::pair<Bound *, Bound>> arguments;
};

} // namespace

vector<idx_t> MergeAggregates(RuleContext &context) {
	vector<idx_t> merged;
	EachPlace(context.root, [&](LogicalPlan &plan) {
		if (plan->type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
			AggregateMerge(context, plan->Cast<LogicalAggregate>()).Run(merged);
		}
	});
	return merged;
}

} // namespace lbx
