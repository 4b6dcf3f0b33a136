// Where decimals meet, in CASE, UNION or an array, the engine gives them one type of at most 38 digits, and keeps those
// before the point: beside a numeric(38,0), or a sum, 1.55 would become 2. A plan that has such a cast is never run.
// Its statement is read once more, with every decimal that can meet another as a numeric without a precision; that is
// slower, so all other statements are spared it. A plan that shows the digits of a padded number (padded_numbers.cpp)
// is read again in the same way.
#include "padded_numbers.hpp"
#include "../dialect.hpp"
#include "../functions/functions.hpp"
#include "../functions/binding.hpp"
#include "../functions/numeric/numeric.hpp"
#include "../rewrites/expansion.hpp"
#include "../rewrites/shapes.hpp"

#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/query_node/list.hpp"
#include "duckdb/parser/statement/select_statement.hpp"
#include "duckdb/parser/tableref/list.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

namespace lbx {

using namespace duckdb;

// 1. Finding them in a plan

static bool CutsDigits(const LogicalType &from, const LogicalType &to) {
	if (from.id() == LogicalTypeId::LIST && to.id() == LogicalTypeId::LIST) {
		return CutsDigits(ListType::GetChildType(from), ListType::GetChildType(to));
	}
	if (from.id() == LogicalTypeId::STRUCT && to.id() == LogicalTypeId::STRUCT) {
		auto &fields = StructType::GetChildTypes(from);
		auto &others = StructType::GetChildTypes(to);
		return fields.size() == others.size() &&
		       !std::equal(fields.begin(), fields.end(), others.begin(), [](auto &a, auto &b) { return !CutsDigits(a.second, b.second); });
	}
	return from.id() == LogicalTypeId::DECIMAL && to.id() == LogicalTypeId::DECIMAL && DecimalType::GetWidth(to) == NUMERIC_DIGITS && ScaleOf(to) < ScaleOf(from);
}

// Calls whose arguments the engine brings to one type.
static bool ChoosesValues(const string &name) {
	return name == "greatest" || name == "least" || name == "||" || name == "contains" || StringUtil::StartsWith(name, "list_") || StringUtil::StartsWith(name, "array_");
}

static bool LosesDigits(Bound &expression, bool meets_others) {
	if (meets_others && CutsDigits(Uncast(expression)->return_type, expression->return_type)) {
		return true;
	}
	auto kind = expression->GetExpressionClass();
	bool is_meeting = kind == ExpressionClass::BOUND_CASE || kind == ExpressionClass::BOUND_OPERATOR || kind == ExpressionClass::BOUND_COMPARISON ||
	                  kind == ExpressionClass::BOUND_WINDOW ||
	                  (kind == ExpressionClass::BOUND_FUNCTION && ChoosesValues(expression->Cast<BoundFunctionExpression>().function.name));
	bool loses = false;
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { loses = loses || LosesDigits(child, is_meeting); });
	return loses;
}

static bool LosesDigits(LogicalOperator &plan, bool is_branch = false) {
	auto kind = plan.type;
	bool has_branches = kind == LogicalOperatorType::LOGICAL_UNION || kind == LogicalOperatorType::LOGICAL_EXCEPT || kind == LogicalOperatorType::LOGICAL_INTERSECT;
	bool is_meeting = is_branch || kind == LogicalOperatorType::LOGICAL_EXPRESSION_GET || kind == LogicalOperatorType::LOGICAL_COMPARISON_JOIN ||
	                  kind == LogicalOperatorType::LOGICAL_DELIM_JOIN || kind == LogicalOperatorType::LOGICAL_DEPENDENT_JOIN;
	bool loses = false;
	LogicalOperatorVisitor::EnumerateExpressions(plan, [&](Bound *expression) { loses = loses || LosesDigits(*expression, is_meeting); });
	return loses || std::any_of(plan.children.begin(), plan.children.end(), [&](auto &child) { return LosesDigits(*child, has_branches); });
}

bool LosesDigits(ClientContext &context, const SelectStatement &query) {
	try {
		auto copy = query.Copy();
		return LosesDigits(*Binder::CreateBinder(context)->Bind(*copy).plan);
	} catch (const std::exception &) {
		// A view keeps this answer.
		StopIfInterrupted(context);
		return false; // Who reads it is told what is wrong.
	}
}

void RejectLostDigits(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	bool loses = LosesDigits(*plan);
	auto state = loses || ShowsPaddedNumber(*plan) ? DialectState::Of(input.context) : nullptr;
	if (state && state->IsPostgres(input.context) && (loses || !state->Reading().widens)) {
		state->loses_digits = true;
		Fail(failures::OUT_OF_RANGE, "22003",
		     "numbers of different scales need more than 38 digits together\nCast them to one type, such as "
		     "numeric(30, 6).");
	}
}

// 2. The tree without them

// Constants and parameters take the type of what they meet.
static void Widen(Tree &value) {
	switch (value->GetExpressionClass()) {
	case ExpressionClass::COLUMN_REF:
	case ExpressionClass::CAST:
	case ExpressionClass::CASE:
	case ExpressionClass::FUNCTION:
	case ExpressionClass::OPERATOR:
	case ExpressionClass::SUBQUERY:
	case ExpressionClass::WINDOW:
		value = Wrapped("lbx_widened", std::move(value));
		return;
	default:
		return;
	}
}

// Beside an integer a constant is the only decimal.
static void WidenFraction(Tree &value) {
	if (value->GetExpressionClass() == ExpressionClass::CONSTANT &&
	    value->Cast<ConstantExpression>().value.type().id() == LogicalTypeId::DECIMAL) {
		value = Wrapped("lbx_widened", std::move(value));
	}
}

static void WidenColumns(QueryNode &node) {
	if (node.type != QueryNodeType::SELECT_NODE) {
		return;
	}
	for (auto &item : node.Cast<SelectNode>().select_list) {
		if (item->GetExpressionClass() == ExpressionClass::STAR) {
			item->Cast<StarExpression>().columns = true;
			item = Wrapped("lbx_widened", std::move(item));
			continue;
		}
		if (!item->HasAlias() && item->GetExpressionClass() == ExpressionClass::COLUMN_REF) {
			item->SetAlias(item->Cast<ColumnRefExpression>().GetColumnName());
		}
		Widen(item);
		WidenFraction(item);
	}
}

// A column whose values are all cast to one type has that, as the rows of an INSERT do.
static void WidenRows(vector<vector<Tree>> &rows) {
	for (idx_t column = 0; column < rows[0].size(); column++) {
		auto type_of = [&](vector<Tree> &row) {
			return column < row.size() && row[column]->GetExpressionClass() == ExpressionClass::CAST ? row[column]->Cast<CastExpression>().cast_type.ToString()
			                                                                                         : string();
		};
		auto first = type_of(rows[0]);
		if (first.empty() || std::any_of(rows.begin(), rows.end(), [&](auto &row) { return type_of(row) != first; })) {
			for (auto &row : rows) {
				if (column < row.size()) {
					Widen(row[column]);
				}
			}
		}
	}
}

static void WidenBranches(QueryNode &node);

static void WidenInside(Tree &expression) {
	ParsedExpressionIterator::EnumerateChildren(*expression, WidenInside);
	auto kind = expression->GetExpressionClass();
	auto type = expression->GetExpressionType();
	if (kind == ExpressionClass::SUBQUERY) {
		auto &subquery = expression->Cast<SubqueryExpression>();
		WidenDecimals(*subquery.subquery->node);
		if (subquery.child && !CallOf(*subquery.child, "row")) {
			Widen(subquery.child);
		}
	} else if (kind == ExpressionClass::WINDOW) {
		auto &call = expression->Cast<WindowExpression>();
		if (call.default_expr) {
			Widen(call.children[0]);
		}
	} else if (kind == ExpressionClass::CASE || kind == ExpressionClass::FUNCTION || kind == ExpressionClass::COMPARISON || type == ExpressionType::OPERATOR_COALESCE ||
	           type == ExpressionType::ARRAY_CONSTRUCTOR || type == ExpressionType::COMPARE_IN || type == ExpressionType::COMPARE_NOT_IN) {
		ParsedExpressionIterator::EnumerateChildren(*expression, Widen);
	}
	auto name = kind == ExpressionClass::FUNCTION ? expression->Cast<FunctionExpression>().function_name : string();
	if (name == "*" || name == "+" || name == "-" || kind == ExpressionClass::CASE ||
	    type == ExpressionType::OPERATOR_COALESCE) {
		ParsedExpressionIterator::EnumerateChildren(*expression, WidenFraction);
	}
}

static void WidenFrom(TableRef &ref) {
	if (ref.type == TableReferenceType::EXPRESSION_LIST) {
		WidenRows(ref.Cast<ExpressionListRef>().values);
	} else if (ref.type == TableReferenceType::SUBQUERY) {
		WidenBranches(*ref.Cast<SubqueryRef>().subquery->node);
	} else if (ref.type == TableReferenceType::JOIN) {
		auto &join = ref.Cast<JoinRef>();
		for (auto side : {&join.left, &join.right}) {
			WidenFrom(**side);
			if (join.type == JoinType::OUTER && !join.condition && (*side)->type == TableReferenceType::SUBQUERY) {
				WidenColumns(*(*side)->Cast<SubqueryRef>().subquery->node);
			}
		}
	}
}

static void WidenBranches(QueryNode &node) {
	for (auto &entry : node.cte_map.map) {
		WidenBranches(*entry.second->query->node);
	}
	if (node.type == QueryNodeType::SET_OPERATION_NODE) {
		for (auto &branch : node.Cast<SetOperationNode>().children) {
			WidenBranches(*branch);
			WidenColumns(*branch);
		}
	} else if (node.type == QueryNodeType::SELECT_NODE && node.Cast<SelectNode>().from_table) {
		WidenFrom(*node.Cast<SelectNode>().from_table);
	}
}

void WidenDecimals(QueryNode &node) {
	ParsedExpressionIterator::EnumerateQueryNodeChildren(node, WidenInside);
	WidenBranches(node);
}

} // namespace lbx
