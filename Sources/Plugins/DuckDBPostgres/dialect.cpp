#include "dialect.hpp"
#include "views.hpp"
#include "Plugins/DuckDBScan/named.hpp"
#include "functions/text/collation_keys.hpp"
#include "passes/collation_catalog.hpp"
#include "optimizer/optimizer.hpp"
#include "rewrites/expansion.hpp"
#include "rewrites/setting_calls.hpp"
#include "rewrites/shapes.hpp"

#include "duckdb/catalog/catalog_entry/view_catalog_entry.hpp"
#include "duckdb/function/table_macro_function.hpp"
#include "duckdb/parser/expression/cast_expression.hpp"
#include "duckdb/parser/expression/collate_expression.hpp"
#include "duckdb/parser/expression/columnref_expression.hpp"
#include "duckdb/parser/expression/function_expression.hpp"
#include "duckdb/parser/expression/operator_expression.hpp"
#include "duckdb/parser/expression/subquery_expression.hpp"
#include "duckdb/parser/expression/window_expression.hpp"
#include "duckdb/parser/parsed_data/copy_info.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/query_node/list.hpp"
#include "duckdb/parser/statement/copy_statement.hpp"
#include "duckdb/parser/statement/explain_statement.hpp"
#include "duckdb/parser/statement/select_statement.hpp"
#include "duckdb/parser/tableref/list.hpp"

namespace lbx {

using namespace duckdb;

shared_ptr<DialectState> DialectState::Of(ClientContext &context) {
	return context.registered_state->GetOrCreate<DialectState>("lbx_dialect", ConnectionState::Of(context));
}

// 1. What a query reads

namespace {

// Relations of a query, without the names of its own common table expressions.
struct Names {
	vector<reference<BaseTableRef>> tables;
	case_insensitive_set_t known;

	void Visit(QueryNode &node) {
		for (auto &entry : node.cte_map.map) {
			known.insert(entry.first);
		}
		ParsedExpressionIterator::EnumerateQueryNodeChildren(
		    node, [&](unique_ptr<ParsedExpression> &child) { Visit(*child); },
		    [&](TableRef &ref) {
			    if (ref.type == TableReferenceType::BASE_TABLE) {
				    tables.push_back(ref.Cast<BaseTableRef>());
			    }
		    });
	}

	void Visit(ParsedExpression &expression) {
		if (expression.GetExpressionClass() == ExpressionClass::SUBQUERY) {
			Visit(*expression.Cast<SubqueryExpression>().subquery->node);
		}
		ParsedExpressionIterator::EnumerateChildren(expression, [&](ParsedExpression &child) { Visit(child); });
	}
};

} // namespace

static DatasetTraits TraitsOf(ClientContext &context, BaseTableRef &table) {
	auto entry = Catalog::GetEntry(context, table.catalog_name, table.schema_name, UnnamedLookup(table.table_name), OnEntryNotFound::RETURN_NULL);
	auto has_other_precision = [](const vector<LogicalType> &types) {
		return std::any_of(types.begin(), types.end(), HasOtherPrecision);
	};
	if (!entry || entry->ParentCatalog().GetCatalogType() != "lbx") {
		// In a loader, a dataset is one of DuckDB's own views over its source.
		bool is_view = entry && entry->type == CatalogType::VIEW_ENTRY;
		auto columns = is_view ? entry->Cast<ViewCatalogEntry>().GetColumnInfo() : nullptr;
		return {false, columns && has_other_precision(columns->types)};
	}
	if (entry->type == CatalogType::VIEW_ENTRY) {
		return entry->Cast<ViewEntry>().Traits(); // found out when it was looked up
	}
	auto &dataset = entry->Cast<RelationEntry>().relation.snapshot;
	return {dataset && !dataset->is_postgres, dataset && has_other_precision(dataset->types)};
}

DatasetTraits TraitsOf(ClientContext &context, QueryNode &node) {
	// Looking a view up comes here again, for each of the views behind it as often as they are named.
	static thread_local idx_t depth = 0, queries = 0;
	queries = depth == 0 ? 0 : queries + 1;
	StopIfInterrupted(context);
	if (queries > STATEMENT_GROWTH_MAX / RELATION_NODES) {
		FailExpansion();
	}
	struct Nested {
		Nested() { depth++; }
		~Nested() { depth--; }
	} nested;
	DatasetTraits all;
	Names names;
	names.Visit(node);
	for (BaseTableRef &table : names.tables) {
		bool is_own = table.schema_name.empty() && names.known.count(table.table_name);
		auto traits = is_own ? DatasetTraits() : TraitsOf(context, table);
		all.duckdb_dialect |= traits.duckdb_dialect;
		all.other_precision |= traits.other_precision;
	}
	return all;
}

// 2. Calls

optional_ptr<MacroCatalogEntry> FindMacro(ClientContext &context, const string &name, CatalogType type) {
	auto entry = Drafts::Find(context, type, name);
	return entry ? &entry->Cast<MacroCatalogEntry>() : nullptr;
}

namespace {

class Translator {
public:
	Translator(bool is_postgres, lbx_day_order order, optional_ptr<ClientContext> context, bool keeps_sets, bool is_exact, std::string_view source)
		: is_postgres(is_postgres), order(order), context(context), keeps_sets(keeps_sets), is_exact(is_exact), source(source) {}

	void Visit(QueryNode &node) {
		if (is_postgres) {
			NameColumns(node);
		}
		ShapeQuery(node);
		ParsedExpressionIterator::EnumerateQueryNodeChildren(
		    node, [&](unique_ptr<ParsedExpression> &child) { Visit(child); }, [&](TableRef &ref) { Visit(ref); });
		if (is_postgres && !keeps_sets) {
			ShapeSortedSets(node, context);
		}
	}

private:
	void Visit(unique_ptr<ParsedExpression> &expression) {
		// Some shapes copy their operands, which are visited afterwards.
		if (++visited > STATEMENT_GROWTH_MAX + source.size()) {
			FailExpansion();
		}
		ShapeLongList(expression, folds_lists);
		ShapeCollate(expression);
		MarkCastOfText(*expression);
		Unqualify(*expression);
		if (expression->GetExpressionClass() == ExpressionClass::FUNCTION) {
			ShapeSymmetric(expression);
		}
		if (is_postgres) {
			Shape(expression);
		} else {
			ShapeDecimalParameter(*expression);
			ShapeNegativeZero(expression);
			if (!keeps_sets) {
				BorrowFromPostgres(expression);
			}
		}
		switch (expression->GetExpressionClass()) {
		case ExpressionClass::FUNCTION: {
			auto &call = expression->Cast<FunctionExpression>();
			if (call.export_state) {
				// A state may point into memory that is gone when it is read again.
				throw NotImplementedException("%s", "LBX-0002: the state of an aggregate cannot be taken out of it (EXPORT_STATE)\n"
				                                    "Compute the aggregate over the rows, or keep sums and counts and add them up.");
			}
			Direct(call.function_name, call.catalog, call.schema);
			break;
		}
		case ExpressionClass::WINDOW: {
			auto &call = expression->Cast<WindowExpression>();
			// DuckDB's count(*) is the frame's end less its start, which is negative for some empty frames.
			if (call.start == call.end && call.start_expr && call.children.empty() && !call.filter_expr &&
			    (call.function_name == "count" || call.function_name == "count_star")) {
				call.filter_expr = make_uniq<ConstantExpression>(Value::BOOLEAN(true));
			}
			Direct(call.function_name, call.catalog, call.schema);
			break;
		}
		case ExpressionClass::SUBQUERY:
			Visit(*expression->Cast<SubqueryExpression>().subquery->node);
			break;
		default:
			break;
		}
		ParsedExpressionIterator::EnumerateChildren(*expression,
		                                            [&](unique_ptr<ParsedExpression> &child) { Visit(child); });
		ShapeAfterChildren(expression);
	}

	void ShapeAfterChildren(unique_ptr<ParsedExpression> &expression) {
		if (expression->GetExpressionClass() == ExpressionClass::FUNCTION) {
			if (context && is_postgres && !keeps_sets) {
				ShapeDrawnArguments(expression->Cast<FunctionExpression>(), *context);
			}
			MakeJson<FunctionExpression>(expression);
			GatherRanges(expression);
		} else if (is_postgres && expression->GetExpressionClass() == ExpressionClass::WINDOW) {
			MakeJson<WindowExpression>(expression);
		}
		if (context && expression->GetExpressionClass() == ExpressionClass::CAST) {
			CheckDomain(expression);
		}
		if (context && !keeps_sets && expression->GetExpressionClass() == ExpressionClass::CAST) {
			ShapeObjectName(expression);
		}
		if (is_postgres && !keeps_sets) {
			ShapeFieldsTest(expression);
		}
		if (is_postgres && !keeps_sets && expression->GetExpressionClass() == ExpressionClass::CAST) {
			ShapeReal(*expression);
			ShapeDimensions(expression);
		}
		if (!keeps_sets) {
			ShapeNumericOrder(expression);
		}
		if (is_postgres && !keeps_sets && expression->GetExpressionType() == ExpressionType::GROUPING_FUNCTION) {
			expression = Wrapped("lbx_integer", std::move(expression));
		}
		if (is_postgres && !keeps_sets) {
			ShapeOverRows(expression);
		}
	}

	void Shape(unique_ptr<ParsedExpression> &expression) {
		if (is_exact) {
			ShapeGatheredScales(*expression);
		}
		ShapeRowOperands(expression);
		switch (expression->GetExpressionClass()) {
		case ExpressionClass::FUNCTION:
			ShapeArguments(expression->Cast<FunctionExpression>(), context);
			ShapeCall(expression->Cast<FunctionExpression>());
			ShapeMatch(expression);
			ShapeOperands(expression->Cast<FunctionExpression>());
			break;
		case ExpressionClass::CONSTANT:
			ShapeNumber(expression);
			if (!keeps_sets) {
				ShapeExactNumber(expression, source);
			}
			break;
		case ExpressionClass::COMPARISON:
			ParsedExpressionIterator::EnumerateChildren(*expression, ShapeSeriesValue);
			ShapeRows(expression);
			if (expression->GetExpressionClass() == ExpressionClass::COMPARISON) {
				ShapeRowQuery(expression);
			}
			break;
		case ExpressionClass::WINDOW:
			ShapeWindow(expression->Cast<WindowExpression>());
			break;
		case ExpressionClass::SUBQUERY:
			ShapeAny(expression);
			ShapeOuterMembership(expression);
			if (context && expression->GetExpressionClass() == ExpressionClass::SUBQUERY && ShapeScalar(expression, *context)) {
				Shape(expression);
			}
			break;
		case ExpressionClass::OPERATOR:
			ShapeOperator(expression);
			break;
		case ExpressionClass::CAST:
			if (auto &cast = expression->Cast<CastExpression>(); CallOf(*cast.child, "generate_series") && !StringUtil::EndsWith(cast.cast_type.ToString(), "]")) {
				ShapeSeriesValue(cast.child);
			}
			ShapeCast(expression, order);
			break;
		default:
			break;
		}
	}

	// Users' functions have one name space, in which one whose name was taken is "schema.name". Where the word is no schema, x.f() is the engine's f(x).
	void Unqualify(ParsedExpression &expression) {
		auto call = context && expression.GetExpressionClass() == ExpressionClass::FUNCTION ? &expression.Cast<FunctionExpression>() : nullptr;
		if (!call || call->schema.empty() || call->schema == DEFAULT_SCHEMA || call->schema == "pg_catalog" || !call->catalog.empty()) {
			return;
		}
		auto &catalog = Catalog::GetCatalog(*context, INVALID_CATALOG);
		// The connection that translates streams has another default catalog, but the same macros.
		if (auto own = call->schema + "." + call->function_name; FindMacro(*context, own, CatalogType::MACRO_ENTRY)) {
			call->function_name = own;
			call->schema.clear();
		} else if (catalog.GetCatalogType() == "lbx" &&
		           catalog.GetSchema(*context, call->schema, OnEntryNotFound::RETURN_NULL)) {
			call->schema.clear();
		}
	}

	// x COLLATE "lbx:C" becomes lbx_collate(x, 'C'), since the engine knows only its own collations.
	static void ShapeCollate(unique_ptr<ParsedExpression> &expression) {
		if (expression->GetExpressionClass() != ExpressionClass::COLLATE) {
			return;
		}
		auto &clause = expression->Cast<CollateExpression>();
		if (clause.collation.rfind(COLLATE_PREFIX, 0) == 0) {
			auto call = Wrapped(COLLATE_MARKER, std::move(clause.child));
			call->Cast<FunctionExpression>().children.push_back(Text(clause.collation.substr(COLLATE_PREFIX.size())));
			call->SetAlias(clause.GetAlias());
			expression = std::move(call);
		}
	}

	// The binder drops the cast in path::text, which says that the text is meant, and not a value of the source's type.
	void MarkCastOfText(ParsedExpression &expression) {
		if (!context || keeps_sets || expression.GetExpressionClass() != ExpressionClass::CAST) {
			return;
		}
		auto &child = expression.Cast<CastExpression>().child;
		if (child->GetExpressionClass() == ExpressionClass::COLUMN_REF &&
		    CollationCatalog::OfDatabase(*context).HasLostType(child->Cast<ColumnRefExpression>().GetColumnName())) {
			child = Wrapped(COLLATE_MARKER, std::move(child));
			child->Cast<FunctionExpression>().children.push_back(Text(""));
		}
	}

	static string OwnName(const string &function) { return function.substr(function.rfind('.') + 1); }

	// The session makes a macro of what a domain asks of its values.
	void CheckDomain(unique_ptr<ParsedExpression> &expression) {
		auto named = NamedType(expression->Cast<CastExpression>().cast_type);
		string prefix = "lbx_domain_";
		while (named && StringUtil::CIEquals(named->GetTypeName(), "list") && named->GetChildren().size() == 1 &&
		       named->GetChildren()[0]->GetExpressionClass() == ExpressionClass::TYPE) {
			named = &named->GetChildren()[0]->Cast<TypeExpression>();
			prefix = "lbx_domain_elements ";
		}
		auto macro = named ? prefix + named->GetTypeName() : string();
		if (named && FindMacro(*context, macro, CatalogType::MACRO_ENTRY)) {
			expression = Wrapped(macro.c_str(), std::move(expression));
		}
	}

	// 'x'::regtype: a cast knows what is committed alone, a function also what its transaction has made.
	void ShapeObjectName(unique_ptr<ParsedExpression> &expression) {
		auto &cast = expression->Cast<CastExpression>();
		auto named = ConstantText(*cast.child) ? NamedType(cast.cast_type) : nullptr;
		auto name = named ? StringUtil::Lower(named->GetTypeName()) : string();
		if (name == "regtype" || name == "regproc" || name == "regnamespace") {
			auto own = Wrapped(("to_" + name).c_str(), cast.child->Copy());
			auto alias = expression->GetAlias();
			expression->ClearAlias();
			expression = make_uniq<OperatorExpression>(ExpressionType::OPERATOR_COALESCE, std::move(own), std::move(expression));
			expression->SetAlias(alias);
		}
	}

	static void ShapeOperator(unique_ptr<ParsedExpression> &expression) {
		switch (expression->GetExpressionType()) {
		case ExpressionType::OPERATOR_IS_NULL:
		case ExpressionType::OPERATOR_IS_NOT_NULL:
			return ShapeNullTest(expression);
		case ExpressionType::ARRAY_CONSTRUCTOR:
			return ParsedExpressionIterator::EnumerateChildren(*expression, ShapeSeriesValue);
		case ExpressionType::ARRAY_SLICE:
			return ShapeSlices(expression);
		case ExpressionType::ARRAY_EXTRACT:
			ShapeSeriesValue(expression->Cast<OperatorExpression>().children.back());
			return ShapeSubscript(expression);
		default:
			return ShapeRowList(expression);
		}
	}

	// Aggregates that make JSON gather a list, which is written when it is whole: the engine's own functions take no order.
	template <class CALL>
	void MakeJson(unique_ptr<ParsedExpression> &expression) {
		static const case_insensitive_map_t<const char *> makers = {{"jsonb_agg", "lbx_json_agg"},
		                                                            {"json_group_array", "lbx_json_agg"},
		                                                            {"jsonb_object_agg", "lbx_json_object_agg"},
		                                                            {"json_group_object", "lbx_json_object_agg"}};
		auto &call = expression->Cast<CALL>();
		auto maker = makers.find(call.function_name);
		if (maker == makers.end() || !call.schema.empty()) {
			return;
		}
		bool is_jsonb = StringUtil::StartsWith(StringUtil::Lower(call.function_name), "jsonb");
		bool is_plain = !is_postgres && !is_jsonb; // written as DuckDB does
		if (is_plain && call.children.size() == 2) {
			return;
		}
		if (call.children.size() != (StringUtil::Contains(maker->second, "object") ? 2 : 1)) {
			Fail(failures::INVALID_OPTION, "42883",
			     "a JSON aggregate got " + std::to_string(call.children.size()) + " arguments\nArrays take a value, objects a key and a value.");
		}
		call.catalog = SYSTEM_CATALOG;
		call.schema = DEFAULT_SCHEMA;
		call.function_name = "list";
		if (call.children.size() == 2) {
			auto pair = make_uniq<FunctionExpression>("row", std::move(call.children));
			call.children.clear();
			call.children.push_back(std::move(pair));
		}
		expression = Wrapped(is_plain ? "to_json" : maker->second, std::move(expression));
		if (is_jsonb) {
			expression = Wrapped("lbx_jsonb", std::move(expression));
		}
	}

	static void GatherRanges(unique_ptr<ParsedExpression> &expression) {
		auto &name = expression->Cast<FunctionExpression>().function_name;
		if (name == "range_agg" || name == "range_intersect_agg") {
			expression = Wrapped(("lbx_" + std::exchange(name, "list")).c_str(), std::move(expression));
		}
	}

	// Called for what is inside others too; expressions in them were visited.
	void Visit(TableRef &ref) {
		if (ref.type == TableReferenceType::SUBQUERY) {
			is_visited = true;
			ShapeQuery(*ref.Cast<SubqueryRef>().subquery->node);
			is_visited = false;
		} else if (ref.type == TableReferenceType::SHOW_REF && ref.Cast<ShowRef>().query) {
			Visit(*ref.Cast<ShowRef>().query);
		}
	}

	// The rewriter writes operators that DuckDB's grammar lacks, or binds otherwise, behind a backtick. What the grammar makes of
	// words (EXTRACT, OVERLAY, SUBSTRING .. FROM) stands in schema main.
	void Direct(string &name, string &catalog, string &schema) {
		// The rewriter does not see the arrow in j->-1.
		name = name == "->" || name == "->>" ? "`" + name : name;
		if (name == "every") {
			name = "bool_and";
		} else if (!is_postgres && name == "`->") {
			name = "json_extract";
		} else if (!is_postgres && name == "`->>") {
			name = "json_extract_string";
		} else if (!is_postgres && name == "`~=") {
			name = "regexp_full_match";
		} else if (!is_postgres && name == "`!~=") {
			name = "lbx_differs";
			catalog = SYSTEM_CATALOG;
			schema = "pg_catalog";
		} else if (is_postgres && (schema.empty() || schema == DEFAULT_SCHEMA) && IsPostgresFunction(name)) {
			name = !schema.empty() && name == "date_part" ? "extract" : name;
			catalog = SYSTEM_CATALOG;
			schema = "pg_catalog";
		}
	}

	void ShapeQuery(QueryNode &node) {
		ShapeWalks(node);
		if (!is_postgres) {
			return;
		}
		if (context && !keeps_sets) {
			ShapeHiddenTables(node, *context);
		}
		if (!keeps_sets) {
			ShapeScales(node);
			ShapeDistinct(node);
		}
		for (auto &modifier : node.modifiers) {
			if (modifier->type == ResultModifierType::ORDER_MODIFIER) {
				PlaceNulls(modifier->Cast<OrderModifier>().orders);
				for (auto &key : modifier->Cast<OrderModifier>().orders) {
					ShapeRowMembership(key.expression);
				}
			}
		}
		for (auto &entry : node.cte_map.map) {
			ShapeQuery(*entry.second->query->node);
		}
		if (node.type == QueryNodeType::SET_OPERATION_NODE) {
			for (auto &child : node.Cast<SetOperationNode>().children) {
				ShapeQuery(*child);
			}
		} else if (node.type == QueryNodeType::RECURSIVE_CTE_NODE) {
			ShapeQuery(*node.Cast<RecursiveCTENode>().left);
			ShapeAnchor(*node.Cast<RecursiveCTENode>().left);
			ShapeQuery(*node.Cast<RecursiveCTENode>().right);
		} else if (node.type == QueryNodeType::SELECT_NODE) {
			vector<string> hidden;
			ShapeFrom(node.Cast<SelectNode>().from_table, hidden);
			if (context && !keeps_sets) {
				ShapeAnchoredCalls(node.Cast<SelectNode>(), *context, hidden);
				ShapeCalledFields(node.Cast<SelectNode>(), *context, hidden);
			}
			HideColumns(node.Cast<SelectNode>(), hidden);
			for (auto &item : node.Cast<SelectNode>().select_list) {
				ShapeRowMembership(item);
			}
			ShapeStar(node.Cast<SelectNode>());
			ShapeWholeRows(node.Cast<SelectNode>());
			ShapeOwnScales(node.Cast<SelectNode>());
			if (!keeps_sets) {
				ShapeOuterLimit(node.Cast<SelectNode>(), is_visited);
				ShapeOuterWindows(node.Cast<SelectNode>());
				ShapeGroups(node.Cast<SelectNode>());
			}
		}
	}

	// A function of values in FROM, as lower('A'), gives one row with one column of its name.
	void ShapeFrom(unique_ptr<TableRef> &ref, vector<string> &hidden) {
		if (!ref) {
			return;
		}
		if (ref->type == TableReferenceType::JOIN) {
			ShapeFrom(ref->Cast<JoinRef>().left, hidden);
			if (!keeps_sets) {
				ShapeOuterJoin(*ref, context);
			}
			auto added = keeps_sets ? string() : ShapeSet(*ref, sets);
			if (!added.empty()) {
				sets++;
				hidden.push_back(added);
			}
			ShapeFrom(ref->Cast<JoinRef>().right, hidden);
			return;
		}
		if (ref->type != TableReferenceType::TABLE_FUNCTION) {
			return;
		}
		auto &called = *ref->Cast<TableFunctionRef>().function;
		Unqualify(called);
		if (auto own = called.GetExpressionClass() == ExpressionClass::FUNCTION ? called.Cast<FunctionExpression>().function_name : string();
		    ref->alias.empty() && (OwnName(own) != own || (context && FindMacro(*context, own, CatalogType::TABLE_MACRO_ENTRY)))) {
			ref->alias = OwnName(own);
		}
		ShapeSeries(ref);
		if (ref->type == TableReferenceType::TABLE_FUNCTION && !keeps_sets) {
			ShapeOrdinality(ref);
		}
		if (!context || ref->type != TableReferenceType::TABLE_FUNCTION) {
			return;
		}
		auto &source = ref->Cast<TableFunctionRef>();
		if (!keeps_sets && source.function->GetExpressionClass() == ExpressionClass::FUNCTION) {
			ShapeDrawnBounds(source.function->Cast<FunctionExpression>(), *context);
		}
		if (!source.alias.empty() && source.column_name_alias.empty() && GivesValues(source)) {
			source.column_name_alias.push_back(source.alias);
		}
		if (source.subquery || source.function->GetExpressionClass() != ExpressionClass::FUNCTION || !IsOfValues(source.function->Cast<FunctionExpression>())) {
			return;
		}
		auto name = ref->alias.empty() ? source.function->Cast<FunctionExpression>().function_name : ref->alias;
		source.function->SetAlias(name);
		if (is_visited) {
			Visit(source.function);
		}
		auto node = make_uniq<SelectNode>();
		node->select_list.push_back(std::move(source.function));
		node->from_table = make_uniq<EmptyTableRef>();
		auto statement = make_uniq<SelectStatement>();
		statement->node = std::move(node);
		auto made = make_uniq<SubqueryRef>(std::move(statement), name);
		made->column_name_alias = source.column_name_alias;
		ref = std::move(made);
	}

	// Whether a macro's rows are one column that is named after the macro: an alias of the relation is that column's, too.
	bool GivesValues(const TableFunctionRef &source) {
		auto call = source.function->GetExpressionClass() == ExpressionClass::FUNCTION ? &source.function->Cast<FunctionExpression>() : nullptr;
		auto entry = call ? FindMacro(*context, call->function_name, CatalogType::TABLE_MACRO_ENTRY) : nullptr;
		auto node = entry ? entry->macros[0]->Cast<TableMacroFunction>().query_node.get() : nullptr;
		auto list = node && node->type == QueryNodeType::SELECT_NODE ? &node->Cast<SelectNode>().select_list : nullptr;
		return list && list->size() == 1 && (*list)[0]->GetAlias() == OwnName(call->function_name);
	}

	bool IsOfValues(const FunctionExpression &call) {
		auto knows = [&](CatalogType type) {
			if (Drafts::IsDropped(*context, type, call.function_name)) {
				return false;
			}
			auto entry = Catalog::GetEntry(*context, call.catalog, call.schema, EntryLookupInfo(type, call.function_name), OnEntryNotFound::RETURN_NULL);
			return entry && (type == CatalogType::SCALAR_FUNCTION_ENTRY) == (entry->type == CatalogType::SCALAR_FUNCTION_ENTRY || entry->type == CatalogType::MACRO_ENTRY);
		};
		bool repeats_text = call.function_name == "repeat" && !call.children.empty() && ConstantText(*call.children[0]);
		return repeats_text || (knows(CatalogType::SCALAR_FUNCTION_ENTRY) && !knows(CatalogType::TABLE_FUNCTION_ENTRY));
	}

	const bool is_postgres;
	const lbx_day_order order;
	// nullptr where nothing can be looked up.
	optional_ptr<ClientContext> context;
	const bool keeps_sets;
	const bool is_exact;
	const std::string_view source;
	// Only in a statement: a view or a function keeps its tree for sessions in any mode.
	const bool folds_lists = context && !keeps_sets && !source.empty() && !IsReferenceMode(*context);
	// The expressions of the query at hand were visited.
	bool is_visited = false;
	idx_t sets = 0;
	idx_t visited = 0;
};

} // namespace

void Translate(QueryNode &node, bool is_postgres, optional_ptr<ClientContext> context) {
	Translator(is_postgres, LBX_MONTH_FIRST, context, false, true, {}).Visit(node);
}

optional_ptr<QueryNode> QueryOf(SQLStatement &statement) {
	switch (statement.type) {
	case StatementType::SELECT_STATEMENT:
		return statement.Cast<SelectStatement>().node.get();
	case StatementType::EXPLAIN_STATEMENT:
		return QueryOf(*statement.Cast<ExplainStatement>().stmt);
	case StatementType::COPY_STATEMENT:
		return statement.Cast<CopyStatement>().info->select_statement.get();
	default:
		return nullptr;
	}
}

bool Translate(ClientContext &context, SQLStatement &statement, lbx_dialect dialect, lbx_day_order order, bool keeps_sets, bool is_exact) {
	auto node = QueryOf(statement);
	if (!node || dialect == LBX_DIALECT_NONE || dialect == LBX_DIALECT_TRANSLATED) {
		return dialect == LBX_DIALECT_POSTGRES || dialect == LBX_DIALECT_TRANSLATED;
	}
	if (StringUtil::Contains(statement.query, "lbx_set_config")) {
		GuardSettingCalls(*node);
	}
	RefuseRepetition(context, *node);
	if (!keeps_sets) {
		RefuseExpansion(context, *node);
	}
	auto traits = keeps_sets && dialect != LBX_DIALECT_AUTO ? DatasetTraits() : TraitsOf(context, *node);
	bool is_postgres = dialect == LBX_DIALECT_POSTGRES || (dialect == LBX_DIALECT_AUTO && !traits.duckdb_dialect);
	Translator(is_postgres, order, &context, keeps_sets, is_exact, statement.query).Visit(*node);
	if (!keeps_sets && traits.other_precision) {
		AlignTimestamps(*node);
	}
	if (!keeps_sets && !is_postgres) {
		NameColumnsIfWanted(context, *node);
	}
	return is_postgres;
}

bool DialectState::IsPostgres(ClientContext &context) {
	if (prepares_postgres) {
		return *prepares_postgres;
	}
	if (dialect != LBX_DIALECT_AUTO) {
		return dialect == LBX_DIALECT_POSTGRES || dialect == LBX_DIALECT_TRANSLATED;
	}
	std::lock_guard guard(deciding);
	if (!is_bound_postgres) {
		auto node = bound ? QueryOf(*bound) : nullptr;
		is_bound_postgres = node && !TraitsOf(context, *node).duckdb_dialect;
	}
	return *is_bound_postgres;
}

} // namespace lbx
