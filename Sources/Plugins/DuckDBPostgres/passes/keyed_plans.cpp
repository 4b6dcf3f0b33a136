// Values that are compared by a key (order.cpp, open_keys.cpp), in a plan that was just bound: keys are put where the engine has left them out, and taken
// out where a number of a fixed size can be compared as it is.
#include "../dialect.hpp"
#include "../functions/time/spans.hpp"
#include "../functions/numeric/open_type.hpp"
#include "../functions/types/nested_order.hpp"
#include "../functions/types/ranges.hpp"

#include "duckdb/common/type_visitor.hpp"
#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/expression/bound_operator_expression.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_binder.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"
#include "duckdb/planner/operator/logical_comparison_join.hpp"
#include "duckdb/planner/operator/logical_distinct.hpp"
#include "duckdb/planner/operator/logical_set_operation.hpp"

namespace lbx {

using namespace duckdb;

namespace {

class KeyPlacer final : public LogicalOperatorVisitor {
public:
	explicit KeyPlacer(ClientContext &context) : context(context) {}

	void Visit(unique_ptr<LogicalOperator> &plan) {
		for (auto &child : plan->children) {
			Visit(child);
		}
		VisitOperatorExpressions(*plan);
		switch (plan->type) {
		case LogicalOperatorType::LOGICAL_COMPARISON_JOIN:
			for (auto &condition : plan->Cast<LogicalComparisonJoin>().conditions) {
				CompareDirectly({&condition.left, &condition.right});
			}
			break;
		case LogicalOperatorType::LOGICAL_UNION:
		case LogicalOperatorType::LOGICAL_EXCEPT:
		case LogicalOperatorType::LOGICAL_INTERSECT:
			return DropEqualRows(plan);
		default:
			break;
		}
	}

	void VisitExpression(Bound *place) override {
		auto &expression = **place;
		VisitExpressionChildren(expression);
		if (expression.GetExpressionClass() == ExpressionClass::BOUND_COMPARISON) {
			auto &comparison = expression.Cast<BoundComparisonExpression>();
			CompareDirectly({&comparison.left, &comparison.right});
		} else if (expression.GetExpressionClass() == ExpressionClass::BOUND_BETWEEN) {
			auto &between = expression.Cast<BoundBetweenExpression>();
			CompareDirectly({&between.input, &between.lower, &between.upper});
		} else if (expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION) {
			KeyArguments(*place);
		} else if (expression.GetExpressionClass() == ExpressionClass::BOUND_AGGREGATE) {
			ChooseByLength(expression.Cast<BoundAggregateExpression>().function, expression.return_type);
		} else if (expression.GetExpressionType() == ExpressionType::WINDOW_AGGREGATE) {
			ChooseByLength(*expression.Cast<BoundWindowExpression>().aggregate, expression.return_type);
		} else if (expression.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
			// For x IN (SELECT …) and lag's default the engine takes one of its built-in casts, which do not know the type.
			auto &cast = expression.Cast<BoundCastExpression>();
			if (TypeVisitor::Contains(cast.return_type, IsOpen) || IsOpen(cast.child->return_type)) {
				*place = BoundCastExpression::AddCastToType(context, std::move(cast.child), cast.return_type, cast.try_cast);
				KeepRounding(*place);
			}
		}
	}

private:
	void ChooseByLength(AggregateFunction &function, const LogicalType &type) {
		if (type.id() == LogicalTypeId::INTERVAL && (function.name == "min" || function.name == "max") && DialectState::Of(context)->IsPostgres(context)) {
			function = ExtremeInterval(function.name == "max");
		}
	}

	// greatest and least.
	void ChooseByKey(Bound &expression, const string &name) {
		auto &values = expression->Cast<BoundFunctionExpression>().children;
		auto type = expression->return_type;
		if (IsOpen(type)) {
			expression = OwnCall(context, OPEN_PREFIX + name, std::move(values));
		} else if (type.id() == LogicalTypeId::INTERVAL) {
			expression = OwnCall(context, "lbx_interval_" + name, std::move(values));
		} else if ((type.HasAlias() || type.id() == LogicalTypeId::TIME_TZ || TypeVisitor::Contains(type, IsOpen)) && !expression->IsVolatile()) {
			for (auto &value : values) {
				value = OwnCall(context, "lbx_ranked_one", Arguments(std::move(value)));
			}
			expression = CastTo(context, OwnCall(context, "lbx_unranked", Arguments(EngineCall(context, name, std::move(values)))), type);
		}
	}

	// The optimiser takes a cast to a whole number for one that loses nothing, and would move it to the constant that it is compared with.
	static void KeepRounding(Bound &cast) {
		if (cast->return_type.IsIntegral()) {
			auto kept = make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_COALESCE, cast->return_type);
			kept->children.push_back(std::move(cast));
			cast = std::move(kept);
		}
	}

	// UNION and its kin drop only rows of equal bytes.
	void DropEqualRows(unique_ptr<LogicalOperator> &plan) {
		if (plan->Cast<LogicalSetOperation>().setop_all) {
			return;
		}
		plan->ResolveOperatorTypes();
		auto bindings = plan->GetColumnBindings();
		vector<Bound> keys;
		bool has_keys = false;
		for (idx_t i = 0; i < bindings.size(); i++) {
			keys.push_back(make_uniq<BoundColumnRefExpression>(plan->types[i], bindings[i]));
			bool is_ours = TypeVisitor::Contains(plan->types[i], [](const LogicalType &part) { return part.HasAlias(); });
			has_keys |= is_ours && ExpressionBinder::PushCollation(context, keys.back(), plan->types[i]);
		}
		if (has_keys) {
			auto distinct = make_uniq<LogicalDistinct>(std::move(keys), DistinctType::DISTINCT);
			distinct->AddChild(std::move(plan));
			plan = std::move(distinct);
		}
	}

	// Elements that are equal without being spelled alike. The second argument is an array, or one element.
	bool SearchByKeys(Bound &expression) {
		auto &call = expression->Cast<BoundFunctionExpression>();
		auto &array = call.children[0], &sought = call.children[1];
		const auto type = array->return_type, sought_type = sought->return_type;
		if (type.id() != LogicalTypeId::LIST || (sought_type != type && sought_type != ListType::GetChildType(type)) ||
		    !DialectState::Of(context)->IsPostgres(context) || !PushNestedOrder(context, array)) {
			return false;
		}
		PushOpen(context, array, type);
		ExpressionBinder::PushCollation(context, sought, sought_type);
		expression = EngineCall(context, call.function.name, std::move(call.children));
		return true;
	}

	// The engine would sort the elements by their spelling.
	void RefuseSortOfKeyed(const Expression &array) {
		Bound probe = make_uniq<BoundReferenceExpression>(array.return_type, 0);
		if (DialectState::Of(context)->IsPostgres(context) && PushNestedOrder(context, probe)) {
			Fail("LBX-0002", "0A000",
			     "array_sort is not supported for elements of this type\n"
			     "Write ARRAY(SELECT unnest(…) ORDER BY 1).");
		}
	}

	// The blanks behind a char(n) decide nothing for LIKE 'ab%', and a scan can filter by the bare column.
	static void DropUnseenPadding(BoundFunctionExpression &call) {
		auto &name = call.function.name;
		if ((name != "~~" && name != "!~~" && name != "~~*" && name != "!~~*") ||
		    !IsCallOf(*call.children[0], "lbx_padded") ||
		    call.children[1]->GetExpressionClass() != ExpressionClass::BOUND_CONSTANT) {
			return;
		}
		const auto pattern = call.children[1]->Cast<BoundConstantExpression>().value.ToString();
		const auto last = pattern.find_last_not_of('%');
		if (last != string::npos && last + 1 < pattern.size() && pattern[last] != ' ' && pattern[last] != '_') {
			call.children[0] = Bound(std::move(call.children[0]->Cast<BoundFunctionExpression>().children[0]));
		}
	}

	// The engine's functions that look for a value, or for the greatest one.
	void KeyArguments(Bound &expression) {
		static const case_insensitive_set_t searches = {"list_contains",
		                                                "array_contains",
		                                                "list_has",
		                                                "array_has",
		                                                "contains",
		                                                "list_position",
		                                                "array_position",
		                                                "list_indexof",
		                                                "array_indexof",
		                                                "list_has_all",
		                                                "array_has_all",
		                                                "list_has_any",
		                                                "array_has_any",
		                                                "@>",
		                                                "<@",
		                                                "&&"};
		auto &call = expression->Cast<BoundFunctionExpression>();
		auto name = call.function.name;
		if (name == "greatest" || name == "least") {
			return ChooseByKey(expression, name);
		}
		if (searches.count(name) && call.children.size() == 2 && SearchByKeys(expression)) {
			return;
		}
		if (name == "array_sort" || name == "list_sort") {
			RefuseSortOfKeyed(*call.children[0]);
		}
		DropUnseenPadding(call);
		if (call.children.empty() || !TypeVisitor::Contains(call.children[0]->return_type, IsOpen)) {
			return;
		}
		if (searches.count(name) && !RangeKind::Of(call.children.back()->return_type)) {
			for (auto &child : call.children) {
				PushOpen(context, child, LogicalType(child->return_type));
			}
			expression = EngineCall(context, name, std::move(call.children));
		} else if (name == "list_sort" || name == "array_sort" || name == "list_reverse_sort" || name == "array_reverse_sort") {
			call.children[0] = OwnCall(context, "lbx_ranked", Arguments(std::move(call.children[0])));
			expression = OwnCall(context, "lbx_unranked", Arguments(EngineCall(context, name, std::move(call.children))));
		}
	}

	// The number that a key is made of, before it was made a numeric for the comparison's sake; null for anything else.
	static Bound *NumberOf(Expression &key) {
		if (!IsCallOf(key, OPEN_KEY) || key.return_type.IsNested()) {
			return nullptr;
		}
		auto &made = *key.Cast<BoundFunctionExpression>().children[0];
		if (made.GetExpressionClass() != ExpressionClass::BOUND_CAST) {
			return nullptr;
		}
		auto &number = made.Cast<BoundCastExpression>().child;
		auto inner = number->GetExpressionClass() == ExpressionClass::BOUND_CAST ? &number->Cast<BoundCastExpression>().child : nullptr;
		return inner && (*inner)->return_type.IsNumeric() ? inner : &number;
	}

	bool IsExactIn(const Expression &number, const LogicalType &type) {
		if (number.return_type == type) {
			return true;
		}
		auto own = number.IsFoldable() ? KnownText(context, *CastTo(context, CastTo(context, number.Copy(), OpenType()), TEXT)) : std::nullopt;
		auto cast = own ? KnownText(context, *CastTo(context, number.Copy(), type)) : std::nullopt;
		return cast && CompareOpen(string_t(*own), string_t(*cast)) == 0;
	}

	// Beside an exact number a real is double precision: 7.1 is not 7.1::real. A constant that a real holds exactly stays one, so that the scan can filter.
	void CompareReals(const vector<Bound *> &sides) {
		auto is_rounded = [&](Bound *side) {
			auto &own = *Uncast(*side);
			auto wide = [&](const Expression &number) { return KnownText(context, *CastTo(context, CastTo(context, number.Copy(), LogicalType::DOUBLE), TEXT)); };
			return own.return_type.IsNumeric() && !own.return_type.IsFloating() && (!own.IsFoldable() || wide(own) != wide(**side));
		};
		if ((*sides[0])->return_type.id() == LogicalTypeId::FLOAT && std::any_of(sides.begin(), sides.end(), is_rounded) &&
		    DialectState::Of(context)->IsPostgres(context)) {
			for (auto side : sides) {
				*side = CastTo(context, std::move(Uncast(*side)->return_type.IsNumeric() ? Uncast(*side) : *side), LogicalType::DOUBLE);
			}
		}
	}

	// Beside a floating number a numeric is double precision. Beside a whole or decimal column a constant gets its type where it loses nothing by that, so
	// that the scan can filter.
	void CompareDirectly(const vector<Bound *> &sides) {
		CompareReals(sides);
		vector<Bound *> numbers;
		LogicalType type;
		for (auto side : sides) {
			numbers.push_back(NumberOf(**side));
			if (!numbers.back()) {
				return;
			}
			auto &number = **numbers.back();
			if (number.return_type.IsFloating()) {
				type = LogicalType::DOUBLE;
			} else if (number.return_type.IsNumeric() && !number.IsFoldable() && !type.IsFloating()) {
				type = number.return_type;
			}
		}
		auto is_exact = [&](Bound *number) { return IsExactIn(**number, type); };
		if (type.IsFloating() || (type.IsNumeric() && std::all_of(numbers.begin(), numbers.end(), is_exact))) {
			for (idx_t i = 0; i < sides.size(); i++) {
				*sides[i] = CastTo(context, std::move(*numbers[i]), type);
			}
		}
	}

	ClientContext &context;
};

// The optimiser makes BETWEEN of two bounds, which no filter computes for arrays and rows.
struct NestedBounds final : public LogicalOperatorVisitor {
	Bound VisitReplace(BoundBetweenExpression &between, Bound *) override {
		if (!between.input->return_type.IsNested()) {
			return nullptr;
		}
		auto from = make_uniq<BoundComparisonExpression>(between.LowerComparisonType(), between.input->Copy(), std::move(between.lower));
		auto to = make_uniq<BoundComparisonExpression>(between.UpperComparisonType(), std::move(between.input), std::move(between.upper));
		return make_uniq<BoundConjunctionExpression>(ExpressionType::CONJUNCTION_AND, std::move(from), std::move(to));
	}
};

} // namespace

void CompareBySortKeys(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	KeyPlacer(input.context).Visit(plan);
}

void KeyNestedBounds(OptimizerExtensionInput &, unique_ptr<LogicalOperator> &plan) {
	NestedBounds().VisitOperator(*plan);
}

} // namespace lbx
