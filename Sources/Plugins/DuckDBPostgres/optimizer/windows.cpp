// The guards of rules that replace or share windows.
#include "guards.hpp"

namespace lbx::optimizer {

namespace {

template <class Visit>
void ForEachWindowCall(LogicalOperator &plan, const Visit &visit) {
	EachOperator(plan, [&](LogicalOperator &op) {
		for (idx_t i = 0; op.type == Op::LOGICAL_WINDOW && i < op.expressions.size(); i++) {
			visit(op.expressions[i]->Cast<BoundWindowExpression>());
		}
	});
}

// DuckDB takes PARTITION BY a, a for the same as PARTITION BY a, b. Its own rules make such lists from a join's keys.
void RemoveRepeatedPartitions(BoundWindowExpression &call) {
	auto &keys = call.partitions;
	for (idx_t i = keys.size(); i-- > 1;) {
		auto is_same = [&](auto &earlier) { return earlier->Equals(*keys[i]); };
		if (!keys[i]->IsVolatile() && std::any_of(keys.begin(), keys.begin() + i, is_same)) {
			keys.erase_at(i);
		}
	}
}

// DuckDB takes 1 month - 4 days for more than 26 days, so the key and the frame's bounds become microseconds.
void CompareRangeAsNumbers(Optimizer &optimizer, BoundWindowExpression &call) {
	auto is_range = [](WindowBoundary bound) {
		return bound == WindowBoundary::EXPR_PRECEDING_RANGE || bound == WindowBoundary::EXPR_FOLLOWING_RANGE;
	};
	if ((!is_range(call.start) && !is_range(call.end)) ||
	    call.orders[0].expression->return_type != LogicalType::INTERVAL) {
		return;
	}
	for (auto value : {&call.orders[0].expression, &call.start_expr, &call.end_expr}) {
		if (*value) {
			*value = optimizer.BindScalarFunction("epoch_us", std::move(*value));
		}
	}
	call.orders[0].stats = nullptr;
	call.expr_stats.clear();
}

// The window below a filter and its projections, or null.
LogicalOperator *FilteredWindow(LogicalOperator &op) {
	auto below = op.type == Op::LOGICAL_FILTER ? op.children[0].get() : nullptr;
	while (below && below->type == Op::LOGICAL_PROJECTION) {
		below = below->children[0].get();
	}
	return below && below->type == Op::LOGICAL_WINDOW ? below : nullptr;
}

// The rule shows a computed column as the one that it is computed from, and loses its place after a repeated one.
bool ShowsEachColumnOnce(LogicalOperator &filter, LogicalOperator &window) {
	for (auto op = filter.children[0].get(); op != &window; op = op->children[0].get()) {
		column_binding_set_t shown;
		for (auto &item : op->expressions) {
			if (!BindingOf(*item) || !shown.insert(*BindingOf(*item)).second) {
				return false;
			}
		}
	}
	return true;
}

// Whether this is a column of a scan whose statistics show no NULL. Only projections and filters may lie between: the
// rule removes columns below the window, and does not adjust joins and WITH queries there.
bool IsNeverNull(ClientContext &context, const Expression &value, LogicalOperator &input) {
	auto column = BindingOf(value);
	if (column && input.type == Op::LOGICAL_FILTER) {
		return IsNeverNull(context, value, *input.children[0]);
	}
	if (column && input.type == Op::LOGICAL_PROJECTION) {
		return IsNeverNull(context, *input.expressions[column->column_index], *input.children[0]);
	}
	if (!column || input.type != Op::LOGICAL_GET || !input.children.empty()) {
		return false;
	}
	auto &scan = input.Cast<LogicalGet>();
	auto &id = scan.GetColumnIds()[column->column_index];
	unique_ptr<BaseStatistics> statistics;
	if (scan.function.statistics_extended) {
		TableFunctionGetStatisticsInput request(scan.bind_data.get(), id);
		statistics = scan.function.statistics_extended(context, request);
	} else if (scan.function.statistics) {
		statistics = scan.function.statistics(context, scan.bind_data.get(), id.GetPrimaryIndex());
	}
	return statistics && !statistics->CanHaveNull();
}

// Whether the first rows of each partition can be found by arg_min or arg_max.
bool SuitsAggregate(ClientContext &context, LogicalOperator &filter, LogicalOperator &window) {
	constexpr int64_t HEAP_ROWS_MAX = 1'000'000;
	auto &call = window.expressions[0]->Cast<BoundWindowExpression>();
	if (filter.expressions[0]->GetExpressionClass() != ExpressionClass::BOUND_COMPARISON || call.orders.size() != 1) {
		return false;
	}
	auto &bound = *filter.expressions[0]->Cast<BoundComparisonExpression>().right;
	if (bound.GetExpressionClass() != ExpressionClass::BOUND_CONSTANT || bound.return_type != LogicalType::BIGINT) {
		return false;
	}
	auto &count = bound.Cast<BoundConstantExpression>().value;
	auto &key = *call.orders[0].expression;
	// Without a partition, the aggregate of no rows is a row. NaN is misplaced. After a NULL key,
	// arg_min_nulls_last takes each row for the best.
	return !count.IsNull() && count.GetValue<int64_t>() < HEAP_ROWS_MAX && !call.partitions.empty() &&
	       call.arg_orders.empty() && !key.return_type.IsFloating() && !key.return_type.IsNested() &&
	       ShowsEachColumnOnce(filter, window) && IsNeverNull(context, key, *window.children[0]);
}

} // namespace

void GuardTopNWindows(Optimization &run, RuleBody *rule) {
	ForEachWindowCall(*run.plan, RemoveRepeatedPartitions);
	vector<LogicalOperator *> unsuitable;
	bool has_suitable = false;
	EachOperator(*run.plan, [&](LogicalOperator &op) {
		auto window = op.expressions.size() == 1 ? FilteredWindow(op) : nullptr;
		if (window && SuitsAggregate(run.optimizer.context, op, *window)) {
			has_suitable = true;
			// Its way to fetch the other columns by row id confuses them.
			EachOperator(*window, [](LogicalOperator &below) {
				if (below.type == Op::LOGICAL_GET) {
					below.Cast<LogicalGet>().function.late_materialization = false;
				}
			});
		} else if (window) {
			unsuitable.push_back(&op);
		}
	});
	if (!has_suitable) {
		return;
	}
	// It passes over a filter with two conditions. None of these is below a window that it replaces.
	for (auto filter : unsuitable) {
		filter->expressions.push_back(make_uniq<BoundConstantExpression>(Value::BOOLEAN(true)));
	}
	// By now they describe columns as filters and joins above the window leave them.
	run.statistics.clear();
	rule(run);
	for (auto filter : unsuitable) {
		filter->expressions.pop_back();
	}
}

// The rule computes a window's input twice.
void GuardWindowSelfJoin(Optimization &run, RuleBody *rule) {
	ForEachWindowCall(*run.plan, RemoveRepeatedPartitions);
	auto is_volatile = [](auto &op) { return op.type == Op::LOGICAL_WINDOW && AnyOperator(op, HasVolatileExpression); };
	if (!AnyOperator(*run.plan, is_volatile)) {
		rule(run);
	}
}

void GuardWindowOperators(Optimization &run, RuleBody *) {
	ForEachWindowCall(*run.plan, [&](BoundWindowExpression &call) {
		RemoveRepeatedPartitions(call);
		CompareRangeAsNumbers(run.optimizer, call);
		auto kind = call.GetExpressionType();
		// Without an order, first_value is the first of all rows, whatever its frame. nth_value has no such shortcut.
		bool has_first_row =
			call.start == WindowBoundary::UNBOUNDED_PRECEDING && call.end != WindowBoundary::EXPR_PRECEDING_ROWS;
		if (kind == ExpressionType::WINDOW_FIRST_VALUE && call.orders.empty() && !has_first_row) {
			call.SetExpressionTypeUnsafe(ExpressionType::WINDOW_NTH_VALUE);
			call.children.push_back(make_uniq<BoundConstantExpression>(Value::BIGINT(1)));
		}
		// rank(ORDER BY a) OVER (ORDER BY a, b) finds ties by a and b, unless its own order is no prefix of that.
		bool finds_ties = kind == ExpressionType::WINDOW_RANK || kind == ExpressionType::WINDOW_PERCENT_RANK ||
		                  kind == ExpressionType::WINDOW_CUME_DIST;
		if (finds_ties && !call.arg_orders.empty()) {
			call.arg_orders.emplace_back(OrderType::ASCENDING, OrderByNullType::NULLS_LAST,
			                             make_uniq<BoundConstantExpression>(Value::BOOLEAN(true)));
		}
	});
}

} // namespace lbx::optimizer
