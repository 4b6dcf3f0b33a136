// The binder puts a copy of an alias's expression, a view's query or a function's body wherever its name stands, so a
// short text can double the work with each line:
//
//   SELECT x AS c0, c0 + c0 AS c1, c1 + c1 AS c2, …
//
// The expanded size is counted on the parsed tree, before anything is copied. Only growth is limited, so a statement
// that is large as it is written passes.
#include "expansion.hpp"
#include "../dialect.hpp"
#include "Plugins/DuckDBScan/named.hpp"

#include "duckdb/catalog/catalog_entry/view_catalog_entry.hpp"
#include "duckdb/function/scalar_macro_function.hpp"
#include "duckdb/function/table_macro_function.hpp"
#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/query_node/list.hpp"
#include "duckdb/parser/statement/select_statement.hpp"
#include "duckdb/parser/tableref/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// Twice the depth at which the binder gives up by itself.
constexpr idx_t EXPANSION_DEPTH_MAX = 2000;
// Before it takes a name for an alias, the binder makes the error for a missing column, with suggestions. So many take
// it about half a second.
constexpr idx_t ALIAS_USES_MAX = 20'000;

struct TreeSize {
	double expanded = 1;
	double written = 1;
	// The part of the growth that is inside subqueries, whose expressions are limited one by one.
	double growth_in_queries = 0;

	TreeSize &operator+=(const TreeSize &other) {
		expanded += other.expanded;
		written += other.written;
		growth_in_queries += other.growth_in_queries;
		return *this;
	}
	double Growth() const { return expanded - written; }
};

// What names stand for in a query, or in a function's body.
struct NameScope {
	NameScope *outer = nullptr;
	optional_ptr<QueryNode> query;
	// The expanded sizes of a function's arguments.
	case_insensitive_map_t<double> parameters;
	case_insensitive_map_t<ParsedExpression *> aliases;
	// An alias does not stand for itself inside its own expression.
	unordered_set<const ParsedExpression *> open_aliases;
	std::optional<case_insensitive_set_t> columns;

	optional_ptr<CommonTableExpressionInfo> CommonTable(const BaseTableRef &table) {
		for (auto scope = this; scope && table.schema_name.empty(); scope = scope->outer) {
			if (scope->query && scope->query->cte_map.map.contains(table.table_name)) {
				return scope->query->cte_map.map[table.table_name].get();
			}
		}
		return nullptr;
	}
};

optional_ptr<CatalogEntry> RelationNamed(ClientContext &context, const BaseTableRef &table) {
	return Catalog::GetEntry(context, table.catalog_name, table.schema_name, UnnamedLookup(table.table_name),
	                         OnEntryNotFound::RETURN_NULL);
}

// The names that FROM certainly gives, which hide aliases.
class FromColumns {
public:
	FromColumns(ClientContext &context, NameScope &scope) : context(context), scope(scope) {}

	void Add(TableRef &ref) {
		names.insert(ref.column_name_alias.begin(), ref.column_name_alias.end());
		if (!ref.column_name_alias.empty() || ++visited > EXPANSION_DEPTH_MAX) {
			return;
		}
		if (ref.type == TableReferenceType::JOIN) {
			Add(*ref.Cast<JoinRef>().left);
			Add(*ref.Cast<JoinRef>().right);
		} else if (ref.type == TableReferenceType::SUBQUERY) {
			Add(*ref.Cast<SubqueryRef>().subquery->node, {});
		} else if (ref.type == TableReferenceType::BASE_TABLE) {
			AddNamed(ref.Cast<BaseTableRef>());
		}
	}

	case_insensitive_set_t names;

private:
	void AddNamed(BaseTableRef &table) {
		if (auto common = scope.CommonTable(table)) {
			return Add(*common->query->node, common->aliases);
		}
		auto entry = RelationNamed(context, table);
		if (entry && entry->type == CatalogType::VIEW_ENTRY) {
			Add(*entry->Cast<ViewCatalogEntry>().GetQuery().node, entry->Cast<ViewCatalogEntry>().aliases);
		} else if (entry && entry->type == CatalogType::TABLE_ENTRY) {
			for (auto &column : entry->Cast<TableCatalogEntry>().GetColumns().Logical()) {
				names.insert(column.Name());
			}
		}
	}

	void Add(QueryNode &node, const vector<string> &labels) {
		if (!labels.empty()) {
			names.insert(labels.begin(), labels.end());
		} else if (node.type == QueryNodeType::SET_OPERATION_NODE) {
			Add(*node.Cast<SetOperationNode>().children[0], {});
		} else if (node.type == QueryNodeType::SELECT_NODE) {
			for (auto &item : node.Cast<SelectNode>().select_list) {
				if (item->GetExpressionClass() == ExpressionClass::STAR) {
					Add(*node.Cast<SelectNode>().from_table);
				} else if (item->HasAlias()) {
					names.insert(item->GetAlias());
				} else if (item->GetExpressionClass() == ExpressionClass::COLUMN_REF) {
					names.insert(item->Cast<ColumnRefExpression>().GetColumnName());
				}
			}
		}
	}

	ClientContext &context;
	NameScope &scope;
	idx_t visited = 0;
};

class ExpansionCounter {
public:
	// Without `knows_columns` a name is taken for an alias wherever there is one, which needs fewer lookups.
	ExpansionCounter(ClientContext &context, bool knows_columns) : context(context), knows_columns(knows_columns) {}

	TreeSize Of(QueryNode &node, NameScope *outer) {
		Level level(*this);
		NameScope scope;
		scope.outer = outer;
		scope.query = &node;
		TreeSize size;
		for (auto &item : node.cte_map.map) {
			size += Of(*item.second->query->node, &scope);
		}
		if (node.type == QueryNodeType::SET_OPERATION_NODE) {
			for (auto &branch : node.Cast<SetOperationNode>().children) {
				size += Of(*branch, &scope);
			}
		} else if (node.type == QueryNodeType::RECURSIVE_CTE_NODE) {
			size += Of(*node.Cast<RecursiveCTENode>().left, &scope);
			size += Of(*node.Cast<RecursiveCTENode>().right, &scope);
		} else if (node.type == QueryNodeType::SELECT_NODE) {
			size += OfSelect(node.Cast<SelectNode>(), scope);
		}
		ParsedExpressionIterator::EnumerateQueryNodeModifiers(node, [&](Tree &key) { size += OfWhole(*key, scope); });
		if (size.Growth() > STATEMENT_GROWTH_MAX) {
			FailExpansion();
		}
		size.growth_in_queries = size.Growth();
		return size;
	}

private:
	// Bounds the stack and the time of the count itself.
	struct Level {
		explicit Level(ExpansionCounter &counter, bool is_expansion = false)
			: counter(counter), is_expansion(is_expansion) {
			counter.expansions += is_expansion;
			counter.expanded_nodes += counter.expansions > 0;
			if (++counter.depth > EXPANSION_DEPTH_MAX || counter.expanded_nodes > 2 * STATEMENT_GROWTH_MAX) {
				FailExpansion();
			}
		}
		~Level() {
			counter.depth--;
			counter.expansions -= is_expansion;
		}
		ExpansionCounter &counter;
		const bool is_expansion;
	};

	TreeSize OfSelect(SelectNode &select, NameScope &scope) {
		auto size = select.from_table ? Of(*select.from_table, scope) : TreeSize();
		for (auto &item : select.select_list) {
			if (item->HasAlias()) {
				scope.aliases[item->GetAlias()] = item.get();
			}
		}
		for (auto &item : select.select_list) {
			scope.open_aliases = {item.get()};
			size += OfWhole(*item, scope);
		}
		scope.open_aliases.clear();
		for (auto &key : select.groups.group_expressions) {
			size += OfWhole(*key, scope);
		}
		for (auto condition : {select.where_clause.get(), select.having.get(), select.qualify.get()}) {
			if (condition) {
				size += OfWhole(*condition, scope);
			}
		}
		return size;
	}

	TreeSize Of(TableRef &ref, NameScope &scope) {
		TreeSize size;
		switch (ref.type) {
		case TableReferenceType::JOIN: {
			auto &join = ref.Cast<JoinRef>();
			size += Of(*join.left, scope);
			size += Of(*join.right, scope);
			return join.condition ? size += OfWhole(*join.condition, scope) : size;
		}
		case TableReferenceType::SUBQUERY:
			return Of(*ref.Cast<SubqueryRef>().subquery->node, &scope);
		case TableReferenceType::SHOW_REF:
			return ref.Cast<ShowRef>().query ? Of(*ref.Cast<ShowRef>().query, &scope) : size;
		case TableReferenceType::PIVOT:
			for (auto &aggregate : ref.Cast<PivotRef>().aggregates) {
				size += OfWhole(*aggregate, scope);
			}
			return size += Of(*ref.Cast<PivotRef>().source, scope);
		case TableReferenceType::BASE_TABLE:
			size = {RELATION_NODES, RELATION_NODES};
			size.expanded += scope.CommonTable(ref.Cast<BaseTableRef>()) ? 0 : OfView(ref.Cast<BaseTableRef>());
			return size;
		case TableReferenceType::TABLE_FUNCTION:
			size = {RELATION_NODES, RELATION_NODES};
			break;
		case TableReferenceType::EXPRESSION_LIST:
			break;
		default:
			return size;
		}
		ParsedExpressionIterator::EnumerateTableRefChildren(ref, [&](Tree &child) { size += OfWhole(*child, scope); });
		return size;
	}

	// 0 for a table, and for a view inside itself, which the binder refuses.
	double OfView(BaseTableRef &table) {
		auto [known, is_new] = views.try_emplace({table.schema_name, table.table_name}, 0);
		auto entry = is_new ? RelationNamed(context, table) : nullptr;
		if (entry && entry->type == CatalogType::VIEW_ENTRY) {
			known->second = Of(*entry->Cast<ViewCatalogEntry>().GetQuery().node, nullptr).expanded;
		}
		return known->second;
	}

	TreeSize OfWhole(ParsedExpression &expression, NameScope &scope) {
		auto size = Of(expression, scope);
		if (size.Growth() - size.growth_in_queries > EXPRESSION_GROWTH_MAX) {
			FailExpansion();
		}
		return size;
	}

	TreeSize Of(ParsedExpression &expression, NameScope &scope) {
		Level level(*this);
		auto kind = expression.GetExpressionClass();
		if (kind == ExpressionClass::COLUMN_REF) {
			return {OfName(expression.Cast<ColumnRefExpression>(), scope), 1};
		}
		TreeSize size;
		std::vector<double> children;
		ParsedExpressionIterator::EnumerateChildren(expression, [&](ParsedExpression &child) {
			auto own = Of(child, scope);
			size += own;
			children.push_back(own.expanded);
		});
		if (kind == ExpressionClass::SUBQUERY) {
			size += Of(*expression.Cast<SubqueryExpression>().subquery->node, &scope);
		} else if (kind == ExpressionClass::BETWEEN) {
			// It becomes two comparisons.
			size.expanded += children[0];
		} else if (kind == ExpressionClass::FUNCTION) {
			size.expanded = std::max(size.expanded, OfCall(expression.Cast<FunctionExpression>(), children));
		}
		return size;
	}

	double OfName(ColumnRefExpression &column, NameScope &inner) {
		auto &name = column.GetColumnName();
		if (column.IsQualified() && !StringUtil::CIEquals(column.column_names[0], "alias")) {
			// A field of a parameter, or a column of a relation.
			auto scope = &inner;
			while (scope->outer) {
				scope = scope->outer;
			}
			auto parameter = scope->parameters.find(column.column_names[0]);
			return parameter == scope->parameters.end() ? 1 : parameter->second;
		}
		for (auto scope = &inner; scope; scope = scope->outer) {
			if (auto parameter = scope->parameters.find(name); parameter != scope->parameters.end()) {
				return parameter->second;
			}
			auto alias = scope->aliases.find(name);
			if (alias == scope->aliases.end() || scope->open_aliases.count(alias->second)) {
				continue;
			}
			if (!column.IsQualified() && IsColumn(name, *scope)) {
				return 1;
			}
			if (++alias_uses > ALIAS_USES_MAX) {
				throw TooComplex(StringUtil::Format("aliases are expanded more than %llu times", ALIAS_USES_MAX));
			}
			Level level(*this, true);
			scope->open_aliases.insert(alias->second);
			auto size = OfWhole(*alias->second, *scope);
			scope->open_aliases.erase(alias->second);
			return size.expanded;
		}
		return 1;
	}

	bool IsColumn(const string &name, NameScope &scope) {
		if (knows_columns && !scope.columns) {
			FromColumns found(context, scope);
			found.Add(*scope.query->Cast<SelectNode>().from_table);
			scope.columns = std::move(found.names);
		}
		return knows_columns && scope.columns->count(name);
	}

	// The largest body that may take the call's place; 0 where the function has none.
	double OfCall(FunctionExpression &call, const std::vector<double> &children) {
		auto entry = MacroOf(call);
		if (!entry || !open_macros.insert(entry.get()).second) {
			return 0;
		}
		Level level(*this, true);
		double most = 0;
		for (auto &macro : entry->macros) {
			if (call.children.size() > macro->parameters.size() ||
			    call.children.size() + macro->default_parameters.size() < macro->parameters.size()) {
				continue;
			}
			NameScope body;
			for (idx_t i = 0; i < call.children.size(); i++) {
				auto &own = macro->parameters[i]->Cast<ColumnRefExpression>().GetColumnName();
				body.parameters[own] = children[i];
				if (call.children[i]->HasAlias()) {
					body.parameters[call.children[i]->GetAlias()] = children[i];
				}
			}
			auto size = macro->type == MacroType::TABLE_MACRO
			                ? Of(*macro->Cast<TableMacroFunction>().query_node, &body)
			                : OfWhole(*macro->Cast<ScalarMacroFunction>().expression, body);
			most = std::max(most, size.expanded);
		}
		open_macros.erase(entry.get());
		return most;
	}

	optional_ptr<MacroCatalogEntry> MacroOf(const FunctionExpression &call) {
		auto &name = call.function_name;
		auto [known, is_new] = macros.try_emplace({call.schema, name}, nullptr);
		if (!is_new) {
			return known->second;
		}
		if (IsPostgresFunction(name) && call.schema != DEFAULT_SCHEMA) {
			auto entry = Catalog::GetSystemCatalog(context).GetEntry(
				context, "pg_catalog", EntryLookupInfo(CatalogType::MACRO_ENTRY, name), OnEntryNotFound::RETURN_NULL);
			bool is_macro = entry && entry->type == CatalogType::MACRO_ENTRY;
			return known->second = is_macro ? &entry->Cast<MacroCatalogEntry>() : nullptr;
		}
		for (auto type : {CatalogType::MACRO_ENTRY, CatalogType::TABLE_MACRO_ENTRY}) {
			if (!known->second && !call.schema.empty()) {
				known->second = FindMacro(context, call.schema + "." + name, type);
			}
			if (!known->second) {
				known->second = FindMacro(context, name, type);
			}
		}
		return known->second;
	}

	ClientContext &context;
	const bool knows_columns;
	idx_t depth = 0;
	idx_t expansions = 0;
	idx_t expanded_nodes = 0;
	idx_t alias_uses = 0;
	// By schema and name, as they are written.
	std::map<std::pair<string, string>, double> views;
	std::map<std::pair<string, string>, optional_ptr<MacroCatalogEntry>> macros;
	unordered_set<const MacroCatalogEntry *> open_macros;
};

idx_t CountCalls(const Expression &expression) {
	auto kind = expression.GetExpressionClass();
	// A lambda is taken apart only after its call is bound, and the iterator does not know it.
	if (kind == ExpressionClass::BOUND_LAMBDA || kind == ExpressionClass::BOUND_EXPANDED) {
		return 0;
	}
	idx_t count = kind == ExpressionClass::BOUND_FUNCTION;
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { count += CountCalls(child); });
	return count;
}

// Some functions copy an argument while they are bound, which the parsed tree does not show.
unique_ptr<Expression> CheckBoundCall(FunctionBindExpressionInput &input) {
	StopIfInterrupted(input.context);
	idx_t calls = 0;
	for (auto &argument : input.children) {
		calls += CountCalls(*argument);
	}
	if (calls > EXPRESSION_GROWTH_MAX) {
		FailExpansion();
	}
	return nullptr;
}

} // namespace

void FailExpansion() {
	throw TooComplex(StringUtil::Format(
		"expanding aliases, views and functions adds more than %llu nodes to an expression, or %llu to the statement",
		EXPRESSION_GROWTH_MAX, STATEMENT_GROWTH_MAX));
}

void RefuseExpansion(ClientContext &context, QueryNode &node) {
	try {
		ExpansionCounter(context, false).Of(node, nullptr);
	} catch (const TooComplex &) {
		ExpansionCounter(context, true).Of(node, nullptr);
	}
}

void WatchBinding(ScalarFunction &function) {
	if (!function.HasBindExpressionCallback()) {
		function.SetBindExpressionCallback(CheckBoundCall);
	}
}

} // namespace lbx
