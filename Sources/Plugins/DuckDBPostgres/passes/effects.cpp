// Calls that draw or do something (random(), nextval(), a function that runs statements) happen as often as in
// PostgreSQL. The engine has its own ideas:
//   1. macros, NULLIF and CASE x copy an argument for each use. The copies of one place in the text are computed once,
//   by lbx_let;
//   2. it computes a select list before it sorts. What no key needs is computed for the sorted rows that LIMIT leaves;
//   3. it drops columns that nobody reads (kept_calls.cpp);
//   4. it computes one expression for many rows before the next (row_order.cpp, row_inputs.cpp).
#include "effects.hpp"
#include "../dialect.hpp"
#include "../rewrites/shapes.hpp"
#include "Plugins/DuckDBScan/replay.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/function/scalar_macro_function.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/optimizer.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/tableref/emptytableref.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"
#include "duckdb/planner/operator/logical_aggregate.hpp"
#include "duckdb/planner/operator/logical_filter.hpp"
#include "duckdb/planner/operator/logical_order.hpp"
#include "duckdb/planner/operator/logical_projection.hpp"

namespace lbx {

using namespace duckdb;

// Places in macros lie behind every statement's end.
static constexpr idx_t MACRO_PLACES = idx_t(1) << 30;

static void MovePlaces(ParsedExpression &expression) {
	if (auto place = expression.GetQueryLocation(); place.IsValid()) {
		expression.SetQueryLocation(place.GetIndex() + MACRO_PLACES);
	}
	if (expression.GetExpressionClass() == ExpressionClass::SUBQUERY) {
		ParsedExpressionIterator::EnumerateQueryNodeChildren(*expression.Cast<SubqueryExpression>().subquery->node, [](Tree &child) { MovePlaces(*child); });
	}
	ParsedExpressionIterator::EnumerateChildren(expression, [](ParsedExpression &child) { MovePlaces(child); });
}

void MarkMacroPlaces(CreateMacroInfo &info) {
	for (auto &macro : info.macros) {
		if (macro->type == MacroType::SCALAR_MACRO) {
			MovePlaces(*macro->Cast<ScalarMacroFunction>().expression);
		}
	}
}

// Whether a macro draws shows only when it is bound.
static bool MayDraw(ClientContext &context, const ParsedExpression &expression) {
	if (expression.GetExpressionClass() != ExpressionClass::FUNCTION) {
		return false;
	}
	auto &name = expression.Cast<FunctionExpression>().function_name;
	return IsDrawn(name) || name == "lbx_nextval" || FindMacro(context, name, CatalogType::MACRO_ENTRY);
}

void ShapeDrawnArguments(FunctionExpression &call, ClientContext &context) {
	for (auto &argument : call.children) {
		if (MayDraw(context, *argument) && FindMacro(context, call.function_name, CatalogType::MACRO_ENTRY)) {
			auto alias = argument->GetAlias();
			argument->ClearAlias();
			auto around = make_uniq<CaseExpression>();
			around->case_checks.push_back({make_uniq<ConstantExpression>(Value::BOOLEAN(true)), std::move(argument)});
			around->else_expr = make_uniq<ConstantExpression>(Value());
			argument = std::move(around);
			argument->SetAlias(alias);
		}
	}
}

static bool HasDrawn(ClientContext &context, const ParsedExpression &expression) {
	bool is_found = MayDraw(context, expression);
	ParsedExpressionIterator::EnumerateChildren(expression, [&](const ParsedExpression &child) { is_found = is_found || HasDrawn(context, child); });
	return is_found;
}

void ShapeDrawnBounds(FunctionExpression &series, ClientContext &context) {
	for (auto &bound : series.children) {
		if (series.function_name == "generate_series" && HasDrawn(context, *bound)) {
			bound = QueryOf(std::move(bound), make_uniq<EmptyTableRef>(), nullptr);
		}
	}
}

bool HasCall(const Expression &expression, bool (*is_wanted)(const ScalarFunction &)) {
	bool is_found = expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION && is_wanted(expression.Cast<BoundFunctionExpression>().function);
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { is_found = is_found || HasCall(child, is_wanted); });
	return is_found;
}

static bool Draws(const ScalarFunction &function) {
	return IsDrawn(function.name) || IsOfSession(function);
}

// 1. Once a place

namespace {

struct LetBody final : public FunctionData {
	explicit LetBody(Bound body) : body(std::move(body)) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<LetBody>(body->Copy()); }
	bool Equals(const FunctionData &other) const override { return body->Equals(*other.Cast<LetBody>().body); }

	Bound body;
};

} // namespace

Bound Let(vector<Bound> arguments, Bound body, scalar_function_t run) {
	ScalarFunction let("lbx_let", {}, body->return_type, [](DataChunk &input, ExpressionState &state, Vector &result) {
		ExecuteFunctionState::GetFunctionState(state)->Cast<LetState>().executor.ExecuteExpression(input, result);
	});
	if (run) {
		let.SetFunctionCallback(std::move(run));
	}
	for (auto &argument : arguments) {
		let.arguments.push_back(argument->return_type);
	}
	let.SetStability(FunctionStability::VOLATILE);
	let.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	let.SetFallible();
	let.SetInitStateCallback([](ExpressionState &state, const BoundFunctionExpression &, FunctionData *data) -> unique_ptr<FunctionLocalState> {
		return make_uniq<LetState>(state.GetContext(), *data->Cast<LetBody>().body);
	});
	let.SetSerializeCallback([](Serializer &, const optional_ptr<FunctionData>, const ScalarFunction &) { throw NotImplementedException("the call is bound once"); });
	auto type = body->return_type;
	return make_uniq<BoundFunctionExpression>(type, std::move(let), std::move(arguments), make_uniq<LetBody>(std::move(body)));
}

static bool IsCopy(const Expression &one, const Expression &other) {
	return one.GetQueryLocation() == other.GetQueryLocation() && one.Equals(other);
}

static idx_t CountCopies(const Expression &expression, const Expression &of) {
	idx_t count = 0;
	if (IsCopy(expression, of)) {
		return 1;
	}
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { count += CountCopies(child, of); });
	return count;
}

// The outermost part of `part` that draws, and of which `whole` has several copies that no one child of it holds.
static const Expression *Repeated(const Expression &whole, const Expression &child, const Expression &part) {
	if (!HasCall(part, Draws)) {
		return nullptr;
	}
	auto place = part.GetQueryLocation();
	if (place.IsValid() && place.GetIndex() < MACRO_PLACES && CountCopies(whole, part) > CountCopies(child, part)) {
		return &part;
	}
	const Expression *found = nullptr;
	ExpressionIterator::EnumerateChildren(part, [&](const Expression &inner) { found = found ? found : Repeated(whole, child, inner); });
	return found;
}

static void Capture(Bound &expression, vector<Bound> &arguments) {
	auto kind = expression->GetExpressionClass();
	auto type = expression->return_type;
	if (IsCopy(*expression, *arguments[0])) {
		expression = make_uniq<BoundReferenceExpression>(type, 0);
	} else if (kind == ExpressionClass::BOUND_COLUMN_REF || kind == ExpressionClass::BOUND_REF) {
		arguments.push_back(std::exchange(expression, make_uniq<BoundReferenceExpression>(type, arguments.size())));
	} else {
		ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { Capture(child, arguments); });
	}
}

void DrawOnce(Bound &expression) {
	if (!HasCall(*expression, Draws)) {
		return;
	}
	auto kind = expression->GetExpressionClass();
	const Expression *repeated = nullptr;
	if (kind != ExpressionClass::BOUND_AGGREGATE && kind != ExpressionClass::BOUND_WINDOW && kind != ExpressionClass::BOUND_UNNEST) {
		ExpressionIterator::EnumerateChildren(*expression, [&](Expression &child) { repeated = repeated ? repeated : Repeated(*expression, child, child); });
	}
	if (!repeated) {
		return ExpressionIterator::EnumerateChildren(*expression, DrawOnce);
	}
	auto arguments = Arguments(repeated->Copy());
	auto alias = expression->GetAlias();
	Capture(expression, arguments);
	DrawOnce(arguments[0]);
	DrawOnce(expression);
	expression = Let(std::move(arguments), std::move(expression));
	expression->SetAlias(alias);
}

// 2. Behind the sort

void VisitColumns(Bound &expression, const std::function<void(Bound &)> &visit) {
	if (expression->GetExpressionClass() == ExpressionClass::BOUND_COLUMN_REF) {
		return visit(expression);
	}
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { VisitColumns(child, visit); });
}

// The projection below the sort gives its number to a new one above, so that nothing further up changes.
static void CallLate(unique_ptr<LogicalOperator> &plan, Binder &binder) {
	auto &sort = plan->type == LogicalOperatorType::LOGICAL_LIMIT ? *plan->children[0] : *plan;
	if (sort.type != LogicalOperatorType::LOGICAL_ORDER_BY || sort.children[0]->type != LogicalOperatorType::LOGICAL_PROJECTION) {
		return;
	}
	auto &early = sort.children[0]->Cast<LogicalProjection>();
	auto &keys = sort.Cast<LogicalOrder>().orders;
	std::set<idx_t> late;
	for (idx_t i = 0; i < early.expressions.size(); i++) {
		if (HasCall(*early.expressions[i], IsOfSession)) {
			late.insert(i);
		}
	}
	for (auto &key : keys) {
		VisitColumns(key.expression, [&](Bound &column) { late.erase(column->Cast<BoundColumnRefExpression>().binding.column_index); });
	}
	if (late.empty()) {
		return;
	}
	auto number = std::exchange(early.table_index, binder.GenerateTableIndex());
	for (auto &key : keys) {
		VisitColumns(key.expression, [&](Bound &column) { column->Cast<BoundColumnRefExpression>().binding.table_index = early.table_index; });
	}
	auto reference = [&](idx_t i) { return make_uniq<BoundColumnRefExpression>(early.expressions[i]->return_type, ColumnBinding(early.table_index, i)); };
	vector<Bound> list;
	for (idx_t i = 0, count = early.expressions.size(); i < count; i++) {
		list.push_back(late.count(i) ? std::exchange(early.expressions[i], make_uniq<BoundConstantExpression>(Value::BOOLEAN(true))) : reference(i));
		if (late.count(i)) {
			VisitColumns(list.back(), [&](Bound &column) {
				early.expressions.push_back(std::move(column));
				column = reference(early.expressions.size() - 1);
			});
		}
	}
	auto projection = make_uniq<LogicalProjection>(number, std::move(list));
	projection->children.push_back(std::move(plan));
	plan = std::move(projection);
	plan->ResolveOperatorTypes();
}

// 3. What the other steps share

void PutAbove(OwnedPlan &plan, OwnedPlan parent) {
	parent->children.push_back(std::move(plan));
	plan = std::move(parent);
}

Bound AddColumn(LogicalProjection &projection, Bound value) {
	ColumnBinding binding(projection.table_index, projection.expressions.size());
	projection.expressions.push_back(std::move(value));
	return make_uniq<BoundColumnRefExpression>(projection.expressions.back()->return_type, binding);
}

OwnedPlan Renumber(LogicalProjection &projection, Binder &binder) {
	auto number = std::exchange(projection.table_index, binder.GenerateTableIndex());
	vector<Bound> list;
	for (auto &value : std::exchange(projection.expressions, {})) {
		list.push_back(AddColumn(projection, std::move(value)));
	}
	return make_uniq<LogicalProjection>(number, std::move(list));
}

OwnedPlan FilterBarrier() {
	return make_uniq<LogicalLimit>(BoundLimitNode(), BoundLimitNode::ConstantValue(0));
}

bool IsFixedLimit(LogicalOperator &plan) {
	if (plan.type != LogicalOperatorType::LOGICAL_LIMIT) {
		return false;
	}
	auto kind = plan.Cast<LogicalLimit>().limit_val.Type();
	bool is_fixed = kind == LimitNodeType::CONSTANT_VALUE || kind == LimitNodeType::EXPRESSION_VALUE;
	LogicalOperatorVisitor::EnumerateExpressions(plan, [&](Bound *bound) {
		is_fixed = is_fixed && !(*bound)->IsVolatile();
		VisitColumns(*bound, [&](Bound &) { is_fixed = false; });
	});
	return is_fixed;
}

static bool HasCall(LogicalOperator &plan, bool (*is_wanted)(const ScalarFunction &)) {
	bool is_found = false;
	LogicalOperatorVisitor::EnumerateExpressions(plan, [&](Bound *expression) { is_found = is_found || HasCall(**expression, is_wanted); });
	return is_found || std::any_of(plan.children.begin(), plan.children.end(), [&](auto &child) { return HasCall(*child, is_wanted); });
}

static void VisitTopDown(OwnedPlan &plan, const std::function<void(OwnedPlan &)> &visit) {
	visit(plan);
	for (auto &child : plan->children) {
		VisitTopDown(child, visit);
	}
}

void OrderSideEffects(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	if (!HasCall(*plan, Draws)) {
		return;
	}
	auto state = DialectState::Of(input.context);
	state->connection->calls_session |= HasCall(*plan, CallsSession);
	auto &binder = input.optimizer.binder;
	bool is_postgres = state->IsPostgres(input.context);
	if (is_postgres) {
		VisitTopDown(plan, [&](OwnedPlan &part) { CallLate(part, binder); });
	}
	VisitTopDown(plan, [&](OwnedPlan &part) { StopFiltersAtLimit(*part, binder); });
	SinkLimits(plan);
	SplitAtRowInputs(*plan, binder);
	KeepCalls(*plan, binder);
	// These hide calls in lbx_let.
	VisitTopDown(plan, [&](OwnedPlan &part) {
		CallSequencesByRow(*part, binder);
		if (is_postgres) {
			LogicalOperatorVisitor::EnumerateExpressions(*part, [](Bound *expression) { DrawOnce(*expression); });
		}
	});
	plan->ResolveOperatorTypes();
}

} // namespace lbx
