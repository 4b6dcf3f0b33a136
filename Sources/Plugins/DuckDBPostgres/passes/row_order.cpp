// The engine computes one expression for a whole chunk of rows before the next. Two forms need PostgreSQL's order:
//
//   SELECT nextval('s'), currval('s') FROM t                        each row's calls before those of the next row
//   SELECT id FROM jobs WHERE pg_try_advisory_lock(id) LIMIT 1      no call once LIMIT has its rows
#include "effects.hpp"

namespace lbx {

using namespace duckdb;

// The columns that the body reads follow `arguments`.
static Bound LetOverColumns(vector<Bound> arguments, Bound body, scalar_function_t run) {
	VisitColumns(body, [&](Bound &column) {
		Bound argument = make_uniq<BoundReferenceExpression>(column->return_type, arguments.size());
		arguments.push_back(std::exchange(column, std::move(argument)));
	});
	return Let(std::move(arguments), std::move(body), std::move(run));
}

static void EvaluateRows(LetState &state, DataChunk &input, idx_t first, idx_t count, Vector &result) {
	DataChunk rows;
	if (input.ColumnCount() > 0) {
		rows.InitializeEmpty(input.GetTypes());
		rows.Slice(input, SelectionVector(first, count), count);
	}
	rows.SetCardinality(count);
	Vector values(result.GetType(), count);
	state.executor.ExecuteExpression(rows, values);
	VectorOperations::Copy(values, result, count, 0, first);
}

// 1. Sequences

static void RunByRow(DataChunk &input, ExpressionState &state, Vector &result) {
	// No other thread's nextval() may come between a row's nextval() and its currval().
	auto guard = LockSession(state);
	for (idx_t row = 0; row < input.size(); row++) {
		EvaluateRows(ExecuteFunctionState::GetFunctionState(state)->Cast<LetState>(), input, row, 1, result);
	}
}

static idx_t CountSequenceCalls(const Expression &expression) {
	idx_t count = 0;
	for (auto name : {"lbx_nextval", "lbx_currval", "lbx_lastval", "lbx_setval"}) {
		count += IsCallOf(expression, name);
	}
	ExpressionIterator::EnumerateChildren(expression,
	                                      [&](const Expression &child) { count += CountSequenceCalls(child); });
	return count;
}

// The calls become the fields of one structure, which a projection below computes row by row. Routines cannot be among
// them: the query would run again for each row.
void CallSequencesByRow(LogicalOperator &plan, Binder &binder) {
	auto &list = plan.expressions;
	idx_t calls = 0, end = 0;
	for (idx_t i = 0; plan.type == LogicalOperatorType::LOGICAL_PROJECTION && i < list.size(); i++) {
		if (auto count = CountSequenceCalls(*list[i])) {
			calls += count;
			end = i + 1;
		}
	}
	auto calls_routine = [](const Bound &value) { return HasCall(*value, CallsSession); };
	if (calls < 2 || std::any_of(list.begin(), list.begin() + end, calls_routine)) {
		return;
	}
	auto lower = make_uniq<LogicalProjection>(binder.GenerateTableIndex(), vector<Bound>());
	vector<Bound> fields;
	for (idx_t i = 0; i < list.size(); i++) {
		if (i < end && HasEffect(list[i])) {
			// Each by itself: equal defaults of two columns are no copies.
			DrawOnce(list[i]);
			fields.push_back(std::move(list[i]));
		} else {
			VisitColumns(list[i], [&](Bound &column) { column = AddColumn(*lower, std::move(column)); });
		}
	}
	auto row = AddColumn(*lower, LetOverColumns({}, EngineCall(binder.context, "row", std::move(fields)), RunByRow));
	int64_t field = 0;
	for (auto &value : list) {
		if (!value) {
			Bound number = make_uniq<BoundConstantExpression>(Value::BIGINT(++field));
			auto extract = EngineCall(binder.context, "struct_extract", Arguments(row->Copy(), std::move(number)));
			// Hidden, so that the optimizer does not push it into the structure.
			value = LetOverColumns({}, std::move(extract), nullptr);
		}
	}
	PutAbove(plan.children[0], std::move(lower));
}

// 2. Conditions below a LIMIT

// Each batch of calls to a routine runs the query again, so after this many rejected rows the batches double.
static constexpr idx_t EXACT_REJECTIONS_MAX = 128;

// The first two arguments are LIMIT and OFFSET.
template <bool CALLS_ROUTINE>
static void RunUntilLimit(DataChunk &input, ExpressionState &expression, Vector &result) {
	auto &state = ExecuteFunctionState::GetFunctionState(expression)->Cast<LetState>();
	auto bound = [&](idx_t column, int64_t otherwise) -> idx_t {
		auto value = input.GetValue(column, 0);
		return std::max<int64_t>(value.IsNull() ? otherwise : value.GetValue<int64_t>(), 0);
	};
	auto wanted = bound(0, NumericLimits<int64_t>::Maximum()) + bound(1, 0);
	auto passes = FlatVector::GetData<bool>(result);
	std::fill_n(passes, input.size(), false);
	for (idx_t row = 0; row < input.size() && state.passed < wanted;) {
		idx_t least = CALLS_ROUTINE && state.rejected >= EXACT_REJECTIONS_MAX ? state.rejected : 0;
		auto count = std::min(std::max(wanted - state.passed, least), input.size() - row);
		EvaluateRows(state, input, row, count, result);
		for (auto end = row + count; row < end; row++) {
			(passes[row] ? state.passed : state.rejected)++;
		}
	}
}

static Bound LimitValue(const BoundLimitNode &bound) {
	if (bound.Type() == LimitNodeType::EXPRESSION_VALUE) {
		return bound.GetValueExpression().Copy();
	}
	bool is_set = bound.Type() == LimitNodeType::CONSTANT_VALUE;
	return make_uniq<BoundConstantExpression>(Value::BIGINT(is_set ? bound.GetConstantValue() : 0));
}

// Takes the conditions with effects out of a filter. As that of a CASE they are evaluated as a filter's, never to NULL.
static Bound TakeEffects(LogicalOperator &filter) {
	auto truth = [](bool value) { return make_uniq<BoundConstantExpression>(Value::BOOLEAN(value)); };
	LogicalFilter::SplitPredicates(filter.expressions);
	Bound all = truth(true);
	for (auto i = filter.expressions.size(); i-- > 0;) {
		if (auto &condition = filter.expressions[i]; HasEffect(condition)) {
			all = make_uniq<BoundCaseExpression>(std::exchange(condition, truth(true)), std::move(all), truth(false));
		}
	}
	DrawOnce(all);
	return all;
}

// The projection in [Order] - Projection - Filter, if the filter has effects that may follow the sort.
static LogicalProjection *FilteredList(LogicalOperator &rows) {
	bool is_sorted = rows.type == LogicalOperatorType::LOGICAL_ORDER_BY;
	auto &list = is_sorted ? *rows.children[0] : rows;
	if (list.type != LogicalOperatorType::LOGICAL_PROJECTION) {
		return nullptr;
	}
	auto &filter = *list.children[0];
	// A routine may guard what the list computes.
	auto may_guard = [](const Bound &condition) { return HasCall(*condition, CallsSession); };
	auto may_fail = [](const Bound &value) { return value->GetExpressionClass() != ExpressionClass::BOUND_COLUMN_REF; };
	bool is_guarded = is_sorted && std::any_of(filter.expressions.begin(), filter.expressions.end(), may_guard) &&
	                  std::any_of(list.expressions.begin(), list.expressions.end(), may_fail);
	bool fits = filter.type == LogicalOperatorType::LOGICAL_FILTER && HasEffects(filter);
	return fits && !is_guarded && !(is_sorted && HasEffects(list)) ? &list.Cast<LogicalProjection>() : nullptr;
}

//   Limit - List - Filter(other AND call)
//   Limit - List - Filter(passes) - Projection(passes := call, until LIMIT) - Barrier - [Order] - Filter(other)
void StopFiltersAtLimit(LogicalOperator &plan, Binder &binder) {
	if (!IsFixedLimit(plan)) {
		return;
	}
	auto rows = &plan.children[0];
	while ((*rows)->type == LogicalOperatorType::LOGICAL_PROJECTION && !FilteredList(**rows)) {
		rows = &(*rows)->children[0];
	}
	auto list = FilteredList(**rows);
	if (!list) {
		return;
	}
	auto &filter = *list->children[0];
	bool calls_routine = std::any_of(filter.expressions.begin(), filter.expressions.end(),
	                                 [](const Bound &part) { return HasCall(*part, CallsSession); });
	auto condition = TakeEffects(filter);
	if ((*rows)->type == LogicalOperatorType::LOGICAL_ORDER_BY) {
		auto outer = Renumber(*list, binder);
		for (auto &key : (*rows)->Cast<LogicalOrder>().orders) {
			VisitColumns(key.expression, [&](Bound &column) {
				column->Cast<BoundColumnRefExpression>().binding.table_index = list->table_index;
			});
		}
		VisitColumns(condition, [&](Bound &column) { column = AddColumn(*list, std::move(column)); });
		PutAbove(*rows, std::move(outer));
	}
	auto tested = make_uniq<LogicalProjection>(binder.GenerateTableIndex(), vector<Bound>());
	for (auto &value : (*rows)->expressions) {
		VisitColumns(value, [&](Bound &column) { column = AddColumn(*tested, std::move(column)); });
	}
	auto &limit = plan.Cast<LogicalLimit>();
	auto bounds = Arguments(LimitValue(limit.limit_val), LimitValue(limit.offset_val));
	auto run = calls_routine ? RunUntilLimit<true> : RunUntilLimit<false>;
	auto passes = AddColumn(*tested, LetOverColumns(std::move(bounds), std::move(condition), run));
	auto &source = (*rows)->children[0];
	PutAbove(source, FilterBarrier());
	PutAbove(source, std::move(tested));
	PutAbove(source, make_uniq<LogicalFilter>(std::move(passes)));
}

} // namespace lbx
