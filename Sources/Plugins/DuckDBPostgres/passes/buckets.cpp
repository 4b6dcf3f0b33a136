// Time buckets and bins in integers. In PostgreSQL extract and numeric division give a numeric without a precision,
// which is text here. Where its values are whole they are computed, compared, grouped and sorted as BIGINT:
//
//   SELECT floor(extract(epoch FROM t) / 60) * 60, sum(x) FROM r GROUP BY 1
//   =>  SELECT lbx_whole_numeric(k) * 60, s FROM (SELECT lbx_floor_bin(t, '60') AS k, sum(x) AS s FROM r GROUP BY 1)
#include "../dialect.hpp"
#include "../functions/numeric/bins.hpp"
#include "aggregate_outputs.hpp"
#include "effects.hpp"
#include "passes.hpp"

#include "duckdb/optimizer/optimizer.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"
#include "duckdb/planner/operator/logical_order.hpp"
#include "duckdb/planner/operator/logical_projection.hpp"

namespace lbx {

using namespace duckdb;

namespace {

constexpr const char *WHOLE = "lbx_whole_numeric";

// The arguments of a call of that function with so many of them, or null.
vector<Bound> *ArgumentsOf(Expression &expression, const char *name, idx_t count) {
	auto arguments = IsCallOf(expression, name) ? &expression.Cast<BoundFunctionExpression>().children : nullptr;
	return arguments && arguments->size() == count ? arguments : nullptr;
}

Bound *CastOperand(Expression &expression) {
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_CAST) {
		return nullptr;
	}
	auto &cast = expression.Cast<BoundCastExpression>();
	return cast.try_cast ? nullptr : &cast.child;
}

// The numeric that a sort key is made of, or null.
Bound *KeyedNumeric(Expression &key) {
	auto marked = ArgumentsOf(key, OPEN_KEY, 1);
	auto numeric = marked ? CastOperand(*marked->front()) : nullptr;
	return numeric && IsOpen((*numeric)->return_type) ? numeric : nullptr;
}

// Where a subquery computes a column as a whole numeric: its integer, as one more column of the plan. Otherwise null.
Bound ExposeInteger(LogicalOperator &plan, const Expression &value) {
	using Op = LogicalOperatorType;
	if (value.GetExpressionClass() != ExpressionClass::BOUND_COLUMN_REF || plan.HasProjectionMap()) {
		return nullptr;
	}
	auto column = value.Cast<BoundColumnRefExpression>().binding;
	if (plan.type == Op::LOGICAL_PROJECTION && plan.Cast<LogicalProjection>().table_index == column.table_index) {
		auto &definition = *plan.expressions[column.column_index];
		auto whole = definition.IsVolatile() ? nullptr : ArgumentsOf(definition, WHOLE, 1);
		auto integer = whole ? whole->front()->Copy() : ExposeInteger(*plan.children[0], definition);
		return integer ? AddColumn(plan.Cast<LogicalProjection>(), std::move(integer)) : nullptr;
	}
	bool passes_columns = plan.type == Op::LOGICAL_FILTER || plan.type == Op::LOGICAL_COMPARISON_JOIN ||
	                      plan.type == Op::LOGICAL_CROSS_PRODUCT;
	for (idx_t side = 0; passes_columns && side < plan.children.size(); side++) {
		if (auto integer = ExposeInteger(*plan.children[side], value)) {
			return integer;
		}
	}
	return nullptr;
}

class BucketRewriter final : public LogicalOperatorVisitor {
public:
	explicit BucketRewriter(ClientContext &context) : context(context) {}

	void VisitOperator(LogicalOperator &plan) override {
		LogicalOperatorVisitor::VisitOperator(plan);
		auto aggregate = AggregateBelow(plan);
		for (idx_t i = 0; aggregate && aggregate->grouping_sets.size() <= 1 && i < aggregate->groups.size(); i++) {
			GroupByInteger(plan, *aggregate, i);
		}
	}

	void VisitExpression(Bound *place) override {
		auto &expression = **place;
		VisitExpressionChildren(expression);
		Bound faster;
		if (expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION) {
			faster = RewriteCall(expression.Cast<BoundFunctionExpression>());
		} else if (auto operand = CastOperand(expression)) {
			faster = RewriteCast(*operand, expression.return_type);
		} else if (expression.GetExpressionClass() == ExpressionClass::BOUND_COMPARISON) {
			auto &comparison = expression.Cast<BoundComparisonExpression>();
			CompareIntegers(comparison.left, comparison.right);
			CompareIntegers(comparison.right, comparison.left);
		}
		if (faster) {
			faster->SetAlias(expression.GetAlias());
			*place = std::move(faster);
		}
	}

	// Of the whole plan. The numeric of the first sort key is then computed above the sort, from the integer.
	void SortByInteger(Binder &binder, unique_ptr<LogicalOperator> &plan) {
		using Op = LogicalOperatorType;
		if (plan->type == Op::LOGICAL_PROJECTION || plan->type == Op::LOGICAL_EXPLAIN ||
		    plan->type == Op::LOGICAL_MATERIALIZED_CTE) {
			return SortByInteger(binder, plan->children.back());
		}
		auto orders = plan->type == Op::LOGICAL_ORDER_BY ? &plan->Cast<LogicalOrder>().orders : nullptr;
		if (!orders || plan->children[0]->type != Op::LOGICAL_PROJECTION) {
			return;
		}
		auto &below = plan->children[0]->Cast<LogicalProjection>();
		auto key = KeyedNumeric(*orders->front().expression);
		if (!key || (*key)->GetExpressionClass() != ExpressionClass::BOUND_COLUMN_REF) {
			return;
		}
		auto place = (*key)->Cast<BoundColumnRefExpression>().binding.column_index;
		auto integer = IntegerBehind(*below.expressions[place], true);
		if (!integer) {
			return;
		}
		auto above = make_uniq<LogicalProjection>(below.table_index, vector<Bound>());
		below.table_index = binder.GenerateTableIndex();
		for (idx_t i = 0; i < below.expressions.size(); i++) {
			auto &own = *below.expressions[i];
			above->expressions.push_back(make_uniq<BoundColumnRefExpression>(own.GetAlias(), own.return_type,
			                                                                 ColumnBinding(below.table_index, i)));
		}
		BoundColumnRefExpression sorted(INT8, ColumnBinding(below.table_index, place));
		auto computed = std::exchange(*integer, sorted.Copy());
		above->expressions[place] = std::exchange(below.expressions[place], std::move(computed));
		for (auto &order : *orders) {
			ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(
				order.expression,
				[&](auto &column, Bound &own) { own = above->expressions[column.binding.column_index]->Copy(); });
		}
		orders->front().expression = sorted.Copy();
		above->AddChild(std::move(plan));
		plan = std::move(above);
	}

private:
	Bound Whole(const char *function, vector<Bound> arguments) {
		return OwnCall(context, WHOLE, Arguments(OwnCall(context, function, std::move(arguments))));
	}

	// A constant as text; empty for anything else, and for what depends on the time of the statement.
	string Constant(const Expression &value) {
		bool is_constant = value.IsFoldable() && value.IsConsistent();
		return is_constant ? KnownText(context, *CastTo(context, value.Copy(), TEXT)).value_or("") : "";
	}

	Bound RewriteCall(BoundFunctionExpression &call) {
		static const std::set<string> roundings = {"floor", "ceil", "ceiling", "trunc", "round"};
		auto &name = call.function.name;
		if (ArgumentsOf(call, "extract", 2) && !call.IsFoldable()) {
			return RewriteField(call.children);
		}
		if (ArgumentsOf(call, "date_trunc", 2)) {
			return RewriteTruncation(call);
		}
		if (call.children.size() != 1 || !IsOpen(call.return_type) || !roundings.count(name)) {
			return nullptr;
		}
		if (IsCallOf(*call.children[0], WHOLE)) {
			return std::move(call.children[0]);
		}
		auto quotient = name == "trunc" || name == "round" ? nullptr : ArgumentsOf(*call.children[0], "lbx_open_/", 2);
		return quotient ? RewriteBin(name == "floor" ? "lbx_floor_bin" : "lbx_ceil_bin", *quotient) : nullptr;
	}

	Bound RewriteField(vector<Bound> &arguments) {
		auto type = arguments[1]->return_type;
		if ((type != LogicalType::DATE && type != LogicalType::TIMESTAMP) || !IsWholeField(Constant(*arguments[0]))) {
			return nullptr;
		}
		auto zoned = type == LogicalType::TIMESTAMP ? CastOperand(*arguments[1]) : nullptr;
		if (zoned && (*zoned)->return_type == LogicalType::TIMESTAMP_TZ) {
			arguments[1] = OwnCall(context, "lbx_local_time", Arguments(std::move(*zoned)));
		}
		return Whole("lbx_whole_field", std::move(arguments));
	}

	// From days to years DuckDB's date_trunc means what PostgreSQL's does, and calls ICU for each row.
	Bound RewriteTruncation(BoundFunctionExpression &call) {
		static const case_insensitive_set_t alike = {"day", "week", "month", "quarter", "year"};
		if (call.function.schema_name == "pg_catalog" || call.return_type != LogicalType::TIMESTAMP_TZ ||
		    call.IsFoldable() || DialectState::Of(context)->dialect == LBX_DIALECT_NONE ||
		    !alike.count(Constant(*call.children[0]))) {
			return nullptr;
		}
		return OwnCall(context, "date_trunc", std::move(call.children));
	}

	Bound RewriteBin(const char *function, vector<Bound> &quotient) {
		auto value = CastOperand(*quotient[0]);
		if (auto field = ArgumentsOf(*quotient[0], "extract", 2)) {
			value = StringUtil::CIEquals(Constant(*field->front()), "epoch") ? &field->back() : nullptr;
		} else if (value && !(*value)->return_type.IsNumeric()) {
			return nullptr;
		}
		auto width = Constant(*quotient[1]);
		if (!value || (*value)->IsFoldable() || !FitsBins((*value)->return_type, width)) {
			return nullptr;
		}
		return Whole(function, Arguments(std::move(*value), BoundText(width)));
	}

	Bound RewriteCast(Bound &operand, const LogicalType &type) {
		if (auto whole = ArgumentsOf(*operand, WHOLE, 1); whole && (type == INT4 || type == LogicalType::DOUBLE)) {
			return OwnCall(context, type == INT4 ? "lbx_whole_integer" : "lbx_whole_double", std::move(*whole));
		}
		// date_trunc of a date is a timestamp with time zone.
		auto bucket = type == LogicalType::TIMESTAMP_TZ ? ArgumentsOf(*operand, "date_trunc", 2) : nullptr;
		if (bucket && bucket->back()->return_type == LogicalType::DATE && !operand->IsFoldable()) {
			return OwnCall(context, "lbx_instant", Arguments(std::move(operand)));
		}
		return nullptr;
	}

	void CompareIntegers(Bound &side, Bound &other) {
		auto numeric = KeyedNumeric(*side), bound = KeyedNumeric(*other);
		auto whole = numeric && bound ? ArgumentsOf(**numeric, WHOLE, 1) : nullptr;
		auto text = whole ? Constant(**bound) : "";
		if (SmallNumeric number; !text.empty() && text.size() <= 18 && number.Read(text) && number.scale == 0) {
			side = std::move(whole->front());
			other = make_uniq<BoundConstantExpression>(Value::BIGINT(int64_t(number.digits)));
		}
	}

	// The integer of which a numeric is a one-to-one function, or null.
	Bound *IntegerBehind(Expression &numeric, bool must_increase = false) {
		if (auto whole = ArgumentsOf(numeric, WHOLE, 1)) {
			return &whole->front();
		}
		for (string name : {"+", "-", "*"}) {
			auto sides = ArgumentsOf(numeric, (OPEN_PREFIX + name).c_str(), 2);
			for (idx_t i = 0; sides && i < 2; i++) {
				auto text = Constant(*(*sides)[i]);
				if (SmallNumeric number; !text.empty() && number.Read(text) && (name != "*" || number.digits != 0)) {
					bool decreases = name == "*" ? number.digits < 0 : name == "-" && i == 0;
					return must_increase && decreases ? nullptr : IntegerBehind(*(*sides)[1 - i], must_increase);
				}
			}
		}
		return nullptr;
	}

	// The binder groups a numeric by its sort key, and adds first() of the numeric for the select list.
	void GroupByInteger(LogicalOperator &projection, LogicalAggregate &aggregate, idx_t place) {
		auto numeric = KeyedNumeric(*aggregate.groups[place]);
		if (!numeric || (*numeric)->IsVolatile()) {
			return;
		}
		auto &calls = aggregate.expressions;
		auto first = std::find_if(calls.begin(), calls.end(), [&](Bound &expression) {
			auto &call = expression->Cast<BoundAggregateExpression>();
			return call.function.name == "first" && !call.filter && call.children[0]->Equals(**numeric);
		});
		if (auto exposed = ExposeInteger(*aggregate.children[0], **numeric)) {
			*numeric = OwnCall(context, WHOLE, Arguments(std::move(exposed)));
		}
		auto integer = IntegerBehind(**numeric);
		if (!integer) {
			return;
		}
		ColumnBinding group(aggregate.group_index, place);
		auto key = std::move(aggregate.groups[place]);
		aggregate.groups[place] = std::exchange(*integer, make_uniq<BoundColumnRefExpression>(INT8, group));
		ReplaceOutput(projection, group, *key);
		if (first == calls.end()) {
			return;
		}
		ColumnBinding freed(aggregate.aggregate_index, first - calls.begin());
		ReplaceOutput(projection, freed, **numeric);
		ColumnBinding last(aggregate.aggregate_index, calls.size() - 1);
		ReplaceOutput(projection, last, BoundColumnRefExpression(calls.back()->return_type, freed));
		std::swap(*first, calls.back());
		calls.pop_back();
	}

	ClientContext &context;
};

} // namespace

void ComputeBucketsAsIntegers(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	BucketRewriter rewriter(input.context);
	rewriter.VisitOperator(*plan);
	rewriter.SortByInteger(input.optimizer.binder, plan);
}

} // namespace lbx
