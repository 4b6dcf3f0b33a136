// What stands behind a condition is computed only for the rows that meet it: programs guard casts, divisions and JSON
// functions so. The engine does that in filters and for plain branches of CASE. Here it is made to
//   1. in AND and OR whose value is wanted, as in a CHECK;
//   2. for functions in FROM beside a table that WHERE filters;
//   3. for subqueries in branches of CASE, COALESCE, AND and OR, which it joins to all rows. That costs one more join,
//   so only a statement that has failed is read so.
#include "../functions/binding.hpp"
#include "../dialect.hpp"
#include "../rewrites/shapes.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/function/scalar_macro_function.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/tableref/emptytableref.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/operator/logical_filter.hpp"
#include "duckdb/planner/operator/logical_join.hpp"

namespace lbx {

using namespace duckdb;

// 1. AND and OR

static Bound Negated(Bound condition) {
	if (condition->GetExpressionClass() != ExpressionClass::BOUND_CONJUNCTION) {
		auto negation = make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_NOT, LogicalType::BOOLEAN);
		negation->children.push_back(std::move(condition));
		return std::move(negation);
	}
	bool is_and = condition->GetExpressionType() == ExpressionType::CONJUNCTION_AND;
	auto other = make_uniq<BoundConjunctionExpression>(is_and ? ExpressionType::CONJUNCTION_OR : ExpressionType::CONJUNCTION_AND);
	for (auto &part : condition->Cast<BoundConjunctionExpression>().children) {
		other->children.push_back(Negated(std::move(part)));
	}
	return std::move(other);
}

static bool HasGuard(const Expression &condition) {
	if (condition.GetExpressionClass() != ExpressionClass::BOUND_CONJUNCTION) {
		return false;
	}
	auto &parts = condition.Cast<BoundConjunctionExpression>().children;
	return HasGuard(*parts[0]) || std::any_of(parts.begin() + 1, parts.end(), [](const Bound &part) { return part->CanThrow(); });
}

// CASE WHEN c THEN true WHEN NOT c THEN false END: a WHEN is evaluated as a filter is. `is_filter` where only the rows for which it is true are wanted.
static void ShortCircuit(Bound &expression, bool is_filter) {
	auto kind = expression->GetExpressionClass();
	if (kind == ExpressionClass::BOUND_CASE) {
		for (auto &check : expression->Cast<BoundCaseExpression>().case_checks) {
			ShortCircuit(check.when_expr, true);
			ShortCircuit(check.then_expr, false);
		}
		return ShortCircuit(expression->Cast<BoundCaseExpression>().else_expr, false);
	}
	bool is_made_lazy = !is_filter && HasGuard(*expression) && !expression->IsVolatile();
	bool are_filters = kind == ExpressionClass::BOUND_CONJUNCTION && (is_filter || is_made_lazy);
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { ShortCircuit(child, are_filters); });
	if (!is_made_lazy) {
		return;
	}
	auto lazy = make_uniq<BoundCaseExpression>(LogicalType::BOOLEAN);
	lazy->SetAlias(expression->GetAlias());
	lazy->case_checks.push_back({expression->Copy(), make_uniq<BoundConstantExpression>(Value::BOOLEAN(true))});
	lazy->case_checks.push_back({Negated(std::move(expression)), make_uniq<BoundConstantExpression>(Value::BOOLEAN(false))});
	lazy->else_expr = make_uniq<BoundConstantExpression>(Value(LogicalType::BOOLEAN));
	expression = std::move(lazy);
}

// 2. Filters before functions in FROM

static bool GivesAll(LogicalOperator &plan, const unordered_set<idx_t> &tables) {
	unordered_set<idx_t> given;
	LogicalJoin::GetTableReferences(plan, given);
	return std::all_of(tables.begin(), tables.end(), [&](idx_t table) { return given.count(table); });
}

// The engine numbers the rows whose list a lateral join takes, and moves no filter below that. This is the input of the lowest such numbering to which a
// condition on these tables may go; null where there is none.
static unique_ptr<LogicalOperator> *NumberedRows(LogicalOperator &plan, const unordered_set<idx_t> &tables) {
	bool is_numbering = plan.type == LogicalOperatorType::LOGICAL_WINDOW && plan.expressions.size() == 1 && plan.expressions[0]->GetAlias() == "delim_index";
	bool is_join = plan.type == LogicalOperatorType::LOGICAL_DELIM_JOIN || plan.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN ||
	               plan.type == LogicalOperatorType::LOGICAL_ANY_JOIN;
	auto kind = is_join ? plan.Cast<LogicalJoin>().join_type : JoinType::INNER;
	if (!(is_numbering || is_join || plan.type == LogicalOperatorType::LOGICAL_CROSS_PRODUCT) || IsRightOuterJoin(kind)) {
		return nullptr;
	}
	for (idx_t side = 0; side < (kind == JoinType::INNER && plan.type != LogicalOperatorType::LOGICAL_DELIM_JOIN ? plan.children.size() : 1); side++) {
		if (GivesAll(*plan.children[side], tables)) {
			auto lower = NumberedRows(*plan.children[side], tables);
			return lower || !is_numbering ? lower : &plan.children[side];
		}
	}
	return nullptr;
}

static bool HasNumbering(LogicalOperator &plan) {
	return plan.type == LogicalOperatorType::LOGICAL_WINDOW || std::any_of(plan.children.begin(), plan.children.end(), [](auto &child) { return HasNumbering(*child); });
}

static void FilterFirst(unique_ptr<LogicalOperator> &plan) {
	auto &conditions = plan->expressions;
	LogicalFilter::SplitPredicates(conditions);
	for (auto condition = conditions.begin(); condition != conditions.end();) {
		unordered_set<idx_t> tables;
		LogicalJoin::GetExpressionBindings(**condition, tables);
		auto rows = tables.empty() || (*condition)->IsVolatile() ? nullptr : NumberedRows(*plan->children[0], tables);
		if (!rows) {
			condition++;
			continue;
		}
		if ((*rows)->type != LogicalOperatorType::LOGICAL_FILTER) {
			auto filter = make_uniq<LogicalFilter>();
			filter->children.push_back(std::move(*rows));
			*rows = std::move(filter);
		}
		(*rows)->expressions.push_back(std::move(*condition));
		condition = conditions.erase(condition);
	}
	if (conditions.empty()) {
		plan = std::move(plan->children[0]);
	}
}

static void HeedGuards(unique_ptr<LogicalOperator> &plan) {
	for (auto &child : plan->children) {
		HeedGuards(child);
	}
	bool is_filter = plan->type == LogicalOperatorType::LOGICAL_FILTER;
	if (is_filter || plan->type == LogicalOperatorType::LOGICAL_PROJECTION || plan->type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		for (auto &expression : plan->expressions) {
			ShortCircuit(expression, is_filter);
		}
	}
	if (is_filter && HasNumbering(*plan)) {
		FilterFirst(plan);
	}
}

void KeepGuardOrder(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	if (DialectState::Of(input.context)->IsPostgres(input.context)) {
		HeedGuards(plan);
	}
}

// 3. Subqueries in branches

// A user's function is two macros deep, and may call others.
static constexpr idx_t MACRO_DEPTH_MAX = 6;

bool StandsForQuery(ClientContext &context, const ParsedExpression &expression, idx_t depth) {
	if (expression.GetExpressionClass() != ExpressionClass::FUNCTION || depth == MACRO_DEPTH_MAX) {
		return expression.GetExpressionClass() == ExpressionClass::SUBQUERY;
	}
	auto entry = FindMacro(context, expression.Cast<FunctionExpression>().function_name, CatalogType::MACRO_ENTRY);
	return entry && std::any_of(entry->macros.begin(), entry->macros.end(), [&](const unique_ptr<MacroFunction> &macro) {
			   auto &body = *macro->Cast<ScalarMacroFunction>().expression;
			   return body.HasSubquery() || StandsForQuery(context, body, depth + 1);
		   });
}

namespace {

class SubqueryGuards {
public:
	explicit SubqueryGuards(ClientContext &context) : context(context) {}

	bool has_changed = false;

	void Visit(QueryNode &node) {
		ParsedExpressionIterator::EnumerateQueryNodeChildren(node, [&](Tree &child) { Visit(*child); });
	}

private:
	void Visit(ParsedExpression &expression) {
		if (expression.GetExpressionClass() == ExpressionClass::SUBQUERY) {
			Visit(*expression.Cast<SubqueryExpression>().subquery->node);
		}
		ParsedExpressionIterator::EnumerateChildren(expression, [&](ParsedExpression &child) { Visit(child); });
		if (expression.GetExpressionType() == ExpressionType::OPERATOR_COALESCE) {
			return GuardOperands(expression.Cast<OperatorExpression>().children, Value());
		}
		if (expression.GetExpressionClass() == ExpressionClass::CONJUNCTION) {
			bool is_or = expression.GetExpressionType() == ExpressionType::CONJUNCTION_OR;
			return GuardOperands(expression.Cast<ConjunctionExpression>().children, Value::BOOLEAN(is_or));
		}
		if (expression.GetExpressionClass() != ExpressionClass::CASE) {
			return;
		}
		auto &choice = expression.Cast<CaseExpression>();
		// False where one of the conditions so far holds.
		auto reached = make_uniq<CaseExpression>();
		reached->else_expr = make_uniq<ConstantExpression>(Value::BOOLEAN(true));
		auto guard = [&](Tree last) -> Tree {
			if (reached->case_checks.empty()) {
				return last;
			}
			reached->else_expr = std::move(last);
			return reached->Copy();
		};
		for (auto &check : choice.case_checks) {
			if (!reached->case_checks.empty() && IsRepeatable(*reached)) {
				Guard(check.when_expr, *guard(make_uniq<ConstantExpression>(Value::BOOLEAN(true))));
			}
			Guard(check.then_expr, *guard(check.when_expr->Copy()));
			reached->case_checks.push_back({check.when_expr->Copy(), make_uniq<ConstantExpression>(Value::BOOLEAN(false))});
		}
		Guard(choice.else_expr, *guard(make_uniq<ConstantExpression>(Value::BOOLEAN(true))));
	}

	// A copy of a volatile call could give another value, and copies of subqueries would double at each step.
	bool IsRepeatable(const ParsedExpression &expression, idx_t depth = 0) {
		auto kind = expression.GetExpressionClass();
		bool is_repeatable = kind == ExpressionClass::FUNCTION
		                         ? IsRepeatableCall(expression.Cast<FunctionExpression>(), depth)
		                         : kind != ExpressionClass::SUBQUERY;
		ParsedExpressionIterator::EnumerateChildren(expression, [&](const ParsedExpression &child) {
			is_repeatable = is_repeatable && IsRepeatable(child, depth);
		});
		return is_repeatable;
	}

	bool IsRepeatableCall(const FunctionExpression &call, idx_t depth) {
		auto entry = Catalog::GetEntry(context, call.catalog, call.schema,
		                               EntryLookupInfo(CatalogType::SCALAR_FUNCTION_ENTRY, call.function_name),
		                               OnEntryNotFound::RETURN_NULL);
		if (entry && entry->type == CatalogType::MACRO_ENTRY && depth < MACRO_DEPTH_MAX) {
			auto &macros = entry->Cast<MacroCatalogEntry>().macros;
			return std::all_of(macros.begin(), macros.end(), [&](const unique_ptr<MacroFunction> &macro) {
				return IsRepeatable(*macro->Cast<ScalarMacroFunction>().expression, depth + 1);
			});
		}
		return entry && entry->type == CatalogType::SCALAR_FUNCTION_ENTRY &&
		       entry->Cast<ScalarFunctionCatalogEntry>().functions.functions[0].GetStability() !=
		           FunctionStability::VOLATILE;
	}

	// An operand is reached unless an earlier one is `decisive`. NULL stands for COALESCE, where any value is.
	void GuardOperands(vector<Tree> &operands, const Value &decisive) {
		ConjunctionExpression reached(ExpressionType::CONJUNCTION_AND);
		reached.children.push_back(make_uniq<ConstantExpression>(Value::BOOLEAN(true)));
		for (auto &operand : operands) {
			auto earlier = IsRepeatable(*operand) ? operand->Copy() : nullptr;
			if (reached.children.size() > 1) {
				Guard(operand, reached);
			}
			if (earlier && decisive.IsNull()) {
				reached.children.push_back(
					make_uniq<OperatorExpression>(ExpressionType::OPERATOR_IS_NULL, std::move(earlier)));
			} else if (earlier) {
				reached.children.push_back(make_uniq<ComparisonExpression>(ExpressionType::COMPARE_DISTINCT_FROM,
				                                                           std::move(earlier),
				                                                           make_uniq<ConstantExpression>(decisive)));
			}
		}
	}

	void Guard(Tree &branch, const ParsedExpression &condition) {
		if (!StandsForQuery(context, *branch)) {
			return ParsedExpressionIterator::EnumerateChildren(*branch, [&](Tree &child) { Guard(child, condition); });
		}
		branch = QueryOf(std::move(branch), make_uniq<EmptyTableRef>(), condition.Copy());
		has_changed = true;
	}

	ClientContext &context;
};

} // namespace

bool GuardSubqueries(ClientContext &context, QueryNode &node) {
	SubqueryGuards guards(context);
	guards.Visit(node);
	return guards.has_changed;
}

} // namespace lbx
