// Orders text by its collation, in a database that has the collations of a source:
//
//   ORDER BY name          ORDER BY key(name)
//   name < 'M'             key(name) < key('M')
//   max(name)              text(max(key(name)))
//
// It runs right after binding and the row policies. So statistics, indexes, key sets, rollups, top-N and stored
// subqueries never see such a text being ordered, only a key whose bytes are in the right order, and need not know of
// collations. Equality stays on the texts, except under a nondeterministic collation:
//
//   email = 'a@b'          class(email) = class('a@b')
//   GROUP BY email         GROUP BY class(email), with first(email) for the output
//
// An expression's collation follows PostgreSQL: a COLLATE clause beats a column's own collation, which beats the
// default. Unless the database has a locale, relations that are not the source's have the order of bytes, and so has a
// statement that reads only those, since the session may run it without the engine.
#include "collations.hpp"
#include "../functions/types/long_lists.hpp"
#include "../functions/types/nested_order.hpp"
#include "case_calls.hpp"
#include "collated_values.hpp"

#include "duckdb/function/aggregate/distributive_function_utils.hpp"
#include "duckdb/function/scalar/struct_utils.hpp"
#include "duckdb/planner/column_binding_map.hpp"
#include "duckdb/planner/operator/logical_dependent_join.hpp"

namespace lbx {

using namespace duckdb;
using namespace collating;

namespace {

class CollationPlacer {
public:
	explicit CollationPlacer(const CollationSurvey &survey)
		: context(survey.context), database(survey.database),
		  requires_bytes(survey.requires_bytes), standard{Collation::DEFAULT,
	                                                      string(survey.has_default ? database.Default()
	                                                                                : Collation::BY_BYTES)} {}

	void Visit(LogicalOperator &op) {
		// A policy's subqueries are joined below its filter.
		const bool was_in_policy = std::exchange(is_in_policy, is_in_policy || IsPolicyFilter(op));
		const auto outer = standard;
		// What else the statement reads must not decide by which order a policy filters.
		if (is_in_policy && !was_in_policy) {
			CollationSurvey survey{context, database};
			survey.Visit(op);
			standard.name = survey.has_default ? database.Default() : Collation::BY_BYTES;
		}
		VisitOperator(op);
		standard = outer;
		is_in_policy = was_in_policy;
	}

	// An expression over the columns of one relation.
	void Visit(Bound &expression, idx_t table, vector<Collation> columns) {
		tables[table] = std::move(columns);
		Visit(expression);
	}

	// Of a plan that was visited.
	void NameByCollations(BoundStatement &statement) {
		const auto columns = Outputs(*statement.plan);
		for (idx_t i = 0; i < std::min(columns.size(), statement.names.size()); i++) {
			statement.names[i] = std::to_string(i) + ":" + NameBesideTables(columns[i]);
		}
	}

private:
	// Empty for what a column of an own table has anyway.
	string NameBesideTables(const Collation &collation) const {
		const auto &name = collation.strength == Collation::DEFAULT ? standard.name : collation.name;
		bool is_usual = name == (database.CoversAll() ? database.Default() : Collation::BY_BYTES);
		return collation.IsLostType() || (is_usual && collation.strength < Collation::COLUMN) ? "" : name;
	}

	void VisitOperator(LogicalOperator &op) {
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
			return VisitProjection(op.Cast<LogicalProjection>());
		case LogicalOperatorType::LOGICAL_EXPRESSION_GET:
			return VisitValues(op.Cast<LogicalExpressionGet>());
		case LogicalOperatorType::LOGICAL_UNNEST:
			return Define(op.Cast<LogicalUnnest>().unnest_index, op.expressions);
		case LogicalOperatorType::LOGICAL_WINDOW:
			return Define(op.Cast<LogicalWindow>().window_index, op.expressions);
		case LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY:
			return VisitAggregate(op.Cast<LogicalAggregate>());
		case LogicalOperatorType::LOGICAL_UNION:
		case LogicalOperatorType::LOGICAL_EXCEPT:
		case LogicalOperatorType::LOGICAL_INTERSECT:
			return VisitSetOperation(op.Cast<LogicalSetOperation>());
		default:
			return VisitConsumer(op);
		}
	}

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
		} else if (op.type == LogicalOperatorType::LOGICAL_DISTINCT) {
			auto &distinct = op.Cast<LogicalDistinct>();
			Equate(distinct.distinct_targets);
			if (distinct.order_by) {
				Order(distinct.order_by->orders);
			}
		} else if (op.type == LogicalOperatorType::LOGICAL_RECURSIVE_CTE) {
			auto &recursion = op.Cast<LogicalRecursiveCTE>();
			if (!recursion.union_all) {
				for (auto &column : tables[recursion.table_index]) {
					RefuseNondeterministic(column, "a set operation other than UNION ALL");
				}
			}
		} else if (is_dependent) {
			auto &join = op.Cast<LogicalDependentJoin>();
			if (join.subquery_type == SubqueryType::ANY) {
				RefuseCorrelatedAny(join.comparison_type, join.expression_children, *join.children[1]);
			}
			RetypeKeys(join.correlated_columns);
		}
		if (is_dependent || op.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN ||
		    op.type == LogicalOperatorType::LOGICAL_ASOF_JOIN) {
			for (auto &pair : op.Cast<LogicalComparisonJoin>().conditions) {
				UseKeysOf({&pair.left, &pair.right}, IsOrdering(pair.comparison) ? KeyUse::ORDER : KeyUse::EQUALITY);
			}
		}
	}

	void VisitProjection(LogicalProjection &op) {
		Define(op.table_index, op.expressions);
		for (auto &column : tables[op.table_index]) {
			column.strength = std::min(column.strength, Collation::INNER_CLAUSE);
		}
	}

	void VisitValues(LogicalExpressionGet &op) {
		vector<Collation> columns(op.expr_types.size());
		for (auto &row : op.expressions) {
			for (idx_t i = 0; i < row.size(); i++) {
				Visit(row[i]);
				columns[i].Merge(Of(*row[i]));
			}
		}
		tables[op.table_index] = std::move(columns);
	}

	void VisitAggregate(LogicalAggregate &op) {
		Define(op.group_index, op.groups);
		Define(op.aggregate_index, op.expressions);
		for (idx_t i = 0; i < op.groups.size(); i++) {
			auto &group = op.groups[i];
			auto collation = Deciding({&group});
			if (IsNestedText(group->return_type)) {
				for (auto &inner : InnerCollations({&group})) {
					collation = inner.IsNondeterministic() ? inner : collation;
				}
			}
			if (!collation.IsNondeterministic()) {
				continue;
			}
			if (op.grouping_sets.size() > 1 || !op.grouping_functions.empty()) {
				RefuseNondeterministic(collation, "a grouping set");
			}
			auto text = group->Copy();
			auto first = FirstFunctionGetter::GetFunction(text->return_type);
			if (UseKeysOf({&group}, KeyUse::EQUALITY)) {
				shown.emplace(ColumnBinding(op.group_index, i),
				              ColumnBinding(op.aggregate_index, op.expressions.size()));
				op.expressions.push_back(make_uniq<BoundAggregateExpression>(
					std::move(first), Arguments(std::move(text)), nullptr, nullptr, AggregateType::NON_DISTINCT));
			}
		}
	}

	void VisitGet(LogicalGet &get) {
		if (auto scan = ScanOf(get)) {
			tables[get.table_index] =
				ColumnCollations(context, database, *scan, get.returned_types, get.GetColumnIds());
			return;
		}
		// A function of rows, such as unnest, passes on the collation of its arguments.
		Collation collation;
		for (auto &child : get.children) {
			for (auto &argument : Outputs(*child)) {
				collation.Merge(argument);
			}
		}
		tables[get.table_index] = vector<Collation>(get.GetColumnIds().size(), collation);
	}

	void VisitSetOperation(LogicalSetOperation &op) {
		vector<Collation> columns(op.column_count);
		for (auto &child : op.children) {
			auto outputs = Outputs(*child);
			for (idx_t i = 0; i < std::min(columns.size(), outputs.size()); i++) {
				columns[i].Merge(outputs[i]);
			}
		}
		for (auto &column : columns) {
			if (!op.setop_all || op.type != LogicalOperatorType::LOGICAL_UNION) {
				RefuseNondeterministic(column, "a set operation other than UNION ALL");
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
			if (expression->return_type != type && expression->return_type == KeyTypeOf(type)) {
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
		if (IsCallOf(*expression, COLLATE_MARKER)) {
			auto name = KnownText(context, *expression->Cast<BoundFunctionExpression>().children[1]);
			if (name == OF_TABLES || name == OF_BYTES) {
				return VisitScope(expression, name == OF_TABLES && database.CoversAll());
			}
		}
		Collation collation;
		ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) {
			Visit(child);
			collation.Merge(Of(*child));
		});
		bool holds_text = HoldsText(expression->return_type);
		switch (expression->GetExpressionClass()) {
		case ExpressionClass::BOUND_COLUMN_REF:
			collation = is_in_scope ? Collation() : Of(expression->Cast<BoundColumnRefExpression>().binding);
			ReadTextOfKey(expression);
			break;
		case ExpressionClass::BOUND_REF:
			collation = of_lambda;
			break;
		case ExpressionClass::BOUND_COMPARISON:
			Compare(expression->Cast<BoundComparisonExpression>());
			break;
		case ExpressionClass::BOUND_OPERATOR:
			if (auto type = expression->GetExpressionType();
			    type == ExpressionType::COMPARE_IN || type == ExpressionType::COMPARE_NOT_IN) {
				UseKeysOf(Places(expression->Cast<BoundOperatorExpression>().children), KeyUse::EQUALITY);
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
			CheckAggregate(call.function.name, call.IsDistinct(), call.children, collation, call.return_type);
			break;
		}
		case ExpressionClass::BOUND_WINDOW:
			collation = VisitWindow(expression->Cast<BoundWindowExpression>());
			break;
		case ExpressionClass::BOUND_SUBQUERY:
			collation = VisitSubquery(expression->Cast<BoundSubqueryExpression>());
			break;
		default:
			break;
		}
		if (!TypeVisitor::Contains(expression->return_type, LogicalTypeId::STRUCT)) {
			collation.fields.clear();
		}
		derived[expression.get()] = holds_text ? collation : Collation();
	}

	Collation VisitWindow(BoundWindowExpression &window) {
		auto collation = Merged(window.children);
		Equate(window.partitions);
		Order(window.orders);
		Order(window.arg_orders);
		if (window.aggregate) {
			ChooseByKey(*window.aggregate, window.children, window.return_type);
			CheckAggregate(window.aggregate->name, window.distinct, window.children, collation, window.return_type);
		}
		return collation;
	}

	// An expression inside which columns bring no collation, such as a check over values that are to become a row.
	void VisitScope(Bound &marker, bool has_default) {
		auto value = std::move(marker->Cast<BoundFunctionExpression>().children[0]);
		value->SetAlias(marker->GetAlias());
		marker = std::move(value);
		const auto outer = standard;
		const bool was_in_scope = std::exchange(is_in_scope, true);
		if (!has_default) {
			standard.name = Collation::BY_BYTES;
		}
		Visit(marker);
		standard = outer;
		is_in_scope = was_in_scope;
	}

	static vector<Bound *> Places(vector<Bound> &values) {
		vector<Bound *> places;
		for (auto &value : values) {
			places.push_back(&value);
		}
		return places;
	}

	void Compare(BoundComparisonExpression &comparison) {
		auto use = IsOrdering(comparison.GetExpressionType()) ? KeyUse::ORDER : KeyUse::EQUALITY;
		UseKeysOf({&comparison.left, &comparison.right}, use);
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
			RefuseCorrelatedAny(subquery.comparison_type, subquery.children, *subquery.subquery.plan);
		}
		auto outputs = Outputs(*subquery.subquery.plan);
		return outputs.empty() ? Collation() : outputs[0];
	}

	void VisitCall(Bound &expression, Collation &collation) {
		auto &call = expression->Cast<BoundFunctionExpression>();
		if (call.function.name == COLLATE_MARKER) {
			ReadMarker(call, collation);
			auto value = std::move(call.children[0]);
			value->SetAlias(call.GetAlias());
			expression = std::move(value);
		} else if (call.function.name == "greatest" || call.function.name == "least") {
			if (call.return_type.GetAlias() == "citext") {
				ChooseCitext(expression);
			} else if (call.return_type.GetAlias() == "jsonb" && NeedsKeys(standard, KeyUse::CHOICE)) {
				Fail("LBX-0002", "0A000",
				     "the least or greatest of jsonb values cannot be chosen by a collation\nCompare them in a CASE.");
			} else if (UseKeysOf(Places(call.children), KeyUse::CHOICE)) {
				expression = TextOf(EngineCall(context, call.function.name, std::move(call.children)), *expression);
			}
		} else if (auto listed = LongListOf(call)) {
			if (collation.IsNondeterministic()) {
				auto list = make_uniq<BoundOperatorExpression>(ExpressionType::COMPARE_IN, LogicalType::BOOLEAN);
				list->children.push_back(std::move(call.children[0]));
				for (auto &value : *listed) {
					list->children.push_back(make_uniq<BoundConstantExpression>(value));
					derived.erase(list->children.back().get());
				}
				UseKeysOf(Places(list->children), KeyUse::EQUALITY);
				list->SetAlias(call.GetAlias());
				expression = std::move(list);
			}
		} else {
			auto is_array = [](const Bound &value) { return value->return_type.id() == LogicalTypeId::LIST; };
			if (std::any_of(call.children.begin(), call.children.end(), is_array) &&
			    NameHasAny(call.function.name, {"contains", "_has", "position", "indexof", "@", "&&", "filter"})) {
				RefuseNondeterministic(collation, "a search in an array");
			}
			CheckLostType(call.function.name, call.children, collation, call.return_type);
			VisitNesting(call, collation);
			PassCollation(expression, collation.strength == Collation::DEFAULT ? standard : collation);
		}
	}

	void ReadMarker(const BoundFunctionExpression &call, Collation &collation) const {
		auto name = KnownText(context, *call.children[1]).value_or("");
		if (name.empty()) {
			collation = collation.IsLostType() ? Collation() : collation;
		} else if (name.rfind(OF_COLUMN, 0) == 0) {
			name.erase(0, OF_COLUMN.size());
			collation = name.empty() ? OfOwnTables(database) : Collation{Collation::COLUMN, name};
		} else if (call.return_type.IsIntegral()) {
			// In ORDER BY it would be a constant, and no longer a position.
			Fail("LBX-0002", "42804", "collations are not supported by type integer\nWrite the column's expression.");
		} else if (name == OF_DATABASE) {
			collation = {Collation::CLAUSE, standard.name == Collation::BY_BYTES ? UNICODE_BYTES : standard.name};
		} else {
			collation = {Collation::CLAUSE, name};
		}
	}

	// To a function that orders text or tells its case.
	void PassCollation(Bound &expression, const Collation &collation) {
		static const case_insensitive_set_t sorts = {"list_sort", "array_sort", "list_reverse_sort",
		                                             "array_reverse_sort"};
		auto &call = expression->Cast<BoundFunctionExpression>();
		if (sorts.count(call.function.name) && UseKeysOf({&call.children[0]}, KeyUse::CHOICE)) {
			expression = TextOf(EngineCall(context, call.function.name, std::move(call.children)), *expression);
		} else if (IsRoutineCall(context, call) && !NameBesideTables(collation).empty() &&
		           collation.strength >= Collation::COLUMN) {
			auto name = EngineCall(context, "list_value", Arguments(BoundText(collation.name)));
			auto &given = call.children[2];
			given = EngineCall(context, "list_concat", Arguments(std::move(given), std::move(name)));
		} else if (DependsOnCase(context, call, collation)) {
			if (requires_bytes) {
				Fail(failures::INVALID_OPTION, "42P21",
				     "the case of text follows the collation " + collation.Locale() +
				         "\nWrite COLLATE \"C.utf8\" to map each letter by Unicode.");
			}
			FollowCase(context, expression, collation);
		}
	}

	// greatest(a, b) becomes the value of greatest((key(lower(a)), a), (key(lower(b)), b)).
	void ChooseCitext(Bound &expression) {
		auto &call = expression->Cast<BoundFunctionExpression>();
		auto collation = Merged(call.children);
		if (call.IsVolatile() || call.HasSubquery() ||
		    !NeedsKeys(collation.strength == Collation::DEFAULT ? standard : collation, KeyUse::CHOICE)) {
			return;
		}
		for (auto &value : call.children) {
			value = OwnCall(context, "lbx_ranked_one", Arguments(CastTo(context, std::move(value), call.return_type)));
			derived[value.get()] = collation;
		}
		UseNestedKeysOf(Places(call.children), KeyUse::ORDER);
		auto pair = EngineCall(context, call.function.name, std::move(call.children));
		auto chosen = OwnCall(context, "lbx_unranked", Arguments(std::move(pair)));
		chosen->SetAlias(call.GetAlias());
		expression = std::move(chosen);
	}

	// A call that makes a row, takes a field of one, or has a lambda.
	void VisitNesting(BoundFunctionExpression &call, Collation &collation) {
		auto &name = call.function.name;
		if (name == "row" || name == "struct_pack") {
			collation.fields.clear();
			for (auto &field : call.children) {
				collation.fields.push_back(Of(*field));
			}
		} else if ((name == "struct_extract" || name == "struct_extract_at") && call.bind_info) {
			collation = Of(*call.children[0]).Field(call.bind_info->Cast<StructExtractBindData>().index);
		} else if (auto body = LambdaBodyOf(call)) {
			const auto outer = std::exchange(of_lambda, collation);
			Visit(*body);
			of_lambda = outer;
			collation.Merge(Of(**body));
		}
	}

	void CheckAggregate(const string &name, bool is_distinct, vector<Bound> &arguments, Collation &collation,
	                    const LogicalType &type) {
		if (is_distinct && name == "count") {
			Equate(arguments);
		} else if (is_distinct || name == "mode") {
			RefuseNondeterministic(collation, is_distinct ? "DISTINCT in an aggregate other than count" : name);
		}
		CheckLostType(name, arguments, collation, type);
	}

	// A value that is held as text may only be passed on, collected, counted or written as it is shown. `collation`
	// stays its type only where the result is still of that type.
	void CheckLostType(const string &name, const vector<Bound> &arguments, Collation &collation,
	                   const LogicalType &type) {
		static const case_insensitive_set_t passing = {"first", "last", "any_value", "arbitrary", "lbx_fallible"};
		static const case_insensitive_set_t showing = {"count", "concat", "concat_ws", "row", "struct_pack", "typeof"};
		bool passes = passing.count(name) || type.id() == LogicalTypeId::LIST;
		bool has_array = std::any_of(arguments.begin(), arguments.end(),
		                             [](auto &value) { return value->return_type.id() == LogicalTypeId::LIST; });
		bool is_allowed = passes || has_array || showing.count(name) || NameHasAny(name, {"json", "format"});
		for (auto &argument : arguments) {
			if (auto own = Of(*argument); !is_allowed && own.IsLostType() && IsPlainText(*argument)) {
				FailLostType(own, "this function or operator");
			}
		}
		if (collation.IsLostType() && !passes) {
			collation = {};
		}
	}

	// These functions treat a text and a key alike, as bytes, so they need not be bound again. The operator above
	// turns a chosen key back into its text.
	void ChooseByKey(AggregateFunction &function, vector<Bound> &arguments, LogicalType &type) {
		static const case_insensitive_set_t of_values = {"min", "max", "quantile_disc"};
		static const case_insensitive_set_t of_others = {"arg_min", "arg_max", "min_by", "max_by"};
		bool is_of_value = of_values.count(function.name) && arguments.size() == 1;
		if (is_of_value && (IsNestedText(arguments[0]->return_type) ||
		                    (function.name == "quantile_disc" && IsTextArray(arguments[0]->return_type)))) {
			return RefuseNestedChoice({&arguments[0]});
		}
		bool gives_key = is_of_value && (type.id() == LogicalTypeId::VARCHAR || IsTextArray(type));
		idx_t place = gives_key ? 0 : 1;
		// min and max of citext choose by the engine's sort key of the text in lower case (order.cpp).
		if (of_others.count(function.name) && arguments.size() == 2 && IsCallOf(*arguments[1], "create_sort_key")) {
			auto &text = arguments[1]->Cast<BoundFunctionExpression>().children[0];
			if (arguments[0]->return_type.GetAlias() == "citext" && UseKeysOf({&text}, KeyUse::CHOICE)) {
				arguments[1] = Bound(std::move(text));
			}
			return;
		}
		if ((!gives_key && (!of_others.count(function.name) || arguments.size() != 2)) ||
		    (!gives_key && IsTextArray(arguments[place]->return_type)) ||
		    !UseKeysOf({&arguments[place]}, KeyUse::CHOICE)) {
			return;
		}
		for (auto types : {&function.arguments, &function.original_arguments}) {
			if (place < types->size()) {
				(*types)[place] = arguments[place]->return_type;
			}
		}
		if (gives_key) {
			type = KeyTypeOf(type);
			function.SetReturnType(type);
		}
	}

	// A subquery may read a chosen key of the query around it.
	void RetypeKeys(CorrelatedColumns &columns) const {
		for (auto &column : columns) {
			if (keyed.count(column.binding)) {
				column.type = KeyTypeOf(column.type);
			} else if (auto first = shown.find(column.binding); first != shown.end()) {
				column.binding = first->second;
			}
		}
	}

	void ReadTextOfKey(Bound &column) {
		auto &binding = column->Cast<BoundColumnRefExpression>().binding;
		if (auto first = shown.find(binding); first != shown.end()) {
			binding = first->second;
		} else if (keyed.count(binding)) {
			auto key = column->Copy();
			key->return_type = KeyTypeOf(key->return_type);
			column = TextOf(std::move(key), *column);
		}
	}

	Bound TextOf(Bound key, const Expression &replaced) {
		auto inverse = key->return_type.id() == LogicalTypeId::LIST ? COLLATED_TEXTS : COLLATED_TEXT;
		auto text = CastTo(context, OwnCall(context, inverse, Arguments(std::move(key))), replaced.return_type);
		text->SetAlias(replaced.GetAlias());
		return text;
	}

	void Order(vector<BoundOrderByNode> &orders) {
		for (auto &order : orders) {
			UseKeysOf({&order.expression});
		}
	}

	void Equate(vector<Bound> &values) {
		for (auto &value : values) {
			UseKeysOf({&value}, KeyUse::EQUALITY);
		}
	}

	// The collation by which values are compared. Its name is empty if they are not text.
	Collation Deciding(const vector<Bound *> &values, Collation collation = {}) const {
		auto is_jsonb = [](Bound *value) { return IsCallOf(**value, "lbx_jsonb_key"); };
		if (std::all_of(values.begin(), values.end(), is_jsonb)) {
			return standard;
		}
		for (auto value : values) {
			if (!IsPlainText(**value)) {
				return {};
			}
			collation.Merge(Of(**value));
		}
		return collation.strength == Collation::DEFAULT ? standard : collation;
	}

	bool NeedsKeys(const Collation &collation, KeyUse use) const {
		return collating::NeedsKeys(collation, use, {is_in_policy, requires_bytes});
	}

	// Returns whether the values were replaced by their keys.
	bool UseKeysOf(const vector<Bound *> &values, KeyUse use = KeyUse::ORDER) {
		for (auto value : values) {
			if (use == KeyUse::ORDER && OrdersNestedJsonb(**value) && NeedsKeys(standard, use)) {
				auto own = Of(**value);
				CollateNestedJsonb(context, *value, WithKeyDigest(standard.Locale()));
				derived[value->get()] = own;
			}
		}
		if (IsNestedText((*values[0])->return_type)) {
			if (use == KeyUse::CHOICE) {
				RefuseNestedChoice(values);
				return false;
			}
			return UseNestedKeysOf(values, use);
		}
		auto collation = Deciding(values);
		if (!NeedsKeys(collation, use)) {
			return false;
		}
		const auto name = WithKeyDigest(collation.Locale());
		for (auto value : values) {
			auto function = collation.IsNondeterministic() && use != KeyUse::CHOICE ? COLLATION_CLASS : COLLATION_KEY;
			if (IsCallOf(**value, "lbx_jsonb_key")) {
				function = COLLATED_JSONB_KEY;
				*value = Bound(std::move((*value)->Cast<BoundFunctionExpression>().children[0]));
			} else if (IsTextArray((*value)->return_type)) {
				RefuseNondeterministic(collation, "a comparison of arrays");
				function = COLLATION_KEYS;
			}
			*value = OwnCall(context, function, Arguments(std::move(*value), BoundText(name)));
			derived.erase(value->get());
		}
		return true;
	}

	// Of each text inside such values, in the order of their type.
	vector<Collation> InnerCollations(const vector<Bound *> &values) const {
		Collation merged;
		for (auto value : values) {
			merged.Merge(Of(**value));
		}
		vector<Collation> inner;
		AddInnerCollations((*values[0])->return_type, merged, inner);
		return inner;
	}

	void AddInnerCollations(const LogicalType &type, const Collation &collation, vector<Collation> &inner) const {
		if (type.id() == LogicalTypeId::LIST) {
			AddInnerCollations(ListType::GetChildType(type), collation, inner);
		} else if (type.id() == LogicalTypeId::STRUCT) {
			for (idx_t i = 0; i < StructType::GetChildCount(type); i++) {
				AddInnerCollations(StructType::GetChildType(type, i), collation.Field(i), inner);
			}
		} else if (IsPlainTextType(type)) {
			inner.push_back(collation.strength == Collation::DEFAULT ? standard : collation);
		}
	}

	bool UseNestedKeysOf(const vector<Bound *> &values, KeyUse use) {
		string names;
		bool needs_keys = false;
		for (auto &collation : InnerCollations(values)) {
			if (NeedsKeys(collation, use)) {
				needs_keys = true;
				names += (collation.IsNondeterministic() ? "=" : "") + WithKeyDigest(collation.Locale());
			} else {
				names += Collation::BY_BYTES;
			}
			names += '\n';
		}
		for (auto value : needs_keys ? values : vector<Bound *>()) {
			*value = OwnCall(context, NESTED_KEYS, Arguments(std::move(*value), BoundText(names)));
			derived.erase(value->get());
		}
		return needs_keys;
	}

	// Such a key cannot be read back.
	void RefuseNestedChoice(const vector<Bound *> &values) const {
		for (auto &collation : InnerCollations(values)) {
			if (NeedsKeys(collation, KeyUse::CHOICE)) {
				Fail("LBX-0002", "0A000",
				     "the least or greatest of rows or nested arrays cannot be chosen by a collation\n"
				     "Write ORDER BY with LIMIT 1, or COLLATE \"C\".");
			}
		}
	}

	void RefuseNondeterministic(const Collation &collation, const string &subject) const {
		if (NeedsKeys(collation, KeyUse::EQUALITY)) {
			Fail("LBX-0002", "0A000",
			     subject + " is not supported under the nondeterministic collation " + collation.Locale() +
			         "\nWrite COLLATE \"C\" to compare bytes, or compare lower() of the texts in that way.");
		}
	}

	// The engine builds this comparison later, from the subquery's bare column.
	void RefuseCorrelatedAny(ExpressionType comparison, vector<Bound> &values, LogicalOperator &subquery) {
		auto outputs = Outputs(subquery);
		auto use = IsOrdering(comparison) ? KeyUse::ORDER : KeyUse::EQUALITY;
		for (idx_t i = 0; i < std::min(values.size(), outputs.size()); i++) {
			if (NeedsKeys(Deciding({&values[i]}, outputs[i]), use)) {
				Fail("LBX-0002", "0A000",
				     "IN, ANY and ALL cannot compare text by a collation in a correlated subquery\n"
				     "Compare with its min or max, or write EXISTS.");
			}
		}
	}

	ClientContext &context;
	const CollationCatalog &database;
	const bool requires_bytes;
	Collation standard;
	bool is_in_policy = false;
	bool is_in_scope = false;
	// The collations of the columns below, by the index of their table.
	unordered_map<idx_t, vector<Collation>> tables;
	// Each visit sets an expression's entry before its parent reads it, so one of a freed expression does no harm.
	unordered_map<const Expression *, Collation> derived;
	// The aggregates and windows that give keys in place of texts.
	column_binding_set_t keyed;
	// For each group key that became a class, the aggregate that has one of its texts.
	column_binding_map_t<ColumnBinding> shown;
	// What a lambda's body reads has the collation of all its call's arguments.
	Collation of_lambda;
};

} // namespace

void ApplyCollations(PlannerExtensionInput &input, BoundStatement &statement) {
	// In both dialects, or a user could choose by which order a view filters.
	if (!statement.plan || DialectState::Of(input.context)->dialect == LBX_DIALECT_NONE) {
		return;
	}
	const auto database = CollationCatalog::OfDatabase(input.context);
	CollationSurvey survey{input.context, database};
	survey.Visit(*statement.plan);
	if (survey.has_default || survey.has_others || survey.wants_report) {
		CollationPlacer placer(survey);
		placer.Visit(*statement.plan);
		if (survey.wants_report) {
			placer.NameByCollations(statement);
		}
	}
}

void CollateIndexedExpression(ClientContext &context, LogicalGet &get, Bound &expression) {
	const auto database = CollationCatalog::OfDatabase(context);
	CollationSurvey survey{context, database};
	survey.Visit(get);
	if (!survey.has_default && !survey.has_others) {
		return;
	}
	auto &scan = *ScanOf(get);
	vector<ColumnIndex> places;
	while (places.size() < std::min(get.returned_types.size(), scan.entry->relation.columns->names.size())) {
		places.emplace_back(places.size());
	}
	CollationPlacer(survey).Visit(expression, get.table_index,
	                              ColumnCollations(context, database, scan, get.returned_types, places));
}

} // namespace lbx
