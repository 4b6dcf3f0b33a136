// What SQL determines of a plan's answer. For each operator this finds columns such that the multiset of its rows,
// projected on them, is the same in every correct execution:
//
//   SELECT host, max(t), any_value(ip), sum(load) FROM cpu GROUP BY host      exact, exact, open, rounded
//   SELECT DISTINCT ON (host) host, t, load FROM cpu ORDER BY host, t DESC    exact, exact, open
//
// Once an open or rounded value decides which rows there are, nothing is determined. What is unknown here is open,
// since a false alarm costs a user the speed.
#include "Plugins/DuckDBPostgres/functions/numeric/open_type.hpp"
#include "reruns.hpp"

#include "duckdb/planner/column_binding_map.hpp"
#include "duckdb/storage/statistics/numeric_stats.hpp"

#include <cmath>

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

enum class Level : uint8_t {
	EXACT,
	// One of several equal numbers, such as 1.0 and 1.00. Its text is open.
	EQUAL,
	ROUNDED,
	OPEN
};

struct KnownColumn {
	Level level = Level::OPEN;
	// The same for copies of a column.
	idx_t id = 0;
	// The largest absolute value, and the absolute error if it is rounded.
	double magnitude = INFINITY, slack = 0;
	// Of a row_number() over ties: the columns that are determined together with it.
	std::optional<std::set<idx_t>> ranked_by;

	bool IsDetermined() const { return level <= Level::EQUAL; }
};

struct KnownRows {
	column_binding_map_t<KnownColumn> columns;
	// No two rows agree in these columns. Empty for at most one row.
	std::optional<std::set<idx_t>> unique;
	// The first keys of the rows' order.
	vector<idx_t> order;

	bool IsUniqueBy(const std::set<idx_t> &keys) const {
		return unique && std::includes(keys.begin(), keys.end(), unique->begin(), unique->end());
	}

	// After an operator has chosen among rows that agree in `keys`.
	void OpenAllBut(const std::set<idx_t> &keys) {
		for (auto &[binding, column] : columns) {
			column.level = keys.count(column.id) ? column.level : Level::OPEN;
			column.ranked_by.reset();
		}
	}
};

// Whether answers are compared by the equality that SQL has for the type.
bool HasPlainEquality(const LogicalType &type) {
	return EqualsByBytes(type) || type.IsFloating() || IsOpen(type) || type.id() == LogicalTypeId::ENUM;
}

// Of a value that stands for all that equal it, as a group's key does.
Level LevelOfRepresentative(const LogicalType &type) {
	return !HasPlainEquality(type) ? Level::OPEN : type.IsFloating() || IsOpen(type) ? Level::EQUAL : Level::EXACT;
}

double MagnitudeOf(const Value &value) {
	return value.IsNull() ? 0 : value.type().IsNumeric() ? std::fabs(value.GetValue<double>()) : INFINITY;
}

bool IsOneOf(const string &name, std::initializer_list<const char *> names) {
	return std::any_of(names.begin(), names.end(), [&](auto own) { return name == own; });
}

class CertaintyFinder {
public:
	Certainty Run(LogicalOperator &plan) {
		plan.ResolveOperatorTypes();
		auto rows = Visit(plan, true);
		vector<idx_t> ids;
		for (auto &binding : plan.GetColumnBindings()) {
			auto &column = rows.columns[binding];
			result.columns.push_back({column.level == Level::OPEN, column.level == Level::ROUNDED, column.slack});
			ids.push_back(column.level == Level::OPEN ? SIZE_MAX : column.id);
		}
		for (auto id : rows.order) {
			auto place = std::find(ids.begin(), ids.end(), id);
			if (place == ids.end()) {
				break;
			}
			result.order.push_back(place - ids.begin());
		}
		return are_rows_open ? Certainty() : result;
	}

private:
	KnownColumn NewColumn(Level level) { return {level, ++last_id}; }

	// A bound for the values of sums, products and choices of numbers.
	static double Magnitude(const Expression &expression, const vector<double> &inputs) {
		auto kind = expression.GetExpressionClass();
		auto &name = FunctionName(expression);
		if (name == "*" && inputs.size() == 2) {
			return inputs[0] * inputs[1];
		}
		bool adds = IsOneOf(name, {"+", "-", "abs"}) || kind == ExpressionClass::BOUND_CAST ||
		            kind == ExpressionClass::BOUND_CASE ||
		            expression.GetExpressionType() == ExpressionType::OPERATOR_COALESCE;
		return adds ? std::accumulate(inputs.begin(), inputs.end(), 0.0) : INFINITY;
	}

	KnownColumn Evaluate(const Expression &expression, const KnownRows &input) {
		if (auto column = ColumnOf(expression)) {
			auto found = input.columns.find(column->binding);
			return found == input.columns.end() ? NewColumn(Level::OPEN) : found->second;
		}
		// A rerun has the client's now(), but a start of its own.
		auto own = NewColumn(FunctionName(expression) == "statement_timestamp" ? Level::OPEN : Level::EXACT);
		vector<double> magnitudes;
		ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) {
			auto known = Evaluate(child, input);
			std::tie(own.level, own.slack) = std::tuple(MaxValue(own.level, known.level), own.slack + known.slack);
			magnitudes.push_back(known.magnitude);
		});
		auto &type = expression.return_type;
		auto constant = ConstantOf(expression);
		own.magnitude = type.id() == LogicalTypeId::BOOLEAN ? 1
		                : constant                          ? MagnitudeOf(*constant)
		                                                    : Magnitude(expression, magnitudes);
		bool keeps_rounding = expression.GetExpressionType() == ExpressionType::OPERATOR_COALESCE;
		bool shows_digits = type.id() == LogicalTypeId::VARCHAR && !IsOpen(type);
		if ((own.level == Level::ROUNDED && !keeps_rounding) || (own.level == Level::EQUAL && shows_digits)) {
			own.level = Level::OPEN;
		}
		return own;
	}

	// The expression decides which rows there are.
	void Require(const Expression &expression, const KnownRows &input) {
		are_rows_open |= !Evaluate(expression, input).IsDetermined();
	}

	void RequireAll(const KnownRows &rows) {
		for (auto &[binding, column] : rows.columns) {
			are_rows_open |= !column.IsDetermined();
		}
	}

	// Adds a key of an order or a partition. False if equal keys may look different, or have no column.
	bool AddKey(const Expression &key, const KnownRows &input, std::set<idx_t> &keys) {
		auto known = Evaluate(key, input);
		return ColumnOf(key) && known.IsDetermined() && HasPlainEquality(key.return_type) &&
		       (keys.insert(known.id), true);
	}

	void AddOrder(const vector<BoundOrderByNode> &orders, const KnownRows &input, std::set<idx_t> &keys) {
		for (idx_t i = 0; i < orders.size() && AddKey(*orders[i].expression, input, keys); i++) {
		}
	}

	// Of an aggregate function over rows in any order. `inputs` are determined.
	KnownColumn Summarize(const AggregateFunction &function, const LogicalType &type, const vector<Bound> &arguments,
	                      const KnownRows &input) {
		auto &name = function.name;
		auto magnitude = arguments.empty() ? 0 : Evaluate(*arguments[0], input).magnitude;
		if (IsOneOf(name, {"min", "max", "quantile_disc"})) {
			auto extreme = NewColumn(LevelOfRepresentative(type));
			return extreme.magnitude = magnitude, extreme;
		}
		bool is_mean = IsOneOf(name, {"avg", "mean", "median", "quantile_cont"});
		if (!type.IsFloating()) {
			bool ignores_order = function.GetOrderDependent() == AggregateOrderDependent::NOT_ORDER_DEPENDENT &&
			                     !StringUtil::Contains(name, "approx") && !StringUtil::Contains(name, "reservoir");
			bool is_known = is_mean || ignores_order || IsOneOf(name, {"count", "count_star", "count_if", "sum"});
			return NewColumn(is_known ? LevelOfRepresentative(type) : Level::OPEN);
		}
		// Terms of both signs can cancel, so the error is relative to them and not to the result. These bounds are some
		// thousand times the usual error.
		auto own = NewColumn(Level::ROUNDED);
		bool adds_floats = !arguments.empty() && arguments[0]->return_type.IsFloating();
		own.slack = is_mean                                                  ? (adds_floats ? 1e-9 * magnitude : 0)
		            : name == "sum"                                          ? 1e-12 * magnitude * largest_rows
		            : IsOneOf(name, {"var_samp", "var_pop", "variance"})     ? 1e-9 * magnitude * magnitude
		            : IsOneOf(name, {"stddev_samp", "stddev_pop", "stddev"}) ? 1e-4 * magnitude
		                                                                     : INFINITY;
		return std::isfinite(own.slack) && type.id() == LogicalTypeId::DOUBLE ? own : NewColumn(Level::OPEN);
	}

	bool ReadsDetermined(const Expression &call, const KnownRows &input) {
		bool is_determined = true;
		ExpressionIterator::EnumerateChildren(
			call, [&](const Expression &child) { is_determined &= Evaluate(child, input).IsDetermined(); });
		return is_determined;
	}

	KnownRows VisitAggregate(LogicalAggregate &aggregate, const KnownRows &input) {
		KnownRows rows{{}, std::set<idx_t>()};
		auto bindings = aggregate.GetColumnBindings();
		auto add = [&](KnownColumn column) { rows.columns.emplace(bindings[rows.columns.size()], std::move(column)); };
		for (auto &group : aggregate.groups) {
			Require(*group, input);
			auto key = NewColumn(LevelOfRepresentative(group->return_type));
			rows.unique->insert(key.id);
			add(key);
		}
		for (auto &expression : aggregate.expressions) {
			auto &call = expression->Cast<BoundAggregateExpression>();
			// The binder reads a scalar subquery with first().
			if (call.function.name == "first" && !call.filter && input.IsUniqueBy({})) {
				add(Evaluate(*call.children[0], input));
			} else {
				add(ReadsDetermined(call, input) ? Summarize(call.function, call.return_type, call.children, input)
				                                 : NewColumn(Level::OPEN));
			}
		}
		while (rows.columns.size() < bindings.size()) {
			add(NewColumn(Level::EXACT));
		}
		if (aggregate.grouping_sets.size() > 1) {
			rows.unique.reset();
		}
		return rows;
	}

	KnownColumn EvaluateWindow(const BoundWindowExpression &call, const KnownRows &input) {
		using Kind = ExpressionType;
		auto kind = call.GetExpressionType();
		if (!ReadsDetermined(call, input) || !call.arg_orders.empty()) {
			return NewColumn(Level::OPEN);
		}
		std::set<idx_t> keys;
		for (auto &key : call.partitions) {
			AddKey(*key, input, keys);
		}
		AddOrder(call.orders, input, keys);
		bool has_ties = !input.IsUniqueBy(keys);
		if (kind == Kind::WINDOW_AGGREGATE) {
			auto counts_rows = [](WindowBoundary bound) {
				return bound == WindowBoundary::CURRENT_ROW_ROWS || bound == WindowBoundary::EXPR_PRECEDING_ROWS ||
				       bound == WindowBoundary::EXPR_FOLLOWING_ROWS;
			};
			return has_ties && (counts_rows(call.start) || counts_rows(call.end))
			           ? NewColumn(Level::OPEN)
			           : Summarize(*call.aggregate, call.return_type, call.children, input);
		}
		bool is_rank = kind == Kind::WINDOW_RANK || kind == Kind::WINDOW_RANK_DENSE ||
		               kind == Kind::WINDOW_PERCENT_RANK || kind == Kind::WINDOW_CUME_DIST;
		auto own = NewColumn(is_rank ? Level::EXACT : has_ties ? Level::OPEN : LevelOfRepresentative(call.return_type));
		if (kind == Kind::WINDOW_ROW_NUMBER && has_ties) {
			own.ranked_by = std::move(keys);
		}
		return own;
	}

	// A condition on a row_number() keeps a determined number of rows, with determined keys.
	void VisitFilter(LogicalOperator &filter, KnownRows &rows) {
		for (auto &condition : filter.expressions) {
			std::optional<KnownColumn> number;
			EachColumn(*condition, [&](auto &column) {
				number = rows.columns[column.binding].ranked_by ? rows.columns[column.binding] : number;
			});
			if (number) {
				rows.OpenAllBut(*number->ranked_by);
				for (auto &[binding, column] : rows.columns) {
					column.level = column.id == number->id ? Level::EXACT : column.level;
				}
			}
		}
		for (auto &condition : filter.expressions) {
			Require(*condition, rows);
		}
	}

	void VisitOrder(LogicalOrder &sort, KnownRows &rows) {
		std::set<idx_t> keys;
		rows.order.clear();
		for (auto &order : sort.orders) {
			auto key = Evaluate(*order.expression, rows);
			bool is_exact = AddKey(*order.expression, rows, keys);
			if (is_exact || (key.level == Level::ROUNDED && ColumnOf(*order.expression))) {
				rows.order.push_back(key.id);
			}
			if (!is_exact) {
				break;
			}
		}
	}

	// At the top of the plan the comparison sees where the limit has cut. Below, only the keys of the order are left.
	void VisitLimit(LogicalLimit &limit, KnownRows &rows, bool is_top) {
		LogicalOperatorVisitor::EnumerateExpressions(limit, [&](Bound *count) { Require(**count, rows); });
		std::set<idx_t> keys;
		for (auto &[binding, column] : rows.columns) {
			if (column.IsDetermined() && std::count(rows.order.begin(), rows.order.end(), column.id)) {
				keys.insert(column.id);
			}
		}
		if (rows.IsUniqueBy(keys)) {
			return;
		}
		auto count = limit.limit_val.Type() == LimitNodeType::CONSTANT_VALUE
		                 ? int64_t(MinValue<idx_t>(limit.limit_val.GetConstantValue(), INT64_MAX))
		                 : -1;
		if (is_top) {
			result.limit = limit.limit_val.Type() == LimitNodeType::UNSET ? 0 : count;
			result.has_offset = limit.offset_val.Type() != LimitNodeType::UNSET;
		} else {
			rows.OpenAllBut(keys);
		}
		if (count == 1) {
			rows.unique.emplace();
		}
	}

	void VisitDistinct(LogicalDistinct &distinct, KnownRows &rows) {
		std::set<idx_t> keys;
		bool has_all_keys = true;
		for (auto &target : distinct.distinct_targets) {
			Require(*target, rows);
			has_all_keys &= AddKey(*target, rows, keys);
		}
		auto unique = keys;
		if (distinct.order_by) {
			AddOrder(distinct.order_by->orders, rows, keys);
		}
		if (distinct.distinct_targets.empty()) {
			RequireAll(rows);
		}
		if (!has_all_keys || !rows.IsUniqueBy(keys)) {
			rows.OpenAllBut(keys);
		}
		ChooseRepresentatives(distinct, rows);
		rows.unique = has_all_keys && !unique.empty() ? std::optional(unique) : std::nullopt;
	}

	static void ChooseRepresentatives(LogicalOperator &op, KnownRows &rows) {
		auto bindings = op.GetColumnBindings();
		for (idx_t i = 0; i < bindings.size() && i < op.types.size(); i++) {
			auto &level = rows.columns[bindings[i]].level;
			level = MaxValue(level, LevelOfRepresentative(op.types[i]));
		}
	}

	KnownRows VisitLeaf(LogicalOperator &op) {
		KnownRows rows;
		auto known = ScanOf(op) ? ScanOf(op)->Known() : nullptr;
		largest_rows = MaxValue<double>(largest_rows, known ? known->RowCount() : 0);
		for (auto &binding : op.GetColumnBindings()) {
			auto &column = rows.columns[binding] = NewColumn(Level::EXACT);
			if (!known || binding.column_index >= op.Cast<LogicalGet>().GetColumnIds().size()) {
				continue;
			}
			auto index = op.Cast<LogicalGet>().GetColumnIds()[binding.column_index].GetPrimaryIndex();
			bool is_number = index < known->ColumnCount() && known->types[index].IsNumeric();
			auto bounds = is_number ? known->ColumnStatistics(index) : nullptr;
			if (bounds && NumericStats::HasMinMax(*bounds)) {
				column.magnitude = MagnitudeOf(NumericStats::Min(*bounds)) + MagnitudeOf(NumericStats::Max(*bounds));
			}
		}
		if (op.type == Op::LOGICAL_DUMMY_SCAN) {
			rows.unique.emplace();
		}
		return rows;
	}

	// The operator's columns are those of its inputs, by position.
	KnownRows Concatenate(LogicalOperator &op, const vector<vector<KnownColumn>> &inputs) {
		KnownRows rows;
		auto bindings = op.GetColumnBindings();
		for (idx_t i = 0; i < bindings.size(); i++) {
			auto &own = rows.columns[bindings[i]] = {Level::EXACT, ++last_id, 0};
			for (auto &input : inputs) {
				auto column = i < input.size() ? input[i] : KnownColumn();
				own = {MaxValue(own.level, column.level), own.id, own.magnitude + column.magnitude,
				       own.slack + column.slack};
			}
		}
		return rows;
	}

	vector<KnownColumn> ColumnsInOrder(LogicalOperator &op) {
		auto rows = Visit(op, false);
		vector<KnownColumn> columns;
		for (auto &binding : op.GetColumnBindings()) {
			columns.push_back(rows.columns[binding]);
		}
		return columns;
	}

	KnownRows VisitSetOperation(LogicalSetOperation &operation) {
		vector<vector<KnownColumn>> inputs;
		for (auto &child : operation.children) {
			inputs.push_back(ColumnsInOrder(*child));
		}
		auto rows = Concatenate(operation, inputs);
		if (operation.type != Op::LOGICAL_UNION || !operation.setop_all) {
			RequireAll(rows);
			ChooseRepresentatives(operation, rows);
		}
		return rows;
	}

	// Joins, and operators that add columns which depend on a row's values alone.
	KnownRows VisitCombination(LogicalOperator &op) {
		KnownRows rows;
		for (auto &child : op.children) {
			auto input = Visit(*child, false);
			rows.columns.insert(input.columns.begin(), input.columns.end());
		}
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) { Require(**expression, rows); });
		if (op.type == Op::LOGICAL_GET) {
			RequireAll(rows);
		}
		for (auto &binding : op.GetColumnBindings()) {
			rows.columns.emplace(binding, NewColumn(Level::EXACT));
		}
		return rows;
	}

	KnownRows VisitUnary(LogicalOperator &op, bool is_top) {
		auto rows = Visit(*op.children[0], is_top && op.type == Op::LOGICAL_PROJECTION);
		auto input = rows;
		switch (op.type) {
		case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
			return VisitAggregate(op.Cast<LogicalAggregate>(), input);
		case Op::LOGICAL_PROJECTION:
			rows.columns.clear();
			for (idx_t i = 0; i < op.expressions.size(); i++) {
				rows.columns[ColumnBinding(op.GetTableIndex()[0], i)] = Evaluate(*op.expressions[i], input);
			}
			break;
		case Op::LOGICAL_WINDOW:
			for (idx_t i = 0; i < op.expressions.size(); i++) {
				auto &call = op.expressions[i]->Cast<BoundWindowExpression>();
				rows.columns[ColumnBinding(op.GetTableIndex()[0], i)] = EvaluateWindow(call, input);
			}
			break;
		case Op::LOGICAL_ORDER_BY:
			VisitOrder(op.Cast<LogicalOrder>(), rows);
			break;
		case Op::LOGICAL_LIMIT:
			VisitLimit(op.Cast<LogicalLimit>(), rows, is_top);
			break;
		case Op::LOGICAL_DISTINCT:
			VisitDistinct(op.Cast<LogicalDistinct>(), rows);
			break;
		default:
			VisitFilter(op, rows);
		}
		return rows;
	}

	KnownRows VisitOperator(LogicalOperator &op, bool is_top) {
		switch (op.type) {
		case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
		case Op::LOGICAL_PROJECTION:
		case Op::LOGICAL_WINDOW:
		case Op::LOGICAL_ORDER_BY:
		case Op::LOGICAL_LIMIT:
		case Op::LOGICAL_DISTINCT:
		case Op::LOGICAL_FILTER:
			return VisitUnary(op, is_top);
		case Op::LOGICAL_GET:
		case Op::LOGICAL_DUMMY_SCAN:
		case Op::LOGICAL_CHUNK_GET:
		case Op::LOGICAL_DELIM_GET:
		case Op::LOGICAL_EMPTY_RESULT:
			return op.children.empty() ? VisitLeaf(op) : VisitCombination(op);
		case Op::LOGICAL_COMPARISON_JOIN:
		case Op::LOGICAL_ANY_JOIN:
		case Op::LOGICAL_DELIM_JOIN:
		case Op::LOGICAL_CROSS_PRODUCT:
		case Op::LOGICAL_UNNEST:
		case Op::LOGICAL_EXPRESSION_GET:
			return VisitCombination(op);
		case Op::LOGICAL_UNION:
		case Op::LOGICAL_EXCEPT:
		case Op::LOGICAL_INTERSECT:
			return VisitSetOperation(op.Cast<LogicalSetOperation>());
		case Op::LOGICAL_MATERIALIZED_CTE:
			items[op.Cast<LogicalMaterializedCTE>().table_index] = ColumnsInOrder(*op.children[0]);
			return Visit(*op.children[1], is_top);
		case Op::LOGICAL_CTE_REF:
			return Concatenate(op, vector<vector<KnownColumn>>(1, items[op.Cast<LogicalCTERef>().cte_index]));
		default:
			are_rows_open = true;
			return {};
		}
	}

	// `is_top`: only projections follow.
	KnownRows Visit(LogicalOperator &op, bool is_top) {
		auto rows = VisitOperator(op, is_top);
		bool keeps_rows = op.type == Op::LOGICAL_PROJECTION || op.type == Op::LOGICAL_MATERIALIZED_CTE;
		if (!keeps_rows && op.type != Op::LOGICAL_ORDER_BY && op.type != Op::LOGICAL_LIMIT) {
			rows.order.clear();
		}
		for (auto &[binding, column] : rows.columns) {
			column.ranked_by = keeps_rows || op.type == Op::LOGICAL_WINDOW ? column.ranked_by : std::nullopt;
		}
		return rows;
	}

	Certainty result;
	bool are_rows_open = false;
	idx_t last_id = 0;
	double largest_rows = 1;
	// Of WITH, by their table indexes.
	std::map<idx_t, vector<KnownColumn>> items;
};

} // namespace

Certainty CertaintyOf(LogicalOperator &plan) {
	return CertaintyFinder().Run(plan);
}

} // namespace lbx
