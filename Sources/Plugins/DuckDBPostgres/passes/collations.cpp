// Orders text by its collation, in a database that has the collations of a source:
//
//   ORDER BY name          ORDER BY key(name)
//   name < 'M'             key(name) < key('M')
//   max(name)              text(max(key(name)))
//
// It runs right after binding. So statistics, indexes, rollups, top-N and stored subqueries never see such a text being
// ordered, only a key whose bytes are in the right order, and need not know of collations. Equality stays on the texts.
//
// An expression's collation follows PostgreSQL: a COLLATE clause beats a column's own collation, which beats the
// default. Relations that are not the source's have the order of bytes, and a statement that reads only those is left
// alone, since the session may run it without the engine.
#include "collations.hpp"
#include "../dialect.hpp"
#include "../functions/binding.hpp"
#include "../functions/numeric/open_type.hpp"
#include "../functions/text/collation_keys.hpp"
#include "Plugins/DuckDBScan/scan.hpp"

#include "duckdb/catalog/catalog_entry/macro_catalog_entry.hpp"
#include "duckdb/common/type_visitor.hpp"
#include "duckdb/function/scalar_macro_function.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/planner/column_binding_map.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"
#include "duckdb/planner/operator/list.hpp"
#include "duckdb/planner/operator/logical_dependent_join.hpp"

namespace lbx {

using namespace duckdb;

namespace {

constexpr std::string_view BY_BYTES = "C";

struct Collation {
	enum Strength { DEFAULT, COLUMN, CLAUSE };

	Strength strength = DEFAULT;
	// Empty for the default.
	string name;

	void Merge(const Collation &other) {
		if (other.strength > strength) {
			*this = other;
		}
	}
};

// The text of the macro lbx_collations, which DatabaseCollations.swift writes:
//
//   default ␞ schema ␟ relation ␞ schema ␟ relation ␟ column ␟ collation ␞ …
//
// It has every relation of the source, and the columns whose collation is not the default.
class SourceCollations {
public:
	explicit SourceCollations(std::string_view text) : text(text) {}

	std::string_view Default() const { return text.substr(0, text.find(RECORD)); }
	bool Has(const ScanBindData &scan) const { return text.find(Path(scan) + RECORD) != text.npos; }

	Collation Of(const ScanBindData &scan, const string &column) const {
		auto path = Path(scan) + FIELD + column + FIELD;
		auto start = text.find(path);
		if (start == text.npos) {
			return {};
		}
		auto rest = text.substr(start + path.size());
		return {Collation::COLUMN, string(rest.substr(0, rest.find(RECORD)))};
	}

private:
	static constexpr char RECORD = '\x1E';
	static constexpr char FIELD = '\x1F';

	// Of two names that differ only in case, the engine has one with a suffix behind a word joiner.
	static string Path(const ScanBindData &scan) {
		auto schema = scan.schema == "main" ? string("public") : scan.schema;
		return RECORD + schema + FIELD + scan.name.substr(0, scan.name.find("\xE2\x81\xA0"));
	}

	const std::string_view text;
};

const ScanBindData *ScanOfSource(LogicalOperator &op, const SourceCollations &source) {
	if (op.type != LogicalOperatorType::LOGICAL_GET || op.Cast<LogicalGet>().function.name != "lbx_scan") {
		return nullptr;
	}
	auto &scan = op.Cast<LogicalGet>().bind_data->Cast<ScanBindData>();
	return source.Has(scan) ? &scan : nullptr;
}

struct CollationSurvey {
	const SourceCollations &source;
	bool has_collations = false;
	bool requires_bytes = false;

	void Visit(LogicalOperator &op) {
		has_collations |= ScanOfSource(op, source) != nullptr;
		for (auto &child : op.children) {
			Visit(*child);
		}
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *root) {
			ExpressionIterator::EnumerateExpression(*root, [&](Expression &part) {
				has_collations |= IsCallOf(part, COLLATE_MARKER);
				requires_bytes |= IsCallOf(part, BYTE_ORDER_MARKER);
				if (part.GetExpressionClass() == ExpressionClass::BOUND_SUBQUERY) {
					Visit(*part.Cast<BoundSubqueryExpression>().subquery.plan);
				}
			});
		});
	}
};

bool IsOrdering(ExpressionType type) {
	return type == ExpressionType::COMPARE_LESSTHAN || type == ExpressionType::COMPARE_LESSTHANOREQUALTO ||
	       type == ExpressionType::COMPARE_GREATERTHAN || type == ExpressionType::COMPARE_GREATERTHANOREQUALTO;
}

bool HoldsText(const LogicalType &type) {
	return TypeVisitor::Contains(type, [](const LogicalType &part) {
		return part.id() == LogicalTypeId::VARCHAR && (!part.HasAlias() || part.GetAlias() == "citext");
	});
}

// Not a value of another type that the engine holds or compares as text, nor one under a collation of DuckDB's.
bool IsPlainText(const Expression &value) {
	auto &type = value.return_type;
	if (type.id() != LogicalTypeId::VARCHAR || type.HasAlias() || IsCallOf(value, OPEN_KEY)) {
		return false;
	}
	if (auto own = StringType::GetCollation(type); !own.empty() && own != CHAR_COLLATION) {
		return false;
	}
	if (value.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION) {
		return !StringUtil::StartsWith(value.Cast<BoundFunctionExpression>().function.name, "icu_collate");
	}
	return value.GetExpressionClass() != ExpressionClass::BOUND_CAST ||
	       value.Cast<BoundCastExpression>().child->return_type.id() != LogicalTypeId::ENUM;
}

class CollationPlacer {
public:
	CollationPlacer(ClientContext &context, const SourceCollations &source, bool requires_bytes)
		: context(context), source(source), requires_bytes(requires_bytes) {}

	void Visit(LogicalOperator &op) {
		for (auto &child : op.children) {
			Visit(*child);
			// The second child reads the first by this index.
			if (&child == &op.children[0] && (op.type == LogicalOperatorType::LOGICAL_MATERIALIZED_CTE ||
			                                  op.type == LogicalOperatorType::LOGICAL_RECURSIVE_CTE)) {
				tables[op.Cast<LogicalCTE>().table_index] = Outputs(*child);
			}
		}
		switch (op.type) {
		case LogicalOperatorType::LOGICAL_GET:
			return VisitGet(op.Cast<LogicalGet>());
		case LogicalOperatorType::LOGICAL_CTE_REF: {
			auto columns = tables[op.Cast<LogicalCTERef>().cte_index];
			tables[op.Cast<LogicalCTERef>().table_index] = std::move(columns);
			return;
		}
		case LogicalOperatorType::LOGICAL_PROJECTION:
			return Define(op.Cast<LogicalProjection>().table_index, op.expressions);
		case LogicalOperatorType::LOGICAL_UNNEST:
			return Define(op.Cast<LogicalUnnest>().unnest_index, op.expressions);
		case LogicalOperatorType::LOGICAL_WINDOW:
			return Define(op.Cast<LogicalWindow>().window_index, op.expressions);
		case LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY:
			Define(op.Cast<LogicalAggregate>().group_index, op.Cast<LogicalAggregate>().groups);
			return Define(op.Cast<LogicalAggregate>().aggregate_index, op.expressions);
		case LogicalOperatorType::LOGICAL_UNION:
		case LogicalOperatorType::LOGICAL_EXCEPT:
		case LogicalOperatorType::LOGICAL_INTERSECT:
			return VisitSetOperation(op.Cast<LogicalSetOperation>());
		default:
			return VisitConsumer(op);
		}
	}

private:
	// An operator that defines no columns of text.
	void VisitConsumer(LogicalOperator &op) {
		// Each expression is visited once, since a visit removes its COLLATE clauses.
		bool is_dependent = op.type == LogicalOperatorType::LOGICAL_DEPENDENT_JOIN;
		auto condition = is_dependent ? &op.Cast<LogicalDependentJoin>().join_condition : nullptr;
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) {
			if (expression != condition) {
				Visit(*expression);
			}
		});
		if (condition && *condition) {
			Visit(*condition);
		}
		if (op.type == LogicalOperatorType::LOGICAL_ORDER_BY) {
			Order(op.Cast<LogicalOrder>().orders);
		} else if (op.type == LogicalOperatorType::LOGICAL_DISTINCT && op.Cast<LogicalDistinct>().order_by) {
			Order(op.Cast<LogicalDistinct>().order_by->orders);
		} else if (is_dependent) {
			auto &join = op.Cast<LogicalDependentJoin>();
			if (join.subquery_type == SubqueryType::ANY) {
				RefuseOrderedAny(join.comparison_type, join.expression_children, *join.children[1]);
			}
			RetypeKeys(join.correlated_columns);
		}
		if (is_dependent || op.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN ||
		    op.type == LogicalOperatorType::LOGICAL_ASOF_JOIN) {
			for (auto &pair : op.Cast<LogicalComparisonJoin>().conditions) {
				if (IsOrdering(pair.comparison)) {
					UseKeysOf({&pair.left, &pair.right});
				}
			}
		}
	}

	void VisitGet(LogicalGet &get) {
		auto scan = ScanOfSource(get, source);
		// A function of rows, such as unnest, passes on the collation of its arguments.
		Collation other;
		for (auto &child : get.children) {
			for (auto &argument : Outputs(*child)) {
				other.Merge(argument);
			}
		}
		if (get.function.name == "lbx_scan") {
			other = {Collation::COLUMN, string(BY_BYTES)};
		}
		vector<Collation> columns;
		for (auto &column : get.GetColumnIds()) {
			bool is_source = scan && !column.IsVirtualColumn();
			columns.push_back(
				is_source ? source.Of(*scan, scan->entry->relation.columns->names[column.GetPrimaryIndex()]) : other);
		}
		tables[get.table_index] = std::move(columns);
	}

	void VisitSetOperation(LogicalSetOperation &op) {
		vector<Collation> columns(op.column_count);
		for (auto &child : op.children) {
			auto outputs = Outputs(*child);
			for (idx_t i = 0; i < std::min(columns.size(), outputs.size()); i++) {
				columns[i].Merge(outputs[i]);
			}
		}
		tables[op.table_index] = std::move(columns);
	}

	void Define(idx_t table, vector<Bound> &expressions) {
		vector<Collation> columns;
		for (auto &expression : expressions) {
			auto type = expression->return_type;
			Visit(expression);
			columns.push_back(Of(*expression));
			if (expression->return_type.id() != type.id()) {
				keyed.emplace(table, columns.size() - 1);
			}
		}
		tables[table] = std::move(columns);
	}

	vector<Collation> Outputs(LogicalOperator &op) {
		vector<Collation> columns;
		for (auto &binding : op.GetColumnBindings()) {
			columns.push_back(Of(binding));
		}
		return columns;
	}

	Collation Of(const ColumnBinding &binding) const {
		auto table = tables.find(binding.table_index);
		bool is_known = table != tables.end() && binding.column_index < table->second.size();
		return is_known ? table->second[binding.column_index] : Collation();
	}

	// Of an expression that was visited.
	Collation Of(const Expression &expression) const {
		auto found = derived.find(&expression);
		return found == derived.end() ? Collation() : found->second;
	}

	void Visit(Bound &expression) {
		Collation collation;
		ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) {
			Visit(child);
			collation.Merge(Of(*child));
		});
		bool holds_text = HoldsText(expression->return_type);
		switch (expression->GetExpressionClass()) {
		case ExpressionClass::BOUND_COLUMN_REF:
			collation = Of(expression->Cast<BoundColumnRefExpression>().binding);
			ReadTextOfKey(expression);
			break;
		case ExpressionClass::BOUND_COMPARISON:
			if (auto &comparison = expression->Cast<BoundComparisonExpression>();
			    IsOrdering(comparison.GetExpressionType())) {
				UseKeysOf({&comparison.left, &comparison.right});
			}
			break;
		case ExpressionClass::BOUND_BETWEEN: {
			auto &between = expression->Cast<BoundBetweenExpression>();
			UseKeysOf({&between.input, &between.lower, &between.upper});
			break;
		}
		case ExpressionClass::BOUND_FUNCTION:
			VisitCall(expression, collation);
			break;
		case ExpressionClass::BOUND_AGGREGATE: {
			auto &call = expression->Cast<BoundAggregateExpression>();
			collation = Merged(call.children);
			if (call.order_bys) {
				Order(call.order_bys->orders);
			}
			ChooseByKey(call.function, call.children, call.return_type);
			break;
		}
		case ExpressionClass::BOUND_WINDOW: {
			auto &window = expression->Cast<BoundWindowExpression>();
			collation = Merged(window.children);
			Order(window.orders);
			Order(window.arg_orders);
			if (window.aggregate) {
				ChooseByKey(*window.aggregate, window.children, window.return_type);
			}
			break;
		}
		case ExpressionClass::BOUND_SUBQUERY:
			collation = VisitSubquery(expression->Cast<BoundSubqueryExpression>());
			break;
		default:
			break;
		}
		derived[expression.get()] = holds_text ? collation : Collation();
	}

	Collation Merged(const vector<Bound> &values) const {
		Collation collation;
		for (auto &value : values) {
			collation.Merge(Of(*value));
		}
		return collation;
	}

	Collation VisitSubquery(BoundSubqueryExpression &subquery) {
		Visit(*subquery.subquery.plan);
		if (subquery.subquery_type == SubqueryType::ANY) {
			RefuseOrderedAny(subquery.comparison_type, subquery.children, *subquery.subquery.plan);
		}
		auto outputs = Outputs(*subquery.subquery.plan);
		return outputs.empty() ? Collation() : outputs[0];
	}

	void VisitCall(Bound &expression, Collation &collation) {
		auto &call = expression->Cast<BoundFunctionExpression>();
		if (call.function.name == COLLATE_MARKER) {
			collation = {Collation::CLAUSE, KnownText(context, *call.children[1]).value_or("")};
			auto value = std::move(call.children[0]);
			value->SetAlias(call.GetAlias());
			expression = std::move(value);
		} else if (call.function.name == "greatest" || call.function.name == "least") {
			vector<Bound *> values;
			for (auto &child : call.children) {
				values.push_back(&child);
			}
			if (UseKeysOf(values)) {
				expression = TextOf(EngineCall(context, call.function.name, std::move(call.children)), *expression);
			}
		}
	}

	// These functions treat a text and a key alike, as bytes, so they need not be bound again. The operator above
	// turns a chosen key back into its text.
	void ChooseByKey(AggregateFunction &function, vector<Bound> &arguments, LogicalType &type) {
		static const case_insensitive_set_t of_values = {"min", "max", "quantile_disc"};
		static const case_insensitive_set_t of_others = {"arg_min", "arg_max", "min_by", "max_by"};
		bool gives_key = of_values.count(function.name) && arguments.size() == 1 && type.id() == LogicalTypeId::VARCHAR;
		idx_t place = gives_key ? 0 : 1;
		// min and max of citext choose by the engine's sort key of the text in lower case (order.cpp).
		if (of_others.count(function.name) && arguments.size() == 2 && IsCallOf(*arguments[1], "create_sort_key")) {
			auto &text = arguments[1]->Cast<BoundFunctionExpression>().children[0];
			if (arguments[0]->return_type.GetAlias() == "citext" && UseKeysOf({&text})) {
				arguments[1] = Bound(std::move(text));
			}
			return;
		}
		if ((!gives_key && (!of_others.count(function.name) || arguments.size() != 2)) ||
		    !UseKeysOf({&arguments[place]})) {
			return;
		}
		for (auto types : {&function.arguments, &function.original_arguments}) {
			if (place < types->size()) {
				(*types)[place] = LogicalType::BLOB;
			}
		}
		if (gives_key) {
			type = LogicalType::BLOB;
			function.SetReturnType(type);
		}
	}

	// A subquery may read a chosen key of the query around it.
	void RetypeKeys(CorrelatedColumns &columns) const {
		for (auto &column : columns) {
			if (keyed.count(column.binding)) {
				column.type = LogicalType::BLOB;
			}
		}
	}

	void ReadTextOfKey(Bound &column) {
		if (keyed.count(column->Cast<BoundColumnRefExpression>().binding)) {
			auto key = column->Copy();
			key->return_type = LogicalType::BLOB;
			column = TextOf(std::move(key), *column);
		}
	}

	Bound TextOf(Bound key, const Expression &replaced) {
		auto text = CastTo(context, OwnCall(context, COLLATED_TEXT, Arguments(std::move(key))), replaced.return_type);
		text->SetAlias(replaced.GetAlias());
		return text;
	}

	void Order(vector<BoundOrderByNode> &orders) {
		for (auto &order : orders) {
			UseKeysOf({&order.expression});
		}
	}

	// The name of the collation by which values are compared. Empty if their bytes are, or if they are not text.
	string Deciding(const vector<Bound *> &values, Collation collation = {}) const {
		for (auto value : values) {
			if (!IsPlainText(**value)) {
				return "";
			}
			collation.Merge(Of(**value));
		}
		auto name = collation.strength == Collation::DEFAULT ? string(source.Default()) : collation.name;
		return name == BY_BYTES ? "" : name;
	}

	// Returns whether the values were replaced by their keys.
	bool UseKeysOf(const vector<Bound *> &values) {
		auto name = Deciding(values);
		if (name.empty()) {
			return false;
		}
		if (requires_bytes) {
			Fail(failures::INVALID_OPTION, "42P21",
			     "text is ordered by the collation " + name + "\nWrite COLLATE \"C\" to order it by its bytes.");
		}
		for (auto value : values) {
			*value = OwnCall(context, COLLATION_KEY, Arguments(std::move(*value), BoundText(name)));
			derived.erase(value->get());
		}
		return true;
	}

	// The engine builds this comparison later, from the subquery's bare column.
	void RefuseOrderedAny(ExpressionType comparison, vector<Bound> &values, LogicalOperator &subquery) {
		auto outputs = Outputs(subquery);
		if (IsOrdering(comparison) && values.size() == 1 && !outputs.empty() &&
		    !Deciding({&values[0]}, outputs[0]).empty()) {
			Fail("LBX-0002", "0A000",
			     "ANY and ALL cannot order text by a collation in a correlated subquery\n"
			     "Compare with its min or max, or write EXISTS.");
		}
	}

	ClientContext &context;
	const SourceCollations &source;
	const bool requires_bytes;
	// The collations of the columns below, by the index of their table.
	unordered_map<idx_t, vector<Collation>> tables;
	// Each visit sets an expression's entry before its parent reads it, so one of a freed expression does no harm.
	unordered_map<const Expression *, Collation> derived;
	// The aggregates and windows that give keys in place of texts.
	column_binding_set_t keyed;
};

} // namespace

void ApplyCollations(PlannerExtensionInput &input, BoundStatement &statement) {
	auto macro = statement.plan ? FindMacro(input.context, "lbx_collations", CatalogType::MACRO_ENTRY) : nullptr;
	// In both dialects, or a user could choose by which order a view filters.
	if (!macro || DialectState::Of(input.context)->dialect == LBX_DIALECT_NONE) {
		return;
	}
	auto &body = *macro->macros[0]->Cast<ScalarMacroFunction>().expression;
	const SourceCollations source(StringValue::Get(body.Cast<ConstantExpression>().value));
	CollationSurvey survey{source};
	survey.Visit(*statement.plan);
	if (survey.has_collations) {
		CollationPlacer(input.context, source, survey.requires_bytes).Visit(*statement.plan);
	}
}

} // namespace lbx
