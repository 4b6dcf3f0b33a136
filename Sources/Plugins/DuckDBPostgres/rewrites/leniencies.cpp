// What BI tools send and DuckDB refuses. Only forms that are errors in DuckDB are changed, so that a statement in its
// dialect keeps its answer.
#include "../functions/binding.hpp"
#include "../functions/json/json.hpp"
#include "expansion.hpp"
#include "shapes.hpp"

#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/statement/select_statement.hpp"
#include "duckdb/parser/tableref/subqueryref.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/bound_parameter_map.hpp"

namespace lbx {

using namespace duckdb;

// Children first, subqueries included.
static void VisitAll(QueryNode &node, const std::function<void(ParsedExpression &)> &visit) {
	std::function<void(Tree &)> descend = [&](Tree &expression) {
		if (expression->GetExpressionClass() == ExpressionClass::SUBQUERY) {
			VisitAll(*expression->Cast<SubqueryExpression>().subquery->node, visit);
		}
		ParsedExpressionIterator::EnumerateChildren(*expression, descend);
		visit(*expression);
	};
	ParsedExpressionIterator::EnumerateQueryNodeChildren(node, descend);
}

// 1. PostgreSQL's functions

static bool IsDocument(const Tree &operand) {
	if (operand->GetExpressionClass() == ExpressionClass::CAST) {
		return StringUtil::Contains(StringUtil::Lower(operand->Cast<CastExpression>().cast_type.ToString()), "jsonb");
	}
	return ConstantText(*operand);
}

static void BorrowCall(FunctionExpression &call) {
	auto &name = call.function_name;
	auto &arguments = call.children;
	if (!call.schema.empty() && call.schema != DEFAULT_SCHEMA) {
		return;
	}
	auto pattern = name == "substring" && arguments.size() == 2 ? ConstantText(*arguments[1]) : nullptr;
	if ((name == "to_timestamp" && arguments.size() == 2) || (name == "date_trunc" && arguments.size() == 3) ||
	    (pattern && !Value(*pattern).DefaultTryCastAs(INT8))) {
		call.catalog = SYSTEM_CATALOG;
		call.schema = "pg_catalog";
	} else if ((name == "@>" || name == "<@") && arguments.size() == 2 &&
	           (IsDocument(arguments[0]) || IsDocument(arguments[1]))) {
		if (name == "<@") {
			std::swap(arguments[0], arguments[1]);
		}
		name = "lbx_holds";
		call.is_operator = false;
	}
}

void BorrowFromPostgres(Tree &expression) {
	switch (expression->GetExpressionClass()) {
	case ExpressionClass::FUNCTION:
		return BorrowCall(expression->Cast<FunctionExpression>());
	case ExpressionClass::SUBQUERY:
		return ShapeAnyOfBraces(expression);
	case ExpressionClass::CAST:
		ShapeDigits(expression);
		return;
	default:
		return;
	}
}

// a @> b: of lists as DuckDB has it, of texts as jsonb.
static Bound BindHolds(FunctionBindExpressionInput &input) {
	auto &sides = input.children;
	if (sides[0]->return_type.id() != LogicalTypeId::VARCHAR || sides[1]->return_type.id() != LogicalTypeId::VARCHAR) {
		return EngineCall(input.context, "@>", std::move(sides));
	}
	for (auto &side : sides) {
		side = CastTo(input.context, std::move(side), JsonbType());
	}
	return OwnCall(input.context, "@>", std::move(sides));
}

// 2. PostgreSQL's names of columns

static bool Binds(ClientContext &context, QueryNode &node) {
	case_insensitive_map_t<BoundParameterData> values;
	BoundParameterMap parameters(values);
	SelectStatement trial;
	trial.node = node.Copy();
	try {
		auto binder = Binder::CreateBinder(context);
		binder->SetParameters(parameters);
		binder->Bind(static_cast<SQLStatement &>(trial));
		return true;
	} catch (const std::exception &error) {
		// A view keeps this answer.
		StopIfInterrupted(context);
		return ErrorData(error).Type() != ExceptionType::BINDER;
	}
}

void NameColumnsIfWanted(ClientContext &context, QueryNode &node) {
	case_insensitive_set_t columns, calls;
	VisitAll(node, [&](ParsedExpression &expression) {
		if (expression.GetExpressionClass() == ExpressionClass::COLUMN_REF) {
			columns.insert(expression.Cast<ColumnRefExpression>().GetColumnName());
		} else if (expression.GetExpressionClass() == ExpressionClass::FUNCTION && !expression.HasAlias()) {
			auto &name = expression.Cast<FunctionExpression>().function_name;
			calls.insert(name == "count_star" ? "count" : name);
		}
	});
	auto is_named = [&](const string &call) { return columns.count(call) > 0; };
	if (std::any_of(calls.begin(), calls.end(), is_named) && !Binds(context, node)) {
		NameColumns(node);
	}
}

// 3. Timestamps of another precision, which DuckDB does not cast to a timestamp with time zone by itself

bool HasOtherPrecision(const LogicalType &type) {
	auto id = type.id();
	return id == LogicalTypeId::TIMESTAMP_NS || id == LogicalTypeId::TIMESTAMP_MS || id == LogicalTypeId::TIMESTAMP_SEC;
}

static void MarkMeeting(const vector<Tree *> &operands) {
	// Others are not copied: a chain of subtractions would double at each step.
	auto is_small = [](const ParsedExpression &operand) {
		auto kind = operand.GetExpressionClass();
		return kind != ExpressionClass::CONSTANT && kind != ExpressionClass::PARAMETER && !operand.HasSubquery() &&
		       !StringUtil::Contains(operand.ToString(), "lbx_beside");
	};
	vector<Tree> copies;
	for (auto operand : operands) {
		copies.push_back(is_small(**operand) ? (*operand)->Copy() : nullptr);
	}
	for (idx_t own = 0; own < operands.size(); own++) {
		for (idx_t other = 0; copies[own] && other < operands.size(); other++) {
			if (other != own && copies[other] && !copies[own]->IsScalar()) {
				*operands[own] = Wrapped("lbx_beside", std::move(*operands[own]));
				(*operands[own])->Cast<FunctionExpression>().children.push_back(copies[other]->Copy());
			}
		}
	}
}

void AlignTimestamps(QueryNode &node) {
	VisitAll(node, [](ParsedExpression &expression) {
		auto kind = expression.GetExpressionClass();
		if (kind == ExpressionClass::COMPARISON || kind == ExpressionClass::BETWEEN || CallOf(expression, "-") ||
		    CallOf(expression, "age")) {
			vector<Tree *> operands;
			ParsedExpressionIterator::EnumerateChildren(expression, [&](Tree &child) { operands.push_back(&child); });
			if (operands.size() <= 3) {
				MarkMeeting(operands);
			}
		}
	});
}

void AddLeniencies(Functions &functions) {
	functions.Add(Planned("lbx_holds", 2, BindHolds));
	functions.Add(Planned("lbx_beside", 2, [](FunctionBindExpressionInput &input) {
		auto value = std::move(input.children[0]);
		bool is_cast =
			HasOtherPrecision(value->return_type) && input.children[1]->return_type == LogicalType::TIMESTAMP_TZ;
		return is_cast ? CastTo(input.context, std::move(value), LogicalType::TIMESTAMP) : std::move(value);
	}));
	ScalarFunction cardinality("cardinality", {LogicalType::LIST(LogicalType::ANY)}, INT4, nullptr);
	cardinality.SetBindExpressionCallback([](FunctionBindExpressionInput &input) {
		return OwnCall(input.context, "lbx_cardinality", std::move(input.children));
	});
	functions.Overload(cardinality);
}

} // namespace lbx
