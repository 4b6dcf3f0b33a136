// PostgreSQL sorts before it makes several rows of one. The engine computes the list first.
//
//   SELECT x, unnest(a) AS e FROM t ORDER BY x LIMIT 5
//   SELECT lbx_column_0 AS x, unnest(lbx_argument_0) AS e FROM (SELECT x, NULL, a AS lbx_argument_0 FROM t ORDER BY x) lbx_sorted (…) LIMIT 5
#include "shapes.hpp"

#include "duckdb/parser/expression/columnref_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/expression/star_expression.hpp"
#include "duckdb/parser/expression/window_expression.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/query_node/set_operation_node.hpp"
#include "duckdb/parser/statement/select_statement.hpp"
#include "duckdb/parser/tableref/joinref.hpp"
#include "duckdb/parser/tableref/subqueryref.hpp"
#include "duckdb/parser/tableref/table_function_ref.hpp"

namespace lbx {

using namespace duckdb;

static bool HasStar(const ParsedExpression &item) {
	return item.GetExpressionClass() == ExpressionClass::STAR;
}

static constexpr const char *SORTED = "lbx_sorted";

static bool HasModifier(const QueryNode &node, ResultModifierType type) {
	return std::any_of(node.modifiers.begin(), node.modifiers.end(), [&](auto &modifier) { return modifier->type == type; });
}

// The query as it is becomes the source of one that has these items.
static void Enclose(SelectNode &node, vector<Tree> items, vector<string> columns) {
	auto inner = make_uniq<SelectNode>();
	inner->select_list = std::move(node.select_list);
	inner->from_table = std::move(node.from_table);
	inner->where_clause = std::move(node.where_clause);
	inner->groups = std::move(node.groups);
	inner->having = std::move(node.having);
	inner->qualify = std::move(node.qualify);
	inner->aggregate_handling = node.aggregate_handling;
	inner->sample = std::move(node.sample);
	inner->modifiers = std::move(node.modifiers);
	auto statement = make_uniq<SelectStatement>();
	statement->node = std::move(inner);
	auto source = make_uniq<SubqueryRef>(std::move(statement), SORTED);
	source->column_name_alias = std::move(columns);
	node.select_list = std::move(items);
	node.from_table = std::move(source);
	node.groups = GroupByNode();
	node.aggregate_handling = AggregateHandling::STANDARD_HANDLING;
	node.modifiers.clear();
}

// Takes the late items out of a list without stars, whose places stay, and gives the list of the query around it.
static vector<Tree> Lifted(vector<Tree> &list, const std::function<bool(const ParsedExpression &)> &is_late, vector<string> &columns) {
	vector<Tree> items;
	for (idx_t i = 0; i < list.size(); i++) {
		columns.push_back("lbx_column_" + std::to_string(i));
		auto name = list[i]->GetName();
		if (is_late(*list[i])) {
			items.push_back(std::exchange(list[i], make_uniq<ConstantExpression>(Value())));
		} else {
			items.push_back(make_uniq<ColumnRefExpression>(columns[i], SORTED));
		}
		items[i]->SetAlias(name);
	}
	return items;
}

static bool Contains(const ParsedExpression &expression, const std::function<bool(const ParsedExpression &)> &is_wanted) {
	bool is_found = is_wanted(expression);
	ParsedExpressionIterator::EnumerateChildren(expression, [&](const ParsedExpression &child) { is_found = is_found || Contains(child, is_wanted); });
	return is_found;
}

// Whether a key of ORDER BY, GROUP BY or DISTINCT ON may need the rows that the items make.
static bool NeedsRows(const ParsedExpression &key, const vector<Tree> &list, bool has_star) {
	if (key.GetExpressionClass() == ExpressionClass::CONSTANT && key.Cast<ConstantExpression>().value.type().IsIntegral()) {
		auto place = key.Cast<ConstantExpression>().value.GetValue<int64_t>();
		return has_star || place < 1 || place > static_cast<int64_t>(list.size()) || MakesRows(*list[place - 1]);
	}
	return MakesRows(key) || Contains(key, [&](const ParsedExpression &part) {
			   auto column = part.GetExpressionClass() == ExpressionClass::COLUMN_REF ? &part.Cast<ColumnRefExpression>() : nullptr;
			   return HasStar(part) || (column && !column->IsQualified() && std::any_of(list.begin(), list.end(), [&](const Tree &item) {
											return StringUtil::CIEquals(item->GetAlias(), column->GetColumnName()) && MakesRows(*item);
										}));
		   });
}

static bool MaySortFirst(const SelectNode &node, bool has_star) {
	vector<const ParsedExpression *> keys;
	for (auto &key : node.groups.group_expressions) {
		keys.push_back(key.get());
	}
	for (auto &modifier : node.modifiers) {
		if (modifier->type == ResultModifierType::ORDER_MODIFIER) {
			for (auto &order : modifier->Cast<OrderModifier>().orders) {
				keys.push_back(order.expression.get());
			}
		} else if (modifier->type == ResultModifierType::DISTINCT_MODIFIER) {
			auto &targets = modifier->Cast<DistinctModifier>().distinct_on_targets;
			if (targets.empty()) {
				return false;
			}
			for (auto &target : targets) {
				keys.push_back(target.get());
			}
		}
	}
	auto &list = node.select_list;
	// The places of items behind a star are not known here.
	auto first = std::find_if(list.begin(), list.end(), [](const Tree &item) { return MakesRows(*item); });
	auto is_odd = [](const ParsedExpression &part) {
		// unnest(row) and unnest(list, max_depth := 2) may give several columns.
		auto call = part.GetExpressionClass() == ExpressionClass::FUNCTION ? &part.Cast<FunctionExpression>() : nullptr;
		return HasStar(part) || part.GetExpressionClass() == ExpressionClass::LAMBDA || (call && call->function_name == "unnest" && call->children.size() > 1);
	};
	return node.aggregate_handling == AggregateHandling::STANDARD_HANDLING && !node.qualify &&
	       std::none_of(first, list.end(), [&](const Tree &item) { return MakesRows(*item) ? Contains(*item, is_odd) : has_star; }) &&
	       std::none_of(keys.begin(), keys.end(), [&](auto key) { return NeedsRows(*key, list, has_star); });
}

// What an item needs of the source's rows is computed before they are sorted. Constants stay, since they take their types from their places.
static void MoveArguments(Tree &part, vector<Tree> &arguments) {
	if (MakesRows(*part)) {
		ParsedExpressionIterator::EnumerateChildren(*part, [&](Tree &child) { MoveArguments(child, arguments); });
	} else if (part->GetExpressionClass() != ExpressionClass::CONSTANT && part->GetExpressionClass() != ExpressionClass::PARAMETER) {
		auto name = "lbx_argument_" + std::to_string(arguments.size());
		arguments.push_back(std::exchange(part, make_uniq<ColumnRefExpression>(name, SORTED)));
		part->SetAlias(arguments.back()->GetAlias());
		arguments.back()->SetAlias(name);
	}
}

static void ShapeSortedItems(SelectNode &node) {
	auto &list = node.select_list;
	auto makes_rows = [](const Tree &item) { return MakesRows(*item); };
	bool has_star = std::any_of(list.begin(), list.end(), [](const Tree &item) { return HasStar(*item); });
	if (!HasModifier(node, ResultModifierType::ORDER_MODIFIER) || std::none_of(list.begin(), list.end(), makes_rows) || !MaySortFirst(node, has_star)) {
		return;
	}
	vector<string> columns;
	vector<Tree> items;
	if (has_star) {
		auto first = std::find_if(list.begin(), list.end(), makes_rows);
		items.push_back(make_uniq<StarExpression>());
		std::move(first, list.end(), std::back_inserter(items));
		list.erase(first, list.end());
	} else {
		items = Lifted(list, MakesRows, columns);
	}
	vector<Tree> arguments;
	for (auto &item : items) {
		if (MakesRows(*item)) {
			MoveArguments(item, arguments);
		}
	}
	for (auto &argument : arguments) {
		if (has_star) {
			items[0]->Cast<StarExpression>().exclude_list.insert(QualifiedColumnName(argument->GetAlias()));
		}
		list.push_back(std::move(argument));
	}
	// LIMIT counts the rows that are made.
	auto last = node.modifiers.back()->type == ResultModifierType::ORDER_MODIFIER ? nullptr : std::move(node.modifiers.back());
	node.modifiers.resize(node.modifiers.size() - (last != nullptr));
	Enclose(node, std::move(items), std::move(columns));
	if (last) {
		node.modifiers.push_back(std::move(last));
	}
}

static void ShapeSortedSets(TableRef &ref, optional_ptr<ClientContext> context) {
	if (ref.type == TableReferenceType::SUBQUERY) {
		ShapeSortedSets(*ref.Cast<SubqueryRef>().subquery->node, context);
	} else if (ref.type == TableReferenceType::JOIN) {
		ShapeSortedSets(*ref.Cast<JoinRef>().left, context);
		ShapeSortedSets(*ref.Cast<JoinRef>().right, context);
	}
}

void ShapeSortedSets(QueryNode &node, optional_ptr<ClientContext> context) {
	for (auto &entry : node.cte_map.map) {
		ShapeSortedSets(*entry.second->query->node, context);
	}
	if (node.type == QueryNodeType::SET_OPERATION_NODE) {
		for (auto &child : node.Cast<SetOperationNode>().children) {
			ShapeSortedSets(*child, context);
		}
	} else if (node.type == QueryNodeType::SELECT_NODE) {
		ShapeSortedSets(*node.Cast<SelectNode>().from_table, context);
		ShapeGroupedSets(node.Cast<SelectNode>(), context);
		ShapeSortedItems(node.Cast<SelectNode>());
	}
}

// f(..) WITH ORDINALITY: the engine counts the rows of its own functions alone.
void ShapeOrdinality(unique_ptr<TableRef> &ref) {
	auto &source = ref->Cast<TableFunctionRef>();
	if (source.with_ordinality != OrdinalityType::WITH_ORDINALITY || source.function->GetExpressionClass() != ExpressionClass::FUNCTION) {
		return;
	}
	auto function = source.function->Cast<FunctionExpression>().function_name;
	if (function == "unnest" || function == "generate_series" || function == "range") {
		return;
	}
	auto name = source.alias.empty() ? function : source.alias;
	auto columns = std::move(source.column_name_alias);
	source.column_name_alias.clear();
	source.with_ordinality = OrdinalityType::WITHOUT_ORDINALITY;
	auto place = make_uniq<WindowExpression>(ExpressionType::WINDOW_ROW_NUMBER, INVALID_CATALOG, INVALID_SCHEMA, "row_number");
	place->start = WindowBoundary::UNBOUNDED_PRECEDING;
	place->end = WindowBoundary::CURRENT_ROW_RANGE;
	place->SetAlias("ordinality");
	auto node = make_uniq<SelectNode>();
	node->select_list.push_back(make_uniq<StarExpression>());
	node->select_list.push_back(std::move(place));
	node->from_table = std::move(ref);
	auto statement = make_uniq<SelectStatement>();
	statement->node = std::move(node);
	auto made = make_uniq<SubqueryRef>(std::move(statement), name);
	made->column_name_alias = std::move(columns);
	ref = std::move(made);
}

} // namespace lbx
